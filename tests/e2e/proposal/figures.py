"""Confirms every figure of seeded proposals from plan.json, bom.csv, `aic capacity` and the prices."""

import os
import random
import re
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from decimal import ROUND_CEILING, ROUND_HALF_UP, Decimal
from pathlib import Path

import projects
from page import Node
from projects import Outputs, Prices, Row

from kit.runner import aic

GROUPS = ["GPU hosts", "Other hosts", "Switches", "Cables", "Transceivers", "Racks and uplinks"]

# The kinds of single points of failure in plan.json that refute each row.
FAILURES = {
    "Any one host": {"host", "machine"},
    "Any one cable": {"cable"},
    "Any one switch": {"switch"},
    "Any one power feed": {"feed"},
    "Any one rack": {"host", "machine", "rack"},
}


def rounded(value: Decimal, places: int) -> Decimal:
    return value.quantize(Decimal(10) ** -places, ROUND_HALF_UP)


def three_digits(value: Decimal) -> int:
    step = Decimal(10) ** max(0, value.adjusted() - 2)
    return int(rounded(value / step, 0) * step)


def kilowatts(watts: int | Decimal) -> str:
    return f"{rounded(Decimal(watts) / 1000, 1)} kW"


def size(count: int) -> str:
    value = next(Decimal(count) / 10**digits for digits in (15, 12, 9) if count >= 10**digits)
    return str(rounded(value, 1 if value < 10 else 0))


def group(row: Row) -> str:
    if row["class"] == "system":
        return "GPU hosts" if row["gpus"] else "Other hosts"
    return {"switch": "Switches", "cable": "Cables", "transceiver": "Transceivers"}.get(row["class"], GROUPS[-1])


def count(rows: list[Row]) -> int:
    return sum(int(row["count"]) for row in rows)


