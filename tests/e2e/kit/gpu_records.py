"""Reads and writes tests/data/device-results/results.json. The README beside that file describes the format."""

import json
import re

from kit.bundle import planned_nodes
from kit.records import digest
from kit.runner import REPOSITORY

DIRECTORY = "tests/data/device-results"
FILE = REPOSITORY / DIRECTORY / "results.json"
INPUTS = ["clusterpolicy.yaml", "device-plugin-config.yaml", "mig-parted-config.yaml"]
GPU_RESOURCE = re.compile(r"nvidia\.com/(gpu(\.shared)?$|mig-)")


def inputs(bundle):
    paths = [f"kubernetes/gpu/{name}" for name in INPUTS]
    return {path: digest(bundle / path) for path in paths if (bundle / path).exists()}


def read():
    return json.loads(FILE.read_text()) if FILE.exists() else {}


def write(results):
    entries = []
    for name, result in sorted(results.items()):
        nodes = ",\n".join("  " + json.dumps(node, separators=(",", ":")) for node in result["nodes"])
        entries.append(f'"{name}": {{"inputs": {json.dumps(result["inputs"])}, "nodes": [\n{nodes}\n]}}')

    FILE.write_text("{\n" + ",\n".join(entries) + "\n}\n")


def use_record(host, node):
    host["labels"] |= node["labels"]
    # MIG Manager sets this label. A record exists only if it could apply the layout.
    if "nvidia.com/mig.config" in node["given"]:
        host["labels"]["nvidia.com/mig.config.state"] = "success"
    for key in ("capacity", "allocatable"):
        others = {name: amount for name, amount in host[key].items() if not GPU_RESOURCE.match(name)}
        host[key] = others | node["resources"]


def hosts(bundle, example=None):
    """The plan's nodes. For an example, GPU resources and labels are the recorded results of NVIDIA's programs."""
    planned = planned_nodes(bundle)
    if not example:
        return planned

    recorded = {}
    if result := read().get(f"examples/{example}/cluster.aic"):
        assert result["inputs"] == inputs(bundle), "the record is stale; run UPDATE_VERDICTS=1 .ci/e2e devices"
        recorded = {(node["pool"], node["system"]): node for node in result["nodes"]}

    unrecorded = set()
    for host in planned:
        if node := recorded.get((host["pool"], host["system"])):
            use_record(host, node)
        elif any(GPU_RESOURCE.match(name) or name.startswith("amd.com/") for name in host["capacity"]):
            unrecorded.add(host["pool"])

    for pool in sorted(unrecorded):
        print(f"  {example}: pool {pool} has no recorded result, so its GPUs come from the plan", flush=True)
    return planned
