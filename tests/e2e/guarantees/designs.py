"""Writes and builds the design for some rows under one setting."""

import tempfile
from pathlib import Path
from string import Template
from typing import NamedTuple

from oracle.bundle import Bundle
from rows import Row
from settings import IMAGES, Setting

from kit.bundle import json_report

HARDWARE = [
    "host head : server_1u",
    "host node[4] : server_2u { gpu = l40s, gpus = 4 }",
    "fabric lan : ethernet { attach = all, existing = true }",
    "network lan { cidr = 10.10.0.0/24 }",
    "control_plane { hosts = head }",
    "pool gpus { hosts = node }",
]
HOST_NETWORK = ', pod { hostNetwork = true, dnsPolicy = "ClusterFirstWithHostNet" }'

# The oracle needs a bundle to confirm a broken promise, or a violation of Pod Security.
LOWERED = ["--warn", "AIC1424", "--warn", "AIC1628"]


class Diagnostic(NamedTuple):
    code: str
    severity: str
    message: str
    declarations: set[str]  # The lines that its labels point at, before substitution.

    def __str__(self) -> str:
        return f"{self.code} {self.message}"


def cluster(rows: list[Row], setting: Setting) -> str:
    fields = [
        'kubernetes = "1.36", dns = 10.10.0.1',
        setting.existing and f"existing = [{setting.existing}]",
        setting.no_extras and "extras = []",
        setting.scheduler and f"scheduler = {setting.scheduler}",
        *(row.cluster for row in rows),
    ]
    return f"cluster lab {{ {', '.join(filter(None, fields))} }}"


def gateway_fields(setting: Setting, address: str) -> str:
    if setting.nginx:
        return ", controller = nginx"
    if setting.existing == "ingress":
        return ', namespace = "edge"'
    return f", addresses = {address}"


def lines(rows: list[Row], setting: Setting) -> list[str]:
    declarations = dict.fromkeys(line for row in rows for line in row.declarations)
    return ["use std", cluster(rows, setting), *HARDWARE, *declarations]


def text(rows: list[Row], setting: Setting) -> str:
    return Template("\n".join(lines(rows, setting)) + "\n").substitute(
        pod=HOST_NETWORK if setting.host_network else "",
        image=f', image = "{IMAGES[setting.image]}"' if setting.image else "",
        metrics="" if setting.no_metrics_storage else ", metrics = true",
        web=gateway_fields(setting, "10.10.0.200"),
        office=gateway_fields(setting, "10.10.0.201"),
    )


def build(rows: list[Row], setting: Setting) -> tuple[Bundle | None, list[Diagnostic]]:
    """Returns the bundle and its warnings, or no bundle and the errors."""
    with tempfile.TemporaryDirectory() as directory:
        design, output = Path(directory, "cluster.aic"), Path(directory, "build")
        design.write_text(text(rows, setting))

        report = json_report("build", design, "-o", output, *LOWERED)
        bundle = None if report["summary"]["errors"] else Bundle(output)

    source = lines(rows, setting)
    diagnostics = []
    for found in report["diagnostics"]:
        labels = [label for label in found["labels"] if label["file"].endswith(design.name)]
        declarations = {source[label["start"]["line"] - 1] for label in labels}
        diagnostics.append(Diagnostic(found["code"], found["severity"], found["message"], declarations))

    return bundle, [found for found in diagnostics if found.severity == ("warning" if bundle else "error")]
