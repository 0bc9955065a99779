"""Recalculates a bundle's ratios, switch failures and storage rates from its cables.

Without arguments, the test builds seeded designs. An argument is a seed, or a design file that has each
fabric on one line. `figures.py --show SEED` prints the designs of a seed.
"""

import collections
import csv
import json
import math
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from fractions import Fraction
from pathlib import Path

import figure_designs
import yaml

DESIGNS = 200
CHECKS = [
    "ratio",
    "ratio in README.md",
    "taper",
    "AIC0503",
    "hosts_cut_off",
    "switches_that_cut_off",
    "hosts_losing_rail",
    "rate of external NFS",
    "rate of NFS on a host",
    "rate of CephFS",
    "rate in plan.md",
    "locked cables",
]
BYTES_PER_GBIT = 125_000_000
NFS_CONNECTION = 2_000_000_000
UNITS = {"MB/s": 10**6, "GB/s": 10**9, "TB/s": 10**12}
SITE = "the site"


class Refused(Exception):
    """aic reports an error in the design."""


@dataclass(frozen=True)
class Cable:
    """End `a` is nearer to the hosts."""

    fabric: str
    a: str
    a_port: str
    b: str
    b_port: str
    gbps: Fraction


class Report:
    def __init__(self):
        self.design = ""
        self.compared = collections.Counter()
        self.failed = collections.Counter()
        self.notes = collections.Counter()

    def check(self, name, holds, detail):
        self.compared[name] += 1
        if not holds:
            self.failed[name] += 1
            print(f"FAIL {self.design}: {name}: {detail}", flush=True)

    def equal(self, name, subject, reported, *accepted):
        expected = " or ".join(map(str, accepted))
        self.check(name, reported in accepted, f"{subject}: aic reports {reported}, the cables give {expected}")


def rows(path):
    with path.open() as file:
        return list(csv.DictReader(file))


def documents(text):
    return [document for document in yaml.load_all(text, yaml.CSafeLoader) if document]


def read_cables(directory):
    ends = ["fabric", "a_device", "a_port", "b_device", "b_port"]
    return [Cable(*map(row.get, ends), Fraction(row["speed_gbps"])) for row in rows(directory / "network/cables.csv")]


class Bundle:
    def __init__(self, design, directory, diagnostics):
        self.design = design
        self.directory = directory
        self.diagnostics = diagnostics
        self.plan = json.loads(self.text("plan.json"))
        self.cables = read_cables(directory)

        machines = self.plan["machines"]
        self.gpu_hosts = {host["name"] for host in self.plan["hosts"] if machines[host["machine"]]["gpus"]}
        self.appliances = {host["name"] for host in self.plan["appliances"]}
        self.netplans = self.read_netplans()

        self.ports = collections.defaultdict(set)
        for row in rows(directory / "hosts/nics.csv"):
            self.ports[row["host"], row["interface"]].add(row["port"])

        rails = {network["name"] for network in self.plan.get("rail_networks", [])}
        addresses = rows(directory / "network/addresses.csv")
        self.addresses = [row for row in addresses if tier(row["device"]) == "host" and row["network"] not in rails]

    def text(self, path):
        return (self.directory / path).read_text()

    def read_netplans(self):
        netplans = {}
        for path in self.directory.glob("hosts/*/netplan.yaml"):
            text = path.read_text()
            names = re.findall(r"(?m)^# host: ([\w.-]+)", text)
            netplans |= {name: file["network"] for name, file in zip(names, documents(text), strict=True)}
        return netplans

    def objects(self, kind):
        files = self.directory.glob("kubernetes/storage/*.yaml")
        return [item for path in files for item in documents(path.read_text()) if item["kind"] == kind]

    def cables_below(self, host, interface):
        """Follows a VLAN or a bond down to its cables."""
        if host in self.appliances:
            return self.cables_of_appliance(host, interface)

        netplan = self.netplans[host]
        if interface in netplan.get("vlans", {}):
            return self.cables_below(host, netplan["vlans"][interface]["link"])
        if interface in netplan.get("bonds", {}):
            members = netplan["bonds"][interface]["interfaces"]
            return frozenset().union(*(self.cables_below(host, member) for member in members))

        ports = self.ports[host, interface]
        cables = frozenset(cable for cable in self.cables if cable.a == host and cable.a_port in ports)
        assert cables, f"{interface} of {host} has no cable"
        return cables

    def cables_of_appliance(self, host, interface):
        """A host outside the pools has no host files. In these designs, it has one card."""
        port = re.sub(r"p(\d+)$", r"/\1", interface.partition(".")[0])
        cables = frozenset(cable for cable in self.cables if cable.a == host and port in ("bond0", cable.a_port))
        assert cables, f"{interface} of {host} has no cable"
        return cables


