"""Two stock QEMU guests on the bridge of the mirror, in the test's network namespace."""

from pathlib import Path

from kit.namespaces import wait
from kit.runner import sh
from stock import WORK, mirror, user

RUN = Path("/var/tmp/guests")
# The number, sockets, cores, threads, GiB of memory, ports and disk sizes in GB. The control plane
# host has two disks of the etcd disk's size, and the first contains data.
GUESTS = {"cp": (1, 1, 4, 1, 6, 1, [1920, 1920]), "numa": (2, 2, 3, 2, 8, 2, [3840])}
INITIAL = {"cp": "10.99.0.11", "numa": "10.99.0.12"}


def tool(name, *arguments):
    libraries = WORK / "qemu/usr/lib/x86_64-linux-gnu"
    loader = [libraries / "ld-linux-x86-64.so.2", "--library-path", libraries]
    sh(*loader, WORK / "qemu/usr/bin" / name, *arguments)


def ssh(address, command, codes=(0,)):
    """Runs a command as root."""
    options = ["-o", "ConnectTimeout=60", "-o", "BatchMode=yes"]
    stdin = f"{user.PASSWORD}\n{command}\n"
    return sh("ssh", *options, f"user@{address}", "sudo -S -p '' sh -e", stdin=stdin, codes=codes)


def answers(address):
    return ssh(address, "echo up", codes=(0, 255)) == "up\n"


def start_guest(name):
    number, sockets, cores, threads, gib, ports, disks = GUESTS[name]
    base = RUN / name
    tool("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", WORK / "guest.img", f"{base}.qcow2")
    words = f"""-machine q35 -accel tcg,thread=multi,tb-size=1024 -cpu Westmere -nodefaults -display none
        -L {WORK}/qemu/usr/share/qemu -L {WORK}/qemu/usr/share/seabios -daemonize -serial file:{base}.log
        -m {gib}G -smp sockets={sockets},cores={cores},threads={threads} -device virtio-rng
        -drive file={base}.qcow2,if=none,id=root,cache=unsafe -device virtio-blk-pci,drive=root,bootindex=0"""
    for node in range(sockets):
        words += f""" -object memory-backend-ram,id=m{node},size={gib // sockets}G
            -numa node,nodeid={node},memdev=m{node} -numa cpu,node-id={node},socket-id={node}"""
    for index, size in enumerate(disks):
        tool("qemu-img", "create", "-f", "qcow2", f"{base}-{index}.qcow2", str(size * 10**9))
        words += f""" -drive file={base}-{index}.qcow2,if=none,id=d{index},cache=unsafe
            -device nvme,drive=d{index},serial=d{index}"""
    for port in range(ports):
        tap = f"{name}{port}"
        sh("ip", "tuntap", "add", tap, "mode", "tap")
        sh("ip", "link", "set", tap, "mtu", "9216", "master", "lab", "up")
        # The bridge is no LACP partner, so the bond uses one port. A bond needs ports with a speed.
        words += f""" -netdev tap,id={tap},ifname={tap},script=no,downscript=no,vnet_hdr=off
            -device virtio-net-pci,netdev={tap},mac=52:54:00:00:0{number}:0{port},speed=100000,duplex=full,romfile=,addr=0x1{port}"""
    mirror.lease(f"52:54:00:00:0{number}:00", INITIAL[name])
    tool("qemu-system-x86_64", *words.split())


def start():
    RUN.mkdir()
    user.start()
    mirror.start()
    mirror.add_address("10.10.0.1/24")
    for name in GUESTS:
        start_guest(name)
    for name, address in INITIAL.items():
        assert wait(lambda address=address: user.log_in(address), 900), (RUN / f"{name}.log").read_text()
        user.settings["hosts"][name] = {"aic_initial_address": address}