@dataclass
class Option:
    """The figures that the page must show for one site."""

    of: Outputs
    prices: Prices | None
    limits: dict[str, int]

    def rows(self, *classes: str) -> list[Row]:
        return [row for row in self.of.bom if row["class"] in classes]

    def counts(self) -> dict[str, int]:
        return {
            "GPUs": count(self.rows("gpu")),
            "GPU hosts": count([row for row in self.rows("system") if row["gpus"]]),
            "All hosts": len(self.of.plan["hosts"]),
            "Racks": count(self.rows("rack")),
            "Switches": count(self.rows("switch")),
            "Cables": count(self.rows("cable")),
            "Transceivers": count(self.rows("transceiver")),
        }

    def watts(self) -> int:
        return sum(int(row["count"]) * int(row["max_power_w"]) for row in self.rows("system", "switch"))

    def has_estimated_power(self) -> bool:
        return any(row["power_basis"] == "estimated" for row in self.of.bom)

    def power(self) -> str:
        return "≈ " * self.has_estimated_power() + kilowatts(self.watts())

    def speed(self) -> dict:
        (speed,) = self.of.capacity["training"] + self.of.capacity["serving"]
        return speed

    def rates(self) -> list[int]:
        """The estimate, and the two ends of its range."""
        speed = self.speed()
        tokens, seconds = Decimal(speed["tokens_per_second"]), speed.get("step_s") or speed["time_per_token_s"]
        fast, slow = (tokens * Decimal(f"{seconds / end:.9f}") for end in speed["range_s"])
        return [three_digits(rate) for rate in (tokens, slow, fast)]

    def rate(self) -> str:
        return "≈ {} range {} to {}".format(*self.rates())

    def rate_title(self) -> str:
        return f"{'Training' if self.of.capacity['training'] else 'Serving'} {self.speed()['name']}"

    def requirements(self) -> dict[str, str]:
        def compared(value: Decimal | int, shown: object, relation: str, limit: int) -> str:
            is_met = value <= limit if relation == "at most" else value >= limit
            return f"{'✓' if is_met else '✕'} {shown} {relation} {limit}"

        gpus = self.counts()["GPUs"]
        found = {"Enough GPUs": compared(gpus, gpus, "at least", self.limits["gpus"])}
        if self.of.capacity["serving"]:
            # An assertion reads the time rounded up to 0.1 ms.
            time = (Decimal(str(self.speed()["time_per_token_s"])) * 1000).quantize(Decimal("0.1"), ROUND_CEILING)
            return found | {"Speed": compared(time, f"≈ {time}", "at most", self.limits["ms"])}

        read = Decimal(self.of.plan["storage"][0]["read_bytes_per_s"]) / 10**9
        found["Reads"] = compared(read, f"≈ {read}", "at least", self.limits["read"])

        days = Decimal(10**11) / self.speed()["tokens_per_second"] / 86_400 / Decimal("0.85")
        found["Days"] = compared(days, f"≈ {days}", "at most", self.limits["days"])

        known = Decimal(sum(rack["power_w"] for rack in self.of.plan["racks"])) / 1000
        found["Draw"] = compared(known, known, "at most", self.limits["kw"])
        if self.has_estimated_power():
            found["Draw"] = f"? Not checked at most {self.limits['kw']}"
        return found

    def verdicts(self) -> Counter[str]:
        cells = self.requirements().values()
        return Counter([cell[0] for cell in cells] + ["≈" for cell in cells if cell.startswith("✓ ≈")])

    def growth(self) -> dict[str, str]:
        rooms = self.of.capacity["growth"]
        limits = [(room["more_hosts"], room["at_least"]) for room in rooms if room["kind"] != "racks"]
        hosts, at_least = ("Not checked", False) if any(more is None for more, _ in limits) else min(limits)
        racks = [room["more_hosts"] for room in rooms if (room["kind"], room["name"]) == ("racks", "train")]
        return {
            "Without recabling": f"{'at least ' * at_least}{hosts}",
            "Within these racks": f"{'≈ ' * self.has_estimated_power()}{racks[0]}" if racks else "Not checked",
        }

    def storage(self) -> str:
        (store,) = self.of.plan["storage"]
        if store["kind"] == "ceph":
            return f"≈ {size(store['usable_bytes'])} of {size(store['raw_bytes'])}"
        return size(store["usable_bytes"])

    def confirm_failures(self, section: Node, column: int) -> None:
        found = {point["kind"] for point in self.of.plan["single_points_of_failure"]}
        for label, kinds in FAILURES.items():
            answer = section.row(label)[column].text
            assert answer in (["no"] if found & kinds else ["yes", "not checked"]), (label, answer, found)

    def price(self, row: Row) -> Decimal | None:
        return (self.prices or {}).get(projects.key(row))

    def sums(self, title: str | None = None) -> tuple[Decimal, int]:
        """The known cost, and the number of parts without a price."""
        rows = [row for row in self.of.parts if title in (None, group(row))]
        known = sum(((self.price(row) or Decimal(0)) * int(row["count"]) for row in rows), Decimal(0))
        return Decimal(known), count([row for row in rows if self.price(row) is None])

    def cost(self, title: str | None = None) -> str:
        known, unpriced = self.sums(title)
        return f"{'at least ' * bool(unpriced)}{known}"

    def uncertain_servers(self) -> list[Row]:
        return [row for row in self.rows("system") if row["gpus"] and row["power_basis"] != "stated"]


def confirm_percent(bar: Node, name: str, value: Decimal | int, scale: Decimal | int) -> None:
    style = dict(part.split(":") for part in bar.attributes["style"].split(";"))
    assert abs(Decimal(style[name].rstrip("%")) - Decimal(100) * value / (scale or 1)) <= 1, (style, value, scale)


