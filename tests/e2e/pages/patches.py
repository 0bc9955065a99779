"""Writes random patches that change or delete a quota, a policy, a taint or a StorageClass."""

import json
import random
from collections.abc import Callable
from dataclasses import dataclass

from facts import GPU, Facts, Json, source

DELETION = {"$patch": "delete"}


@dataclass
class Patch:
    target: str
    body: object
    #: A page and a text that it must have afterwards.
    expected: tuple[str, str] | None = None

    def text(self) -> str:
        field = "json" if isinstance(self.body, list) else "merge"
        escaped = json.dumps(json.dumps(self.body)).replace("{", "{{").replace("}", "}}")
        return f'\npatch seeded {{ target = "{self.target}", {field} = {escaped} }}\n'


UNCHECKED_FIT = ("README.md", "It is not checked whether all workloads fit")


def target(item: Json) -> str:
    metadata = item["metadata"]
    return "/".join(filter(None, [item["kind"], metadata.get("namespace"), metadata["name"]]))


def pick(generator: random.Random, facts: Facts, kind: str) -> Json | None:
    generated = [item for item in facts.all(kind) if source(item)]
    return generator.choice(generated) if generated else None


def change_queue(generator: random.Random, facts: Facts) -> Patch | None:
    if queue := pick(generator, facts, "ClusterQueue"):
        resources = queue["spec"]["resourceGroups"][0]["flavors"][0]["resources"]
        index = generator.choice([n for n, it in enumerate(resources) if GPU.search(it["name"]) or it["name"] == "cpu"])
        path = f"/spec/resourceGroups/0/flavors/0/resources/{index}/nominalQuota"
        value = str(int(resources[index]["nominalQuota"]) // 2 or 1)
        return Patch(target(queue), [{"op": "replace", "path": path, "value": value}], UNCHECKED_FIT)

    if (queue := pick(generator, facts, "Queue")) and (deserved := queue["spec"].get("deserved")):
        halves = {name: str(int(amount) // 2) for name, amount in deserved.items() if GPU.search(name)}
        return Patch(target(queue), {"spec": {"deserved": halves, "guarantee": None}}, UNCHECKED_FIT)
    return None


def change_quota(generator: random.Random, facts: Facts) -> Patch | None:
    quota = pick(generator, facts, "ResourceQuota")
    body = {"spec": {"hard": {"requests.storage": "7Ti"}}}
    if not quota or "scopeSelector" in quota["spec"]:
        return None
    return Patch(target(quota), body, ("users/README.md", "that of a patch"))


def change_policy(generator: random.Random, facts: Facts) -> Patch | None:
    policy = pick(generator, facts, "NetworkPolicy")
    body = {"spec": {"ingress": [{}], "policyTypes": ["Ingress"]}}
    return Patch(target(policy), body, ("users/README.md", "that a patch has changed")) if policy else None


def change_class(generator: random.Random, facts: Facts) -> Patch | None:
    found = pick(generator, facts, "StorageClass")
    not_default = {"annotations": {"storageclass.kubernetes.io/is-default-class": "false"}}
    body = generator.choice([{"reclaimPolicy": "Delete"}, {"metadata": not_default}])
    return Patch(target(found), body) if found else None


def add_taint(generator: random.Random, facts: Facts) -> Patch | None:
    nodes = [node["name"] for nodes in facts.nodes.values() for node in nodes]
    body = {"spec": {"taints": [{"key": "example.com/seeded", "value": "a", "effect": "NoSchedule"}]}}
    return Patch(f"Node/{generator.choice(sorted(nodes))}", body, UNCHECKED_FIT) if nodes else None


def delete_taints(generator: random.Random, facts: Facts) -> Patch | None:
    """taints.sh still sets these taints."""
    files = [
        file for file in sorted(facts.root.glob("hosts/*/kubelet.yaml")) if "registerWithTaints" in file.read_text()
    ]
    body = {"registerWithTaints": None}
    return Patch(str(generator.choice(files).relative_to(facts.root)), body, UNCHECKED_FIT) if files else None


def deletion(kind: str, is_whole_namespace: bool = False) -> Callable[[random.Random, Facts], Patch | None]:
    def delete(generator: random.Random, facts: Facts) -> Patch | None:
        if not (item := pick(generator, facts, kind)):
            return None
        return Patch(f"{kind}/{item['metadata']['namespace']}/*" if is_whole_namespace else target(item), DELETION)

    return delete


KINDS = {
    "changed queues": change_queue,
    "changed quotas": change_quota,
    "changed policies": change_policy,
    "changed classes": change_class,
    "added taints": add_taint,
    "deleted taints": delete_taints,
    "deleted quotas": deletion("ResourceQuota", is_whole_namespace=True),
    "deleted policies": deletion("NetworkPolicy", is_whole_namespace=True),
    "deleted classes": deletion("StorageClass"),
}
