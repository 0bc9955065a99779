"""Runs ready.sh on jobs that the real scheduler cannot place, because the nodes are busy or unsuitable."""

import os
import shutil
from pathlib import Path

from ready_excuses import CLUSTER, ready
from ready_jobs import JOB

from kit import api, control_plane
from kit.bundle import DESIGN
from kit.control_plane import create, kubectl, new
from kit.namespaces import wait
from kit.runner import aic, replace_program, sh

GPU = "nvidia.com/gpu"
BUSY = "it waits for resources that other pods use"
NO_FIT = "a pod fits on no node"
TAINT = {"key": "reserved", "value": "yes", "effect": "NoSchedule"}
JOB_LABEL = "batch.kubernetes.io/job-name"


def container(requests, name="main"):
    return {"name": name, "image": "unused", "resources": {"limits": requests}}


def pod(name, namespace, requests, **spec):
    return api.new("v1", "Pod", name, namespace, spec={"containers": [container(requests)], **spec})


def add_busy_node(name, gpus, **spec):
    """Another user's pod holds all GPUs of the node."""
    resources = {"cpu": "7500m", "memory": "64Gi", "pods": "110", GPU: str(gpus)}
    node = new("Node", name, spec=spec, status={"capacity": resources, "allocatable": resources})
    node["metadata"]["labels"] = {"size": name}
    create([node, pod(name, "default", {GPU: gpus}, nodeName=name)])


def affinity(*terms):
    """Each term is the operator and the values of an expression for the label `size`."""
    terms = [{"matchExpressions": [{"key": "size", "operator": term[0], "values": term[1:]}]} for term in terms]
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}


def start():
    DESIGN.write_text(CLUSTER + JOB)
    aic("build")

    # The test creates the job's pods.
    control_plane.start(controllers="*,-node-lifecycle-controller,-job-controller")
    for folder in ("namespaces", "workloads"):
        kubectl(f"apply --server-side -k build/kubernetes/{folder}")
    assert wait(lambda: kubectl("get serviceaccount -n run default --ignore-not-found"))

    add_busy_node("small", 2)
    add_busy_node("medium", 4)
    add_busy_node("large", 8, taints=[TAINT])
    add_busy_node("cordoned", 16, unschedulable=True)
    scheduling = {"nodeSelector": {"size": "small"}}
    api.apply(api.new("node.k8s.io/v1", "RuntimeClass", "small", handler="runc", scheduling=scheduling))


def submit(*pods, label=JOB_LABEL):
    """Replaces the job's pods, and waits until the scheduler has refused them."""

    def own():
        return [item for item in api.items("v1", "Pod") if item["metadata"]["namespace"] == "run"]

    for item in own():
        api.delete(item)
    for item in pods:
        item["metadata"]["labels"] = {label: "run"}
        api.apply(item)
    assert wait(lambda: all(api.condition(item, "PodScheduled").get("message") for item in own()), 60), own()


def expect(text, requests, **spec):
    submit(pod("first", "run", requests, **spec))
    output = ready(0 if text == BUSY else 1)
    assert f"job run/run: {text}" in output and (text != BUSY or "Not checked:" in output), (requests, spec, output)


def check_requests():
    expect(BUSY, {GPU: 4, "cpu": "7500m", "memory": "64Gi"})
    expect(NO_FIT, {GPU: 5})
    expect(NO_FIT, {GPU: 1, "cpu": "7501m"})
    expect(NO_FIT, {GPU: 1, "memory": "69G"})

    setup = container({"cpu": 4}, "setup")
    expect(BUSY, {GPU: 1, "cpu": 4}, initContainers=[setup])
    expect(NO_FIT, {GPU: 1, "cpu": 4}, initContainers=[setup | {"restartPolicy": "Always"}])


def check_selection():
    expect(BUSY, {GPU: 2}, runtimeClassName="small")
    expect(NO_FIT, {GPU: 4}, runtimeClassName="small")
    expect(NO_FIT, {GPU: 4}, nodeSelector={"size": "small"})
    expect(NO_FIT, {GPU: 4}, affinity=affinity(["NotIn", "medium", "large"], ["DoesNotExist"]))
    expect(BUSY, {GPU: 4}, affinity=affinity(["In", "small"], ["In", "absent", "medium"]))


def check_taints():
    expect(BUSY, {GPU: 8}, tolerations=[TAINT])
    expect(NO_FIT, {GPU: 8}, tolerations=[TAINT | {"value": "no"}])
    expect(NO_FIT, {GPU: 16}, tolerations=[{"key": "reserved", "operator": "Exists"}])
    expect("a pod is not scheduled", {GPU: 1}, nodeSelector={"size": "large"})


def check_other_obstacles():
    """A pod that waits for GPUs does not excuse the job's other pods."""
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": "absent"}}
    submit(pod("first", "run", {GPU: 1}), pod("second", "run", {GPU: 1}, volumes=[volume]))
    assert '"absent" not found' in ready(1)

    submit(pod("first", "run", {GPU: 1}), pod("second", "run", {GPU: 5}))
    assert NO_FIT in ready(1)


def check_gang():
    """The nodes have room for three pods. Only a plain Job can run more pods one after another."""
    pods = [pod(f"rank-{index}", "run", {GPU: 2}) for index in range(4)]
    submit(*pods)
    assert BUSY in ready(0)

    jobset = api.new("jobset.x-k8s.io/v1alpha2", "JobSet", "run", "run")
    control_plane.define_kinds([jobset])
    create([jobset])
    sh("sed", "-i", "s|job.batch/run|jobset.jobset.x-k8s.io/run|", "build/install/ready.sh")
    submit(*pods, label="jobset.sigs.k8s.io/jobset-name")
    assert "only 3 of 4 pods fit on the nodes" in ready(1)

    submit(*pods[:3], label="jobset.sigs.k8s.io/jobset-name")
    assert BUSY in ready(0)
    sh("sed", "-i", "s|jobset.jobset.x-k8s.io/run|job.batch/run|", "build/install/ready.sh")


def check_without_rights():
    submit(pod("first", "run", {GPU: 5}))
    kubectl("create role -n run reader --verb=get,list --resource=pods,jobs,events")
    kubectl("create rolebinding -n run reader --role=reader --user=member")
    config = Path(os.environ["KUBECONFIG"])
    config.write_text(config.read_text().replace("    token:", "    as: member\n    token:"))
    assert "you may not list nodes to see whether it fits" in ready(0)


def test():
    start()
    check_requests()
    check_selection()
    check_taints()
    check_other_obstacles()
    check_gang()

    replace_program("awk", shutil.which("original-awk"))
    check_taints()
    check_without_rights()
