"""Runs Kueue and JobSet with their webhooks against the loopback control plane, one bundle at a time."""

import base64
import collections
import os
import subprocess
import threading
import time
from pathlib import Path

import yaml

from kit import api, control_plane, nodes
from kit.bundle import json_report, load
from kit.namespaces import wait
from kit.runner import sh

PROGRAMS = Path(os.environ["AIC_CONTROLLERS"])
KUEUE = "kueue.x-k8s.io/v1beta2"
ADMISSION = "admissionregistration.k8s.io/v1"
JOBSET = ("jobset.x-k8s.io/v1alpha2", "JobSet")
# No controller creates pods for these kinds, so Kueue's admission is their result.
ADMITTED_ONLY = [
    ("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet"),
    ("kubeflow.org/v1", "PyTorchJob"),
    ("kubeflow.org/v2beta1", "MPIJob"),
    ("trainer.kubeflow.org/v1alpha1", "TrainJob"),
    ("ray.io/v1", "RayJob"),
]
RUNTIMES = [("trainer.kubeflow.org/v1alpha1", kind) for kind in ("TrainingRuntime", "ClusterTrainingRuntime")]
# What a bundle leaves behind, with owners before the objects that they create.
KINDS = [
    (ADMISSION, "ValidatingAdmissionPolicyBinding"),
    (f"{ADMISSION}beta1", "MutatingAdmissionPolicyBinding"),
    *ADMITTED_ONLY,
    *RUNTIMES,
    JOBSET,
    *(("apps/v1", kind) for kind in ("Deployment", "StatefulSet", "ReplicaSet")),
    ("batch/v1", "Job"),
    *(("v1", kind) for kind in ("Pod", "ResourceQuota", "PersistentVolumeClaim", "PersistentVolume", "Node")),
    *(("resource.k8s.io/v1", kind) for kind in ("ResourceClaim", "ResourceClaimTemplate", "ResourceSlice")),
    *((KUEUE, kind) for kind in ("Workload", "LocalQueue", "ClusterQueue", "Cohort", "ResourceFlavor", "Topology")),
    (KUEUE, "WorkloadPriorityClass"),
    ("node.k8s.io/v1", "RuntimeClass"),
    ("storage.k8s.io/v1", "StorageClass"),
]
APPLIED = {kind for _, kind in KINDS} | {
    *("Namespace", "ServiceAccount", "ConfigMap", "PriorityClass", "Role", "RoleBinding"),
    *("ValidatingAdmissionPolicy", "MutatingAdmissionPolicy"),
}
FIRST = {"ResourceClaimTemplate", "TrainingRuntime", "ServiceAccount"}
processes = {}


def render(name, *options):
    return load(sh("helm", "template", name, PROGRAMS / "charts" / name, "--namespace", f"{name}-system", *options))


def start_control_plane(options="", manager="", **more):
    """The control plane is 1.34, in which MutatingAdmissionPolicy is still in beta."""
    gates = f"--feature-gates=MutatingAdmissionPolicy=true --runtime-config={ADMISSION}beta1=true"
    control_plane.start(f"{gates} {options}", manager, **more)
    subject = ["-subj", "/CN=webhook", "-addext", "subjectAltName=IP:127.0.0.1"]
    for directory in ("certs", "etc/kueue/metrics", "work"):
        os.makedirs(f"/var/tmp/{directory}")
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "tls.key"]
    sh("openssl", "req", "-x509", *key, "-out", "tls.crt", *subject, cwd="/var/tmp/certs")
    # Kueue reads its metrics certificate from a fixed path.
    os.symlink("/var/tmp/certs", "/var/tmp/etc/kueue/metrics/certs")
    sh("mount", "-t", "overlay", "lab", "-o", "lowerdir=/etc,upperdir=/var/tmp/etc,workdir=/var/tmp/work", "/etc")


def define_kinds(chart):
    crds = [item for item in chart if item["kind"] == "CustomResourceDefinition"]
    for crd in crds:
        crd["spec"].pop("conversion", None)
        crd["spec"]["versions"] = [version for version in crd["spec"]["versions"] if version["storage"]]
        api.call("POST", api.path(crd["apiVersion"], crd["kind"]), crd)

    # A controller exits if the discovery document lacks one of its kinds.
    names = {crd["metadata"]["name"] for crd in crds}
    assert wait(lambda: names <= set(sh("kubectl", "api-resources", "-o", "name", codes=(0, 1)).split()), 120)


