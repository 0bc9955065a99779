"""Compares the API requests of `install.sh --plan` with those of the released binary in AIC_RELEASED."""

import functools
import json
import os
import shutil
import sys
from collections import Counter
from pathlib import Path

import designs
import lab

from kit import charts
from kit.bundle import build_design, load
from kit.runner import replace_program, sh

LIMIT = 1.5
AUDIT_LOG = Path("/var/tmp/audit.log")

SERVICES = "".join(designs.SERVICE.replace("workload api", f"workload api{index}") for index in range(10))
DESIGNS = {
    "small": designs.design(designs.SERVICE, settings="extras = []"),
    "large": designs.design(SERVICES + designs.JOB),
    "charts": designs.design(designs.SERVICE + designs.QUEUE, existing=[], monitoring=True),
}


def released_binary():
    path = Path(os.environ.get("AIC_RELEASED", ""))
    if not (path.is_absolute() and path.is_file()):
        sys.exit("error: AIC_RELEASED must be the absolute path of the latest released aic binary")
    return path


def enable_audit_log():
    """The API server logs each request before it handles the request."""
    rule = {"level": "Metadata", "users": ["admin"], "omitStages": ["ResponseStarted", "ResponseComplete"]}
    policy = Path("/var/tmp/audit-policy.json")
    policy.write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule]}))

    options = f"--audit-policy-file={policy} --audit-log-path={AUDIT_LOG}"
    wrapper = Path("/var/tmp/audited-apiserver")
    wrapper.write_text(f'#!/bin/sh\nexec {shutil.which("kube-apiserver")} {options} "$@"\n')
    wrapper.chmod(0o755)
    replace_program("kube-apiserver", wrapper)


def names_in_charts():
    names = set()
    for release in lab.bundle_releases():
        chart = charts.DIRECTORY / release["chart"].rpartition("/")[2]
        rendered = load(sh("helm", "template", release["name"], chart, "--include-crds"))
        names |= {item["metadata"]["name"] for item in rendered}
    return names


def count_requests(bundle):
    """The requests for charts are those of Helm, and those of kubectl that name an object of a chart."""
    in_charts = names_in_charts()

    # The first plan fills the discovery cache of kubectl.
    lab.install("--plan", bundle=bundle)
    offset = AUDIT_LOG.stat().st_size
    lab.install("--plan", bundle=bundle)

    counts = Counter()
    for event in map(json.loads, AUDIT_LOG.read_bytes()[offset:].split(b"\n")[:-1]):
        program = event.get("userAgent", "").partition("/")[0].lower()
        if program in ("kubectl", "helm"):
            is_for_chart = program == "helm" or event.get("objectRef", {}).get("name") in in_charts
            counts["charts" if is_for_chart else "other"] += 1

    assert counts["other"], "the audit log has no request of kubectl"
    return counts


def test_requests(design):
    binary = released_binary()
    build_design(DESIGNS[design])
    sh(binary, "build", "cluster.aic", "-o", "released")
    assert bool(lab.bundle_releases()) == (design == "charts")

    enable_audit_log()
    lab.start()
    counts = {"absent": [count_requests("released"), count_requests("build")], "installed": []}
    for bundle in ("released", "build"):
        lab.install(bundle=bundle)
        counts["installed"].append(count_requests(bundle))

    for state, (old, new) in counts.items():
        print(
            f"  {state}: {new['other']} requests, released {old['other']}, ratio {new['other'] / old['other']:.2f};"
            f" for charts {new['charts']}, released {old['charts']}",
            flush=True,
        )
    assert all(new["other"] <= LIMIT * old["other"] for old, new in counts.values()), f"the limit is {LIMIT}"


TESTS = {f"requests-{design}": functools.partial(test_requests, design) for design in DESIGNS}
