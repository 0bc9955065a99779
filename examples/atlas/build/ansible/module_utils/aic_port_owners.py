"""Decides for each planned port whether aic or the host's owner configures it, and what a change would remove."""

from __future__ import annotations

import ipaddress
import json
import re
import shutil
from dataclasses import dataclass, field
from pathlib import Path

from ansible.module_utils import aic_definitions, aic_netplan, aic_network
from ansible.module_utils.aic_definitions import Definition, Definitions, port_names, stack
from ansible.module_utils.aic_matching import ETHERNET_MTU, Comparison, Host
from ansible.module_utils.aic_state import Json, output, read
from ansible.module_utils.basic import AnsibleModule

RECORD = Path("/var/lib/aic/ports.json")
# nmstate.service renames a file that it has applied.
NMSTATE_FILES = [Path("/etc/nmstate/10-aic.yml"), Path("/etc/nmstate/10-aic.applied")]
DEFAULT_ROUTES = {"0.0.0.0/0", "::/0"}


@dataclass
class Decision:
    # `aic` or `owner`, by the name of the port.
    owners: dict[str, str] = field(default_factory=dict)
    # The planned interfaces that the owner configures, and the owner's definitions for them.
    omitted: list[str] = field(default_factory=list)
    kept: list[str] = field(default_factory=list)
    # The summary shows these, because netplan's ID can differ from the name.
    kept_names: list[str] = field(default_factory=list)
    additions: Json = field(default_factory=dict)
    keeps_node_address: bool = False
    # The members of each bond after the change.
    bonds: dict[str, list[str]] = field(default_factory=dict)
    conflicts: list[str] = field(default_factory=list)
    # These two apply only if the network step runs.
    replaced: list[str] = field(default_factory=list)
    losses: list[str] = field(default_factory=list)


def groups(planned: Definitions) -> list[Definitions]:
    """The sets of interfaces that share ports."""
    found: list[Definitions] = []
    for link in planned.values():
        group = {own.key: own for own in stack(link, planned)}
        for other in [other for other in found if other.keys() & group.keys()]:
            found.remove(other)
            group = {**other, **group}
        found.append(group)
    return found


def ssh_addresses(module: AnsibleModule) -> set[str]:
    """The addresses of the host at which users are logged in."""
    rows = output(module, "ss", "--no-header", "--tcp", "--numeric", "--processes", "state", "established")
    local = [row.split()[2].rpartition(":")[0] for row in rows.splitlines() if '"sshd' in row]
    return {address.strip("[]").removeprefix("::ffff:") for address in local}


def chosen_names() -> set[str]:
    """The names that the owner's link files and udev rules give to ports, unless the kernel also uses them."""
    files = [*Path("/etc/systemd/network").glob("*.link"), *Path("/etc/udev/rules.d").glob("*.rules")]
    names = re.findall(r'^Name=(\S+)|^[^#\n]*\bNAME:?="([^"]+)"', "\n".join(map(read, files)), re.MULTILINE)
    return {link or rule for link, rule in names if not re.match(r"eth\d|ib\d|(en|ib)[opsxP]", link or rule)}


def written_definitions() -> list[Definition]:
    """The definitions in the netplan files of an earlier run."""
    files = [{path: aic_netplan.network_of(path)} for path in (aic_netplan.OURS, aic_netplan.ADDITIONS)]
    return [own for file in files for own in aic_definitions.of_netplan(file).values()]


def bond_mode(bond: Definition) -> str:
    return str(((bond.settings or {}).get("parameters") or {}).get("mode", ""))


