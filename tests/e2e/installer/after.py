"""Workloads that wait for jobs and Secrets. These tests need no supplied chart."""

import os
import subprocess
import threading
import time
from pathlib import Path

from definitions import chart, write

from kit import control_plane, downloads, nodes
from kit.bundle import DESIGN, edit, write_rollout
from kit.control_plane import kubectl
from kit.runner import aic

CLUSTER = """\
use std
cluster lab { kubernetes = "1.34", existing = [kubernetes, prometheus], scheduler = kube, extras = [] }
host head : cpu_1u
pool system { hosts = head }
"""
INSTALL = ("build/install/install.sh", "--yes")
LOG = Path("/var/tmp/command.log")


def set_up() -> None:
    control_plane.start()
    downloads.define_kind()
    DESIGN.write_text(CLUSTER)
    downloads.add_workloads()
    aic("lock")
    aic("build")

    nodes.join()
    threading.Thread(target=nodes.run_pods, daemon=True).start()


def start(*command: str, timeout: int = 240) -> subprocess.Popen:
    environment = os.environ | {"AIC_TIMEOUT": str(timeout)}
    with LOG.open("w") as log:
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)


def expect(process: subprocess.Popen, *texts: str, fails: bool = False) -> None:
    code, output = process.wait(400), LOG.read_text()
    if "VERBOSE" in os.environ:
        print(output, flush=True)
    assert bool(code) == fails and all(text in output for text in texts), output


def start_rollout() -> subprocess.Popen:
    return start("sh", "rollout.sh", "--yes")


def install() -> None:
    process = start(*INSTALL)
    downloads.complete_jobs(1)
    expect(process)


def test_rollout() -> None:
    set_up()
    downloads.start_operator(0)
    install()

    downloads.change_model(1, 2)
    write_rollout()
    old, process = downloads.servers(), start_rollout()
    downloads.end_job("download", 2, "Failed", held=downloads.SERVERS)
    expect(process, "has failed", "The rollout is not complete", fails=True)
    expect(start_rollout(), "has failed", fails=True)
    assert downloads.servers() == old
    print("ok   after a failed download, the rollout fails twice, and the old pods run", flush=True)

    kubectl("delete job --namespace=models --selector=aic.local/run-of=download")
    process = start_rollout()
    downloads.complete_jobs(2)
    expect(process, "The rollout is complete")
    assert len(downloads.jobs()) == 2
    print("ok   the rollout resumes, and changes each server after its job", flush=True)

    downloads.change_model(2, 1)
    aic("build")
    install()
    assert len(downloads.jobs()) == 2
    print("ok   install.sh runs the jobs again for the first model", flush=True)


def test_operator() -> None:
    set_up()
    expect(start(*INSTALL, timeout=15), "secret/models/token does not exist", fails=True)
    assert not downloads.jobs() and downloads.pods("web")
    assert "create secret" not in LOG.read_text() + Path("build/install/README.md").read_text()
    print("ok   without the operator, the installation fails, and only the Secret's consumers are missing", flush=True)

    kubectl("delete externalsecrets --all --namespace=models")
    downloads.start_operator(30)
    began, process = time.monotonic(), start(*INSTALL)
    downloads.await_pod("download", 1)
    assert time.monotonic() - began > 30
    downloads.complete_jobs(1)
    expect(process, "Waiting, because secret/models/token")
    print("ok   with an operator that takes 30 seconds, the installation waits and succeeds", flush=True)


def test_own_secret() -> None:
    """The user creates the Secret. A cordon keeps the job's pod from starting without it."""
    set_up()
    edit('workload secrets : manifest { namespace = "models", file = "secrets.yaml" }', "")
    edit("workload web ", "// workload web ")
    aic("build")
    kubectl("cordon head")

    expect(start(*INSTALL), "kubectl create secret generic token", "then run install/install.sh")
    assert not downloads.servers()
    print("ok   the first installation succeeds without the user's Secret, and postpones the servers", flush=True)

    downloads.create_secret("token")
    kubectl("uncordon head")
    install()

    kubectl("delete secret token --namespace=models")
    downloads.change_model(1, 2)
    write_rollout()
    old = downloads.servers(), downloads.jobs()
    expect(start_rollout(), "No workload was changed", "kubectl create secret generic token", fails=True)
    assert (downloads.servers(), downloads.jobs()) == old
    print("ok   a rollout stops before it changes a workload whose Secret is missing", flush=True)


def test_chart() -> None:
    set_up()
    write({"db/Chart.yaml": chart("db")})
    DESIGN.write_text(
        CLUSTER + 'addon db { chart = "./db", namespace = "models", secrets = ["token"] }\n'
        'workload secrets : manifest { namespace = "models", file = "secrets.yaml" }\n'
    )
    aic("build")

    downloads.start_operator(10)
    expect(start(*INSTALL), "Waiting, because secret/models/token", "STATUS: deployed")
    print("ok   a chart waits for the Secret that a manifest provides", flush=True)


TESTS = {"rollout": test_rollout, "operator": test_operator, "own-secret": test_own_secret, "chart": test_chart}
