"""Follows the README of examples/training, until Kueue, JobSet and the scheduler have placed its job."""

import re
import shutil
from pathlib import Path

from rails import addresses
from rails.installation import Installation
from rails.pods import Sandbox
from rails.project import BUILD

from controllers import lab as job_controllers
from kit import api, control_plane
from kit.bundle import objects
from kit.namespaces import check, failures
from kit.runner import EXAMPLES, aic

PODS, RAILS = 4, 8


def run_install_script(installation):
    """The lab has installed the charts that it runs, so `helm` does nothing."""
    helm = Path("/var/tmp/mocks/helm")
    helm.parent.mkdir(exist_ok=True)
    helm.write_text("#!/bin/sh\n")
    helm.chmod(0o755)

    installation.run_command(f"PATH={helm.parent}:$PATH install/install.sh --yes --no-wait")


def job_pods():
    """The running pods that the README's `kubectl logs` command selects."""
    namespace, selector = re.search(r"`kubectl logs -n (\S+) -l (\S+)`", Path("README.md").read_text()).groups()
    query = f"labelSelector={selector}&fieldSelector=status.phase=Running"
    return api.call("GET", f"{api.path('v1', 'Pod', namespace)}?{query}")["items"]


def waiting_job():
    return [] if len(job_pods()) == PODS else [f"the job does not run:\n{job_controllers.reasons()}"]


def follow_readme():
    shutil.copytree(EXAMPLES / "training", ".", dirs_exist_ok=True, ignore=shutil.ignore_patterns("build"))
    for command in re.findall(r"`aic ((?:graph|check|capacity|build|lock)[^`]*)`", Path("README.md").read_text()):
        aic(*command.split())

    job_controllers.start()
    installation = Installation()
    installation.prepare()
    job_controllers.start_kueue()
    # The Network Operator must create the CRDs of nv-ipam.
    control_plane.define_kinds([item for item in objects(BUILD / "kubernetes") if "nv-ipam" not in item["apiVersion"]])

    for _ in range(2):
        run_install_script(installation)
        installation.run_until_solved(installation.differences)
        installation.run_until_solved(waiting_job)
    installation.check_result()

    interfaces = []
    for pod in job_pods():
        node = pod["spec"]["nodeName"]
        attached = Sandbox(installation.agents[node], pod).interfaces
        check(len(attached) == RAILS, f"{pod['metadata']['name']} has {len(attached)} rails on {node}")
        interfaces += attached

    addresses.check_pods(installation.project, interfaces)
    assert not failures, f"{len(failures)} checks failed"


TESTS = {"rails-training": follow_readme}
