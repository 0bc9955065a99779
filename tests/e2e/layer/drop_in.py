"""Restarts a real kubelet with the template's kubelet.conf, beside the configuration of another installer."""

import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

import installers
import judge
import node
import worker
from project import Object, conclude, create_template, expect, kernel_hugepages

from kit import control_plane
from kit.bundle import edit, load, objects
from kit.kubernetes import cpu_numbers, pod_specs
from kit.runner import aic

DROP_IN = Path("build/hosts/gpus/kubelet.conf")
CPU_SETTINGS = "cpu       { manager = static }"
JOB_CPUS = 96

INSTALLERS: dict[str, Callable[[], Object]] = {
    "kubeadm": installers.kubeadm,
    "kubespray": installers.kubespray,
    "kubespray-kube-reserved": partial(installers.kubespray, kube_reserved=True),
    "kubespray-system-reserved": partial(installers.kubespray, system_reserved=True),
    "kubespray-eviction": partial(
        installers.kubespray, eviction_hard={"memory.available": "5%", "nodefs.available": "7%"}
    ),
}
# The suffix of each test, and the settings that it adds to the template's pool.
POOL_SETTINGS = {"": "", "-memory": "memory { manager = static }"}

CPU_FIELDS = {"cpuManagerPolicy", "cpuManagerPolicyOptions", "reservedSystemCPUs"}
# The kubelet derives the reserved CPU counts from `reservedSystemCPUs`.
CPU_FIELDS |= {"kubeReserved/cpu", "systemReserved/cpu"}
# The kubelet refuses these fields together with `reservedSystemCPUs`.
CPU_FIELDS |= {"kubeReservedCgroup", "systemReservedCgroup"}
MEMORY_FIELDS = {"memoryManagerPolicy", "reservedMemory"}
MEMORY_FIELDS |= {"kubeReserved/memory", "systemReserved/memory", "evictionHard/memory.available"}


def dgx_h100() -> node.Machine:
    gpus = (0, 0, 0, 0, 1, 1, 1, 1)
    return node.Machine(numa_nodes=2, cores=112, memory=2048, gpus=gpus, hugepages=kernel_hugepages("gpus"))


def flattened(settings: Object) -> Object:
    """Gives each reservation and each eviction threshold its own key."""
    maps = {"kubeReserved", "systemReserved", "evictionHard"} & settings.keys()
    entries = {f"{name}/{key}": value for name in maps for key, value in settings[name].items()}
    return entries | {name: value for name, value in settings.items() if name not in maps}


def check_configuration(before: Object, after: Object, changeable: set[str]) -> None:
    before, after = flattened(before), flattened(after)
    assert "evictionHard/nodefs.available" in before, "the installer's kubelet has no disk threshold"

    for field in sorted((before.keys() | after.keys()) - changeable):
        if field in before or after[field]:
            expect(after.get(field), before.get(field), f"the installer's {field}")


def check_job(kubelet: node.Kubelet, pins_memory: bool) -> None:
    (pod,) = pod_specs(objects("build/kubernetes/workloads"))
    container = pod["containers"][0]["name"]
    with worker.device_plugins(kubelet, judge.devices(pod, dgx_h100())):
        rejection = kubelet.submit("hello", pod)
    assert not rejection, f"the kubelet rejects the job's pod: {rejection}"

    pinned = set(cpu_numbers(",".join(map(str, worker.assignments(kubelet, "cpu", container)))))
    reserved = set(cpu_numbers(load(DROP_IN.read_text())[0]["reservedSystemCPUs"]))
    expect(len(pinned), JOB_CPUS, "the job's exclusive CPUs")
    expect(pinned & reserved, set(), "the job's CPUs that are reserved")

    if pins_memory:
        blocks = [block for entry in worker.assignments(kubelet, "memory", container) for block in entry]
        sizes = {block["type"]: block["size"] / 2**30 for block in blocks}
        expect(sizes, {"memory": 1200, "hugepages-1Gi": 64}, "the job's pinned GiB")


def state_script() -> Path:
    """The script in the first page's table "Host settings" that handles the kubelet's state files."""
    table = Path("build/README.md").read_text().partition("\n## Host settings\n")[2].partition("\n## ")[0]
    rows = "\n".join(row for row in table.splitlines() if "at every boot" in row)
    scripts = [Path("build", name) for name in re.findall(r"`(hosts/gpus/\S+\.sh)`", rows)]
    found = [script for script in scripts if "_manager_state" in script.read_text()]
    assert len(found) == 1, f"the first page lists {len(found)} boot scripts for the kubelet's state"
    return found[0]


def check_stale_state(root: Path) -> None:
    """Shows that the test needs the boot script."""
    try:
        with worker.running(root):
            expect("it starts", "it exits", "a kubelet with the state of another policy")
    except node.NotChecked as error:
        expect("exited" in str(error), True, f"a kubelet with the state of another policy exits ({error})")


def test(installer: Callable[[], Object], settings: str) -> None:
    create_template()
    edit(CPU_SETTINGS, f"{CPU_SETTINGS}\n  {settings}")
    aic("build")
    installed = installer()
    control_plane.start()

    with worker.host(installed, dgx_h100()) as root:
        with worker.running(root):
            before = worker.effective_configuration()

        worker.add_settings(root, DROP_IN)
        check_stale_state(root)

        with worker.running(root, state_script()) as kubelet:
            changeable = CPU_FIELDS | MEMORY_FIELDS if settings else CPU_FIELDS
            check_configuration(before, worker.effective_configuration(), changeable)

            allocatable = worker.advertised()
            expect(allocatable.get("hugepages-1Gi"), "64Gi", "the allocatable HugePages")
            expect(allocatable.get("cpu"), "220", "the allocatable CPUs")
            check_job(kubelet, pins_memory=bool(settings))
    conclude()


TESTS = {
    f"kubelet-{name}{suffix}": partial(test, installer, settings)
    for name, installer in INSTALLERS.items()
    for suffix, settings in POOL_SETTINGS.items()
}
