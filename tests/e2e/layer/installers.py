"""The kubelet configurations that kubeadm and Kubespray write."""

import json
from pathlib import Path

from project import SUPPLIED, Object

from kit.bundle import load
from kit.runner import sh

ROLES = SUPPLIED / "kubespray/roles"
TEMPLATE = ROLES / "kubernetes/node/templates/kubelet-config.v1beta1.yaml.j2"
VARIABLES = [
    "kubespray_defaults/defaults/main/main.yml",
    "kubespray_defaults/vars/main/main.yml",
    "kubernetes/node/defaults/main.yml",
]
# Kubespray gathers or computes these variables in its tasks.
FACTS = {"main_ip": "127.0.0.1", "kube_version": "1.34.3", "kubelet_cgroup_driver": "systemd"}


def kubeadm() -> Object:
    defaults = load(sh("kubeadm", "config", "print", "init-defaults", "--component-configs=KubeletConfiguration"))
    return next(item for item in defaults if item["kind"] == "KubeletConfiguration")


def kubespray(**inventory: object) -> Object:
    """Renders Kubespray's template with its defaults and these variables."""
    output = Path("/var/tmp/kubespray.yaml")
    play = {
        "hosts": "localhost",
        "connection": "local",
        "gather_facts": False,
        "vars_files": [str(ROLES / file) for file in VARIABLES],
        "tasks": [{"ansible.builtin.template": {"src": str(TEMPLATE), "dest": str(output)}}],
    }
    Path("/var/tmp/play.json").write_text(json.dumps([play]))

    sh("ansible-playbook", "/var/tmp/play.json", "--extra-vars", json.dumps(FACTS | inventory), stdin="")
    return load(output.read_text())[0]
