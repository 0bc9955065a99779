"""Checks how KubeRay reaches a Ray head, and what it submits there."""

import subprocess

from jobs import bundle, kubelet, observe, ray_dashboard, releases

from kit import api
from kit.namespaces import wait

DASHBOARD_PORT = 8265


def submission():
    assert wait(lambda: ray_dashboard.submissions), "KubeRay submitted no job"
    (found,) = ray_dashboard.submissions.values()
    return found


def node(role):
    return next(pod for pod in observe.running() if pod["metadata"]["labels"].get("ray.io/node-type") == role)


def arguments():
    """The words of the entrypoint, after a shell in the head has expanded them."""
    command = ["/bin/sh", "-c", f"printf '%s\\n' {submission().entrypoint}"]
    return subprocess.check_output(command, env=kubelet.environment(node("head")), text=True).splitlines()


def selects(selector, item):
    assert "matchExpressions" not in selector, selector
    return selector.get("matchLabels", {}).items() <= item["metadata"]["labels"].items()


def uses_cluster_domain():
    bundle.install()
    bundle.submit("t")
    observe.expect(t=2)
    assert submission().host.endswith(f".team.svc.corp.internal:{DASHBOARD_PORT}"), submission()
    assert kubelet.environment(node("worker"))["FQ_RAY_IP"].endswith(".team.svc.corp.internal")

    service = api.call("GET", api.path("v1", "Service", "team", "t-head-svc"))
    assert selects({"matchLabels": service["spec"]["selector"]}, node("head")), "t-head-svc has no endpoints"


def operator_reaches_head():
    """No network plugin runs, so the test matches the NetworkPolicies with the labels of the real pods."""
    bundle.install()
    bundle.submit("tune")
    assert wait(observe.running)

    (operator,) = releases.of_kind("Deployment", releases.charts["kuberay-operator"]).values()
    namespace = api.call("GET", api.path("v1", "Namespace", name="kuberay-operator"))

    def is_operator(peer):
        is_in_namespace = "namespaceSelector" in peer and selects(peer["namespaceSelector"], namespace)
        return is_in_namespace and selects(peer.get("podSelector", {}), operator["spec"]["template"])

    head = node("head")
    policies = api.call("GET", api.path("networking.k8s.io/v1", "NetworkPolicy", head["metadata"]["namespace"]))
    specs = [policy["spec"] for policy in policies["items"] if selects(policy["spec"]["podSelector"], head)]
    rules = [rule for spec in specs for rule in spec.get("ingress", []) if any(map(is_operator, rule["from"]))]
    assert DASHBOARD_PORT in [port["port"] for rule in rules for port in rule["ports"]]
