"""A chart whose Secret is missing. This test needs no supplied chart."""

import json
import subprocess
from pathlib import Path

import installation
from definitions import chart, write

from kit import control_plane
from kit.bundle import DESIGN
from kit.runner import aic, sh

CHARTS = """
addon db { chart = "./db", secrets = ["login", "other"] }
addon ui { chart = "./ui", after = db }
addon logs { chart = "./logs" }
"""


def releases() -> set[str]:
    return {release["name"] for release in json.loads(sh("helm", "list", "--all-namespaces", "-o", "json"))}


def install_without_secrets() -> list[str]:
    """Returns the printed commands."""
    command = ["build/install/install.sh", "--yes", "--no-wait"]
    result = subprocess.run(command, text=True, capture_output=True, check=False)

    assert result.returncode == 1 and "The installation is not finished" in result.stderr, result
    return [line.strip() for line in result.stderr.splitlines() if "kubectl create secret" in line]


def create(command: str) -> None:
    """The namespace must exist already."""
    Path("DIRECTORY").mkdir(exist_ok=True)
    Path("DIRECTORY/key").write_text("value")
    sh("sh", "-c", command)


def test_secrets() -> None:
    control_plane.start()
    cluster = 'use std\ncluster lab { kubernetes = "1.34", existing = [kubernetes], extras = [] }'
    write({str(DESIGN): cluster + CHARTS} | {f"{name}/Chart.yaml": chart(name) for name in ("db", "ui", "logs")})
    aic("build", DESIGN, "-o", "build")

    first, second = install_without_secrets()
    assert releases() == {"logs"}
    print("ok   the installer skips the chart and its dependent, installs the other, and fails", flush=True)

    create(first)
    assert install_without_secrets() == [second] and releases() == {"logs"}
    print("ok   it prints only the command of the Secret that is still missing", flush=True)

    create(second)
    installation.install_twice()
    assert releases() == {"db", "ui", "logs"}
