"""Applies a tenant's manifest, whose own placement the bundle merges with that of its pool."""

from pathlib import Path

from kit import control_plane
from kit.bundle import DESIGN, edit
from kit.control_plane import create, items, kubectl, new
from kit.namespaces import wait
from kit.runner import aic

TENANT = """use std
cluster lab {
  kubernetes = "1.34", distribution = k3s, scheduler = kube, observability { enabled = false }
  existing   = [kubernetes, gpu_operator, namespaces, priority_classes]
}
host first[2] : server_2u { gpu = l40s, gpus = 2 }
host second[2] : server_2u { gpu = l40s, gpus = 2 }
pool one { hosts = first, selector = { group = "one" }, labels = { disk = "ssd" }, taints { key = "team", value = "a" } }
pool two { hosts = second, selector = { group = "two" }, labels = { disk = "ssd" } }
workload own : manifest { file = "own.yaml", pool = one, namespace = "default" }
"""
MANIFEST = """apiVersion: apps/v1
kind: Deployment
metadata: {name: own}
spec:
  replicas: 3
  strategy: {type: Recreate}
  selector: {matchLabels: {app: own}}
  template:
    metadata: {labels: {app: own}}
    spec:
      terminationGracePeriodSeconds: 0
      nodeSelector: {disk: ssd}
      tolerations:
        - {key: spot, operator: Exists}
      containers:
        - name: main
          image: example.com/app:1
          resources: {limits: {cpu: 1, memory: 1Gi, nvidia.com/gpu: 1}}
"""


def node(group, disk, taints):
    resources = {"cpu": "32", "memory": "64Gi", "pods": "110", "nvidia.com/gpu": "2"}
    spec = {"taints": [{"key": key, "value": "a", "effect": "NoSchedule"} for key in taints]}
    item = new("Node", f"{group}-{disk}", spec=spec, status={"capacity": resources, "allocatable": resources})
    item["metadata"]["labels"] = {"group": group, "disk": disk}
    return item


def apply():
    aic("build")
    kubectl("apply --server-side -k build/kubernetes/workloads")


def fills(name):
    """Only one node has both labels. It has two GPUs, so the third pod must wait."""

    def nodes():
        return sorted(pod["spec"].get("nodeName", "") for pod in items("pods"))

    assert wait(lambda: nodes() == ["", name, name]), nodes()
    assert not wait(lambda: nodes() != ["", name, name], 3), nodes()
    assert {pod["spec"].get("runtimeClassName") for pod in items("pods")} == {"nvidia"}
    return {pod["metadata"]["uid"] for pod in items("pods")}


def test():
    DESIGN.write_text(TENANT)
    Path("own.yaml").write_text(MANIFEST)
    control_plane.start()

    # The cluster's owner provides these objects.
    create([new("RuntimeClass", "nvidia", apiVersion="node.k8s.io/v1", handler="nvidia")])
    create([node("one", "ssd", ["team", "spot"]), node("one", "hdd", ["team"])])
    create([node("two", "ssd", ["spot"]), node("two", "hdd", [])])

    apply()
    pods = fills("one-ssd")
    apply()
    assert fills("one-ssd") == pods

    edit("pool = one", "pool = two")
    apply()
    fills("two-ssd")


def test_without_pool():
    """The owner of a cluster with an existing GPU Operator also needs the installed class."""
    DESIGN.write_text(TENANT.replace(" namespaces,", "").replace(" pool = one,", ""))
    Path("own.yaml").write_text(MANIFEST)
    control_plane.start()

    create([new("RuntimeClass", "nvidia", apiVersion="node.k8s.io/v1", handler="nvidia")])
    create([node("two", "ssd", ["spot"]), node("two", "hdd", [])])

    apply()
    fills("two-ssd")
