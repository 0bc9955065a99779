"""Stands in for the GitHub repositories from which `install.sh` applies manifests."""

from daemons import STATE

from kit.bundle import contents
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

    (tag,) = {row["version"] for row in contents() if row["repository"] == f"https://github.com/{name}"}
    for command in (["init"], ["add", "."], ["commit", "--message=Add the manifests"], ["tag", tag]):
        sh("git", *command, cwd=REPOSITORIES / name)
