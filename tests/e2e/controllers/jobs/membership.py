"""A member's own Jobs stay in the queue `team`, which has 8 of the 16 GPUs and borrows none."""

import members
from jobs import bundle, observe

from kit import api
from kit.bundle import edit
from kit.namespaces import wait

# The scheduler's name, and where a pod names its queue.
KEYS = {
    "volcano": ("volcano", "annotations", "scheduling.volcano.sh/queue-name"),
    "kai": ("kai-scheduler", "labels", "kai.scheduler/queue"),
}


def job(name, scheduler, metadata=None, gpus=4):
    """Four pods that pass the Pod Security level `restricted`."""
    context = {
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    limits = {"cpu": 1, "memory": "1Gi"} | ({"nvidia.com/gpu": gpus} if gpus else {})
    container = {"name": "main", "image": "unused", "securityContext": context, "resources": {"limits": limits}}

    (runtime,) = api.items("node.k8s.io/v1", "RuntimeClass")
    pod = {
        "schedulerName": scheduler,
        "runtimeClassName": runtime["metadata"]["name"],
        "restartPolicy": "Never",
        "containers": [container],
    }
    spec = {"parallelism": 4, "completions": 4, "template": {"metadata": metadata or {}, "spec": pod}}
    return api.new("batch/v1", "Job", name, "team", spec=spec)


def deployment(name, scheduler):
    template = members.merged(job(name, scheduler), members.in_pod(restartPolicy=None))["spec"]["template"]
    template = members.merged(template, members.label("app", name))
    spec = {"replicas": 4, "selector": {"matchLabels": {"app": name}}, "template": template}
    return api.new("apps/v1", "Deployment", name, "team", spec=spec)


def server_stays_within_quota(item):
    """Volcano rewrites the PodGroup of a ReplicaSet, and would reset its queue to `default`."""
    api.apply(item)
    observe.await_verdict("server", 4)
    observe.expect(server=2)

    api.delete(item)
    assert wait(lambda: not observe.pods())


def stays_within_quota(item):
    name = members.submit(item)["metadata"]["name"]
    observe.await_verdict(name, 4)
    observe.expect(**{name: 2})
    observe.run_in_turn({}, {name: 4})


def check(has_mutating_policies):
    scheduler, place, key = KEYS[bundle.scheduler()]
    bundle.install()

    foreign = job("foreign", scheduler, {place: {key: "other"}})
    assert wait(lambda: key in members.dry_run(foreign, "team"), 20), "a member can use another team's queue"

    # KAI prefers the label of a Job to the label of its pods.
    named = job("named", scheduler, {place: {key: "team"}})
    assert key in members.dry_run(members.merged(named, {"metadata": {place: {key: "other"}}}), "team")
    stays_within_quota(named)

    # Volcano reads a default queue from the Namespace. KAI has no such setting.
    if scheduler == "volcano" or has_mutating_policies:
        stays_within_quota(job("unnamed", scheduler))
        server_stays_within_quota(deployment("server", scheduler))
    else:
        assert key in members.dry_run(job("unnamed", scheduler), "team")

    if has_mutating_policies:
        stays_within_quota(job("plain", None))
    else:
        assert "schedulerName" in members.dry_run(job("plain", None), "team")


def test():
    check(has_mutating_policies=False)

    # Without `login`, membership is the only policy, and a Job without GPUs needs no queue.
    edit(", login {}", "")
    check(has_mutating_policies=False)
    members.submit(job("tool", None, gpus=0))
    observe.expect(tool=4)

    edit('"1.34"', '"1.36"')
    check(has_mutating_policies=True)
