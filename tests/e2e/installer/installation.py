"""Runs install.sh twice, and compares the cluster with the charts."""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

import simulation
import supply

from kit import api, restarts
from kit.bundle import contents, load
from kit.control_plane import items, kubectl, warning_events
from kit.runner import NOT_CHECKED, sh

LOG = Path("/var/tmp/install.log")
TIMEOUT_SECONDS = 1800


def install() -> None:
    began = time.monotonic()
    command = ["timeout", str(TIMEOUT_SECONDS), "build/install/install.sh", "--yes", "--no-wait"]
    with LOG.open("w") as log:
        output = None if os.environ.get("VERBOSE") else log
        code = subprocess.run(command, stdout=output, stderr=subprocess.STDOUT, check=False).returncode

    assert code == 0, f"install.sh has ended with {code}:\n{LOG.read_text()[-3000:]}\n{warning_events()}"
    print(f"ok   install.sh ends after {time.monotonic() - began:.0f} seconds", flush=True)


def cluster_definitions(selector: str) -> set[str]:
    return {line.rpartition("/")[2] for line in kubectl(f"get crds --selector {selector} -o name").split()}


def capabilities() -> list[str]:
    """kubectl fails because of an aggregated API without a server, but prints all other resources."""
    rows = [line.split() for line in kubectl("api-resources --no-headers", codes=(0, 1)).splitlines()]
    apis = {name for *_, version, _, kind in rows for name in (version, f"{version}/{kind}")}
    return ["--api-versions", ",".join(apis), "--kube-version", api.call("GET", "/version")["gitVersion"]]


def release_values(name: str) -> str:
    """With Flux or Argo CD, the values of the pod network are in install.sh."""
    file = Path("build/install", name, "values.yaml")
    if file.exists():
        return file.read_text()

    script = Path("build/install/install.sh").read_text()
    inline = re.search(rf"helm upgrade --install {name} [^\n]*<<'([^']+)'\n(.*?)\n\1\n", script, re.DOTALL)
    assert inline, f"the bundle has no values for the release {name}"
    return inline[2]


def chart_definitions(release: dict[str, str], server: list[str]) -> set[str]:
    """Asks Helm for the CRDs of the templates and of crds/, without the installer's code."""
    name, chart = release["name"], release["chart"]
    source = [f"build/install/{chart}"] if release["repository"] == "-" else [chart, "--version", release["version"]]
    options = ["--namespace", release["namespace"], "--values", "-", "--include-crds"]

    rendered = load(sh("helm", "template", name, *source, *options, *server, stdin=release_values(name)))
    return {item["metadata"]["name"] for item in rendered if item["kind"] == "CustomResourceDefinition"}


def check_definitions() -> None:
    releases = [row for row in contents() if row["type"] == "release" and row["installer"] == "script"]
    server = capabilities()
    wanted = {name for release in releases for name in chart_definitions(release, server)}

    absent = wanted - cluster_definitions(f"!{simulation.STAND_IN}")
    assert not absent, f"install.sh has not created the CRDs {sorted(absent)}"
    print(f"ok   the cluster has the {len(wanted)} CRDs of {len(releases)} charts", flush=True)


def check_pods() -> None:
    if any(row["installer"] == "controller" for row in contents()):
        return

    sh("build/install/ready.sh", "--only", "addons", "--timeout", "60")
    print("ok   the pods of the add-ons are admitted and scheduled", flush=True)


def state() -> dict[str, object]:
    """Each Helm revision has its own Secret."""
    revisions = kubectl("get secrets --all-namespaces --selector owner=helm -o name").split()
    workloads = {restarts.title(item): restarts.identity(item) for item in items("deployments,daemonsets,statefulsets")}
    return workloads | dict.fromkeys(revisions, "present")


def install_twice() -> None:
    install()
    check_definitions()
    check_pods()

    before = state()
    install()
    changed = restarts.changed(before, state())
    assert not changed, f"the second installation has changed {changed}"
    print("ok   the second installation upgrades no release, and changes no pod template", flush=True)


def test_bundle() -> None:
    """A substitute for a chart can reveal a fault, but cannot let the test pass."""
    missing, is_complete = supply.use(supply.bundle_sources())
    for source in missing:
        print(f"  not checked: {source}, from {source.url}", flush=True)

    if is_complete:
        simulation.start()
        install_twice()
    if missing:
        sys.exit(NOT_CHECKED)
