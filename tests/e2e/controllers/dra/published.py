"""The devices that NVIDIA's DRA driver and DRANET publish for a server."""

import csv
import json
import re
from pathlib import Path
from typing import NamedTuple

import yaml
from dra.servers import SYSTEMS

GPUS, DOMAINS, PORTS = "gpu.nvidia.com", "compute-domain.nvidia.com", "dra.net"
ROOT = "resource.kubernetes.io/pcieRoot"
VERSIONS = {"cudaComputeCapability", "driverVersion", "cudaDriverVersion"}


class Device(NamedTuple):
    driver: str
    name: str
    attributes: dict
    memory: str = ""

    def for_slice(self):
        def typed(name, value):
            return {"version" if name in VERSIONS else {str: "string", bool: "bool", int: "int"}[type(value)]: value}

        attributes = {name: typed(name, value) for name, value in self.attributes.items()}
        capacity = {"memory": {"value": self.memory}} if self.memory else {}
        return {"name": self.name, "attributes": attributes, "capacity": capacity}

    def for_record(self):
        qualified = {name if "/" in name else f"{self.driver}/{name}": value for name, value in self.attributes.items()}
        return {"driver": self.driver, "name": self.name, "attributes": qualified}


def gpus(host):
    """Source: dra-driver-nvidia-gpu v0.4.1, cmd/gpu-kubelet-plugin/deviceinfo.go."""
    server = SYSTEMS[host["system"]]
    for index, gpu in enumerate(server.gpus):
        attributes = {
            "type": "gpu",
            "uuid": f"GPU-{host['name']}-{index}",
            "productName": server.model.product,
            "brand": "Nvidia",
            "architecture": server.model.architecture,
            "cudaComputeCapability": server.model.capability,
            "driverVersion": "580.126.20",
            "cudaDriverVersion": "13.0.0",
            "resource.kubernetes.io/pciBusID": gpu.address,
            ROOT: gpu.root,
        }
        yield Device(GPUS, f"gpu-{index}", attributes, server.model.memory)


def domain_devices():
    """Source: dra-driver-nvidia-gpu v0.4.1, cmd/compute-domain-kubelet-plugin/deviceinfo.go."""
    return [Device(DOMAINS, f"{kind}-0", {"type": kind, "id": 0}) for kind in ("channel", "daemon")]


def table(path):
    return list(csv.DictReader(Path("build", path).read_text().splitlines()))


def infiniband_labels(host):
    fabrics = json.loads(Path("build/plan.json").read_text())["fabrics"]
    names = {fabric["name"] for fabric in fabrics if fabric["kind"] == "infiniband"}
    cables = [cable for cable in table("network/cables.csv") if cable["fabric"] in names]
    return {cable[f"{end}_port"] for cable in cables for end in "ab" if cable[f"{end}_device"] == host["name"]}


def uplinks(host):
    """The interface with the default route, and its members if it is a bond."""
    documents = Path(f"build/hosts/{host['pool']}/netplan.yaml").read_text().split("---\n")
    network = yaml.safe_load(next(text for text in documents if re.search(rf"host: {host['name']}\b", text)))["network"]
    for name, link in (network["ethernets"] | network.get("bonds", {})).items():
        if any(route["to"] == "default" for route in link.get("routes", [])):
            yield from [name, *link.get("interfaces", [])]


def kernel_name(port, is_infiniband):
    domain, bus, _, function = (int(part, 16) for part in re.split("[:.]", port.address))
    slot = (f"P{domain}" if domain else "") + f"p{bus}s0" + ("" if port.is_rail else f"f{function}")
    return f"ib{slot}" if is_infiniband else f"en{slot}np{function}"


def in_domain(**attributes):
    return {f"{PORTS}/{name}": value for name, value in attributes.items()}


def ports(host, moves_infiniband):
    """Source: dranet at f258477, pkg/inventory/db.go. The playbook renames the ports that nics.csv lists."""
    renamed = {row["port"]: row["interface"] for row in table("hosts/nics.csv") if row["host"] == host["name"]}
    infiniband, hidden = infiniband_labels(host), set(uplinks(host))

    for index, port in enumerate(sorted(SYSTEMS[host["system"]].ports, key=lambda port: port.address)):
        is_infiniband = port.label in infiniband
        name = renamed.get(port.label) or kernel_name(port, is_infiniband)
        if name in hidden:
            continue

        attributes = in_domain(pciAddress=port.address, numaNode=port.numa_node, rdma=True, rdmaDevice=f"mlx5_{index}")
        if moves_infiniband or not is_infiniband:
            attributes |= in_domain(ifName=name, type="ipoib" if is_infiniband else "device", virtual=False)
        yield Device(PORTS, "pci-" + re.sub("[:.]", "-", port.address), attributes | {ROOT: port.root})

    yield Device(PORTS, "tunnel", in_domain(ifName="tunnel", type="vxlan", virtual=True, rdma=False))


def of_container(host, container):
    """The devices that a container of a driver's DaemonSet publishes."""
    match container["name"]:
        case "gpus":
            return list(gpus(host))
        case "compute-domains":
            return domain_devices()
        case "dranet":
            return list(ports(host, "--move-ib-interfaces=false" not in container["args"]))
    return []
