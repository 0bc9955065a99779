"""Edits whose rollout depends on the behavior of kubectl, the API server or a controller."""

import json

import lab
from designs import JOB, QUEUE, SERVICE, design
from lab import exists, says

from kit import api
from kit.bundle import build_design
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import aic, sh

# The bundle of an existing cluster has neither taints nor flow control.
OWN_CLUSTER = """use std

cluster lab { kubernetes = "1.34", scheduler = kube, observability { enabled = false } }

host head : server_1u
host cpu : server_1u
host gpu[4] : server_2u { gpu = l40s, gpus = 2 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }

control_plane { hosts = head }
pool system { hosts = cpu }
pool gpus { hosts = gpu, taint = false }
"""
TAINT = 'taints { key = "example.com/dedicated", value = "ml", effect = no_schedule }'
NFS = """storage files : nfs { server = "10.0.0.9:/export", capacity = 1TB }
volume data { storage = files, size = 10GB, access = read_write_many }
"""


def service_with(setting):
    return SERVICE.replace("  port", f"  {setting}\n  port")


def get(arguments):
    return json.loads(kubectl(f"get {arguments} -o json"))


def uid(item):
    return item["metadata"]["uid"]


def running_pod(namespace):
    """Waits until the namespace has only one pod, and that pod runs."""

    def has_settled():
        pods = get(f"pods -n {namespace}")["items"]
        return [pod["status"]["phase"] for pod in pods] == ["Running"]

    assert wait(has_settled), kubectl(f"get pods -n {namespace}")
    return get(f"pods -n {namespace}")["items"][0]


def taints():
    return {
        node["metadata"]["name"]: {f"{taint['key']}:{taint['effect']}" for taint in node["spec"].get("taints", [])}
        for node in api.items("v1", "Node")
    }


def test_removed_taint():
    """Runs only one step, because the rollout also has a playbook."""
    build_design(OWN_CLUSTER.replace("taint = false", f"taint = false, {TAINT}"), "deployed")
    lab.start("deployed")
    build_design(OWN_CLUSTER)

    removed = "example.com/dedicated:NoSchedule"
    kubectl(f"taint node gpu-0 gpu-1 {removed}-")
    kubectl("taint node gpu-1 gpu-2 example.com/dedicated:PreferNoSchedule theirs:NoSchedule")
    kubectl(f"taint node cpu {removed}")

    before = taints()
    assert not before["gpu-0"] and removed in before["gpu-2"] and before["gpu-3"] == {removed}, before
    expected = before | {name: before[name] - {removed} for name in ("gpu-2", "gpu-3")}

    steps = json.loads(aic("rollout", "deployed", "build", "--format", "json"))
    [step] = [step for step in steps if step["title"] == "Remove taints"]
    for _ in range(2):
        sh("sh", "-ec", "\n".join(step["commands"]), cwd="build")
        assert taints() == expected, taints()


def test_labels_of_one_node():
    """The step that partitions GPUs labels each node while it is drained."""

    def in_team(name):
        return [node["metadata"]["name"] for node in get(f"nodes -l team={name}")["items"]]

    def build(team):
        build_design(OWN_CLUSTER.replace("taint = false", f'taint = false, labels = {{ team = "{team}" }}, {TAINT}'))

    build_design(OWN_CLUSTER, "deployed")
    lab.start("deployed")
    before = taints()

    build("ml")
    sh("sh", "build/kubernetes/nodes/apply.sh", "gpu-1")
    assert in_team("ml") == ["gpu-1"] and taints() == before, (in_team("ml"), taints())

    # A later change of the label has no conflict with another field manager.
    build("vision")
    sh("sh", "build/kubernetes/nodes/apply.sh")
    assert in_team("vision") == ["gpu-0", "gpu-1", "gpu-2", "gpu-3"], in_team("vision")
    assert "example.com/dedicated:NoSchedule" in taints()["gpu-3"], taints()


