"""Runs the network steps of a host with the real netplan, ufw and iproute2 of the stock image."""

import os
import re
import socket
from pathlib import Path

import preflight
import yaml

from kit.bundle import install_plan
from kit.namespaces import add_node, inside, ip
from kit.runner import REPOSITORY, aic, sh

ROOT = Path("/run/host")
PORT, MAC = "enp193s0f0np0", "52:54:00:00:00:01"
DHCP = {"dhcp4": True}
UNRELATED = {
    "renderer": "NetworkManager",
    "ethernets": {"eno2": {"addresses": ["192.0.2.5/24"]}},
    "vlans": {"office": {"id": 7, "link": "eno2"}},
    "wifis": {"wlan0": {"access-points": {"office": {"password": "not-a-secret"}}, **DHCP}},
    "tunnels": {"vpn": {"mode": "gre", "local": "192.0.2.5", "remote": "192.0.2.6"}},
}
HEADERS_PACKAGE = """Package: linux-headers-generic
Version: 1
Architecture: all
Maintainer: lab
Description: an empty package
"""
COMPETING = {
    "name": {"ethernets": {PORT: DHCP}},
    "MAC address": {"ethernets": {"old": {"match": {"macaddress": MAC}, **DHCP}}},
    "pattern": {"ethernets": {"old": {"match": {"name": "enp*"}, **DHCP}}},
    "subnet": {"ethernets": {"eno3": {"addresses": ["10.0.1.77/24"]}}},
    "bond": {
        "ethernets": {PORT: {}},
        "bonds": {"old": {"interfaces": [PORT]}},
        "vlans": {"old.9": {"id": 9, "link": "old", **DHCP}},
    },
}


def put(path, text, mode=0o600):
    file = ROOT / path.lstrip("/")
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    file.chmod(mode)


def host(command, codes=(0,)):
    path = "PATH=/mocks:/opt/aic/bin:/usr/sbin:/usr/bin"
    return sh("chroot", ROOT, "/usr/bin/env", "-i", path, "sh", "-ec", command, codes=codes)


def start_host():
    """A writable copy of the stock image, in the network namespace of the test."""
    assert os.environ.get("AIC_STOCK"), "set AIC_STOCK as described in tests/e2e/scripts/README.md"
    sh("mkdir", ROOT, "/run/upper", "/run/work")
    layers = f"lowerdir={os.environ['AIC_STOCK']}/base,upperdir=/run/upper,workdir=/run/work"
    sh("mount", "-t", "overlay", "-o", layers, "host", ROOT)
    sh("mount", "--bind", "-o", "ro", "/proc", ROOT / "proc")
    sh("mount", "-t", "tmpfs", "dev", ROOT / "dev")
    sh("mknod", ROOT / "dev/null", "c", "1", "3")

    for program, body in {"systemctl": "echo inactive", "udevadm": "", "getent": "exit 2"}.items():
        put(f"/mocks/{program}", f"#!/bin/sh\n{body}\n", 0o755)

    sh("cp", REPOSITORY / "tests/data/host-networks/public-private.aic", "cluster.aic")
    aic("build", "cluster.aic", "-o", "build")
    for script in Path("build/hosts").glob("aic-*.sh"):
        put(f"/opt/aic/bin/{script.stem}", script.read_text(), 0o755)

    put("/etc/aic/network.yaml", Path("build/hosts/gpus/netplan.yaml").read_text().split("\n---\n")[0])
    put(f"/sys/class/net/{PORT}/address", MAC)
    put("/sys/class/net/eno2/address", "52:54:00:00:00:02")
    for port, driver in {PORT: "bnxt_en", "eno2": "r8152"}.items():
        host(f"cd /sys/class/net/{port}; mkdir device; ln -s /sys/drivers/{driver} device/driver")


def netplan_files():
    return {file.name: file.read_text() for file in (ROOT / "etc/netplan").iterdir()}


def remaining(*networks, variables=""):
    """Installs the planned file beside one file per network, and returns the rest of these files."""
    host("rm -rf /etc/netplan/*")
    for index, network in enumerate(networks):
        put(f"/etc/netplan/5{index}.yaml", yaml.safe_dump({"network": network}))
    before = netplan_files()

    # The script fails unless netplan accepts the result.
    host(f"{variables} aic-network install")
    after = netplan_files()
    host(f"{variables} aic-network install")
    assert netplan_files() == after, "the second run changes a file"

    host("aic-network restore")
    assert netplan_files() == before, "the rollback does not restore the files"
    return [yaml.safe_load(after[name])["network"] for name in sorted(before) if name in after]