def confirm_summary(summary: Node, options: list[Option]) -> None:
    missed = [option.verdicts()["✕"] for option in options]
    summary.confirm(" ".join(str(number) for number in missed if number))

    letters = "ABCDEF"[: len(options)]
    meeting = [letter for letter, it in zip(letters, options) if it.verdicts()["✓"] == len(it.requirements())]
    verdict = summary.cells[0].text
    assert (list(letters) if verdict.startswith("Every") else re.findall(r"\b[A-F]\b", verdict)) == meeting, verdict

    ranking = summary.text.split(". ")[-1]
    if options[0].prices is None:
        assert "cost" not in ranking, ranking
        return

    known, unpriced = min((option.sums() for option in options), key=lambda sums: (sums[0], -sums[1]))
    cheapest = [letter for letter, option in zip(letters, options) if option.sums()[0] == known]
    assert ("unknown" in ranking) == bool(unpriced), ranking
    assert unpriced or re.findall(r"\b[A-F]\b", ranking) == cheapest, ranking


def confirm_charts(section: Node, options: list[Option]) -> None:
    charts: list[list[tuple[str, Decimal | int, Decimal | int]]] = [
        [(f"≈ {it.rates()[0]}", it.rates()[1], it.rates()[2]) for it in options],
        [(it.power(), 0, it.watts()) for it in options],
    ]
    if options[0].prices is not None:
        charts.append([(it.cost(), 0, it.sums()[0]) for it in options])

    for figure, bars in zip(section.all("figure"), charts, strict=True):
        scale = max(end for _, _, end in bars)
        for node, (text, start, end) in zip(figure.cells[1:], bars, strict=True):
            node.confirm(text)
            confirm_percent(node.all(".bar")[0], "left", start, scale)
            confirm_percent(node.all(".bar")[0], "width", end - start, scale)


def confirm_row(section: Node, label: str, options: list[Option], expected: Callable[[Option], object]) -> None:
    for cell, option in zip(section.row(label), options, strict=True):
        cell.confirm(expected(option))


def shared_rows(option: Option) -> dict[str, str]:
    """The rows that both the comparison and the option's sheet have."""
    return option.growth() | {option.rate_title(): option.rate()}


def confirm_comparison(section: Node, options: list[Option]) -> None:
    section.one("header").confirm(len(options))
    confirm_summary(section.one(".summary"), options)
    confirm_charts(section, options)

    for column, option in enumerate(options):
        for label, expected in option.requirements().items():
            section.row(label)[column].confirm_rounded(expected)

        rows = shared_rows(option) | {"Power at full load": option.power(), "Storage": option.storage()}
        for label, expected in rows.items():
            section.row(label)[column].confirm(expected)
        option.confirm_failures(section, column)

        for label, number in option.counts().items():
            cell = section.row(label)[column]
            cell.confirm(number)
            confirm_percent(cell.one(".bar"), "width", number, max(other.counts()[label] for other in options))


def confirm_basis(section: Node, options: list[Option]) -> None:
    speed = options[0].speed()
    seconds = speed.get("step_s") or speed["time_per_token_s"]
    section.all("dd")[0].confirm(" ".join(f"{seconds / end:.1f}" for end in reversed(speed["range_s"])))

    servers = {row["base"]: int(row["max_power_w"]) for option in options for row in option.uncertain_servers()}
    section.one(".questions").confirm(" ".join(map(kilowatts, servers.values())))
    if options[0].prices is None:
        return

    for column, option in enumerate(options):
        for title in GROUPS:
            section.row(title)[column].confirm(option.cost(title))
    confirm_row(section, "Total", options, Option.cost)
    confirm_row(section, "Parts without a price", options, lambda option: option.sums()[1] or "none")

    unpriced = [option.sums()[1] for option in options if option.sums()[1]]
    if unpriced:
        section.one(".note").confirm(" ".join(map(str, unpriced)))


