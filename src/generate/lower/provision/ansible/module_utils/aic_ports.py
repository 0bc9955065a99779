"""Lists the physical network ports of a host."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from ansible.module_utils.aic_state import SYS, Json, read

PCI_DEVICES = SYS / "bus/pci/devices"


@dataclass
class Port:
    # An InfiniBand port has no name until the module ib_ipoib is loaded.
    name: str
    mac: str
    pci_address: str
    is_infiniband: bool
    may_have_cable: bool
    addresses: list[str] = field(default_factory=list)
    is_used: bool = False

    def has_mac(self, mac: str) -> bool:
        """The first 12 bytes of an InfiniBand address can change. The last 8 are the port GUID."""
        return self.mac[-23:] == mac[-23:]

    def __str__(self) -> str:
        label = " at ".join(filter(None, [self.name, self.pci_address]))
        return f"{label} ({self.mac}{'' if self.may_have_cable else ', no link'})"


def is_physical(link: Json, path: Path) -> bool:
    if not (path / "device").exists() or (path / "wireless").exists() or (path / "device/physfn").exists():
        return False

    # An IPoIB child interface has the GUID of its parent.
    return link.get("link_type") != "infiniband" or read(path / "iflink") == read(path / "ifindex")


def interfaces(links: list[Json]) -> Iterator[Port]:
    for link in links:
        path = SYS / "class/net" / link["ifname"]
        if not is_physical(link, path):
            continue

        pci_path = re.findall(r"/([0-9a-f]{4,}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7])", str((path / "device").resolve()))
        yield Port(
            name=link["ifname"],
            mac=link.get("permaddr") or read(path / "bonding_slave/perm_hwaddr") or read(path / "address"),
            pci_address=pci_path[-1] if pci_path else "",
            is_infiniband=link.get("link_type") == "infiniband",
            # A port that is administratively down may still have a cable.
            may_have_cable=link.get("link_type") in ("ether", "infiniband") and "NO-CARRIER" not in link["flags"],
            addresses=[address["local"] for address in link.get("addr_info", [])],
            is_used=any(address["scope"] == "global" for address in link.get("addr_info", [])),
        )


def infiniband_ports() -> Iterator[Port]:
    """The InfiniBand ports of the RDMA devices, which exist without ib_ipoib."""
    for path in sorted(PCI_DEVICES.glob("*/infiniband/*/ports/*")):
        device = path.parents[3]
        gid = bytes.fromhex(read(path / "gids/0").replace(":", ""))
        if read(path / "link_layer") != "InfiniBand" or (device / "physfn").exists() or not any(gid[8:]):
            continue

        # An IPoIB address has four bytes that the driver chooses, followed by the port's first GID.
        yield Port(
            name="",
            mac=(bytes(4) + gid).hex(":"),
            pci_address=device.name,
            is_infiniband=True,
            may_have_cable="LinkUp" in read(path / "phys_state"),
        )


def physical(links: list[Json]) -> list[Port]:
    ports = list(interfaces(links))

    for port in infiniband_ports():
        interface = next((known for known in ports if known.has_mac(port.mac)), None)
        if interface:
            interface.may_have_cable = port.may_have_cable
        else:
            ports.append(port)

    return ports


def is_network_card(pci_address: str) -> bool:
    """Whether the PCI class is that of a network or InfiniBand controller. It needs no driver."""
    return read(PCI_DEVICES / pci_address / "class").startswith(("0x02", "0x0c06"))


def connector(port: Port) -> tuple[str, str] | None:
    """Identifies a physical port by the system image GUID of its card and by its label, such as `p0`."""
    path = SYS / "class/net" / port.name
    guid = next(path.glob("device/infiniband/*/sys_image_guid"), None)
    if not guid:
        return None

    # Without a label, the PCI function distinguishes the ports of a card.
    return read(guid), read(path / "phys_port_name") or port.pci_address[-1:]


def pci_devices_of(name: str, real: list[Port]) -> set[str]:
    """The PCI addresses that share the physical port of an interface. The set is empty if they are unknown."""
    wanted = next((connector(port) for port in real if port.name == name), None)
    return {port.pci_address for port in real if wanted and connector(port) == wanted}