def tier(device):
    match = re.search(r"-(leaf|spine|core)-\d+$", device)
    return match[1] if match else "host"


def parts(nodes, edges):
    """Returns the connected components of a graph."""
    part_of = {node: frozenset([node]) for node in nodes}
    for a, b in edges:
        if a in part_of and b in part_of and part_of[a] is not part_of[b]:
            joined = part_of[a] | part_of[b]
            part_of.update(dict.fromkeys(joined, joined))
    return sorted(set(part_of.values()), key=min)


class Fabric:
    def __init__(self, bundle, reported):
        self.bundle = bundle
        self.reported = reported
        self.name = reported["name"]
        self.declaration = re.search(rf"(?m)^fabric {self.name}\b.*", bundle.design)[0]

        cables = [cable for cable in bundle.cables if cable.fabric == self.name]
        self.host_cables = [cable for cable in cables if tier(cable.a) == "host"]
        self.trunks = [cable for cable in cables if tier(cable.a) != "host"]
        self.switches = {end for cable in cables for end in (cable.a, cable.b) if tier(end) != "host"}
        self.has_spines = any(tier(switch) == "spine" for switch in self.switches)

        self.cables_of = collections.defaultdict(set)
        for cable in self.host_cables:
            self.cables_of[cable.a].add(cable)

        self.uplinks, self.bridged_to_site = self.read_uplinks()

    def read_uplinks(self):
        """Returns the rate from each leaf to the site, and the leaves whose uplinks can carry traffic to other leaves."""
        pattern = rf"([\d.]+)G link from \w+ of fabric {self.name} to the site"
        bought = [
            (Fraction(match[1]), int(row["count"]))
            for row in rows(self.bundle.directory / "network/bom.csv")
            if row["class"] == "uplink" and (match := re.match(pattern, row["model"]))
        ]
        if not bought:
            return {}, set()

        links, bridged = {}, set()
        for leaf in (switch for switch in self.switches if tier(switch) == "leaf"):
            settings = documents(self.bundle.text(f"network/switches/{leaf}.nvue.yaml"))[0][0]["set"]
            ports = [port for port in settings["interface"].values() if port.get("type") == "swp"]
            if count := sum(port.get("description") == "site" for port in ports):
                links[leaf] = count
                if "router" not in settings:
                    bridged.add(leaf)

        ((gbps, count),) = bought
        assert count == sum(links.values()), f"bom.csv has {count} uplinks, and the switch files have {links}"
        return {leaf: gbps * count for leaf, count in links.items()}, bridged

    def edges(self):
        return [(cable.a, cable.b) for cable in self.trunks] + [(leaf, SITE) for leaf in self.bridged_to_site]

    def rate(self, switch, peer_tier):
        cables = self.host_cables + self.trunks
        ends = [(cable.a, cable.b, cable.gbps) for cable in cables] + [
            (cable.b, cable.a, cable.gbps) for cable in cables
        ]
        return sum(gbps for near, far, gbps in ends if near == switch and tier(far) == peer_tier)

    def worst_ratio(self, own_tier, below, above):
        rates = [(self.rate(name, below), self.rate(name, above)) for name in self.switches if tier(name) == own_tier]
        return max((down / up for down, up in rates if up), default=None)

    def ratio(self):
        if self.has_spines:
            return self.worst_ratio("leaf", "host", "spine")

        crossing, spares = self.crossing_cables()
        loads = collections.defaultdict(Fraction)
        for cable in crossing:
            loads[cable.b] += cable.gbps

        # Spares fill one leaf, so only the load of the lighter leaf can cross.
        pick = min if spares else max
        ratios = [pick(loads[cable.a], loads[cable.b]) / self.rate(cable.a, "leaf") for cable in self.peer_links()]
        worst = max(ratios, default=0)
        is_local = len(crossing) < len(self.host_cables) and worst <= 1
        return worst if ratios and not is_local else None

    def peer_links(self):
        return [cable for cable in self.trunks if {cable.a, cable.b} <= {cable.b for cable in self.host_cables}]

    def crossing_cables(self):
        """Returns the host cables that depend on the links between two leaves, and those that carry nothing."""
        pairs = [{cable.a, cable.b} for cable in self.peer_links()]
        crossing, spares = set(self.host_cables), set()
        for host, cables in self.cables_of.items():
            if len(cables) == 1 or self.reported["kind"] == "infiniband":
                continue

            addressed = self.addressed(host)
            groups = addressed + self.rdma_devices(host)
            for group in groups:
                if any(pair <= {cable.b for cable in group} for pair in pairs):
                    crossing -= group

            # On a RoCE fabric, each port of a host without GPUs is a rail, as on InfiniBand.
            if addressed and (self.reported["kind"] == "ethernet" or host in self.bundle.gpu_hosts):
                spares |= cables.difference(*groups)
        return crossing - spares, spares

    def limit(self):
        if match := re.search(r"oversubscription = (\d+):(\d+)", self.declaration):
            return Fraction(int(match[1]), int(match[2]))
        return 1 if self.has_spines else math.inf

    def addressed(self, host):
        """Returns the cables below each of the host's addresses."""
        interfaces = [row["interface"] for row in self.bundle.addresses if row["device"] == host]
        groups = [self.bundle.cables_below(host, interface) for interface in interfaces]
        return [group for group in groups if group <= self.cables_of[host]]

    def rdma_devices(self, host):
        """Returns the cables of each RDMA device that pods use."""
        if self.reported["kind"] == "ethernet" or host not in self.bundle.gpu_hosts:
            return []

        bonds = [self.bundle.cables_below(host, bond) for bond in self.bundle.netplans[host].get("bonds", {})]
        is_balanced = "plane_balancing = hardware" in self.declaration

        devices = collections.defaultdict(set)
        for cable in (cable for cable in self.cables_of[host] if cable.a_port.startswith("rail")):
            # The suffix of a port such as rail0/0p1 is the plane.
            balanced = re.sub(r"p\d+$", "", cable.a_port)
            devices[next((bond for bond in bonds if cable in bond), balanced if is_balanced else cable)].add(cable)
        return list(devices.values())

    def reachable_without(self, switch):
        """Returns the switches in the largest remaining part of each tree, once for each part that can be the largest.

        A part can have the most hosts or the most host cables.
        """
        edges = self.edges()
        nodes = self.switches | {SITE}
        tree = next(part for part in parts(nodes, edges) if switch in part)

        remaining = parts(tree - {switch}, edges) or [frozenset()]
        attached = {part: [cable.a for cable in self.host_cables if cable.b in part] for part in remaining}
        most_cables = max(map(len, attached.values()))
        most_hosts = max(len(set(hosts)) for hosts in attached.values())

        largest = [
            part for part, hosts in attached.items() if len(hosts) == most_cables or len(set(hosts)) == most_hosts
        ]
        return [(nodes - tree) | part for part in largest]


