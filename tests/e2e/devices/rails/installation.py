"""Installs the network part of a bundle on the loopback control plane, and waits for the planned resources."""

import subprocess
import time
from pathlib import Path

from rails import host_files
from rails.agents import CNI_IMAGES, Agents
from rails.operators import NAMESPACE, Operators, is_established, scheduled_pods
from rails.project import BUILD, NOT_RDMA, Project, chart_values

from kit import api
from kit.bundle import objects
from kit.control_plane import kubectl
from kit.kubernetes import tolerates
from kit.namespaces import check
from kit.runner import sh

IPAM = "nv-ipam.nvidia.com/v1alpha1"
POOL_CRDS = ["ippools.nv-ipam.nvidia.com", "cidrpools.nv-ipam.nvidia.com"]
NIC_LABEL = "feature.node.kubernetes.io/pci-15b3.present"
READY = [{"type": "Ready", "status": "True"}]
TIMEOUT = 240


def address_pools():
    return api.items(IPAM, "IPPool") + api.items(IPAM, "CIDRPool")


def allocations(pool):
    return pool.get("status", {}).get("allocations") or []


def has_feature_discovery(host):
    tolerations = chart_values("node-feature-discovery")["worker"].get("tolerations", [])
    return tolerates(tolerations, host["taints"])


def join(host, has_nics):
    """The Node has no RDMA resources, and none of the labels that the bundle must add."""
    labels = {key: value for key, value in host["labels"].items() if "node-restriction" not in key}
    labels["beta.kubernetes.io/os"] = "linux"
    if has_nics and has_feature_discovery(host):
        labels[NIC_LABEL] = "true"

    status = {"conditions": READY, "nodeInfo": {"bootID": "first-boot"}}
    for key in ("capacity", "allocatable"):
        status[key] = {name: amount for name, amount in host[key].items() if NOT_RDMA.match(name)}

    node = api.new("v1", "Node", host["name"], spec={"taints": host["taints"]}, status=status)
    node["metadata"]["labels"] = labels
    api.call("POST", "/api/v1/nodes", node, codes=(201, 409))


def is_helm_hook(pod):
    name = pod["metadata"].get("labels", {}).get("batch.kubernetes.io/job-name")
    if not name:
        return False

    job = api.call("GET", api.path("batch/v1", "Job", pod["metadata"]["namespace"], name), codes=(200, 404))
    return "helm.sh/hook" in job["metadata"].get("annotations", {})


def update_pods():
    """Reports scheduled pods as ready and Helm hooks as finished, and removes deleted pods."""
    for pod in api.items("v1", "Pod"):
        if "deletionTimestamp" in pod["metadata"]:
            api.delete(pod)
        elif "nodeName" in pod["spec"] and pod["status"]["phase"] == "Pending":
            status = {"phase": "Succeeded"} if is_helm_hook(pod) else {"phase": "Running", "conditions": READY}
            api.merge(pod, {"status": status}, "/status")


def missing_pool_kinds():
    definitions = (api.new("apiextensions.k8s.io/v1", "CustomResourceDefinition", name) for name in POOL_CRDS)
    return [f"CRD {item['metadata']['name']} is missing" for item in definitions if not is_established(item)]


def unready_policies():
    for kind in ("NicClusterPolicy", "NicNodePolicy"):
        for policy in api.items("mellanox.com/v1alpha1", kind):
            if policy.get("status", {}).get("state") != "ready":
                yield f"{kind} {policy['metadata']['name']} is not ready"


class Installation:
    def __init__(self):
        self.operators = Operators()
        self.agents = {}
        self.project = None

    def join_hosts(self):
        """Builds the design, and joins its new hosts."""
        self.project = Project()
        for name in self.project.sample():
            if name not in self.agents:
                self.agents[name] = Agents(host_files.boot(self.project, name))
        assert self.agents, "the plan has no RDMA resources"

        for name, host in self.project.nodes.items():
            join(host, name in self.agents)

    def prepare(self):
        self.join_hosts()
        kubectl(f"apply --server-side -f {BUILD}/kubernetes/namespaces/{NAMESPACE}.yaml")
        sh(BUILD / "kubernetes/nodes/apply.sh")
        self.operators.install_chart()

    def install(self, pools=BUILD / "kubernetes/rails"):
        self.prepare()
        for runtime_class in objects(BUILD / "kubernetes/runtime"):
            api.apply(runtime_class)

        # The second run finds conflicts with the fields that the operators have written.
        for _ in range(2):
            kubectl(f"apply --server-side -k {BUILD}/kubernetes/network")
            self.run_until_solved(missing_pool_kinds)
            kubectl(f"apply --server-side -k {pools}")
            self.run_until_solved(self.differences)
        self.check_result()

    def check_result(self):
        nodes = f"{len(self.agents)} sampled of {len(self.project.rdma_nodes)} RDMA nodes"
        check(not list(self.differences()), f"{nodes} advertise the resources of plan.json")
        self.operators.check_webhook(objects(BUILD / "kubernetes/network"))

    def run_command(self, command):
        """Runs a shell command in the bundle, while the kubelets keep working."""
        log = Path("/var/tmp/command.log")
        with log.open("w") as output:
            shell = subprocess.Popen(["sh", "-ec", command], cwd=BUILD, stdout=output, stderr=output)

        self.run_until_solved(lambda: [log.read_text()[-1500:]] if shell.poll() is None else [], 2 * TIMEOUT)
        assert shell.returncode == 0, f"{command}: {log.read_text()[-3000:]}"

    def run_for(self, seconds):
        self.run_command(f"sleep {seconds}")

    def run_until_solved(self, find_problems, seconds=TIMEOUT):
        """Does the work of the kubelets until the function reports no problem."""
        deadline = time.monotonic() + seconds
        while True:
            time.sleep(1)
            update_pods()
            pods = scheduled_pods()
            for component in [self.operators, *self.agents.values()]:
                component.sync(pods)

            problems = list(find_problems())
            if not problems:
                return
            assert time.monotonic() < deadline, "\n".join([*problems[:6], *self.operators.last_errors()])

    def differences(self):
        for name, agents in self.agents.items():
            if agents.resources() != self.project.resources(name):
                yield f"{name} advertises {agents.resources()}, but the plan has {self.project.resources(name)}"
            if missing := CNI_IMAGES - agents.images:
                yield f"{name} has no pods of {missing}"

        owners = [block["nodeName"] for pool in address_pools() for block in allocations(pool)]
        for name in self.project.rdma_nodes:
            if owners.count(name) < len(self.project.resources(name)):
                yield f"{name} has address blocks on only {owners.count(name)} rails"
        yield from unready_policies()