def confirm_parts(table: Node, option: Option) -> None:
    """Neighbouring rows of bom.csv share a row on the page if they differ only in their length."""
    merged: list[list[Row]] = []
    for row in sorted(option.of.parts, key=lambda row: GROUPS.index(group(row))):
        last = merged[-1][0] if merged else None
        if last and row["length_m"] and (last["model"], option.price(last)) == (row["model"], option.price(row)):
            merged[-1].append(row)
        else:
            merged.append([row])

    lines = table.all("tr")[1:]
    if option.prices is not None:
        lines.pop().confirm(option.cost())

    for line, rows in zip(lines, merged, strict=True):
        row, price = rows[0], option.price(rows[0])
        assert row["model"] in line.text, (row, line.text)

        lengths = sorted({Decimal(it["length_m"]) for it in rows if it["length_m"]})
        ends = " ".join(map(str, sorted({*lengths[:1], *lengths[-1:]})))
        amounts = "" if option.prices is None else "no price" if price is None else f"{price} {price * count(rows)}"
        line.confirm(f"{row['model']} {row['gpus']} {ends} {count(rows)} {amounts}")


def confirm_racks(sheet: Node, option: Option) -> None:
    racks = option.of.plan.get("racks", [])
    labels = sheet.all("text")
    for rack, name, power in zip(racks, labels[::2], labels[1::2], strict=True):
        name.confirm(rack["name"])
        estimate = rack.get("estimated_power_w")
        power.confirm(f"≈ {kilowatts(estimate)}" if estimate else kilowatts(rack["power_w"]))

    if racks:
        drawn, counts = sheet.one("svg"), option.counts()
        expected = [counts["GPU hosts"], counts["All hosts"] - counts["GPU hosts"], counts["Switches"]]
        assert [len(drawn.all(name)) for name in (".gpu", ".host", ".switch")] == expected


def confirm_fine_print(fine: Node, option: Option) -> None:
    expected = list(option.speed()["assumptions"])
    if option.has_estimated_power():
        # Only the racks of plan.json have this lower bound.
        expected.append(kilowatts(sum(rack["power_w"] for rack in option.of.plan["racks"])))
    fine.confirm(" ".join(expected + [kilowatts(int(row["max_power_w"])) for row in option.uncertain_servers()]))


def confirm_sheet(sheet: Node, option: Option) -> None:
    verdicts, counts = option.verdicts(), option.counts()
    others = " ".join(str(verdicts[mark]) for mark in "≈✕?" if verdicts[mark])
    lead = f"{verdicts['✓']} of {len(option.requirements())} {others}"
    sheet.one(".lead").children = [sheet.one(".lead").text.replace("Not checked", "")]
    sheet.one(".lead").confirm(lead)

    tiles = [
        f"{counts['GPUs']} {counts['GPU hosts']} {counts['All hosts']}",
        option.rate(),
        f"{option.power()} {counts['Racks'] or ''}",
        *([option.cost()] if option.prices is not None else []),
    ]
    for tile, expected in zip(sheet.one(".tiles").cells, tiles, strict=True):
        tile.confirm(expected)

    for label, expected in option.requirements().items():
        sheet.row(label)[0].confirm_rounded(expected)
    for label, expected in shared_rows(option).items():
        sheet.row(label)[0].confirm(expected)
    option.confirm_failures(sheet, 0)

    *networks, storage = sheet.one(".columns").cells[1].all("table")[0].all("td")
    storage.confirm(option.storage())
    for cell, fabric in zip(networks, option.of.plan["fabrics"], strict=True):
        rates = sorted({cable["gbps"] for cable in fabric["cables"] if cable["from"] == "host"})
        cell.confirm(" ".join(map(str, rates + [tier["switches"] for tier in fabric["tiers"]])))

    confirm_racks(sheet, option)
    confirm_parts(sheet.one(".parts"), option)
    confirm_fine_print(sheet.one(".fine"), option)


