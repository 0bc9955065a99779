"""The kubelet of the lab `numa`, with a `--config-dir` and a connection to the test's API server."""

import contextlib
import json
import os
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import node
import yaml
from project import Object

from kit import api
from kit.control_plane import kubectl
from kit.files import write_line
from kit.namespaces import wait
from kit.runner import sh

NAME = "n"
# The kubelet shares the test's network namespace, which has only a loopback interface.
ISOLATION = ["-Urmpif" if word == "-Urmnpif" else word for word in node.ISOLATION]
START = f"{node.START.rstrip()} --kubeconfig /var/lib/kubeconfig --node-ip 192.0.2.10"

# An unprivileged kubelet has no cgroups, sysctls or cluster CA. The drop-in sets none of these fields.
LAB_SETTINGS = node.LAB_SETTINGS | {
    "cgroupDriver": "cgroupfs",
    # The merge of a `--config-dir` replaces an empty list with the default.
    "enforceNodeAllocatable": ["none"],
    "kubeletCgroups": "",
    "protectKernelDefaults": False,
    "rotateCertificates": False,
    "enableServer": True,
    "address": "127.0.0.1",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
}


@contextlib.contextmanager
def host(installed: Object, machine: node.Machine) -> Iterator[Path]:
    """The files of a host, which outlast each kubelet. `installed` is the installer's configuration."""
    with tempfile.TemporaryDirectory(prefix="kubelet-") as directory:
        root = Path(directory)
        node.prepare(root, {}, machine)
        write_line(root / "lib/config.yaml", yaml.safe_dump(installed | LAB_SETTINGS))
        write_line(root / "lib/kubeconfig", Path(os.environ["KUBECONFIG"]).read_text())
        with node.serving(root / "run/cri.sock", node.Runtime()):
            yield root


def add_settings(root: Path, drop_in: Path) -> None:
    (root / "lib/conf.d").mkdir()
    shutil.copy(drop_in, root / "lib/conf.d")


@contextlib.contextmanager
def running(root: Path, boot_script: Path | None = None) -> Iterator[node.Kubelet]:
    """Boots the host. The script runs in the kubelet's namespaces, so it sees only the host's /var/lib."""
    binary = Path(sh("which", "kubelet").strip()).resolve()
    start = f"{START} --config-dir /var/lib/conf.d" if (root / "lib/conf.d").exists() else START
    if boot_script:
        shutil.copy(boot_script, root / "lib/boot.sh")
        start = start.replace("\nexec ", "\nsh /var/lib/boot.sh\nexec ")

    with contextlib.ExitStack() as stack:
        stack.callback(api.delete, api.new("v1", "Node", NAME))
        with mock.patch.multiple(node, ISOLATION=ISOLATION, START=start):
            kubelet = stack.enter_context(contextlib.closing(node.Kubelet(binary, root)))
        kubelet.wait_for("Starting Kubelet Plugin Manager", "its start")
        yield kubelet


@contextlib.contextmanager
def device_plugins(kubelet: node.Kubelet, devices: node.Devices) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for index, (resource, numa_nodes) in enumerate(devices.items()):
            socket = kubelet.root / f"lib/kubelet/device-plugins/plugin{index}.sock"
            stack.enter_context(node.serving(socket, node.DevicePlugin(numa_nodes)))
            kubelet.register(socket, resource)
        yield


def effective_configuration() -> Object:
    return json.loads(sh("curl", "-sSk", "--fail", "https://127.0.0.1:10250/configz"))["kubeletconfig"]


def advertised() -> Object:
    """The allocatable resources of the kubelet's Node."""
    text = wait(lambda: kubectl(f"get node {NAME} --ignore-not-found -o json"))
    assert text, "the kubelet has not registered its Node"
    return json.loads(text)["status"]["allocatable"]


def assignments(kubelet: node.Kubelet, manager: str, container: str) -> list[Object]:
    """The entries of the container in the state file of the `cpu` or `memory` manager."""
    state = json.loads((kubelet.root / f"lib/kubelet/{manager}_manager_state").read_text())
    return [pod[container] for pod in state.get("entries", {}).values() if container in pod]
