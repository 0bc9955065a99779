"""Runs seeded rollouts on one real control plane, and checks the obstacles and stops that `aic diff` announces."""

import dataclasses
import json
import os
import shutil
import sys
import threading
import time
import traceback
from pathlib import Path

import designs
import state
from designs import Pair
from rollout import Failed, Rollout
from stand_ins import Pods
from verdicts import Result, summary

from kit.bundle import passes_check
from kit.namespaces import isolate
from kit.runner import aic, sh

PROJECT = Path("/var/tmp/project")
OLD, NEW = PROJECT / "old", PROJECT / "build"


def save_design(directory: Path) -> None:
    directory.mkdir(exist_ok=True)
    for file in PROJECT.glob("*.*"):
        shutil.copy(file, directory)


def build_pair(seed: int, files: Path) -> tuple[Pair, dict]:
    """Builds both bundles. Returns the pair, and the capacity report of the old design."""
    for pair in designs.candidates(seed):
        sh("find", PROJECT, "-mindepth", "1", "-delete")
        for name in ("old", "new"):
            shutil.rmtree(files / name, ignore_errors=True)

        pair.old.write(PROJECT)
        if not passes_check():
            continue

        aic("lock")
        aic("build", "-o", OLD)
        capacity = json.loads(aic("capacity", "--format", "json"))
        save_design(files / "old")

        pair.new.write(PROJECT)
        if passes_check():
            aic("build", "-o", NEW)
            save_design(files / "new")
            return pair, capacity
    raise AssertionError("no pair passes `aic check`")


def report_of(command: str, files: Path) -> str:
    text = aic(command, "old", "--format", "json", codes=(0, 1))
    (files / f"{command}.json").write_text(text)
    return text


def play_pair(result: Result, pods: Pods, files: Path) -> None:
    began = time.monotonic()

    def log(line: str) -> None:
        with open(files / "log", "a") as file:
            print(f"{time.monotonic() - began:6.1f} {line}", file=file)

    pair, capacity = build_pair(result.seed, files)
    claims, steps = (json.loads(report_of(command, files)) for command in ("diff", "rollout"))
    result.edits, result.usage = pair.edits, pair.old.usage()
    result.obstacles, result.stops = claims.get("obstacles", []), claims.get("stops", [])

    state.finish_reset(pods)
    pods.log = log
    log("== Install the old bundle")
    state.install(OLD, capacity, pods, log)

    rollout = Rollout(OLD, NEW, pods, log)
    result.finished, result.skipped = rollout.finished, rollout.skipped

    def record_outage(workload: str) -> None:
        log(f"    OUTAGE of {workload}")
        if workload not in rollout.stopped_on_advice:
            result.outages.setdefault(workload, rollout.current)

    pods.on_outage = record_outage
    try:
        rollout.follow(steps)
    except Failed as failure:
        result.failure = str(failure)
        log(result.failure)
        return

    log("== Compare the cluster with the new bundle")
    in_maintenance = f"gpu-{pair.new.maintenance}"
    result.leftovers = state.differences(NEW)
    result.leftovers += [f"node {name} is still cordoned" for name in state.cordoned() if name != in_maintenance]

    pods.on_outage = lambda _: None
    result.leftovers += state.conflicts(NEW)


def run_pair(seed: int, pods: Pods, directory: Path) -> Result:
    files, result, began = directory / str(seed), Result(seed), time.monotonic()
    shutil.rmtree(files, ignore_errors=True)
    files.mkdir(parents=True)

    try:
        play_pair(result, pods, files)
    except (AssertionError, KeyError, ValueError):
        result.lab_error = traceback.format_exc()

    pods.log = pods.on_outage = lambda _: None
    state.begin_reset()

    result.seconds = round(time.monotonic() - began)
    faults = result.faults()
    (files / "result.json").write_text(json.dumps(dataclasses.asdict(result) | {"faults": faults}, indent=2) + "\n")

    verdict = "wrong" if faults else "right"
    print(f"seed {seed} ({', '.join(result.edits)}; {result.seconds} s): {verdict}", *faults, sep="\n  ", flush=True)
    return result


def stop_lab(failure: threading.ExceptHookArgs) -> None:
    """Without its stand-ins, the lab would blame the rollouts."""
    traceback.print_exception(failure.exc_value)
    os._exit(2)


def main() -> None:
    seeds = [int(seed) for seed in sys.argv[1:]] or designs.SEEDS
    isolate()

    PROJECT.mkdir()
    os.chdir(PROJECT)
    os.environ.update(HOME="/var/tmp", KUBECONFIG="/var/tmp/kubeconfig", NO_PROXY="*", no_proxy="*")
    threading.excepthook = stop_lab

    pods = state.start()
    results = [run_pair(seed, pods, Path(os.environ.get("AIC_RESULTS", "/var/tmp/results"))) for seed in seeds]

    print(summary(results))
    sys.exit(any(result.faults() for result in results))


main()
