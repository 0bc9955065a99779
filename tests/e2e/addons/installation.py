"""Installs and changes a bundle on the loopback control plane, with the bundle's own commands."""

import json
import os
import re
import subprocess
import time
from pathlib import Path

import certificates
import containers
import daemons
import gpu_operator
import kubelet
import pod_network
from daemons import eventually

from kit import api, charts, control_plane, gpu_records, nodes
from kit.bundle import objects
from kit.runner import aic
from kit.threads import repeat

STACK = "kube-prometheus-stack"
MONITORS = [api.new("monitoring.coreos.com/v1", kind, "any", "any") for kind in ("PodMonitor", "ServiceMonitor")]
# The API groups of the bundle's objects that a real chart defines.
GROUPS = {
    STACK: ["monitoring.coreos.com"],
    "keda": ["keda.sh"],
    "cert-manager": ["cert-manager.io"],
    "jobset": ["jobset.x-k8s.io"],
    "lws": ["leaderworkerset.x-k8s.io"],
    "kubeflow-trainer": ["trainer.kubeflow.org"],
    "kuberay-operator": ["ray.io"],
    "mpi-operator": ["kubeflow.org"],
    "kueue": ["kueue.x-k8s.io"],
    "kai-scheduler": ["kai.scheduler", "scheduling.run.ai"],
    "volcano": ["batch.volcano.sh", "scheduling.volcano.sh", "topology.volcano.sh"],
}
# The operator must write its configuration for Debian's programs.
STACK_VALUES = {
    "prometheus": {"prometheusSpec": {"version": "v2.53.3"}},
    "alertmanager": {"alertmanagerSpec": {"version": "v0.28.1"}},
}


def start(*real_charts):
    """Starts a cluster for the bundle in `build`. All other charts are empty, and their CRDs have no schema."""
    pod_network.start()
    start_control_plane()
    for host in gpu_records.hosts(Path("build")):
        nodes.join_host(host)

    real = ("gateway.networking.k8s.io", *(group for chart in real_charts for group in GROUPS.get(chart, [])))
    wanted = [*MONITORS, *objects("build/kubernetes")]
    control_plane.define_kinds([item for item in wanted if not item["apiVersion"].startswith(real)])

    charts.use(containers.SUPPLIED, *real_charts)
    charts.add_values(STACK, json.dumps(STACK_VALUES))

    containers.AUTHORITIES.mkdir()
    kubelet.stand_ins["jkroepke/kube-webhook-certgen"] = certificates.run_certgen
    repeat(kubelet.synchronize, pause=2)
    gpu_operator.start(is_monitored=STACK in real_charts)


def start_control_plane():
    """Pods can reach this API server, and it forwards requests to the providers of metrics."""
    proxy = certificates.self_signed("front-proxy")
    options = [
        f"--bind-address=0.0.0.0 --requestheader-client-ca-file={proxy.certificate}",
        f"--proxy-client-cert-file={proxy.certificate} --proxy-client-key-file={proxy.key}",
        "--requestheader-username-headers=X-Remote-User --requestheader-group-headers=X-Remote-Group",
        "--requestheader-extra-headers-prefix=X-Remote-Extra-",
        f"--client-ca-file={certificates.self_signed('clients').certificate}",
    ]
    control_plane.start(" ".join(options), "--root-ca-file=apiserver.crt --use-service-account-credentials")


def run(commands):
    """Runs shell commands in the bundle. They have their own time limits."""
    if "VERBOSE" in os.environ:
        print(f"  {time.strftime('%T')} {commands.strip()}", flush=True)

    log = daemons.log("commands")
    with log.open("w") as output:
        result = subprocess.run(["sh", "-ec", commands], cwd="build", stdout=output, stderr=output, check=False)
    assert result.returncode == 0, f"{commands}: {log.read_text()[-4000:]}{''.join(unready_pods())}"


def unready_pods():
    """Describes each pod that is not ready. The logs disappear with the test's namespaces."""
    for pod in api.items("v1", "Pod"):
        if pod["status"]["phase"] == "Succeeded" or api.condition(pod, "Ready").get("status") == "True":
            continue

        log = daemons.log(pod["metadata"]["name"])
        detail = log.read_text()[-2000:] if log.exists() else pod["status"]
        yield f"\n{pod['metadata']['name']} is not ready: {detail}"


def install():
    aic("build")
    run("sh install/install.sh --yes")


def install_again(installer=install):
    """The same bundle installs a second time, and replaces no pod."""
    before = settled_pods()
    installer()

    after = settled_pods()
    assert after == before, f"stopped: {before - after}, started: {after - before}"


def settled_pods():
    """An operator needs some time to react, so this waits until the pods have stopped changing."""

    def unchanged():
        before = pods()
        time.sleep(12)
        return pods() == before and before

    found = eventually(unchanged, 300)
    assert found, "the pods keep changing"
    return found


def roll_out():
    """Runs every command that `aic rollout` prints for the changed design."""
    blocks = re.findall(r"```sh\n(.*?)```|Before the next step: `(.*?)`", aic("rollout", "build"), re.DOTALL)
    assert blocks

    aic("build")
    for commands, check in blocks:
        run(commands or check)


def run_rollout_script(instruction):
    """Confirms one manual step, which must start with `instruction`."""
    Path("rollout.sh").write_text(aic("rollout", "build", "--script"))
    aic("build")

    run("cd .. && echo y | sh rollout.sh --yes")
    output = daemons.log("commands").read_text()
    assert f"By hand: {instruction}" in output, output


def pods(name=None):
    """The names and UIDs of the running pods of a workload, or of all running pods."""
    selector = f"app.kubernetes.io/name={name}" if name else ""
    found = api.call("GET", f"/api/v1/pods?labelSelector={selector}")["items"]
    running = (pod["metadata"] for pod in found if pod["status"]["phase"] == "Running")
    return {(pod["name"], pod["uid"]) for pod in running if "deletionTimestamp" not in pod}
