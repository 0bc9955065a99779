"""One queue covers two namespaces of the site, in which other workloads run too."""

import shutil
import time

import first_page
import lab
import site_cluster
from project import Object, conclude, expect

from kit import api, records
from kit.bundle import DESIGN, edit
from kit.namespaces import wait
from kit.runner import aic

NAMESPACES = ["vision", "speech"]
NODES = [f"node-{index}" for index in range(4)]
GPU = "nvidia.com/gpu"
QUEUE = {"kueue.x-k8s.io/queue-name": "everyone"}
# The quota is smaller than the pool, so that a job waits for the quota and not for a node.
QUOTA = 16
NEIGHBORS = {"web": 0, "notebook": 1}
RESTRICTIONS = [
    ("v1", "ResourceQuota"),
    ("v1", "LimitRange"),
    ("networking.k8s.io/v1", "NetworkPolicy"),
    ("rbac.authorization.k8s.io/v1", "RoleBinding"),
]


def listed(version: str, kind: str, namespace: str, selector: str = "") -> list[Object]:
    found = api.call("GET", f"{api.path(version, kind, namespace)}?labelSelector={selector}")["items"]
    return [item | {"apiVersion": version, "kind": kind} for item in found]


def running(namespace: str, name: str) -> list[Object]:
    pods = listed("v1", "Pod", namespace, f"app.kubernetes.io/name={name}")
    return [pod for pod in pods if pod["status"]["phase"] == "Running"]


def await_pods(namespace: str, name: str, count: int) -> list[Object]:
    is_started = wait(lambda: len(running(namespace, name)) == count, 120)
    assert is_started, f"{namespace}/{name} has not started:\n{lab.reasons()}\n{first_page.warnings()}"
    return running(namespace, name)


def finish(pods: list[Object]) -> None:
    for pod in pods:
        api.merge(pod, {"status": {"phase": "Succeeded"}}, "/status")


def template(name: str, gpus: int, **fields: object) -> Object:
    spec = {"containers": [{"name": "main", "image": "unused"}], **fields}
    if gpus:
        spec["containers"][0]["resources"] = {"limits": {GPU: gpus}}
        spec["runtimeClassName"] = "nvidia-gpus"
    return {"metadata": {"labels": {"app.kubernetes.io/name": name}}, "spec": spec}


def submit(namespace: str, name: str, pods: int, gpus: int, labels: dict[str, str]) -> Object:
    spec = {"parallelism": pods, "completions": pods, "template": template(name, gpus, restartPolicy="Never")}
    job = api.new("batch/v1", "Job", name, namespace, spec=spec)
    job["metadata"]["labels"] = labels
    return api.apply(job)


def used_gpus() -> int:
    status = api.call("GET", api.path(lab.KUEUE, "ClusterQueue", None, "everyone"))["status"]
    resources = (entry for flavor in status["flavorsUsage"] for entry in flavor["resources"])
    return sum(int(entry["total"]) for entry in resources if entry["name"] == GPU)


def enqueue(namespace: str, name: str, pods: int, gpus: int) -> None:
    """The job must wait for the quota."""
    job = submit(namespace, name, pods, gpus, QUEUE)

    def message() -> str:
        found = listed(lab.KUEUE, "Workload", namespace, f"kueue.x-k8s.io/job-uid={job['metadata']['uid']}")
        return "".join(api.condition(item, "QuotaReserved").get("message", "") for item in found)

    assert wait(lambda: f"insufficient unused quota for {GPU}" in message()), f"{namespace}/{name}: {message()}"
    time.sleep(3)
    expect(running(namespace, name), [], f"the pods of the waiting job {namespace}/{name}")


def check_neighbors(namespace: str) -> None:
    """The quota is full, and the neighbors name no queue."""
    claim = {"accessModes": ["ReadWriteMany"], "storageClassName": "nas", "resources": {"requests": {"storage": "1G"}}}
    api.apply(api.new("v1", "PersistentVolumeClaim", "home", namespace, spec=claim))
    volumes = [{"name": "home", "persistentVolumeClaim": {"claimName": "home"}}]

    for name, gpus in NEIGHBORS.items():
        pods = template(name, gpus, volumes=volumes)
        spec = {"selector": {"matchLabels": pods["metadata"]["labels"]}, "template": pods}
        api.apply(api.new("apps/v1", "Deployment", name, namespace, spec=spec))

    job = submit(namespace, "unlabelled", 1, 1, {})
    expect(job["spec"]["suspend"], False, f"the suspension of the unlabelled Job in {namespace}")

    for name in [*NEIGHBORS, "unlabelled"]:
        (pod,) = await_pods(namespace, name, 1)
        marks = [*pod["metadata"]["labels"], *pod["metadata"].get("finalizers", [])]
        expect([mark for mark in marks if "kueue" in mark], [], f"Kueue's marks on {namespace}/{name}")


def check_additions(namespace: str) -> None:
    queues = [item["metadata"]["name"] for item in listed(lab.KUEUE, "LocalQueue", namespace)]
    expect(queues, ["everyone"], f"the LocalQueues of {namespace}")
    for version, kind in RESTRICTIONS:
        expect(listed(version, kind, namespace), [], f"the objects of kind {kind} in {namespace}")


def create_namespaces() -> None:
    """The first page requires these namespaces, and their Pod Security level."""
    for name in NAMESPACES:
        namespace = api.new("v1", "Namespace", name)
        namespace["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": "privileged"}
        api.apply(namespace)


def test() -> None:
    shutil.copy(records.DATA / "layer/roce.aic", DESIGN)
    edit("gpus = 32", f"gpus = {QUOTA}")
    edit("nodes = 4", "nodes = 2")
    aic("build")

    site_cluster.start(NODES)
    create_namespaces()
    first_page.run_commands()
    first_page.check_objects()

    train = await_pods("vision", "train", 2)
    enqueue("speech", "second", 2, 8)
    for namespace in NAMESPACES:
        check_additions(namespace)
        check_neighbors(namespace)
    expect(used_gpus(), QUOTA, "the queue's GPUs beside its neighbors")
    expect(len(api.items(lab.KUEUE, "Workload")), 2, "the number of Kueue's Workloads")
    expect(api.items(lab.ADMISSION, "ValidatingAdmissionPolicyBinding"), [], "the admission policies")

    finish(train)
    second = await_pods("speech", "second", 2)
    enqueue("vision", "third", 1, 1)
    finish(second)
    await_pods("vision", "third", 1)
    conclude()


TESTS = {"shared-queue": test}
