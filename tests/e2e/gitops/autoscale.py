"""Adds and removes `autoscale` while a model server runs. No metric exists, so the HPA enforces only its limits."""

import threading

import cases
import rollout
import user
from delivery import Delivery, eventually

from kit import api

AUTOSCALE = "autoscale { min = 6, max = 12, metric = requests, target = 10 }"


def record_replicas():
    """Returns a list that receives each new value of the Deployment's `spec.replicas`."""
    history = []

    def follow():
        for event in api.watch("apps/v1", "Deployment"):
            name, replicas = event["object"]["metadata"]["name"], event["object"]["spec"]["replicas"]
            if name == "llm" and history[-1:] != [replicas]:
                history.append(replicas)

    threading.Thread(target=follow, daemon=True).start()
    return history


def test(controller):
    delivery = Delivery(controller, "autoscale")
    delivery.install()
    history = record_replicas()
    delivery.follow_readme()
    delivery.settle()

    def has_had(*counts):
        eventually(lambda: len(history) < len(counts) and f"the replicas were {history}")
        assert history == list(counts), history
        eventually(lambda: len(user.running_pods("llm")) != counts[-1] and f"the replicas were {history}")
        return user.running_pods("llm")

    def change(old, new):
        delivery.edit(old, new)
        rollout.follow(delivery)

    original = has_had(8)
    change("replicas = 8", AUTOSCALE)
    cases.push_without_change(delivery)
    assert has_had(8) == original, "the pods were replaced"

    # The controller applies the Deployment again, before and after the HPA has written the number.
    change("llm:1", "llm:2")
    change("min = 6", "min = 9")
    has_had(8, 9)
    change("llm:2", "llm:3")

    change(AUTOSCALE.replace("min = 6", "min = 9"), "replicas = 7")
    has_had(8, 9, 7)
    change("replicas = 7", "replicas = 10")
    has_had(8, 9, 7, 10)
