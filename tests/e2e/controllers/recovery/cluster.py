"""Starts a control plane with the node lifecycle controller, and installs the design in the current directory."""

from pathlib import Path
from typing import NamedTuple

import lab
from jobs import bundle, kubelet, releases
from recovery import hosts

from kit import api, control_plane, gpu_records, nodes
from kit.bundle import capacity, json_report, objects
from kit.namespaces import wait
from kit.runner import sh

# Kueue deletes an annotated pod this long after the end of its grace period. No setting changes it.
RELEASE_SECONDS = 60


class Timers(NamedTuple):
    """The seconds until a silent node is unreachable, and from then until its pods are evicted."""

    detection: int
    toleration: int


DEFAULT_TIMERS = Timers(50, 300)


def start(timers: Timers = DEFAULT_TIMERS, manager: str = "") -> None:
    server = "--service-cluster-ip-range=10.96.0.0/16"
    if timers != DEFAULT_TIMERS:
        server += f" --default-unreachable-toleration-seconds={timers.toleration}"
        manager += f" --node-monitor-grace-period={timers.detection}s"

    lab.start_control_plane(server, f"--use-service-account-credentials {manager}", controllers="*")
    hosts.start(renewal_seconds=timers.detection / 5)


def install() -> None:
    """Installs the bundle in `build`, except for its workloads."""
    for host in gpu_records.hosts(Path("build")):
        nodes.join_host(host)
    bundle.apply(objects("build/kubernetes/nodes"))
    nodes.add_addon_pods(capacity()["addons"])

    bundle.install_folder("namespaces")
    releases.install()
    for folder in ("runtime", "scheduling", "policy"):
        bundle.install_folder(folder)
    assert wait(lambda: all("used" in quota["status"] or not quota["spec"].get("hard") for quota in lab.quotas()))

    kinds = ("StorageClass", "PersistentVolume", "PersistentVolumeClaim")
    bundle.apply([item for item in objects("build/kubernetes/storage") if item["kind"] in kinds])
    control_plane.provision_volumes()


def pods_of(workload: str) -> list[dict]:
    """The pods in the order of their names. No workload's name has a hyphen."""
    found = [pod for pod in list(kubelet.pods.values()) if pod["metadata"]["name"].split("-")[0] == workload]
    return sorted(found, key=lambda pod: pod["metadata"]["name"])


def working(workload: str) -> list[dict]:
    return [pod for pod in pods_of(workload) if hosts.is_running(pod) and not hosts.is_on_stopped_node(pod)]


def uids(pods: list[dict]) -> set[str]:
    return {pod["metadata"]["uid"] for pod in pods}


def fence(host: str) -> None:
    sh("sh", "build/install/operate.sh", "fence", host, stdin="y\n")


def report(host: str, workload: str) -> dict:
    """The answer of aic about a workload after the loss of a host."""
    failure = json_report("capacity", "--without", host)["failure"]
    return next((entry for entry in failure["pods"] if entry["name"] == workload), {})


def describe(workload: str) -> str:
    releases.check_programs()
    lines = []
    for pod in pods_of(workload):
        state = "Terminating" if "deletionTimestamp" in pod["metadata"] else pod["status"]["phase"]
        place = hosts.node_of(pod) or api.condition(pod, "PodScheduled").get("message", "")[:200]
        lines.append(f"    {pod['metadata']['name']}: {state}, {place}")
    return "\n".join(lines)
