"""Runs ready.sh on a job whose container cannot start, then runs, and then fails, and on a job that loses a rank."""

import os
import subprocess
import time

from ready_excuses import CLUSTER, ready

from kit import api, control_plane, nodes
from kit.bundle import DESIGN, planned_nodes
from kit.control_plane import create, kubectl
from kit.namespaces import wait
from kit.runner import aic, sh

JOB = 'workload run : batch { image = "example.com/run:1", cpu = 1, memory = 1GiB, restarts = 0 }'
RANKS = JOB.replace("restarts = 0", "restarts = 3, completions = 2, parallelism = 2")


def report(pod, phase, **state):
    name = pod["spec"]["containers"][0]["name"]
    container = {"name": name, "image": "", "imageID": "", "ready": False, "restartCount": 0, "state": state}
    api.merge(pod, {"status": {"phase": phase, "containerStatuses": [container]}}, "/status")


def start(job):
    DESIGN.write_text(CLUSTER + job)
    aic("build")
    control_plane.start()
    create([nodes.node_of(host) for host in planned_nodes()])
    sh("build/kubernetes/nodes/apply.sh")

    for folder in ("namespaces", "workloads"):
        kubectl(f"apply --server-side -k build/kubernetes/{folder}")


def new_pods(count):
    """Waits until that many pods are scheduled and have not started."""

    def find():
        pods = [pod for pod in api.items("v1", "Pod") if "nodeName" in pod["spec"]]
        return [pod for pod in pods if pod["status"]["phase"] == "Pending"]

    assert wait(lambda: len(find()) == count, 60), find()
    return find()


def test():
    began = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    start(JOB)
    (pod,) = new_pods(1)

    for reason in ("ContainerCreating", "ImagePullBackOff"):
        report(pod, "Pending", waiting={"reason": reason})
        text = ready(1)
        assert f"a pod has not started: Pending {reason}" in text, text
        assert f"pod {pod['metadata']['name']} {reason}" in text, text

    report(pod, "Running", running={})
    text = ready(0)
    assert "Not checked" not in text and f"  export KUBECONFIG={os.environ['KUBECONFIG']}\n" in text, text

    report(pod, "Failed", terminated={"exitCode": 1})
    kubectl("wait -n run --for=condition=Failed --timeout=60s jobs --all")
    time.sleep(1)
    text = ready(0)
    assert "Not checked:" in text and "it has failed" in text, text

    # install.sh and the playbook pass their start time. The script does not wait for its time limit.
    command, variables = ["sh", "build/install/ready.sh"], os.environ | {"AIC_BEGAN": began}
    result = subprocess.run(command, env=variables, text=True, capture_output=True, timeout=60, check=False)
    assert result.returncode == 1 and "it has failed" in result.stderr, result


def test_ranks():
    start(RANKS)
    first, second = new_pods(2)
    for pod in (first, second):
        report(pod, "Running", running={})
    ready(0)

    # The quota keeps the Job's controller from replacing the pod.
    kubectl("create quota -n run no-pods --hard=pods=0")
    report(first, "Failed", terminated={"exitCode": 1})
    text = ready(1)
    assert f"pod {first['metadata']['name']} has failed, and has no replacement" in text, text

    kubectl("delete quota -n run no-pods")
    (replacement,) = new_pods(1)
    assert "a pod has not started: Pending" in ready(1)

    report(replacement, "Running", running={})
    assert kubectl("get pods -n run --field-selector status.phase=Failed -o name")
    assert "Not checked" not in ready(0)
