"""Creates the project in the current directory, and finds the supplied programs."""

import os
from pathlib import Path
from typing import Any

from kit import namespaces
from kit.runner import aic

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


def helm_arguments(release: str) -> list[str]:
    """The words of the first page's command that installs the release."""
    lines = page_commands().replace("\\\n", "").splitlines()
    (command,) = (line for line in lines if line.startswith(f"helm install {release} "))
    return command.split()


def kernel_hugepages(pool: str) -> int:
    """The number of 1 GiB pages that a kernel reserves with the bundle's arguments."""
    line = Path("build/hosts", pool, "kernel-cmdline").read_text().splitlines()[-1]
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
