"""The mock machines of this lab, and the kernel files from which a kubelet learns about them."""

from dataclasses import dataclass, field
from pathlib import Path

from kit.files import write_line
from kit.kubernetes import quantity

GB = 10**9
HUGE_PAGES_KIB = {"hugepages-2Mi": 2048, "hugepages-1Gi": 1048576}


@dataclass
class Disk:
    role: str
    size: int
    transport: str = "nvme"

    @property
    def serial(self):
        return f"S-{self.role}"


@dataclass
class Machine:
    """Each socket is one NUMA node, and each core has two threads."""

    sockets: int
    cores: int
    disks: list[Disk] = field(default_factory=list)


# Real disks are slightly larger than their nominal size.
BOOT, DATA, ETCD = Disk("boot", 1921 * GB), Disk("data", 3841 * GB), Disk("etcd", 961 * GB)
MACHINES = {
    "workstation": Machine(1, 24, [BOOT]),
    "cpu_1u": Machine(2, 48, [BOOT]),
    "server_1u": Machine(2, 48, [BOOT]),
    "server_4u": Machine(2, 48, [BOOT]),
    "control_plane_1u": Machine(2, 48, [BOOT, ETCD]),
    "l40s_2u": Machine(2, 48, [BOOT, DATA]),
    "dgx_h100": Machine(2, 112, [BOOT, DATA]),
}


def machine_of(host):
    """A system's name can end with its GPUs. An unlisted system gets the plan's CPU count and no disks."""
    listed = (machine for name, machine in MACHINES.items() if host["system"].startswith(name))
    return next(listed, Machine(2, int(host["capacity"]["cpu"]) // 2))


def write_cpus(root, machine):
    system, threads = root / "sys/devices/system", 2 * machine.cores
    write_line(system / "cpu/online", f"0-{threads - 1}")

    descriptions = []
    for thread in range(threads):
        socket, core = divmod(thread % machine.cores, machine.cores // machine.sockets)
        descriptions.append(f"processor\t: {thread}\ncpu MHz\t: 2000.0\nphysical id\t: {socket}\ncore id\t: {core}\n")
        for directory in (system / f"cpu/cpu{thread}", system / f"node/node{socket}/cpu{thread}"):
            write_line(directory / "topology/core_id", core)
            write_line(directory / "topology/physical_package_id", socket)
            (directory / "cache").mkdir(exist_ok=True)

    write_line(root / "proc/cpuinfo", "\n".join(descriptions))


def write_memory(root, machine, capacity):
    total = quantity(capacity["memory"]) // 1024
    _, other_lines = Path("/proc/meminfo").read_text().strip().split("\n", 1)
    write_line(root / "proc/meminfo", f"MemTotal: {total} kB\n{other_lines}")

    nodes = [root / f"sys/devices/system/node/node{index}" for index in range(machine.sockets)]
    for index, node in enumerate(nodes):
        write_line(node / "meminfo", f"Node {index} MemTotal: {total // len(nodes)} kB")
        write_line(node / "distance", " ".join("10" if other == node else "21" for other in nodes))

    for resource, size in HUGE_PAGES_KIB.items():
        pages, file = (
            quantity(capacity.get(resource, "0")) // 1024 // size,
            f"hugepages/hugepages-{size}kB/nr_hugepages",
        )
        write_line(root / "sys/kernel/mm" / file, pages)
        for node in nodes:
            write_line(node / file, pages // len(nodes))


def write_kernel_files(root, host):
    """Writes the files of a host of plan.json below `root`. Returns the paths to mount over the real ones."""
    machine = machine_of(host)
    write_cpus(root, machine)
    write_memory(root, machine, host["capacity"])

    fixed = {
        "dev/kmsg": "",
        "proc/sys/vm/overcommit_memory": 1,
        "proc/sys/vm/panic_on_oom": 0,
        "proc/sys/kernel/panic": 10,
        "proc/sys/kernel/panic_on_oops": 1,
    }
    for path, value in fixed.items():
        write_line(root / path, value)

    return ["sys/devices/system", "sys/kernel/mm", "proc/cpuinfo", "proc/meminfo", *fixed]
