"""Installs the GPU Operator's chart with the values of each design, and reads the stored ClusterPolicy."""

import os
import re
import shutil
import subprocess
from functools import partial
from pathlib import Path

import gpu_policy
from gpu_policy import Installation
from project import SUPPLIED, Object, chart_options, conclude, create_template, expect

from kit import api, control_plane
from kit.bundle import DESIGN, edit, load, objects
from kit.control_plane import items, kubectl
from kit.runner import aic, sh

DESIGNS = Path(__file__).resolve().with_name("designs")
VERSIONS = {"26.7": "v26.7.3", "26.3": "v26.3.3", "25.10": "v25.10.1"}
RELEASE = ["gpu-operator", "--namespace=gpu-operator"]
VALUES = "--values=build/install/gpu-operator/values.yaml"


def build(name: str) -> None:
    """Builds the layer in `build`, and the same design with `existing = [kubernetes]` in `existing/build`."""
    if name == "template":
        create_template()
    else:
        os.mkdir(name)
        os.chdir(name)
        shutil.copy(DESIGNS / f"{name}.aic", DESIGN)
    aic("build")

    os.mkdir("existing")
    shutil.copy(DESIGN, "existing")
    edit('kubernetes = "1.36"', 'kubernetes = "1.36", existing = [kubernetes]', "existing" / DESIGN)
    aic("build", "existing" / DESIGN, "-o", "existing/build")


def policies(manifests: list[Object]) -> list[Object]:
    return [item for item in manifests if item["kind"] == "ClusterPolicy"]


def install(name: str, chart: Path) -> bool:
    """Uses the apply method of apply.sh. Without server-side apply, a field that the CRD lacks is a warning."""
    method = ["--server-side=false"] if "--client-side" in chart_options("gpu-operator") else []

    command = ["helm", "install", *RELEASE, str(chart), VALUES, "--no-hooks", *method]
    result = subprocess.run(command, text=True, capture_output=True, check=False)
    has_failed = result.returncode or "unknown field" in result.stderr
    expect(result.stderr.strip() if has_failed else "", "", f"{name}: the error of helm install")
    return result.returncode == 0


def check_drivers(name: str) -> None:
    for driver in (item for item in objects("build/kubernetes") if item["kind"] == "NVIDIADriver"):
        target = f"{api.url(driver)}?fieldManager=kubectl&dryRun=All"
        answer = api.call("PATCH", target, driver, "application/apply-patch+yaml", codes=(201, 400, 422, 500))
        expect(answer.get("message", ""), "", f"{name}: the error of NVIDIADriver {driver['metadata']['name']}")


def check_design(name: str, chart: Path) -> None:
    rendered = load(sh("helm", "template", *RELEASE, chart, VALUES))
    expect(len(policies(rendered + objects("build/kubernetes"))), 1, f"{name}: the number of ClusterPolicies")

    if install(name, chart):
        (stored,) = items("clusterpolicies")
        check_drivers(name)
        gpu_policy.check(Installation(name, stored["spec"], rendered, objects("existing/build/kubernetes/gpu")))
    sh("helm", "uninstall", *RELEASE, "--no-hooks", "--ignore-not-found")


def is_supported(version: str) -> bool:
    """The first page can require a newer chart for a design."""
    minimum = re.search(r"GPU Operator (\d+)\.(\d+) or (?:newer|later)", Path("build/README.md").read_text())
    return not minimum or [*map(int, version.lstrip("v").split("."))] >= [*map(int, minimum.groups())]


def test(version: str) -> None:
    control_plane.start()
    kubectl("create namespace gpu-operator")

    root = Path.cwd()
    for name in ["template", *sorted(file.stem for file in DESIGNS.glob("*.aic"))]:
        os.chdir(root)
        build(name)
        if is_supported(version):
            check_design(name, SUPPLIED / f"charts/gpu-operator-{version}")
        else:
            print(f"  {name}: the first page requires a newer chart", flush=True)
    conclude()


TESTS = {f"gpu-chart-{minor}": partial(test, version) for minor, version in VERSIONS.items()}
