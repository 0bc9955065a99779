"""InfiniBand rails: preflight finds their ports, and udev names them by GUID."""

import fcntl
import re
import shutil
import struct
from pathlib import Path

import lab
import yaml
from states import configure, stops

from kit.bundle import load
from kit.files import put
from kit.runner import aic, sh
from stock.user import edit, play

RULES = "/etc/udev/rules.d/70-aic-infiniband.rules"
RAILS = [f"rail{index}" for index in range(8)]
SERVER_WITH_ADDRESSES = """system server {
  memory = 2048GiB
  cpu[2] : xeon_8470
  gpu[8] : h100_sxm
  nic rail[8] : connectx_7 { address = ["0000:b0:0{index}.0"] }
  nic frontend : bluefield_3_b3220
}
host node : server"""
TUNSETIFF, TUNSETPERSIST, TUNSETLINK, ARPHRD_INFINIBAND = 0x400454CA, 0x400454CB, 0x400454CD, 32


def start(*edits: tuple[str, str]) -> lab.Host:
    shutil.copy(Path(__file__).with_suffix(".aic"), "cluster.aic")
    aic("build")
    for old, new in edits:
        edit(old, new)

    (host,) = lab.start()
    return host


def add_interface(host: lab.Host, name: str, rail: int, setup: str = "") -> None:
    """A TUN device stands for IPoIB. Only its GUID is the same as in nics.csv. `setup` edits its sysfs directory."""
    with open("/dev/net/tun", "r+b", buffering=0) as tun:
        fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", name.encode(), 1))
        fcntl.ioctl(tun, TUNSETLINK, ARPHRD_INFINIBAND)
        fcntl.ioctl(tun, TUNSETPERSIST, 1)
    sh("ip", "link", "set", name, "netns", (host.disk / "pid").read_text().strip())

    host.run(f"""mkdir /run/ports/{name}; cd /run/ports/{name}
        for file in uevent ifindex iflink type; do cat /sys/class/net/{name}/$file >$file; done
        echo 00:00:10:49:fe:c0:00:00:00:00:00:01:{host.rail_mac(rail)[-23:]} >address
        ln -s ../../../../class/net subsystem
        ln -s /sys/bus/pci/devices/0000:b0:0{rail}.0 device
        {setup}
        mount --bind . /sys/devices/virtual/net/{name}""")


def add_interfaces(host: lab.Host) -> None:
    """The port of rail 3, with a child interface and a virtual function that have the same GUID."""
    add_interface(host, "child", 3, "echo 99 >iflink")
    add_interface(host, "virtual", 3, "rm device; mkdir -p device/physfn")
    add_interface(host, "ib0", 3)


def udev_name(host: lab.Host, interface: str) -> str:
    log = host.run(
        f"SYSTEMD_DEVICE_VERIFY_SYSFS=0 SYSTEMD_LOG_LEVEL=debug udevadm test /sys/class/net/{interface} 2>&1"
    )
    assigned = re.search(r"aic-infiniband.rules:\d+ NAME '(\w+)'", log)
    if not assigned:
        return interface

    # `udevadm test` prints a rule's PROGRAM, and assumes that it succeeds.
    (condition,) = re.findall(r'aic-infiniband.rules:\d+ Running PROGRAM="(.*)"', log)
    return host.run(f"{condition} && echo {assigned[1]} || echo {interface}").strip()


def check_udev(host: lab.Host) -> None:
    host.run(f"udevadm verify {RULES}")
    names = [udev_name(host, interface) for interface in ("ib0", "child", "virtual")]
    assert names == ["rail3", "child", "virtual"], names


def library_server() -> None:
    host = start()
    add_interfaces(host)
    run = play("preflight.yml", fails=True).says(
        f"the MAC addresses of {', '.join(RAILS)} are ambiguous",
        "InfiniBand ports: ib0 at 0000:b0:03.0",
        f"0000:b0:07.0 ({host.rail_mac(7)})",
    )
    assert "Ethernet ports" not in run.text and run.text.count("0000:b0:03.0") == run.text.count("0000:b0:07.0")
    stops("the interface rail7", aic_manage_network=False)

    host.enter_rail_macs()
    play("site.yml", "--skip-tags", "addons")
    network = host.run("cat /run/systemd/network/10-netplan-rail3.network")
    assert "Name=rail3" in network and "Mode=datagram" in network, network
    assert "MACAddress" not in host.run("cat /run/systemd/network/10-netplan-rail*")

    add_interfaces(host)
    check_udev(host)
    aic("build")

    # A pod holds the port of rail 7.
    shutil.rmtree(host.disk / "hardware/bus/pci/devices/0000:b0:07.0/infiniband")
    assert play("site.yml", "--skip-tags", "addons").says("nics: port rail7").changed == 0


def pci_addresses() -> None:
    host = start(("host node : hgx_h100_8u", SERVER_WITH_ADDRESSES))
    edit("0000:b0:", "0000:b1:")
    stops("rail0 needs an InfiniBand port at the PCI address 0000:b1:00.0")

    edit('b1:0{index}.0"]', 'b0:0{index}.0"], interfaces = ["ib{index}"]')
    play("preflight.yml").says("not checked: the name ib7")

    # SR-IOV selects a port by its PCI address, but a shared port needs a name.
    edit(', interfaces = ["ib{index}"]', "")
    edit("rdma : sriov { write_firmware = true }", "rdma : shared")
    configure()
    table = Path("build/hosts/nics.csv")
    assert all(f"node,{name},{host.rail_mac(index)}," in table.read_text() for index, name in enumerate(RAILS))

    table.write_text(re.sub(r",rail([01]),", lambda row: f",rail{1 - int(row[1])},", table.read_text()))
    play("preflight.yml", fails=True).says("port rail0 is 0000:b0:01.0", "the design has the PCI address 0000:b0:00.0")


def nmstate() -> None:
    """The files for RHEL, and their rollback. nmstate itself does not run."""
    host = start()
    host.enter_rail_macs()
    edit("scheduler = kube,", "scheduler = kube, os = rhel_9,")
    put(host.disk / "var/aic-network", Path("build/hosts/aic-network.sh").read_text(), 0o755)
    host.run("rm /usr/sbin/netplan; for name in nmstatectl systemctl; do ln -s /bin/true /usr/local/bin/$name; done")
    add_interfaces(host)

    planned = Path("build/hosts/gpus/nmstate.yaml").read_text()
    expected = load(planned)[0]["interfaces"]
    for link in expected:
        if link["name"] in RAILS:
            del link["identifier"], link["mac-address"]

    # The playbook sorts the keys.
    for text in (planned, yaml.safe_dump(load(planned)[0])):
        put(host.disk / "var/network.yaml", text)
        host.run("install -D /var/network.yaml /etc/aic/network.yaml; /var/aic-network install")
        assert load(host.run("cat /etc/nmstate/10-aic.yml"))[0]["interfaces"] == expected
        assert "rail" not in host.run("ls /etc/systemd/network")
        check_udev(host)

    host.run(f"/var/aic-network restore; test ! -e {RULES}")
    host.run(f"echo '# old' >{RULES}; /var/aic-network install; /var/aic-network restore")
    assert host.run(f"cat {RULES}") == "# old\n"


TESTS = {f"infiniband-{test.__name__.replace('_', '-')}": test for test in (library_server, pci_addresses, nmstate)}
