"""Builds a design in the current directory, and reads its bundle."""

from pathlib import Path

from kit.bundle import install_plan, objects, read_plan
from kit.runner import aic

COMMON = """use std
cluster lab { kubernetes = "1.36" }
rack infra { host head : control_plane_1u, host cpu[2] : cpu_1u }
fabric lan : ethernet { attach = all, leaf = sn5610 }
network lan { cidr = 10.10.0.0/24, reserved = 10.10.0.1..=10.10.0.9 }
control_plane { hosts = infra.head }
pool services { hosts = infra.cpu }
"""


def build(declarations):
    Path("cluster.aic").write_text(COMMON + declarations)
    aic("build")


def hosts():
    return {host["name"]: host for host in read_plan()["hosts"]}


def disk_sizes(host, name):
    disks = install_plan()["hardware"][host["pool"]][host["system"]]["disks"]
    return [disk["bytes"] for disk in disks if disk["name"] == name for _ in range(disk["count"])]


def storage(kind):
    return [item for item in objects("build/kubernetes/storage") if item["kind"] == kind]
