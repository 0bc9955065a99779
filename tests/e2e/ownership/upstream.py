"""The upstream charts and CRDs in the directory AIC_OWNERSHIP."""

import os
import re
import shutil
import threading
import time
from pathlib import Path

import lab

from kit import api, charts, control_plane
from kit.bundle import load

DEFINITIONS = ("apiextensions.k8s.io/v1", "CustomResourceDefinition")


def supplied(path):
    return Path(os.environ["AIC_OWNERSHIP"], path)


def copy_chart(name):
    """No operator runs, so the copy has no webhooks."""
    shutil.copytree(supplied("charts") / name, charts.DIRECTORY / name)
    for template in (charts.DIRECTORY / name / "templates").rglob("*.yaml"):
        if re.search(r"^kind: \w+WebhookConfiguration", template.read_text(), re.MULTILINE):
            template.unlink()


def finish_hooks():
    """Reports the pods of Helm's hook Jobs as succeeded."""
    while True:
        jobs = [job["metadata"] for job in api.items("batch/v1", "Job")]
        hooks = {job["uid"] for job in jobs if "helm.sh/hook" in job.get("annotations", {})}
        for pod in api.items("v1", "Pod"):
            is_hook = pod["metadata"].get("labels", {}).get("batch.kubernetes.io/controller-uid") in hooks
            if is_hook and pod["status"]["phase"] == "Running":
                api.merge(pod, {"status": {"phase": "Succeeded"}}, "/status")
        time.sleep(1)


def start(*names):
    """Starts the lab with these charts instead of stand-ins."""
    for name in names:
        copy_chart(name)
    lab.upstream_charts.update(names)

    lab.start()
    threading.Thread(target=finish_hooks, daemon=True).start()


def create_definitions(project):
    files = sorted(supplied("crds").joinpath(project).glob("*.yaml"))
    control_plane.create_definitions([item for file in files for item in load(file.read_text())])


def stored_definition(name):
    return api.call("GET", api.path(*DEFINITIONS, name=name))
