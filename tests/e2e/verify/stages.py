"""Runs every stage of run.sh. fio is real. kubectl, SSH and the GPU and RDMA programs are stand-ins."""

import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

from kit.bundle import json_report
from kit.runner import aic, sh

DESIGN = """use std
cluster test { kubernetes = "1.36" }
rack r[2] { height = 48U, power = 30kW, host dgx[2] : dgx_a100 }
host cp : control_plane_1u
fabric compute : infiniband { attach = r.dgx.rail, topology : rail_optimized { unit = 2, spines = 2 }, leaf = qm8700 }
fabric front : ethernet { attach = [r.dgx.storage.port[0], cp.data.port[0]], existing = true }
network front { fabric = front, cidr = 10.10.0.0/24 }
network rail[8] { fabric = compute, rail = index, cidr = "172.16.{index}.0/24" }
control_plane { hosts = cp }
pool gpus { hosts = r.dgx, rdma : shared { fabric = compute } }
storage filer : nfs { server = "filer.example.com:/export", capacity = 50TB }
volume state { storage = filer, size = 1TB, access = read_write_many }
workload train : training {
  image = "example.com/train:1", nodes = 4, gpus = 8, cpu = 64, memory = 256GiB
  mount { volume = state, path = "/ckpt" }
  checkpoint { volume = state, size = 64MiB, every = 1h }
}
"""
TOOLS = {
    "dcgm/dcgmi": """echo '{"DCGM Diagnostic": {"name": "memory", "results": [{"status": "Pass"}]}}'""",
    "nccl-tests/ib_write_bw": """while [ "$1" != -d ]; do shift; done
        printf 'RDMA_Write BW Test\\nDevice : %s\\n #bytes BW average[Gb/sec]\\n 8388608 9 0 196.1 0.1\\n-----\\n' "$2"
    """,
    "pytorch/torchrun": """[ "$POD" != "$(cat /opt/faulty)" ] || { echo "NCCL WARN no NIC on $POD"; exit 1; }
        [ -z "$(cat /opt/faulty)" ] || { echo "NCCL WARN Connection reset by peer: NCCL ERROR"; exit 1; }
        [ "$6" = 0 ] || exit 0
        echo '# Collective test starting: all_reduce_perf'
        for n in $(seq 0 $((8 * $4 - 1))); do echo "# Rank $n on $(echo $POD | cut -c 1-8)$(((n / 8) % 2)) device"; done |
          if [ "$4" = 1 ]; then sed "s/on .* dev/on $POD dev/"; else cat; fi
        echo '8589934592 1 float sum -1 9 120 225 0 9 120 225 0'; echo '# Avg bus bandwidth : 225'
    """,
}


def script(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def run(*arguments):
    return subprocess.run(["sh", "build/acceptance/run.sh", *arguments], capture_output=True, text=True, check=False)


def stages(lab):
    for name, text in TOOLS.items():
        script(lab / "images" / name, text)
    (lab / "images/pytorch/faulty").write_text("")
    (lab / "images/fio").mkdir()
    for name in ["usr", "etc", "dev", "sys", "proc", "run", "opt", "tmp"]:
        (lab / "root" / name).mkdir(parents=True)
    for name in ("bin", "lib", "lib64"):
        (lab / "root" / name).symlink_to(f"usr/{name}")
    script(lab / "bin/ssh", 'exec sh -c "$2"')
    script(lab / "bin/sleep", "")
    (lab / "bin/kubectl").symlink_to(Path(__file__).with_name("kubectl.py").resolve())
    os.environ.update(LAB=str(lab), SSH="ssh", PATH=f"{lab}/bin:{os.environ['PATH']}")
    # As with the GPU operator, only the driver's container has nvidia-smi.
    driver = Path("/run/nvidia/driver")
    driver.mkdir(parents=True)
    sh("mount", "--rbind", "/", driver)
    script(
        lab / "driver/nvidia-smi",
        'case $2 in --query-gpu*) ;; *) exit ;; esac; echo "index, name"\n'
        'for n in 0 1 2 3 4 5 6 7; do echo "$n, NVIDIA A100-SXM4-80GB"; done',
    )
    sh("mount", "-t", "overlay", "driver", "-o", f"lowerdir={lab}/driver:/usr/bin", driver / "usr/bin")
    sh("mount", "-t", "tmpfs", "scratch", "/var/lib")
    Path("cluster.aic").write_text(DESIGN)
    aic("build")
    # The ownership lab tests these deletions on a real API server.
    script(Path("build/install/owned.sh"), "exec kubectl delete")
    for file, size in (("tests.txt", r"\d{10,}"), ("run.sh", "1073741824")):
        path = Path("build/acceptance") / file
        path.write_text(re.sub(size, str(64 << 20), path.read_text()))

    result = run()
    assert result.returncode == 0 and "exit code" not in result.stderr, result
    assert re.findall("== (.+)", result.stdout) == [
        "collect",
        "hosts",
        "disks",
        "rails",
        "units",
        "fabric",
        "storage",
        "checkpoint",
        "etcd",
    ]
    report = json_report("verify", "results")
    judged = {row["subject"] for row in report["coverage"] if row["passed"] + row["failed"]}
    expected = {"hosts", "GPU diagnostics", "RDMA bandwidth", "etcd latency", "local disks", "checkpoints"}
    assert expected | {"collectives in a host", "collectives across hosts"} <= judged, report
    assert "A100-SXM4" in Path("results/r-0-dgx-0.txt").read_text()
    assert any("volume `state`" in remark for remark in report["remarks"]), report

    # The clock advances by 30 minutes per reading, so that one hour has two rounds.
    script(lab / "bin/date", f"echo >>{lab}/clock; echo $(($(wc -l <{lab}/clock) * 1800))")
    os.environ.update(HOURS="1")
    result = run("burn-in")
    assert result.returncode == 0 and "exit code" not in result.stderr, result
    assert sorted(path.name for path in Path("results").glob("burn-in-*")) == ["burn-in-1", "burn-in-2"]
    report = json.loads(aic("verify", "results/burn-in-2", "--format", "json"))
    passed = {row["subject"]: row["passed"] for row in report["coverage"]}
    assert passed["GPU diagnostics"] == 4 and passed["collectives across hosts"], report
    # A later healthy round does not hide a failure.
    first = Path("results/burn-in-1/dcgm-4-r-0-dgx-1.txt")
    first.write_text(first.read_text().replace("Pass", "Fail"))
    assert "r-0-dgx-1" in aic("verify", *Path("results").glob("burn-in-*"), "--format", "json", codes=(1,))

    (lab / "images/pytorch/faulty").write_text("r-1-dgx-0")
    result = run("fabric")
    assert result.returncode == 1 and "measured nothing: fabric" in result.stderr, result
    assert "no NIC on r-1-dgx-0" in aic(
        "verify", *Path("results").glob("all-reduce-4*"), "--format", "json", codes=(1,)
    )
    (lab / "images/nccl-tests/ib_write_bw").rename(lab / "unused")
    if not Path("/usr/bin/ib_write_bw").exists():
        assert "lacks ib_write_bw" in run("rails").stderr


def test():
    with tempfile.TemporaryDirectory(dir="/tmp") as lab:
        stages(Path(lab))
