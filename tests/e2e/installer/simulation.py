"""A real control plane with simulated nodes and operators. Nothing here creates an object of a chart."""

import json
import time
from pathlib import Path
from typing import Any

from kit import api, control_plane, nodes
from kit.bundle import contents, objects, planned_nodes, read_plan
from kit.kubernetes import group_of
from kit.threads import background

Object = dict[str, Any]

# No container runs, so no webhook of a chart could answer.
WITHOUT_WEBHOOKS = "--disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook"
STAND_IN = "aic.local/stand-in"
GATEWAY_API = "gateway.networking.k8s.io"
NIC_POLICY = "/apis/mellanox.com/v1alpha1/nicclusterpolicies/nic-cluster-policy"

# The API groups that a distribution serves before the installation. OpenShift's catalog supplies all others too.
DISTRIBUTION_GROUPS = {
    "k3s": {"helm.cattle.io", "traefik.io", GATEWAY_API},
    "rke2": {"helm.cattle.io", "cilium.io"},
}

# The API groups whose CRDs an operator creates, after the object at the path exists.
OPERATOR_GROUPS = {
    "/apis/apps/v1/namespaces/kube-system/deployments/cilium-operator": {"cilium.io"},
    NIC_POLICY: {"nv-ipam.nvidia.com", "configuration.net.nvidia.com"},
}

# The values of `status.state` for which install.sh waits.
STATES = {
    "/apis/nvidia.com/v1/clusterpolicies": "ready",
    "/apis/operators.coreos.com/v1alpha1/subscriptions": "AtLatestKnown",
}


def listed(path: str) -> list[Object]:
    """Returns no objects until the API server serves the resource."""
    try:
        return api.call("GET", path, codes=(200, 404, 429, 503)).get("items", [])
    except json.JSONDecodeError:
        return []


def define(resources: list[Object], groups: set[str]) -> None:
    for definition in control_plane.definitions(item for item in resources if group_of(item) in groups):
        definition["metadata"]["labels"] = {STAND_IN: "true"}
        api.apply(definition)


def distribution_groups(resources: list[Object]) -> set[str]:
    distribution = read_plan()["cluster"]["distribution"]
    if distribution == "openshift":
        return {group_of(item) for item in resources}

    groups = DISTRIBUTION_GROUPS.get(distribution, set())
    if any(row["name"].startswith("gateway-api") for row in contents()):
        return groups - {GATEWAY_API}
    return groups


def report_states() -> None:
    for path, state in STATES.items():
        for item in listed(path):
            if item.get("status", {}).get("state") == state:
                continue

            # Only a real CRD has the subresource.
            for subresource in ("/status", ""):
                api.merge(item, {"status": {"state": state}}, subresource)


def exists(path: str) -> bool:
    collection, _, name = path.rpartition("/")
    return any(item["metadata"]["name"] == name for item in listed(collection))


def run_kai_operator() -> None:
    """install.sh waits for this Deployment, which the operator creates."""
    deployments = "/apis/apps/v1/namespaces/kai-scheduler/deployments"
    if not exists(f"{deployments}/kai-operator") or exists(f"{deployments}/queue-controller"):
        return

    labels = {STAND_IN: "queue-controller"}
    pod = {"containers": [{"name": "main", "image": "unused"}], "tolerations": [{"operator": "Exists"}]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    api.apply(api.new("apps/v1", "Deployment", "queue-controller", "kai-scheduler", spec=spec))


def run_operators(resources: list[Object]) -> None:
    waiting = dict(OPERATOR_GROUPS)
    while True:
        for path in [path for path in waiting if exists(path)]:
            define(resources, waiting.pop(path))

        run_kai_operator()
        report_states()
        if any("volumeName" not in claim["spec"] for claim in api.items("v1", "PersistentVolumeClaim")):
            control_plane.provision_volumes()
        time.sleep(1)


def add_prerequisites() -> None:
    """An existing cluster has the StorageClasses that the design names."""
    for line in Path("build/install/needs.tsv").read_text().splitlines():
        kind, _, name, _, due, *_ = line.split("\t")
        if kind == "StorageClass" and due == "before":
            api.apply(api.new("storage.k8s.io/v1", kind, name, provisioner="example.com/existing"))


def start() -> None:
    control_plane.start(" ".join([*control_plane.BETA_POLICIES, WITHOUT_WEBHOOKS]))
    control_plane.use_beta_policies()

    resources = objects("build/kubernetes") + objects("build/install/olm")
    define(resources, distribution_groups(resources))
    add_prerequisites()
    for host in planned_nodes():
        api.call("POST", "/api/v1/nodes", nodes.node_of(host, conditions=[{"type": "Ready", "status": "True"}]))

    background(nodes.run_pods_and_jobs)
    background(run_operators, resources)
