"""Creates the project in the current directory, and finds the supplied programs."""

import os
import shlex
from pathlib import Path
from typing import Any

from kit import namespaces
from kit.runner import aic, replace_program, sh

Object = dict[str, Any]
SUPPLIED = Path(os.environ["AIC_LAYER"])


def create_template() -> None:
    aic("new", "site", "--like", "layer")
    os.chdir("site")


def page_commands(bundle: str = "build") -> str:
    """The only `sh` block of the first page."""
    _, *blocks = Path(bundle, "README.md").read_text().split("\n```sh\n")
    assert len(blocks) == 1, f"the first page has {len(blocks)} blocks of commands"
    return blocks[0].partition("\n```")[0]


def chart_options(release: str) -> list[str]:
    """The options in the line of apply.sh that installs the release."""
    lines = Path("build/apply.sh").read_text().replace("\\\n", "").splitlines()
    (line,) = (line for line in lines if line.startswith(f"chart {release} "))
    return shlex.split(line)[3].split()


def use_helm(major: int) -> None:
    """Helm 4 is the default. Call this before the cluster starts."""
    if major == 3:
        replace_program("helm", Path(os.environ["AIC_HELM3"]))
    assert sh("helm", "version", "--short").startswith(f"v{major}."), f"the lab lacks Helm {major}"


def kernel_hugepages(pool: str) -> int:
    """The number of 1 GiB pages that a kernel reserves with the bundle's arguments."""
    file = Path("build/hosts", pool, "kernel-cmdline")
    line = file.read_text().splitlines()[-1] if file.exists() else ""
    arguments = dict(argument.partition("=")[::2] for argument in line.split())
    return int(arguments["hugepages"]) if arguments.get("hugepagesz") == "1G" else 0


def expect(actual: object, wanted: object, subject: str) -> None:
    """A failure does not end the test, so that one run shows every difference."""
    if actual != wanted:
        namespaces.check(False, f"{subject}: {actual!r}, but expected {wanted!r}")
    elif os.environ.get("VERBOSE"):
        namespaces.check(True, subject)


def conclude() -> None:
    assert not namespaces.failures, f"{len(namespaces.failures)} checks have failed"
