"""A cluster that meets the first page's requirements, with substitutes for its kubelets and NVIDIA's operators.

A substitute acts only on objects in the cluster, so it cannot make up for a command that the page lacks.
"""

import base64
import contextlib
import json
import time
from collections.abc import Collection
from pathlib import Path

import lab
import simulation
import yaml
from project import SUPPLIED, Object, kernel_hugepages

from kit import api, charts
from kit.bundle import objects
from kit.kubernetes import tolerates
from kit.namespaces import wait
from kit.threads import background

# The rack of each node that the page requires.
GPU_NODES = {f"train-{rack}-node-{index}": f"train-{rack}" for rack in range(2) for index in range(2)}
SPARE_NODE = "services"
USER_NAMESPACES = {"research", "vision", "speech"}
CONTROL_PLANE_TAINT = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}

WEBHOOK_PORTS = {"kueue": 9443, "jobset": 9444}
RESTARTS = 4
SRIOV = "/apis/sriovnetwork.openshift.io/v1/namespaces/nvidia-network-operator"
# The Network Operator sets this label after it gets a NicClusterPolicy without a driver container.
NIC_DRIVER_LABEL = {"network.nvidia.com/operator.mofed.wait": "false"}


def add_node(name: str, resources: dict[str, str], taints: list[Object]) -> None:
    """The node has only the labels and the resources that a kubelet reports."""
    resources = resources | {"pods": "110", "ephemeral-storage": "1500Gi"}
    status = {"capacity": resources, "allocatable": resources, "conditions": [{"type": "Ready", "status": "True"}]}
    node = api.new("v1", "Node", name, spec={"taints": taints}, status=status)

    labels = {"hostname": name, "os": "linux", "arch": "amd64"}
    node["metadata"]["labels"] = {f"kubernetes.io/{key}": value for key, value in labels.items()}
    node["metadata"]["labels"] |= {f"beta.kubernetes.io/{key}": labels[key] for key in ("os", "arch")}
    api.call("POST", "/api/v1/nodes", node)


def add_nodes(gpu_nodes: Collection[str]) -> None:
    small = {"cpu": "16", "memory": "64Gi"}
    add_node("control-plane", small, [CONTROL_PLANE_TAINT])
    add_node(SPARE_NODE, small, [])
    for name in gpu_nodes:
        add_node(name, {"cpu": "220", "memory": "1940Gi", "hugepages-1Gi": f"{kernel_hugepages('gpus')}Gi"}, [])


def controller_configuration(name: str, pod: Object) -> Object:
    """The file in the ConfigMap that the chart mounts into the pod."""
    (source,) = (volume["configMap"] for volume in pod["spec"]["volumes"] if "configMap" in volume)
    config_map = api.call("GET", api.path("v1", "ConfigMap", pod["metadata"]["namespace"], source["name"]))
    (text,) = config_map["data"].values()

    configuration = yaml.safe_load(text)
    if name == "kueue":
        configuration.setdefault("featureGates", {})["VisibilityOnDemand"] = False
    return configuration


def webhook_configurations(name: str) -> list[Object]:
    kinds = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
    return [item for kind in kinds for item in api.items(lab.ADMISSION, kind) if name in item["metadata"]["name"]]


def route_webhooks(name: str) -> None:
    """No Service has a route, so the chart's webhooks get the local address of the program."""
    assert wait(lambda: len(webhook_configurations(name)) == 2), f"the chart of {name} has created no webhooks"
    authority = base64.b64encode(Path("/var/tmp/certs/tls.crt").read_bytes()).decode()

    for item in webhook_configurations(name):
        for hook in item["webhooks"]:
            address = f"https://127.0.0.1:{WEBHOOK_PORTS[name]}{hook['clientConfig']['service']['path']}"
            hook["clientConfig"] = {"url": address, "caBundle": authority}
        api.call("PUT", api.url(item), item)


def run_controller(name: str, pod: Object) -> None:
    """A controller exits if it starts before the API server serves its CRDs, and a kubelet then restarts it."""
    for _ in range(RESTARTS):
        with contextlib.suppress(AssertionError):
            return lab.run(name, controller_configuration(name, pod), WEBHOOK_PORTS[name])
        time.sleep(5)
    return lab.run(name, controller_configuration(name, pod), WEBHOOK_PORTS[name])