def reported_ratio(pair):
    return pair and Fraction(str(pair[0])) / Fraction(str(pair[1]))


def readme_ratio(fabric, exact):
    """Returns the exact ratio if the README has its value with two decimals."""
    fabrics = fabric.bundle.text("network/README.md").split("\n## ")[0]
    table = [line.split("|") for line in fabrics.splitlines() if line.startswith("|")]
    column = [cell.strip() for cell in table[0]].index("Oversubscription")
    cell = next(row[column] for row in table if row[1].strip().startswith(f"[{fabric.name}]"))

    match = re.search(r"([\d.]+):([\d.]+)", cell)
    ratio = reported_ratio(match and match.groups())
    is_rounded = ratio and exact and "." in match[0] and abs(ratio - exact) <= Fraction(1, 200)
    return exact if is_rounded else ratio


def check_ratios(report, fabric):
    if fabric.reported.get("blocked_links"):
        report.notes["ratios not checked, because spanning tree blocks links"] += 1
        return

    ratio = fabric.ratio()
    # The format of plan.json requires the field, so a fabric without a ratio has 1:1 there.
    in_plan = Fraction(1) if ratio is None else ratio
    report.equal("ratio", fabric.name, reported_ratio(fabric.reported.get("oversubscription")), in_plan)
    report.equal("ratio in README.md", fabric.name, readme_ratio(fabric, ratio), ratio)

    taper = fabric.worst_ratio("spine", "leaf", "core")
    if taper or fabric.reported.get("taper"):
        report.equal("taper", fabric.name, reported_ratio(fabric.reported.get("taper")), taper)

    if ratio and ratio > fabric.limit():
        messages = [item["message"] for item in fabric.bundle.diagnostics if item["code"] == "AIC0503"]
        is_reported = any(f"`{fabric.name}`" in message for message in messages)
        report.check("AIC0503", is_reported, f"{fabric.name}: no diagnostic, although {ratio} exceeds {fabric.limit()}")


