"""The job of the `production` template, with one spare host."""

import re
import shutil
import time
from pathlib import Path

import lab
from jobs import bundle
from recovery import cluster, hosts

from kit import api
from kit.bundle import build_design, edit
from kit.namespaces import wait
from kit.runner import EXAMPLES

JOB, PODS = "llama", 8
DEAD_HOST_SECONDS = 7 * 60
# Two minutes, plus the age of the last Lease and the wait for the next node status.
OUTAGE_SECONDS = 120 + 10 + 10
SHORT_TIMERS = cluster.Timers(15, 5)
SHORT_GRACE = 5
KUEUE_VALUES = Path("build/install/kueue/values.yaml")


def build() -> None:
    shutil.copy(EXAMPLES / "production/cluster.aic", ".")
    build_design()


def job() -> dict:
    return next(item for item in bundle.workload(JOB) if item["kind"] == "JobSet")


def pod_spec(jobset: dict) -> dict:
    return jobset["spec"]["replicatedJobs"][0]["template"]["spec"]["template"]["spec"]


def run(jobset: dict) -> None:
    cluster.install()
    bundle.apply([item for item in bundle.workload("") if item["kind"] == "ServiceAccount"] + [jobset])
    assert wait(is_running, 120), cluster.describe(JOB) + lab.reasons()
    assert wait(is_ready_for_kueue)


def is_running() -> bool:
    return len(cluster.working(JOB)) == PODS


def is_ready_for_kueue() -> bool:
    (workload,) = api.items(lab.KUEUE, "Workload")
    return api.condition(workload, "PodsReady").get("status") == "True"


def counters() -> str:
    ((jobset,), (workload,)) = api.items(*lab.JOBSET), api.items(lab.KUEUE, "Workload")
    counted = jobset["status"].get("restartsCountTowardsMax", 0)
    requeued = workload["status"].get("requeueState", {}).get("count", 0)
    return f"{counted} counted restarts, {requeued} requeues"


def lose_host(rank: int, seconds: int) -> str:
    """Stops the host of a rank, and waits until the job runs without that host. Returns the host."""
    before = cluster.working(JOB)
    host = hosts.node_of(before[rank])
    hosts.stop({host})
    start = time.monotonic()

    assert wait(is_running, seconds), f"the job did not restart: {counters()}\n{cluster.describe(JOB)}"
    print(f"  without {host}, the job runs again after {time.monotonic() - start:.0f} s: {counters()}", flush=True)

    assert not cluster.uids(before) & cluster.uids(cluster.working(JOB)), "a rank of the old run is left"
    assert wait(is_ready_for_kueue)
    return host


def default_timers() -> None:
    build()
    cluster.start()
    run(job())

    host = lose_host(rank=3, seconds=DEAD_HOST_SECONDS)
    answer = cluster.report(host, JOB)
    assert (answer["result"], answer["recovery"]) == ("restarts", "automatic"), answer


def outage() -> None:
    build()
    cluster.start()
    run(job())

    before = cluster.working(JOB)
    silent = {hosts.node_of(before[3])}
    hosts.stop(silent)
    time.sleep(OUTAGE_SECONDS)
    assert hosts.with_taint("unreachable") == silent

    hosts.resume(silent)
    assert not wait(lambda: cluster.uids(cluster.working(JOB)) != cluster.uids(before), 60), cluster.describe(JOB)
    assert is_ready_for_kueue()


def shorten_timers(jobset: dict) -> None:
    """Kueue's recovery timeout loses as many seconds as the way to the forced deletion, so their order stays."""
    spec = pod_spec(jobset)
    toleration = next(entry for entry in spec["tolerations"] if entry["key"] == "node.kubernetes.io/unreachable")
    saved = toleration["tolerationSeconds"] - SHORT_TIMERS.toleration
    toleration["tolerationSeconds"] = SHORT_TIMERS.toleration

    saved += spec["terminationGracePeriodSeconds"] - SHORT_GRACE
    spec["terminationGracePeriodSeconds"] = SHORT_GRACE

    timeout = re.search(r"recoveryTimeout: (\d+)m", KUEUE_VALUES.read_text())
    seconds = max(60 * int(timeout[1]) - saved, SHORT_TIMERS.toleration)
    edit(timeout[0], f"recoveryTimeout: {seconds}s", KUEUE_VALUES)
    edit("backoffBaseSeconds: 60", "backoffBaseSeconds: 1", KUEUE_VALUES)


def six_losses() -> None:
    """Each host returns after the job has left it, and is the spare for the next loss."""
    build()
    jobset = job()
    shorten_timers(jobset)
    cluster.start(SHORT_TIMERS)
    run(jobset)

    for rank in range(6):
        host = lose_host(rank, seconds=200)
        hosts.resume({host})
        assert wait(lambda: not hosts.with_taint("unreachable"))
