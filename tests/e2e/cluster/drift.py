"""Compares an applied bundle with `aic diff --live`."""

from pathlib import Path

from kit.control_plane import kubectl, plural_of
from kit.runner import aic


def resource_of(item):
    return f"{plural_of(item['kind'])}.{item['apiVersion'].rpartition('/')[0]}".rstrip(".")


def reference(item):
    metadata = item["metadata"]
    return f"{resource_of(item)}/{metadata['name']} -n {metadata.get('namespace', 'default')}"


def report(bundle, code):
    resources = ",".join(sorted(set(map(resource_of, bundle))))
    dump = kubectl(f"get {resources} -A -o json --show-managed-fields")

    # The lab applies MutatingAdmissionPolicies as v1beta1.
    dump = dump.replace("admissionregistration.k8s.io/v1beta1", "admissionregistration.k8s.io/v1")
    Path("dump.json").write_text(dump)
    return aic("diff", "--live", "dump.json", codes=(code,))


def check(bundle):
    report(bundle, 0)

    for server in [item for item in bundle if item["kind"] in ("Deployment", "DaemonSet")][-1:]:
        kubectl(f"set image {reference(server)} *=registry.example.com/hotfix:1")
        assert "registry.example.com/hotfix:1" in report(bundle, 1)

    # The dump must keep another object of the kind. The API server has its own PriorityClasses and ServiceAccounts.
    for deleted in [item for item in bundle if item["kind"] in ("PriorityClass", "ServiceAccount")][:1]:
        kubectl(f"delete {reference(deleted)}")
        lines = report(bundle, 1).splitlines()
        assert any(deleted["kind"] in line and deleted["metadata"]["name"] in line for line in lines), lines
