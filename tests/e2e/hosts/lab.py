"""Stock hosts in namespaces, with the hardware that a built design describes."""

import contextlib
import ipaddress
import os
import re
import signal
import socket
import subprocess
from pathlib import Path

import operators

from kit.bundle import install_plan, load
from kit.files import put
from kit.kubernetes import cpu_numbers
from kit.namespaces import wait
from kit.runner import sh
from stock import WORK, applications, mirror, user

HERE = Path(__file__).resolve().parent
MASKED = """console-getty.service getty-static.service systemd-modules-load.service systemd-binfmt.service
    systemd-pstore.service systemd-random-seed.service proc-sys-fs-binfmt_misc.automount dev-hugepages.mount
    sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount sys-fs-fuse-connections.mount
    run-rpc_pipefs.mount"""
PROGRAMS = "update-grub update-initramfs modprobe swapoff findmnt lvs lvextend udev"
# These services need kernel interfaces that a namespace lacks.
IDLE = "[Unit]\nConditionVirtualization=\nConditionCapability=\n[Service]\nType=simple\nPIDFile=\nWatchdogSec=0\n"
IDLE += "ExecStartPre=\nExecStart=\nExecStart=/bin/sleep infinity\nExecStop=\nExecReload=\n"
UDEV = """[Unit]\nDefaultDependencies=no\nBefore=systemd-networkd.service sysinit.target
[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/local/sbin/udev\n"""
hosts = {}


@contextlib.contextmanager
def cgroups():
    """One new cgroup below the current one in each hierarchy, so that the caller's limits still apply."""
    rows = [line.split(":") for line in Path("/proc/self/cgroup").read_text().splitlines()]
    groups = [
        Path(f"/sys/fs/cgroup/{name.removeprefix('name=') or 'unified'}{path}/lab{os.getpid()}")
        for _, name, path in rows
    ]
    os.environ["AIC_CGROUPS"] = " ".join(map(str, groups))
    try:
        for group in groups:
            group.mkdir()
            for name in ("cpuset.cpus", "cpuset.mems") if "cpuset" in group.parts else ():
                (group / name).write_text((group.parent / name).read_text())
        yield
    finally:
        subprocess.run(["find", *groups, "-depth", "-type", "d", "-delete"], check=False)


def link(path, target):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)


def node_meminfo(node: int, kib: int) -> str:
    """The lines that the kubelet and vLLM read."""
    sizes = {"MemTotal": kib, "MemFree": kib, "Active(file)": 0, "Inactive(file)": 0, "SReclaimable": 0}
    return "\n".join(f"Node {node} {name}: {size} kB" for name, size in sizes.items())


