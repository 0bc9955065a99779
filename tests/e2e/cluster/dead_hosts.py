"""Runs operate.sh and a rollout while hosts are dead. The taint and garbage collection controllers are real."""

import os
import re
import time
from pathlib import Path

import stand_ins
import state

from kit import api, control_plane
from kit.bundle import DESIGN, capacity, edit
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import aic, sh
from kit.threads import background

HOSTS = [f"gpu-{index}" for index in range(4)]
FENCE = "node.kubernetes.io/out-of-service"
CLUSTER = """use std
cluster lab { kubernetes = "1.36" }
host head : server_1u
host cpu[2] : server_1u
host gpu[4] : server_2u { gpu = l40s, gpus = 4 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = head }
pool system { hosts = cpu }
pool gpus { hosts = gpu }
workload chat : service {
  image = "registry.example.com/chat:1", pool = gpus, gpus = 4, cpu = 2, memory = 4GiB, replicas = 2, grace = 310s
  port http { number = 8000 }
}
"""
DATABASE = """storage files : nfs { server = "192.168.1.5:/export", capacity = 1TB }
volume tables { storage = files, size = 10GB, access = read_write_once }
workload db : service {
  image = "registry.example.com/db:1", pool = system, cpu = 1, memory = 1GiB, mount { volume = tables, path = "/data" }
}
"""


def start(extra=""):
    DESIGN.write_text(CLUSTER + extra)
    aic("lock")
    aic("build")
    os.environ["AIC_TIMEOUT"] = "60"

    pods = state.start()
    if extra:
        background(provision_volumes)
    state.install(Path("build").resolve(), capacity(), pods, print)
    return pods


def provision_volumes():
    while True:
        control_plane.provision_volumes()
        time.sleep(2)


def set_ready(name, status):
    conditions = [{"type": "Ready", "status": status}]
    api.merge(api.new("v1", "Node", name), {"status": {"conditions": conditions}}, "/status")


def kill(pods, name):
    pods.dead_nodes.add(name)
    set_ready(name, "Unknown")


def repair(pods, name):
    pods.dead_nodes.remove(name)
    set_ready(name, "True")
    for pod in pods.having("starting"):
        pods.start(pod)
    for pod in pods.having("terminating"):
        pods.stop(pod)


def operate(*arguments, answers="", code=0):
    return sh("sh", "install/operate.sh", *arguments, stdin=answers, cwd="build", codes=(code,))


def servers(pods):
    """The node of each pod of the workload, also of a terminating pod."""
    own = [pod for pod in list(pods.live.values()) if pod["metadata"]["namespace"] == "chat"]
    return [pod["spec"].get("nodeName") for pod in own]


def upgraded(pods):
    drivers = [pod for pod in pods.having("ready") if pod["spec"]["containers"][0]["image"].startswith("driver:595")]
    return sorted(pod["spec"]["nodeName"] for pod in drivers)


def is_fenced(name):
    return FENCE in kubectl(f"get node {name} -o jsonpath={{.spec.taints}}")


def raise_driver():
    edit("pool gpus { hosts = gpu", 'pool gpus { hosts = gpu, gpu { driver = "595" }')


def test_rollout(options=lambda _: []):
    pods = start()
    dead = next(name for name in HOSTS if name not in servers(pods))
    raise_driver()
    Path("rollout.sh").write_text(aic("rollout", "build", "--script"))
    aic("build")

    kill(pods, dead)
    output = sh("sh", "rollout.sh", "--yes", *options(dead), stdin="")
    assert output.count("Is the machine switched off?") == 1 and not is_fenced(dead), output
    assert "The rollout is complete, except" in output, output
    assert state.cordoned() == [dead]
    assert upgraded(pods) == [name for name in HOSTS if name != dead]

    repair(pods, dead)
    for command in re.findall(r"^  sh install/operate.sh (.*)", output.rpartition("was down")[2], re.MULTILINE):
        operate(*command.split())
    assert (state.cordoned(), upgraded(pods)) == ([], HOSTS)


