"""Invariants for the objects that a bundle adds to an existing cluster."""

from kit.bundle import load
from oracle.bundles import Bundle
from oracle.nodes import Node
from oracle.pods import Pod
from oracle.violations import Violation, Violations

HOST_SETTINGS = "cluster/manifests/gpus.yaml"


def check(bundle: Bundle, _node: Node, _pod: Pod) -> Violations:
    """Each object needs a namespace that exists, and a tenant's README must list the cluster-wide kinds."""
    if bundle.cell.install == "new":
        return

    # No script applies OpenShift's host settings, so the page must ask the cluster's owner for them.
    for_owner = load(bundle.files.get(HOST_SETTINGS, "")) if bundle.states(f"apply `{HOST_SETTINGS}`") else []

    for item in bundle.objects:
        if item in bundle.workload or item in for_owner:
            continue

        kind, namespace = item["kind"], item["metadata"].get("namespace")
        if namespace and not has_namespace(bundle, namespace):
            text = f"the bundle puts a {kind} into {namespace}, which it neither creates nor requires"
            yield Violation(text, namespace)
        if not namespace and bundle.cell.install == "tenant" and not bundle.states(f"cluster-wide kinds: .*{kind}"):
            yield Violation(f"a tenant cannot create the bundle's {kind}")


def has_namespace(bundle: Bundle, name: str) -> bool:
    if name in ("team", "default", "kube-system") or bundle.cell.distribution == "openshift":
        return True
    return bool(bundle.named("Namespace", name)) or bundle.states(f"namespace `?{name}")