def hosts_losing(needs, reachable):
    """Counts the hosts that need a group of cables of which none leads to a reachable switch."""
    return sum(any(all(cable.b not in reachable for cable in group) for group in groups) for groups in needs)


def span(counts, total):
    """Returns the possible totals over all switches, if each switch has several possible counts."""
    return range(total(map(min, counts)), total(map(max, counts)) + 1)


def check_failures(report, fabric):
    connections = [[cables, *fabric.addressed(host)] for host, cables in fabric.cables_of.items()]
    devices = [fabric.rdma_devices(host) for host in fabric.cables_of]
    losses = {loss["tier"]: loss for loss in fabric.reported.get("loss_of_a_switch", [])}

    for name in sorted({tier(switch) for switch in fabric.switches}):
        outcomes = [fabric.reachable_without(switch) for switch in fabric.switches if tier(switch) == name]
        cut_off = [[hosts_losing(connections, reachable) for reachable in ties] for ties in outcomes]
        without_rail = [[hosts_losing(devices, reachable) for reachable in ties] for ties in outcomes]
        is_single_point = [[count > 0 for count in ties] for ties in cut_off]

        subject, loss = f"{fabric.name}, {name}", losses.get(name, {})
        report.equal("hosts_cut_off", subject, loss.get("hosts_cut_off"), *span(cut_off, max))
        report.equal("switches_that_cut_off", subject, loss.get("switches_that_cut_off"), *span(is_single_point, sum))
        if any(devices) or "hosts_losing_rail" in loss:
            accepted = [count or None for count in span(without_rail, max)]
            report.equal("hosts_losing_rail", subject, loss.get("hosts_losing_rail"), *accepted)


