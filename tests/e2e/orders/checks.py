"""Judges a cable list and a parts list. Each check yields its faults."""

import csv
import re
from collections import Counter, defaultdict
from dataclasses import dataclass

import library

from kit.runner import REPOSITORY

# The most Gb/s of each form factor, and the smaller plugs that its cage accepts.
FORMS = {
    "rj45": (10, []),
    "sfp28": (25, []),
    "qsfp28": (100, []),
    "qsfp56": (200, ["qsfp28"]),
    "qsfp112": (400, ["qsfp56", "qsfp28"]),
    "qsfp_dd": (400, ["qsfp56", "qsfp28"]),
    "osfp": (1600, []),
}
MODULE = re.compile(
    r"(?:(?P<top>finned|flat-top) )?(?P<form>[A-Z][\w+-]+); (?P<standard>[^;]+); (?P<links>\d+) . (?P<gbps>\d+)G[^;]*; "
    r"(?P<reach>\d+) m; (?P<connectors>\d+) . (?P<fibre>\S+) (?P<connector>[^; ]+)"
)


def read(path):
    with open(path, newline="") as file:
        return list(csv.DictReader(file))


MEDIA = read(REPOSITORY / "src/plan/topology/links/media.csv")


@dataclass(frozen=True)
class End:
    device: str
    name: str
    side: str
    cage: library.Cage


class Order:
    def __init__(self, design, directory, messages):
        self.design, self.messages = design, messages
        self.links, self.parts = read(directory / "cables.csv"), read(directory / "bom.csv")
        self.switches = {port["device"]: port["model"] for port in read(directory / "ports.csv")}
        self.specifications = {(part["model"], part["side"]): part["specification"] for part in self.parts}

        self.cables, self.cages, self.optics = defaultdict(list), defaultdict(list), defaultdict(list)
        for link in self.links:
            link["ends"] = [self.end(link, "a"), self.end(link, "b")]
            self.cables[link["item"]].append(link)
            for end, optic in zip(link["ends"], [link["a_optic"], link["b_optic"]], strict=True):
                self.cages[end].append(link)
                if optic not in ("", "shared"):
                    self.optics[end] += optic.split(" + ")

    def end(self, link, letter):
        device, port, panel = (link[f"{letter}_{column}"] for column in ["device", "port", "panel_port"])
        if panel:
            cages = library.switch_cages(self.switches[device])
            return End(device, panel, "switch", cages[int(panel) - (cages[0].vendor != "juniper")])
        # The management port of a DPU is not one of its network cages.
        if device in self.switches or port.endswith("_bmc"):
            return End(device, port, "host", library.Cage(None, ("rj45",), 1))
        if port.startswith("OSFP"):
            return End(device, port[:5], "host", library.chassis_cage(self.design.system, port[:5].lower()))

        name = re.match("[a-z]+", port)[0]
        nics = {"lan": self.design.head_nic} if device.endswith("head") else self.design.nics
        nic = nics.get(name) or library.system_nic(self.design.system, name)
        without_plane = re.match(r"[a-z]+\d*(/\d+)?", port)[0]
        return End(device, without_plane, "host", library.port_cage(nic))

    def reports(self, link, *words):
        """Whether a diagnostic about the link's fabric has all these words."""
        return any(all(word in text for word in [f"`{link['fabric']}`", *words]) for text in self.messages)

    def module(self, end):
        """Returns the specification of the transceiver in a cage, for the rate of its links."""
        text = " ".join(self.specifications.get((optic, end.side), "") for optic in self.optics[end])
        return next((use for use in MODULE.finditer(text) if use["gbps"] == self.cages[end][0]["speed_gbps"]), None)


