"""Stops the pods of a job whose ranks need 45 seconds for their last checkpoint."""

import os
import signal
from pathlib import Path

from pods import connect, start

from kit.bundle import DESIGN, objects
from kit.kubernetes import pod_specs
from kit.runner import aic

SITE = """\
use std
cluster lab { kubernetes = "1.36" }
host head : control_plane_1u
host node[2] : hgx_h100_8u
fabric lan : ethernet { attach = all, existing = true }
fabric ib : infiniband { attach = node.rail, leaf = qm9700 }
network lan { cidr = 10.8.0.0/20 }
control_plane { hosts = head }
pool gpus { hosts = node, rdma : shared }
queue team { gpus = 16 }
storage files : nfs { server = "10.8.0.5:/export", capacity = 100TB, options = ["actimeo=1"] }
volume saves { storage = files, size = 10TB, access = read_write_many }
workload tune : training {
  image = "registry.example.com/train:1", command = ["torchrun", "train.py"], nodes = 2, cpu = 96, memory = 1200GiB
  mount { volume = saves, path = "/saves" }
  checkpoint { volume = saves, size = 450GB, every = 30min }
}
"""
PROGRAM = """\
import os, signal, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
os.write(1, b"training\\n")
signal.sigwait([signal.SIGTERM])
time.sleep(45)
os.write(1, b"saved\\n")
"""
PODS = ["tune-worker-0-0.tune", "tune-worker-0-1.tune"]
GPUS = 8


def stop(process):
    """Like a kubelet, sends SIGTERM only to the container's first process."""
    first = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
    os.kill(int(first), signal.SIGTERM)


def test():
    DESIGN.write_text(SITE)
    aic("build")
    (spec,) = pod_specs(objects("build/kubernetes/workloads/tune"))
    Path("train.py").write_text(PROGRAM)
    connect(PODS)

    def start_pod(index):
        variables = {"PATH": f"{os.environ['AIC_PYTORCH']}:{os.environ['PATH']}"}
        annotations = {"batch.kubernetes.io/job-completion-index": str(index)}
        return start(PODS[index], spec, variables=variables, annotations=annotations)

    # The second pod shows that the ranks would not save without the variable.
    generated = start_pod(0)
    container = spec["containers"][0]
    container["env"] = [entry for entry in container["env"] if entry["name"] != "TORCH_ELASTIC_SHUTDOWN_TIMEOUT"]
    processes = [generated, start_pod(1)]

    for process in processes:
        for _ in range(GPUS):
            assert "training\n" in process.stdout, "torchrun did not start the ranks"
    for process in processes:
        stop(process)

    texts = [process.communicate(timeout=spec["terminationGracePeriodSeconds"])[0] for process in processes]
    assert [text.count("saved\n") for text in texts] == [GPUS, 0], texts
