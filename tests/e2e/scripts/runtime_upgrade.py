"""Upgrades containerd and runc with the real script. Debian's containerd stands in for each release."""

import importlib
import os
import subprocess
import time
from pathlib import Path
from types import SimpleNamespace

import containerd

from kit.bundle import build
from kit.files import put
from kit.runner import REPOSITORY, sh

SCRIPT, RELEASED = "build/hosts/aic-kubeadm.sh", "starter/build/hosts/aic-kubeadm.sh"
MIRROR, RUNNING = Path("/var/tmp/mirror"), Path("/var/tmp/running")
OLD, NEW = ("2.3.4", "1.4.3"), ("2.3.10", "1.4.10")
STAND_INS = {
    "systemctl": f"""case $* in
      *LoadState*containerd) [ -e /etc/systemd/system/containerd.service ] && echo loaded || echo not-found ;;
      *ActiveState*) echo active ;;
      'restart containerd') containerd --version >{RUNNING} ;;
    esac""",
    "kubeadm": "echo v1.36.4; echo example.test/pause:1",
    "kubelet": ":",
}


def containerd_program(release: str) -> str:
    real = f"{os.environ['AIC_REGISTRY']}/usr/bin/containerd"
    version = f"containerd github.com/containerd/containerd/v2 v{release} 0123abc"
    return f'#!/bin/sh\n[ "$1" = --version ] || exec {real} "$@"\necho {version}\n'


def runc_program(release: str) -> str:
    return f"#!/bin/sh\necho runc version {release}\necho spec: 1.3.0\n"


def publish(of_containerd: str, of_runc: str) -> None:
    architecture = sh("dpkg", "--print-architecture").strip()
    runc = MIRROR / f"v{of_runc}/runc.{architecture}"
    put(runc, runc_program(of_runc))
    put(runc.with_suffix(".sha256sum"), sh("sha256sum", runc))

    archive = MIRROR / f"v{of_containerd}/containerd-static-{of_containerd}-linux-{architecture}.tar.gz"
    put(archive.parent / "bin/containerd", containerd_program(of_containerd), 0o755)
    sh("tar", "-C", archive.parent, "-czf", archive, "bin")
    put(f"{archive}.sha256sum", sh("sha256sum", archive))


def new_host() -> None:
    for directory in ("/usr/local", "/var/lib/aic", "/etc/containerd", "/etc/systemd/system"):
        sh("mount", "--mkdir", "-t", "tmpfs", "lab", directory)
    sh("mkdir", "/usr/local/bin", "/usr/local/sbin")


def preinstall(releases: tuple[str, str]) -> None:
    put("/usr/local/bin/containerd", containerd_program(releases[0]), 0o755)
    put("/usr/local/sbin/runc", runc_program(releases[1]), 0o755)


def installed() -> tuple[str, str]:
    return RUNNING.read_text().split()[2].removeprefix("v"), sh("runc", "--version").split()[2]


def is_due(releases: tuple[str, str]) -> bool:
    return subprocess.run(["sh", SCRIPT, "--check", "upgrade-runtime", *releases], check=False).returncode != 0


def report() -> str:
    """The lines that preflight shows."""
    steps = [{"name": "upgrade-runtime", "run": f"aic-kubeadm upgrade-runtime {' '.join(NEW)}"}]
    module = SimpleNamespace(run_command=containerd.run_command)
    return "\n".join(importlib.import_module("aic_ownership").runtime_report(module, Path(SCRIPT).read_text(), steps))


def expect_upgrade() -> None:
    assert not is_due(OLD) and is_due(NEW)
    assert report() == "upgrades containerd from 2.3.4 to 2.3.10\nupgrades runc from 1.4.3 to 1.4.10", report()

    configuration = containerd.MAIN.read_text()
    sh("sh", SCRIPT, "upgrade-runtime", *NEW)
    assert installed() == NEW and containerd.MAIN.read_text() == configuration
    assert not is_due(NEW) and not is_due(OLD) and not report()


def expect_owners(releases: tuple[str, str]) -> None:
    assert not is_due(NEW)
    assert f"own containerd {releases[0]}, which is older" in report(), report()
    assert f"own runc {releases[1]}, which is older" in report(), report()

    sh("sh", "-c", "systemctl restart containerd")
    sh("sh", SCRIPT, "upgrade-runtime", *NEW)
    assert installed() == releases


def set_up() -> None:
    build("starter")
    sh("tar", "-xJf", REPOSITORY / "tests/data/bundles-0.12.0.tar.xz", RELEASED)
    containerd.load_ownership()
    for directory in ("/etc", "/var/lib"):
        upper, work = (Path(f"overlay{directory}", name) for name in ("upper", "work"))
        sh("mkdir", "-p", upper, work)
        sh("mount", "-t", "overlay", "-o", f"lowerdir={directory},upperdir={upper},workdir={work}", "lab", directory)

    for name, text in STAND_INS.items():
        put(f"/var/tmp/bin/{name}", f"#!/bin/sh\n{text}\n", 0o755)
    os.environ["PATH"] = "/var/tmp/bin:/usr/local/sbin:/usr/local/bin:/usr/bin"
    os.environ["AIC_CONTAINERD_URL"] = os.environ["AIC_RUNC_URL"] = MIRROR.as_uri()
    publish(*OLD)
    publish(*NEW)


def upgrade() -> None:
    set_up()
    for script in (SCRIPT, RELEASED):
        new_host()
        assert not is_due(NEW) and not report()
        sh("sh", script, "services", *OLD, "--keep-selinux")
        expect_upgrade()

        # The owner's programs have the same paths and releases as the bundle's. Creation times are in seconds.
        new_host()
        preinstall(OLD)
        time.sleep(1.1)
        put("/var/lib/aic/downloads/kubeadm", "")
        sh("sh", script, "services", *OLD, "--keep-selinux")
        expect_owners(OLD)

        # The owner replaces the bundle's programs.
        new_host()
        sh("sh", script, "services", *OLD, "--keep-selinux")
        preinstall(("2.3.5", "1.4.4"))
        expect_owners(("2.3.5", "1.4.4"))

    # A damaged download changes no program, and the next run continues.
    new_host()
    sh("sh", RELEASED, "services", *OLD, "--keep-selinux")
    put(next(MIRROR.glob(f"v{NEW[0]}/*.tar.gz")), "damaged")
    sh("sh", SCRIPT, "upgrade-runtime", *NEW, codes=(1,))
    assert OLD[0] in sh("containerd", "--version") and is_due(NEW)

    publish(*NEW)
    sh("sh", SCRIPT, "upgrade-runtime", *NEW)
    assert installed() == NEW and not is_due(NEW)


TESTS = {"containerd-upgrade": upgrade}