def start_pod(pod: Object) -> None:
    """The pods of Kueue and JobSet run the real programs. Other pods become ready, and Helm's hooks succeed."""
    program = pod["spec"]["containers"][0]["image"].rpartition("/")[2].partition(":")[0]
    if program in WEBHOOK_PORTS:
        run_controller(program, pod)
        route_webhooks(program)

    is_hook = "job-name" in pod["metadata"].get("labels", {}) and pod["metadata"]["namespace"] not in USER_NAMESPACES
    ready = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
    change = {"status": {"phase": "Succeeded"} if is_hook else ready}
    api.call("PATCH", f"{api.url(pod)}/status", change, "application/strategic-merge-patch+json", (200, 404))


def run_kubelets() -> None:
    while True:
        for pod in api.items("v1", "Pod"):
            if "deletionTimestamp" in pod["metadata"]:
                api.delete(pod)
            elif "nodeName" in pod["spec"] and pod["status"]["phase"] == "Pending":
                start_pod(pod)
        time.sleep(0.5)


def is_discovered(node: Object) -> bool:
    """Both operators use only nodes on which a worker of Node Feature Discovery runs."""
    query = f"labelSelector=role=worker&fieldSelector=spec.nodeName={node['metadata']['name']}"
    pods = simulation.listed(f"/api/v1/pods?{query}")
    return any("node-feature-discovery" in pod["metadata"]["name"] for pod in pods)


def gpus_of(node: Object) -> dict[str, str]:
    for policy in simulation.listed("/apis/nvidia.com/v1/clusterpolicies"):
        spec = policy["spec"]
        is_tolerated = tolerates(spec["daemonsets"]["tolerations"], node["spec"].get("taints", []))
        if spec["devicePlugin"]["enabled"] and is_tolerated:
            return {"nvidia.com/gpu": "8"}
    return {}


def rails_of(node: Object) -> dict[str, str]:
    if not simulation.exists(simulation.NIC_POLICY):
        return {}

    labels = (node["metadata"]["labels"] | NIC_DRIVER_LABEL).items()
    configurations = simulation.listed(f"{SRIOV}/sriovoperatorconfigs")
    if not any(item["spec"]["configDaemonNodeSelector"].items() <= labels for item in configurations):
        return {}

    policies = [item["spec"] for item in simulation.listed(f"{SRIOV}/sriovnetworknodepolicies")]
    selected = [policy for policy in policies if policy["nodeSelector"].items() <= labels]
    return {f"nvidia.com/{policy['resourceName']}": str(policy["numVfs"]) for policy in selected}


def run_device_plugins(gpu_nodes: Collection[str]) -> None:
    while True:
        for node in api.items("v1", "Node"):
            if node["metadata"]["name"] not in gpu_nodes or not is_discovered(node):
                continue

            devices = gpus_of(node) | rails_of(node)
            if not devices.items() <= node["status"]["allocatable"].items():
                api.merge(node, {"status": {"capacity": devices, "allocatable": devices}}, "/status")
        time.sleep(2)


def pod_security_option() -> str:
    """Enforces `baseline` in namespaces without a label, so that the page must label those of the operators."""
    configuration = {
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": "baseline"},
        "exemptions": {"namespaces": ["kube-system"]},
    }
    plugins = [{"name": "PodSecurity", "configuration": configuration}]

    file = Path("/var/tmp/admission.json")
    kind = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration"}
    file.write_text(json.dumps(kind | {"plugins": plugins}))
    return f"--admission-control-config-file={file}"


def start(gpu_nodes: Collection[str] = GPU_NODES) -> None:
    lab.start_control_plane(pod_security_option())
    charts.DIRECTORY.symlink_to(SUPPLIED / "charts")
    charts.wrap_helm()
    add_nodes(gpu_nodes)

    background(run_kubelets)
    background(run_device_plugins, gpu_nodes)
    background(simulation.run_operators, objects("build/kubernetes"))
