"""Rollouts that start after a person's drain, after an interruption, or without internet access."""

import os
from pathlib import Path

import dead_hosts
import state
from dead_hosts import HOSTS, operate

from kit import api
from kit.bundle import edit, write_rollout
from kit.runner import aic, sh

JOB = """storage files : nfs { server = "192.168.1.5:/export", capacity = 1TB }
volume saved { storage = files, size = 10GB, access = read_write_many }
workload train : training {
  image = "registry.example.com/train:1", pool = gpus, nodes = 1, gpus = 1, cpu = 1, memory = 1GiB
  mount { volume = saved, path = "/saved" }
  checkpoint { volume = saved, size = 1GB, every = 30min }
}
"""
GATEWAY = 'gateway web { from = 192.168.1.0/24, addresses = 192.168.1.210, certificate : secret { secret = "tls" } }\n'
# Records each call, and fails if the call is in the file `failing`.
RECORDER = """echo "$*" >>../calls
! grep -qsFx -- "$*" ../failing
"""


def set_boot(host: str, boot: str) -> None:
    api.merge(api.new("v1", "Node", host), {"status": {"nodeInfo": {"bootID": boot}}}, "/status")


def test_drain() -> None:
    pods = dead_hosts.start()
    idle = next(name for name in HOSTS if name not in dead_hosts.servers(pods))
    operate("drain", idle)
    operate("driver", idle)
    assert state.cordoned() == [idle]

    dead_hosts.raise_driver()
    write_rollout()
    output = sh("sh", "rollout.sh", "--yes", stdin="")
    assert f"operate.sh uncordon {idle}" in output, output
    assert (state.cordoned(), dead_hosts.upgraded(pods)) == ([idle], HOSTS)

    set_boot(idle, "second")
    operate("drain", idle)
    operate("rebooted", idle)

    os.environ.update(AIC_LEFT_OUT="/var/tmp/left-out", AIC_TIMEOUT="1")
    operate("drain", idle)
    operate("rebooted", idle, code=1)
    operate("uncordon", idle)
    assert state.cordoned() == [idle]

    del os.environ["AIC_LEFT_OUT"]
    operate("uncordon", idle)
    assert not state.cordoned()


def test_resume() -> None:
    """Only the order of the calls matters, so a recorder replaces the bundle's scripts."""
    state.start()
    Path("cluster.aic").write_text(dead_hosts.CLUSTER + JOB)
    aic("lock")
    aic("build")
    dead_hosts.raise_driver()
    write_rollout()
    for name in ("operate", "owned", "plan", "ready"):
        Path(f"build/install/{name}.sh").write_text(RECORDER)

    def run(*options: str, failing: str = "") -> tuple[str, list[str]]:
        Path("calls").write_text("")
        Path("failing").write_text(failing)
        output = sh("sh", "rollout.sh", *options, stdin="y\n" * 20, codes=(1 if failing else 0,))
        return output, Path("calls").read_text().splitlines()

    _, whole = run("--yes")
    waits = [call for call in whole if call.startswith("checkpoints ")]
    restarts = [call for call in whole if call.startswith("driver ")]
    assert len(waits) == len(restarts) > 1, whole

    run("--yes", failing=restarts[1])
    output, calls = run(failing=whole[-1])
    assert calls[:2] == [waits[1], restarts[1]], calls
    assert "\nBatch 2 of " in output and "Start this batch (2 of " in output and "Batch 1" not in output, output

    _, calls = run("--yes")
    assert calls == whole[-1:], calls


def test_offline() -> None:
    dead_hosts.start(GATEWAY)
    edit('kubernetes = "1.36"', 'kubernetes = "1.36", maintenance = [gpu[0]]')
    # A rollout that changes only Nodes does not run plan.sh.
    edit("chat:1", "chat:2")
    write_rollout()
    edit("https://github.com/", "https://127.0.0.1:1/", Path("build/install/contents.tsv"))

    sh("sh", "build/install/plan.sh", "--applies", "gateway-api", codes=(1,))
    output = sh("sh", "rollout.sh", "--yes", stdin="")
    assert "The objects of gateway-api, which cannot be downloaded" in output, output
    assert state.cordoned() == HOSTS[:1]


TESTS = {"old-state-drain": test_drain, "old-state-resume": test_resume, "old-state-offline": test_offline}
