"""Starts the control plane and the hosts, and runs the commands of a bundle and its rollouts."""

import os
import re
import shutil
import subprocess
import threading
import time

import bundle
import containers
import kubelet
import machines

from kit import api, charts, control_plane, restarts
from kit.bundle import objects, rollout_commands
from kit.runner import aic, sh


def reconnecting(call):
    """The API server closes a connection that is idle while the test waits for Ceph."""

    def repeat(*arguments, **options):
        try:
            return call(*arguments, **options)
        except OSError:
            api.local.connection.close()
            return call(*arguments, **options)

    return repeat


def start_control_plane():
    """The API server also listens on the lab's bridge."""
    subject = f"-subj /CN=lab -addext subjectAltName=IP:127.0.0.1,IP:{containers.GATEWAY}"
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout apiserver.key"
    sh(*f"openssl req -x509 {key} -out apiserver.crt {subject}".split(), cwd="/var/tmp")
    control_plane.start("--bind-address=0.0.0.0", "--root-ca-file=apiserver.crt")


def wrap_kubectl():
    os.mkdir("/var/tmp/bin")
    os.environ["REAL_KUBECTL"] = shutil.which("kubectl")
    os.symlink(containers.HERE / "kubectl.sh", "/var/tmp/bin/kubectl")
    os.environ["PATH"] = f"/var/tmp/bin:{os.environ['PATH']}"


def start(chart):
    os.environ.update(GOGC="400", AIC_TIMEOUT="900")
    api.call = reconnecting(api.call)
    containers.prepare()
    machines.create_switch()
    start_control_plane()
    wrap_kubectl()
    charts.use(os.environ["AIC_STORAGE"], chart)

    custom = [item for item in objects("build/kubernetes") if "rook.io" not in item["apiVersion"]]
    control_plane.define_kinds([*custom, api.new("monitoring.coreos.com/v1", "ServiceMonitor", "any", "any")])

    for host in bundle.hosts().values():
        machines.provision(host)
    threading.Thread(target=kubelet.run, daemon=True).start()


def run(command):
    """Runs a command in the bundle's directory."""
    began = time.monotonic()
    result = subprocess.run(["sh", "-ec", command], cwd="build", input="", text=True, capture_output=True, check=False)
    assert result.returncode == 0, f"{command}: {result.stdout[-1500:]}{result.stderr[-2500:]}"
    print(f"{time.monotonic() - began:4.0f} s  {command}", flush=True)


def install_again(options="", await_operator=lambda: None):
    """The lab's kubelet reports no restart counts, so the process IDs are compared too."""
    await_operator()
    with restarts.forbidden():
        before = kubelet.process_ids()
        run(f"sh install/install.sh --yes {options}")
        await_operator()

    restarted = before.items() - kubelet.process_ids().items()
    assert not restarted, restarted


def plan():
    """Builds the changed design, and returns the lines and the checks of its rollout."""
    commands = rollout_commands()
    aic("build")
    aic("lock")
    return commands


def follow(line):
    if line.startswith("#"):
        return
    if "ansible-playbook" not in line:
        run(line)
        return

    playbook = re.search(r"site\.yml --skip-tags addons.* --limit ([\w,-]+)", line)
    assert playbook, f"the lab has no substitute for: {line}"
    for name in playbook[1].split(","):
        machines.provision(bundle.hosts()[name])
