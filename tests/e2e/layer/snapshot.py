"""Reads all objects of the cluster, and compares two such readings."""

import difflib
import json
import re
import time

import yaml
from project import Object, expect

from kit.control_plane import kubectl
from kit.runner import sh

Snapshot = dict[str, Object]

# The control plane keeps changing these resources, or they only report on other objects.
UNWATCHED = {"events", "leases", "endpoints", "endpointslices", "ipaddresses", "componentstatuses", "apiservices"}
# These objects have a random name or a certificate of their cluster.
PER_CLUSTER = ("PersistentVolume/", "sh.helm.release.", "kube-root-ca.crt", "extension-apiserver-authentication")
# Controllers count revisions in these annotations, or record their own work.
COUNTERS = ("deployment.kubernetes.io/", "deprecated.daemonset.", "pv.kubernetes.io/", "volume.")
# The name of a pod's token volume, and that of a job's Workload.
RANDOM_NAME = re.compile(r'kube-api-access-\w+|(?<="kueue.x-k8s.io/workload": ")[^"]+')


def key_of(item: Object) -> str:
    metadata = item["metadata"]
    return "/".join(filter(None, [item["kind"], metadata.get("namespace"), metadata["name"]]))


def read() -> Snapshot:
    # The command fails, because Kueue's visibility API does not run here. It still prints the others.
    names = kubectl("api-resources --verbs=list -o name", codes=(0, 1)).split()
    resources = ",".join(name for name in names if name.partition(".")[0] not in UNWATCHED)
    return {key_of(item): item for item in json.loads(kubectl(f"get {resources} -A -o json"))["items"]}


def versions(snapshot: Snapshot) -> dict[str, str]:
    return {key: item["metadata"]["resourceVersion"] for key, item in snapshot.items()}


def take() -> Snapshot:
    """Waits until the controllers have stopped changing objects."""
    last = read()
    for _ in range(20):
        time.sleep(4)
        current = read()
        if versions(current) == versions(last):
            return current
        last = current
    raise AssertionError("the controllers keep changing objects")


def expect_untouched(before: Snapshot, subject: str) -> None:
    """Nothing was created, written or deleted."""
    changes = versions(before).items() ^ versions(take()).items()
    expect(sorted({key for key, _ in changes}), [], f"the objects that {subject} has changed")


def settings_of(item: Object) -> Object:
    """The fields that depend only on what was applied."""
    metadata = item["metadata"]
    annotations = {key: text for key, text in metadata.get("annotations", {}).items() if not key.startswith(COUNTERS)}
    text = json.dumps({key: value for key, value in item.items() if key not in ("metadata", "status")})
    fields = json.loads(RANDOM_NAME.sub("", text))

    for assigned in ("clusterIP", "clusterIPs", "volumeName"):
        fields.get("spec", {}).pop(assigned, None)
    for hook in fields.get("webhooks", []):
        hook["clientConfig"].pop("caBundle", None)
    if item["kind"] == "Node":
        fields["spec"]["taints"] = sorted(fields["spec"].get("taints", []), key=lambda taint: taint["key"])

    is_deleted = "deletionTimestamp" in metadata
    return fields | {"labels": metadata.get("labels", {}), "annotations": annotations, "is_deleted": is_deleted}


def is_applied(key: str, item: Object) -> bool:
    """Helm's hooks run only at an installation or only at an upgrade."""
    is_hook = "helm.sh/hook" in item["metadata"].get("annotations", {})
    return not (is_hook or "ownerReferences" in item["metadata"] or any(part in key for part in PER_CLUSTER))


def releases() -> Snapshot:
    found = {}
    for release in json.loads(sh("helm", "list", "--all-namespaces", "-o", "json")):
        values = json.loads(sh("helm", "get", "values", release["name"], "-n", release["namespace"], "-o", "json"))
        key = f"Release/{release['namespace']}/{release['name']}"
        found[key] = {"chart": release["chart"], "status": release["status"], "values": values}
    return found


def drivers(objects: Snapshot) -> Snapshot:
    """Only a rollout's restart gives a node the driver of the ClusterPolicy."""
    pods = (item["spec"] for key, item in objects.items() if key.startswith("Pod/gpu-operator/nvidia-driver-"))
    return {f"Driver/{pod['nodeName']}": {"image": pod["containers"][0]["image"]} for pod in pods}


def settings() -> Snapshot:
    """The part of a cluster that must not depend on its history."""
    objects = take()
    applied = {key: settings_of(item) for key, item in objects.items() if is_applied(key, item)}
    return applied | releases() | drivers(objects)


def expect_equal(actual: Snapshot, wanted: Snapshot, subject: str) -> None:
    expect(sorted(actual.keys() - wanted.keys()), [], f"{subject}: the additional objects")
    expect(sorted(wanted.keys() - actual.keys()), [], f"{subject}: the missing objects")

    for key in sorted(actual.keys() & wanted.keys()):
        if actual[key] != wanted[key]:
            lines = [yaml.safe_dump(side[key]).splitlines() for side in (wanted, actual)]
            expect(list(difflib.unified_diff(*lines, n=1, lineterm=""))[2:22], [], f"{subject}: the changes of {key}")
