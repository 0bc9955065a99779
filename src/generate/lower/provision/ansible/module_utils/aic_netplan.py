"""Finds the netplan definitions that compete with the planned ones, and installs the planned ones.

Preflight imports this file to announce the change. `aic-network` contains it as a program, and makes the change.
"""

from __future__ import annotations

import copy
import fnmatch
import ipaddress
import os
import re
import sys
from pathlib import Path
from typing import Any

Json = dict[str, Any]

WIRED = ("ethernets", "bonds", "vlans", "bridges", "vrfs")
NET = Path("/sys/class/net")
OURS = Path("/etc/netplan/10-aic.yaml")
# A VLAN can only refer to a port of an earlier file.
ADDITIONS = Path("/etc/netplan/zz-aic.yaml")


class Word(str):
    """A value such as `off`. YAML reads it as false, but some of netplan's settings accept only the word."""


def load(path: Path) -> Json:
    # Only netplan's hosts are sure to have this module.
    import yaml

    class Loader(yaml.SafeLoader):
        """Netplan reads a scalar as text. PyYAML would turn 52:54:00:12:34:56 or 0123 into another number."""

        def construct_number(self, node: yaml.ScalarNode) -> int | str:
            return int(node.value) if re.fullmatch(r"0|-?[1-9][0-9]*", node.value) else str(node.value)

        def construct_word(self, node: yaml.ScalarNode) -> bool | str:
            return node.value == "true" if node.value in ("true", "false") else Word(node.value)

    for kind in ("int", "float", "timestamp"):
        Loader.add_constructor(f"tag:yaml.org,2002:{kind}", Loader.construct_number)
    Loader.add_constructor("tag:yaml.org,2002:bool", Loader.construct_word)

    return (yaml.load(path.read_text(), Loader) or {}) if path.exists() else {}


def save(path: Path, network: Json) -> None:
    import yaml

    class Dumper(yaml.SafeDumper):
        def represent_word(self, word: Word) -> yaml.ScalarNode:
            return self.represent_scalar("tag:yaml.org,2002:bool", str(word))

    Dumper.add_representer(Word, Dumper.represent_word)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
        yaml.dump({"network": network}, file, Dumper)


def network_of(path: Path) -> Json:
    return load(path).get("network") or {}


def owners_files() -> dict[Path, Json]:
    """The files that aic has not written, in the order in which netplan merges them."""
    return {path: network_of(path) for path in sorted(OURS.parent.glob("*.yaml")) if path not in (OURS, ADDITIONS)}


def changeable(files: dict[Path, Json]) -> dict[Path, Json]:
    protected = os.environ.get("AIC_KEEP_NETPLAN_FILES", "").split()
    return {path: network for path, network in files.items() if path.name not in protected}


def links(network: Json) -> Json:
    sections = (network.get(kind) or {} for kind in WIRED)
    return {name: link or {} for section in sections for name, link in section.items() if name != "renderer"}


def addresses(link: Json) -> list[str]:
    """An entry with options is a map whose only key is the address."""
    entries = (entry if isinstance(entry, str) else next(iter(entry)) for entry in link.get("addresses") or [])
    return [str(ipaddress.ip_interface(entry)) for entry in entries]


def subnets(link: Json) -> set[str]:
    return {str(ipaddress.ip_interface(address).network) for address in addresses(link)}


def mac_of(link: Json) -> str:
    return str((link.get("match") or {}).get("macaddress", "")).lower()


def current_macs() -> dict[str, str]:
    """A member of a bond has the bond's address, and keeps its own in another file."""
    macs = {}
    for path in NET.glob("*/address"):
        permanent = path.parent / "bonding_slave/perm_hwaddr"
        macs[path.parent.name] = (permanent if permanent.exists() else path).read_text().strip()
    return macs


def physical_ports() -> set[str]:
    return {device.parent.name for device in NET.glob("*/device")}


