"""Runs install.sh twice with the GPU Operator and its chart. The node programs do not run."""

import os
import threading
import time
from functools import partial
from pathlib import Path

import designs
import gpu_operator
from node import NFD_LABELS, NODE_INFO
from rails.installation import join, update_pods
from rails.programs import NO_LISTENERS, Program, environment

from kit import api, charts, control_plane, gpu_records, restarts
from kit.bundle import objects
from kit.namespaces import wait
from kit.runner import aic, sh

# The GPU settings of each pool. Different driver versions need NVIDIADriver objects.
CASES = {
    "modes": [designs.MODES[mode] for mode in ("whole", "mixed", "sliced", "mps")],
    "drivers": ['driver = "580"', 'driver = "595"'],
}


def run_kubelets():
    while True:
        update_pods()
        time.sleep(1)


def start_cluster():
    control_plane.start()
    charts.use(os.environ["AIC_DEVICES"], "gpu-operator")

    others = [item for item in objects("build/kubernetes") if not item["apiVersion"].startswith("nvidia.com/")]
    control_plane.define_kinds([*others, api.new("monitoring.coreos.com/v1", "ServiceMonitor", "any", "any")])

    for host in gpu_records.hosts(Path("build")):
        if host.get("gpu_labels"):
            host["labels"] |= NFD_LABELS
        join(host, has_nics=False)
        api.merge(api.new("v1", "Node", host["name"]), {"status": {"nodeInfo": NODE_INFO}}, "/status")
    threading.Thread(target=run_kubelets, daemon=True).start()


def is_ready(operator):
    operator.assert_running()
    owners = api.items("nvidia.com/v1", "ClusterPolicy") + api.items("nvidia.com/v1alpha1", "NVIDIADriver")
    return all(item.get("status", {}).get("state") == "ready" for item in owners)


def install_twice(settings):
    pools = [designs.Pool(f"pool{index}", "h100_pcie", 2, text) for index, text in enumerate(settings)]
    Path("cluster.aic").write_text(designs.design("kubeadm", pools))
    aic("build")
    start_cluster()

    sh("sh", "build/install/install.sh", "--yes", "--no-wait")
    (pod,) = control_plane.items("pods -l app=gpu-operator")
    operator = Program(gpu_operator.image(), ["gpu-operator", *NO_LISTENERS], environment(pod))
    assert wait(lambda: is_ready(operator), 300), operator.output()[-3000:]

    with restarts.forbidden():
        sh("sh", "build/install/install.sh", "--yes")

    drivers = control_plane.items("pods -l app.kubernetes.io/component=nvidia-driver")
    assert len(drivers) == len(pools), f"{len(pools)} GPU nodes have {len(drivers)} driver pods"
    assert is_ready(operator), operator.output()[-3000:]


TESTS = {f"reinstall-gpu-{name}": partial(install_twice, settings) for name, settings in CASES.items()}
