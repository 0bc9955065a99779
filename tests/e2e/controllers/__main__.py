"""Compares `aic check` and `aic capacity` with the real schedulers and job controllers."""

import functools
import json
import os
import re
import shutil
import traceback
from pathlib import Path

import borrowers
import flavors
import lab
import new_pools
import ordinary_designs
import pending
import pod_controls
import predictions
import public_jobs
import queue_guarantees
import random_designs
import restrictions
import rollouts
import scenarios
import security_model
import seeded_quotas
import service_accounts
import students
import user_rights
from dra import suite as dra_suite
from jobs import namespace_list, suite
from recovery import suite as recovery_suite

from kit.bundle import build, diagnostics, examples, json_report, without_extras
from kit.runner import EXAMPLES, aic, main

CASES = Path(__file__).with_name("cases")
RECORDS = Path(__file__).resolve().parents[2] / "data/kueue-verdicts"
# These errors say that a workload never starts. The test allows them, to see whether Kueue agrees.
NEVER = ["AIC1002", "AIC1003", "AIC1005", "AIC1109", "AIC1013", "AIC1111"]
# Kueue also judges a guessed quota. The simulated rails need no PCI addresses.
ALLOWED = [*NEVER, "AIC1113", "unsupported-rails"]


def enter(name):
    os.makedirs(f"/var/tmp/project/{name}")
    os.chdir(f"/var/tmp/project/{name}")


def allow_errors():
    Path("aic.toml").write_text(f"[lint]\nallow = {json.dumps(ALLOWED)}\n")


def compare(order):
    """Submits the workloads of the design in the current directory. Returns what started, and the differences."""
    codes = {entry["code"] for entry in diagnostics()}
    allow_errors()
    aic("build", "cluster.aic", "-o", "build")
    capacity = json_report("capacity", "cluster.aic")
    lab.install()
    seen = lab.submit(*order)
    started = {entry["name"]: seen[entry["name"]] for entry in capacity["workloads"]}
    faults = [
        f"{entry['name']}: aic starts {len(entry['placed'])} of {entry['pods']} pods, and Kueue {seen[entry['name']]}"
        for entry in capacity["workloads"]
        if len(entry["placed"]) != seen[entry["name"]]
    ]
    if all(entry["pods"] == seen[entry["name"]] for entry in capacity["workloads"]) and codes & {*NEVER[:3]}:
        faults.append(f"all workloads started in spite of {codes}")
    return started, faults


def record(name, rows):
    """`cargo test` compares `aic capacity` with the recorded verdicts."""
    text = "".join(json.dumps(row) + "\n" for row in rows)
    if "UPDATE_VERDICTS" in os.environ:
        RECORDS.mkdir(exist_ok=True)
        (RECORDS / f"{name}.jsonl").write_text(text)
    assert (RECORDS / f"{name}.jsonl").read_text() == text, "the verdicts have changed; set UPDATE_VERDICTS=1"


def each(names, test, **control_plane):
    """Runs all tests on one control plane, and reports every failure."""
    lab.start(**control_plane)
    selected = os.environ.get("ONLY", "").split()
    failed = []
    for name in (name for name in names if not selected or name in selected):
        enter(name)
        try:
            test(name)
            print(f"  {name}: ok", flush=True)
        except AssertionError:
            print(f"  {name}: FAILED\n{traceback.format_exc(-2)}{lab.reasons()}", flush=True)
            failed.append(name)
    assert not failed, failed
    return not selected


def cases():
    rows = []

    def test(name):
        source = CASES / name
        shutil.copytree(source, ".", dirs_exist_ok=True) if source.is_dir() else shutil.copy(
            f"{source}.aic", "cluster.aic"
        )
        code, order, *scenario = scenarios.CASES[name]
        found = {entry["code"] for entry in diagnostics() if entry["severity"] != "advice"}
        assert found & scenarios.QUEUE_RULES == ({code} if code else set()), found
        rows.append({"case": name, "code": code})
        if scenario:
            allow_errors()
            scenarios.install()
            scenario[0]()
        elif order:
            rows[-1]["started"], faults = compare(order)
            assert not faults, faults

    assert set(scenarios.CASES) == {path.stem for path in CASES.iterdir()}
    if each(scenarios.CASES, test):
        record("cases", rows)


