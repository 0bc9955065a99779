"""Records NCCL's paths, GPUDirect decisions and rings, and gives NCCL the generated topology files."""

import json
import os
import re
import shutil
from pathlib import Path

from declarations import LIBRARY, read
from machine import Machine
from mocks import cpuid, supports_gpudirect
from program import NO_SHORTCUTS, Nccl
from seeded import seeded_hosts

from kit.bundle import objects
from kit.runner import aic, main

DATA = Path(__file__).resolve().parents[2] / "data"
RECORD = DATA / "nccl/hosts.jsonl"
RECORDED_SEED = 1

# The PCI domains of an ND H100 v5, from topology/ndv5-topo.xml in Azure/azhpc-images.
AZURE_GPU_DOMAINS = [0x1, 0x2, 0x3, 0x8, 0x9, 0xA, 0xB, 0xC]
AZURE_NIC_DOMAINS = list(range(0x101, 0x109))


def library_hosts() -> dict[str, str]:
    """The systems with NVIDIA GPUs. One tray with all its NVLinks represents a rack-scale system."""
    hosts = {}
    for system in (read(text) for text in LIBRARY.values() if text.startswith("system ")):
        tray = system.members.get("tray")
        gpu = (tray or system).members.get("gpu")
        if not gpu or gpu.fields.get("vendor") != "nvidia":
            continue

        if tray:
            link = f"link gpu -- nvswitch : nvlink {{ links = {gpu.number('nvlink', 'links')} }}"
            hosts[system.name] = f"system box : {tray.model} {{ nvswitch[1], {link} }}"
        else:
            hosts[system.name] = f"system box : {system.name} {{}}"

    return hosts


def selected_hosts() -> dict[str, str]:
    if "SEED" in os.environ:
        return seeded_hosts(int(os.environ["SEED"]))
    return library_hosts() | seeded_hosts(RECORDED_SEED)


def design(source: str) -> str:
    return f"use std\n{source}\n"


def verdict(name: str, source: str) -> dict:
    machine = Machine(source)
    nccl = Nccl(machine)
    one_host, two_hosts = nccl.one_host(), nccl.two_hosts()

    return {
        "name": name,
        "source": design(source),
        "cpuid": cpuid(machine.cpus[0].part),
        "gpu_supports_gdr": supports_gpudirect(machine.gpus[0].part),
        "gpus": [gpu.label for gpu in machine.gpus],
        "nics": [nic.label for nic in machine.rails],
        **nccl.paths(),
        "ring_one_host": one_host.gigabytes_per_second,
        "ring_two_hosts": two_hosts.gigabytes_per_second,
        "ring_two_hosts_no_shortcuts": nccl.two_hosts(NO_SHORTCUTS).gigabytes_per_second,
        "searches": [one_host.search, two_hosts.search],
    }


def record() -> None:
    assert "SEED" not in os.environ or "RECORD" in os.environ, "SEED needs a file name in RECORD"
    file = Path(os.environ.get("RECORD", RECORD))

    lines = [json.dumps(verdict(name, source)) for name, source in selected_hosts().items()]
    if os.environ.get("UPDATE_VERDICTS"):
        file.write_text("\n".join(lines) + "\n")

    changed = {json.loads(line)["name"] for line in set(lines) ^ set(file.read_text().splitlines())}
    assert not changed, f"run with UPDATE_VERDICTS=1 to record {sorted(changed)}"


def with_addresses(topology: str, machine: Machine) -> str:
    """Enters the machine's PCI addresses, as the file's header tells the user to."""
    for placeholder, label in re.findall(r'busid="(.+?)".*<!-- (\S+)', topology):
        topology = topology.replace(placeholder, machine.devices[label].address)
    return topology


def results(nccl: Nccl) -> dict:
    return nccl.paths() | {
        "ring_one_host": nccl.one_host().gigabytes_per_second,
        "ring_two_hosts": nccl.two_hosts().gigabytes_per_second,
    }


def topology_files() -> None:
    """With the generated file, a virtual machine gets the results of the physical host."""
    differences, hosts_that_need_file = [], 0
    for name, source in selected_hosts().items():
        machine = Machine(source)
        physical = results(Nccl(machine))

        Path("cluster.aic").write_text(design(source) + "rack row { host node : box }")
        Path("topology.xml").write_text(with_addresses(aic("topo", "box", "--nccl"), machine))
        machine.hide_switches()
        hosts_that_need_file += Nccl(machine).paths()["gdr"] != physical["gdr"]

        for key, value in results(Nccl(machine, "topology.xml")).items():
            if value != physical[key]:
                differences.append(f"{name}: {key} is {value} instead of {physical[key]}")

    print(f"{hosts_that_need_file} virtual machines lose GPUDirect without the file")
    assert hosts_that_need_file
    assert not differences, "\n".join(differences)


def azure_machine() -> Machine:
    machine = Machine(LIBRARY["nd96isr_h100_v5"])
    for device, domain in zip(machine.gpus + machine.rails, AZURE_GPU_DOMAINS + AZURE_NIC_DOMAINS, strict=True):
        device.address = f"{domain:04x}:00:00.0"
    return machine


def aks() -> None:
    """The ConfigMap of a training job works without edits."""
    shutil.copy(DATA / "topology/6-aks.aic", "cluster.aic")
    aic("build", "cluster.aic", "-o", "build")
    [config_map] = [item for item in objects("build/kubernetes") if "topo.xml" in item.get("data", {})]
    Path("topology.xml").write_text(config_map["data"]["topo.xml"])

    machine = azure_machine()
    physical = results(Nccl(machine))

    machine.hide_switches()
    assert results(Nccl(machine))["ring_two_hosts"] < physical["ring_two_hosts"]
    assert results(Nccl(machine, "topology.xml")) == physical


if __name__ == "__main__":
    main({"record": record, "topology-files": topology_files, "aks": aks})
