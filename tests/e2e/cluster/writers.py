"""Watches the pods of four ReadWriteOnce PVCs during an image update, a rename and a drain."""

import json
import re
import shutil
import threading
from pathlib import Path

import stand_ins
import state
import yaml
from rollout import Rollout
from stand_ins import Pods

from kit import api
from kit.bundle import DESIGN, capacity, diagnostics, edit, load
from kit.namespaces import wait
from kit.runner import aic
from kit.threads import background

BUNDLE = Path("deployed")
STORAGES = ("nfs", "block")
# Each namespace has one PVC and its writer.
NAMESPACES = [f"{form}-{storage}" for form in ("service", "manifest") for storage in STORAGES]
MANIFESTS = [Path(f"{storage}.yaml") for storage in STORAGES]
# A deleted pod ends after this time, in which the scheduler can place its successor.
STOP_SECONDS = 4

CLUSTER = """use std
cluster lab { kubernetes = "1.36", maintenance = [] }
host head : server_1u
host cpu[6] : server_1u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool system { hosts = cpu }
storage nfs : nfs { server = "192.168.1.5:/export", capacity = 1TB }
storage block : external { class = "block", access = [read_write_once] }
"""
WORKLOADS = """volume tables_STORAGE { storage = STORAGE, size = 10GB, access = read_write_once }
workload mysql_service_STORAGE : service {
  image = "registry.example.com/db:1", namespace = "service-STORAGE", pool = system, cpu = 1, memory = 1GiB
  mount { volume = tables_STORAGE, path = "/data" }
}
workload mysql_manifest_STORAGE : manifest { file = "STORAGE.yaml", namespace = "manifest-STORAGE", pool = system }
"""
MANIFEST = """apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: tables }
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: STORAGE
  resources: { requests: { storage: 10Gi } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: mysql }
spec:
  replicas: 1
  selector: { matchLabels: { app: mysql } }
  template:
    metadata:
      labels: { app: mysql }
    spec:
      containers:
      - name: db
        image: registry.example.com/db:1
        resources: { requests: { cpu: 1, memory: 1Gi } }
        volumeMounts: [{ name: tables, mountPath: /data }]
      volumes: [{ name: tables, persistentVolumeClaim: { claimName: tables } }]
"""