def max_flow(edges, source, sink):
    """Edmonds–Karp, for directed edges with a capacity."""
    free = collections.defaultdict(lambda: collections.defaultdict(int))
    for a, b, capacity in edges:
        free[a][b] += capacity

    total = 0
    while True:
        paths, queue = {source: []}, [source]
        for node in queue:
            for peer, capacity in free[node].items():
                if capacity > 0 and peer not in paths:
                    paths[peer] = [*paths[node], (node, peer)]
                    queue.append(peer)
        if sink not in paths:
            return total

        flow = min(free[a][b] for a, b in paths[sink])
        for a, b in paths[sink]:
            free[a][b] -= flow
            free[b][a] += flow
        total += flow


def storage_flow(fabric, clients, per_client, servers):
    """Returns the bytes per second between the clients and the servers, or the site if there are no servers."""
    links = [(cable.a, cable.b, cable.gbps) for cable in fabric.trunks]
    links += [(leaf, SITE, fabric.uplinks[leaf]) for leaf in (fabric.bridged_to_site if servers else fabric.uplinks)]
    links += [(b, a, gbps) for a, b, gbps in links]

    links += [(host, cable.b, cable.gbps) for host in clients for cable in set().union(*fabric.addressed(host))]
    links += [(cable.b, host, cable.gbps) for host in servers for cable in set().union(*fabric.addressed(host))]

    edges = [(a, b, int(gbps * BYTES_PER_GBIT)) for a, b, gbps in links]
    edges += [("clients", host, per_client) for host in clients]
    edges += [(end, "storage", math.inf) for end in servers or [SITE]]
    return max_flow(edges, "clients", "storage")


def storage_bound(bundle, fabric):
    """Returns the name of the check, and the highest possible rate from the workload's pool to the only storage."""
    clients = sorted(bundle.gpu_hosts)
    (storage,) = bundle.plan["storage"]

    if storage["kind"] == "nfs":
        (nfs,) = [item for item in bundle.objects("StorageClass") if item["metadata"]["name"] == storage["name"]]
        match = re.search(r"nconnect=(\d+)", ",".join(nfs.get("mountOptions", [])))
        per_client = NFS_CONNECTION * (int(match[1]) if match else 1)

        servers = [row["device"] for row in bundle.addresses if row["address"] == nfs["parameters"]["server"]]
        name = "rate of NFS on a host" if servers else "rate of external NFS"
        return name, storage_flow(fabric, clients, per_client, servers)

    servers = sorted({host for disks in storage["disks"] for host in disks["hosts"]})
    return "rate of CephFS", storage_flow(fabric, clients, math.inf, servers)


def check_storage(report, bundle, fabrics):
    (fabric,) = [fabric for fabric in fabrics if fabric.addressed(min(bundle.gpu_hosts))]
    name, bound = storage_bound(bundle, fabric)
    possible = f"at most {bound / 10**9:g}GB/s are possible"

    (path,) = [path for volume in bundle.plan["volumes"] for path in volume["paths"]]
    for direction in ("read", "write"):
        if (rate := path[f"{direction}_bytes_per_s"]) is None:
            report.notes["storage rates not checked, because aic reports none"] += 1
        else:
            limit = path[f"{direction}_limit"]
            report.check(
                name, rate <= bound, f"aic reports a {direction} rate of {rate / 10**9:g}GB/s ({limit}), {possible}"
            )

    for number, unit in re.findall(r"([\d.]+) ?([MGT]B/s)[^|\n]*bottleneck", bundle.text("storage/plan.md")):
        rounding = Fraction(1, 2 * 10 ** len(number.partition(".")[2]))
        is_possible = (Fraction(number) - rounding) * UNITS[unit] <= bound
        report.check("rate in plan.md", is_possible, f"aic reports {number}{unit}, {possible}")


def check_bundle(report, bundle):
    fabrics = [Fabric(bundle, reported) for reported in bundle.plan["fabrics"]]
    for fabric in fabrics:
        check_ratios(report, fabric)
        check_failures(report, fabric)

    if bundle.plan["volumes"]:
        check_storage(report, bundle, fabrics)


