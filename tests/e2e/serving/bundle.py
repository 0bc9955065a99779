"""Builds a design, and reads the pods of its model servers from the manifests."""

import tempfile
from dataclasses import dataclass
from pathlib import Path

from engines import COMMANDS

from kit.bundle import json_report, objects
from kit.pods import environment, expand
from kit.runner import aic

SECRET = "value-of-every-secret"
LEADER = "leader"


@dataclass
class Pod:
    namespace: str
    template: dict
    index: int = 0

    @property
    def spec(self):
        return self.template["spec"]

    @property
    def container(self):
        return self.spec["containers"][0]

    @property
    def engine(self):
        return COMMANDS.get(tuple(self.container.get("command", [])))

    @property
    def gpus(self):
        return int(self.container["resources"]["limits"]["nvidia.com/gpu"])

    def env(self):
        group = {"LWS_LEADER_ADDRESS": LEADER, "LWS_WORKER_INDEX": str(self.index)}
        return environment(self.container, secret_value, group)

    def args(self):
        return [expand(argument, self.env()) for argument in self.container["args"]]


def secret_value(source):
    assert "secretKeyRef" in source, source
    return SECRET


def pods_of(item):
    """One pod of a Deployment, or the first and the last pod of a LeaderWorkerSet's group."""
    namespace = item["metadata"]["namespace"]
    if item["kind"] == "Deployment":
        return [Pod(namespace, item["spec"]["template"])]

    group = item["spec"]["leaderWorkerTemplate"]
    worker = group["workerTemplate"]
    return [Pod(namespace, group.get("leaderTemplate", worker)), Pod(namespace, worker, group["size"] - 1)]


class Bundle:
    """A design with an error has diagnostics, but no objects."""

    def __init__(self, design):
        self.design = design
        self.objects, self.pods = [], []

        with tempfile.TemporaryDirectory(dir=".") as directory:
            Path(directory, "cluster.aic").write_text(design)
            report = json_report("-C", directory, "check")
            self.diagnostics = report["diagnostics"]
            if report["summary"]["errors"]:
                return

            aic("-C", directory, "build", "-o", "build")
            self.objects = objects(Path(directory, "build/kubernetes"))

        self.pods = [pod for item in self.of("Deployment", "LeaderWorkerSet") for pod in pods_of(item) if pod.engine]
        assert self.pods, f"the bundle has no model server:\n{design}"

    def of(self, *kinds):
        return [item for item in self.objects if item.get("kind") in kinds]

    def codes(self):
        return sorted({item["code"] for item in self.diagnostics if item["severity"] in ("error", "warning")})