def start(options="", manager="", with_jobset=True):
    """Without JobSet's program, its CRD has no schema."""
    start_control_plane(options, manager)
    jobset = render("jobset", "--include-crds") if with_jobset else []
    define_kinds(render("kueue") + jobset)
    kinds = [*ADMITTED_ONLY, *RUNTIMES, ("ray.io/v1", "RayCluster"), JOBSET]
    control_plane.define_kinds([api.new(*kind, "any", None if "ClusterT" in kind[1] else "any") for kind in kinds])

    if with_jobset:
        run("jobset", {"apiVersion": "config.jobset.x-k8s.io/v1alpha1", "kind": "Configuration"}, 9444)
        register(jobset, 9444)
    threading.Thread(target=nodes.run_pods, daemon=True).start()


def run(name, configuration, port):
    """Changes only the listeners, the certificates and leader election."""
    configuration.update(
        health={"healthProbeBindAddress": f"127.0.0.1:{port + 100}"},
        metrics={"bindAddress": "0"},
        webhook={"port": port, "certDir": "/var/tmp/certs"},
        internalCertManagement={"enable": False},
    )
    configuration["leaderElection"] = {"leaderElect": False}
    if name == "jobset":
        configuration["metrics"]["certDir"] = "/var/tmp/certs"
    Path(f"/var/tmp/{name}.yaml").write_text(yaml.safe_dump(configuration))
    log = Path(f"/var/tmp/{name}.log")
    with log.open("w") as output:
        processes[name] = subprocess.Popen([PROGRAMS / name, f"--config=/var/tmp/{name}.yaml"], stderr=output)

    def is_ready():
        assert processes[name].poll() is None, log.read_text()[-2000:]
        return sh("curl", "-s", f"http://127.0.0.1:{port + 100}/readyz", codes=(0, 7)) == "ok"

    assert wait(is_ready, 120), log.read_text()[-2000:]


def register(chart, port):
    authority = base64.b64encode(Path("/var/tmp/certs/tls.crt").read_bytes()).decode()
    for item in (item for item in chart if item["kind"].endswith("WebhookConfiguration")):
        for hook in item["webhooks"]:
            address = f"https://127.0.0.1:{port}{hook['clientConfig']['service']['path']}"
            hook["clientConfig"] = {"url": address, "caBundle": authority}
        api.apply(item)


def start_kueue():
    templates = ["-s", "templates/webhook/manifests.yaml", "-s", "templates/manager/manager-config.yaml"]
    # OpenShift installs Kueue from its catalog, so the lab uses the chart's defaults.
    values = [f"--values={path}" for path in Path("build/install").glob("kueue/values.yaml")]
    chart = render("kueue", *values, *templates)
    (text,) = next(item for item in chart if item["kind"] == "ConfigMap")["data"].values()
    configuration = yaml.safe_load(text)
    configuration.setdefault("featureGates", {})["VisibilityOnDemand"] = False
    run("kueue", configuration, 9443)
    register(chart, 9443)


def stop_kueue():
    for kind in ("Mutating", "Validating"):
        for item in api.items(ADMISSION, f"{kind}WebhookConfiguration"):
            if "kueue" in item["metadata"]["name"]:
                api.delete(item)
    if kueue := processes.pop("kueue", None):
        kueue.kill()
        kueue.wait()


def reset():
    stop_kueue()

    def is_empty():
        found = False
        for kind in KINDS:
            for item in api.items(*kind):
                found = True
                api.delete(item)
                if item["metadata"].get("finalizers"):
                    api.merge(item, {"metadata": {"finalizers": None}})
        return not found

    assert wait(is_empty, 120)


def objects(directory):
    path = Path("build/kubernetes", directory)
    return load(sh("kubectl", "kustomize", path)) if path.exists() else []


def apply(directory):
    for item in sorted(map(nodes.substitute, objects(directory)), key=lambda item: item["kind"] not in FIRST):
        if item["kind"].startswith("MutatingAdmissionPolicy"):
            item["apiVersion"] += "beta1"
        if item["kind"] == "TrainJob":
            # Kueue's webhook must see the TrainingRuntime first. install.sh also retries.
            wait(lambda item=item: api.apply(item, codes=(200, 201, 403))["kind"] != "Status", 10)
        if item["kind"] in APPLIED:
            api.apply(item)


def scale_to_minimum():
    """Stands in for the autoscalers. Without them, an autoscaled server keeps one replica."""
    for item in objects("workloads"):
        spec = item.get("spec", {})
        target = spec.get("scaleTargetRef")
        if not target:
            continue

        server = api.new(target["apiVersion"], target["kind"], target["name"], item["metadata"]["namespace"])
        api.merge(server, {"spec": {"replicas": spec.get("minReplicas", spec.get("minReplicaCount"))}}, "/scale")