def check_growth(report, before, after, recabled):
    """`aic replan` may move the cables between the switches of the recabled fabrics, but no cable of a host."""
    locked = {cable for cable in before.cables if cable.fabric not in recabled or tier(cable.a) == "host"}
    lost = sorted(locked - set(after.cables), key=str)
    report.check("locked cables", not lost, f"{len(lost)} cables have changed, such as {lost[:1]}")

    report.notes["designs grew under a lock"] += 1
    report.notes["of these needed `aic replan`"] += bool(recabled)


def aic(directory, *arguments):
    """Returns the diagnostics. AIC0503 is a warning, so that an oversubscribed design still has a bundle."""
    command = [os.environ["AIC"], *arguments, "--warn", "AIC0503", "--format", "json"]
    result = subprocess.run(command, cwd=directory, text=True, capture_output=True, check=False)
    assert result.returncode in (0, 1), f"aic {arguments[0]} exits with {result.returncode}: {result.stderr}"

    diagnostics = json.loads(result.stdout)["diagnostics"] if arguments[0] == "build" else []
    errors = [item for item in diagnostics if item["severity"] == "error"]
    assert not any(re.match("AIC0[012]", item["code"]) for item in errors), f"the design is malformed: {errors}"
    if result.returncode:
        raise Refused(errors)
    return diagnostics


def build(directory, design, output):
    (directory / "cluster.aic").write_text(design)
    return Bundle(design, directory / output, aic(directory, "build", "-o", output))


def build_grown(directory, design):
    """Returns the bundle, and the fabrics in which aic reports that cables move."""
    aic(directory, "lock")
    try:
        return build(directory, design, "grown"), set()
    except Refused as refusal:
        messages = [item["message"] for item in refusal.args[0] if item["code"] == "AIC1701"]
        recabled = {name for text in messages if "cable" in text for name in re.findall(r"fabric `(\w+)`", text)}
        if not recabled:
            raise

    aic(directory, "replan", *(f"fabric.{name}" for name in sorted(recabled)))
    return build(directory, design, "grown"), recabled


def check_design(report, name, design, grown=None):
    with tempfile.TemporaryDirectory() as scratch:
        first = build(Path(scratch), design, "first")
        second, recabled = build_grown(Path(scratch), grown) if grown else (None, None)

        report.design = name
        check_bundle(report, first)
        if second:
            report.design = f"{name}, grown"
            check_bundle(report, second)
            check_growth(report, first, second, recabled)


def check_seeded_designs(report):
    built, refusals = 0, collections.Counter()
    for seed in range(2 * DESIGNS):
        try:
            check_design(report, f"seed {seed}", *figure_designs.stages(seed))
        except Refused as refusal:
            refusals[min((item["code"] for item in refusal.args[0]), default="no diagnostic")] += 1
        else:
            built += 1
        if built == DESIGNS:
            break

    print(f"{built} designs built, {refusals.total()} draws refused: {dict(sorted(refusals.items()))}")
    return built == DESIGNS and all(report.compared[name] for name in CHECKS)


def main(arguments):
    if arguments[:1] == ["--show"]:
        print("\n// After growth\n\n".join(figure_designs.stages(int(arguments[1]))), end="")
        return 0

    report = Report()
    for name in arguments:
        stages = figure_designs.stages(int(name)) if name.isdigit() else [Path(name).read_text()]
        check_design(report, name, *stages)
    is_complete = bool(arguments) or check_seeded_designs(report)

    for name in CHECKS:
        print(f"{name}: {report.compared[name]} compared, {report.failed[name]} failed")
    for note, count in report.notes.items():
        print(count, note)
    if not is_complete:
        print(f"FAIL: fewer than {DESIGNS} designs built, or a check compared nothing")

    return int(bool(report.failed) or not is_complete)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
