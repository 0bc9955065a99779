"""Installs and changes the design in the current directory with the bundle's own commands and real Helm."""

import os
import re
import shutil
import subprocess
import threading
from pathlib import Path

import lab
from dra import drivers, managers
from jobs import kubelet

from kit import api, control_plane, gpu_records
from kit.bundle import objects
from kit.runner import aic, sh

CHARTS = Path("/var/tmp/charts")
REAL_CHARTS = ["kueue", "jobset", "lws", "dra-driver-nvidia-gpu", "dranet"]
REAL_GROUPS = re.compile(r"(kueue|jobset|leaderworkerset)\.x-k8s\.io|resource\.nvidia\.com")
SERVICES = "10.96.0.0/16"


def use_local_charts():
    for name in REAL_CHARTS:
        shutil.copytree(lab.PROGRAMS / "charts" / name, CHARTS / name)
    # This API server has no aggregation layer.
    for file in CHARTS.glob("kueue/templates/visibility/apiservice*"):
        file.unlink()

    (CHARTS / "empty").mkdir()
    (CHARTS / "empty/Chart.yaml").write_text("apiVersion: v2\nname: empty\nversion: 0.0.0\n")

    assert sh("helm", "version", "--short").startswith("v4."), "these tests need Helm 4"
    os.mkdir("/var/tmp/bin")
    os.symlink(Path(__file__).parents[2] / "kit/helm.sh", "/var/tmp/bin/helm")
    os.environ.update(REAL_HELM=shutil.which("helm"), PATH=f"/var/tmp/bin:{os.environ['PATH']}")


def start_cluster():
    sh("ip", "route", "add", "local", SERVICES, "dev", "lo")
    os.environ["GOGC"] = "400"
    lab.start_control_plane(f"--service-cluster-ip-range={SERVICES}", "--use-service-account-credentials")
    for host in gpu_records.hosts(Path("build")):
        drivers.join(host)

    monitors = [api.new("monitoring.coreos.com/v1", kind, "any", "any") for kind in ("ServiceMonitor", "PodMonitor")]
    others = [item for item in objects("build/kubernetes") if not REAL_GROUPS.match(item["apiVersion"])]
    control_plane.define_kinds(monitors + others)

    threading.Thread(target=kubelet.run, args=[managers.is_starting], daemon=True).start()
    threading.Thread(target=drivers.run, daemon=True).start()


def shell(script):
    """The limit is shorter than the 30 minutes of ready.sh."""
    command = ["timeout", "600", "sh", "-ec", script]
    output = None if "VERBOSE" in os.environ else subprocess.DEVNULL
    assert subprocess.run(command, cwd="build", stdout=output, check=False).returncode == 0, script


def install(options=""):
    aic("build")
    use_local_charts()
    start_cluster()
    shell(f"sh install/install.sh --yes {options}")


def install_again():
    def running():
        pods = (pod["metadata"] for pod in api.items("v1", "Pod") if pod["status"]["phase"] == "Running")
        return {(pod["name"], pod["uid"]) for pod in pods if "deletionTimestamp" not in pod}

    def authorities():
        found = api.items(lab.ADMISSION, "MutatingWebhookConfiguration")
        return {hook["clientConfig"].get("caBundle") for item in found for hook in item["webhooks"]}

    before, trusted = running(), authorities()
    shell("sh install/install.sh --yes")
    assert before and running() == before, f"the second installation changed the pods {running() ^ before}"
    assert authorities() == trusted, "the second installation replaced the certificate of a webhook"


def roll_out():
    """A manual step would fail, because the script gets no answer."""
    Path("rollout.sh").write_text(aic("rollout", "build", "--script"))
    aic("build")
    shell("cd .. && sh rollout.sh --yes </dev/null")
