"""The final objects and Helm values of a bundle."""

import re
from pathlib import Path
from typing import Any, NamedTuple

from kit.bundle import load, objects
from kit.kubernetes import templates

SECONDS = {"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}


def get(value: Any, *keys: str, default: Any = None) -> Any:
    for key in keys:
        value = (value or {}).get(key)
    return default if value is None else value


def seconds(duration: str) -> int:
    return sum(int(number) * SECONDS[unit] for number, unit in re.findall(r"(\d+)([a-z]*)", duration))


class Pod(NamedTuple):
    namespace: str
    labels: dict[str, str]
    spec: dict

    @property
    def container(self) -> dict:
        return self.spec["containers"][0]

    @property
    def grace(self) -> int:
        return self.spec.get("terminationGracePeriodSeconds", 30)

    @property
    def variables(self) -> dict[str, str | None]:
        return {entry["name"]: entry.get("value") for entry in self.container.get("env", [])}

    def option(self, name: str) -> str | None:
        words = self.container.get("command", []) + self.container.get("args", [])
        return next((word.split("=", 1)[1] for word in words if word.startswith(f"{name}=")), None)

    def writable_volume(self, path: str) -> dict:
        mounts = [
            mount for mount in self.container.get("volumeMounts", []) if Path(path).is_relative_to(mount["mountPath"])
        ]
        deepest = max(mounts, key=lambda mount: len(mount["mountPath"]), default=None)
        if not deepest or deepest.get("readOnly"):
            return {}
        return next(volume for volume in self.spec["volumes"] if volume["name"] == deepest["name"])


class Bundle:
    def __init__(self, directory: Path) -> None:
        self.objects = objects(directory / "kubernetes")
        self.has_control_plane = (directory / "control-plane").is_dir()
        self.first_page = (directory / "README.md").read_text()
        files = directory.glob("install/*/values.yaml")
        self.values = {file.parent.name: values for file in files for values in load(file.read_text())}

    def all(self, kind: str, namespace: str | None = None) -> list[dict]:
        return [
            item for item in self.objects if item["kind"] == kind and item["metadata"].get("namespace") == namespace
        ]

    def named(self, kind: str, name: str, namespace: str | None = None) -> dict:
        return next((item for item in self.all(kind, namespace) if item["metadata"]["name"] == name), {})

    def namespace_labels(self, name: str) -> dict[str, str]:
        """A namespace that the bundle does not create has only the label that Kubernetes sets."""
        return get(self.named("Namespace", name), "metadata", "labels", default={}) | {
            "kubernetes.io/metadata.name": name
        }

    def workload(self, name: str) -> dict:
        (item,) = (item for item in self.objects if item["metadata"]["name"] == name and any(templates(item)))
        return item

    def pod(self, workload: str) -> Pod:
        item = self.workload(workload)
        (template,) = templates(item)
        return Pod(item["metadata"]["namespace"], template["metadata"]["labels"], template["spec"])
