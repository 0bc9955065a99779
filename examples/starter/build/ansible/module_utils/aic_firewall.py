"""Checks that a kept ufw or firewalld allows the cluster's traffic. It changes nothing."""

from __future__ import annotations

import ipaddress
import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass

from ansible.module_utils.aic_state import Json, Problem, is_active, output
from ansible.module_utils.basic import AnsibleModule

API_PORT = "6443"
ALL_PORTS = range(1, 65536)


@dataclass(frozen=True)
class Traffic:
    """An empty source or protocol stands for all."""

    source: str = ""
    protocol: str = ""
    ports: range = ALL_PORTS

    def covers(self, source: str, protocol: str) -> bool:
        return self.protocol in ("", protocol) and (not self.source or contains(self.source, source))

    def __str__(self) -> str:
        ports = f"{self.ports[0]}-{self.ports[-1]}" if len(self.ports) > 1 else str(self.ports[0])
        what = "all traffic" if not self.protocol else self.protocol + (f" {ports}" if self.ports != ALL_PORTS else "")
        return f"{what} from {self.source or 'every address'}"


@dataclass
class Rules:
    allowed: list[Traffic]
    # The rules that this module cannot judge, and that could allow or block anything.
    unknown: list[str]


def contains(outer: str, inner: str) -> bool:
    try:
        wide, narrow = ipaddress.ip_network(outer, strict=False), ipaddress.ip_network(inner, strict=False)
    except ValueError:
        return False
    return narrow.network_address in wide and narrow.broadcast_address in wide


def port_ranges(text: str) -> list[range]:
    ends = [[int(end) for end in re.split("[-:]", part)] for part in text.split(",")]
    return [range(pair[0], pair[-1] + 1) for pair in ends]


def needed(rule: str, subnet: str, is_server: bool) -> list[Traffic]:
    """The playbook would open the API server to everybody, but only the nodes need it."""
    source, _, rest = rule.partition("+")
    protocol, _, ports = rest.partition("+")
    if source == "any" and ports == API_PORT:
        return [Traffic(subnet, protocol, port_ranges(ports)[0])] if is_server and subnet else []

    source = "" if source == "any" else source
    return [Traffic(source, protocol, numbers) for numbers in (port_ranges(ports) if ports else [ALL_PORTS])]


def is_allowed(traffic: Traffic, rules: Rules) -> bool:
    missing = set(traffic.ports)
    for rule in rules.allowed:
        if rule.covers(traffic.source, traffic.protocol):
            missing -= set(rule.ports)
    return not missing


def zone_settings(module: AnsibleModule, zone: str) -> dict[str, list[str]]:
    text = output(module, "firewall-cmd", "--permanent", f"--zone={zone}", "--list-all")
    settings = {key: value.split() for key, value in re.findall(r"^  ([a-z -]+): ?(.*)", text, re.MULTILINE)}
    return {**settings, "rules": re.findall(r"^\s+(rule .*)", text, re.MULTILINE)}


def firewalld_rules(module: AnsibleModule, source: str, interface: str) -> Rules:
    """A zone with the source comes before the zone of the interface."""
    zone = output(module, "firewall-cmd", f"--get-zone-of-interface={interface}")
    zone = zone if re.fullmatch(r"\S+", zone) else output(module, "firewall-cmd", "--get-default-zone")
    for name in re.findall(r"^(\S+)", output(module, "firewall-cmd", "--get-active-zones"), re.MULTILINE):
        if any(contains(listed, source) for listed in zone_settings(module, name).get("sources", [])):
            zone = name
            break

    settings = zone_settings(module, zone)
    if "target" not in settings:
        return Rules([], [f"the settings of the zone {zone}"])
    rules = Rules([Traffic()] if settings["target"] == ["ACCEPT"] else [], [])
    rules.allowed += [Traffic(protocol=protocol) for protocol in settings.get("protocols", [])]

    ports = settings.get("ports", [])
    for service in settings.get("services", []):
        ports += output(module, "firewall-cmd", "--permanent", f"--service={service}", "--get-ports").split()
    for numbers, _, protocol in (entry.partition("/") for entry in ports):
        rules.allowed.append(Traffic("", protocol, port_ranges(numbers)[0]))

    for rule in settings["rules"]:
        add_rich_rule(rules, rule)
    return rules


