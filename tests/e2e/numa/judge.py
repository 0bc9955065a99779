"""Compares what aic says about a design with what a real kubelet does with its pods."""

from __future__ import annotations

import collections
import json
import pathlib
import random
import re
import subprocess
import tempfile
from typing import NamedTuple

import designs
import node
import yaml
from node import Json, NotChecked

from kit.files import write_line
from kit.kubernetes import pod_specs

AGREEMENTS = ["admitted", "rightly refused", "rightly warned"]
FAILURES = ["silently wrong", "falsely refused", "not checked"]
OUTCOMES = [*AGREEMENTS, "falsely warned", *FAILURES]

# A diagnostic counts under any code if its message names the problem.
SAYS_REJECTED = r"(?i)AIC07(04|09|10)|NUMA|kubelet|\breject|\badmi[st]|memory manager|topology manager"
SAYS_UNPINNED = r"(?i)Guaranteed|Burstable|QoS|^(?=.*(CPU|core)).*(\b(un)?pin|exclusive|shared|fraction)"

# What the operators add to each worker by default: Training Operator 1.9.3 (initcontainer.go) and
# KubeRay (common/pod.go).
OPERATOR_CONTAINERS: dict[str, Json] = {
    "pytorchjob": {
        "name": "init-pytorch",
        "resources": {"limits": {"cpu": "100m", "memory": "20Mi"}, "requests": {"cpu": "50m", "memory": "10Mi"}},
    },
    "rayjob": {"name": "wait-gcs-ready", "resources": {"limits": {"cpu": "200m", "memory": "256Mi"}}},
}
INIT_TEMPLATE = "/etc/config/initContainer.yaml"  # Training Operator 1.9.3, cmd/training-operator.v1/main.go


class Report(NamedTuple):
    """The diagnostics of aic, each as its code and message."""

    errors: list[str]
    warnings: list[str]


class Verdict(NamedTuple):
    outcome: str
    reason: str = ""


def build(aic: pathlib.Path, folder: pathlib.Path, allowed: list[str]) -> Report:
    write_line(folder / "aic.toml", f"[lint]\nallow = {json.dumps(allowed)}")
    done = subprocess.run(
        [aic, "build", "--format", "json"],
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=node.TIMEOUT,
        check=False,
    )
    if not done.stdout:
        raise NotChecked(f"aic prints no report: {' '.join(done.stderr.split())[:300]}")
    found = collections.defaultdict(list)
    for diagnostic in json.loads(done.stdout)["diagnostics"]:
        found[diagnostic["severity"]].append(f"{diagnostic['code']} {diagnostic['message']}")
    return Report(found["error"], found["warning"])


def force_build(aic: pathlib.Path, folder: pathlib.Path) -> Report:
    """Return the first report. If aic refuses, allow its errors, so that the kubelet can judge the refusal."""
    first = latest = build(aic, folder, [])
    allowed: set[str] = set()
    while latest.errors:
        codes = {error.split()[0] for error in latest.errors}
        if codes <= allowed:
            raise NotChecked(f"aic writes no bundle: {latest.errors[0]}")
        allowed |= codes
        latest = build(aic, folder, sorted(allowed))
    return first


def operator_containers(bundle: pathlib.Path, form: str) -> list[Json]:
    """The init containers that the operator adds to a worker. The bundle can replace the Training Operator's template."""
    listing = bundle / "install/training-operator/kustomization.yaml"
    if form == "pytorchjob" and listing.exists():
        for patch in yaml.safe_load(listing.read_text()).get("patches", []):
            if (text := mounted_file(yaml.safe_load(patch["patch"])["spec"]["template"], INIT_TEMPLATE)) is not None:
                return yaml.safe_load(re.sub(r"\{\{\.\w+\}\}", "1", text))
    return [OPERATOR_CONTAINERS[form]] if form in OPERATOR_CONTAINERS else []


def mounted_file(template: Json, path: str) -> str | None:
    """The annotation that a downwardAPI volume puts at this path in the first container."""
    volumes = {volume["name"]: volume for volume in template["spec"].get("volumes", [])}
    for mount in template["spec"]["containers"][0].get("volumeMounts", []):
        for item in volumes[mount["name"]].get("downwardAPI", {}).get("items", []):
            if f"{mount['mountPath']}/{item['path']}" == path:
                return template["metadata"]["annotations"][item["fieldRef"]["fieldPath"].split("'")[1]]
    return None