class Writers:
    """Follows every pod event in order, so it also finds an overlap that is too short for polling."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.bound: dict[str, dict[str, dict]] = {namespace: {} for namespace in NAMESPACES}
        self.overlaps: dict[str, list[str]] = {}
        self.held_back: set[str] = set()
        background(self.watch)

    def watch(self) -> None:
        for event in api.watch("v1", "Pod"):
            pod = event["object"]
            if any("persistentVolumeClaim" in volume for volume in pod["spec"].get("volumes", [])):
                with self.lock:
                    self.record(pod, event["type"] == "DELETED")

    def record(self, pod: dict, is_deleted: bool) -> None:
        namespace, name = pod["metadata"]["namespace"], pod["metadata"]["name"]
        bound = self.bound[namespace]

        # A terminating pod counts until its kubelet reports that the containers have ended.
        if is_deleted or pod["status"]["phase"] in ("Succeeded", "Failed"):
            bound.pop(name, None)
        elif "nodeName" in pod["spec"]:
            bound[name] = pod
        elif "anti-affinity" in api.condition(pod, "PodScheduled").get("message", ""):
            self.held_back.add(namespace)

        if len(bound) > 1:
            pods = [f"{key} ({stand_ins.state_of(it)} on {it['spec']['nodeName']})" for key, it in bound.items()]
            self.overlaps.setdefault(namespace, pods)

    def ready(self) -> list[dict]:
        """The pods that are ready, and alone on their PVC."""
        with self.lock:
            alone = [pod for bound in self.bound.values() if len(bound) == 1 for pod in bound.values()]
        return list(filter(stand_ins.is_ready, alone))


def write_design() -> None:
    """Writes manifests with the default strategy, and then follows the help of AIC1233."""
    DESIGN.write_text(CLUSTER + "".join(WORKLOADS.replace("STORAGE", storage) for storage in STORAGES))
    for file in MANIFESTS:
        file.write_text(MANIFEST.replace("STORAGE", file.stem))

    errors = [found for found in diagnostics() if found["severity"] == "error"]
    assert [found["code"] for found in errors] == ["AIC1233"] * len(MANIFESTS), errors
    for found in errors:
        setting = found["help"].split("`")[1]
        edit("  replicas: 1\n", f"  replicas: 1\n  {setting}\n", found["labels"][0]["file"])


def remove_guards() -> None:
    for file in BUNDLE.glob("kubernetes/workloads/*/*.yaml"):
        items = load(file.read_text())
        for item in items:
            if item["kind"] == "Deployment":
                del item["spec"]["strategy"], item["spec"]["template"]["spec"]["affinity"]
                file.write_text(yaml.safe_dump_all(items))


def remove_first_stops(steps: list[dict]) -> None:
    """Removes the early deletion of renamed writers. The last step still deletes them."""
    for step in steps[:-1]:
        step["commands"] = [it for it in step["commands"] if not re.search("delete deployment/|--for=delete", it)]


def build(is_guarded: bool) -> None:
    """The test uses a copy of the bundle, because `aic build` does not overwrite edited files."""
    aic("build")
    shutil.rmtree(BUNDLE, ignore_errors=True)
    shutil.copytree("build", BUNDLE)
    if not is_guarded:
        remove_guards()


def provision_volumes() -> None:
    """Replaces the CSI drivers. A PVC must be bound at once, or `state.install` takes its pod for unschedulable."""
    for event in api.watch("v1", "PersistentVolumeClaim"):
        if event["type"] != "ADDED":
            continue

        metadata, claim = event["object"]["metadata"], event["object"]["spec"]
        storage_class = api.call("GET", api.path("storage.k8s.io/v1", "StorageClass", name=claim["storageClassName"]))
        spec = {
            "accessModes": claim["accessModes"],
            "capacity": claim["resources"]["requests"],
            "storageClassName": claim["storageClassName"],
            "csi": {"driver": storage_class["provisioner"], "volumeHandle": metadata["uid"]},
            "claimRef": {key: metadata[key] for key in ("name", "namespace", "uid")},
        }
        api.apply(api.new("v1", "PersistentVolume", metadata["uid"], spec=spec))


def install(is_guarded: bool) -> tuple[Pods, Writers]:
    write_design()
    aic("lock")
    build(is_guarded)

    stand_ins.STOP_SECONDS = STOP_SECONDS
    pods, writers = state.start(), Writers()

    # The class of an `external` storage is a prerequisite.
    api.apply(api.new("storage.k8s.io/v1", "StorageClass", "block", provisioner="block.example.com"))
    background(provision_volumes)
    state.install(BUNDLE.resolve(), capacity(), pods, print)
    assert wait(lambda: len(writers.ready()) == len(NAMESPACES)), writers.bound
    return pods, writers


def claims() -> set[str]:
    return {claim["metadata"]["uid"] for claim in api.items("v1", "PersistentVolumeClaim")}


def roll_out(change: str, pods: Pods, writers: Writers, is_guarded: bool) -> list[dict]:
    """Runs the commands of `aic rollout`, and returns the new pods."""
    old_pods, old_claims = {pod["metadata"]["uid"] for pod in writers.ready()}, claims()
    writers.overlaps.clear()
    writers.held_back.clear()

    steps = json.loads(aic("rollout", "build", "--format", "json"))
    if not is_guarded:
        remove_first_stops(steps)

    # No host setting changes, so the new bundle also describes the old hosts.
    build(is_guarded)
    log: list[str] = []
    pods.log = log.append
    Rollout(BUNDLE, BUNDLE, pods, log.append).follow(steps)
    output = "\n".join(log)

    def new_pods() -> list[dict]:
        return [pod for pod in writers.ready() if pod["metadata"]["uid"] not in old_pods]

    assert wait(lambda: len(new_pods()) == len(NAMESPACES)), f"{change}: a new pod did not start\n{output}"
    assert claims() == old_claims, f"{change}: a PVC was replaced"

    for namespace in NAMESPACES:
        print(f"  {change}, {namespace}: {' and '.join(writers.overlaps.get(namespace, ['one writer']))}", flush=True)
    assert set(writers.overlaps) == (set() if is_guarded else set(NAMESPACES)), output
    return new_pods()


def edit_all(old: str, new: str) -> None:
    for file in [DESIGN, *MANIFESTS]:
        edit(old, new, file)


def test(is_guarded: bool) -> None:
    pods, writers = install(is_guarded)

    edit_all("db:1", "db:2")
    new = roll_out("image update", pods, writers, is_guarded)
    assert all(pod["spec"]["containers"][0]["image"].endswith("db:2") for pod in new)

    edit_all("mysql", "mariadb")
    new = roll_out("rename", pods, writers, is_guarded)
    assert all(pod["metadata"]["name"].startswith("mariadb") for pod in new)

    hosts = sorted({pod["spec"]["nodeName"] for pod in new})
    references = ", ".join(f"cpu[{host.removeprefix('cpu-')}]" for host in hosts)
    edit("maintenance = []", f"maintenance = [{references}]")
    new = roll_out("drain", pods, writers, is_guarded)
    assert not any(pod["spec"]["nodeName"] in hosts for pod in new)

    # The ReplicaSet replaces an evicted pod at once, so only the scheduler can delay the new pod.
    assert writers.held_back == (set(NAMESPACES) if is_guarded else set()), writers.held_back


TESTS = {"writers-guarded": lambda: test(is_guarded=True), "writers-unguarded": lambda: test(is_guarded=False)}