def folder_of(workload):
    """The roles of a model server share one folder, with one file per role."""
    folders = Path("build/kubernetes/workloads")
    return workload if (folders / workload).exists() else next(folders.glob(f"*/{workload}.yaml")).parent.name


def bundled_examples():
    def test(name):
        text = (EXAMPLES / name / "cluster.aic").read_text()
        build(name, [(setting, "") for setting in re.findall(r"gitops *= flux", text)])
        queued = [
            workload
            for workload in json.loads(Path("build/plan.json").read_text())["workloads"]
            if workload.get("queue")
        ]
        if not queued or re.search(r"scheduler *= (volcano|kai|kube)", text):
            print(f"  {name} has no workload in a Kueue queue")
            return
        lab.install(name)
        lab.submit(*dict.fromkeys(folder_of(workload["name"]) for workload in queued))
        lab.scale_to_minimum()

        started = lab.settle()
        expected = sum(pods["count"] for workload in queued for pods in workload["pods"])
        assert started.total() == expected > 0, (started, expected)

    each(examples(), test)


def tenants():
    """The policy recognizes controllers by their rights, so the built-in ones use their own ServiceAccounts."""
    tests = security_model.TESTS | user_rights.TESTS | service_accounts.TESTS | public_jobs.TESTS
    tests |= ordinary_designs.TESTS | rollouts.TESTS | pod_controls.TESTS
    # This part needs the submissions of all others.
    tests |= predictions.TESTS
    each(tests, lambda name: tests[name](), manager="--use-service-account-credentials")


def member_restrictions():
    each(restrictions.DESIGNS, restrictions.test, with_jobset=False, **restrictions.prepare_logins())


def seeded(start):
    """SEEDS is the first seed and the number of designs. Designs with other errors are skipped."""
    first, count = map(int, os.environ.get("SEEDS", f"{start} 25").split())
    lab.start()
    rows, wrong = [], 0
    for seed in range(first, first + 10 * count):
        enter(str(seed))
        text, order = random_designs.design(seed)
        Path("cluster.aic").write_text(text)
        errors = (entry for entry in diagnostics() if entry["severity"] == "error")
        if any({entry["code"], entry.get("check")}.isdisjoint(ALLOWED) for entry in errors):
            continue
        try:
            started, faults = compare(order)
        except AssertionError as error:
            started, faults = {}, [str(error)]
        if lab.awaits_missing_controller():
            print(f"seed {seed}: not judged, because Kueue preempts a LeaderWorkerSet, which has no pods here")
            continue
        if faults:
            wrong += 1
            print(f"seed {seed}: {faults}\n{text}{lab.reasons()}", flush=True)
        rows.append({"seed": seed, "started": started, "design": text})
        if len(rows) == count:
            break
    print(f"aic and Kueue agree on {len(rows) - wrong} of {len(rows)} designs", flush=True)
    if "SEEDS" not in os.environ or "UPDATE_VERDICTS" in os.environ:
        record(f"seeds-{first}", rows)
    assert len(rows) == count and not wrong


# The four parts can run at the same time.
parts = {f"seeded-{part}": functools.partial(seeded, 4000 + 1000 * part) for part in (1, 2, 3, 4)}
main(
    {
        "cases": cases,
        "examples": bundled_examples,
        "students": students.test,
        "students-no-extras": functools.partial(without_extras, students.test),
        "tenants": tenants,
        "tenants-no-extras": functools.partial(without_extras, tenants),
        "borrowers": lambda: each(borrowers.TESTS, lambda name: borrowers.TESTS[name]()),
        "flavors": lambda: each(flavors.TESTS, lambda name: flavors.TESTS[name]()),
        "pending": pending.test,
        "quotas-seeded": lambda: each(seeded_quotas.seeds(), seeded_quotas.test, with_jobset=False),
        **new_pools.TESTS,
        **parts,
        **queue_guarantees.TESTS,
        "guarantees-members-restrictions": member_restrictions,
        **suite.TESTS,
        **namespace_list.TESTS,
        **dra_suite.TESTS,
        **recovery_suite.TESTS,
    }
)
