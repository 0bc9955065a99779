"""The plan shows each difference between the bundle and the cluster."""

import re

import designs
import lab
from collisions import settle
from hand_over import OTHER
from lab import assert_unchanged, install, says

from kit.bundle import build_design
from kit.control_plane import kubectl

REPORT = """workload report : batch { namespace = "shop", image = "example.com/report:1", command = ["run", "a"], cpu = 1, memory = 1GiB }
"""


def design(body):
    return designs.design(body, settings="extras = []")


def count_unchanged(plan):
    return int(re.search(r"unchanged +(\d+) object", plan)[1])


def test_scaled():
    """The new namespace would be created before the step that has the conflict."""
    service = designs.SERVICE.replace("cpu  ", "replicas = 2\n  cpu  ")
    lab.install_design(design(service))
    kubectl("scale deployment api -n shop --replicas=3")
    before = settle()

    output = lab.roll_out(design(service.replace("api:1", "api:2") + OTHER), code=1)
    assert_unchanged(before)
    says(output, "Deployment shop/api")


def test_edited_job():
    lab.install_design(design(designs.SERVICE + REPORT))
    before = settle()
    first = install("--plan")
    assert "shop/report" not in first, first

    build_design(design(designs.SERVICE + REPORT.replace('"a"', '"b"')))
    second = install("--plan")
    says(second, "edited", "Job shop/report")
    assert count_unchanged(second) == count_unchanged(first) - 1, second
    assert_unchanged(before)


def test_removed_workload():
    lab.install_design(design(designs.SERVICE + REPORT + OTHER))
    before = settle()

    build_design(design(designs.SERVICE))
    says(install("--plan"), "Job shop/report", "Deployment web/web")

    # Only a rollout deletes them.
    install()
    assert_unchanged(before, ["job/shop/report", "deployment/web/web"])
