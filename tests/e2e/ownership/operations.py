"""The deletions of operate.sh and of the acceptance tests."""

import os
import threading
from pathlib import Path

import designs
import lab
import observer
from failed_reads import SHOP, missing_page
from lab import deletions, exists, says

from kit import api, proxy
from kit.bundle import build_design
from kit.namespaces import wait
from kit.runner import sh

OPERATE = ("sh", "build/install/operate.sh")
ACCEPTANCE = ("sh", "build/acceptance/run.sh")


def add_pod(name, node, gpus=0, **labels):
    container = {"name": "main", "image": "theirs", "resources": {"limits": {"nvidia.com/gpu": gpus} if gpus else {}}}
    pod = api.new("v1", "Pod", name, "default", spec={"nodeName": node, "containers": [container]})
    pod["metadata"]["labels"] = labels
    return api.apply(pod)


class MovingPod(observer.Script):
    """As in a StatefulSet, a pod with the same name starts on another node just before the deletion."""

    def __init__(self, pod):
        super().__init__()
        self.pod = pod

    def before_call(self, arguments):
        if "delete" in arguments and self.pod["metadata"]["name"] in " ".join(arguments):
            api.delete(self.pod)
            self.pod = add_pod(self.pod["metadata"]["name"], "a-1", gpus=1)
        return 0


def test_operate():
    build_design(SHOP)
    lab.start()
    add_pod("training", "a-0", gpus=1)
    add_pod("manager-0", "a-0", app="nvidia-mig-manager")
    others = [add_pod("plain", "a-0"), add_pod("manager-1", "a-1", app="nvidia-mig-manager")]

    script = MovingPod(add_pod("moving", "a-0", gpus=1))
    assert script.run(*OPERATE, "release-gpus", "a-0") == 0, script.output
    assert all(map(lab.is_intact, [script.pod, *others]))
    assert deletions(script.output) == {"Pod default/training", "Pod default/moving"}, script.output
    assert not exists("pod", "training")

    assert deletions(lab.run(*OPERATE, "mig-manager", "a-0")) == {"Pod default/manager-0"}
    assert not exists("pod", "manager-0")
    assert all(map(lab.is_intact, others))

    # An error page does not show that the cluster has no storage.
    with proxy.between(missing_page("/customresourcedefinitions")):
        lab.run(*OPERATE, "forget", "a-0", code=1)

    # The playbooks send the script through standard input.
    os.environ["AIC_KUBECTL"] = "kubectl --context test"
    api.apply(api.new("coordination.k8s.io/v1", "Lease", "aic-certificates-a-0", "kube-system"))
    for expected in ({"Lease kube-system/aic-certificates-a-0", "Node a-0"}, set()):
        assert deletions(sh("sh", "-s", "forget", "a-0", stdin=Path(OPERATE[1]).read_text())) == expected
    assert [node["metadata"]["name"] for node in api.items("v1", "Node")] == ["a-1"]


class WithoutKubelet(observer.Script):
    """Answers each request for a log or a command in a pod with an empty success."""

    def before_call(self, arguments):
        if not {"logs", "exec"}.intersection(arguments):
            return 0

        Path("empty.out").touch()
        Path("empty.code").write_text("0\n")
        return Path("empty").absolute()


def finish_smoke_test():
    def running():
        pods = [pod for pod in api.items("v1", "Pod") if pod["metadata"]["name"].startswith("smoke-")]
        return [pod for pod in pods if pod["status"]["phase"] == "Running"]

    for pod in wait(running):
        api.merge(pod, {"status": {"phase": "Succeeded"}}, "/status")


def run_acceptance(stage):
    script = WithoutKubelet()
    assert script.run(*ACCEPTANCE, stage) == 0, script.output
    return deletions(script.output)


def test_acceptance():
    storage = """storage files : nfs { server = "10.0.0.9:/export", capacity = 1TB }
volume data { storage = files, size = 10GB, access = read_write_many }
"""
    user = designs.JOB.replace("gpus = 1", 'gpus = 1, mount { volume = data, path = "/data" }')
    build_design(designs.design(storage + user, settings="extras = [acceptance]"))
    lab.start()
    lab.install("--no-workloads")

    threading.Thread(target=finish_smoke_test, daemon=True).start()
    assert run_acceptance("smoke") == {"Job aic-acceptance/smoke-gpus"}
    assert {title.split()[0] for title in run_acceptance("storage")} == {"DaemonSet", "PersistentVolumeClaim"}
    assert not sh("kubectl", "get", "jobs,daemonsets,pvc", "-n", "aic-acceptance", "-o", "name")

    sh("kubectl", "create", "job", "smoke-gpus", "--image=theirs", "-n", "aic-acceptance")
    before = lab.snapshot()
    says(lab.run(*ACCEPTANCE, "smoke", code=1), "does not belong to the design")
    lab.assert_unchanged(before, ["job/aic-acceptance/smoke-gpus"])
