"""The objects for Argo CD and Flux, with their upstream CRDs. Neither controller runs."""

import threading

import designs
import lab
import upstream

from kit import api, control_plane
from kit.bundle import build_design, load, objects
from kit.control_plane import kubectl

APPLICATIONS = ("argoproj.io/v1alpha1", "Application")
CASCADE = "resources-finalizer.argocd.argoproj.io"
REPOSITORY = "https://git.example.com/cluster.git"


def connect():
    lab.run("sh", "build/install/argocd/connect.sh", REPOSITORY, "stable")


def sync_root():
    """Applies the root's Applications, as Argo CD does after a push."""
    manifests = kubectl("kustomize build/install/argocd")
    kubectl("apply --server-side --force-conflicts --field-manager=argocd-controller -f -", stdin=manifests)
    return {item["metadata"]["name"] for item in load(manifests) if item["kind"] == "Application"}


def follow_instruction(text):
    instruction = text.rpartition("By hand:")[2]
    if "push" in instruction:
        sync_root()
    if "connect.sh" in instruction:
        connect()


def applications():
    return {item["metadata"]["name"]: item for item in api.items(*APPLICATIONS)}


def record_cascades(names):
    """Argo CD deletes the objects of an Application that is deleted while it has the finalizer."""
    for event in api.watch(*APPLICATIONS):
        metadata = event["object"]["metadata"]
        finalizers = [name for name in metadata.get("finalizers", []) if name.startswith(CASCADE)]
        if event["type"] == "MODIFIED" and "deletionTimestamp" in metadata and finalizers:
            names.append(metadata["name"])
            api.merge(event["object"], {"metadata": {"finalizers": None}})


def test_argocd_rename():
    def design(name):
        return designs.design(designs.SERVICE, name=name, settings="gitops = argocd, extras = []")

    build_design(design("lab"))
    lab.start()
    upstream.create_definitions("argo-cd")
    api.apply(api.new("v1", "Namespace", "argocd"))
    api.apply(api.new("v1", "ConfigMap", "argocd-cm", "argocd"))

    lab.install()
    connect()
    units = sync_root()

    # Argo CD's CLI and web interface can add this finalizer.
    api.merge(applications()["lab"], {"metadata": {"finalizers": [CASCADE]}})
    before, cascades = applications(), []
    threading.Thread(target=record_cascades, args=[cascades], daemon=True).start()

    lab.write_rollout(design("campus"))
    lab.confirm_after(follow_instruction, "sh", "rollout.sh", "--yes")
    after = applications()
    assert after.keys() - units == {"campus"}, after.keys()
    assert not cascades, cascades

    assert after["campus"]["spec"]["source"]["repoURL"] == REPOSITORY
    assert after["campus"]["spec"]["source"]["targetRevision"] == "stable"
    assert all(after[name]["metadata"]["uid"] == before[name]["metadata"]["uid"] for name in units)


def uninstalls_to_retry(action, default):
    """Whether helm-controller can uninstall the release after a failure. `default` is its remediation."""
    if action.get("strategy", {}).get("name") == "RetryOnFailure":
        return False

    remediation = action.get("remediation", {})
    remediates = remediation.get("retries", 0) != 0 or remediation.get("remediateLastFailure", False)
    return remediates and remediation.get("strategy", default) == "uninstall"


def test_flux_releases():
    build_design(designs.design(designs.QUEUE, existing=[], settings="gitops = flux", monitoring=True))
    control_plane.start()
    upstream.create_definitions("flux")

    # The API server drops each field that the CRD lacks.
    api.apply(api.new("v1", "Namespace", "flux-system"))
    control_plane.create([item for item in objects("build/install/flux") if item["kind"] == "HelmRelease"])
    stored = {item["metadata"]["name"]: item["spec"] for item in control_plane.items("helmreleases")}
    assert stored.keys() >= {"gpu-operator", "kube-prometheus-stack", "kueue"}, stored.keys()

    for name, spec in stored.items():
        for action, default in [("install", "uninstall"), ("upgrade", "rollback")]:
            assert spec[action].get("disableTakeOwnership"), f"the {action} of {name} takes over other objects"
            assert not uninstalls_to_retry(spec[action], default), f"a failed {action} uninstalls {name}"
