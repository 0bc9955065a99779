"""Neighbors refer to our cluster-wide objects by name."""

import os
import threading
import time

import designs
import lab
import observer
from collisions import settle
from lab import assert_unchanged, deletions, exists, says

from kit import api
from kit.bundle import build_design
from kit.control_plane import kubectl
from kit.namespaces import wait

KUEUE = "kueue.x-k8s.io/v1beta2"
FINALIZER = "kueue.x-k8s.io/resource-in-use"


def kueue_objects(resource):
    return (observer.request("GET", f"/apis/{KUEUE}/{resource}") or {}).get("items", [])


def protect_used_objects():
    """Stands in for Kueue, whose finalizer keeps a ResourceFlavor or a Topology while another object names it."""
    while True:
        groups = [group for queue in kueue_objects("clusterqueues") for group in queue["spec"]["resourceGroups"]]
        used = {
            "resourceflavors": {flavor["name"] for group in groups for flavor in group["flavors"]},
            "topologies": {flavor["spec"].get("topologyName") for flavor in kueue_objects("resourceflavors")},
        }

        for resource, names in used.items():
            for item in kueue_objects(resource):
                metadata = item["metadata"]
                is_free = "deletionTimestamp" in metadata and metadata["name"] not in names
                finalizers = [] if is_free else [FINALIZER]
                if metadata.get("finalizers", []) != finalizers:
                    api.merge(item, {"metadata": {"finalizers": finalizers, "uid": metadata["uid"]}})
        time.sleep(0.25)


def design(pool="gpus", team="a"):
    """Kueue exists already. Another `team` changes the node labels of the flavor, which are immutable."""
    text = designs.design("queue physics { gpus = 2 }\n", ["gpu_operator", "scheduler"], settings="extras = []")
    return text.replace("pool gpus", f"pool {pool}").replace('team" = "a"', f'team" = "{team}"')


def start():
    # A script that waits for a protected object must fail soon.
    os.environ["AIC_TIMEOUT"] = "60"

    build_design(design())
    lab.start()
    threading.Thread(target=protect_used_objects, daemon=True).start()

    lab.install()
    assert wait(lambda: FINALIZER in kubectl("get resourceflavor gpus -o yaml"))


def add_their_queue():
    flavors = [{"name": "gpus", "resources": [{"name": "cpu", "nominalQuota": "1"}]}]
    spec = {"resourceGroups": [{"coveredResources": ["cpu"], "flavors": flavors}]}
    theirs = api.new(KUEUE, "ClusterQueue", "theirs", spec=spec)
    api.apply(theirs)
    return theirs


def flavors():
    return {item["metadata"]["name"]: item for item in kueue_objects("resourceflavors")}


def test_flavor_in_uninstall():
    start()
    theirs = add_their_queue()
    before = settle()

    output = lab.uninstall()
    assert not exists("clusterqueue", "physics")
    assert_unchanged(before, ["clusterqueue/theirs"])
    assert exists("resourceflavor", "gpus") and exists("topology", "gpus"), output
    assert "ResourceFlavor gpus was deleted" not in output, output

    # Without the neighbor, nothing keeps the flavor.
    api.delete(theirs)
    lab.uninstall()
    assert wait(lambda: not flavors() and not kueue_objects("topologies"))


def test_unused_flavor():
    start()

    lab.uninstall()
    assert wait(lambda: not flavors() and not kueue_objects("topologies"), 10)


def test_renamed_flavor():
    start()
    add_their_queue()

    output = lab.roll_out(design(pool="cards"))
    assert flavors().keys() == {"gpus", "cards"}, output
    assert exists("topology", "gpus"), output


def test_recreated_flavor():
    """The queues name the flavor throughout, so only the removal of the finalizer frees the name."""
    start()
    add_their_queue()
    old = flavors()["gpus"]
    kubectl("label nodes --all --overwrite example.com/team=b")

    lab.roll_out(design(team="b"))
    new = flavors()["gpus"]
    assert lab.is_intact(new) and observer.uid(new) != observer.uid(old), new
    assert new["spec"]["nodeLabels"]["example.com/team"] == "b", new


def test_classes():
    lab.install_design(designs.design(designs.SERVICE + designs.QUEUE, settings="extras = [priorities]"))
    classes = [item for item in lab.bundle_objects() if item["kind"] in lab.CLASSES]
    assert {"RuntimeClass", "PriorityClass"} == {item["kind"] for item in classes}
    before = settle()

    output = lab.uninstall()
    assert_unchanged(before, [lab.key(item) for item in classes])
    titles = set(map(observer.title, classes))
    says(output.partition("Keep:")[2], *titles)
    assert not titles & deletions(output), output
    assert not lab.releases(), output

    # A neighbor can still start a pod with both classes.
    pod = {"runtimeClassName": "nvidia-gpus", "priorityClassName": "aic-service"}
    api.apply(api.new("v1", "Pod", "theirs", "default", spec=pod | {"containers": [{"name": "a", "image": "theirs"}]}))

    # The kept classes do not stop the next installation.
    lab.install()
    assert exists("deployment", "api", "shop")


def test_workload_classes():
    """A WorkloadPriorityClass stays for as long as Kueue stays, and does not keep Kueue."""
    lab.install_design(designs.design(designs.QUEUE, settings="extras = [priorities]"))
    theirs = api.new(KUEUE, "LocalQueue", "theirs", "default", spec={})
    api.apply(theirs)

    says(lab.uninstall().partition("Keep:")[2], "WorkloadPriorityClass default")
    assert exists("workloadpriorityclass", "default") and lab.releases() == {"kueue"}

    api.delete(theirs)
    lab.uninstall()
    assert not kueue_objects("workloadpriorityclasses") and not lab.releases()
