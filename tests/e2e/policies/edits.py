"""Seeded edits of one NetworkPolicy rule. Whether an edit loses a connection depends on the other policies."""

import copy
import ipaddress
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import yaml

from kit.bundle import load

PEERS = {"ingress": "from", "egress": "to"}


@dataclass
class Rule:
    policy: dict
    direction: str
    fields: dict

    @property
    def siblings(self) -> list[dict]:
        return self.policy["spec"][self.direction]

    @property
    def peers(self) -> list[dict]:
        return self.fields.get(PEERS[self.direction], [])

    @property
    def ports(self) -> list[dict]:
        return self.fields.get("ports", [])

    @property
    def blocks(self) -> list[dict]:
        return [peer["ipBlock"] for peer in self.peers if "ipBlock" in peer]


Edit = Callable[[Rule], None]


def remove_rule(rule: Rule) -> None:
    rule.siblings.remove(rule.fields)


def remove_peer(rule: Rule) -> None:
    """A rule without peers allows every peer."""
    del rule.peers[-1:]


def remove_port(rule: Rule) -> None:
    """A rule without ports allows every port."""
    del rule.ports[-1:]


def replace_ports(rule: Rule) -> None:
    rule.fields["ports"] = [{"protocol": "TCP", "port": 8000}]


def widen_ports(rule: Rule) -> None:
    for port in rule.ports:
        port.update(port=50, endPort=8500)


def narrow_selector(rule: Rule) -> None:
    rule.policy["spec"]["podSelector"] = {"matchLabels": {"app.kubernetes.io/name": "w0"}}


def narrow_peers(rule: Rule) -> None:
    """Avoids `Exists`, which the analyzer evaluates only in the policy's own namespace."""
    expression = {"key": "app.kubernetes.io/name", "operator": "In", "values": ["w0", "w1", "traefik"]}
    for peer in rule.peers:
        if "ipBlock" not in peer:
            peer["podSelector"] = {"matchExpressions": [expression]}


def exclude_range(rule: Rule) -> None:
    for block in rule.blocks:
        network = ipaddress.ip_network(block["cidr"])
        if network.num_addresses > 1:
            _, upper = network.subnets()
            block.setdefault("except", []).append(str(upper))


def split_ranges(rule: Rule) -> None:
    for block in rule.blocks:
        rule.peers.remove({"ipBlock": block})
        for half in ipaddress.ip_network(block["cidr"]).subnets():
            excluded = [text for text in block.get("except", []) if ipaddress.ip_network(text).subnet_of(half)]
            rule.peers.append({"ipBlock": {"cidr": str(half), "except": excluded}})


def split_rule(rule: Rule) -> None:
    if len(rule.ports) > 1:
        rule.siblings.insert(0, {**copy.deepcopy(rule.fields), "ports": [rule.ports.pop()]})


ALL: list[Edit] = [
    remove_rule,
    remove_peer,
    remove_port,
    replace_ports,
    widen_ports,
    narrow_selector,
    narrow_peers,
    exclude_range,
    split_ranges,
    split_rule,
]


def rules(documents: list[dict]) -> Iterator[Rule]:
    for policy in documents:
        if policy["kind"] == "NetworkPolicy":
            for direction in PEERS:
                yield from (Rule(policy, direction, fields) for fields in policy["spec"].get(direction, []))


def apply(edit: Edit, bundle: Path, dice: random.Random) -> str:
    """Edits a random rule on which the edit has an effect, and describes the change."""
    files = {path: load(path.read_text()) for path in sorted(bundle.glob("kubernetes/policy/*.yaml"))}
    candidates = [(path, rule) for path, documents in files.items() for rule in rules(documents)]
    dice.shuffle(candidates)

    for path, rule in candidates:
        before = copy.deepcopy(rule.policy)
        edit(rule)
        if rule.policy != before:
            path.write_text(yaml.dump_all(files[path]))
            metadata = rule.policy["metadata"]
            return f"{edit.__name__} in the {rule.direction} of {metadata['namespace']}/{metadata['name']}"

    raise AssertionError(f"{edit.__name__} changes no rule")