def matching(link: Json, ports: set[str]) -> set[str]:
    """The ports that the name and the driver of a `match` select."""
    match = link["match"] or {}
    drivers = match.get("driver", "*")
    patterns = [drivers] if isinstance(drivers, str) else drivers

    named = fnmatch.filter(ports, match.get("name", "*"))
    driver = {port: (NET / port / "device/driver").resolve().name for port in named}
    return {port for port in named if any(fnmatch.fnmatch(driver[port], pattern) for pattern in patterns)}


def competing(planned: Json, files: dict[Path, Json], kept: set[str]) -> set[str]:
    """The names of the planned links, and of the definitions that cannot stay beside them."""
    names = set(planned)
    macs = {mac_of(link) for link in planned.values()} - {""}
    ranges = {subnet for link in planned.values() for subnet in subnets(link)}

    # The other files can know a planned port by its current name, or by its MAC address.
    for port, mac in current_macs().items():
        if port in planned or mac in macs:
            names.add(port)
            macs.add(mac)

    def competes(name: str, link: Json) -> bool:
        if names & {name, link.get("set-name"), link.get("link"), *(link.get("interfaces") or [])}:
            return True
        if subnets(link) & ranges:
            return True
        if mac_of(link):
            return mac_of(link) in macs
        return "match" in link and bool(matching(link, names))

    # A bond, bridge or VLAN goes with its port, which can be in another file.
    others = [entry for network in files.values() for entry in links(network).items() if entry[0] not in kept]
    while found := {name for name, link in others if competes(name, link)} - names:
        names |= found
    return names - kept


def release(path: Path, network: Json, names: set[str]) -> None:
    """Removes definitions from a file. Its original is kept as FILE.disabled."""
    # A pattern can also match ports that are not planned. They keep its settings.
    for name, link in links(network).items():
        if name in names and "match" in link and not mac_of(link) and not subnets(link):
            settings = {key: value for key, value in link.items() if key not in ("match", "set-name")}
            for port in matching(link, physical_ports() - names):
                network["ethernets"].setdefault(port, copy.deepcopy(settings))

    for kind in WIRED:
        rest = {name: link for name, link in (network.pop(kind, None) or {}).items() if name not in names}
        if set(rest) - {"renderer"}:
            network[kind] = rest

    original = path.with_name(f"{path.name}.disabled")
    if original.exists():
        path.unlink()
    else:
        path.replace(original)
    if set(network) - {"version"}:
        save(path, network)


def keep_names(network: Json, earlier: list[Json]) -> None:
    """A port whose name the design declares keeps the rule that has given it that name."""
    rules = {link["set-name"]: link for own in earlier for link in links(own).values() if "set-name" in link}
    for name, link in network.get("ethernets", {}).items():
        if "match" not in link and "match" in rules.get(name, {}):
            link.update({"match": rules[name]["match"], "set-name": name})


def unmatch_infiniband(network: Json) -> list[str]:
    """Makes the InfiniBand ports select by name, and returns them as NAME=ADDRESS for the udev rules."""
    ports = [link for link in network.get("ethernets", {}).values() if mac_of(link).count(":") == 19]
    return [f"{link.pop('set-name')}={link.pop('match')['macaddress'].lower()}" for link in ports]


def install(document: Json) -> list[str]:
    """`kept` and `additions` are the definitions of the host's owner that stay, and what they lack."""
    network, files = document["network"], changeable(owners_files())
    names = competing(links(network), files, set(document.get("kept", [])))
    infiniband = unmatch_infiniband(network)
    keep_names(network, [*files.values(), network_of(OURS)])

    # The names are safe in the new file before they leave the old ones.
    for path, content in {OURS: network, ADDITIONS: document.get("additions", {})}.items():
        if links(content):
            save(path, content)
        else:
            path.unlink(missing_ok=True)

    for path, other in files.items():
        if names & set(links(other)):
            release(path, other, names)
    return infiniband


if __name__ == "__main__":
    print(*install(load(Path(sys.argv[1]))))
