"""Runs ready.sh on objects that wait for the user: a driver without its Secret, and the pods of a manifest."""

import subprocess
import threading
from pathlib import Path

from kit import control_plane, nodes
from kit.bundle import DESIGN
from kit.control_plane import create, kubectl, new
from kit.runner import aic

CLUSTER = """use std
cluster lab { kubernetes = "1.34", existing = [kubernetes], scheduler = kube, observability { enabled = false } }
host node : server_1u
pool apps { hosts = node }
"""
BUCKET = """storage vault : s3 { bucket = "b", endpoint = "https://s3.example.com" }
volume corpus { storage = vault, size = 1TB, access = read_only_many, namespaces = ["data"] }
"""


def ready(code):
    command = ["sh", "build/install/ready.sh", "--timeout", "0"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == code, result
    return result.stdout + result.stderr


def add_node():
    create([new("Node", "node", status={"allocatable": {"pods": "1"}, "capacity": {"pods": "1"}})])


def test_secret():
    DESIGN.write_text(CLUSTER + BUCKET)
    aic("build")
    control_plane.start()
    threading.Thread(target=nodes.run_pods, daemon=True).start()

    for folder in ("namespaces", "storage"):
        kubectl(f"apply --server-side -k build/kubernetes/{folder}")
    kubectl("wait -n data pvc/corpus --for=jsonpath={.status.phase}=Bound")

    # The node has room for one pod, so the driver is not ready.
    add_node()
    kubectl("create deployment -n kube-system coredns --image=unused")
    kubectl("rollout status -n kube-system deployment/coredns --timeout=60s")
    kubectl("create deployment -n kube-system driver --image=unused")

    text = ready(0)
    assert "kube-system/driver: it needs kube-system/aws-secret" in text and "not finished" in text, text
    assert "coredns" not in text and "Ready volumes, services and gateways: 2." in text, text

    kubectl("create secret generic -n kube-system aws-secret")
    assert "Not ready: deployment kube-system/driver" in ready(1)


def test_manifest():
    DESIGN.write_text(CLUSTER + 'workload own : manifest { file = "own.yaml" }')
    Path("own.yaml").write_text(kubectl("create deployment web --image=example.com/web:1 --dry-run=client -o yaml"))
    aic("build")
    control_plane.start()
    threading.Thread(target=nodes.run_pods, daemon=True).start()

    for folder in ("namespaces", "workloads"):
        kubectl(f"apply --server-side -k build/kubernetes/{folder}")
    text = ready(0)
    assert "Not checked:\n  deployment own/web: it is not ready yet: 0 of 1 pods are ready" in text, text

    add_node()
    kubectl("rollout status -n own deployment/web --timeout=60s")
    text = ready(0)
    assert "Not checked" not in text and "Ready volumes, services and gateways: 1." in text, text
