"""Compares the objects of a bundle with the cluster."""

import json
from typing import NamedTuple

from kit import api
from kit.bundle import load
from kit.runner import sh

JOBS = {"Job", "JobSet", "TrainJob"}
DATA = {"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume", "Node"}


class Key(NamedTuple):
    version: str
    kind: str
    namespace: str | None
    name: str

    @classmethod
    def of(cls, item):
        return cls(item["apiVersion"], item["kind"], item["metadata"].get("namespace"), item["metadata"]["name"])

    def __str__(self):
        return f"{self.kind}/{self.name}"


def of_bundle():
    """The objects of `kubernetes/` by key. They do not depend on the files for either controller."""
    found = load(sh("kustomize", "build", "build/kubernetes"))
    return {Key.of(item): item for item in found if item["kind"] != "Node"}


def live(key):
    item = api.call("GET", api.path(*key), codes=(200, 404))
    return None if item["kind"] == "Status" else item


def difference(key, item):
    """Returns how the cluster differs from the object. A job only has to exist, because it is submitted once."""
    current = live(key)
    if not current:
        return f"{key} is missing"
    if key.kind in JOBS:
        return None

    target = f"{api.url(item)}?fieldManager=lab&force=true&dryRun=All"
    applied = api.call("PATCH", target, item, "application/apply-patch+yaml", codes=(200, 201, 403, 422, 500))
    if applied["kind"] == "Status":
        return f"{key} is refused: {applied['message']}"

    have, want = settings(current), settings(applied)
    fields = [field for field in want if have.get(field) != want[field]]
    return (
        f"{key} differs: {json.dumps({field: [have.get(field), want[field]] for field in fields})}" if fields else None
    )


def settings(item):
    fields = {name: value for name, value in item.items() if name not in ("metadata", "status")}
    return fields | {"labels": item["metadata"].get("labels")}


def uids(keys):
    found = {key: live(key) for key in keys}
    present = {key: item["metadata"] for key, item in found.items() if item}
    return {key: metadata["uid"] for key, metadata in present.items() if "deletionTimestamp" not in metadata}


def keys(version, kind):
    return {Key.of(item) for item in api.items(version, kind)}