def test_batch():
    pods = start()
    # The budget of the workload would block the drain of the whole pool.
    kubectl("-n chat delete poddisruptionbudgets --all")
    raise_driver()
    aic("build")
    sh("sh", "install/owned.sh", "apply", "kubernetes/gpu", cwd="build")

    def die_during_restart(pod):
        if pod["spec"]["nodeName"] == "gpu-2" and pod["metadata"]["name"].startswith("driver-"):
            kill(pods, "gpu-2")
        else:
            stand_ins.Pods.stop(pod)

    pods.stop = die_during_restart
    kill(pods, "gpu-1")
    output = operate("driver", *HOSTS, answers="n\ny\n", code=1)
    assert state.cordoned() == ["gpu-1", "gpu-2"], output
    assert upgraded(pods) == ["gpu-0", "gpu-3"], output
    assert [is_fenced(name) for name in HOSTS] == [False, False, True, False]

    # Only a host that dies during the restart stops the command.
    operate("driver", *HOSTS)
    assert state.cordoned() == ["gpu-1", "gpu-2"]


def test_fence():
    pods = start()
    for command in ("drain", "fence", "skip-down"):
        dead = servers(pods)[0]
        kill(pods, dead)
        operate("fence", dead, code=1)
        assert dead in servers(pods) and not is_fenced(dead)

        began = time.monotonic()
        operate(command, dead, answers="y\n")
        assert wait(lambda dead=dead: dead not in servers(pods))
        seconds = time.monotonic() - began
        print(f"  {command} released the pods after {seconds:.0f} s")
        assert seconds < 60

        repair(pods, dead)
        operate("uncordon", dead)
        assert not state.cordoned() and not is_fenced(dead)
        assert wait(lambda: not state.unfinished(pods)), state.unfinished(pods)


def test_uncordon():
    pods = start()
    operate("cordon", *HOSTS)
    kill(pods, HOSTS[0])

    os.environ["AIC_TIMEOUT"] = "1"
    operate("uncordon", *HOSTS, code=1)
    assert state.cordoned() == HOSTS[:1]


def test_one_writer():
    pods = start(DATABASE)

    def writers(*states):
        return [pod for pod in pods.having(*states) if pod["metadata"]["namespace"] == "db"]

    edit("db:1", "db:2")
    aic("build")
    sh("sh", "install/owned.sh", "apply", "kubernetes/workloads", cwd="build")
    kubectl("-n db rollout status deployment/db --timeout=60s")
    (first,) = wait(lambda: writers("ready"))
    assert first["spec"]["containers"][0]["image"].endswith("db:2")

    # The eviction must not take five minutes.
    tolerations = first["spec"]["tolerations"]
    next(item for item in tolerations if item["key"] == "node.kubernetes.io/unreachable")["tolerationSeconds"] = 1
    api.merge(first, {"spec": {"tolerations": tolerations}})

    dead = first["spec"]["nodeName"]
    kill(pods, dead)
    assert wait(lambda: writers("terminating")), "the pod of the unreachable node was not evicted"
    assert not wait(lambda: writers("starting", "ready"), 15), "a second writer was scheduled before the fence"
    (second,) = writers("unschedulable")
    assert "anti-affinity" in api.condition(second, "PodScheduled")["message"], second["status"]

    operate("fence", dead, answers="y\n")
    assert wait(lambda: writers("ready")), "the second pod did not start after the fence"
    assert not writers("terminating") and writers("ready")[0]["spec"]["nodeName"] != dead


TESTS = {
    "dead-host-rollout": test_rollout,
    "dead-host-named": lambda: test_rollout(lambda dead: ["--skip-down", dead]),
    "dead-host-batch": test_batch,
    "dead-host-fence": test_fence,
    "dead-host-writer": test_one_writer,
    "dead-host-uncordon": test_uncordon,
}
