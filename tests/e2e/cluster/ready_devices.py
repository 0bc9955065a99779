"""Runs the device check of ready.sh against Nodes whose resources do not come from the plan."""

import json
import shutil
import subprocess
from pathlib import Path

from kit import control_plane
from kit.bundle import build
from kit.control_plane import create, kubectl, new
from kit.runner import aic, replace_program

DESIGN = """use std
cluster lab { kubernetes = "1.36", maintenance = [gpu[2]] }
host head : control_plane_1u
host gpu[3] : hgx_h100_8u
fabric compute : infiniband { attach = gpu.rail, leaf = qm9700 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24 }
network rail[8] { rail = index, cidr = "172.16.{index}.0/24" }
control_plane { hosts = head }
pool gpus { hosts = gpu, rdma : sriov, hugepages { size = 2MiB, count = 2048 } }
"""
GPU = "nvidia.com/gpu"
RAILS = {f"nvidia.com/rail{index}": "1" for index in range(8)}
HEALTHY = {"cpu": "203500m", GPU: "8", "hugepages-1Gi": "0", "hugepages-2Mi": "4Gi", **RAILS}
ONE_GPU_MISSING = "node gpu-1: nvidia.com/gpu is 7, but the plan has 8"
WARNING = "Warning: these unchanged hosts differ from the plan:"


def node(name, resources, labels=None):
    item = new("Node", name, status={"capacity": resources, "allocatable": resources})
    item["metadata"]["labels"] = labels or {}
    return item


def start_with(*nodes):
    kubectl("delete nodes --all --wait=false")
    create(nodes)


def start_pool(changes):
    """Changes the allocatable resources of gpu-1, but not its capacity. None removes a resource."""
    start_with(node("head", {"cpu": "92"}), node("gpu-0", HEALTHY), node("gpu-1", HEALTHY))
    patch = json.dumps({"status": {"allocatable": changes}})
    kubectl("patch node gpu-1 --subresource=status --type=merge --patch-file=/dev/stdin", stdin=patch)


def ready(*options, code=0):
    """Returns the lines of the output, without indentation."""
    command = ["sh", "build/install/ready.sh", "--only", "devices", "--timeout", "0", *options]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == code, result
    return [line.strip() for line in (result.stdout + result.stderr).splitlines()]


def problems(*options):
    return [line.removeprefix("Not ready: ") for line in ready(*options, code=1) if line.startswith("Not ready: ")]


def check_equal():
    for hugepages in ("4Gi", "4294967296"):
        start_pool({"hugepages-2Mi": hugepages, "example.com/other": "1k"})
        assert "Nodes with their planned devices: 2." in ready()


def check_differences():
    for changes, text in [
        ({GPU: "7"}, "nvidia.com/gpu is 7, but the plan has 8"),
        ({GPU: "8k"}, "nvidia.com/gpu is 8000, but the plan has 8"),
        ({"nvidia.com/rail3": None}, "nvidia.com/rail3 is 0, but the plan has 1"),
        ({"hugepages-2Mi": "4094Mi"}, "hugepages-2Mi is 4094Mi, but the plan has 4096Mi"),
        (
            {GPU: "0", "nvidia.com/mig-1g.10gb": "56"},
            "nvidia.com/gpu is 0, but the plan has 8; it also has 56 nvidia.com/mig-1g.10gb",
        ),
    ]:
        start_pool(changes)
        found = problems()
        assert found == [f"node gpu-1: {text}"], found


def check_maintenance():
    start_pool({})
    create([node("gpu-2", {GPU: "0"})])
    lines = ready()
    assert not any("gpu-2" in line or "pool gpus" in line for line in lines), lines


def check_changed():
    start_pool({GPU: "7"})
    for changed in ("gpu-1", "gpu-0 gpu-1", "pool/gpus"):
        assert problems("--changed", changed) == [ONE_GPU_MISSING], changed
    for changed in ("", "gpu-0", "gpu-10", "pool/gpus-2"):
        lines = ready("--changed", changed)
        assert {WARNING, ONE_GPU_MISSING, "Nodes with their planned devices: 1."} <= set(lines), lines


def check_missing_node():
    start_with(node("gpu-0", HEALTHY))
    assert "devices of pool gpus: 1 of 2 hosts have no Node" in ready()


def check_api_failure():
    """A failed request is an error, even if no host has changed."""
    start_pool({})
    kubectl("config set-cluster test --server=https://127.0.0.1:1")
    [problem] = problems("--changed", "")
    assert problem.startswith("devices of pool gpus: ") and "refused" in problem, problem
    kubectl("config set-cluster test --server=https://127.0.0.1:6443 --insecure-skip-tls-verify")


def check_selector():
    """The nodes of an existing cluster have other names than the design's hosts."""
    labels = {"nvidia.com/gpu.present": "true"}
    start_with(node("unselected", {GPU: "2"}))
    assert "devices of pool gpus: no node matches nvidia.com/gpu.present=true" in ready()

    create([node("healthy", {GPU: "1"}, labels)])
    assert "Nodes with their planned devices: 1." in ready()

    create([node(f"faulty-{index}", {}, labels) for index in range(22)])
    found = problems("--changed", "pool/gpus")
    assert found[0] == "node faulty-0: nvidia.com/gpu is 0, but the plan has 1", found
    assert found[20:] == ["devices of pool gpus: 2 more nodes differ"], found
    assert WARNING in ready("--changed", "")


def check_all():
    Path("cluster.aic").write_text(DESIGN)
    aic("build")
    check_equal()
    check_differences()
    check_maintenance()
    check_changed()
    check_missing_node()
    check_api_failure()

    build("existing")
    check_selector()


def test():
    control_plane.start()
    check_all()

    replace_program("awk", shutil.which("original-awk"))
    check_all()
