"""Invariants for the resources that the kubelet assigns.

Sources: kubernetes.io, "Manage HugePages", "CPU Management Policies" and "Topology Manager".
"""

import re

from cells import Cell
from values import Json, dig

from kit.kubernetes import quantity
from oracle.bundles import Bundle
from oracle.nodes import Node
from oracle.pods import Pod
from oracle.violations import Violation, Violations

RAILS_PER_NUMA_NODE = 4


def check_hugepages(bundle: Bundle, _node: Node, pod: Pod) -> Violations:
    if not bundle.job.hugepages:
        return

    size = bundle.cell.hugepages
    limit = dig(pod.container, "resources", "limits", f"hugepages-{size}", default=0)
    if quantity(limit) < bundle.job.hugepages * 2**20:
        yield Violation("the pod has no limit for its HugePages")

    media = ("HugePages", f"HugePages-{size}")
    volumes = {volume["name"] for volume in pod.spec.get("volumes", []) if dig(volume, "emptyDir", "medium") in media}
    if not any(mount["name"] in volumes for mount in pod.container.get("volumeMounts", [])):
        yield Violation("the pod does not mount its HugePages")


def check_numa(bundle: Bundle, _node: Node, pod: Pod) -> Violations:
    cell = bundle.cell
    policy = cell.numa.replace("_", "-")
    if policy != "none" and not re.search(r"(?i)topology.{0,30}" + policy, bundle.host_settings):
        yield Violation("nothing sets or requires the NUMA policy", "numa|NUMA")
    if cell.numa != "single_numa_node":
        return

    if cell.has_exclusive_rails and pod.rdma_count > RAILS_PER_NUMA_NODE:
        yield Violation("the pod needs the rails of two NUMA nodes", "NUMA")
    if cell.pinned == "yes" and pod.requests["cpu"] > cpus_per_numa_node(cell):
        yield Violation("the pod needs the CPUs of two NUMA nodes", "NUMA")


def cpus_per_numa_node(cell: Cell) -> int:
    by_cloud = {"eks": 96, "gke": 112, "aks": 48}
    by_vendor = {"intel": 112, "amd": 64, "amd_partition": 64}
    return by_cloud.get(cell.distribution) or by_vendor.get(cell.gpu, 104)


def check_pinning(bundle: Bundle, _node: Node, pod: Pod) -> Violations:
    if bundle.cell.pinned == "no":
        return

    if not re.search(r"(?i)cpu_?manager_?policy.{0,8}static|kind: PerformanceProfile", bundle.host_settings):
        yield Violation("nothing sets or requires the static CPU manager", "CPU")

    if not all(map(is_guaranteed, pod.spec["containers"] + pod.spec.get("initContainers", []))):
        yield Violation("the pod is not Guaranteed, so it gets no pinned CPUs", "pinned|Guaranteed")

    needs_two_threads = "full-pcpus-only" in bundle.host_settings and bundle.cell.distribution != "aks"
    if pod.requests["cpu"] % (2 if needs_two_threads else 1):
        yield Violation("the pod does not request whole cores", "core")


def is_guaranteed(container: Json) -> bool:
    limits = dig(container, "resources", "limits", default={})
    requests = limits | dig(container, "resources", "requests", default={})
    return all(name in limits and quantity(requests[name]) == quantity(limits[name]) for name in ("cpu", "memory"))