def test_renamed_queue():
    lab.install_design(design(QUEUE))
    assert exists("job", "tune", "research")

    lab.roll_out(design(QUEUE.replace("research", "science")))
    assert not exists("namespace", "research") and not exists("clusterqueue", "research")
    assert exists("job", "tune", "science") and exists("clusterqueue", "science")


def test_last_workload():
    objects = [("flowschema", "aic-tenants"), ("prioritylevelconfiguration", "aic-tenants"), ("namespace", "shop")]
    lab.install_design(OWN_CLUSTER + SERVICE)
    assert all(exists(*item) for item in objects)

    lab.roll_out(OWN_CLUSTER)
    remaining = [item for item in objects if exists(*item)]
    assert not remaining, remaining


def events_since(listing):
    """Returns the creations and deletions that followed a list request, in their order."""
    path = api.path(listing["apiVersion"], listing["kind"].removesuffix("List"))
    query = f"watch=1&timeoutSeconds=1&resourceVersion={listing['metadata']['resourceVersion']}"

    events = map(json.loads, kubectl(f"get --raw {path}?{query}").splitlines())
    return [(event["type"], event["object"]["metadata"]["name"]) for event in events if event["type"] != "MODIFIED"]


def test_renamed_gateway():
    """Two objects must never claim the address at the same time."""
    service = SERVICE.replace("8080", '8080, expose = office, host = "api.example.com", auth = none')
    text = design("gateway office { addresses = 192.168.1.9 }\n" + service, ["gpu_operator", "gateway_api"])
    lab.install_design(text)
    gateways = api.call("GET", api.path("gateway.networking.k8s.io/v1", "Gateway"))
    pools = api.call("GET", api.path("metallb.io/v1beta1", "IPAddressPool"))

    lab.roll_out(text.replace("office", "front"))
    assert events_since(gateways) == [("DELETED", "office"), ("ADDED", "front")]
    assert events_since(pools) == [("DELETED", "aic-office"), ("ADDED", "aic-front")]

    assert get("gateway front -n aic-gateways")["spec"]["addresses"] == gateways["items"][0]["spec"]["addresses"]
    assert [parent["name"] for parent in get("httproute api-http -n shop")["spec"]["parentRefs"]] == ["front"]
    remaining = [name for name in lab.snapshot() if "office" in name]
    assert not remaining, remaining


def test_mount_options():
    text = design(NFS + service_with('mount { volume = data, path = "/data" }'))
    lab.install_design(text)
    before, pod = get("storageclass files"), running_pod("shop")

    says(lab.roll_out(text.replace("1TB", '1TB, options = ["nconnect=2"]')), "`mountOptions` of its PersistentVolume")
    after = get("storageclass files")
    assert "nconnect=2" in set(after["mountOptions"]) - set(before.get("mountOptions", [])), after
    assert uid(after) == uid(before) and uid(running_pod("shop")) == uid(pod)


def test_deadline():
    lab.install_design(design(JOB))
    before, pod = get("job run -n team"), running_pod("team")

    lab.roll_out(design(JOB.replace("8GiB", "8GiB, deadline = 6h")))
    after = get("job run -n team")
    assert after["spec"]["activeDeadlineSeconds"] == 6 * 3600, after
    assert uid(after) == uid(before) and uid(running_pod("team")) == uid(pod)


def test_smaller_pod():
    """The old pod has all GPUs of the only host, so the new pod cannot start beside it."""
    whole, half = (design(service_with(f"gpus = {count}")).replace("box[2]", "box[1]") for count in (2, 1))
    lab.install_design(whole)
    running_pod("shop")

    says(lab.roll_out(half), "cannot finish by itself")
    [container] = running_pod("shop")["spec"]["containers"]
    assert container["resources"]["limits"]["nvidia.com/gpu"] == "1", container

    [planned] = [item for item in lab.bundle_objects() if item["kind"] == "Deployment"]
    strategy = get("deployment api -n shop")["spec"]["strategy"]
    assert strategy == {"type": "RollingUpdate"} | planned["spec"]["strategy"], strategy
    assert "  change " not in lab.install("--plan")