def final_pods(bundle: pathlib.Path, form: str) -> dict[str, Json]:
    """The worker as its operator creates it, and the master or head, to which the operator adds no container."""
    files = sorted((bundle / "kubernetes/workloads/w").glob("*.yaml"))
    specs = pod_specs([list(yaml.safe_load_all(file.read_text())) for file in files])
    added = operator_containers(bundle, form)
    worker = specs[-1] | {"initContainers": [*specs[-1].get("initContainers", []), *added]}
    if form not in OPERATOR_CONTAINERS:
        return {"pod": worker}
    return {"worker": worker, "first pod": specs[0]}


def devices(pod: Json, machine: node.Machine) -> node.Devices:
    """What the device plugins offer. Shared RDMA devices have no topology, and each rail is next to its GPU."""
    offered: node.Devices = {}
    for resource in pod["containers"][0]["resources"]["limits"]:
        if resource.endswith("/gpu"):
            offered[resource] = list(machine.gpus)
        elif resource.startswith("rdma/"):
            offered[resource] = [None] * 63
        elif rail := re.search(r"rail(\d)", resource):
            offered[resource] = [machine.gpus[int(rail[1])]]
    return offered


def mentions(pattern: str, diagnostics: list[str]) -> bool:
    return any(re.search(pattern, diagnostic) for diagnostic in diagnostics)


def compare(report: Report, rejection: str | None, unpinned: bool) -> Verdict:
    if report.errors:
        if rejection or (unpinned and mentions(SAYS_UNPINNED, report.errors)):
            return Verdict("rightly refused")
        return Verdict("falsely refused", f"the kubelet admits the pod, despite {report.errors[0]}")
    if rejection or unpinned:
        if mentions(SAYS_REJECTED if rejection else SAYS_UNPINNED, report.warnings):
            return Verdict("rightly warned")
        return Verdict(
            "silently wrong",
            f"the kubelet rejects the pod: {rejection}" if rejection else "the pod gets no exclusive CPUs",
        )
    for warning in report.warnings:
        if warning.startswith("AIC0704") or re.search(SAYS_UNPINNED, warning):
            return Verdict("falsely warned", f"the pods get what they ask for, despite {warning}")
    return Verdict("admitted")


def try_design(aic: pathlib.Path, kubelet: pathlib.Path, design: designs.Design) -> Verdict:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        write_line(folder / "cluster.aic", design.text())
        report = force_build(aic, folder)
        config = yaml.safe_load((folder / "build/hosts/gpus/kubelet.yaml").read_text())
        pods = final_pods(folder / "build", design.form)

    unpinned = False
    for role, pod in pods.items():
        offered = devices(pod, design.machine)
        admission = node.admit(kubelet, config, design.machine, offered, pod, design.pods_per_host)
        if admission.rejection:
            return compare(report, f"{admission.rejection} ({role})", unpinned=False)
        unpinned |= design.cpu_manager == "static" and not admission.pinned
    return compare(report, None, unpinned)


def judge(aic: pathlib.Path, kubelet: pathlib.Path, design: designs.Design) -> Verdict:
    try:
        return try_design(aic, kubelet, design)
    except (NotChecked, subprocess.SubprocessError, OSError, json.JSONDecodeError) as error:
        return Verdict("not checked", str(error))


def run(aic: pathlib.Path, kubelet: pathlib.Path, seed: int, count: int, verbose: bool) -> collections.Counter[str]:
    rng, kept = random.Random(seed), pathlib.Path(tempfile.mkdtemp(prefix="kubelet-designs-"))
    totals: collections.Counter[str] = collections.Counter()
    for index in range(count):
        design = designs.draw(rng)
        outcome, reason = judge(aic, kubelet, design)
        totals[outcome] += 1
        if outcome not in AGREEMENTS:
            file = kept / f"{index}/cluster.aic"
            write_line(file, design.text())
            print(f"{file}: {outcome}: {reason}", flush=True)
        elif verbose:
            print(f"{index}: {outcome}", flush=True)
    if not any(kept.iterdir()):
        kept.rmdir()
    return totals