def confirm(body: Node, options: list[Option]) -> None:
    sheets = body.all(".sheet")
    if len(options) > 1:
        options = [next(it for it in options if it.of.site in sheet.one("h1").text.split()) for sheet in sheets]
        confirm_comparison(body.cells[0], options)
        confirm_basis(body.cells[1], options)
    for sheet, option in zip(sheets, options, strict=True):
        confirm_sheet(sheet, option)

    # The templates' parameters, and Llama 3.1 8B.
    is_training = "llama" in body.text
    for demand in body.all(".demand"):
        demand.confirm("8.03 100,000,000,000 15" if is_training else "60 3,000 400")

    version = aic("--version").split()[1]
    for footer in body.all("footer"):
        footer.confirm(version)
    assert not list(body.unconfirmed()), f"no check confirms {list(body.unconfirmed())}"


def seeded(chance: random.Random) -> tuple[str, str, dict[str, str], dict[str, int]]:
    """A design, its assertions, the parameters of its sites, and the limits in the assertions."""
    ranges = {"gpus": (16, 40), "ms": (10, 40), "read": (100, 220), "days": (5, 40), "kw": (50, 110)}
    limits = {name: chance.randint(*bounds) for name, bounds in ranges.items()}
    names = ["first", "second", "third"][: chance.choice([1, 2, 2, 3])]

    if chance.random() < 0.25:
        # Without racks, no other output has the lower bound of an estimated power.
        servers = [server for server in projects.SERVERS if server != "mi300x_xe9680"]
        sites = {name: f"server = {chance.choice(servers)}, model_hosts = {chance.randint(1, 4)}" for name in names}
        assertions = (
            "/// Enough GPUs\nassert sum(gpu.gpus) >= {gpus}\n/// Speed\nassert chat.time_per_token <= {ms}ms\n"
        )
        return projects.template("serving"), assertions.format(**limits), sites, limits

    sites = {
        name: f"server = {chance.choice(projects.SERVERS)}, job_hosts = {chance.randint(2, 5)}, "
        f"spare_hosts = {chance.randint(0, 1)}, gpu_racks = 2, ceph_hosts = {chance.randint(7, 9)}"
        for name in names
    }
    assertions = (
        "/// Enough GPUs\nassert sum(train.gpu.gpus) >= {gpus}\n/// Reads\nassert ceph.read >= {read}GB/s\n"
        "/// Days\nassert days_to_train <= {days}\n/// Draw\nassert sum(train.draw) + sum(infra.draw) <= {kw}kW\n"
    )
    design = projects.template("production").replace("llama_3_1_70b", "llama_3_1_8b")
    return design, assertions.format(**limits), sites, limits


def judge(seed: int) -> list[Option]:
    chance = random.Random(seed)
    design, assertions, sites, limits = seeded(chance)

    # A missed requirement stops `aic build`, so the other outputs come from a copy without assertions.
    design = projects.without_assertions(design)
    reference = projects.write(Path(f"{seed}-reference"), design, sites)
    project = projects.write(Path(str(seed)), design + assertions, sites)
    outputs = [projects.outputs(reference, site) for site in sites]

    missing = 0.2 if seed % 7 == 3 else chance.choice([0, 0, 0.05])
    prices = projects.invent_prices(outputs, chance, missing) if seed % 6 else None
    if prices is not None:
        projects.save_prices(project / "prices.csv", prices)

    result = projects.propose(project, None if prices is None else "prices.csv")
    options = [Option(it, prices, limits) for it in outputs]
    confirm(result.body(), options)
    assert result.code == any(option.verdicts()["✕"] for option in options), result.errors
    return options


def test() -> None:
    seeds = [int(seed) for seed in os.environ.get("SEEDS", "").split()] or list(range(30))
    seen: Counter[str] = Counter()
    failed = []
    for seed in seeds:
        try:
            for option in judge(seed):
                is_bound = option.prices is not None and option.sums()[1] > 0
                seen.update(option.verdicts() + Counter({"options": 1, "lower bounds": int(is_bound)}))
        except AssertionError as error:
            print(f"seed {seed}: {error}", flush=True)
            failed.append(seed)

    print(f"{len(seeds)} projects: {dict(seen)}")
    assert not failed, failed
