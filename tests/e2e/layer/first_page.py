"""Follows only the first page of the template, and waits for its job."""

import os
import subprocess
from pathlib import Path

import site_cluster
from project import Object, conclude, create_template, expect, page_commands
from site_cluster import GPU_NODES, SPARE_NODE

from kit import api
from kit.control_plane import items, kubectl, warning_events
from kit.namespaces import wait
from kit.runner import aic

LOG = Path("/var/tmp/commands.log")
TIMEOUT_SECONDS = 600
POOL_LABEL = "aic.local.node-restriction.kubernetes.io/pool"
TAINT = {"key": "nvidia.com/gpu", "value": "gpus", "effect": "NoSchedule"}


def warnings() -> str:
    events = warning_events()
    return kubectl("get pods --all-namespaces") + events


def run(commands: str, expected_code: int = 0) -> str:
    """Runs commands in the bundle's directory, stops at the first that fails, and returns their output."""
    command = ["timeout", str(TIMEOUT_SECONDS), "sh", "-ec", commands]
    with LOG.open("w") as log:
        code = subprocess.run(command, cwd="build", stdout=log, stderr=subprocess.STDOUT, check=False).returncode

    output = LOG.read_text()
    if os.environ.get("VERBOSE"):
        print(f"$ {commands}\n{output}", flush=True)
    assert code == expected_code, f"`{commands}` has ended with {code}:\n{output[-3000:]}\n{warnings()}"
    return output


def run_commands() -> None:
    run(page_commands())


def check_objects() -> None:
    """kubectl fails if the commands have left out an object, even if no substitute needs it."""
    for listing in Path("build/kubernetes").glob("*/kustomization.yaml"):
        kubectl(f"get --kustomize {listing.parent} -o name")


def check_nodes() -> None:
    nodes = {item["metadata"]["name"]: item for item in items("nodes")}
    for name, rack in GPU_NODES.items():
        labels = nodes[name]["metadata"]["labels"]
        expect(labels.get(POOL_LABEL), "gpus", f"the pool of {name}")
        expect(labels.get("topology.aic.local/rack"), rack, f"the rack of {name}")
        expect(nodes[name]["spec"].get("taints"), [TAINT], f"the taints of {name}")

    expect(nodes[SPARE_NODE]["spec"].get("taints"), None, "the taints of the node outside the design")
    expect(nodes[SPARE_NODE]["metadata"]["labels"].get(POOL_LABEL), None, "the pool of the node outside the design")


def job_nodes() -> set[str]:
    pods = items("pods -l jobset.sigs.k8s.io/jobset-name=hello")
    return {pod["spec"]["nodeName"] for pod in pods if "nodeName" in pod["spec"]}


def check_job() -> None:
    assert wait(lambda: len(job_nodes()) == 2, 120), f"the job's pods are not scheduled:\n{warnings()}"
    expect(job_nodes() - GPU_NODES.keys(), set(), "the job's nodes outside the pool")

    (workload,) = items("workloads.kueue.x-k8s.io")
    expect(api.condition(workload, "Admitted").get("status"), "True", "Kueue's admission")
    expect(workload["status"]["admission"]["clusterQueue"], "research", "the job's ClusterQueue")


def scheduling_of(name: str, tolerations: list[Object]) -> Object:
    """Creates a pod that selects the GPU nodes, and returns the scheduler's condition."""
    containers = [{"name": "main", "image": "unused"}]
    spec = {"containers": containers, "nodeSelector": {POOL_LABEL: "gpus"}, "tolerations": tolerations}
    pod = api.apply(api.new("v1", "Pod", name, "default", spec=spec))
    return wait(lambda: api.condition(api.call("GET", api.url(pod)), "PodScheduled"))


def check_taint() -> None:
    refused = scheduling_of("intolerant", [])
    expect(refused.get("reason"), "Unschedulable", "a pod without a toleration")
    expect("untolerated taint" in refused.get("message", ""), True, f"the taint in {refused}")
    expect(scheduling_of("tolerant", [TAINT]).get("status"), "True", "the same pod with a toleration is scheduled")


def test() -> None:
    create_template()
    aic("build")
    site_cluster.start()

    run_commands()
    check_objects()
    check_nodes()
    check_job()
    check_taint()
    conclude()


TESTS = {"first-page": test}
