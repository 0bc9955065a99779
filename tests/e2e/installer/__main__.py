"""Installs every example except `layer` twice, with real Helm, the upstream charts and a real API server."""

import functools
import os
import re
from collections.abc import Callable
from pathlib import Path

import after
from chart_secrets import test_secrets
from definitions import test_definitions
from installation import test_bundle
from user_pods import test_hami, test_jupyterhub

from kit.bundle import contents, installable_examples
from kit.runner import EXAMPLES, REPOSITORY, aic, main, replace_program

DESIGNS = {
    **{f"example-{name}": EXAMPLES / name / "cluster.aic" for name in installable_examples()},
    **{f"example-environments-{name}": EXAMPLES / f"environments/{name}.aic" for name in ("production", "staging")},
    **{f"other-{file.stem}": file for file in sorted(Path(__file__).resolve().with_name("designs").glob("*.aic"))},
}

# OpenShift takes the first two from its catalog. Only a cluster that is locked with Cilium 1.19 gets the third.
NOT_INSTALLED = {"maintenance-operator", "sriov-network-operator", "gateway-api-experimental"}


def test_design(design: Path) -> None:
    aic("build", design, "-o", "build")
    test_bundle()


def test_pins() -> None:
    """A newly pinned chart needs a design in this lab."""
    page = (REPOSITORY / "docs/reference/versions.md").read_text()
    pinned = set(re.findall(r"^\| `(\S+)` \| `(\S+)` \| `\S+` \|", page, re.MULTILINE))
    assert pinned, "the page of versions has no table of charts"

    installed = set()
    for name, design in DESIGNS.items():
        aic("build", design, "-o", name)
        installed |= {(row["name"], row["version"]) for row in contents(name) if row["installer"] == "script"}

    uncovered = {name for name, _ in pinned - installed}
    assert uncovered == NOT_INSTALLED, f"add a design, or correct NOT_INSTALLED: {sorted(uncovered ^ NOT_INSTALLED)}"
    print(f"ok   the designs use {len(pinned & installed)} of {len(pinned)} pinned charts", flush=True)


def with_helm3(test: Callable[[], None]) -> None:
    replace_program("helm", Path(os.environ["AIC_HELM3"]))
    test()


TESTS: dict[str, Callable[[], None]] = {"pins": test_pins, "definitions": test_definitions, "secrets": test_secrets}
TESTS |= {f"after-{name}": test for name, test in after.TESTS.items()}
TESTS |= {name: functools.partial(test_design, design) for name, design in DESIGNS.items()}
TESTS |= {"example-hami": test_hami, "example-jupyterhub": test_jupyterhub}
TESTS |= {f"helm3-{name}": functools.partial(with_helm3, TESTS[name]) for name in ("definitions", "example-amd")}

main(TESTS)
