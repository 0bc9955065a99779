"""Derives a node of the GPU pool from a bundle. A fact counts if a file causes it, or if the README requires it."""

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from values import Json, dig

from kit.bundle import load
from kit.kubernetes import quantity
from oracle.bundles import Bundle

Resource = tuple[str, float]

GPUS_PER_NODE = 8
DECLARED_TAINTS = {"no_schedule": "team=x:NoSchedule", "no_execute": "team=x:NoExecute"}


class Node(NamedTuple):
    labels: dict[str, str]
    taints: list[str]  # KEY=VALUE:EFFECT
    capacity: dict[str, float]  # Devices and HugePages.


def gpu_node(bundle: Bundle) -> Node:
    labels = node_labels(bundle)
    resources = [*required_resources(bundle), *gpus(bundle, labels), *rdma_devices(bundle), *hugepages(bundle)]
    return Node(labels, node_taints(bundle), dict(resources))


def node_labels(bundle: Bundle) -> dict[str, str]:
    labels = {"kubernetes.io/os": "linux"}
    required = "".join(re.findall(r"node group of pool `gpus` sets the labels? (.*)", bundle.readme))
    labels.update(re.findall(r"`([^`=]+)=([^`]+)`", required))
    if bundle.cell.nodes == "selector":
        labels["example.com/type"] = "gpu"

    labels.update(dig(bundle.first_document("kubernetes/nodes/gpus.yaml"), "metadata", "labels", default={}))
    labels.update(re.findall(r"([\w./-]+)=([\w.-]+)", bundle.files.get("kubernetes/nodes/gpus.labels", "")))

    for path in [("labels",), ("node_labels",), ("node_config", "labels")]:
        labels.update(dig(bundle.node_group, *path, default={}))

    # The MIG manager reports that it has applied the layout. Source: NVIDIA/mig-parted, reconfigure-mig.sh.
    if "nvidia.com/mig.config" in labels and dig(bundle.all("ClusterPolicy"), 0, "spec", "migManager", "enabled"):
        labels["nvidia.com/mig.config.state"] = "success"
    return labels


def node_taints(bundle: Bundle) -> list[str]:
    cell, group = bundle.cell, bundle.node_group
    taints = set(re.findall(r"(?m)^taint \S+=gpus (\S+)", bundle.files.get("kubernetes/nodes/taints.sh", "")))
    taints.update(group.get("node_taints", []))
    taints.update(f"{taint['key']}={taint['value']}:{taint['effect']}" for taint in group.get("taints", []))

    if cell.distribution == "gke" and cell.install == "new":
        taints.add("nvidia.com/gpu=present:NoSchedule")
    if cell.taint in DECLARED_TAINTS:
        taints.add(DECLARED_TAINTS[cell.taint])
    return sorted(taints)


def required_resources(bundle: Bundle) -> list[Resource]:
    resources = {}
    for line in re.findall(r"`gpus`.*must provide (.*)", bundle.readme):
        for name, count in re.findall(r"`([^`:]+)(?:: (\d+))?`", line):
            resources[name] = float(count or GPUS_PER_NODE)

    if bundle.cell.install != "new":
        for line in re.findall(r"(?m)^ *expect gpus (.*)", bundle.files["install/ready.sh"]):
            for name, count in re.findall(r"([\w./-]+)=(\d+)\b", line):
                resources[name] = float(count)

    resources.pop("dra.net/rdma", None)  # This name exists only in Kueue's quotas.
    return list(resources.items())


