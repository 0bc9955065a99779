"""A substitute for all kubelets. It runs the init containers and the first container of storage pods."""

import contextlib
import os
import re
import signal
import subprocess
import threading
import time
from pathlib import Path

import pods

from kit import api
from kit.pods import bound_pods, synchronize_workers

# All other pods are only reported as ready.
EXECUTED = re.compile(
    r"rook-ceph-(operator|mon-\w-(?!canary)|mgr|osd|mds)|.*detect-version|local-path|helper-pod|writer"
)
STATE = Path("/var/tmp/pods")
stopped_hosts = set()


class Worker(threading.Thread):
    """Runs one pod until it finishes or is deleted."""

    def __init__(self, pod):
        super().__init__(daemon=True)
        self.pod = pod
        self.name = pod["metadata"]["name"]
        self.deleted = threading.Event()

    def has_power(self):
        return self.pod["spec"]["nodeName"] not in stopped_hosts

    def report(self, phase, is_ready=False):
        conditions = [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": str(is_ready)}]
        status = {"phase": phase, "podIP": pods.address(self.pod), "conditions": conditions}
        api.merge(self.pod, {"status": status}, "/status")

    def succeeds(self, container):
        process = pods.start(self.pod, container, STATE / f"{self.name}.log")
        (STATE / f"{self.name}.pid").write_text(str(process.pid))
        if container in self.pod["spec"]["containers"]:
            self.report("Running", is_ready=True)

        while process.poll() is None and self.has_power() and not self.deleted.is_set():
            time.sleep(0.3)

        if self.has_power():
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(10)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        return process.wait() == 0

    def run(self):
        if not EXECUTED.match(self.name):
            self.report("Running", is_ready=True)
            return

        spec = self.pod["spec"]
        sequence = [*spec.get("initContainers", []), spec["containers"][0]]
        while not self.deleted.is_set():
            has_succeeded = self.has_power() and all(map(self.succeeds, sequence))
            if spec["restartPolicy"] == "Never" or (has_succeeded and spec["restartPolicy"] == "OnFailure"):
                self.report("Succeeded" if has_succeeded else "Failed")
                return

            self.report("Running")
            self.deleted.wait(10)


def process_ids():
    return {file.stem: file.read_text() for file in STATE.glob("*.pid")}


def run():
    STATE.mkdir()
    workers = {}
    while True:
        synchronize_workers(workers, bound_pods(), Worker)
        time.sleep(1.5)
