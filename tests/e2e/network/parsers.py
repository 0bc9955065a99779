"""Gives the first host of each pool to the real netplan and nmstate, with Ubuntu and with RHEL."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from layouts import DESIGNS

from kit.bundle import load
from kit.namespaces import check, failures, isolate
from kit.runner import EXAMPLES, aic, sh

ROOT = Path("/run/stock")
CLUSTER = re.compile(r"(?m)^cluster \w+ \{")
# These examples do not run Ubuntu or RHEL on hosts that the bundle configures.
WITHOUT_HOST_FILES = {"cloud", "eks", "existing", "layer", "openshift", "talos"}


def supplied(variable, file=""):
    path = Path(os.environ.get(variable, ""), file)
    if not os.environ.get(variable) or not path.exists():
        sys.exit(f"set {variable} as described in tests/e2e/network/README.md, section netplan and nmstate")
    return path


def netplan(text):
    root = Path(tempfile.mkdtemp(dir=ROOT / "run"))
    sh("install", "-D", "-m", "600", "/dev/stdin", root / "etc/netplan/10-aic.yaml", stdin=text)

    command = ["chroot", ROOT, "/usr/libexec/netplan/generate", "--root-dir", f"/run/{root.name}"]
    result = subprocess.run(command, text=True, capture_output=True, check=False)
    return not result.returncode and not result.stderr and any(root.rglob("*.network")), result.stderr


def nmstate(text):
    file = Path("/run/state.yaml")
    file.write_text(text)

    result = subprocess.run([supplied("AIC_NMSTATE"), "gc", file], text=True, capture_output=True, check=False)
    if result.returncode:
        return False, result.stderr[-500:]

    missing = [
        link["name"] for link in load(text)[0]["interfaces"] if f"{link['name']}.nmconnection" not in result.stdout
    ]
    return not missing, f"no profile for {missing}"


def check_design(design, system, parser):
    name = f"{design.parent.name}/{design.stem} with {system}"
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        copy = shutil.copytree(design.parent, Path(directory, "design"), ignore=shutil.ignore_patterns("build"))
        has_files = design.parent.name not in WITHOUT_HOST_FILES
        if has_files:
            # aic refuses GPUDirect Storage with RHEL.
            text = re.sub(r"\bgds += true", "gds = false", design.read_text())
            (copy / design.name).write_text(CLUSTER.sub(rf"\g<0>\n  os = {system}\n", text))
        aic("build", copy / design.name, "-o", copy / "build")

        files = sorted(copy.glob(f"build/**/hosts/*/{parser.__name__}.yaml"))
        check(bool(files) == has_files, f"{name} has {len(files)} host files")
        for file in files:
            is_accepted, message = parser(file.read_text().split("\n---\n")[0])
            check(is_accepted, f"{name}: pool {file.parent.name} {'is accepted' if is_accepted else message}")


if __name__ == "__main__":
    isolate()
    supplied("AIC_NMSTATE")
    sh("mount", "--mkdir", "--bind", "-o", "ro", supplied("AIC_STOCK", "base"), ROOT)
    sh("mount", "-t", "tmpfs", "lab", ROOT / "run")

    for path in sorted([*EXAMPLES.glob("*/*.aic"), *DESIGNS.glob("*.aic")]):
        if CLUSTER.search(path.read_text()):
            check_design(path, "ubuntu_24_04", netplan)
            check_design(path, "rhel_9", nmstate)
    sys.exit(bool(failures))
