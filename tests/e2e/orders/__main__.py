"""Checks that the lists of seeded designs can be ordered and cabled. The arguments are seeds."""

import os
import shutil
import sys
import tempfile
from collections import Counter
from itertools import islice
from pathlib import Path

import checks
import designs

from kit.bundle import json_report
from kit.runner import aic

LISTS = "network/cables.csv,network/bom.csv,network/ports.csv"
NO_KNOWN_PART = "AIC0412"


class RefusedError(Exception):
    """A diagnostic says that the design cannot be cabled as it is."""


def build(design, directory, lists=None):
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "cluster.aic").write_text(design.text(lists))
    report = json_report("-C", directory, "build", "-o", "out", "--only", LISTS)

    diagnostics = report["diagnostics"]
    for diagnostic in diagnostics:
        replaces_splitters = "installed splitter" in diagnostic["message"]
        if diagnostic["severity"] == "error" or diagnostic["code"] == NO_KNOWN_PART or replaces_splitters:
            raise RefusedError(f"{diagnostic['code']} {diagnostic['message']}")
    return checks.Order(design, directory / "out/network", [diagnostic["message"] for diagnostic in diagnostics])


def judge(seed, directory, counts):
    """Yields the name and the faults of each check."""
    design = designs.make(seed)
    new = build(design, directory / "new")
    counts.update({"built": 1, "links": len(new.links)})
    yield from ((f"new {check.__name__}", check(new)) for check in checks.ALL)

    aic("-C", directory / "new", "export", "p2p", "-o", directory / "listed/p2p")
    try:
        listed = build(design, directory / "listed", "p2p")
    except RefusedError as error:
        yield "round trip", [error]
    else:
        yield "round trip", checks.round_trip(new, listed)
        yield "listed totals", checks.totals(listed)

    shutil.copytree(directory / "new", directory / "grown")
    aic("-C", directory / "grown", "lock")
    design.racks += 1 + seed % 2
    grown = build(design, directory / "grown")
    counts["grown"] += 1
    yield from ((f"grown {check.__name__}", check(grown)) for check in checks.ALL)
    yield "growth", checks.growth(new, grown)


def main(root):
    counts, failed = Counter(), set()
    wanted = len(sys.argv[1:]) or int(os.environ.get("COUNT", "100"))
    for seed in map(int, sys.argv[1:] or range(150)):
        try:
            for name, faults in judge(seed, root / str(seed), counts):
                for fault in islice(faults, 1):
                    print(f"seed {seed}: {name}: {fault}", flush=True)
                    failed.add(seed)
        except RefusedError as error:
            print(f"seed {seed}: refused: {error}")

        if counts["built"] == wanted:
            break

    print(f"{counts['built']} designs with {counts['links']} links, {counts['grown']} grown, {len(failed)} failed")
    return bool(failed) or counts["built"] < wanted or counts["grown"] < wanted // 2


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(main(Path(os.environ.get("KEEP", scratch)).resolve()))
