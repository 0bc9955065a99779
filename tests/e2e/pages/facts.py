"""Reads the final objects and the CSV files of a bundle. It never opens plan.json."""

import csv
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from kit.bundle import load
from kit.runner import sh

Json = dict[str, Any]

POOL = "aic.local.node-restriction.kubernetes.io/pool"
GPU = re.compile(r"/(gpu(\.shared)?|mig-.*|gaudi)$")


def final_objects(directory: Path) -> list[Json]:
    """Kustomize runs only if a directory changes its resources."""
    if not (directory / "kustomization.yaml").exists():
        return []

    [settings] = load((directory / "kustomization.yaml").read_text())
    if set(settings) - {"apiVersion", "kind", "resources"}:
        return load(sh("kustomize", "build", directory))

    paths = [directory / name for name in settings.get("resources", []) if "://" not in name]
    return [item for path in paths for item in (final_objects(path) if path.is_dir() else load(path.read_text()))]


def dig(value: Any, *keys: str) -> Any:
    for key in keys:
        value = (value or {}).get(key)
    return value or {}


def gpus_in(resources: Json) -> int:
    return sum(int(amount) for name, amount in resources.items() if GPU.search(name))


def source(item: Json) -> str:
    return dig(item, "metadata", "annotations").get("aic.local/source", "")


@dataclass
class Pods:
    kind: str
    count: int
    spec: Json


def templates(value: Any, count: int) -> Iterator[tuple[int, Json]]:
    """Each pod template below a value, with the product of the replica counts above it."""
    if isinstance(value, list):
        for entry in value:
            yield from templates(entry, count)
    if not isinstance(value, dict):
        return

    if "containers" in value:
        yield count, value
    elif "workerTemplate" in value:
        leaders = int("leaderTemplate" in value)
        yield from templates(value.get("leaderTemplate"), count)
        yield from templates(value["workerTemplate"], count * (value.get("size", 1) - leaders))
    else:
        factor: Any = value.get("replicas", value.get("parallelism", 1))
        yield from templates(list(value.values()), count * factor)


def pods_of(objects: list[Json]) -> list[Pods]:
    """An autoscaled workload has its minimum size. An endpoint picker is not counted."""
    scalers = [item["spec"] for item in objects if "scaleTargetRef" in dig(item, "spec")]
    minima = {it["scaleTargetRef"]["name"]: it.get("minReplicas", it.get("minReplicaCount")) for it in scalers}
    pickers = {item["spec"]["endpointPickerRef"]["name"] for item in objects if item["kind"] == "InferencePool"}

    found = []
    for item in objects:
        spec, name = dig(item, "spec"), item["metadata"].get("name")
        # A Kyverno policy has patterns of pods.
        if name in pickers or item["apiVersion"].startswith("kyverno.io/"):
            continue
        if name in minima:
            spec = {**spec, "replicas": minima[name]}
        found += [Pods(item["kind"], count, template) for count, template in templates(spec, 1)]
    return found


class Facts:
    def __init__(self, root: Path) -> None:
        self.root = root
        directories = sorted(root.glob("kubernetes/workloads/*/"))
        self.workloads = {path.name: final_objects(path) for path in directories}

        self.objects = [item for objects in self.workloads.values() for item in objects]
        for path in sorted(root.glob("kubernetes/*/")):
            self.objects += final_objects(path) if path.name != "workloads" else []

        self.nodes: dict[str, list[Json]] = defaultdict(list)
        self.node_taints: dict[str, set[str]] = defaultdict(set)
        for file in root.glob("kubernetes/nodes/*.yaml"):
            for node in load(file.read_text()):
                if node["kind"] == "Node":
                    pool = dig(node, "metadata", "labels").get(POOL, file.stem)
                    self.nodes[pool].append(node["metadata"])
                    self.node_taints[pool] |= {
                        "{key}={value}:{effect}".format(**it) for it in dig(node, "spec", "taints")
                    }

    def text(self, *patterns: str) -> str:
        files = [file for pattern in patterns for file in sorted(self.root.glob(pattern))]
        return "".join(file.read_text() for file in files if file.is_file())

    def csv(self, name: str) -> list[dict[str, str]]:
        return list(csv.DictReader(self.text(name).splitlines()))

    def all(self, kind: str) -> list[Json]:
        return [item for item in self.objects if item["kind"] == kind]

    def named(self, kind: str, name: str | None) -> Json:
        return next((item for item in self.all(kind) if item["metadata"].get("name") == name), {})

    def taints(self, pool: str) -> set[str] | None:
        script = self.text("kubernetes/nodes/taints.sh")
        if POOL not in script and not self.text(f"hosts/{pool}/hosts.csv"):
            return None
        command = rf"(?m)^(?:taint|kubectl taint nodes -l) {POOL}={pool} (\S+)"
        scripted = {line.strip("'") for line in re.findall(command, script)}
        return scripted | self.node_taints[pool]

    def gpu_models(self, pool: str) -> Counter[str] | None:
        hosts = self.csv(f"hosts/{pool}/hosts.csv")
        systems = {row["model"]: row["gpus"] for row in self.csv("network/bom.csv") if row["class"] == "system"}
        if not hosts or any(host["system"] not in systems for host in hosts):
            return None

        found: Counter[str] = Counter()
        for host in hosts:
            for count, model in re.findall(r"(\d+) × (\w+)", systems[host["system"]]):
                found[model] += int(count)
        return found

    def gpus(self, spec: Json) -> int:
        """The GPUs of one pod, from its limits and its claims."""
        resources = [dig(container, "resources") for container in spec["containers"]]
        total = sum(gpus_in(dig(own, "requests") | dig(own, "limits")) for own in resources)

        for claim in spec.get("resourceClaims", []):
            template = self.named("ResourceClaimTemplate", claim.get("resourceClaimTemplateName"))
            requests = [dig(own, "exactly") for own in dig(template, "spec", "spec", "devices", "requests")]
            total += sum(own.get("count", 1) for own in requests if re.match("gpu|mig", own["deviceClassName"]))
        return total

    def scheduling(self, spec: Json) -> Json:
        return dig(self.named("RuntimeClass", spec.get("runtimeClassName")), "scheduling")

    def selected_pools(self, spec: Json) -> set[str] | None:
        """The pools that a pod's selectors allow, unless they need labels that the bundle does not set."""
        selector = dig(spec, "nodeSelector") | dig(self.scheduling(spec), "nodeSelector")
        if POOL in selector:
            return {selector[POOL]}

        labels = [(pool, dig(node, "labels")) for pool, nodes in self.nodes.items() for node in nodes]
        pools = {pool for pool, own in labels if selector.items() <= own.items()}
        return pools if selector and pools else None
