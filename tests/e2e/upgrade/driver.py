"""The driver pods of the GPU Operator, which a rollout restarts for a new driver."""

import os

import simulation

from kit import api
from kit.bundle import planned_nodes
from kit.runner import REPOSITORY

POLICIES = "/apis/nvidia.com/v1/clusterpolicies"
NAMESPACE = "gpu-operator"
LABELS = {"app.kubernetes.io/component": "nvidia-driver"}
GPU_LABEL = {"nvidia.com/gpu.deploy.driver": "true"}


def prepare_nodes() -> None:
    """The kubectl of the lab `drains` answers nvidia-smi with the tag of the pod's image."""
    os.environ["AIC_KUBECTL"] = str(REPOSITORY / "tests/e2e/drains/kubectl.sh")

    for host in planned_nodes():
        if "nvidia.com/gpu" in host["capacity"]:
            api.merge(api.new("v1", "Node", host["name"]), {"metadata": {"labels": GPU_LABEL}})


def pods() -> dict[str, str]:
    """The image of each driver pod, by its UID."""
    found = (pod for pod in api.items("v1", "Pod") if LABELS.items() <= pod["metadata"].get("labels", {}).items())
    return {pod["metadata"]["uid"]: pod["spec"]["containers"][0]["image"] for pod in found}


def follow_policy() -> None:
    """Keeps the DaemonSet at the version of the ClusterPolicy. A pod changes only when it is deleted."""
    for policy in simulation.listed(POLICIES):
        driver = policy["spec"]["driver"]
        if not driver["enabled"]:
            continue

        pod = {
            "containers": [{"name": "nvidia-driver-ctr", "image": f"driver:{driver['version']}"}],
            "nodeSelector": GPU_LABEL,
            "tolerations": [{"operator": "Exists"}],
        }
        spec = {
            "selector": {"matchLabels": LABELS},
            "template": {"metadata": {"labels": LABELS}, "spec": pod},
            "updateStrategy": {"type": "OnDelete"},
        }
        owner = {key: policy[key] for key in ("apiVersion", "kind")}
        owner |= {key: policy["metadata"][key] for key in ("name", "uid")}

        daemon_set = api.new("apps/v1", "DaemonSet", "driver", NAMESPACE, spec=spec)
        daemon_set["metadata"]["ownerReferences"] = [owner]
        api.apply(daemon_set)
