"""The network ports of the lab's servers. PCI addresses and kernel names do not come from `aic`."""

import hashlib
import re
from typing import NamedTuple

DGX_CAGES = ["OSFP4P2", "OSFP3P2", "OSFP3P1", "OSFP4P1", "OSFP1P2", "OSFP2P2", "OSFP2P1", "OSFP1P1"]
DGX_BUSES = [0x18, 0x40, 0x4F, 0x5E, 0x9A, 0xC0, 0xCE, 0xDC]
DECLARED_BUSES = range(0x1A, 0x9A, 0x10)
UNDECLARED_BUSES = range(0x23, 0xA3, 0x10)
FIRST_OTHER_BUS = 0xE0

# The PCI bus of each rail NIC, for the systems that declare addresses or names.
RAIL_BUSES = {
    "dgx_h100": DGX_BUSES,
    "dgx_b200": DGX_BUSES,
    "dgx_spark": [0x01],
    "xe9680": DECLARED_BUSES,
    "up": DECLARED_BUSES,
}
CONNECTX_7, BLUEFIELD_3 = "1021", "a2dc"

# Flags, queue pair and subnet prefix. The port's GUID follows.
IPOIB_PREFIX = "00:00:10:49:fe:80:00:00:00:00:00:00"


class End(NamedTuple):
    """One end of a cable."""

    device: str
    port: str


class Rail(NamedTuple):
    fabric: str
    index: int
    plane: int


class Port(NamedTuple):
    host: str
    bus: int
    is_infiniband: bool
    peer: End
    rail: Rail | None = None
    is_multifunction: bool = False
    device_id: str = CONNECTX_7

    @property
    def function(self):
        return self.rail.plane if self.rail else 0

    @property
    def pci_address(self):
        return f"0000:{self.bus:02x}:00.{self.function}"

    @property
    def kernel_name(self):
        slot = f"p{self.bus}s0" + (f"f{self.function}" if self.is_multifunction else "")
        return f"ib{slot}" if self.is_infiniband else f"en{slot}np{self.function}"

    @property
    def serial(self):
        return hashlib.sha256(f"{self.host} {self.pci_address}".encode()).digest()[:5]

    @property
    def mac(self):
        return (f"{IPOIB_PREFIX}:a0:88:c2:" if self.is_infiniband else "a0:") + self.serial.hex(":")

    @property
    def plug(self):
        """The other end of an Ethernet port's veth pair."""
        return f"plug{self.serial.hex()}"


def ends(cable):
    return [End(cable[f"{side}_device"], cable[f"{side}_port"]) for side in "ab"]


def rail_index(label):
    """The rail of a port label in the cable list, or None for a port of another NIC."""
    name = re.sub(r"[/p]\d+$", "", label)
    if name in DGX_CAGES:
        return DGX_CAGES.index(name)

    match = re.fullmatch(r"rail(\d*)|cx7", name)
    return int(match[1] or 0) if match else None


def rail_port(host, fabric, rail, peer):
    system = host["system"]
    return Port(
        host=host["name"],
        bus=RAIL_BUSES.get(system, UNDECLARED_BUSES)[rail.index],
        is_infiniband=fabric["kind"] == "infiniband",
        peer=peer,
        rail=rail,
        is_multifunction=fabric["planes"] > 1 or system == "dgx_spark",
        device_id=BLUEFIELD_3 if system == "xe9680" else CONNECTX_7,
    )


def cabled_ports(host, fabrics, cables):
    """All ports are on NVIDIA NICs, so that a selector that is too wide finds too many devices."""
    ports = []
    for cable in cables:
        near, far = sorted(ends(cable), key=lambda end: end.device != host["name"])
        if near.device != host["name"] or near.port == "bmc":
            continue

        fabric, index = fabrics[cable["fabric"]], rail_index(near.port)
        if index is None:
            ports.append(other_port(host["name"], ports, fabric["kind"] == "infiniband", far))
        else:
            ports.append(rail_port(host, fabric, Rail(fabric["name"], index, int(cable["plane"])), far))
    return ports


def other_port(host, ports, is_infiniband, peer):
    return Port(host, FIRST_OTHER_BUS + sum(not port.rail for port in ports), is_infiniband, peer)
