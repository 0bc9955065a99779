"""Installs the old bundle, compares the cluster with the new bundle, and empties the cluster."""

import os
import shutil
from collections.abc import Callable
from pathlib import Path

import stand_ins
import yaml
from stand_ins import ADDON_NAMESPACES, ADDONS, POLICY, Pods, workload_of

from kit import api, control_plane
from kit.bundle import load, objects, planned_nodes
from kit.namespaces import wait
from kit.runner import replace_program, sh
from kit.threads import background

BASE = ["namespaces", "runtime", "gpu", "storage", "scheduling", "policy", "observability"]
DEFAULT_UPDATE = {"maxSurge": "25%", "maxUnavailable": "25%"}


def start() -> Pods:
    # The node lifecycle controller taints cordoned nodes, and spread constraints read that taint.
    control_plane.start(manager="--node-monitor-grace-period=24h --node-startup-grace-period=24h", controllers="*")
    replace_program("helm", shutil.which("true"))
    os.environ["AIC_KUBECTL"] = str(Path(__file__).resolve().with_name("kubectl.sh"))

    api.apply(api.new("v1", "Namespace", ADDONS))
    control_plane.define_kinds([POLICY])
    assert wait(lambda: POLICY["apiVersion"] in control_plane.kubectl("api-versions"))
    background(stand_ins.run_gpu_operator)
    return Pods()


def name_of(item: dict) -> str:
    return f"{item['kind']} {item['metadata']['namespace']}/{item['metadata']['name']}"


def live(version: str, kind: str) -> dict[str, dict]:
    return {name_of(item): item for item in api.items(version, kind) if item["metadata"]["namespace"] != ADDONS}


def is_complete(deployment: dict) -> bool:
    status = deployment["status"]
    counts = {status.get(key, 0) for key in ("replicas", "updatedReplicas", "readyReplicas")}
    is_current = status.get("observedGeneration") == deployment["metadata"]["generation"]
    return is_current and counts == {deployment["spec"]["replicas"]}


def unfinished(pods: Pods) -> list[str]:
    """The workloads whose pods are not all up to date and ready."""
    names = {name_of(item) for item in api.items("apps/v1", "Deployment") if not is_complete(item)}
    return sorted(names | set(map(workload_of, pods.having("new", "unschedulable", "starting", "terminating"))))


def install(bundle: Path, capacity: dict, pods: Pods, log: Callable[[str], None]) -> None:
    hosts = planned_nodes(bundle)
    for host in hosts:
        stand_ins.add_node(host)
    sh("sh", "kubernetes/nodes/apply.sh", cwd=bundle)

    base = [item for directory in BASE for item in objects(bundle / "kubernetes" / directory)]
    control_plane.define_kinds(base)
    for item in load((bundle / "control-plane/flowcontrol.yaml").read_text()) + base:
        api.apply(item)

    stand_ins.add_addons(capacity["addons"], hosts)
    assert wait(lambda: not unfinished(pods), 120), f"the add-ons did not start: {unfinished(pods)}"

    sh("sh", "install/owned.sh", "apply", "kubernetes/workloads", cwd=bundle)
    expected = sum(workload["pods"] for workload in capacity["workloads"])

    def own(*states: str) -> list[dict]:
        return [pod for pod in pods.having(*states) if pod["metadata"]["namespace"] not in ADDON_NAMESPACES]

    assert wait(lambda: len(own("ready", "unschedulable")) == expected, 120), "the workloads have too few pods"
    if not wait(lambda: not own("unschedulable"), 3):
        log("The scheduler's order leaves a pod of the old design pending. The lab binds the pods as planned.")
        bind_as_planned(hosts, capacity, lambda: own("ready", "starting"), lambda: own("unschedulable"))

    assert wait(lambda: len(own("ready")) == expected and not unfinished(pods), 60), "the old design does not run"


