"""Every generated command must pass its engine's validation, or have a diagnostic."""

import os
from collections import Counter

import designs
from bundle import Bundle
from checkpoints import SMOL, SMOL_ON_VOLUME
from engines import COMMANDS, validator
from records import record

from kit.namespaces import check, failures
from kit.records import UPDATE
from kit.runner import REPOSITORY

LANGUAGE_ERRORS = ("AIC00", "AIC01")


def judge_pod(pod):
    # The validators mount no volume.
    args = [SMOL if argument == SMOL_ON_VOLUME else argument for argument in pod.args()]
    return validator(pod.engine).judge(args, pod.env(), pod.gpus)


def judge(bundle):
    return [judge_pod(pod) for pod in bundle.pods]


def command_warnings(bundle):
    """A warning about another subject, such as memory, does not excuse a refusal."""
    return [
        item["message"]
        for item in bundle.diagnostics
        if item["severity"] == "warning" and item["code"] in ("AIC1023", "AIC1029") and "not fit" not in item["message"]
    ]


def check_options(engine):
    file = REPOSITORY / f"src/language/design/engines/{engine}.options"
    options = validator(engine).options
    if UPDATE:
        file.write_text("".join(f"{option}\n" for option in options))
    check(file.read_text().split() == options, f"{file.name} lists the options of the parser")


def check_design(name, design):
    bundle = Bundle(design)
    assert not any(code.startswith(LANGUAGE_ERRORS) for code in bundle.codes()), bundle.diagnostics

    results = judge(bundle)
    record("validation", name, bundle, results)

    reasons = [result["reason"] for result in results if result["verdict"] == "refused"]
    warnings = command_warnings(bundle)
    if not bundle.pods:
        outcome = "error"
        reasons = [item["message"] for item in bundle.diagnostics if item["severity"] == "error"]
    elif not reasons:
        outcome = "accepted"
    elif warnings:
        outcome = "refused with a warning"
    else:
        outcome = "missed"

    check(outcome != "missed", " | ".join([f"{name}: {outcome}", *warnings, *reasons[:1]]))
    return outcome


def test():
    for engine in COMMANDS.values():
        check_options(engine)

    first, count = map(int, os.environ.get("SEEDS", "0 50").split())
    seeded = {f"seed-{seed:02}": designs.seeded(seed) for seed in range(first, first + count)}

    for group in (designs.cases(), seeded):
        outcomes = Counter(check_design(name, design) for name, design in group.items())
        check(outcomes["accepted"] * 2 >= len(group), f"at least half of the designs are accepted: {dict(outcomes)}")
    assert not failures, f"{len(failures)} checks failed"