def release_ports():
    start_host()
    for reason, network in COMPETING.items():
        mixed = UNRELATED | {kind: UNRELATED.get(kind, {}) | links for kind, links in network.items()}
        assert remaining(mixed) == [UNRELATED], reason

    separate = [{kind: links} for kind, links in COMPETING["bond"].items()]
    assert remaining(*separate, UNRELATED) == [UNRELATED]
    assert remaining(COMPETING["name"], variables="AIC_KEEP_NETPLAN_FILES=50.yaml") == [COMPETING["name"]]


def other_driver():
    start_host()
    network = {"ethernets": {"usb": {"match": {"driver": "r8152"}, **DHCP}}}
    assert remaining(network) == [network], "a port with another driver loses its configuration"


def shared_pattern():
    start_host()
    rest = remaining({"ethernets": {"all": {"match": {"name": "en*"}, **DHCP}}})
    assert rest == [{"ethernets": {"eno2": DHCP}}], f"eno2 loses its configuration: {rest}"


def owners_words():
    """YAML reads `off` as false, which netplan rejects for this setting."""
    start_host()
    ports = f"{PORT}: {{dhcp4: yes}}, eno2: {{activation-mode: off, dhcp4: no}}"
    put("/etc/netplan/50-installer.yaml", f"network: {{ethernets: {{{ports}}}}}")

    host("aic-network install")
    assert netplan_files()["50-installer.yaml"].endswith("eno2:\n      activation-mode: off\n      dhcp4: no\n")


def accepts(source, port):
    with socket.create_server(("192.0.2.1", port)), inside("client"), socket.socket() as client:
        client.settimeout(1)
        client.bind((source, 0))
        return client.connect_ex(("192.0.2.1", port)) == 0


def firewall():
    start_host()
    node, office, admin = "192.0.2.2", "192.0.2.66", "192.0.2.130"
    add_node("client")
    sh("ip", "link", "add", "name", "lan", "up", "type", "veth", "peer", "name", "lan", "netns", "client")
    sh("ip", "address", "add", "192.0.2.1/24", "dev", "lan")
    ip("client", "link set lan up", *(f"address add {address}/24 dev lan" for address in (node, office, admin)))

    # ufw must not load modules, set sysctls or write to the kernel log.
    host("sed -i '/^IPT_SYSCTL=/d; s/^IPT_MODULES=.*/IPT_MODULES=/' /etc/default/ufw")
    put("/etc/ufw/ufw.conf", "ENABLED=no\nLOGLEVEL=off\n")
    host(f"ufw --force enable; ufw allow from {admin}")

    host("aic-host firewall 192.0.2.0/26 192.0.2.64/26")
    assert accepts(office, 10250)

    rules = "192.0.2.0/26 192.0.2.64/26+tcp+6443"
    host(f"aic-host --check firewall {rules}", codes=(1,))
    for _ in range(2):
        host(f"aic-host firewall {rules}; aic-host --check firewall {rules}")
        assert not accepts(office, 10250)
        assert accepts(office, 6443) and accepts(node, 10250) and accepts(admin, 10250)
        assert accepts(office, 22), "an administrator in the office loses SSH access"
        assert host("ufw show added").count("192.0.2.64/26") == 2, "a route rule of the office remains"

    host("aic-host firewall 192.0.2.0/26")
    assert accepts(office, 22) and not accepts(office, 6443)

    # A gateway gets `from`, and then loses one of its routes.
    host("aic-host firewall any+tcp+443 any+tcp+5432")
    assert accepts(office, 443) and accepts(office, 5432)
    host("aic-host firewall 192.0.2.0/26+tcp+443 192.0.2.0/26+tcp+5432 192.0.2.0/26+vrrp")
    assert accepts(node, 443) and accepts(node, 5432)
    assert not accepts(office, 443) and not accepts(office, 5432)
    host("aic-host firewall 192.0.2.0/26+tcp+443")
    assert accepts(node, 443) and not accepts(node, 5432)
    assert "from 192.0.2.0/26 to 224.0.0.18" not in host("ufw show added")
    host("aic-host firewall 192.0.2.0/26")

    # The administrator has already deleted a rule.
    host("ufw delete allow from 192.0.2.0/26; aic-host firewall any+tcp+22")
    assert not accepts(node, 10250)
    assert "route" not in host("ufw show added")


