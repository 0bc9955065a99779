"""Reads values from parsed YAML and JSON."""

from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]


def dig(value: Any, *keys: str | int, default: Any = None) -> Any:
    """The nested value at `keys`, or `default` if it is missing or null."""
    for key in keys:
        try:
            value = value[key]
        except (KeyError, IndexError, TypeError):
            return default
    return default if value is None else value


def mappings(value: Any) -> Iterator[Json]:
    """All mappings in the value, at any depth."""
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for child in value:
            yield from mappings(child)
