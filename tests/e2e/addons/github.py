"""Stands in for the GitHub repositories from which `install.sh` applies manifests."""

import re
from pathlib import Path

from daemons import STATE

from kit.runner import sh

REPOSITORIES = STATE / "git"


def publish(name):
    """Commits the files in `REPOSITORIES / name`, with the tag that the bundle requests."""
    settings = {
        "user.name": "Lab",
        "user.email": "lab@example.com",
        f"url.{REPOSITORIES}/.insteadOf": "https://github.com/",
    }
    for key, value in settings.items():
        sh("git", "config", "--global", key, value)

    tag = re.search(rf"{name}//\S+\?ref=([\w.]+)", Path("build/install/install.sh").read_text())[1]
    for command in (["init"], ["add", "."], ["commit", "--message=Add the manifests"], ["tag", tag]):
        sh("git", *command, cwd=REPOSITORIES / name)
