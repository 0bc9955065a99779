"""Compares the advertised RDMA resources with their record, which `cargo test` also reads."""

import os

from kit.namespaces import check
from kit.runner import REPOSITORY

FILE = REPOSITORY / "tests/data/rail-resources.csv"


def compare(design, installation):
    name = design.relative_to(REPOSITORY)
    advertised = {
        f"{name},{host},{resource},{count}"
        for host, agents in installation.agents.items()
        for resource, count in agents.resources().items()
    }
    header, *lines = FILE.read_text().splitlines()
    recorded = {line for line in lines if line.startswith(f"{name},")}

    if "UPDATE_VERDICTS" in os.environ:
        FILE.write_text("\n".join([header, *sorted((set(lines) - recorded) | advertised)]) + "\n")
        return
    check(advertised == recorded, "the resources match the record, which UPDATE_VERDICTS=1 updates")