class Host:
    def __init__(self, name, address, hardware, ports, os_name):
        number = len(hosts) + 11
        self.name, self.address, self.hardware, self.os_name = name, address, hardware, os_name
        self.initial, self.disk = f"10.99.0.{number}", Path("/run/hosts", name)
        self.macs = [f"52:54:00:00:{number:02x}:{port:02x}" for port in range(max(ports, 1))]
        self.infiniband_rails = [rail["interface"] for rail in hardware.get("rails", []) if rail["infiniband"]]

    def install(self):
        """Installs the operating system on a root file system of 100 GiB, and starts it."""
        if self.disk.is_mount():
            self.off()
            sh("umount", self.disk)
        sh("mount", "--mkdir", "-t", "tmpfs", "-o", "size=100G,mode=755", "disk", self.disk)
        for name in ("upper", "work", "root", "sysctl"):
            (self.disk / name).mkdir()
        sh("cp", "-a", WORK / "base/var", self.disk / "var")
        units = self.disk / "upper/etc/systemd/system"
        for unit in MASKED.split():
            link(units / unit, "/dev/null")
        for unit in ("iscsid", "multipathd"):
            put(units / f"{unit}.service.d/lab.conf", IDLE)
        put(units / "lab-udev.service", UDEV)
        link(units / "sysinit.target.wants/lab-udev.service", "../lab-udev.service")
        link(units.with_name("system-generators") / "systemd-ssh-generator", "/dev/null")
        for name in PROGRAMS.split():
            put(self.disk / "upper/usr/local/sbin" / name, (HERE / "kernel.sh").read_text(), 0o755)
        put(self.disk / "upper/etc/lab-spare", str(1800 * 10**9))
        mounts = "".join(f"{source}:{target}\n" for source, target in applications.mounts.items())
        put(self.disk / "upper/etc/lab-applications", mounts)
        name, version = self.os_name.split("_", 1)
        put(
            self.disk / "upper/etc/os-release",
            f'ID={name}\nVERSION_ID="{version.replace("_", ".")}"\nPRETTY_NAME={self.os_name}\n',
        )
        self.add_hardware()
        self.add_infiniband()
        mirror.lease(self.macs[0], self.initial)
        self.on()

    def sys(self, path, text):
        """Writes a file of the host's /sys."""
        put(self.disk / "hardware" / path, f"{text}\n")

    def add_hardware(self):
        threads, nodes, kib = (
            self.hardware["threads"],
            self.hardware["numa_nodes"],
            self.hardware["memory"] // 1024 + 1024,
        )
        self.sys(
            "meminfo",
            re.sub(r"(Mem(Total|Free|Available):) *\d+", rf"\1 {kib}", Path("/proc/meminfo").read_text()).strip(),
        )
        for name in ("online", "possible", "present"):
            self.sys(f"devices/system/cpu/{name}", f"0-{threads - 1}")
        size, real = threads // nodes, sorted(os.sched_getaffinity(0))
        consecutive = [f"{node * size}-{node * size + size - 1}" for node in range(nodes)]
        for node, cpus in enumerate(self.hardware.get("numa_cpus", consecutive)):
            directory = f"devices/system/node/node{node}"
            self.sys(f"{directory}/cpulist", cpus)
            self.sys(f"{directory}/meminfo", node_meminfo(node, kib // nodes))
            self.sys(f"{directory}/distance", " ".join(["10"] * nodes))
            for cpu in cpu_numbers(cpus):
                for name, value in {"core_id": cpu, "physical_package_id": node, "thread_siblings_list": cpu}.items():
                    self.sys(f"devices/system/cpu/cpu{cpu}/topology/{name}", value)
                # The kubelet counts these names and writes their numbers to a cpuset, so they repeat the real CPUs.
                name = "cpu" + "0" * (cpu // len(real)) + str(real[cpu % len(real)])
                link(self.disk / "hardware" / directory / name, f"../../cpu/cpu{cpu}")
        for gpu in range(self.hardware["gpus"]):
            # The real lspci needs an address and these files. The fake device plugin counts this bus.
            for name, value in {"vendor": self.hardware["gpu_vendor"], "device": "0x0000", "class": "0x030200"}.items():
                self.sys(f"bus/pci/devices/0000:a0:{gpu:02x}.0/{name}", value)
        for disks in self.hardware["disks"]:
            for index in range(disks["count"]):
                for name, value in {
                    "size": disks["bytes"] // 512,
                    "device/model": "lab",
                    "dev": f"259:{index}",
                }.items():
                    self.sys(f"block/{disks['name']}{index}/{name}", value)

    def rail_mac(self, index: int) -> str:
        return f"00:00:00:00:fe:80:00:00:00:00:00:00:{self.macs[0]}:ab:{index:02x}"

    def add_infiniband(self) -> None:
        """The RDMA devices of a host that has not loaded ib_ipoib."""
        for index in range(len(self.infiniband_rails)):
            device = f"bus/pci/devices/0000:b0:{index:02x}.0"
            for name, value in {"vendor": "0x15b3", "device": "0x1021", "class": "0x020700"}.items():
                self.sys(f"{device}/{name}", value)

            gid = bytes.fromhex(self.rail_mac(index).replace(":", ""))[4:].hex(":", 2)
            for name, value in {"link_layer": "InfiniBand", "phys_state": "5: LinkUp", "gids/0": gid}.items():
                self.sys(f"{device}/infiniband/mlx5_{index}/ports/1/{name}", value)

    def enter_rail_macs(self) -> None:
        """Fills in nics.csv with the addresses that preflight lists, as a user does."""
        table = Path("build/hosts/nics.csv")
        for index, name in enumerate(self.infiniband_rails):
            row = f"\n{self.name},{name},"
            table.write_text(table.read_text().replace(f"{row},", f"{row}{self.rail_mac(index)},"))

    def on(self):
        (self.disk / "power").touch()
        groups = " ".join(f"{group}/{self.name}" for group in os.environ["AIC_CGROUPS"].split())
        command = [HERE / "machine.sh", "power", self.disk, WORK / "base", groups, *self.macs]
        with open(self.disk / "console", "a") as console:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=console, stderr=console)

    def off(self):
        """A power cut: the kernel kills every process of a PID namespace with its first process."""
        (self.disk / "power").unlink(missing_ok=True)
        if (self.disk / "pid").exists():
            sh("ip", "link", "set", "v" + self.macs[0].replace(":", ""), "down")
            os.kill(int((self.disk / "pid").read_text()), signal.SIGKILL)
        self.process.wait()

    def run(self, command, codes=(0,)):
        """Runs a command as root at the host's console."""
        enter = ["nsenter", "--all", "--target", (self.disk / "pid").read_text().strip(), "env", "-i"]
        path = "PATH=/opt/aic/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"
        return sh(*enter, path, "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", command, codes=codes)

    def install_package(self, names):
        self.run(f"apt-get update && apt-get install -y {names}")

    def log_in(self):
        assert wait(lambda: user.log_in(self.initial), 60), (self.disk / "console").read_text()

    def is_untouched(self):
        return self.run("ls -d /opt/aic /var/lib/aic /etc/aic || true; uname -n") == "fresh\n"


def add_server(address, port):
    """A machine that only accepts connections."""
    mirror.add_address(address)
    operators.sockets.append(socket.create_server((address, port), backlog=1000))


def start():
    """Starts one fresh host for each node of the bundle in `build`. The user has logged in to each."""
    user.start()
    mirror.start()
    plan = install_plan()
    pool = None
    for line in Path("build/ansible/inventory.ini").read_text().splitlines():
        if line.startswith("aic_pool="):
            pool = line.split("=")[1]
        elif match := re.match(r"(\S+) aic_system=(\S+) aic_address=(\S+)", line):
            name, system, address = match.groups()
            text = re.search(
                rf"# host: {name};.*?(\n---\n|\Z)", Path(f"build/hosts/{pool}/netplan.yaml").read_text(), re.DOTALL
            )
            network = load(text[0])[0]["network"]
            ports = sum("infiniband-mode" not in port for port in network["ethernets"].values())
            hosts[name] = Host(name, address, plan["hardware"][pool][system], ports, plan["os"])
            for port in [port for kind in ("ethernets", "bonds") for port in network.get(kind, {}).values()]:
                for subnet in [ipaddress.ip_interface(own).network for own in port.get("addresses", [])]:
                    mirror.add_address(f"{subnet[1]}/{subnet.prefixlen}")
    for server in plan["site"]["servers"]:
        if not server["node"]:
            add_server(server["host"], server["port"])
    for host in hosts.values():
        host.install()
        user.settings["hosts"][host.name] = {"aic_initial_address": host.initial}
    for host in hosts.values():
        host.log_in()
    operators.start()
    return hosts.values()
