"""A cluster that meets the first page's requirements, with substitutes for its kubelets and NVIDIA's operators.

A substitute acts only on objects in the cluster, so it cannot make up for a command that the bundle lacks.
"""

import contextlib
import json
import time
from collections.abc import Collection
from pathlib import Path

import lab
import simulation
import webhooks
import yaml
from project import SUPPLIED, Object, kernel_hugepages

from kit import api, charts
from kit.bundle import objects
from kit.kubernetes import tolerates
from kit.threads import background

# The rack of each node that the page requires.
GPU_NODES = {f"train-{rack}-node-{index}": f"train-{rack}" for rack in range(2) for index in range(2)}
SPARE_NODE = "services"
USER_NAMESPACES = {"research", "vision", "speech", "tools"}
CONTROL_PLANE_TAINT = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}

RESTARTS = 4
DRIVER_LABEL = {"app.kubernetes.io/component": "nvidia-driver"}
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


def add_nodes(gpu_nodes: Collection[str], cpu_nodes: Collection[str]) -> None:
    small = {"cpu": "16", "memory": "64Gi"}
    add_node("control-plane", small, [CONTROL_PLANE_TAINT])
    for name in [SPARE_NODE, *cpu_nodes]:
        add_node(name, small, [])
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


def run_controller(name: str, pod: Object) -> None:
    """A controller exits if it starts before the API server serves its CRDs, and a kubelet then restarts it."""
    if replaced := lab.processes.pop(name, None):
        replaced.kill()
        replaced.wait()

    for _ in range(RESTARTS):
        with contextlib.suppress(AssertionError):
            return lab.run(name, controller_configuration(name, pod), webhooks.PORTS[name])
        time.sleep(5)
    return lab.run(name, controller_configuration(name, pod), webhooks.PORTS[name])


def start_pod(pod: Object) -> None:
    """The pods of Kueue and JobSet run the real programs. Other pods become ready, and Helm's hooks succeed."""
    program = pod["spec"]["containers"][0]["image"].rpartition("/")[2].partition(":")[0]
    if program in webhooks.PORTS:
        run_controller(program, pod)
        webhooks.connect(program)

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


def driver_daemon_set(policy: Object, gpu_nodes: Collection[str]) -> Object:
    """As with the GPU Operator, a pod gets a new driver only after somebody deletes it."""
    spec = policy["spec"]
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": list(gpu_nodes)}]}
    pod = {
        "containers": [{"name": "driver", "image": f"driver:{spec['driver']['version']}"}],
        "tolerations": spec["daemonsets"]["tolerations"],
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}},
    }
    settings = {
        "selector": {"matchLabels": DRIVER_LABEL},
        "template": {"metadata": {"labels": DRIVER_LABEL}, "spec": pod},
        "updateStrategy": {"type": "OnDelete"},
    }
    daemon_set = api.new("apps/v1", "DaemonSet", "nvidia-driver-daemonset", "gpu-operator", spec=settings)

    owner = {key: policy["metadata"][key] for key in ("name", "uid")}
    daemon_set["metadata"]["ownerReferences"] = [{"apiVersion": "nvidia.com/v1", "kind": "ClusterPolicy", **owner}]
    return daemon_set


def run_drivers(gpu_nodes: Collection[str]) -> None:
    while True:
        for policy in simulation.listed("/apis/nvidia.com/v1/clusterpolicies"):
            api.apply(driver_daemon_set(policy, gpu_nodes))
        time.sleep(2)


def release_namespaces() -> None:
    """Kueue's visibility API does not run here, and a silent API would block the deletion of each namespace."""
    while True:
        if any("deletionTimestamp" in item["metadata"] for item in api.items("v1", "Namespace")):
            for item in api.items("apiregistration.k8s.io/v1", "APIService"):
                if item["spec"].get("service"):
                    api.delete(item)
        time.sleep(2)


def pod_security_option() -> str:
    """Enforces `baseline` in namespaces without a label, so that apply.sh must label those of the operators."""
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


def start(gpu_nodes: Collection[str] = GPU_NODES, cpu_nodes: Collection[str] = ()) -> None:
    lab.start_control_plane(pod_security_option())
    webhooks.prepare()
    charts.DIRECTORY.symlink_to(SUPPLIED / "charts")
    charts.wrap_helm()
    add_nodes(gpu_nodes, cpu_nodes)

    background(run_kubelets)
    background(release_namespaces)
    background(run_device_plugins, gpu_nodes)
    background(run_drivers, gpu_nodes)
    background(simulation.run_operators, objects("build/kubernetes"))
