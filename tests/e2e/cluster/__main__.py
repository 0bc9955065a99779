"""Applies bundles to a real API server and scheduler, and installs a chart with Helm and helmfile."""

import collections
import functools
import json
import re
import shutil
import threading
from pathlib import Path

import dead_hosts
import drift
import manifest_placement
import members
import node_names
import old_state
import packing
import patch_verdicts
import patches
import pod_security
import private
import ready_busy
import ready_devices
import ready_excuses
import ready_jobs
import server_orders
import writers

from kit import control_plane, gpu_records, nodes
from kit.bundle import build, capacity, examples, load, read_plan
from kit.control_plane import create, items, kubectl, new
from kit.namespaces import wait
from kit.runner import EXAMPLES, aic, main, replace_program, sh

ORDER = [
    "namespaces",
    "runtime",
    "gpu",
    "network",
    "rails",
    "storage",
    "scheduling",
    "policy",
    "observability",
    "gateways",
    "workloads",
]
# The control plane is 1.34, in which MutatingAdmissionPolicy and image volumes are still in beta.
BETA_FEATURES = (
    "--feature-gates=MutatingAdmissionPolicy=true,ImageVolume=true "
    "--runtime-config=admissionregistration.k8s.io/v1beta1=true"
)


def start(example=None, options="", manager=""):
    control_plane.start(f"{BETA_FEATURES} {options}", manager)
    create([nodes.node_of(host) for host in gpu_records.hosts(Path("build"), example)])
    replace_program("awk", shutil.which("original-awk"))


def create_addon_pods():
    """Creates pods with the requests of the add-ons. The DaemonSets of a node share one pod."""

    def pod(name, requests, **spec):
        containers = [
            {"name": f"c{index}", "image": "unused", "resources": {"requests": amounts}}
            for index, amounts in enumerate(requests)
        ]
        return new("Pod", name, spec={"containers": containers, **spec})

    daemons, pods = collections.defaultdict(list), []
    for addon in capacity()["addons"]:
        assert len(addon["placed"]) == addon["pods"], addon
        for host in addon["placed"]:
            if addon["kind"] == "DaemonSet":
                daemons[host].append(addon["requests"])
            else:
                pods.append(pod(f"{addon['name'].replace('/', '-')}-{len(pods)}", [addon["requests"]]))
    create([pod(host, requests, nodeName=host) for host, requests in daemons.items()] + pods)


def needs_operator(spec):
    # HAMi's webhook gives such pods to its own scheduler.
    shares_gpu = any("nvidia.com/gpumem" in it["resources"].get("limits", {}) for it in spec["containers"])
    return spec["schedulerName"] != "default-scheduler" or "resourceClaims" in spec or shares_gpu


def unscheduled():
    control_plane.provision_volumes()
    problems = [
        (pod["metadata"]["name"], pod["status"].get("conditions"))
        for pod in items("pods --field-selector=spec.nodeName=")
        if not needs_operator(pod["spec"])
    ]
    for item in items("deployments,statefulsets,jobs"):
        wanted = item["spec"].get(
            "replicas", min(item["spec"].get("parallelism", 1), item["spec"].get("completions", 1))
        )
        if not item["spec"].get("suspend") and item["status"].get("replicas", item["status"].get("active", 0)) < wanted:
            problems.append((item["metadata"]["name"], item["status"]))
    return problems


def check_access(queue):
    user = f"--as=user --as-group={queue['name']} -n {queue['namespace']}"
    for request, answer in {
        "create jobs": "yes",
        "create pods": "no",
        "get secrets": "no",
        "create jobs -n kube-system": "no",
    }.items():
        assert kubectl(f"auth can-i {user} {request}", codes=(0, 1)).strip() == answer, request


def apply(directory):
    rendered = kubectl(f"kustomize {directory}")
    # A GitOps bundle keeps empty directories, so that the controller deletes their former objects.
    if not rendered:
        return

    rendered = rendered.replace("v1\nkind: MutatingAdmissionPolicy", "v1beta1\nkind: MutatingAdmissionPolicy")
    kubectl("apply --server-side -f -", stdin=rendered)


def test_bundle(example, edits=()):
    build(example, edits)
    if scripts := list(Path("build").rglob("*.sh")):
        sh("shellcheck", *scripts)
    start(None if edits else example)
    return install()


def required_namespaces():
    """The namespaces that an existing cluster must have, or that the user of a layer creates."""
    if (page := Path("build/install/README.md")).exists():
        return re.findall(r"kubectl get namespace (\S+)", page.read_text())
    return re.findall(r"kubectl create namespace (\S+)", Path("build/README.md").read_text())


def install():
    directories = [path for name in ORDER if (path := Path("build/kubernetes", name)).exists()]
    bundle = [item for path in directories for item in load(kubectl(f"kustomize {path}"))]
    control_plane.define_kinds(bundle)
    create([new("Namespace", name) for name in required_namespaces()])
    if Path("build/kubernetes/nodes/apply.sh").exists():
        sh("build/kubernetes/nodes/apply.sh")
    create_addon_pods()
    for path in directories:
        apply(path)
    assert wait(lambda: not unscheduled(), 90), unscheduled()[:3]
    # A bundle for an existing cluster leaves the users' rights to its owner.
    if any(item["kind"] == "RoleBinding" for item in bundle):
        for queue in read_plan()["queues"][:1]:
            check_access(queue)
    return bundle


def test_example(example):
    drift.check(test_bundle(example))


def test_member(example, workload):
    build(example)
    start(example, *members.certificate_options())
    install()
    members.check(workload)


