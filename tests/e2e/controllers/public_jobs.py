"""Submits public sample Jobs as students. AIC_SAMPLE_JOBS names the directory with their files."""

import os
from pathlib import Path

import lab
import members
from members import QUEUE, label, merged, running

from kit.bundle import build, load
from kit.namespaces import wait

REQUIRED_SHARE = 0.8


def obstacle(file: Path, queue: str) -> str:
    """Sets only the namespace and the queue. Returns why the Job does not start."""
    (job,) = load(file.read_text())
    job = merged(merged(job, {"metadata": {"namespace": queue}}), label(QUEUE, queue))
    if reason := members.dry_run(job, queue):
        return reason

    members.submit(job)
    pods = job["spec"].get("parallelism", 1)
    return "" if wait(lambda: len(running(queue)) == pods) else "its pods do not start"


def test() -> None:
    build("university")
    lab.install()
    members.await_policies()

    files = sorted(Path(os.environ["AIC_SAMPLE_JOBS"]).glob("*.yaml"))
    started = 0
    for number, file in enumerate(files, 1):
        reason = obstacle(file, f"s{number:02}")
        print(f"  {file.name}: {reason or 'started'}", flush=True)
        started += not reason

    print(f"  {started} of {len(files)} public Jobs start")
    assert files and started >= REQUIRED_SHARE * len(files)


TESTS = {}
if "AIC_SAMPLE_JOBS" in os.environ:
    TESTS["public-jobs"] = test
else:
    print("not run: the test public-jobs, because AIC_SAMPLE_JOBS is not set")