class Planner:
    def __init__(self, module: AnsibleModule) -> None:
        self.params, self.decision = module.params, Decision()
        self.links = {link["ifname"]: link for link in aic_network.links(module)}
        self.recorded = json.loads(read(RECORD) or "{}")
        self.initial_addresses = {self.params["initial_address"], *ssh_addresses(module)}

        routes = json.loads(output(module, "ip", "-json", "route", "show", "default") or "[]")
        self.default_devices = {route["dev"] for route in routes if "dev" in route}

        document = self.params["network"]
        self.is_netplan = "network" in document
        self.files = aic_netplan.owners_files() if shutil.which("netplan") else {}
        if self.is_netplan:
            self.planned = aic_definitions.of_netplan({aic_netplan.OURS: document["network"]})
            self.ours = set(aic_netplan.links(aic_netplan.network_of(aic_netplan.OURS)))
            self.our_routes = {to for own in written_definitions() for to in own.routes}
        else:
            self.planned = aic_definitions.of_nmstate(document)
            installed = "\n".join(map(read, NMSTATE_FILES))
            self.ours = set(re.findall(r"^[- ] name: ['\"]?([^'\"\s]+)", installed, re.MULTILINE))
            self.our_routes = set(re.findall(r"\bdestination: ['\"]?([^'\"\s]+)", installed))

        profiles = {key: own for key, own in aic_definitions.of_network_manager(module).items() if key not in self.ours}
        self.host = Host(
            owners={**profiles, **aic_definitions.of_netplan(self.files)},
            used_names=self.params["used_names"],
            has_planned_address=self.params["address"] in aic_network.addresses(list(self.links.values())),
        )

        # People also edit an installer's file. Whoever gave the host its planned address has set it up.
        static = {address.partition("/")[0] for own in self.host.owners.values() for address in own.addresses}
        self.is_set_up = self.params["address"] in static
        for own in self.host.owners.values():
            own.is_installers &= not self.is_set_up

        # A kept bond or VLAN needs the ports below it as they are.
        owners, named = self.host.owners, set(self.params["kept_ports"])
        below = {lower.name for own in owners.values() if own.name in named for lower in stack(own, owners)}
        self.kept_ports = named | below - {""}

    def current_name(self, port: Definition) -> str:
        """The first 12 bytes of an InfiniBand address can change."""
        macs = aic_netplan.current_macs()
        same = [name for name in aic_netplan.physical_ports() if port.mac and macs[name][-23:] == port.mac[-23:]]
        return same[0] if same else port.name

    def names(self, group: Definitions) -> set[str]:
        """The planned and the current names of a group's ports."""
        ports = [link for link in group.values() if link.kind == "port"]
        return {port.name for port in ports} | {self.current_name(port) for port in ports}

    def decide(self) -> Decision:
        self.keep_named_ports()
        open_groups = [group for group in groups(self.planned) if not self.is_kept(group)]
        taken = [group for group in open_groups if not self.leave_to_owner(group)]
        for group in taken:
            self.take(group)

        released = {own.key for group in taken for own in self.released(group)}
        for group in open_groups:
            self.check_default_route(group, released)

        for own in (self.host.owners[key] for key in self.decision.kept):
            self.decision.kept_names.append(own.name or own.key)
            if own.kind == "bond":
                members = port_names(own, self.host.owners)
                self.decision.bonds[own.name] = sorted(name for name in members if self.master(name) == own.name)
        return self.decision

    def is_kept(self, group: Definitions) -> bool:
        return bool((self.names(group) | group.keys()) & self.kept_ports)

    def keep_named_ports(self) -> None:
        """The design's `keep` leaves these to the owner, who must have given them what the cluster needs."""
        decision, owners, named = self.decision, self.host.owners, set(self.kept_ports)
        for group in filter(self.is_kept, groups(self.planned)):
            decision.omitted += group
            decision.owners.update({link.name: "owner" for link in group.values() if link.kind == "port"})
            named |= self.names(group) | group.keys()
            for link in group.values():
                self.check_kept_addresses(link)

        used = {lower.key for own in owners.values() if own.name in named for lower in stack(own, owners)}
        decision.kept += [own.key for own in owners.values() if used & {lower.key for lower in stack(own, owners)}]

        # The next version of these files has no kept interface.
        for own in written_definitions() if self.is_netplan else []:
            if own.key in {*decision.omitted, *decision.kept}:
                message = f"the design keeps {own.key}, but the playbook would remove its settings from {own.file}"
                decision.conflicts.append(f"{message}; move them to a netplan file of your own")

    def check_kept_addresses(self, link: Definition) -> None:
        """Only the node's address must be the planned one."""
        present = [ipaddress.ip_address(address) for address in aic_network.addresses(list(self.links.values()))]
        for planned in map(ipaddress.ip_interface, link.addresses):
            is_of_node = str(planned.ip) == self.params["address"]
            self.decision.keeps_node_address |= is_of_node

            if planned.ip not in present and (is_of_node or not any(own in planned.network for own in present)):
                wanted = planned.ip if is_of_node else f"an address in {planned.network}"
                message = f"the design keeps {link.name}, but the host lacks {wanted}"
                self.decision.conflicts.append(f"{message}; configure it, or correct the design")
        self.decision.keeps_node_address |= link.has_dhcp

    def check_default_route(self, group: Definitions, released: set[str]) -> None:
        """A new default route would compete with the one that the owner has given another port."""
        names, owners = self.names(group), self.host.owners
        if self.is_handed_over(group):
            return

        here = [own for own in owners.values() if any(lower.name in names for lower in stack(own, owners))]
        planned = {to for link in group.values() for to in link.routes}
        new = DEFAULT_ROUTES & planned - self.our_routes - {to for own in here for to in own.routes}
        if not new:
            return

        staying = [own for own in owners.values() if own not in here and own.key not in released]
        rivals = [str(own) for own in staying if new & own.routes.keys() or self.gets_default_route(own)]

        # Another program can have set up a device, such as a wireless one.
        planned_names = {name for other in groups(self.planned) for name in self.names(other) | other.keys()}
        known = planned_names | self.ours | {own.name for own in owners.values()}
        if "0.0.0.0/0" in new:
            rivals += [f"the device {name}" for name in sorted(self.default_devices - known)]

        for rival in rivals:
            remedy = "Set `gateway = none` in the `network` declaration"
            self.decision.conflicts.append(
                f"{rival} has the default route, but the design adds another. {remedy}. {self.hand_over(group)}"
            )

    def gets_default_route(self, own: Definition) -> bool:
        """Only the running host shows whether a DHCP server names a router."""
        return own.has_dhcp and own.name in self.default_devices

    def master(self, name: str) -> str:
        return str(self.links.get(name, {}).get("master", ""))

    def hand_over(self, group: Definitions) -> str:
        port = next(link.name for link in group.values() if link.kind == "port")
        return f"To let the playbook replace the settings of {port}, add it to `aic_take_over`"

    def is_handed_over(self, group: Definitions) -> bool:
        return bool(self.names(group) & set(self.params["take_over"]))

    def leave_to_owner(self, group: Definitions) -> bool:
        names, comparison = self.names(group), Comparison(group, self.host)
        # If the design takes the owner's bond, bridge or VLAN for a port, aic cannot recreate it.
        is_virtual = any(comparison.is_virtual(name) for name in names)
        if self.ours & (group.keys() | names) or self.is_handed_over(group) and not is_virtual:
            return False

        is_recorded = any(self.recorded.get(name) == "owner" for name in names)
        if not is_recorded and not comparison.is_configured():
            return False

        comparison.compare()
        if comparison.differences:
            # At the first contact, a port that differs is replaced, unless that would remove something.
            if not is_recorded and not is_virtual and not self.losses(group):
                return False

            way_out = "" if is_virtual else f". {self.hand_over(group)}"
            found = "; also, ".join(dict.fromkeys(comparison.differences))
            lost = "" if is_recorded or is_virtual else f", which removes {' and '.join(self.losses(group))}"
            self.decision.conflicts.append(f"{found}{way_out}{lost}")

        self.keep(comparison)
        return True

    def keep(self, comparison: Comparison) -> None:
        decision, owners = self.decision, self.host.owners
        ports = [link.name for link in comparison.planned.values() if link.kind == "port"]
        decision.owners.update(dict.fromkeys(ports, "owner"))
        decision.omitted += comparison.planned
        decision.additions = aic_definitions.merged(decision.additions, comparison.additions)

        # The owner's other VLANs and bridges on these ports stay too.
        used = {lower.key for own in comparison.counterparts.values() for lower in stack(own, owners)}
        for own in owners.values():
            if own.key not in decision.kept and used & {lower.key for lower in stack(own, owners)}:
                decision.kept.append(own.key)

        for link in comparison.planned.values():
            has_address = any(address.partition("/")[0] == self.params["address"] for address in link.addresses)
            decision.keeps_node_address |= has_address or link.has_dhcp

    def take(self, group: Definitions) -> None:
        decision = self.decision
        for link in group.values():
            if link.kind == "port":
                decision.owners[link.name] = "aic"
                if link.name in self.links and link.name not in aic_netplan.physical_ports():
                    remedy = "configure the network yourself, and set `aic_manage_network: false`"
                    decision.conflicts.append(
                        f"{link.name} is no port, and no file that aic reads defines it; {remedy}"
                    )
            elif link.kind == "bond":
                decision.bonds[link.name] = link.lower

        decision.replaced += [f"{own} in {own.file}" for own in self.released(group)]

        losses = [] if self.is_handed_over(group) else self.losses(group)
        if losses:
            remedy = "To keep that, give the design's `nic` the host's `interfaces`, and the host its `address`"
            decision.losses.append(
                f"the playbook would remove {' and '.join(losses)}. {remedy}. {self.hand_over(group)}"
            )

    def released(self, group: Definitions) -> list[Definition]:
        """The owner's definitions that lose their effect if aic configures a group."""
        owners, ports = self.host.owners, self.names(group)
        keys = {own.key for own in owners.values() if own.settings is None and port_names(own, owners) & ports}

        if self.is_netplan:
            planned = {key: link.settings for key, link in group.items()}
            files = aic_netplan.changeable(self.files)
            defined = {key for network in files.values() for key in aic_netplan.links(network)}
            keys |= aic_netplan.competing(planned, files, set(self.decision.kept)) & defined
        return [own for own in owners.values() if own.key in keys]

    def losses(self, group: Definitions) -> list[str]:
        found = []
        for own in self.released(group):
            if own.kind != "port" and not self.is_rebuilt(own, group):
                found.append(str(own))
            if "set-name" in (own.settings or {}) and own.name not in self.planned and not own.is_installers:
                found.append(f"the name {own.name}")
            found += [f"the address {address} of {own.name}" for address in self.lost_addresses(own)]
            found += [f"{setting} of {own.name}" for setting in self.lost_settings(own, group)]

        renamed = self.names(group) & chosen_names() - {link.name for link in group.values()} - self.ours
        found += [f"the name {name}" for name in sorted(renamed)]

        # Another program can have made a bond, a bridge or a VLAN.
        known = self.ours | {own.name for own in self.host.owners.values()}
        for port in sorted(self.names(group) - self.ours):
            above = [self.master(port), *(name for name, link in self.links.items() if link.get("link") == port)]
            found += [f"{name} from {port}" for name in above if name and name not in known]
        return found

    def is_rebuilt(self, own: Definition, group: Definitions) -> bool:
        """Whether the design has the same bond or VLAN. An installer's name and mode do not count."""
        ports = port_names(own, self.host.owners)
        for link in group.values():
            planned = {self.current_name(port) for port in stack(link, group) if port.kind == "port"}
            is_equal = (link.name, bond_mode(link)) == (own.name, bond_mode(own))
            if (link.kind, link.tag) == (own.kind, own.tag) and ports <= planned and (is_equal or own.is_installers):
                return True
        return False

    def lost_settings(self, own: Definition, group: Definitions) -> list[str]:
        """On a host that moves to its address, the planned default route takes the place of the owner's."""
        if own.is_installers:
            return []

        planned = {to: via for link in group.values() for to, via in link.routes.items()}
        if self.is_set_up:
            lost = [to for to, via in own.routes.items() if planned.get(to) != via]
        else:
            lost = [to for to in own.routes if to not in DEFAULT_ROUTES | planned.keys()]

        found = [f"the route to {to}" for to in lost]
        if (own.settings or {}).get("routing-policy"):
            found.append("the routing rules")
        if own.mtu and own.mtu not in {link.mtu or ETHERNET_MTU for link in group.values()}:
            found.append(f"the MTU {own.mtu}")
        return found

    def lost_addresses(self, own: Definition) -> list[str]:
        """An installer gives an interface at most one address of each family."""
        addresses = [ipaddress.ip_interface(address) for address in own.addresses]
        if own.is_installers and len({address.version for address in addresses}) == len(addresses):
            return []

        planned = {address.partition("/")[0] for link in self.planned.values() for address in link.addresses}
        return [str(address) for address in addresses if str(address.ip) not in planned | self.initial_addresses]
