"""Invariants for node selectors and taints.

Sources: kubernetes.io, "Assigning Pods to Nodes", "Taints and Tolerations" and "Runtime Class".
"""

from values import Json, dig

from kit.kubernetes import parse_taint, tolerates
from oracle.bundles import Bundle
from oracle.nodes import Node
from oracle.pods import Pod
from oracle.violations import Violation, Violations

# The path of the agents' tolerations, in an object's `spec` and in a chart's values.
AGENT_OBJECTS = {
    "ClusterPolicy": ("daemonsets", "tolerations"),
    "NicClusterPolicy": ("tolerations",),
    "NicNodePolicy": ("tolerations",),
    "DeviceConfig": ("devicePlugin", "devicePluginTolerations"),
    "DaemonSet": ("template", "spec", "tolerations"),
    "NodeFeatureDiscovery": ("operand", "workerTolerations"),
}
AGENT_CHARTS = {
    "node-feature-discovery": ("worker", "tolerations"),
    "nvidia-dra-driver-gpu": ("kubeletPlugin", "tolerations"),
    "dranet": ("tolerations",),
    "aws-efa-k8s-device-plugin": ("tolerations",),
    "kata-deploy": ("tolerations",),
}

# Source: kubernetes-sigs/dranet, deployments/helm/dranet/values.yaml.
CHART_DEFAULTS = {"dranet": [{"operator": "Exists", "effect": "NoSchedule"}]}


def check_pod(_bundle: Bundle, node: Node, pod: Pod) -> Violations:
    scheduling = pod.runtime_class.get("scheduling", {})
    selector = pod.spec.get("nodeSelector", {}) | scheduling.get("nodeSelector", {})
    if not selector:
        yield Violation("nothing keeps the pod in its pool")
    for key, value in selector.items():
        if node.labels.get(key) != value:
            yield Violation(f"the pod selects {key}, which nothing sets or requires", "label")

    tolerations = pod.spec.get("tolerations", []) + scheduling.get("tolerations", [])
    for taint in node.taints:
        if not tolerates(tolerations, [parse_taint(taint)]):
            yield Violation(f"the pod does not tolerate {taint}", "toleration|taint")


def check_agents(bundle: Bundle, node: Node, _pod: Pod) -> Violations:
    """A node has devices only if their agents tolerate its taints."""
    for agent, tolerations in agent_tolerations(bundle).items():
        if not tolerates(tolerations, map(parse_taint, node.taints)):
            yield Violation(f"{agent} does not tolerate the pool's taints", "tolerat")


def agent_tolerations(bundle: Bundle) -> dict[str, list[Json]]:
    found = {}
    for kind, path in AGENT_OBJECTS.items():
        for item in bundle.all(kind):
            found[kind] = dig(item["spec"], *path, default=[])

    for chart, path in AGENT_CHARTS.items():
        if bundle.installs(chart):
            values = bundle.first_document(f"install/{chart}/values.yaml")
            found[chart] = dig(values, *path, default=CHART_DEFAULTS.get(chart, []))
    return found
