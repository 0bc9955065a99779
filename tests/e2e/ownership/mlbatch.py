"""A team installs tests/sites/mlbatch with only the rights that MLBatch gives it."""

import shutil
import threading
import time

import lab
from collisions import settle

from kit import api, control_plane
from kit.bundle import DESIGN, build_design
from kit.runner import REPOSITORY, sh

TEAM = "team1"
READ = ["get", "list", "watch"]
EDIT = [*READ, "create", "update", "patch", "delete"]

# A subset of the role `mlbatch-edit` of https://github.com/project-codeflare/mlbatch.
RULES = [
    {"apiGroups": [""], "resources": ["services", "secrets", "configmaps", "persistentvolumeclaims"], "verbs": EDIT},
    {"apiGroups": ["kubeflow.org"], "resources": ["pytorchjobs"], "verbs": EDIT},
    {"apiGroups": ["ray.io"], "resources": ["rayjobs", "rayclusters"], "verbs": EDIT},
    {"apiGroups": ["workload.codeflare.dev"], "resources": ["appwrappers"], "verbs": EDIT},
    {"apiGroups": [""], "resources": ["pods", "events"], "verbs": READ},
    {"apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"]},
    {"apiGroups": ["kueue.x-k8s.io"], "resources": ["*"], "verbs": READ},
]
INSTALLED = {"persistentvolumeclaim/team1/checkpoints", "pytorchjob/team1/evaluate", "pytorchjob/team1/pretrain"}


def hold_queued_jobs():
    """Stands in for Kueue with a full queue. A job without the queue's label gets no pod, so install.sh would wait."""
    while True:
        for job in api.items("kubeflow.org/v1", "PyTorchJob"):
            if job["metadata"]["labels"].get("kueue.x-k8s.io/queue-name") == "default-queue":
                api.merge(job, {"spec": {"runPolicy": {"suspend": True}}})
        time.sleep(0.25)


def prepare_site():
    """Creates the administrators' objects. Nothing here is derived from the bundle."""
    control_plane.start()

    queue = api.new("kueue.x-k8s.io/v1beta1", "LocalQueue", "default-queue", TEAM, spec={"clusterQueue": TEAM})
    control_plane.define_kinds([queue, api.new("kubeflow.org/v1", "PyTorchJob", "any", TEAM)])
    threading.Thread(target=hold_queued_jobs, daemon=True).start()

    api.apply(api.new("storage.k8s.io/v1", "StorageClass", "scale-rwx", provisioner="example.com/scale"))
    for name, value in [("low-priority", 1), ("default-priority", 5), ("high-priority", 10)]:
        api.apply(api.new("scheduling.k8s.io/v1", "PriorityClass", name, value=value))

    api.apply(api.new("v1", "Namespace", TEAM))
    api.apply(queue)
    api.apply(api.new("v1", "ConfigMap", "nccl-netwk-env-vars", TEAM, data={"NCCL_SOCKET_IFNAME": "net1-0"}))
    api.apply(api.new("v1", "ConfigMap", "topo-gdr", TEAM, data={"virtualTopology.xml": "<system/>"}))

    size = {"requests": {"storage": "10Ti"}}
    claim = {"storageClassName": "scale-rwx", "accessModes": ["ReadWriteMany"], "resources": size}
    api.apply(api.new("v1", "PersistentVolumeClaim", "datasets", TEAM, spec=claim))

    # MLBatch has no such policy. It shows whether the bundle opens a closed namespace.
    deny = {"podSelector": {}, "policyTypes": ["Ingress", "Egress"]}
    api.apply(api.new("networking.k8s.io/v1", "NetworkPolicy", "default-deny", TEAM, spec=deny))


def site_objects():
    with lab.as_administrator():
        return settle()


def changes(before, after):
    return {name for name in before | after if before.get(name) != after.get(name)}


def test_tenant():
    shutil.copy(REPOSITORY / "tests/sites/mlbatch/cluster.aic", DESIGN)
    build_design()
    prepare_site()

    lab.become_tenant(TEAM, RULES)
    for kind in ["jobs", "pods", "serviceaccounts", "networkpolicies"]:
        assert sh("kubectl", "auth", "can-i", "create", kind, "-n", TEAM, codes=(1,)).strip() == "no"
    before = site_objects()
    assert "networkpolicy/team1/default-deny" in before

    # The installation adds three objects, and changes no object of the site.
    output = lab.run("timeout", "180", "build/install/install.sh", "--yes")
    installed = site_objects()
    assert changes(before, installed) == INSTALLED, changes(before, installed)
    for name in ["evaluate", "pretrain"]:
        lab.says(output, f"pytorchjob team1/{name}: queue default-queue holds it")

    # A second installation changes nothing.
    lab.run("build/install/install.sh", "--yes")
    again = site_objects()
    assert again == installed, changes(installed, again)

    # The uninstaller removes the jobs, and keeps the checkpoints.
    lab.uninstall()
    left = changes(before, site_objects())
    assert left == {"persistentvolumeclaim/team1/checkpoints"}, left
