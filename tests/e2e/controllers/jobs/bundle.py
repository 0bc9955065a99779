"""Installs the design in the current directory, submits its workloads and removes them again."""

import re
from pathlib import Path

import lab
from jobs import kubelet, ray_dashboard, releases

from kit import api, gpu_records, nodes
from kit.bundle import capacity, json_report, load, objects
from kit.namespaces import wait
from kit.runner import aic

VOLCANO = "scheduling.volcano.sh/v1beta1"
# Owners come before the objects that they create.
WORKLOAD_KINDS = {
    "leaderworkerset.x-k8s.io/v1": "LeaderWorkerSet",
    "kubeflow.org/v2beta1": "MPIJob",
    "trainer.kubeflow.org/v1alpha1": "TrainJob TrainingRuntime",
    "ray.io/v1": "RayJob RayCluster",
    "batch.volcano.sh/v1alpha1": "Job",
    "jobset.x-k8s.io/v1alpha2": "JobSet",
    "apps/v1": "Deployment StatefulSet ReplicaSet ControllerRevision",
    "batch/v1": "Job",
    "policy/v1": "PodDisruptionBudget",
    "v1": "Pod Service Secret ConfigMap",
    VOLCANO: "PodGroup",
    "scheduling.run.ai/v2alpha2": "PodGroup",
    "scheduling.run.ai/v1alpha2": "BindRequest",
    lab.KUEUE: "Workload",
}
BUILT_IN = {"kubernetes", "kube-root-ca.crt"}
SYSTEM_NAMESPACES = {"kube-system", *(release.namespace for release in releases.RELEASES)}
# The objects of the bundle, except for its workloads.
installed = []


def diagnostics(severities=("error", "warning")):
    found = json_report("check")["diagnostics"]
    return [entry for entry in found if entry["severity"] in severities]


def scheduler():
    return re.search(r"scheduler = (\w+)", Path("cluster.aic").read_text())[1]


def apply(items, **options):
    """Like install.sh, repeats a request that a webhook refuses because it has not seen another object yet."""

    def is_applied(item):
        return api.apply(item, codes=(200, 201, 400, 403, 500), **options)["kind"] != "Status"

    for item in sorted(items, key=lambda item: item["kind"] not in {"Namespace", *lab.FIRST}):
        if not wait(lambda item=item: is_applied(item), 15):
            api.apply(item, **options)


def install():
    """Installs everything except the workloads."""
    aic("build", "cluster.aic", "-o", "build")
    uninstall()

    for host in gpu_records.hosts(Path("build")):
        nodes.join_host(host)
    apply(objects("build/kubernetes/nodes"))
    nodes.add_addon_pods(capacity()["addons"])

    install_folder("namespaces")
    releases.install()
    for folder in ("runtime", "scheduling", "policy"):
        install_folder(folder)
    apply(item for item in workload("") if item["kind"] == "ServiceAccount")
    assert wait(lambda: all("used" in quota["status"] or not quota["spec"].get("hard") for quota in lab.quotas()))


def install_folder(folder):
    """No network plugin runs, so Cilium's CRDs are missing."""
    items = [item for item in objects(f"build/kubernetes/{folder}") if not item["kind"].startswith("Cilium")]
    for item in items:
        if item["kind"].startswith("MutatingAdmissionPolicy"):
            item["apiVersion"] += "beta1"

    installed.extend(item for item in items if item["kind"] != "Namespace")
    apply(items)


def remove(items):
    """Also removes finalizers. Returns whether the list was empty."""
    for item in items:
        api.delete(item)
        if item["metadata"].get("finalizers"):
            api.merge(item, {"metadata": {"finalizers": None}})
    return not items


def remove_workloads():
    groups = api.call("GET", "/apis")["groups"]
    served = {"v1", *(version["groupVersion"] for group in groups for version in group["versions"])}
    kinds = [(version, kind) for version, names in WORKLOAD_KINDS.items() for kind in names.split()]

    def is_workload(item):
        return item["metadata"]["namespace"] not in SYSTEM_NAMESPACES and item["metadata"]["name"] not in BUILT_IN

    def remaining():
        return [item for kind in kinds if kind[0] in served for item in api.items(*kind) if is_workload(item)]

    assert wait(lambda: remove(remaining())), "the workloads were not removed"
    ray_dashboard.submissions.clear()


def uninstall():
    # Kueue would restore its finalizers, and Volcano's scheduler would remember the old HyperNodes.
    lab.stop_kueue()
    releases.stop("kueue")
    remove_workloads()
    releases.stop("vc-scheduler")

    while installed:
        item = api.call("GET", api.url(installed.pop()), codes=(200, 404))
        if item["kind"] != "Status":
            remove([item])

    remove(api.items("v1", "Pod") + api.items("v1", "Node"))
    assert wait(lambda: not kubelet.pods)


def workload(name):
    return objects(f"build/kubernetes/workloads/{name}")


def submit(*names):
    apply([item for name in names for item in workload(name)])


def runs(template, *names):
    """The objects that `aic job` prints for these runs."""
    return [item for name in names for item in load(aic("job", template, "--name", name))]
