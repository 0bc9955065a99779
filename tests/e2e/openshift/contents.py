"""Finds the pod templates of the bundle in `build`, and the objects that are applied with them."""

import csv
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from admission import Json

from kit.bundle import load, objects, read_plan
from kit.kubernetes import templates
from kit.runner import aic, sh

BUNDLE = Path("build")
ACCEPTANCE = BUNDLE / "acceptance"
ACCEPTANCE_NAMESPACE = "aic-acceptance"

# The installer applies each Kustomization below these directories.
INSTALLED = [BUNDLE / "kubernetes", BUNDLE / "install/olm"]


@dataclass
class Source:
    """Objects that one command applies."""

    name: str
    objects: list[Json]
    # The namespace of the command, for objects that state none.
    namespace: str = "default"


def installed() -> list[Source]:
    """The objects after Kustomize, which applies the patches of `manifest` workloads."""
    directories = [file.parent for root in INSTALLED for file in sorted(root.rglob("kustomization.yaml"))]

    sources = []
    for directory in directories:
        resources = load((directory / "kustomization.yaml").read_text())[0].get("resources", [])
        only_lists_others = all(directory / resource in directories for resource in resources)
        if not only_lists_others:
            sources.append(Source(str(directory.relative_to(BUNDLE)), load(sh("kustomize", "build", str(directory)))))
    return sources


def acceptance() -> Iterator[Source]:
    """Each test of `run.sh`, with the files without pods that the script also applies."""
    if not ACCEPTANCE.exists():
        return

    script = (ACCEPTANCE / "run.sh").read_text()
    files = {path.name: load(path.read_text()) for path in sorted(ACCEPTANCE.glob("*.yaml"))}
    directories = {path.name: objects(path) for path in sorted(ACCEPTANCE.iterdir()) if path.is_dir()}

    shared = []
    for name, items in files.items():
        if f"$here/{name}" in script and not any(templates(items)):
            shared += items

    for name, items in (files | directories).items():
        if any(templates(items)):
            yield Source(f"acceptance/{name}", shared + items, ACCEPTANCE_NAMESPACE)


def user_jobs() -> Iterator[Source]:
    """The templates and README examples in `users`, and the output of `aic job`."""
    plan = read_plan()

    # A directory has the name of a queue, or that of a namespace without a queue.
    namespaces = {queue["name"]: queue["namespace"] for queue in plan["queues"]}
    for path in sorted((BUNDLE / "users").glob("*/*.*")):
        namespace = namespaces.get(path.parent.name, path.parent.name)
        yield Source(str(path.relative_to(BUNDLE)), embedded_objects(path), namespace)

    for workload in plan["workloads"]:
        if workload["kind"] in ("training", "batch"):
            yield Source(f"aic job {workload['name']}", load(aic("job", workload["name"])), workload["namespace"])


def embedded_objects(path: Path) -> list[Json]:
    text = path.read_text()
    if path.suffix == ".yaml":
        return load(text)

    here_documents = re.findall(r"<<'END'\n(apiVersion:.*?)^END$", text, re.DOTALL | re.MULTILINE)
    return [item for document in here_documents for item in load(document)]


def unread_files(sources: list[Source]) -> list[str]:
    """The files that list containers, but belong to no source with a pod."""
    read = [BUNDLE / source.name for source in sources if any(templates(source.objects))]

    unread = []
    for path in sorted(BUNDLE.rglob("*")):
        has_containers = path.is_file() and re.search(rb"^ *containers:$", path.read_bytes(), re.MULTILINE)
        if has_containers and not any(path.is_relative_to(parent) for parent in read):
            unread.append(str(path))
    return unread


def required_accounts() -> set[tuple[str, str]]:
    """The namespace and name of each ServiceAccount that the bundle lists as a prerequisite."""
    lines = (BUNDLE / "install/needs.tsv").read_text().splitlines()
    rows = csv.DictReader(lines, delimiter="\t", quoting=csv.QUOTE_NONE)
    return {(row["namespace"], row["name"]) for row in rows if row["kind"] == "ServiceAccount"}


def pods(source: Source) -> Iterator[Json]:
    """One pod per template, with the ServiceAccount that the API server would fill in."""
    for item in source.objects:
        owner = item["metadata"].get("name") or item["metadata"]["generateName"]
        namespace = item["metadata"].get("namespace", source.namespace)

        for index, template in enumerate(templates(item)):
            identity = {"name": f"{item['kind'].lower()}-{owner}-{index}", "namespace": namespace}
            yield {
                "metadata": (template.get("metadata") or {}) | identity,
                "spec": {"serviceAccountName": "default"} | template["spec"],
            }
