"""The expected limits, a small project, and commands that run with 2 GiB of address space."""

import contextlib
import os
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass

from kit.files import write
from kit.runner import sh

MIB = 1 << 20
MEMORY = 2048 * MIB

# The limits of the manual, in MiB.
DESIGN = 4
SETTINGS = 4
GITIGNORE = 1
MANIFEST = 16
VALUES = 3
OTHER = 16
TABLE = 96
LOCK = 32
EVIDENCE = 128
BUNDLE = 96
BUNDLE_YAML = 32
ROW = 1

CELLS = 2_000_000
ROWS = 500_000

# A file with this name becomes standard input.
STDIN = "input"

CLUSTER = """use std
cluster lab { kubernetes = "1.36", dns = 192.168.1.1, pods { network = lan } }
system box : server_2u { nic rail : connectx_7 }
rack a { power = 30kW, host node[2] : box { gpu = l40s, gpus = 2 } }
fabric lan : ethernet { attach = all, existing = true }
fabric ib : infiniband { attach = a.node.rail, leaf = qm9700 }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = a.node[0] }
pool gpus { hosts = a.node }
"""
GPUS = "GPU 0: NVIDIA L40S (UUID: GPU-a)\nGPU 1: NVIDIA L40S (UUID: GPU-b)\n"
CONFIG_MAP = "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}\n"


def with_inventory(file: str) -> str:
    return CLUSTER.replace("dns =", f'inventory = "{file}", dns =')


def with_cabling(file: str) -> str:
    return CLUSTER.replace("leaf =", f'cabling = "{file}", leaf =')


def with_manifest(file: str) -> str:
    return CLUSTER + f'workload own : manifest {{ file = "{file}" }}\n'


def with_values(file: str) -> str:
    chart = 'chart = "app", repository = "https://charts.example.com", version = "1.0.0"'
    return CLUSTER + f'addon app {{ {chart}, values_files = "{file}" }}\n'


def with_files(file: str) -> str:
    pod = 'image = "example.com/report:1", cpu = 1, memory = 1GiB'
    return CLUSTER + f'workload report : batch {{ pool = gpus, {pod}, files = ["{file}"] }}\n'


WITH_CHART = CLUSTER + 'addon app { chart = "./chart" }\n'
CHART = "apiVersion: v2\nname: app\nversion: 1.0.0\n"


@dataclass
class Result:
    status: int
    seconds: float
    peak_mib: int
    # The start and the end of the output, without frames and line breaks.
    message: str

    def __str__(self) -> str:
        return f"exit {self.status}, {self.seconds:.1f} CPU s, {self.peak_mib} MiB"


@contextlib.contextmanager
def project(design: str) -> Iterator[None]:
    """Works in a new directory that has the design."""
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        write("cluster.aic", design)
        yield


def commit() -> None:
    sh("git", "init", "--quiet")
    sh("git", "add", "--all")
    sh("git", "-c", "user.name=Lab", "-c", "user.email=lab@example.com", "commit", "--quiet", "--message", "Add")


def measure(command: str, stdin: str | None, cpu_seconds: int) -> Result:
    """The time includes the programs that aic starts. GNU time keeps Python's memory out of the peak."""
    limits = ["prlimit", f"--as={MEMORY}", "--core=0", f"--cpu={cpu_seconds}"]
    with (
        tempfile.NamedTemporaryFile("r") as usage,
        tempfile.TemporaryFile() as output,
        open(stdin or os.devnull, "rb") as source,
    ):
        timed = ["/usr/bin/time", "--quiet", "--format=%U %S %M", f"--output={usage.name}"]
        arguments = [*timed, *limits, os.environ["AIC"], *command.split()]
        status = subprocess.run(arguments, stdin=source, stdout=output, stderr=output, check=False).returncode
        user, system, peak = usage.read().split()

        length = output.tell()
        output.seek(0)
        text = output.read(4000)
        output.seek(max(len(text), length - 4000))
        text += output.read()

    message = " ".join(text.decode(errors="replace").replace("│", "").split())
    return Result(status, float(user) + float(system), int(peak) >> 10, message)