def add_rich_rule(rules: Rules, rule: str) -> None:
    form = (
        r'rule (?:family="\w+" )?(?:source address="(?P<source>[^"]+)" )?'
        r'(?:port port="(?P<ports>[\d-]+)" protocol="(?P<transport>\w+)" |protocol value="(?P<protocol>\w+)" )?accept'
    )
    match = re.fullmatch(form, rule.strip())
    if not match:
        rules.unknown.append(rule)
        return

    ports = port_ranges(match["ports"])[0] if match["ports"] else ALL_PORTS
    rules.allowed.append(Traffic(match["source"] or "", match["transport"] or match["protocol"] or "", ports))


def ufw_rules(module: AnsibleModule, status: str) -> Rules:
    rules = Rules([Traffic()] if "allow (incoming)" in status else [], [])
    for line in re.findall(r"^ufw (.*)", output(module, "ufw", "show", "added"), re.MULTILINE):
        action, *words = shlex.split(line.partition(" comment ")[0])
        if action == "route" or words[:1] == ["out"]:
            continue

        words = words[1:] if words[:1] == ["in"] else words
        if len(words) == 1:
            ports, _, protocol = words[0].partition("/")
            words = ["port", ports, "proto", protocol]
        settings = dict(zip(words[::2], words[1::2]))

        ports, is_plain = settings.get("port", "1:65535"), set(settings) <= {"from", "to", "port", "proto"}
        if action not in ("allow", "limit") or not is_plain or not re.fullmatch(r"[\d:,]+", ports):
            rules.unknown.append(line)
            continue

        source = settings.get("from", "any")
        for numbers in port_ranges(ports):
            rules.allowed.append(Traffic("" if source == "any" else source, settings.get("proto", ""), numbers))
    return rules


def node_interface(links: list[Json], address: str) -> tuple[str, str]:
    """The interface and the subnet of the host's address, if it has that address yet."""
    for link in links:
        for entry in link.get("addr_info", []):
            if entry["local"] == address:
                return link["ifname"], str(ipaddress.ip_interface(f"{address}/{entry['prefixlen']}").network)
    return "", address


def check(module: AnsibleModule, expected: Json, links: list[Json]) -> Iterator[Problem]:
    status = output(module, "ufw", "status", "verbose")
    has_firewalld = is_active(module, "firewalld")
    if not has_firewalld and "Status: active" not in status:
        return

    interface, subnet = node_interface(links, module.params["address"])
    by_source: dict[str, Rules] = {}
    blocked = []
    for rule in expected["kept"]["traffic"]:
        for traffic in needed(rule, subnet, expected["is_server"]):
            if traffic.source not in by_source:
                found = (
                    firewalld_rules(module, traffic.source, interface) if has_firewalld else ufw_rules(module, status)
                )
                by_source[traffic.source] = found
            if not is_allowed(traffic, by_source[traffic.source]):
                blocked.append(traffic)

    unknown = sorted({rule for rules in by_source.values() for rule in rules.unknown})
    if unknown:
        yield "firewall", False, f"not checked: the effect of {'; '.join(unknown)}"

    # The site decides who reaches a gateway.
    for is_error in (True, False):
        names = [str(traffic) for traffic in blocked if bool(traffic.source) == is_error]
        if names:
            yield "firewall", is_error, f"the kept firewall has no rule that allows {', '.join(names)}"

    routes = output(module, "ufw", "show", "added")
    if not has_firewalld and "deny (routed)" in status and "ufw route allow" not in routes:
        yield "firewall", True, "the kept ufw drops routed traffic; run `ufw route allow` for the pod network"
