"""Neighbors have our label, or a label that looks like the name of a queue."""

import designs
import lab
from collisions import settle
from hand_over import OTHER
from lab import assert_unchanged, deletions, exists, says

from kit import api
from kit.bundle import build_design
from kit.control_plane import kubectl

COPIES = ["namespace/shop", "service/shop/other", "deployment/shop/canary"]


def test_queue():
    def design(queues):
        return designs.design(queues, ["gpu_operator", "scheduler", "namespaces"], settings="extras = []")

    research = "queue research { gpus = 2 }\n"
    build_design(design('queue batch { gpus = 2, namespace = "shop" }\n' + research))
    lab.start()
    for name in ["shop", "research"]:
        api.apply(api.new("v1", "Namespace", name))
    lab.install()

    kubectl("create deployment mailer -n shop --image=example.com/mailer:1")
    kubectl("label deployment mailer -n shop queue=batch")
    jobs = {
        "worker": "example.com/queue=batch",
        "elsewhere": "kueue.x-k8s.io/queue-name=theirs",
        "queued": "kueue.x-k8s.io/queue-name=batch",
    }
    for name, label in jobs.items():
        kubectl(f"create job {name} -n shop --image=theirs")
        kubectl(f"label job {name} -n shop {label}")
    kubectl("set env deployment/mailer -n shop queue=batch")
    before = settle()

    output = lab.roll_out(design(research))
    assert_unchanged(before, ["deployment/shop/mailer", "job/shop/worker", "job/shop/elsewhere"])
    assert not exists("job", "queued", "shop")
    assert "Job shop/queued" in deletions(output), output


def copy_workload():
    """Both copies get the label of the design. Returns a snapshot."""
    kubectl("expose deployment api -n shop --name=other")

    original = api.call("GET", "/apis/apps/v1/namespaces/shop/deployments/api")
    canary = api.new("apps/v1", "Deployment", "canary", "shop", spec=original["spec"] | {"replicas": 0})
    canary["metadata"]["labels"] = original["metadata"]["labels"]
    api.apply(canary)

    stored = settle()
    assert all(stored[name]["metadata"]["labels"]["aic.local/design"] == "lab" for name in COPIES)
    return stored


def assert_only_original_deleted(before, output):
    assert_unchanged(before, COPIES)
    says(output, "Service shop/other", "Deployment shop/canary")
    assert not deletions(output) & {"Namespace shop", "Service shop/other", "Deployment shop/canary"}, output

    assert not exists("deployment", "api", "shop")
    assert {"Deployment shop/api", "Service shop/api"} <= deletions(output), output


def test_copies_in_uninstall():
    lab.install_design(designs.design(designs.SERVICE, settings="extras = []"))
    before = copy_workload()

    assert_only_original_deleted(before, lab.uninstall())


def test_copies_in_rollout():
    lab.install_design(designs.design(designs.SERVICE + OTHER, settings="extras = []"))
    before = copy_workload()

    assert_only_original_deleted(before, lab.roll_out(designs.design(OTHER, settings="extras = []")))
