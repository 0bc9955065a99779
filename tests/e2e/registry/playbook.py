"""Builds a design, and runs the bundle's tasks/configure.yml on the test's host."""

import base64
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import host
import yaml
from server import ADDRESS, USER

from kit.bundle import install_plan
from kit.files import put
from kit.runner import aic

CREDENTIALS = Path("/var/tmp/.aic/lab.registries")
# Each password contains this word, which no quoting changes.
SECRET = "Secret4TheRegistryLab"
# The other steps would change the kernel, the network or Kubernetes.
STEPS = ("trust", "services", "runtime", "logins")
HOSTS = """host ws : workstation { gpu = rtx_4090, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24, ranges = 192.168.1.211..=192.168.1.219 }
control_plane { hosts = ws }
pool gpus { hosts = ws }
"""
VARIABLES = {
    "ansible_connection": "local",
    "ansible_python_interpreter": "/usr/bin/python3",
    "aic_environment": {"AIC_CONTAINERD_URL": host.DOWNLOADS.as_uri()},
    "aic_manage_network": False,
    # The results of preflight for a new host.
    "aic_facts": {"joined": False, "extensions": {}, "files": [], "macs": {}},
    "aic_cluster": {"first": "ws", "joined": []},
}


def set_password(password: str) -> None:
    put(CREDENTIALS, f"# The mirror\n\n{ADDRESS} {USER}:{password}\n", 0o600)


def build(settings: str) -> None:
    put("cluster.aic", f'use std\ncluster lab {{ kubernetes = "1.36", {settings} }}\n{HOSTS}')
    shutil.rmtree("build", ignore_errors=True)
    aic("build")

    plan = install_plan()
    plan["steps"] = [step for step in plan["steps"] if step["name"] in STEPS]
    put("build/hosts/install-plan.json", json.dumps(plan))
    for version in re.findall(r"aic-kubeadm services (\S+)", json.dumps(plan)):
        host.offer_containerd(version)

    preflight = yaml.safe_load(Path("build/ansible/preflight.yml").read_text())[0]["tasks"]
    [check] = [task for task in preflight if "aic_logins" in str(task)]
    tasks = [check, {"import_tasks": "tasks/configure.yml"}]
    play = {"hosts": "nodes", "gather_facts": False, "environment": "{{ aic_variables }}", "tasks": tasks}
    put("build/ansible/lab.yml", yaml.safe_dump([play]))


def spellings() -> list[str]:
    """The secret word, and its Base64 form at each of the three offsets."""
    return [SECRET] + [base64.b64encode(SECRET[start : start + 18].encode()).decode() for start in range(3)]


def run(*options: str, fails: bool = False) -> str:
    """Returns the output, after checking that it has no password and that only root can read one."""
    result = subprocess.run(
        ["ansible-playbook", "-vvv", "--diff", "-e", json.dumps(VARIABLES), *options, "lab.yml"],
        cwd="build/ansible",
        env={"PATH": os.environ["PATH"], "HOME": "/var/tmp", "LANG": "C.UTF-8", "ANSIBLE_REMOTE_TMP": "/run/ansible"},
        input="",
        capture_output=True,
        text=True,
        check=False,
    )
    output = result.stdout + result.stderr
    assert bool(result.returncode) == fails, output[-5000:]

    for word in spellings():
        assert word not in output, [line for line in output.splitlines() if word in line]
        for path, mode in host.files_with(word).items():
            assert mode == 0o600 and not Path(path).is_relative_to(Path.cwd()), f"{path} ({mode:o}) has the password"
    return " ".join(output.split())
