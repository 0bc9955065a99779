"""Adds and removes `autoscale` while a model server runs. No metric exists, so the HPA enforces only its limits."""

import threading

import api
import cases
import rollout
import user
from delivery import DESIGN, Delivery, eventually

AUTOSCALE = "autoscale { min = 6, max = 12, metric = requests, target = 10 }"
# The patches of the manual, with which Flux 2.9 keeps the number of replicas by itself.
IGNORE = """patch keep_replicas {
  target = "Kustomization/workload-*"
  merge { spec { ignore = [{ paths = ["/spec/replicas"], target = { annotationSelector = "autoscaled" } }] } }
}
"""
ANNOTATE = 'patch scaled { target = "Deployment/llm", merge { metadata { annotations { autoscaled = "true" } } } }\n'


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


def with_rollouts(controller):
    add_and_remove(Delivery(controller, "autoscale"), rollout.follow)


def with_plain_pushes(controller):
    delivery = Delivery(controller, "autoscale")
    DESIGN.write_text(DESIGN.read_text() + IGNORE)
    add_and_remove(delivery, annotate_and_push)


def annotate_and_push(delivery):
    text = DESIGN.read_text().replace(ANNOTATE, "")
    DESIGN.write_text(text + ANNOTATE if "autoscale {" in text else text)

    delivery.push("Change the server")
    delivery.settle()


def add_and_remove(delivery, apply):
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
        apply(delivery)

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