def bind_as_planned(hosts: list[dict], capacity: dict, bound: Callable, pending: Callable) -> None:
    """Gives a fragmented pool the placement of `aic capacity`. This happens only before the rollout."""
    names = [host["name"] for host in hosts]
    places = {workload["name"]: list(workload["placed"]) for workload in capacity["workloads"]}

    sh("kubectl", "cordon", *names)
    for pod in bound():
        api.delete(pod)
    assert wait(lambda: len(pending()) == sum(map(len, places.values())), 60), "the pods were not replaced"

    for pod in pending():
        metadata = pod["metadata"]
        binding = api.new("v1", "Binding", metadata["name"], target={"name": places[metadata["namespace"]].pop()})
        api.call("POST", f"{api.url(pod)}/binding", binding)
    sh("kubectl", "uncordon", *names)


def settings(item: dict) -> dict:
    """The compared fields of a Deployment or a PodDisruptionBudget, with the defaults of the API server."""
    spec = item["spec"]
    if item["kind"] == "PodDisruptionBudget":
        return spec

    strategy = {"type": "RollingUpdate"} | spec.get("strategy", {})
    if strategy["type"] == "RollingUpdate":
        strategy["rollingUpdate"] = DEFAULT_UPDATE | strategy.get("rollingUpdate", {})

    images = [container["image"] for container in spec["template"]["spec"]["containers"]]
    return {"replicas": spec["replicas"], "strategy": strategy, "images": images}


def differences(bundle: Path) -> list[str]:
    planned, found = load(sh("kubectl", "kustomize", bundle / "kubernetes/workloads")), []

    for version, kind in (("apps/v1", "Deployment"), ("policy/v1", "PodDisruptionBudget")):
        actual = {name: settings(item) for name, item in live(version, kind).items()}
        wanted = {name_of(item): settings(item) for item in planned if item["kind"] == kind}
        found += [
            f"{name} is {actual.get(name)}, but the bundle has {wanted.get(name)}"
            for name in sorted(actual | wanted)
            if actual.get(name) != wanted.get(name)
        ]
    return found


def cordoned() -> list[str]:
    return sorted(node["metadata"]["name"] for node in api.items("v1", "Node") if node["spec"].get("unschedulable"))


def conflicts(bundle: Path) -> list[str]:
    """Applies each Deployment with one more replica, from a copy of the bundle."""
    copy, found = Path(shutil.copytree(bundle, bundle.with_name("later"))), []

    for file in sorted(copy.glob("kubernetes/workloads/*/*.yaml")):
        items = load(file.read_text())
        deployment = next((item for item in items if item["kind"] == "Deployment"), None)
        if not deployment:
            continue

        # Each workload has the namespace of its name.
        deployment["metadata"].setdefault("namespace", file.parent.name)
        deployment["spec"]["replicas"] += 1
        file.write_text(yaml.safe_dump_all(items))

        command = f"sh install/owned.sh apply {file.parent.relative_to(copy)} 2>&1"
        output = sh("sh", "-c", command, cwd=copy, codes=range(256))
        if api.call("GET", api.url(deployment))["spec"]["replicas"] != deployment["spec"]["replicas"]:
            found.append(f"{name_of(deployment)} does not take another replica count: {output}")
    return found


def workload_namespaces() -> list[dict]:
    return [
        item
        for item in api.items("v1", "Namespace")
        if "aic.local/design" in item["metadata"].get("labels", {})
        and item["metadata"]["annotations"]["aic.local/source"].startswith("workload.")
    ]


def begin_reset() -> None:
    api.call("DELETE", api.url(POLICY), codes=(200, 404))
    for kind in ("Deployment", "DaemonSet"):
        for namespace in ADDON_NAMESPACES:
            api.call("DELETE", api.path("apps/v1", kind, namespace))
    for namespace in workload_namespaces():
        api.call("DELETE", api.url(namespace), codes=(200, 404, 409))
    for kind in (("apps/v1", "Deployment"), ("batch/v1", "Job")):
        for item in live(*kind).values():
            api.delete(item)


def finish_reset(pods: Pods) -> None:
    assert wait(lambda: not pods.live and not workload_namespaces(), 180), "the previous pair's objects remain"
    api.call("DELETE", api.path("v1", "Node"))
