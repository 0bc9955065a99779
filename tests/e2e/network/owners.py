"""Connects the generated host files of a published rail design to a router that has only the owner's addresses."""

import csv
import itertools
import json
import os
import shutil
import socket
import subprocess
import sys
from ipaddress import ip_interface
from pathlib import Path
from typing import NamedTuple

from kit.bundle import DESIGN, install_plan, json_report, load
from kit.namespaces import add_node, check, failures, inside, ip, isolate, run, sysctl, wait
from kit.runner import aic, sh

OWNERS = Path(__file__).resolve().parent / "owners"
# The sources of these designs do not route between rails.
UNCONNECTED_RAILS = {"asterfusion"}
ROCE_PORT, MTU = 4791, 9000
STRICT = ("ipv4.conf.all.rp_filter=1", "ipv4.conf.default.rp_filter=1")
IPV6 = ("ipv6.conf.default.disable_ipv6=0", "ipv6.conf.default.accept_dad=0")

# This runs in a private mount namespace. The host can change only the IP settings of its network namespace.
# A read-only /sys also tells systemd-networkd not to wait for udev.
BOOT = """
set -eu
root=$1 host=$2
mount --bind -o ro "$AIC_STOCK/base" "$root"
mount --bind "$host" "$root/run"
mount --rbind /dev "$root/dev"
mount -t sysfs -o ro sysfs "$root/sys"
mount -t proc proc "$root/proc"
mount --bind -o ro "$root/proc/sys" "$root/proc/sys"
for family in ipv4 ipv6; do mount --bind "/proc/sys/net/$family" "$root/proc/sys/net/$family"; done

tr -d - </proc/sys/kernel/random/uuid >"$host/machine-id"
mount --bind "$host/machine-id" "$root/etc/machine-id"

chroot "$root" netplan generate --root-dir /run/files
mkdir -p "$host/systemd/netif"
cp -a "$host/files/run/systemd/network" "$host/systemd"
chroot "$root" chown systemd-network: /run/systemd/netif

chroot "$root" sh -c '/usr/lib/systemd/systemd-sysctl --prefix /net/ipv4 --prefix /net/ipv6 /run/files/etc/sysctl.d/*'
exec chroot "$root" /usr/lib/systemd/systemd-networkd
"""


class Port(NamedTuple):
    host: str
    interface: str
    address: str
    gateway: str

    @property
    def ip(self):
        return ip_interface(self.address).ip


def build(name):
    """Builds the design with the owner's table, without its gateways, as the inventory."""
    ports = [Port(*row) for row in list(csv.reader((OWNERS / f"{name}.csv").read_text().splitlines()))[1:]]
    rows = [("device", "interface", "address"), *(port[:3] for port in ports)]
    Path("addresses.csv").write_text("".join(",".join(row) + "\n" for row in rows))

    shutil.copy(OWNERS / f"{name}.aic", DESIGN)
    aic("build", DESIGN, "-o", "build")
    return ports


def router_of(port, name):
    return f"router-{port.interface}" if name in UNCONNECTED_RAILS else "router"


def connect(ports, name):
    """Gives each of the owner's subnets a bridge with the gateway's address, and cables the ports to it."""
    for router in {router_of(port, name) for port in ports}:
        add_node(router, "ipv4.ip_forward=1", "ipv6.conf.all.forwarding=1", *IPV6)

    bridges = {}
    for index, port in enumerate(ports):
        router, subnet = router_of(port, name), ip_interface(port.address).network
        if subnet not in bridges:
            bridges[subnet] = f"subnet{index}"
            ip(
                router,
                f"link add {bridges[subnet]} up type bridge mcast_snooping 0",
                f"address add {port.gateway}/{subnet.prefixlen} dev {bridges[subnet]}",
            )
        ip(
            router,
            f"link add port{index} type veth peer name {port.interface} netns {port.host}",
            f"link set port{index} mtu {MTU} master {bridges[subnet]} up",
        )


def host_files(host):
    """The netplan and sysctl files that the playbook installs on a host of the pool `gpus`."""
    for file in install_plan()["files"]:
        if file.get("pool", "gpus") != "gpus" or host not in file.get("hosts", [host]):
            continue
        if file["path"] == "/etc/aic/network.yaml":
            documents = Path("build", file["source"]).read_text().split("\n---\n")
            yield "etc/netplan/10-aic.yaml", next(text for text in documents if f"# host: {host};" in text)
        elif file["path"].startswith("/etc/sysctl.d/"):
            yield file["path"][1:], Path("build", file["source"]).read_text()


