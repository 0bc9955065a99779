"""A real Kubernetes control plane on loopback. There are no kubelets, operators or CSI drivers."""

import json
import os
import subprocess
from pathlib import Path

from kit.namespaces import wait
from kit.runner import sh

# The control plane is 1.34, in which MutatingAdmissionPolicy is still in beta.
BETA_POLICIES = [
    "--feature-gates=MutatingAdmissionPolicy=true",
    "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
]


def kubectl(command, **options):
    return sh("kubectl", *command.split(), **options)


def items(kind):
    return json.loads(kubectl(f"get {kind} -A -o json"))["items"]


def create(objects):
    if objects:
        kubectl(
            "create --validate=false -f -", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        )


def new(kind, name, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def daemon(command):
    subprocess.Popen(command.split(), cwd="/var/tmp", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def start_api_server(context, options):
    daemon(
        "kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --cert-dir=. "
        "--token-auth-file=tokens --service-account-key-file=key --service-account-signing-key-file=key --service-account-issuer=test "
        "--authorization-mode=RBAC --allow-privileged --endpoint-reconciler-type=none --disable-admission-plugins=TaintNodesByCondition "
        + options
    )
    probe = f"get --raw /readyz --context={context}"
    assert wait(lambda: kubectl(probe, codes=(0, 1)) == "ok", 120), "the API server did not start"


def start(options="", manager="", controllers="*,-node-lifecycle-controller"):
    token, config = os.urandom(16).hex(), os.environ["KUBECONFIG"]
    Path("/var/tmp/tokens").write_text(f"{token},admin,1,system:masters\n")
    sh("openssl", "genrsa", "-out", "/var/tmp/key", "2048")
    kubectl("config set-cluster test --server=https://127.0.0.1:6443 --insecure-skip-tls-verify")
    kubectl(f"config set-credentials admin --token={token}")
    kubectl("config set-context test --cluster=test --user=admin")
    kubectl("config use-context test")
    daemon("etcd --unsafe-no-fsync")
    start_api_server("test", options)
    common = f"--kubeconfig={config} --leader-elect=false --secure-port=0 --kube-api-qps=500"
    daemon(f"kube-controller-manager {common} --controllers={controllers} {manager}")
    daemon(f"kube-scheduler {common}")
    assert wait(lambda: kubectl("get serviceaccount default --ignore-not-found")), (
        "the controller manager did not start"
    )


def use_beta_policies() -> None:
    """Changes the bundle for an API server that has the options BETA_POLICIES."""
    for file in Path("build/kubernetes/namespaces").glob("*.policy.yaml"):
        file.write_text(file.read_text().replace("v1\nkind: MutatingAdmission", "v1beta1\nkind: MutatingAdmission"))


def start_second(context):
    """Adds a cluster that has only an API server. The current context does not change."""
    kubectl(f"config set-cluster {context} --server=https://127.0.0.1:6444 --insecure-skip-tls-verify")
    kubectl(f"config set-context {context} --cluster={context} --user=admin")
    start_api_server(context, f"--secure-port=6444 --etcd-prefix=/{context}")


def plural_of(kind):
    name = kind.lower()
    if name.endswith("y") and not name.endswith("ay"):
        return f"{name[:-1]}ies"
    return f"{name}es" if name.endswith("s") else f"{name}s"


def definitions(objects):
    """Returns CRDs without schemas. The Rust tests validate custom resources against the upstream schemas."""
    served, found = kubectl("api-versions").split(), {}
    for item in (item for item in objects if item["apiVersion"] not in served):
        group, version = item["apiVersion"].split("/")
        plural = plural_of(item["kind"])
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        spec = {
            "group": group,
            "names": {"kind": item["kind"], "plural": plural},
            "scope": "Namespaced" if "namespace" in item["metadata"] else "Cluster",
            "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
        }
        definition = new(
            "CustomResourceDefinition", f"{plural}.{group}", apiVersion="apiextensions.k8s.io/v1", spec=spec
        )
        definition["metadata"]["annotations"] = {"api-approved.kubernetes.io": "unapproved"}
        found[plural, group] = definition
    return list(found.values())


def create_definitions(crds):
    create(crds)
    assert wait(lambda: all(crd["status"]["acceptedNames"]["kind"] for crd in items("crd")))


def define_kinds(objects):
    create_definitions(definitions(objects))


def provision_volumes():
    existing = {volume["metadata"]["name"] for volume in items("pv")}
    policies = {item["metadata"]["name"]: item["reclaimPolicy"] for item in items("storageclass")}
    for claim in items("pvc"):
        metadata, spec = claim["metadata"], claim["spec"]
        if "volumeName" not in spec and metadata["uid"] not in existing:
            volume = {key: spec[key] for key in ("accessModes", "storageClassName", "volumeMode") if key in spec}
            volume.update(
                capacity=spec["resources"]["requests"],
                hostPath={"path": "/unused"},
                persistentVolumeReclaimPolicy=policies.get(spec.get("storageClassName"), "Retain"),
                claimRef={key: metadata[key] for key in ("name", "namespace", "uid")},
            )
            create([new("PersistentVolume", metadata["uid"], spec=volume)])


def warning_events() -> str:
    """The latest warnings, for the message of a failed check."""
    return kubectl("get events --all-namespaces --field-selector type=Warning --sort-by .lastTimestamp")[-3000:]