def totals(order):
    """Counts labels and occupied cages, without the column `item_count`."""
    counted = Counter()
    for item, links in order.cables.items():
        module = order.module(links[0]["ends"][1])
        count = max(1, int(module["connectors"]) // int(module["links"])) if module else 1
        counted[links[0]["item_model"], links[0]["item_length_m"]] += count
        if sum(int(link["item_count"]) for link in links) != count:
            yield f"the item_count of {item} is not {count}"

    for end, links in order.cages.items():
        counted.update((optic, end.side) for optic in order.optics[end])
        modules = [optic for optic in order.optics[end] if "adapter" not in optic]
        if len(modules) != (links[0]["medium"] == "fibre"):
            yield f"{end.device} {end.name} has {len(modules)} transceivers for {links[0]['medium']}"

    ordered = Counter()
    for part in order.parts:
        if part["class"] in ("cable", "transceiver"):
            ordered[part["model"], part["length_m"] or part["side"]] += int(part["count"])
    if counted != ordered:
        yield f"not ordered: {dict(counted - ordered)}; not used: {dict(ordered - counted)}"


def fits(order, form, end):
    gbps = sum(float(link["speed_gbps"]) for link in order.cages[end])
    if any("adapter" in optic for optic in order.optics[end]):
        return form == "sfp28" and gbps <= FORMS[form][0] and end.cage.forms[0].startswith("qsfp")

    is_accepted = any(form in [own, *FORMS[own][1]] for own in end.cage.forms)
    return is_accepted and gbps <= min(FORMS[form][0], end.cage.gbps)


def cages(order):
    for end, links in order.cages.items():
        place, items = f"{end.device} {end.name}", {link["item"] for link in links}
        if any(link["medium"] != "fibre" for link in links):
            if len(items) > 1:
                yield f"{place} holds several plugs: {sorted(items)}"
            continue

        module = order.module(end)
        if not module:
            yield f"{place} has no complete specification: {order.optics[end]}"
            continue

        form = module["form"].lower().replace("-", "_")
        if not fits(order, form, end) or len(links) > int(module["links"]):
            yield f"{module[0]} does not fit {place}"
        if form == "osfp" and (module["top"] == "finned") != (end.side == "switch"):
            yield f"{place} has a {module['top']} module"
        if len(items) > int(module["connectors"]):
            yield f"{len(items)} fibres end in {place}: {module[0]}"


def fibres(order):
    for link in order.links:
        modules = [order.module(end) for end in link["ends"]]
        if link["medium"] != "fibre" or not all(modules):
            continue

        cable = order.specifications[link["item_model"], ""]
        if modules[0]["standard"] != modules[1]["standard"]:
            yield f"{link['item']} joins {modules[0][0]} and {modules[1][0]}"
        for end, module in zip(link["ends"], modules, strict=True):
            reach = library.number(library.product(order.optics[end][0]), "reach", int(module["reach"]))
            if float(link["item_length_m"]) > reach:
                yield f"{link['item']} is too long for {module[0]}"
            if module["fibre"] not in cable or module["connector"] not in cable:
                yield f"{link['item']} ({cable}) does not plug into {module[0]}"


def assemblies(order):
    for link in order.links:
        if link["medium"] == "fibre":
            continue

        cable = order.specifications[link["item_model"], ""]
        plugs = re.findall(r"[oq]?sfp\w*", cable.lower().replace("-", "_"))[:2]
        plugs = ["rj45"] * 2 if link["medium"] == "copper" else plugs[::-1]
        if len(plugs) != 2 or not all(fits(order, *pair) for pair in zip(plugs, link["ends"], strict=True)):
            yield f"{link['item']} ({cable}) does not fit its cages"

        reach = max(int(row["reach_m"]) for row in MEDIA if row["medium"] == link["medium"])
        if float(link["item_length_m"]) > library.number(library.product(link["item_model"]), "reach", reach):
            yield f"{link['item']} ({cable}) cannot be {link['item_length_m']} m long"


def splitters(order):
    if len({link["label"] for link in order.links}) != len(order.cables):
        yield "labels and items differ in number"

    for item, links in order.cables.items():
        if len({(link["label"], link["item_model"], link["ends"][1]) for link in links}) > 1:
            yield f"{item} has several labels, models or trunks"
        if len({link[column] for link in links for column in ["length_m", "item_length_m"]}) > 1:
            yield f"{item} has several lengths"

        rows, columns = zip(*(order.design.position(link["a_rack"]) for link in links), strict=True)
        is_reported = order.reports(links[0], "splitter", "adjacent")
        if (len(set(rows)) > 1 or max(columns) - min(columns) > 1) and not is_reported:
            yield f"{item} ({links[0]['medium']}) branches to {sorted({link['a_rack'] for link in links})}"


def vendors(order):
    for end, links in order.cages.items():
        for model in [*order.optics[end], *(link["item_model"] for link in links)]:
            if library.field(library.product(model), "vendor") not in (None, end.cage.vendor):
                yield f"{model} is plugged into a device of {end.cage.vendor}"

    for part in order.parts:
        if part["part"] not in ("", library.field(library.product(part["base"] or part["model"]), "part")):
            yield f"{part['model']} has the part number {part['part']}"
        if re.search("unknown cage|no known part", part["model"] + part["specification"]):
            yield f"{part['model']} cannot be quoted"


def power(order):
    for part in order.parts:
        if part["class"] in ("system", "switch") and not int(part["max_power_w"] or 0):
            yield f"{part['model']} draws no power"


ALL = [totals, cages, fibres, assemblies, splitters, vendors, power]


def connections(order):
    columns = ["a_device", "a_port", "b_device", "b_port", "speed_gbps"]
    return {tuple(link[column] for column in columns): link for link in order.links}


def growth(before, after):
    links = connections(after)
    for key, old in connections(before).items():
        if key not in links:
            yield f"{old['label']} has moved"
            continue

        # A diagnostic announces the parts that distant racks replace.
        is_reported = after.reports(old, "installed", "transceiver")
        for column in ["label", "item", "item_length_m"] + ([] if is_reported else ["item_model"]):
            if old[column] != links[key][column]:
                yield f"the {column} of the installed {old['label']} changes from {old[column]} to {links[key][column]}"


def round_trip(planned, listed):
    for key in sorted(connections(planned).keys() ^ connections(listed).keys()):
        yield f"only one list has {key}"