def boot(host, rails):
    """Starts systemd-networkd with the host's files. The ports outside the rails lead to no other host."""
    directory, files = Path("/run/hosts", host), dict(host_files(host))
    for path, text in files.items():
        sh("install", "-D", "-m", "600", "/dev/stdin", directory / "files" / path, stdin=text)

    interfaces = set(load(files["etc/netplan/10-aic.yaml"])[0]["network"]["ethernets"])
    for index, interface in enumerate(interfaces - rails):
        sh("ip", "link", "add", f"{host}-{index}", "up", "type", "veth", "peer", "name", interface, "netns", host)

    Path("/run/stock").mkdir(exist_ok=True)
    with inside(host), open(directory / "log", "w") as log:
        command = ["unshare", "--mount", "sh", "-c", BOOT, "boot", "/run/stock", directory]
        subprocess.Popen(command, stdout=log, stderr=log, env=dict(os.environ, SYSTEMD_LOG_TARGET="console"))

    def is_configured():
        states = directory.glob("systemd/netif/links/[0-9]*")
        return sum("ADMIN_STATE=configured" in state.read_text() for state in states) == len(interfaces)

    if not check(wait(is_configured, 180), f"systemd-networkd configures {host}"):
        print((directory / "log").read_text()[-1500:])
    return interfaces


def arrives(source, target, tries=5):
    """Whether a full-size datagram leaves the source's interface, arrives on the target's, and reaches its socket."""
    family, header = (socket.AF_INET, 28) if source.ip.version == 4 else (socket.AF_INET6, 48)

    def bound(port):
        with inside(port.host):
            end = socket.socket(family, socket.SOCK_DGRAM)
        end.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, port.interface.encode())
        end.settimeout(0.4)
        return end

    with bound(source) as sender, bound(target) as receiver:
        try:
            sender.bind((str(source.ip), 0))
            receiver.bind((str(target.ip), ROCE_PORT))
        except OSError:
            return False

        for _ in range(tries):
            try:
                sender.sendto(bytes(MTU - header), (str(target.ip), ROCE_PORT))
                return receiver.recvfrom(MTU)[1][:2] == sender.getsockname()[:2]
            except OSError:
                continue
    return False


def check_pairs(description, pairs):
    lost = next((pair for pair in pairs if not arrives(*pair)), None)
    example = f"; lost {lost[0].host} {lost[0].address} to {lost[1].host} {lost[1].address}" if lost else ""
    check(pairs and not lost, f"{description}: {len(pairs)} pairs{example}")


def check_traffic(ports, name):
    pairs = [(a, b) for a, b in itertools.permutations(ports, 2) if a.host != b.host]
    check_pairs("each rail connects", [(a, b) for a, b in pairs if a.interface == b.interface])

    across = [(a, b) for a, b in pairs if a.interface != b.interface]
    if name in UNCONNECTED_RAILS:
        check(not arrives(*across[0], tries=2), "control: the owner does not route between rails")
        return
    check_pairs("different rails connect", across)

    # IPv6 has no rp_filter.
    source, target = across[-1]
    if source.ip.version == 4:
        sysctl(target.host, f"ipv4.conf.{target.interface}.rp_filter=1")
        check(not arrives(source, target, tries=2), "control: a strict rp_filter drops packets from another rail")


def check_filter(host, others):
    settings = {name: run(host, f"cat /proc/sys/net/ipv4/conf/{name}/rp_filter") for name in ("all", *others)}
    check(set(settings.values()) == {"1\n"}, f"{host} keeps a strict rp_filter outside its rails")


def verify(hosts):
    """The errors and warnings of `aic verify` for the current addresses and routes."""
    shutil.rmtree("results", ignore_errors=True)
    for host in hosts:
        Path("results", host).mkdir(parents=True)
        for file, command in (("addr", "ip -j addr"), ("route", "ip -j route show table all")):
            Path("results", host, f"{file}.json").write_text(run(host, command))

    report = json_report("verify", DESIGN, "results")
    return [item for item in report["diagnostics"] if item["severity"] in ("error", "warning")]


def check_verify(hosts, port):
    findings = verify(hosts)
    check(not findings, "aic verify accepts the hosts" + "".join(f"; {item['message']}" for item in findings))

    def check_error(fault):
        errors = [json.dumps(item) for item in verify(hosts) if item["severity"] == "error"]
        is_named = all(port.host in error and port.interface in error for error in errors)
        check(errors and is_named, f"aic verify reports {fault} on {port.host} {port.interface}")

    ip(port.host, f"route flush dev {port.interface} proto static")
    run(port.host, f"ip -6 route flush dev {port.interface} proto static")
    check_error("missing routes")

    prefix = ip_interface(port.address).network.prefixlen
    ip(
        port.host,
        f"address delete {port.address} dev {port.interface}",
        f"address add {port.gateway}/{prefix} dev {port.interface}",
    )
    check_error("the gateway's address")


def main(name):
    os.chdir("/var/tmp")
    ports = build(name)
    hosts = sorted({port.host for port in ports})
    for host in hosts:
        add_node(host, *STRICT, *IPV6)
    connect(ports, name)

    rails = {port.interface for port in ports}
    for host in hosts:
        check_filter(host, boot(host, rails) - rails)

    check_traffic(ports, name)
    check_verify(hosts, ports[-1])


if __name__ == "__main__":
    isolate()
    main(sys.argv[1])
    sys.exit(bool(failures))
