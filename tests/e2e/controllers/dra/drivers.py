"""Stands in for the DRA drivers and the GPU Operator. Only the cluster's objects decide where they run."""

import time

from dra import published
from dra.servers import SYSTEMS
from jobs import kubelet, observe

from kit import api, nodes

GPU = "nvidia.com/gpu"
# The hosts with GPUs, by name.
hosts = {}
# The published devices, by node and driver.
slices = {}
plugin_nodes = set()
# The pods that held GPUs of one allocator while the other allocator offered the same GPUs.
conflicts = set()
devices_by_pod = {}


def join(host):
    """Registers a node without the GPUs and DRA devices that aic predicts."""
    if GPU in host["capacity"]:
        hosts[host["name"]] = host
        product = SYSTEMS[host["system"]].model.product.replace(" ", "-")
        host["labels"] |= {f"{GPU}.present": "true", f"{GPU}.product": product}

    for key in ("capacity", "allocatable"):
        host[key] = {name: amount for name, amount in host[key].items() if name not in nodes.CLASSES}
    nodes.join_host(host)


def devices_of(pod):
    uid, host = pod["metadata"]["uid"], hosts[pod["spec"]["nodeName"]]
    if uid not in devices_by_pod:
        devices_by_pod[uid] = [published.of_container(host, container) for container in pod["spec"]["containers"]]
    return filter(None, devices_by_pod[uid])


def resource_slice(node, driver, devices=()):
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": driver, "nodeName": node, "pool": pool, "devices": [device.for_slice() for device in devices]}
    return api.new(nodes.DRA, "ResourceSlice", f"{node}-{driver}", spec=spec)


def publish():
    pods = [pod for pod in list(kubelet.pods.values()) if pod["spec"].get("nodeName") in hosts]
    wanted = {(pod["spec"]["nodeName"], devices[0].driver): devices for pod in pods for devices in devices_of(pod)}

    for key in slices.keys() - wanted.keys():
        api.delete(resource_slice(*key))
        del slices[key]
    for key, devices in wanted.items():
        if slices.get(key) != devices:
            slices[key] = devices
            api.apply(resource_slice(*key, devices))


def run_device_plugin(is_enabled):
    for node in api.items("v1", "Node"):
        name, labels = node["metadata"]["name"], node["metadata"]["labels"]
        runs = is_enabled and name in hosts and labels.get(f"{GPU}.deploy.device-plugin") != "false"
        if runs == (name in plugin_nodes):
            continue

        plugin_nodes.symmetric_difference_update({name})
        amount = {GPU: str(len(SYSTEMS[hosts[name]["system"]].gpus) if runs else 0)}
        api.merge(node, {"status": {"capacity": amount, "allocatable": amount}}, "/status")


def run_gpu_operator(policy):
    """Source: gpu-operator v26.7.0, TransformValidatorComponent and validateGPUResource."""
    has_plugin = policy["spec"]["devicePlugin"].get("enabled", True)
    run_device_plugin(has_plugin)

    variables = {
        entry["name"]: entry["value"] for entry in policy["spec"]["validator"].get("plugin", {}).get("env", [])
    }
    validates_plugin = has_plugin and variables.get("COMPONENT", "plugin") == "plugin"
    status = {"state": "notReady" if validates_plugin and hosts.keys() - plugin_nodes else "ready"}
    if policy.get("status") != status:
        api.merge(policy, {"status": status})


def create_channel_templates():
    for domain in api.call("GET", "/apis/resource.nvidia.com/v1beta1/computedomains")["items"]:
        api.apply(nodes.substitute(domain))


def plugin_gpus(pod):
    return sum(int(container["resources"].get("limits", {}).get(GPU, 0)) for container in pod["spec"]["containers"])


def note_conflicts():
    for pod in observe.running():
        if plugin_gpus(pod) and (pod["spec"]["nodeName"], published.GPUS) in slices:
            conflicts.add(pod["metadata"]["name"])

    for claim in api.items(nodes.DRA, "ResourceClaim") if plugin_nodes else []:
        results = claim["status"].get("allocation", {}).get("devices", {}).get("results", [])
        if any(result["driver"] == published.GPUS and result["pool"] in plugin_nodes for result in results):
            conflicts.update(pod["name"] for pod in claim["status"].get("reservedFor", []))


def run():
    while True:
        publish()
        for policy in api.items("nvidia.com/v1", "ClusterPolicy"):
            run_gpu_operator(policy)
        if any(driver == published.DOMAINS for _, driver in slices):
            create_channel_templates()

        note_conflicts()
        time.sleep(2)
