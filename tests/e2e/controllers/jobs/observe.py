"""Observes and ends the pods of a workload or run, whose name is the start of each pod's name."""

import collections
import time

from jobs import bundle, kubelet, releases

from kit import api
from kit.namespaces import wait

# Volcano and KAI start a scheduling cycle every second.
CYCLES = 2.5


def name_of(pod):
    return pod["metadata"]["name"].split("-")[0]


def pods(name=None, phases=("Pending", "Running")):
    return [
        pod
        for pod in list(kubelet.pods.values())
        if pod["metadata"]["namespace"] not in bundle.SYSTEM_NAMESPACES
        and "deletionTimestamp" not in pod["metadata"]
        and pod["status"]["phase"] in phases
        and name in (None, name_of(pod))
    ]


def running(name=None):
    return pods(name, ["Running"])


def started():
    return collections.Counter(map(name_of, running()))


def uids(name):
    return {pod["metadata"]["uid"] for pod in running(name)}


def expect(**counts):
    """Waits until exactly these pods run."""
    assert wait(lambda: started() == counts), f"expected {counts}, but {dict(started())} run"


def await_verdict(name, count):
    """Waits until the pods run, or until the scheduler has refused them and nothing moves any more."""

    def is_judged():
        return len(pods(name)) >= count and all(api.condition(pod, "PodScheduled") for pod in pods(name))

    assert wait(is_judged), f"the scheduler has not seen {count} pods of {name}"

    def is_quiet():
        before = uids(None)
        time.sleep(CYCLES)
        return before == uids(None)

    assert wait(lambda: started()[name] == count or is_quiet()), "the scheduler keeps moving pods"


def racks(group):
    """In all designs of this lab, a host is named r-RACK-n-HOST."""
    return {pod["spec"]["nodeName"].split("-")[1] for pod in group}


def replicas(name):
    """The running pods of each LeaderWorkerSet group. Other workloads are one group."""
    groups = collections.defaultdict(list)
    for pod in running(name):
        groups[pod["metadata"]["labels"].get("leaderworkerset.sigs.k8s.io/group-index")].append(pod)
    return list(groups.values())


def finish(name):
    """Lets the running pods succeed, and returns their number. Ray's pods never exit, so a RayJob is deleted."""
    group = running(name)
    for pod in group:
        if "ray.io/cluster" in pod["metadata"]["labels"]:
            api.delete(api.new("ray.io/v1", "RayJob", name, pod["metadata"]["namespace"]))
        else:
            kubelet.end(pod, 0)

    assert wait(lambda: not uids(name) & {pod["metadata"]["uid"] for pod in group})
    return len(group)


def run_in_turn(gangs, batches=None):
    """Ends each gang when all its pods run, and each pod of a batch Job when it runs. The values are pod counts."""
    left = collections.Counter(gangs | (batches or {}))

    def next_job():
        return next((name for name in +left if started()[name] >= gangs.get(name, 1)), None)

    while +left:
        name = wait(next_job)
        assert name, f"these pods never ran: {dict(+left)}"
        left[name] -= finish(name)


def describe():
    releases.check_programs()
    lines = []
    for pod in pods():
        state = pod["spec"].get("nodeName") or api.condition(pod, "PodScheduled").get("message", "")[:250]
        lines.append(f"    {pod['metadata']['name']}: {state}")

    refusals = [event for event in api.items("v1", "Event") if event["reason"] == "FailedCreate"]
    latest = sorted(refusals, key=lambda event: event.get("lastTimestamp") or "")[-1:]
    return "\n".join(sorted(lines) + [f"    {event['lastTimestamp']}: {event['message']}" for event in latest])
