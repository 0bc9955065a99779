"""The lab's hosts: a network namespace, sparse files as disks, and a Node."""

import os
import shutil
import stat
import uuid
from pathlib import Path

import bundle
import containers
import kubelet
from containers import host_path

from kit import api
from kit.bundle import install_plan
from kit.namespaces import add_node, ip
from kit.runner import sh

DEVICE_MINORS = {"null": 3, "zero": 5, "random": 8, "urandom": 9}
DISK_STEP = "osd-names"
UNREACHABLE = "node.kubernetes.io/unreachable:NoSchedule"


def create_switch():
    sh("ip", "link", "add", "switch", "address", "02:00:00:00:00:01", "up", "type", "bridge")
    sh("ip", "address", "add", f"{containers.GATEWAY}/24", "dev", "switch")


def connect(name, address):
    add_node(name)
    sh(*f"ip link add name {name} master switch up type veth peer name eth0 netns {name}".split())
    ip(name, "link set eth0 up", f"address add {address}/24 dev eth0")


def create_devices(name):
    devices = host_path(name, "/dev")
    (devices / "shm").mkdir(parents=True)
    (devices / "fd").symlink_to("/proc/self/fd")
    for number, stream in enumerate(["stdin", "stdout", "stderr"]):
        (devices / stream).symlink_to(f"fd/{number}")

    for device, minor in DEVICE_MINORS.items():
        os.mknod(devices / device, stat.S_IFCHR, os.makedev(1, minor))
        (devices / device).chmod(0o666)


def insert_disks(host):
    """Adds the planned disks that the host lacks. The first disk is the boot disk."""
    for index, size in enumerate(bundle.disk_sizes(host, "boot") + bundle.disk_sizes(host, "osd")):
        disk = host_path(host["name"], f"/dev/nvme{index}n1")
        if not disk.exists():
            disk.touch()
            os.truncate(disk, size)


def pull_disk(name, disk):
    link = host_path(name, f"/dev/disk/by-aic/{disk}")
    link.resolve(strict=True).unlink()
    link.unlink()


def run_disk_step(host):
    def selected(entries, key):
        return [entry for entry in entries if entry.get(key) == DISK_STEP and entry["pool"] == host["pool"]]

    name, plan = host["name"], install_plan()
    mounts = {path: host_path(name, path) for path in ("/opt/aic/bin", "/etc/udev/rules.d", "/var/lib/aic")}
    for directory in mounts.values():
        directory.mkdir(parents=True, exist_ok=True)

    for file in selected(plan["files"], "step"):
        target = host_path(name, file["path"])
        shutil.copyfile(Path("build", file["source"]), target)
        target.chmod(int(file["mode"], 8))
    for step in selected(plan["steps"], "name"):
        containers.run(name, ["sh", "-c", step["run"]], mounts)


def register(host):
    """The Node has only the labels that every kubelet sets. The bundle must add the others."""
    status = {key: host[key] for key in ("capacity", "allocatable")}
    status["addresses"] = [{"type": "InternalIP", "address": host["address"]}]
    status["conditions"] = [{"type": "Ready", "status": "True"}]
    status["nodeInfo"] = {"bootID": str(uuid.uuid4())}

    node = api.new("v1", "Node", host["name"], spec={"taints": host["taints"]}, status=status)
    node["metadata"]["labels"] = {
        key: value for key, value in host["labels"].items() if key.startswith("kubernetes.io/")
    }
    api.call("POST", "/api/v1/nodes", node)


def provision(host):
    """Replaces site.yml for one host."""
    is_new = not host_path(host["name"], "/").exists()
    if is_new:
        connect(host["name"], host["address"])
        create_devices(host["name"])

    insert_disks(host)
    run_disk_step(host)
    if is_new:
        register(host)


def reboot(name):
    """The drain has already stopped the host's daemons, so only its boot ID changes."""
    api.merge(api.new("v1", "Node", name), {"status": {"nodeInfo": {"bootID": str(uuid.uuid4())}}}, "/status")


def switch_off(name):
    sh("ip", "link", "set", "dev", name, "down")
    kubelet.stopped_hosts.add(name)

    status = {"conditions": [{"type": "Ready", "status": "Unknown"}]}
    api.merge(api.new("v1", "Node", name), {"status": status}, "/status")
    sh("kubectl", "taint", "node", name, UNREACHABLE)
