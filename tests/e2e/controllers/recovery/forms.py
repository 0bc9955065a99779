"""Stops a host under each form of workload at the same time, and compares the outcomes with aic's report."""

import collections
import os
import re
import time
from dataclasses import dataclass

import lab
from jobs import bundle, kubelet, ray_dashboard
from recovery import cluster, designs, hosts
from recovery.designs import Form

from kit import api
from kit.bundle import build_design, capacity
from kit.namespaces import check, failures, wait

OUTAGE_SECONDS = 120
# The time after which a rank notices that its peer is gone.
EXIT_SECONDS = 30
# The time for the controllers to replace the pods, after a forced deletion or a fence.
RESTART_SECONDS = 70
# The controller evicts one node in ten seconds, and slows down if many nodes fail. Here, all losses are separate cases.
MANY_FAILURES = "--node-eviction-rate=100 --unhealthy-zone-threshold=1"


@dataclass
class Trial:
    form: Form
    # The workload's object in the bundle.
    item: dict
    host: str
    uids: set[str]
    # The value that the report must have in `recovery`.
    outcome: str = ""
    seconds: float = 0

    def live(self) -> dict:
        return api.call("GET", api.url(self.item), codes=(200, 404))

    def has_failed(self) -> bool:
        live = self.live()
        if live["kind"] == "Status":
            return True

        status = live.get("status", {})
        if self.form.kind == "Pod":
            return "deletionTimestamp" in live["metadata"]
        if self.form.kind == "RayJob":
            return status.get("jobDeploymentStatus") == "Failed"
        if "volcano" in live["apiVersion"]:
            return status["state"]["phase"] == "Failed"
        return any(api.condition(live, kind).get("status") == "True" for kind in ("Failed", "FailureTarget"))

    def counted_failures(self) -> int:
        if self.form.kind in ("Pod", "TrainJob"):
            return 0

        status = self.live().get("status", {})
        launcher = status.get("replicaStatuses", {}).get("Launcher", {})
        counts = (status.get(key) for key in ("restartsCountTowardsMax", "retryCount", "failed"))
        return next(filter(None, counts), launcher.get("failed", 0))


def is_running(form: Form) -> bool:
    return len(cluster.working(form.name)) == form.pods


def selected(scheduler: str) -> list[Form]:
    """ONLY has patterns for the labels of the forms."""
    patterns = os.environ.get("ONLY", ".*").split()
    return [form for form in designs.FORMS[scheduler] if any(re.fullmatch(each, form.label) for each in patterns)]


def submit(forms: list[Form]) -> list[Form]:
    """Returns the forms that have started."""
    for form in forms:
        try:
            bundle.apply(lab.objects(f"workloads/{form.name}"))
        except AssertionError as refusal:
            check(False, f"{form.label} is refused: {refusal}")
    wait(lambda: all(map(is_running, forms)), 150)

    started = list(filter(is_running, forms))
    for form in (form for form in forms if form not in started):
        check(False, f"{form.label} did not start\n{cluster.describe(form.name)}\n{lab.reasons()}")

    assert wait(lambda: len(ray_dashboard.submissions) == sum(form.kind == "RayJob" for form in started))
    return started


def prepare(form: Form) -> Trial:
    pods = cluster.working(form.name)
    victim = [pod for pod in pods if re.search(form.victim, pod["metadata"]["name"])][-1]
    item = next(item for item in lab.objects(f"workloads/{form.name}") if item["kind"] == form.kind)
    return Trial(form, item, hosts.node_of(victim), cluster.uids(pods))


def stop(trials: list[Trial]) -> float:
    """Returns the time of the stop."""
    heads = [trial for trial in trials if trial.form.kind == "RayJob" and trial.form.victim]
    ray_dashboard.unreachable.update(trial.live()["status"]["jobId"] for trial in heads)

    hosts.stop({trial.host for trial in trials})
    return time.monotonic()


def short_outage(trials: list[Trial]) -> None:
    """Only the kubelets are cut off, so no rank exits."""
    names = {trial.host for trial in trials}
    stop(trials)
    time.sleep(OUTAGE_SECONDS)
    assert hosts.with_taint("unreachable") == names

    hosts.resume(names)
    ray_dashboard.unreachable.clear()
    assert wait(lambda: not hosts.with_taint("unreachable"))
    time.sleep(10)

    changed = [trial.form.label for trial in trials if cluster.uids(cluster.working(trial.form.name)) != trial.uids]
    check(not changed, f"an outage of {OUTAGE_SECONDS} s costs none of {len(trials)} workloads a pod {changed or ''}")


def exit_ranks(trial: Trial) -> None:
    if trial.form.kind == "RayJob":
        ray_dashboard.failed.add(trial.live()["status"]["jobId"])
        return

    for pod in cluster.working(trial.form.name):
        kubelet.end(pod, 1)


def observe(trials: list[Trial], start: float, seconds: float, outcome: str) -> None:
    """Gives the outcome to each workload that runs again in this time."""
    while undecided := [trial for trial in trials if not trial.outcome]:
        for trial in undecided:
            if trial.has_failed():
                trial.outcome = "never"
            elif is_running(trial.form):
                trial.outcome = outcome
            trial.seconds = time.monotonic() - start

        if time.monotonic() - start > seconds:
            return
        time.sleep(3)


def lose_hosts(trials: list[Trial]) -> None:
    grace = max(
        pod["spec"]["terminationGracePeriodSeconds"] for trial in trials for pod in cluster.working(trial.form.name)
    )
    start = stop(trials)

    time.sleep(EXIT_SECONDS)
    for trial in (trial for trial in trials if trial.form.exits):
        exit_ranks(trial)

    release = sum(cluster.DEFAULT_TIMERS) + grace + cluster.RELEASE_SECONDS
    observe(trials, start, release + RESTART_SECONDS, "automatic")


def fence_hosts(trials: list[Trial]) -> None:
    """The times of these workloads start at the last fence."""
    waiting = [trial for trial in trials if not trial.outcome]
    for trial in waiting:
        cluster.fence(trial.host)
    observe(waiting, time.monotonic(), RESTART_SECONDS, "fence")


def reported(form: Form, placed: list[str]) -> str:
    """aic lists the leader's host first."""
    entry = cluster.report(placed[0 if form.victim else -1], form.name)
    if form.victim and "fails if it loses its head pod" in entry.get("reason", ""):
        return "never"
    return entry.get("recovery") or "nothing"


def compare(trials: list[Trial]) -> None:
    placements = collections.defaultdict(list)
    for entry in capacity()["workloads"]:
        placements[entry["name"]] += entry["placed"]

    for trial in trials:
        answer = reported(trial.form, placements[trial.form.name])
        seen = f"{trial.outcome or 'stuck'} after {trial.seconds:.0f} s, {trial.counted_failures()} counted"
        expected = "automatic" if trial.form.needs_no_fence and answer == "fence" else answer
        check(trial.outcome == expected, f"{trial.form.label}: {seen}; aic reports: {answer}")
        if not trial.outcome:
            print(cluster.describe(trial.form.name), flush=True)


def test(scheduler: str) -> None:
    forms = selected(scheduler)
    designs.write(scheduler, forms)
    build_design()

    cluster.start(manager=MANY_FAILURES)
    cluster.install()
    started = submit(forms)
    short_outage(list(map(prepare, started)))

    trials = [prepare(form) for form in started if is_running(form)]
    lose_hosts(trials)
    fence_hosts(trials)

    compare(trials)
    assert not failures
