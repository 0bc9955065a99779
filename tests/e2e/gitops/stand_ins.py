"""Stand-ins for the kubelets, the storage driver and the operators. Kueue and JobSet are real."""

import json
from pathlib import Path

import charts
import lab
import programs
import yaml

from kit import api, control_plane, gpu_records, nodes
from kit.bundle import load
from kit.runner import sh
from kit.threads import repeat

GATEWAY = "gateway.networking.k8s.io/v1"
GPU_POLICY = ("nvidia.com/v1", "ClusterPolicy")
WEBHOOK_PORTS = {"jobset": 9444, "kueue": 9443}
UNREACHABLE = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}

hosts_down = set()
# The values with which Kueue and JobSet are running, by chart.
running = {}


def start():
    for host in gpu_records.hosts(Path("build")):
        nodes.join_host(host)

    repeat(run_pods)
    repeat(run_job_controllers)
    repeat(run_operators, 2)


def run_pods():
    for pod in api.items("v1", "Pod"):
        if "nodeName" in pod["spec"]:
            advance(pod)


def advance(pod):
    """A pod on a host that is down is not ready, and its deletion never finishes."""
    metadata, phase = pod["metadata"], pod["status"]["phase"]
    is_ready = api.condition(pod, "Ready").get("status") == "True"
    chart = metadata.get("labels", {}).get("chart")

    if pod["spec"]["nodeName"] in hosts_down:
        if is_ready:
            report(pod, phase, is_ready=False)
    elif "deletionTimestamp" in metadata:
        if phase in ("Pending", "Running"):
            report(pod, "Failed", is_ready=False)
        if metadata.get("deletionGracePeriodSeconds"):
            api.delete(pod)
    elif phase in ("Pending", "Running") and not is_ready and (chart not in WEBHOOK_PORTS or chart in running):
        report(pod, "Running", is_ready=True)


def report(pod, phase, is_ready):
    condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": pod["metadata"]["creationTimestamp"]}
    # The version makes the request fail if the pod has just finished.
    metadata = {"resourceVersion": pod["metadata"]["resourceVersion"]}
    api.merge(pod, {"metadata": metadata, "status": {"phase": phase, "conditions": [condition]}}, "/status")


def set_power(host, is_on):
    (hosts_down.discard if is_on else hosts_down.add)(host)

    node = api.call("GET", api.path("v1", "Node", name=host))
    taints = [taint for taint in node["spec"].get("taints", []) if taint != UNREACHABLE]
    api.merge(node, {"spec": {"taints": taints if is_on else [*taints, UNREACHABLE]}})
    ready = {"type": "Ready", "status": "True" if is_on else "Unknown"}
    api.merge(node, {"status": {"conditions": [ready]}}, "/status")


def has_ready_pods(host):
    pods = (pod for pod in api.items("v1", "Pod") if pod["spec"].get("nodeName") == host)
    return any(api.condition(pod, "Ready").get("status") == "True" for pod in pods)


def release_values():
    """The values of the installed releases, by chart."""
    found = api.call("GET", f"/api/v1/configmaps?labelSelector={charts.LABEL}")["items"]
    return {item["metadata"]["labels"][charts.LABEL]: json.loads(item["data"]["values"]) for item in found}


def run_job_controllers():
    """Starts Kueue and JobSet when their releases are installed, and restarts them when their values change."""
    for chart, values in release_values().items():
        if chart in WEBHOOK_PORTS and running.get(chart) != values and has_crds(chart):
            running.pop(chart, None)
            start_job_controller(chart, values)
            running[chart] = values


def has_crds(chart):
    expected = list((charts.DIRECTORY / chart).glob(f"*/*.{charts.UPSTREAM_GROUPS[chart]}.yaml"))
    version = json.loads(expected[0].read_text())["spec"]["versions"][0]["name"]
    return len(programs.served(f"{charts.UPSTREAM_GROUPS[chart]}/{version}")) == len(expected)


def start_job_controller(chart, values):
    source = [lab.PROGRAMS / "charts" / chart, f"--namespace={chart}-system", "--values=-"]
    templates = ["-s", "templates/webhook/manifests.yaml", "-s", "templates/manager/manager-config.yaml"]
    objects = load(sh("helm", "template", chart, *source, *templates * (chart == "kueue"), stdin=json.dumps(values)))

    # As in a cluster, the webhooks refuse requests until the program is ready.
    lab.register(objects, WEBHOOK_PORTS[chart])
    if previous := lab.processes.pop(chart, None):
        previous.kill()
        previous.wait()

    (text,) = next(item for item in objects if item["kind"] == "ConfigMap")["data"].values()
    configuration = yaml.safe_load(text)
    if chart == "kueue":
        configuration.setdefault("featureGates", {})["VisibilityOnDemand"] = False
    lab.run(chart, configuration, WEBHOOK_PORTS[chart])


def run_operators():
    """Binds PVCs, and reports the health of other kinds that the GitOps controllers or ready.sh read."""
    if any(claim["status"].get("phase") == "Pending" for claim in api.items("v1", "PersistentVolumeClaim")):
        control_plane.provision_volumes()

    if programs.is_served(*GPU_POLICY):
        for policy in api.items(*GPU_POLICY):
            api.merge(policy, {"status": {"state": "ready"}})

    if not {"Gateway", "HTTPRoute"} <= programs.served(GATEWAY):
        return
    for gateway in api.items(GATEWAY, "Gateway"):
        set_status(gateway, conditions=conditions(gateway, "Accepted", "Programmed"))
    for route in api.items(GATEWAY, "HTTPRoute"):
        accepted = {"controllerName": "example.com/lab", "conditions": conditions(route, "Accepted", "ResolvedRefs")}
        set_status(route, parents=[{"parentRef": parent, **accepted} for parent in route["spec"]["parentRefs"]])


def conditions(item, *kinds, status="True", message=""):
    metadata = item["metadata"]
    common = {"observedGeneration": metadata["generation"], "lastTransitionTime": metadata["creationTimestamp"]}
    return [{"type": kind, "status": status, "reason": kind, "message": message, **common} for kind in kinds]


def set_status(item, **status):
    if any(item.get("status", {}).get(key) != value for key, value in status.items()):
        api.merge(item, {"status": status}, "/status")
