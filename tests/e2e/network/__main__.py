"""Emulates the fabrics of test designs, examples and random designs. Arguments select designs by name."""

import collections
import fnmatch
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import failure_designs
import random_designs
from layouts import LAYOUTS

HERE = Path(__file__).resolve().parent
# These designs cannot work, and aic must report the named checks.
DIAGNOSED = {
    "routed-flat": {"routing-mismatch", "missing-peer-link"},
    "front-pairs": {"routed-node-network"},
    "sonic-routed": {"missing-peer-link"},
    "mlag-two-spines": {"blocked-links"},
}
# These tests build their designs themselves.
SCRIPTS = {
    "figures": ["figures.py"],
    **{f"gateway-{system}": ["gateway.py", system, "2"] for system in ("cumulus", "eos", "sonic")},
    **{f"gateway-{system}-single": ["gateway.py", system, "1"] for system in ("cumulus", "eos", "sonic")},
    "parsers": ["parsers.py"],
    **{f"layout-{name}": ["layouts.py", name] for name in LAYOUTS},
    **{f"owner-{path.stem}": ["owners.py", path.stem] for path in sorted(HERE.glob("owners/*.aic"))},
}


def aic(*arguments):
    return subprocess.run([os.environ["AIC"], *arguments], text=True, capture_output=True, check=False)


def add_netplan(design, bundle):
    """The lab reads netplan, so Talos, OpenShift and RHEL use the host files of an Ubuntu copy."""
    copy = shutil.copytree(design.parent, bundle / "copy", ignore=shutil.ignore_patterns("build"))
    text = re.sub(r"\bdistribution\s*= \w+", "distribution = kubeadm", design.read_text())
    (copy / design.name).write_text(re.sub(r"\bos\s*= \w+", "os = ubuntu_24_04", text))
    # OpenShift brings its own monitoring, so the copy lacks a volume for the bundle's.
    aic("build", copy / design.name, "-o", copy / "build", "--allow", "ephemeral-metrics").check_returncode()
    shutil.copytree(copy / "build/hosts", bundle / "hosts", dirs_exist_ok=True)


def commands(path, bundle):
    if path.stem.startswith("failure-"):
        yield "failures.py", [str(path)]
        return
    (bundle / "design.json").write_text(aic("build", path, "--emit", "design").stdout)
    design = json.loads((bundle / "design.json").read_text())
    for index, fabric in enumerate(design["fabrics"]):
        name = fabric["name"]
        if (bundle / f"network/switches/{name}-opensm.conf").exists():
            yield "infiniband.py", [name]
        elif any(bundle.glob(f"network/switches/{name}-leaf-*")):
            if not any(bundle.glob("hosts/*/netplan.yaml")):
                add_netplan(path, bundle)

            planes = fabric["planes"] if path.parent == HERE / "designs" else 1
            vlans = sorted({network["vlan"] or 0 for network in design["networks"] if network["fabric"] == index})
            for plane, vlan in itertools.product(range(planes), vlans):
                yield "ethernet.py", [name, str(plane), str(vlan)]


def run_script(script, *arguments):
    command = ["timeout", "--signal=KILL", "600", sys.executable, HERE / script, *arguments]
    return subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


def test(name, path, bundle):
    if name in SCRIPTS:
        result = run_script(*SCRIPTS[name])
        log = f"\n{result.stdout}" if result.returncode or "VERBOSE" in os.environ else ""
        return "failed" if result.returncode else "passed", log

    allowed = failure_designs.ALLOWED if name.startswith("failure-") else ()
    build = aic("build", path, "-o", bundle, "--format", "json", *allowed)
    findings = {
        item.get("check", item["code"])
        for item in json.loads(build.stdout)["diagnostics"]
        if item["code"] == "AIC0515" or item["severity"] == "error"
    }
    if not name.startswith("random-") and findings != DIAGNOSED.get(name, set()):
        return "failed", f"unexpected diagnostics: {findings}"
    if any(re.match("AIC0[012]", finding) for finding in findings):
        return "failed", f"the design is malformed: {findings}"
    # A fabric with blocked links still runs, to compare their number with the plan.
    if findings - {"blocked-links"}:
        return "diagnosed", ", ".join(sorted(findings))
    outcome, log = "not emulated", ""
    for script, arguments in commands(path, bundle):
        result = run_script(script, bundle, *arguments)
        outcome = "failed" if result.returncode or outcome == "failed" else "passed"
        if result.returncode or "VERBOSE" in os.environ:
            log += f"\n-- {' '.join(arguments)}\n{result.stdout}"
    return outcome, "the bundle configures no switch" if outcome == "not emulated" else "".join(findings) + log


def main(scratch):
    designs = {path.stem: path for path in sorted(HERE.glob("designs/*.aic"))}
    designs |= {f"example-{path.parent.name}": path for path in sorted(HERE.parents[2].glob("examples/*/cluster.aic"))}
    designs |= dict.fromkeys(SCRIPTS)
    for seed in range(40):
        designs[f"random-{seed}"] = scratch / f"{seed}.aic"
        designs[f"random-{seed}"].write_text(random_designs.design(seed))
        designs[f"failure-{seed}"] = scratch / f"failure-{seed}.aic"
        designs[f"failure-{seed}"].write_text(failure_designs.design(seed))
    names = [name for name in designs if any(fnmatch.fnmatch(name, pattern) for pattern in sys.argv[1:] or ["*"])]
    counts = collections.Counter()
    with ThreadPoolExecutor(4) as pool:
        for name, (outcome, log) in zip(names, pool.map(lambda name: test(name, designs[name], scratch / name), names)):
            print(f"{name}: {outcome} {log}", flush=True)
            counts[outcome] += 1
    print(
        f"{counts['diagnosed']} diagnosed, {counts['not emulated']} not emulated\n{counts['passed']} passed, {counts['failed']} failed"
    )
    return counts["failed"] > 0 or not names


with tempfile.TemporaryDirectory() as directory:
    sys.exit(main(Path(directory)))
