"""Executes the printed rollout of each edit, and compares its result with a fresh apply."""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import IO, NamedTuple

import first_page
import fresh
import snapshot
from project import conclude, expect

from kit.bundle import DESIGN, build_design, edit, upgrade

QUESTION = b"[y/N] "
PROGRAMS = ("kubectl ", "helm ", "sh ")
SITE_OBJECTS = ["Namespace/other-team", "Pod/other-team/notebook", "ClusterQueue/campus", "ResourceFlavor/a100"]

BASE = """use std
cluster lab { kubernetes = "1.36" }
host gpu[2] : dgx_h100
host cpu[2] : cpu_1u
pool gpus { hosts = gpu, taint = true }
pool cpus { hosts = cpu }
queue research { pool = gpus, gpus = 8 }
workload train : training { queue = research, image = "example.com/train:1", nodes = 1, cpu = 8, memory = 64GiB }
"""
OVERRIDE = '@allow(addon-override, "One release at a time.")'
KUEUE_PIN = f'{OVERRIDE}\naddon kueue {{ version = "0.20.11" }}\n'
JOBSET_PIN = f'{OVERRIDE}\naddon jobset {{ version = "0.12.0" }}\n'
CPU_JOB = """workload fetch : batch {
  pool = cpus, namespace = "tools", image = "example.com/fetch:1", cpu = 1, memory = 1GiB
}
"""
STORAGE = 'storage nas : nfs { server = "192.0.2.5:/export", capacity = 100TB }\n'
SECOND_QUEUE = """queue vision { pool = gpus, gpus = 8 }
volume results { storage = nas, size = 100GB, access = read_write_many, namespaces = ["vision"] }
"""
TAINT = "taint = true"
TEAM_TAINT = 'taint = true, taints { key = "team", value = "a" }'


class Edit(NamedTuple):
    subject: str
    old: str
    new: str = ""
    # The output of the rollout must have these texts, in this order.
    order: tuple[str, ...] = ()


# Each test has what it adds to BASE, and its edits, which follow each other on one cluster.
SCENARIOS = {
    "versions": (
        KUEUE_PIN + JOBSET_PIN,
        [Edit("remove a version pin", KUEUE_PIN), Edit("upgrade JobSet and its CRD", JOBSET_PIN)],
    ),
    "idle-pool": (CPU_JOB, [Edit("remove the only job of a pool", CPU_JOB)]),
    "queue": (
        STORAGE + SECOND_QUEUE,
        [Edit("remove a queue and its volume", SECOND_QUEUE, order=("copy the data", "kubectl delete"))],
    ),
    "taints": ("", [Edit("add a taint", TAINT, TEAM_TAINT), Edit("change its value", 'value = "a"', 'value = "b"')]),
    # With an older Kueue, the rollout replaces the flavor, which Kueue's finalizer keeps while a queue uses it.
    "flavor": (KUEUE_PIN, [Edit("replace a flavor", TAINT, TEAM_TAINT, order=('"gpus" deleted',))]),
    "driver": ("", [Edit("install a new driver", TAINT, f'{TAINT}, gpu {{ driver = "595" }}')]),
}


def read_to_question(stream: IO[bytes]) -> str:
    text = b""
    while not text.endswith(QUESTION) and (part := os.read(stream.fileno(), 65536)):
        text += part
    return text.decode()


def work_by_hand(text: str) -> None:
    """Runs the commands that a step lists, and nothing else."""
    _, is_by_hand, step = text.rpartition("By hand: ")
    for line in step.splitlines()[1:] if is_by_hand else []:
        if line.strip().startswith(PROGRAMS):
            first_page.run(line.strip())


def roll_out() -> str:
    """Builds the edited design, runs its rollout, and returns the output. Every answer is yes."""
    with open("rollout.sh", "w") as script:
        script.write(upgrade("--script"))

    command = ["timeout", str(first_page.TIMEOUT_SECONDS), "sh", "rollout.sh"]
    output = ""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        assert process.stdin and process.stdout
        while text := read_to_question(process.stdout):
            output += text
            if os.environ.get("VERBOSE"):
                print(text, flush=True)
            if text.endswith(QUESTION.decode()):
                work_by_hand(text)
                os.write(process.stdin.fileno(), b"y\n")

    assert process.returncode == 0, f"the rollout has failed:\n{output[-3000:]}\n{first_page.warnings()}"
    return output


def site_versions() -> dict[str, str | None]:
    found = snapshot.versions(snapshot.take())
    return {key: found.get(key) for key in SITE_OBJECTS}


def check_edit(change: Edit) -> None:
    print(f"  {change.subject}", flush=True)
    site = site_versions()
    edit(change.old, change.new, DESIGN)
    output = roll_out()

    with ThreadPoolExecutor() as pool:
        wanted = pool.submit(fresh.settings)
        actual = snapshot.settings()
    snapshot.expect_equal(actual, wanted.result(), f"{change.subject}, compared with a fresh apply")
    expect(site_versions(), site, f"{change.subject}: the versions of the site's objects")

    places = [output.lower().find(text) for text in change.order]
    expect(-1 not in places and places == sorted(places), True, f"{change.subject}: the order {change.order}")


def test(addition: str, edits: list[Edit]) -> None:
    build_design(BASE + addition)
    fresh.apply_beside_site()
    for change in edits:
        check_edit(change)
    conclude()


TESTS = {f"rollout-{name}": partial(test, *scenario) for name, scenario in SCENARIOS.items()}