def install(example=None):
    """Installs the bundle in `build`, except for its workloads."""
    reset()
    nodes.join(example)
    for directory in ("namespaces", "runtime", "storage"):
        apply(directory)
    nodes.add_addon_pods(json_report("capacity")["addons"])
    start_kueue()
    apply("scheduling")
    apply("policy")
    # Job templates need their ServiceAccounts.
    for item in (item for item in objects("workloads") if item["kind"] == "ServiceAccount"):
        api.apply(item, codes=(200, 201, 404))
    static = (claim for claim in api.items("v1", "PersistentVolumeClaim") if "volumeName" in claim["spec"])
    assert all(
        wait(lambda claim=claim: api.call("GET", api.url(claim))["status"]["phase"] == "Bound") for claim in static
    )
    assert wait(lambda: all(api.condition(queue, "Active") for queue in api.items(KUEUE, "LocalQueue")))
    wait(
        lambda: all(api.condition(queue, "Active")["status"] == "True" for queue in api.items(KUEUE, "LocalQueue")), 10
    )
    assert wait(lambda: all("used" in quota["status"] or not quota["spec"].get("hard") for quota in quotas()))


def quotas():
    return api.items("v1", "ResourceQuota")


def name_of(item):
    labels = item["metadata"].get("labels", {})
    return labels.get("app.kubernetes.io/name") or labels.get("job-name") or item["metadata"]["name"]


def admitted_pods(workload):
    is_admitted = api.condition(workload, "Admitted").get("status") == "True"
    return sum(pods["count"] for pods in workload["status"]["admission"]["podSetAssignments"]) if is_admitted else 0


def observe():
    """Returns the started pods by workload, whether the controllers are idle, and the versions of all objects."""
    pods = [pod for pod in api.items("v1", "Pod") if pod["metadata"]["namespace"] != "kube-system"]
    workloads = api.items(KUEUE, "Workload")
    started = collections.Counter(name_of(pod) for pod in pods if pod["status"]["phase"] == "Running")
    expected = 0
    for workload in workloads:
        owner = workload["metadata"].get("ownerReferences", [{}])[0]
        if (owner.get("apiVersion"), owner.get("kind")) not in ADMITTED_ONLY:
            expected += admitted_pods(workload)
        elif admitted_pods(workload):
            started[owner["name"]] += admitted_pods(workload)
    queued = [pod for pod in pods if "kueue.x-k8s.io/podset" in pod["metadata"].get("labels", {})]
    is_idle = (
        all(api.condition(workload, "QuotaReserved") for workload in workloads)
        and not any(
            admitted_pods(item) and api.condition(item, "Evicted").get("status") == "True" for item in workloads
        )
        and expected == sum(pod["status"]["phase"] == "Running" for pod in queued)
        and not any("nodeName" in pod["spec"] and pod["status"]["phase"] == "Pending" for pod in pods)
    )
    return started, is_idle, [item["metadata"]["resourceVersion"] for item in pods + workloads]


def settle(before=None):
    """Waits until nothing changes any more, and returns the started pods."""
    last, since = None, time.monotonic()
    deadline = since + 90
    while True:
        assert time.monotonic() < deadline, "the controllers keep changing objects"
        started, is_idle, versions = observe()
        if versions != last:
            last, since = versions, time.monotonic()
        if time.monotonic() - since > (1 if is_idle and versions != before else 12):
            return started
        time.sleep(0.25)


def submit(*workloads):
    for name in workloads:
        before = observe()[2]
        apply(f"workloads/{name}")
        started = settle(before)
    return started


def awaits_missing_controller():
    """Kueue ends the eviction of a LeaderWorkerSet's group only through its pods."""
    return any(
        workload["metadata"]["name"].startswith("leaderworkerset-")
        and api.condition(workload, "Evicted").get("status") == "True"
        and admitted_pods(workload)
        for workload in api.items(KUEUE, "Workload")
    )


def reasons():
    found = [(item["metadata"]["name"], api.condition(item, "QuotaReserved")) for item in api.items(KUEUE, "Workload")]
    found += [
        (pod["metadata"]["name"], api.condition(pod, "PodScheduled"))
        for pod in api.items("v1", "Pod")
        if pod["status"]["phase"] == "Pending"
    ]
    return "\n".join(f"  {name}: {state.get('message')}" for name, state in found if state.get("status") != "True")
