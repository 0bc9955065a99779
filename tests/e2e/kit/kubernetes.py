"""Reads Kubernetes objects as Kubernetes does, without an API server."""

import re
from collections.abc import Iterable, Iterator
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


def selects(selector: Json, labels: dict[str, str]) -> bool:
    """Whether a label selector matches. An empty selector matches everything."""

    def matches(term: Json) -> bool:
        is_listed, exists = labels.get(term["key"]) in term.get("values", []), term["key"] in labels
        return {"In": is_listed, "NotIn": not is_listed, "Exists": exists, "DoesNotExist": not exists}[term["operator"]]

    has_labels = selector.get("matchLabels", {}).items() <= labels.items()
    return has_labels and all(map(matches, selector.get("matchExpressions", [])))


def group_of(item: Json) -> str:
    """The API group, which is empty for the core group."""
    return item["apiVersion"].rpartition("/")[0]


def templates(value: Any) -> Iterator[Json]:
    """Every pod or pod template, in an object of any kind."""
    if isinstance(value, dict) and isinstance(value.get("spec"), dict) and "containers" in value["spec"]:
        yield value
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from templates(child)


def pod_specs(value: Any) -> list[Json]:
    """Every mapping with a list of containers, even if its key is not `spec`."""
    # In the schema of a CRD, `containers` is a mapping.
    if isinstance(value, dict) and isinstance(value.get("containers"), list):
        return [value]
    children = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    return [spec for child in children for spec in pod_specs(child)]


def cpu_numbers(cpu_list: str) -> list[int]:
    """The CPUs of a list such as `0-3,8`, which can be empty."""
    ranges = [part.split("-") for part in cpu_list.split(",") if part]
    return [cpu for ends in ranges for cpu in range(int(ends[0]), int(ends[-1]) + 1)]
