"""Adds and removes `autoscale` while a model server runs. No metric exists, so the HPA enforces only its limits."""

import functools
import threading

import designs
import installation
from daemons import eventually
from installation import pods

from kit import api
from kit.bundle import edit

HPA = ("autoscaling/v2", "HorizontalPodAutoscaler")
AUTOSCALE = "autoscale { min = 6, max = 12, metric = requests, target = 10 }"
# A changed limit per host replaces the pods. The limit is the same for a `replicas` or `max` of 9 to 16.
REPLICAS = "replicas = 10"
SERVER = f"""workload llm : inference {{
  image = "registry.example.com/serve:1", gpus = 1, cpu = 2, memory = 8GiB
  port http {{ number = 8000 }}
  {REPLICAS}
}}"""


def record_replicas():
    """Returns a list that receives every value of the Deployment's `spec.replicas` from now on."""
    history = []

    def follow():
        for event in api.watch("apps/v1", "Deployment"):
            if event["object"]["metadata"]["name"] == "llm":
                history.append(event["object"]["spec"]["replicas"])

    threading.Thread(target=follow, daemon=True).start()
    assert eventually(lambda: history)
    return history


def has_pods(count):
    assert eventually(lambda: len(pods("llm")) == count), (count, len(pods("llm")))
    return pods("llm")


def has_used_scale():
    entries = api.call("GET", api.path("apps/v1", "Deployment", "llm", "llm"))["metadata"]["managedFields"]
    return any(entry.get("subresource") == "scale" for entry in entries)


def begin():
    designs.build(SERVER)
    installation.start()
    installation.install()
    return has_pods(10), record_replicas()


def add_and_remove(apply):
    original, history = begin()

    edit(REPLICAS, f"{REPLICAS}\n  {AUTOSCALE}")
    apply()
    assert eventually(lambda: api.condition(api.items(*HPA)[0], "AbleToScale"))
    installation.install_again()
    assert set(history) == {10}, history
    assert pods("llm") == original, "the pods were replaced"

    # The HPA now writes the number through the scale subresource.
    edit("min = 6", "min = 11")
    apply()
    scaled = has_pods(11)
    assert has_used_scale()
    installation.install_again()

    edit(AUTOSCALE.replace("min = 6", "min = 11"), "")
    edit(REPLICAS, "replicas = 9")
    apply()
    assert has_pods(9) < scaled and not api.items(*HPA)

    edit("replicas = 9", "replicas = 12")
    apply()
    has_pods(12)
    assert list(dict.fromkeys(history)) == [10, 11, 9, 12], history


def remove_unused():
    """`autoscale` replaces `replicas`. The HPA never writes the number, so only the hand-over owns it."""
    original, history = begin()

    edit(REPLICAS, AUTOSCALE)
    installation.roll_out()
    assert pods("llm") == original, "the pods were replaced"
    assert not has_used_scale()

    edit(AUTOSCALE, "replicas = 9")
    installation.roll_out()
    has_pods(9)
    installation.install_again()
    assert list(dict.fromkeys(history)) == [10, 9], history


def two_metrics():
    blocks = f"{AUTOSCALE}\n  autoscale {{ min = 2, max = 14, metric = queue_depth, target = 5 }}"
    designs.build(SERVER.replace(REPLICAS, blocks))
    installation.start()
    installation.install()

    (autoscaler,) = (item["spec"] for item in api.items(*HPA))
    assert (autoscaler["minReplicas"], autoscaler["maxReplicas"]) == (6, 14), autoscaler
    assert len({metric["external"]["metric"]["name"] for metric in autoscaler["metrics"]}) == 2, autoscaler

    has_pods(6)
    installation.install_again()


TESTS = {
    "rollout": functools.partial(add_and_remove, installation.roll_out),
    "install": functools.partial(add_and_remove, installation.install),
    "unused": remove_unused,
    "two-metrics": two_metrics,
}
