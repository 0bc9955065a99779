"""Compares the oracle's verdict on each cell with the diagnostics."""

import collections
import os
import re
from typing import NamedTuple

import designs
from designs import Diagnostic
from oracle.bundle import Bundle
from oracle.traffic import HOST_NETWORK
from rows import DESIGNS, Row
from settings import SETTINGS, Setting

BROKEN_GUARANTEE = "AIC1424"
# These warnings describe what a bundle adds. They use the words of promises, but report no broken promise.
ADDITIONS = {"AIC1115", "AIC1423"}
TOPICS = "|".join(row.topic for rows in DESIGNS.values() for row in rows)
PASSING = {"holds", "warned", "refused"}


class Cell(NamedTuple):
    row: str
    verdict: str
    reasons: list[str] | list[Diagnostic]


def is_about(found: Diagnostic, row: Row, topic: str) -> bool:
    has_subject = row.cluster or f"`{row.subject}`" in found.message or found.declarations & {*row.declarations}
    return bool(found.code not in ADDITIONS and has_subject and re.search(topic, found.message))


def judge_refusal(row: Row, errors: list[Diagnostic]) -> Cell:
    """An unrelated error would hide the cell, so an error must name the promise."""
    is_explained = all(is_about(error, row, row.topic) for error in errors)
    return Cell(row.name, "refused" if is_explained else "not built", errors)


def is_bypass_stated(row: Row, bundle: Bundle) -> bool:
    return bool(re.search(rf"The quota can be bypassed in [^.]*`{row.subject}`", bundle.first_page))


def judge_bundle(row: Row, bundle: Bundle, warnings: list[Diagnostic]) -> Cell:
    faults = list(row.oracle(bundle, row.subject))
    reports = [found for found in warnings if is_about(found, row, row.topic)]

    if reports:
        return Cell(row.name, "warned" if faults else "false warning", [*faults, *map(str, reports)])
    if row.name == "quota" and is_bypass_stated(row, bundle):
        # Whoever gets a Role must stay under the quota.
        is_guest = not bundle.all("RoleBinding", row.subject)
        if not faults or is_guest:
            return Cell(row.name, "warned" if faults else "false warning", [*faults, "the first page states a bypass"])
    if faults == [HOST_NETWORK] and any(is_about(found, row, "violates the Pod Security level") for found in warnings):
        return Cell(row.name, "warned", ["the cluster refuses the pod"])
    return Cell(row.name, "silently broken" if faults else "holds", faults)


def judge(rows: list[Row], setting: Setting) -> list[Cell]:
    bundle, diagnostics = designs.build(rows, setting)
    if not bundle and len(rows) > 1:
        return [cell for row in rows for cell in judge([row], setting)]
    if not bundle:
        return [judge_refusal(rows[0], diagnostics)]

    unknown = [
        found for found in diagnostics if found.code == BROKEN_GUARANTEE and not re.search(TOPICS, found.message)
    ]
    assert not unknown, f"no row recognizes these warnings with {setting}: {unknown}"

    return [judge_bundle(row, bundle, diagnostics) for row in rows]


def test(rows: list[Row]) -> None:
    selected = os.environ.get("ONLY", "").split()
    counts = collections.Counter()
    held = set()

    for setting in (setting for setting in SETTINGS if not selected or str(setting) in selected):
        if selected:
            print(designs.text(rows, setting))

        for cell in judge(rows, setting):
            counts[cell.verdict] += 1
            if cell.verdict == "holds":
                held.add(cell.row)
            elif cell.verdict not in PASSING or "VERBOSE" in os.environ:
                print(f"  {cell.verdict}: {cell.row} with {setting}: {'; '.join(map(str, cell.reasons))}", flush=True)

    print(f"  {counts.total()} cells: {dict(counts)}", flush=True)
    assert counts and counts.keys() <= PASSING

    never_held = {row.name for row in rows} - held
    assert selected or not never_held, f"no setting keeps {never_held}"