def kernel_hold():
    """The real apt reads the list of packages that unattended upgrades skip."""

    def held(fields=""):
        design = preflight.SRIOV.replace("cluster lab {", f"cluster lab {{ {fields}")
        Path("cluster.aic").write_text(design)
        aic("build", "cluster.aic", "-o", "build")
        sh("cp", "build/hosts/gpus/apt-nvidia.conf", ROOT / "etc/apt/apt.conf.d/91aic-nvidia")
        for step in install_plan()["steps"]:
            if step["name"] == "kernel-updates":
                host(f"{step['unless']} || {step['run']}; {step['unless']}")

        option = "Unattended-Upgrade::Package-Blacklist"
        patterns = host(f"apt-config dump --no-empty --format %v%n {option}")
        packages = ("linux-image-generic", "nvidia-driver-580", "openssl")
        return [name for name in packages if any(re.match(own, name) for own in patterns.split())]

    start_host()
    assert held() == ["linux-image-generic", "nvidia-driver-580"]
    assert held("keep { kernel = true },") == ["nvidia-driver-580"]

    put(f"/var/lib/dkms/nvidia/kernel-{os.uname().release}-x86_64/module/nvidia-uvm.ko", "")
    assert held() == ["linux-image-generic", "nvidia-driver-580"], "a new kernel has no headers"

    put("/tmp/headers/DEBIAN/control", HEADERS_PACKAGE, 0o644)
    host("dpkg-deb --build /tmp/headers; dpkg --install /tmp/headers.deb")
    assert held() == ["nvidia-driver-580"]

    host("rm -r /var/lib/dkms")
    assert held() == ["linux-image-generic", "nvidia-driver-580"]


def trust():
    start_host()
    # The stock image has no trust store yet.
    host("aic-host trust")
    for package in ("openssl", "ca-certificates"):
        sh("cp", *Path(os.environ["AIC_STOCK"], "debs").glob(f"{package}_*.deb"), ROOT / "tmp")
    host("DEBIAN_FRONTEND=noninteractive dpkg --install /tmp/*.deb")

    file = "/usr/local/share/ca-certificates/site.crt"
    host("openssl req -x509 -newkey ed25519 -nodes -subj /CN=site -keyout /tmp/key -out /tmp/site.crt")
    verify = "openssl verify /tmp/site.crt"
    host(verify, codes=(2,))

    host(f"cp /tmp/site.crt {file}; aic-host trust; {verify}")

    host(f"rm {file}; aic-host trust")
    host(verify, codes=(2,))


def flannel():
    start_host()
    command, directory = "aic-rancher flannel-iface k3s", "etc/rancher/k3s/config.yaml.d"
    result = ROOT / directory / "21-flannel.yaml"
    host(command)
    assert not result.exists()

    host("ip link add name public up type veth peer name lan.4000; ip link set lan.4000 up")
    host("ip address add 10.0.1.20/32 dev public; ip route add default dev public")
    put(f"{directory}/20-address.yaml", 'node-ip: "10.0.1.2"\n')
    assert "no interface has the node address 10.0.1.2" in host(f"{command} 2>&1", codes=(1,))

    host(f"ip address add 10.0.1.2/24 dev lan.4000; {command}")
    assert yaml.safe_load(result.read_text()) == {"flannel-iface": "lan.4000"}

    host(f"ip link set lan.4000 down; ip link set lan.4000 name renamed; {command}")
    assert yaml.safe_load(result.read_text()) == {"flannel-iface": "renamed"}


TESTS = {
    "stock-ports": release_ports,
    "stock-ports-driver": other_driver,
    "stock-ports-pattern": shared_pattern,
    "stock-ports-words": owners_words,
    "stock-firewall": firewall,
    "stock-kernel-hold": kernel_hold,
    "stock-trust": trust,
    "stock-flannel": flannel,
}
