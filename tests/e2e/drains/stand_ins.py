"""Stand-ins for the kubelets, the add-ons and the GPU Operator."""

import queue
import time
from collections import defaultdict
from collections.abc import Callable

from kit import api, nodes
from kit.threads import background

START_SECONDS = 1.5
STOP_SECONDS = 0.3
ADDONS = "lab-addons"
# The bundle has its own DaemonSets in kube-system.
ADDON_NAMESPACES = (ADDONS, "kube-system")
IN_BUNDLE = ("gpu-health", "image-cache")
POOL = "aic.local.node-restriction.kubernetes.io/pool"
POLICY = api.new("nvidia.com/v1", "ClusterPolicy", "cluster-policy")


def workload_of(pod: dict) -> str:
    """Returns a name such as `Deployment chat/chat`."""
    metadata = pod["metadata"]
    owner = metadata.get("ownerReferences", [{"kind": "Pod", "name": metadata["name"]}])[0]

    if owner["kind"] == "ReplicaSet":
        return f"Deployment {metadata['namespace']}/{owner['name'].rpartition('-')[0]}"
    return f"{owner['kind']} {metadata['namespace']}/{owner['name']}"


def is_ready(pod: dict) -> bool:
    """A terminating pod gets no new requests."""
    return api.condition(pod, "Ready").get("status") == "True" and "deletionTimestamp" not in pod["metadata"]


def state_of(pod: dict) -> str:
    if "deletionTimestamp" in pod["metadata"]:
        return "terminating"
    if "nodeName" in pod["spec"]:
        return "ready" if is_ready(pod) else "starting"
    return "unschedulable" if api.condition(pod, "PodScheduled").get("status") == "False" else "new"


class Pods:
    """Watches all pods, starts and stops them after a delay, and records the outages."""

    def __init__(self) -> None:
        self.live: dict[str, dict] = {}
        self.dead_nodes: set[str] = set()
        self.changed_at = time.monotonic()
        self.log: Callable[[str], None] = lambda _: None
        self.on_outage: Callable[[str], None] = lambda _: None

        self.due: dict[str, queue.Queue] = {"starting": queue.Queue(), "terminating": queue.Queue()}
        background(self.watch)
        background(self.after_delay, self.due["starting"], START_SECONDS, self.start)
        background(self.after_delay, self.due["terminating"], STOP_SECONDS, lambda pod: self.stop(pod))

    def having(self, *states: str) -> list[dict]:
        return [pod for pod in list(self.live.values()) if state_of(pod) in states]

    def watch(self) -> None:
        states: dict[str, str] = {}
        ready: dict[str, set[str]] = defaultdict(set)

        for event in api.watch("v1", "Pod"):
            pod = event["object"]
            uid, workload = pod["metadata"]["uid"], workload_of(pod)
            state = "deleted" if event["type"] == "DELETED" else state_of(pod)

            self.live[uid] = pod
            if state == "deleted":
                del self.live[uid]
            if states.get(uid) == state:
                continue

            states[uid], self.changed_at = state, time.monotonic()
            if state in self.due:
                self.due[state].put((self.changed_at, uid))
            if pod["metadata"]["namespace"] in ADDON_NAMESPACES:
                continue

            had_pods = bool(ready[workload])
            (ready[workload].add if state == "ready" else ready[workload].discard)(uid)
            if state != "new":
                place = pod["spec"].get("nodeName", "no node")
                self.log(f"    pod {pod['metadata']['name']} ({place}) is {state}; {len(ready[workload])} ready")
            if had_pods and not ready[workload]:
                self.on_outage(workload)

    def after_delay(self, due: queue.Queue, seconds: float, action: Callable[[dict], None]) -> None:
        while True:
            since, uid = due.get()
            time.sleep(max(0, since + seconds - time.monotonic()))
            pod = self.live.get(uid)
            if pod and pod["spec"].get("nodeName") not in self.dead_nodes:
                action(pod)

    @staticmethod
    def start(pod: dict) -> None:
        if state_of(pod) == "starting":
            # A merge patch replaces the list, and the Job controller needs DisruptionTarget.
            conditions = [*pod["status"].get("conditions", []), {"type": "Ready", "status": "True"}]
            api.merge(pod, {"status": {"phase": "Running", "conditions": conditions}}, "/status")

    @staticmethod
    def stop(pod: dict) -> None:
        api.merge(pod, {"status": {"phase": "Failed"}}, "/status")
        api.delete(pod)


def add_node(host: dict) -> None:
    node = nodes.node_of(
        host,
        conditions=[{"type": "Ready", "status": "True"}],
        addresses=[{"type": "InternalIP", "address": host["address"]}],
        nodeInfo={"bootID": "first"},
    )
    node["metadata"]["labels"] |= {key: values[0] for key, values in host.get("gpu_labels", {}).items() if values}
    api.call("POST", "/api/v1/nodes", node)


def controller(kind: str, name: str, containers: list[dict], labels: dict | None = None, **pod: object) -> dict:
    labels = labels or {"app": name}
    template = {"metadata": {"labels": labels}, "spec": {"containers": containers, **pod}}
    return api.new("apps/v1", kind, name, ADDONS, spec={"selector": {"matchLabels": labels}, "template": template})


def daemon_set(name: str, pool: str, containers: list[dict], labels: dict | None = None) -> dict:
    placement = {"nodeSelector": {POOL: pool}, "tolerations": [{"operator": "Exists"}]}
    return controller("DaemonSet", name, containers, labels, priorityClassName="system-node-critical", **placement)


def containers_of(addons: list[dict]) -> list[dict]:
    return [
        {"name": f"c{number}", "image": "unused", "resources": {"requests": addon["requests"]}}
        for number, addon in enumerate(addons)
    ]


def add_addons(addons: list[dict], hosts: list[dict]) -> None:
    """Creates controllers with the requests that `aic capacity` lists. The scheduler places their pods."""
    addons = [addon for addon in addons if set(addon["requests"].values()) - {"0", "0m"}]
    addons = [addon for addon in addons if addon["name"] not in IN_BUNDLE]

    for pool, host in {host["pool"]: host["name"] for host in hosts}.items():
        agents = [addon for addon in addons if addon["kind"] == "DaemonSet" and host in addon["placed"]]
        api.apply(daemon_set(f"agents-{pool}", pool, containers_of(agents)))

    for addon in addons:
        if addon["kind"] != "DaemonSet":
            deployment = controller("Deployment", addon["name"].replace("/", "-"), containers_of([addon]))
            deployment["spec"]["replicas"] = addon["pods"]
            api.apply(deployment)


def run_gpu_operator() -> None:
    """Keeps the driver's DaemonSet at the version of the ClusterPolicy. A pod changes only when it is deleted."""
    seen = None
    while True:
        time.sleep(0.5)
        policy = api.call("GET", api.url(POLICY), codes=(200, 404))
        if policy["kind"] == "Status":
            continue

        uid, version = policy["metadata"]["uid"], policy["spec"]["driver"]["version"]
        if seen == (uid, version):
            continue

        container = {"name": "nvidia-driver-ctr", "image": f"driver:{version}"}
        driver = daemon_set("driver", "gpus", [container], {"app.kubernetes.io/component": "nvidia-driver"})
        driver["spec"]["updateStrategy"] = {"type": "OnDelete"}
        owner = {"apiVersion": POLICY["apiVersion"], "kind": POLICY["kind"], "name": "cluster-policy", "uid": uid}
        driver["metadata"]["ownerReferences"] = [owner]

        api.apply(driver)
        api.merge(POLICY, {"status": {"state": "ready"}})
        seen = uid, version
