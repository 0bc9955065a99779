"""Follows rollouts that recreate a ResourceFlavor or its Topology while a job fills one of two nodes."""

import functools

import lab
import rollouts
from borrowers import admit, install_queues, page_job, register
from members import merged, running

from kit import api
from kit.bundle import DESIGN, edit, planned_nodes
from kit.namespaces import wait
from kit.runner import aic, sh

CLUSTER = """\
use std
cluster c { kubernetes = "1.34", existing = [kubernetes, gpu_operator, prometheus, cert_manager], extras = [users] }
host node[2] : hgx_h100_8u
pool gpus { hosts = node, selector = { "example.com/old" = "true" } }
queue team { gpus = 16 }
"""
GPUS_PER_NODE = 8
ZONE = "topology.kubernetes.io/zone"
# Each edit changes an immutable field of the kind.
EDITS = {
    "ResourceFlavor": ("example.com/old", "example.com/new"),
    "Topology": ("hgx_h100_8u", 'hgx_h100_8u { zone = "a" }'),
}


def install() -> None:
    DESIGN.write_text(CLUSTER)
    aic("build")

    lab.reset()
    for host in planned_nodes():
        register(host, {"example.com/old": "true", "example.com/new": "true"})
    install_queues()


def metadata(kind: str) -> dict:
    [item] = api.items(lab.KUEUE, kind)
    return item["metadata"]


def fill_node(name: str, level: str = "kubernetes.io/hostname") -> set[str]:
    pod = {"metadata": {"annotations": {"kueue.x-k8s.io/podset-required-topology": level}}}
    return set(admit(merged(page_job("team", name, GPUS_PER_NODE), {"spec": {"template": pod}})))


def label_zone_as_the_plan_asks() -> None:
    """The zone label of an existing cluster belongs to its owner."""
    refusal = sh("sh", "-c", "sh install/plan.sh --skip charts 2>&1", cwd="build", codes=(1,))
    assert ZONE in refusal, refusal
    sh("kubectl", "label", "nodes", "--all", f"{ZONE}=a")


def recreate(*kinds: str) -> None:
    install()
    free = {"node-0", "node-1"} - fill_node("before")
    assert wait(lambda: len(running()) == GPUS_PER_NODE)
    pods, old = running(), {kind: metadata(kind) for kind in kinds}

    for kind in kinds:
        assert old[kind].get("finalizers"), old
        edit(*EDITS[kind])
    commands = rollouts.plan()
    if "Topology" in kinds:
        label_zone_as_the_plan_asks()

    for command in commands:
        # Kueue runs without Helm here, so the plan cannot render its chart.
        options = " --skip charts" if command.startswith("sh install/plan.sh") else ""
        sh("timeout", "60", "sh", "-c", command + options, cwd="build")

    assert all(metadata(kind)["uid"] != old[kind]["uid"] for kind in kinds)
    assert wait(lambda: all(metadata(kind).get("finalizers") for kind in kinds))
    lab.settle()
    assert running() == pods

    found = fill_node("after", ZONE) if "Topology" in kinds else fill_node("after")
    assert found == free, f"the new job got {found}, but the free node is {free}"


TESTS = {
    "selector": functools.partial(recreate, "ResourceFlavor"),
    "levels": functools.partial(recreate, "Topology"),
    "both": functools.partial(recreate, *EDITS),
}
