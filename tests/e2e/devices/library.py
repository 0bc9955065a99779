"""Reads the data sheet values of NVIDIA GPUs from the hardware library."""

import functools
import json
import re
from typing import NamedTuple

from kit.runner import EXAMPLES, aic

PROFILE = re.compile(r'mig "(\S+)" +\{ compute = (\d+), memory = (\d+), starts = (\[.*\]), max = (\d+)')


class Profile(NamedTuple):
    """A MIG profile. The unit of `compute`, `memory` and `starts` is a slice."""

    name: str
    compute: int
    memory: int
    starts: list[int]
    max: int


class Gpu(NamedTuple):
    product: str
    device_id: str
    capability: str
    mebibytes: int
    form_factor: str
    profiles: list[Profile]


def mebibytes(fields):
    """NVML reports no memory for a GPU that uses the host's memory."""
    if fields.get("shared_memory") == "true":
        return 0

    number, unit = re.fullmatch(r"([\d.]+)(\w+)", fields.get("usable_memory", fields["memory"])).groups()
    return int(float(number) * {"MiB": 1, "GiB": 1024}[unit])


def parse(body):
    # For a list, the pattern matches the first item.
    fields = dict(re.findall(r'^  (\w+) += \[?"?([^\s"]+)', body, re.MULTILINE))
    if fields["vendor"] != "nvidia":
        return None

    return Gpu(
        product=fields.get("product_label", "Unknown").replace("-", " "),
        device_id=fields.get("pci_id", "10de:0000").removeprefix("10de:"),
        capability=fields["compute_capability"],
        mebibytes=mebibytes(fields),
        form_factor=fields.get("form_factor", ""),
        profiles=[Profile(name, *map(json.loads, numbers)) for name, *numbers in PROFILE.findall(body)],
    )


@functools.cache
def models():
    text = "".join(path.read_text() for path in (EXAMPLES.parent / "stdlib").rglob("*.aic"))
    declarations = re.findall(r"^gpu (\w+) \{\n(.*?)^\}", text, re.MULTILINE | re.DOTALL)
    return {name: gpu for name, body in sorted(declarations) if (gpu := parse(body))}


def gpus_of(design, host):
    """The host's NVIDIA GPUs. The drawing of a host lists its parts, and does not depend on its pool."""
    parts = re.findall(r"<title>\S+ (\w+)</title>", aic("-C", design.parent, "graph", host, design.name))
    return [models()[part] for part in parts if part in models()]
