"""Runs a job on volumes of the local-path provisioner."""

from pathlib import Path

import bundle
import lab

from kit import api
from kit.namespaces import wait

DESIGN = """
storage local : local_path { path = "/srv/volumes" }
volume results { storage = local, size = 1GB, access = read_write_once }
volume scratch { storage = local, size = 1GB, access = read_write_once, per_host = true }
workload writer : batch {
  pool = services, image = "busybox:1.37.0", cpu = 1, memory = 1GiB
  command = ["touch", "/results/result", "/scratch/temporary"]
  mount { volume = results, path = "/results" }
  mount { volume = scratch, path = "/scratch" }
}
"""


def files():
    return sorted(path.name for path in Path("/var/tmp/hosts").glob("*/srv/volumes/*/*"))


def phases():
    return [volume["status"]["phase"] for volume in api.items("v1", "PersistentVolume")]


def job():
    bundle.build(DESIGN)
    lab.start("local-path-provisioner")
    lab.run("sh install/install.sh --yes --no-wait")
    lab.run("kubectl -n writer wait job/writer --for condition=Complete --timeout 180s")
    assert files() == ["result", "temporary"], files()
    lab.install_again()

    lab.run("kubectl -n writer delete job/writer pvc/results")
    assert wait(lambda: phases() == ["Released"], 120), f"the scratch volume was not deleted: {phases()}"
    assert files() == ["result"], files()
