"""Starts programs in the background, and gives them files at the paths that they have in a pod."""

import subprocess
import tempfile
import time
from pathlib import Path

from kit.namespaces import wait
from kit.runner import sh
from kit.threads import check_loops

STATE = Path("/var/tmp")

processes = {}


def start(name, *command):
    with log(name).open("w") as output:
        processes[name] = subprocess.Popen(command, cwd=STATE, stdout=output, stderr=output)


def log(name):
    return STATE / f"{name}.log"


def eventually(condition, seconds=120):
    """Like `wait`, but fails at once if a program or a loop has ended."""

    def checked():
        for name, process in processes.items():
            assert process.poll() is None, f"{name} exited: {log(name).read_text()[-2000:]}"
        check_loops()

        time.sleep(1)
        return condition()

    return wait(checked, seconds)


def make_private(directory):
    """Only this test sees later changes to the directory."""
    upper, work = (tempfile.mkdtemp(dir=STATE) for _ in range(2))
    sh("mount", "-t", "overlay", "lab", "-o", f"lowerdir={directory},upperdir={upper},workdir={work}", directory)
