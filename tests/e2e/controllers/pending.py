"""In each seeded situation, `aic check` must name the planted cause, and its change must start the pod."""

import random
import re
import shlex
import time
from pathlib import Path

import lab

from kit import api
from kit.bundle import json_report
from kit.namespaces import wait
from kit.runner import aic, sh

DESIGN = """use std
cluster lab { kubernetes = "1.36", distribution = k3s }
rack r[2] { height = 42U, power = 20kW, host n[2] : server_4u { gpu = l40s, gpus = 4 } }
host cp : server_1u
control_plane { hosts = cp }
pool system { hosts = cp }
pool gpus { hosts = r.n }
queue a { gpus = 12, cohort = "lab", borrow = 2 }
queue b { gpus = 4, cohort = "lab", reclaim = never }
"""
NODES = [f"r-{rack}-n-{host}" for rack in (0, 1) for host in (0, 1)]
GPU = "nvidia.com/gpu"


def kubectl(command):
    return sh("kubectl", *shlex.split(command))


def spec(gpus, **fields):
    container = {"name": "c", "image": "a", "resources": {"limits": {GPU: gpus}}}
    return {"containers": [container], "restartPolicy": "Never", "runtimeClassName": "nvidia-gpus", **fields}


def pod(name, gpus, **fields):
    item = api.new("v1", "Pod", name, "default", spec=spec(gpus, **fields))
    item["metadata"]["labels"] = {"app": name}
    api.apply(item)


def job(name, gpus, pods=1, queue="a", level=None):
    template = {
        "metadata": {"annotations": {"kueue.x-k8s.io/podset-required-topology": level} if level else {}},
        "spec": spec(gpus),
    }
    item = api.new(
        "batch/v1", "Job", name, queue, spec={"template": template, "parallelism": pods, "completions": pods}
    )
    item["metadata"]["labels"] = {"kueue.x-k8s.io/queue-name": queue}
    api.apply(item)


def runs(name):
    return any(lab.name_of(item) == name and item["status"]["phase"] == "Running" for item in api.items("v1", "Pod"))


def plant(kind, dice, rack):
    """Returns the cause, and a function that submits `mine` with a number of GPUs or pods."""
    gpus, nodes = dice.randint(2, 4), dice.sample(NODES, 4)

    def fill(names):
        for node in names:
            pod(f"on-{node}", dice.randint(5 - gpus, 4), nodeName=node)

    if kind in ("cordon", "taint"):
        fill(nodes[1:])
        for node in nodes[: 1 if kind == "cordon" else 4]:
            kubectl(f"cordon {node}" if kind == "cordon" else f"taint node {node} test=a:NoSchedule")
        cause = f"must wait.*`{nodes[0]}` is cordoned" if kind == "cordon" else "never run.*taint `test=a"
        return cause, lambda: pod("mine", gpus)
    if kind == "label":
        fill(nodes[2:])
        return "never run.*lacks the label `test=a`", lambda: pod("mine", gpus, nodeSelector={"test": "a"})
    if kind == "held":
        fill(nodes)
        return "must wait.*held by `default/on-", lambda: pod("mine", gpus)
    if kind == "size":
        return "never run.*large enough", lambda count=gpus + 3: pod("mine", count)
    if kind == "quota":
        queue, count = dice.choice([("a", 4), ("b", 1)])
        for index in range(count):
            job(f"first-{index}", 3 if index or queue == "a" else 4, queue=queue)
            assert wait(lambda index=index: runs(f"first-{index}"))
        return f"must wait.*quota of queue `{queue}`", lambda: job("mine", max(gpus, 3), queue=queue)
    if kind == "excess":
        return "never run.*at most 4", lambda count=gpus + 3: job("mine", 1, count, "b")
    if kind == "stop":
        kubectl("""patch clusterqueue a --type=merge -p '{"spec":{"stopPolicy":"Hold"}}'""")
        assert wait(
            lambda: any(
                api.condition(queue, "Active")["status"] == "False" for queue in api.items(lab.KUEUE, "LocalQueue")
            )
        )
        return "must wait.*`a` is stopped", lambda: job("mine", gpus)
    if kind == "fragments":
        fill([dice.choice(NODES[:2]), dice.choice(NODES[2:])])
        gpus = 4
        return "must wait.*must share one.*held by", lambda: job("mine", gpus, 2, level=rack)
    return "never run.*room for at most 2", lambda count=3: job("mine", 4, count, level=rack)


def clean():
    for kind in (("batch/v1", "Job"), ("v1", "Pod")):
        for item in api.items(*kind):
            if item["metadata"]["namespace"] != "kube-system":
                api.delete(item)
    assert wait(
        lambda: (
            not api.items(lab.KUEUE, "Workload")
            and all(item["metadata"]["namespace"] == "kube-system" for item in api.items("v1", "Pod"))
        )
    )


def explain():
    Path("dump.json").write_text(
        kubectl("get nodes,pods,workloads,localqueues,clusterqueues,resourceflavors -A -o json")
    )
    found = json_report("check", "dump.json", "--no-design")["diagnostics"]
    return next(entry for entry in found if entry["code"] == "AIC1603" and "/mine`" in entry["message"])


def test():
    Path("cluster.aic").write_text(DESIGN)
    aic("build")
    lab.start()
    lab.install()
    before = {node["metadata"]["name"]: node for node in api.items("v1", "Node")}
    rack = next(key for key in before[NODES[0]]["metadata"]["labels"] if key.endswith("/rack"))
    kinds = ["cordon", "taint", "label", "held", "size", "quota", "excess", "stop", "fragments", "rack"]
    right = 0
    for seed in range(40):
        cause, submit = plant(kinds[seed % 10], random.Random(seed), rack)
        time.sleep(1)
        submit()
        assert wait(lambda: "mine" in lab.reasons()) and not wait(lambda: runs("mine"), 1), seed
        found = explain()
        for command in dict.fromkeys(re.findall("`kubectl (.+?)`", found["help"])):
            kubectl(command)
        if most := re.search(r"at most (\d+)", found["help"]):
            clean()
            submit(int(most[1]))
        is_right = bool(re.search(cause, found["message"])) and wait(lambda: runs("mine"), 30)
        if not is_right:
            print(f"seed {seed}: {found['message']}; {found['help']}\n{lab.reasons()}", flush=True)
        right += bool(is_right)
        clean()
        for node in before.values():
            api.merge(
                node,
                {
                    "metadata": {"labels": {"test": None}},
                    "spec": {"unschedulable": None, "taints": node["spec"].get("taints")},
                },
            )
    print(f"{right} of 40 explanations were right")
    assert right == 40
