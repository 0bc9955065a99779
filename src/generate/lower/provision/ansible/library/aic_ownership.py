#!/usr/bin/python
"""Finds what the playbook would replace on a host, and what stays with its owner. It changes nothing."""

from __future__ import annotations

import dataclasses
import platform
from pathlib import Path

from ansible.module_utils.aic_port_owners import Decision, Planner
from ansible.module_utils.aic_services import other_services
from ansible.module_utils.aic_state import Json, is_active, output, read
from ansible.module_utils.basic import AnsibleModule

CONTAINERD = Path("/etc/containerd/config.toml")


def replaces_containerd(module: AnsibleModule, script: str) -> bool:
    """Asks the script that would replace the file, which the host may not have yet."""
    if not script or not CONTAINERD.exists():
        return False
    command = ["sh", "-s", "--", "--check", "containerd-config"]
    return bool(module.run_command(command, data=script)[0] != 0)


def toolkit_errors(module: AnsibleModule, script: str, steps: list[str]) -> list[str]:
    """The edit that a kept configuration of containerd needs for NVIDIA's toolkit."""
    if "toolkit-config" not in steps:
        return []
    code, _, error = module.run_command(["sh", "-s", "--", "--check", "toolkit-config"], data=script)
    # containerd can print warnings first.
    return [error.rpartition("aic-kubeadm: ")[2].strip()] if code else []


def runtime_report(module: AnsibleModule, script: str, steps: list[Json]) -> list[str]:
    """A line for containerd and for runc, if the program is older than the bundle's release."""
    for step in steps:
        if step["name"] == "upgrade-runtime":
            releases = step["run"].split()[2:]
            code, lines, _ = module.run_command(["sh", "-s", "--", "runtime-report", *releases], data=script)
            return [*lines.splitlines(), *(["cannot read the release of containerd or runc"] if code else [])]
    return []


def is_unused_default(module: AnsibleModule) -> bool:
    """Whether containerd's configuration is that of its package, and Docker does not depend on it."""
    if module.get_bin_path("dockerd") or "disabled_plugins" in read(CONTAINERD):
        return False

    if module.get_bin_path("dpkg"):
        code, owner, _ = module.run_command(["dpkg", "--search", str(CONTAINERD)])
        verify = ["dpkg", "--verify", owner.partition(": ")[0]]
    else:
        code = module.run_command(["rpm", "--query", "--file", str(CONTAINERD)])[0]
        verify = ["rpm", "--verify", "--file", str(CONTAINERD)]
    return code == 0 and str(CONTAINERD) not in module.run_command(verify)[1]


def replaced_settings(hostname: str, steps: list[str]) -> list[str]:
    found = []
    if platform.node().lower() != hostname:
        found.append("the host name")
    if "swap" in steps and len(read(Path("/proc/swaps")).splitlines()) > 1:
        found.append("the swap settings in /etc/fstab")
    return found


def states(module: AnsibleModule) -> list[str]:
    """The states of the host on which an effect of the plan can depend."""
    has_firewalld = is_active(module, "firewalld")
    found = {
        "firewalld": has_firewalld,
        "firewall": has_firewalld or "Status: active" in output(module, "ufw", "status"),
        "selinux": output(module, "getenforce") == "Enforcing",
        "swap": len(read(Path("/proc/swaps")).splitlines()) > 1,
        "network_manager": is_active(module, "NetworkManager"),
        "multipathd": is_active(module, "multipathd"),
    }
    return [name for name, is_so in found.items() if is_so]


def unfinished_steps(module: AnsibleModule, steps: list[Json]) -> list[str]:
    """Only a node has the scripts that tell whether a step has work to do."""
    checked = [step for step in steps if "unless" in step]
    return [
        step["name"]
        for step in checked
        if module.run_command(["sh", "-c", step["unless"]], expand_user_and_vars=False)[0]
    ]


def main() -> None:
    module = AnsibleModule(
        {
            "network": {"type": "dict", "default": {}},
            "used_names": {"type": "dict", "required": True},
            "hostname": {"type": "str", "required": True},
            "address": {"type": "str", "default": ""},
            "initial_address": {"type": "str", "default": ""},
            "steps": {"type": "list", "elements": "dict", "required": True},
            "joined": {"type": "bool", "default": False},
            "kept_ports": {"type": "list", "elements": "str", "default": []},
            "runtime_script": {"type": "str", "default": ""},
            "take_over": {"type": "list", "elements": "str", "default": []},
        },
        supports_check_mode=True,
    )
    params = module.params
    network = Planner(module).decide() if params["network"] else Decision()

    steps = [step["name"] for step in params["steps"]]
    replaced = replaced_settings(params["hostname"], steps)
    runtime: list[str] = []
    if replaces_containerd(module, params["runtime_script"]):
        (replaced if is_unused_default(module) else runtime).append(str(CONTAINERD))

    module.exit_json(
        network=dataclasses.asdict(network),
        replaced=replaced,
        runtime=runtime,
        runtime_report=runtime_report(module, params["runtime_script"], params["steps"]),
        errors=toolkit_errors(module, params["runtime_script"], steps),
        services=other_services(module),
        states=states(module),
        unfinished=unfinished_steps(module, params["steps"]) if params["joined"] else [],
        awaits_reboot=Path("/run/aic-reboot").exists(),
    )


if __name__ == "__main__":
    main()
