"""Reads Kubernetes objects as Kubernetes does, without an API server."""

import re
from collections.abc import Iterable
from fractions import Fraction
from typing import Any

Json = dict[str, Any]

UNITS = {
    "": 1,
    "m": Fraction(1, 1000),
    **{prefix: 1000**power for power, prefix in enumerate("kMGTP", 1)},
    **{f"{prefix}i": 1024**power for power, prefix in enumerate("KMGTP", 1)},
}


def quantity(value: object) -> Fraction:
    """The exact number that a quantity denotes. YAML gives a quantity without a unit as a number."""
    match = re.fullmatch(r"([\d.]+)(\D*)", str(value))
    assert match and match[2] in UNITS, f"{value} is not a quantity"
    return Fraction(match[1]) * UNITS[match[2]]


def parse_taint(text: str) -> Json:
    """Reads kubectl's form, KEY[=VALUE]:EFFECT."""
    match = re.fullmatch(r"([^=:]+)=?(.*):(\w+)", text)
    assert match, f"{text} is not a taint"
    return {"key": match[1], "value": match[2], "effect": match[3]}


def tolerates(tolerations: list[Json], taints: Iterable[Json]) -> bool:
    """Whether each taint has a toleration. Source: kubernetes.io, "Taints and Tolerations"."""

    def matches(toleration: Json, taint: Json) -> bool:
        # A toleration without a key or an effect applies to every key or effect.
        if any(toleration.get(field) not in (None, taint[field]) for field in ("key", "effect")):
            return False
        # A missing or null value is the empty string, not a wildcard.
        return toleration.get("operator") == "Exists" or toleration.get("value", "") == (taint.get("value") or "")

    return all(any(matches(toleration, taint) for toleration in tolerations) for taint in taints)
