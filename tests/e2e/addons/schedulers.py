"""Installs a scheduler and the job operators twice, while a workload of each kind runs."""

import base64
import collections
import functools
import shutil
import socket
import ssl
from pathlib import Path

import designs
import github
import installation
import kubelet
import pod_network
from containers import SUPPLIED
from daemons import eventually
from jobs import ray_dashboard
from servers import serve

from kit import api, restarts
from kit.bundle import edit, load
from kit.runner import aic

DESIGN = Path(__file__).resolve().parents[1] / "controllers/jobs/designs/apply-twice.aic"
IMAGE = "registry.example.com/app"
JOBS = ["jobset", "trainjob", "mpijob", "rayjob", "sweep"]
SERVERS = ["group", "server"]
PODS_PER_WORKLOAD = 2

OPERATORS = ["jobset", "lws", "kubeflow-trainer", "kuberay-operator", "mpi-operator"]
SCHEDULER_CHARTS = {"volcano": "volcano", "kai": "kai-scheduler", "kueue": "kueue"}
RAY_DASHBOARD_PORT = 8265


def start(scheduler):
    shutil.copy(DESIGN, designs.DESIGN)
    edit("scheduler = kube", f"scheduler = {scheduler}")
    if scheduler == "volcano":
        # The TrainJob also creates a JobSet.
        edit("form = jobset", "form = volcano")
    aic("build")

    shutil.copytree(SUPPLIED / "charts/mpi-operator", github.REPOSITORIES / "kubeflow/mpi-operator/manifests")
    github.publish("kubeflow/mpi-operator")

    kubelet.endless.add(IMAGE)
    kubelet.stand_ins[IMAGE] = publish_ray_head
    installation.start(SCHEDULER_CHARTS[scheduler], *OPERATORS)
    serve(ray_dashboard.Handler, pod_network.LAB, RAY_DASHBOARD_PORT)


def publish_ray_head(pod):
    """The lab's DNS has no records for headless Services."""
    metadata = pod["metadata"]
    if cluster := metadata["labels"].get("ray.io/cluster"):
        name = f"{cluster}-head-svc.{metadata['namespace']}.svc.{pod_network.domain}"
        pod_network.records = pod_network.records | {name: pod_network.LAB}


def expect_running(*workloads):
    def waiting():
        counts = collections.Counter(name.split("-")[0] for name in workload_pods())
        return [name for name in workloads if counts[name] != PODS_PER_WORKLOAD]

    assert eventually(lambda: not waiting(), 400), f"these workloads do not run: {waiting()}"


def workload_pods():
    for pod in api.items("v1", "Pod"):
        if pod["spec"]["containers"][0]["image"].startswith(IMAGE) and pod["status"]["phase"] == "Running":
            yield pod["metadata"]["name"]


def webhooks():
    """The Service of each webhook, and the CA that the API server trusts for it."""
    found = set()
    for kind in ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"):
        for item in api.items("admissionregistration.k8s.io/v1", kind):
            for client in (hook["clientConfig"] for hook in item["webhooks"]):
                authority = base64.b64decode(client["caBundle"]).decode()
                found.add((client["service"]["namespace"], client["service"]["name"], authority))
    return found


def replicas(namespace, name):
    """The address and port of each ready pod of a webhook's Service."""
    service = api.call("GET", api.path("v1", "Service", namespace, name))
    (port,) = (port for port in service["spec"]["ports"] if port["port"] == 443)
    return set(pod_network.backends(service, port.get("name", "")))


def replace_one_replica_per_webhook():
    """A new pod reads the certificate that the second installation has left in the Secret."""
    before = {(namespace, name): replicas(namespace, name) for namespace, name, _ in webhooks()}
    addresses = {max(found)[0] for found in before.values()}
    for pod in api.items("v1", "Pod"):
        if pod["status"].get("podIP") in addresses:
            api.delete(pod)

    def waiting():
        return [service for service, old in before.items() if not replicas(*service) - old]

    assert eventually(lambda: not waiting(), 300), f"these webhooks got no new pod: {waiting()}"


def webhook_failures():
    """The lab's proxy always uses the first replica, so this connects to each replica."""
    failures = []
    for namespace, name, authority in webhooks():
        context = ssl.create_default_context(cadata=authority)
        for address in replicas(namespace, name):
            try:
                with socket.create_connection(address, timeout=30) as connection:
                    context.wrap_socket(connection, server_hostname=f"{name}.{namespace}.svc").close()
            except OSError as error:
                failures.append(f"{name} at {address}: {error}")
    return failures


def reinstall(scheduler):
    start(scheduler)
    installation.install()
    expect_running(*JOBS, *SERVERS)
    assert eventually(lambda: ray_dashboard.submissions), "KubeRay has not submitted the job"

    with restarts.forbidden():
        installation.install()
    assert not webhook_failures(), webhook_failures()

    replace_one_replica_per_webhook()
    assert eventually(lambda: not webhook_failures()), webhook_failures()

    for item in load(aic("job", "trainjob", "--name", "later")):
        api.apply(item)
    expect_running(*JOBS, *SERVERS, "later")


def reinstall_volcano():
    """Every upgrade restarts Volcano's webhook, so `install.sh` upgrades the release only if that is necessary."""
    reinstall("volcano")
    controllers = api.new("apps/v1", "Deployment", "volcano-controllers", "volcano-system")

    def installed_replicas():
        installation.run("sh install/install.sh --yes")
        return api.call("GET", api.url(controllers))["spec"]["replicas"]

    api.delete(controllers)
    assert installed_replicas() == 2

    values = Path("build/install/volcano/values.yaml")
    values.write_text(values.read_text().replace("controller_replicas: 2", "controller_replicas: 1"))
    assert installed_replicas() == 1
    assert eventually(lambda: not webhook_failures()), webhook_failures()


TESTS = {
    "volcano": reinstall_volcano,
    "kai": functools.partial(reinstall, "kai"),
    "kueue": functools.partial(reinstall, "kueue"),
}