def gpus(bundle: Bundle, labels: dict[str, str]) -> Iterator[Resource]:
    policy = dig(bundle.all("ClusterPolicy"), 0, "spec")
    if labels.get("nvidia.com/gpu.workload.config") == "vm-passthrough":
        yield "nvidia.com/pgpu", GPUS_PER_NODE if dig(policy, "kataSandboxDevicePlugin", "enabled") else 0
    elif dig(policy, "devicePlugin", "enabled") and labels.get("nvidia.com/gpu.deploy.device-plugin") != "false":
        yield from nvidia_plugin_resources(bundle, labels)

    if bundle.all("DeviceConfig"):
        partitions = 8 if bundle.cell.gpu == "amd_partition" else 1
        yield "amd.com/gpu", GPUS_PER_NODE * partitions

    if bundle.named("DaemonSet", "habanalabs-device-plugin"):
        yield "habana.ai/gaudi", GPUS_PER_NODE

    if accelerator := dig(bundle.node_group, "node_config", "guest_accelerator", 0):
        shares = dig(accelerator, "gpu_sharing_config", "max_shared_clients_per_gpu", default=1)
        instances = 2 if "gpu_partition_size" in accelerator else 1
        yield "nvidia.com/gpu", accelerator["count"] * shares * instances


def nvidia_plugin_resources(bundle: Bundle, labels: dict[str, str]) -> Iterator[Resource]:
    key = labels.get("nvidia.com/device-plugin.config", "default")
    config = load(dig(bundle.named("ConfigMap", "device-plugin-config"), "data", key))[0]

    layouts = load(dig(bundle.named("ConfigMap", "mig-parted-config"), "data", "config.yaml", default=""))
    layout = labels.get("nvidia.com/mig.config", "")
    instances = dig(layouts, 0, "mig-configs", layout, 0, "mig-devices", default={})
    for profile, count in instances.items():
        names = {"mixed": f"nvidia.com/mig-{profile}", "single": "nvidia.com/gpu"}
        yield names[config["flags"]["migStrategy"]], GPUS_PER_NODE * count

    if not instances:
        sharing: Json = next(iter(config.get("sharing", {}).values()), {})
        name = "nvidia.com/gpu.shared" if sharing.get("renameByDefault") else "nvidia.com/gpu"
        yield name, GPUS_PER_NODE * dig(sharing, "resources", 0, "replicas", default=1)


def rdma_devices(bundle: Bundle) -> Iterator[Resource]:
    for policy in bundle.all("NicNodePolicy") + bundle.all("NicClusterPolicy"):
        shared = json.loads(dig(policy, "spec", "rdmaSharedDevicePlugin", "config", default="{}"))
        for entry in shared.get("configList", []):
            yield f"{entry.get('resourcePrefix', 'rdma')}/{entry['resourceName']}", entry["rdmaHcaMax"]

        exclusive = json.loads(dig(policy, "spec", "sriovDevicePlugin", "config", default="{}"))
        for entry in exclusive.get("resourceList", []):
            yield f"{entry['resourcePrefix']}/{entry['resourceName']}", len(entry["selectors"]["pciAddresses"])

    for policy in bundle.all("SriovNetworkNodePolicy"):
        yield sriov_resource(bundle, policy["spec"]["resourceName"]), policy["spec"]["numVfs"]

    if bundle.installs("aws-efa-k8s-device-plugin"):
        yield "vpc.amazonaws.com/efa", 32


def sriov_resource(bundle: Bundle, name: str) -> str:
    prefix = "openshift.io" if bundle.cell.distribution == "openshift" else "nvidia.com"
    return f"{prefix}/{name}"


def hugepages(bundle: Bundle) -> Iterator[Resource]:
    pages = re.findall(r"hugepagesz=(\d+[MG])\W+hugepages=(\d+)", bundle.host_text)
    pages += [(size.upper(), count) for size, count in re.findall(r'hugepage_size_(2m|1g)": (\d+)', bundle.host_text)]

    profile = dig(bundle.all("PerformanceProfile"), 0, "spec", "hugepages", "pages", default=[])
    pages += [(entry["size"], entry["count"]) for entry in profile]
    pages += [(size, count) for count, size in re.findall(r"(\d+) HugePages of (\d+[MG])", bundle.readme)]
    if bundle.node_group.get("efaEnabled"):  # Amazon EKS User Guide, node-efa.html
        pages.append(("2M", 5128))

    for size, count in pages:
        yield f"hugepages-{size}i", int(count) * quantity(f"{size}i")