def install_private(example, placement="", choice=0, edits=()):
    """Installs an example with a private workload, after an edit that AIC1117 suggests."""
    build(example, edits)
    private.follow_help(placement, choice)
    start(example)
    private.create_prerequisites()
    install()


def test_private_training(*namespaces):
    listed = f"queue research {{ namespace = {json.dumps(namespaces)},"
    install_private("training", edits=[("queue research {", listed)] if len(namespaces) > 1 else [])
    private.check_apart("research", namespaces, ["ServiceAccount/hello", "PersistentVolumeClaim/data"])


def test_private_university():
    install_private("university", 'namespace = "s01", pool = gpus')
    private.check_apart("s01", ["s01"], ["ServiceAccount/notebook-{}", "PersistentVolumeClaim/home-{}"])


def test_private_stated():
    install_private("training", choice=1)
    private.check_shared("research")


def test_small_hosts():
    test_bundle("workstations", [("memory = 32GiB", "memory = 8GiB"), ("gpus = 2 }", "gpus = 2, memory = 32GiB }")])
    for name, code in (("aic-default", 0), ("system-node-critical", 1)):
        kubectl(
            f'run {name} -n everyone --image=unused --overrides={{"spec":{{"priorityClassName":"{name}"}}}}',
            codes=(code,),
        )


def test_chart(installer):
    shutil.copytree(Path(__file__).parent / "chart", "chart")
    Path("cluster.aic").write_text(f"""use std
        cluster lab {{ kubernetes = "1.36", distribution = k3s, gitops = {installer}, observability {{ enabled = false }} }}
        host node[3] : cpu_1u
        fabric lan : ethernet {{ attach = all, existing = true }}
        network lan {{ cidr = 192.168.1.0/24 }}
        control_plane {{ hosts = node[0] }}
        pool other {{ hosts = node[1] }}
        pool apps {{ hosts = node[2] }}
        addon web {{ chart = "./chart", after = db }}
        addon db {{ chart = "./chart", pool = apps, values {{ settings {{ removed = null, replaced = "design" }} }} }}""")
    aic("build")
    start()
    threading.Thread(target=nodes.run_pods, daemon=True).start()
    if installer == "helmfile":
        sh("helmfile", "list", cwd="build/install")
        sh("helmfile", "template", cwd="build/install")
        assert not kubectl("get namespace db --ignore-not-found"), "a read-only command changed the cluster"
        sh("helmfile", "sync", cwd="build/install")
    else:
        sh("sh", "-ec", Path("build/install/README.md").read_text().split("```")[1].removeprefix("sh"), cwd="build")
    db, web = items("pods")
    assert [db["metadata"]["annotations"].get(key) for key in ("kept", "replaced", "removed")] == [
        "chart",
        "design",
        None,
    ]
    assert db["spec"]["nodeName"] == "node-2"
    assert int(db["metadata"]["resourceVersion"]) < int(web["metadata"]["resourceVersion"])

    releases = [item["metadata"]["labels"] for item in items("secrets -l owner=helm")]
    assert {labels["name"]: labels.get("aic.local/design") for labels in releases} == {"db": "lab", "web": "lab"}


def test_argo_waves():
    build(
        "addons",
        [(re.search(r"gitops *= helmfile", (EXAMPLES / "addons/cluster.aic").read_text())[0], "gitops = argocd")],
    )
    rendered = {
        (item["kind"], item["metadata"]["name"]): item["metadata"]["annotations"]
        for item in load(kubectl("kustomize build/install/argocd"))
    }
    steps = [("Application", name) for name in ("aic-namespaces", "aic-storage", "mlflow")]
    waves = [int(rendered[step]["argocd.argoproj.io/sync-wave"]) for step in steps]
    assert waves == sorted(set(waves))

    namespace = load(Path("build/kubernetes/namespaces/mlflow.yaml").read_text())[0]
    assert "Prune=false" in namespace["metadata"]["annotations"]["argocd.argoproj.io/sync-options"]


main(
    {
        "kustomize-patches": patches.test,
        "patches": patch_verdicts.test,
        "pod-security": pod_security.test,
        "manifest-placement": manifest_placement.test,
        "manifest-runtime": manifest_placement.test_without_pool,
        "member-training": lambda: test_member("training", "hello"),
        "member-production": lambda: test_member("production", "llama"),
        "packed-replicas": packing.test,
        "private-training": lambda: test_private_training("research"),
        "private-list": lambda: test_private_training("research", "speech"),
        "private-university": test_private_university,
        "private-stated": test_private_stated,
        "ready-busy": ready_busy.test,
        "ready-devices": ready_devices.test,
        "ready-jobs": ready_jobs.test,
        "ready-manifest": ready_excuses.test_manifest,
        "ready-ranks": ready_jobs.test_ranks,
        "ready-secrets": ready_excuses.test_secret,
        "server-orders": server_orders.test,
        "selected-nodes": node_names.test_selected,
        "selected-unequal": node_names.test_unequal,
        "selected-unlabelled": node_names.test_unlabelled,
        "selected-mig": node_names.test_mig,
        "dotted-names": node_names.test_dotted,
        "argo-waves": test_argo_waves,
        "small-hosts": test_small_hosts,
        "helm": lambda: test_chart("none"),
        "helmfile": lambda: test_chart("helmfile"),
    }
    | {f"example-{name}": functools.partial(test_example, name) for name in examples()}
    | dead_hosts.TESTS
    | old_state.TESTS
    | writers.TESTS
)
