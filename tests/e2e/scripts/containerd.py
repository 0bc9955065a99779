"""Checks with a real containerd which configurations suit NVIDIA's toolkit."""

import importlib
import os
import re
import subprocess
import sys
from pathlib import Path
from types import ModuleType, SimpleNamespace

from kit.bundle import build
from kit.runner import sh

MAIN, DROP_IN = Path("/etc/containerd/config.toml"), Path("/etc/containerd/conf.d/10-site.toml")
HEAD = 'version = 2\nimports = ["/etc/containerd/conf.d/*.toml"]\n'
CRI = 'plugins."io.containerd.grpc.v1.cri".containerd'
EDIT = f"set SystemdCgroup = true under [{CRI}.runtimes.runc.options]"
# Replaces the functions that ask kubeadm.
HELPERS = "find_release() { found=unused; }; image_named() { echo pause; }; uses_systemd_cgroups() { :; }\n"


def runtime(name, value="true"):
    table = f"{CRI}.runtimes.{name}"
    return f'[{table}]\nruntime_type = "io.containerd.runc.v2"\n[{table}.options]\nSystemdCgroup = {value}\n'


ON = "version = 2\n" + runtime("runc")
# The main file, the drop-in, and a part of the error.
CASES = {
    "no file": (None, "", ""),
    "Docker's file": ('disabled_plugins = ["cri"]\n', "", ""),
    "the owner's file": (ON, "", ""),
    "an inline table": (f"version = 2\n[{CRI}.runtimes.runc]\noptions = {{ SystemdCgroup = true }} # On\n", "", ""),
    "crun": (f'version = 2\n[{CRI}]\ndefault_runtime_name = "crun"\n' + runtime("crun"), "", ""),
    "after the toolkit": (ON + f'[{CRI}]\ndefault_runtime_name = "nvidia"\n' + runtime("nvidia"), "", ""),
    "only a drop-in": (HEAD, ON, EDIT),
    "the corrected file": (HEAD + runtime("runc"), ON, ""),
    "an overriding drop-in": (HEAD + runtime("runc", "false # SystemdCgroup = true"), ON, EDIT),
    "another runtime": (HEAD + runtime("runc", "false") + runtime("kata"), "", EDIT),
    "no version": (HEAD.partition("\n")[2], ON, "version = 2 in the first line"),
    "a drop-in turns it off": (
        HEAD + runtime("runc"),
        "version = 2\n" + runtime("runc", "false") + runtime("kata"),
        "imports overrides",
    ),
}


def run_command(command, data):
    result = subprocess.run(command, input=data, text=True, capture_output=True, check=False)
    return result.returncode, result.stdout, result.stderr


def load_ownership() -> ModuleType:
    """Imports the bundle's module without Ansible."""
    sys.modules["ansible"] = SimpleNamespace()
    sys.modules["ansible.module_utils"] = package = ModuleType("ansible.module_utils")
    package.__path__ = ["build/ansible/module_utils"]
    sys.modules["ansible.module_utils.basic"] = SimpleNamespace(AnsibleModule=None)
    sys.path.append("build/ansible/library")
    return importlib.import_module("aic_ownership")


def toolkit():
    build("starter")
    script = Path("build/hosts/aic-kubeadm.sh").read_text()
    os.environ["PATH"] = f"{os.environ['AIC_REGISTRY']}/usr/bin:{os.environ['PATH']}"
    sh("mkdir", "upper", "work")
    sh("mount", "-t", "overlay", "-o", "lowerdir=/etc,upperdir=upper,workdir=work", "lab", "/etc")
    sh("mount", "--mkdir", "-t", "tmpfs", "lab", MAIN.parent)
    DROP_IN.parent.mkdir()

    ownership, module = load_ownership(), SimpleNamespace(run_command=run_command)

    for name, (main, drop_in, error) in CASES.items():
        for path, text in {MAIN: main, DROP_IN: drop_in}.items():
            path.unlink(missing_ok=True)
            if text:
                path.write_text(text)

        found = "".join(ownership.toolkit_errors(module, script, ["toolkit-config"]))
        assert error in found and bool(found) == bool(error), f"{name}: {found}"
        assert not error or not ownership.replaces_containerd(module, script), f"{name} would be replaced"
        assert not ownership.toolkit_errors(module, script, []), f"{name} fails without the toolkit"

    DROP_IN.unlink()
    function = re.search(r"^configure_containerd\(\) \{.*?^\}", script, re.MULTILINE | re.DOTALL)[0]
    sh("sh", "-euc", f"{HELPERS}{function}\nconfigure_containerd")
    assert not ownership.replaces_containerd(module, script), "the bundle's own file is not kept"
    assert not ownership.toolkit_errors(module, script, ["toolkit-config"])


TESTS = {"containerd-toolkit": toolkit}
