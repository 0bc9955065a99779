"""Objects and releases with our names, and neighbors with other names."""

import json
import time

import designs
import lab
from lab import assert_unchanged, install, key, says, snapshot

from kit import api, charts, control_plane
from kit.bundle import build_design
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import sh


def lookalike(item):
    """The same object as somebody else would have created it."""
    other = json.loads(json.dumps(item).replace('managed-by": "aic"', 'managed-by": "theirs"'))
    other["metadata"] = {name: value for name, value in item["metadata"].items() if name in ("name", "namespace")}
    return other


def install_release(name, namespace, chart="empty"):
    sh("helm", "install", name, charts.DIRECTORY / chart, "-n", namespace, "--create-namespace", "--set", "theirs=true")


def settle():
    """Returns a snapshot after the controllers have stopped writing."""
    previous = None
    while (current := snapshot()) != previous:
        previous = current
        time.sleep(1)
    return current


def check_collisions():
    objects, releases = lab.bundle_objects(), lab.bundle_releases()
    control_plane.define_kinds(objects)
    objects.sort(key=lambda item: item["kind"] != "Namespace")
    for item in objects:
        api.apply(lookalike(item))
    for release in releases:
        install_release(release["name"], release["namespace"])

    before = settle()
    output = install(code=1)
    for name in [key(item) for item in objects] + [f"release/{each['namespace']}/{each['name']}" for each in releases]:
        says(output, f"--adopt {name}.")
    assert_unchanged(before)

    for release in releases:
        sh("helm", "uninstall", release["name"], "-n", release["namespace"])
    for item in reversed(objects):
        api.delete(item)
    assert wait(lambda: not {key(item) for item in objects} & snapshot().keys(), 120)


def add_neighbors(namespace):
    pod = {
        "containers": [{"name": "main", "image": "theirs", "resources": {"requests": {"cpu": "1m", "memory": "1Mi"}}}]
    }
    template = {"metadata": {"labels": {"app": "theirs"}}, "spec": pod}
    workload = {"replicas": 0, "selector": {"matchLabels": {"app": "theirs"}}, "template": template}

    neighbors = [
        api.new("v1", "ConfigMap", "theirs", namespace, data={"a": "b"}),
        api.new("v1", "Secret", "theirs", namespace, stringData={"a": "b"}),
        api.new("v1", "Service", "theirs", namespace, spec={"selector": {"app": "theirs"}, "ports": [{"port": 80}]}),
        api.new("apps/v1", "Deployment", "theirs", namespace, spec=workload),
    ]
    for item in neighbors:
        api.apply(item)
    install_release("others", namespace)
    return [key(item) for item in neighbors] + [f"secret/{namespace}/sh.helm.release.v1.others.v1"]


def test_seeded(seed):
    first, second = designs.seeded(seed)
    build_design(first)
    lab.start()
    check_collisions()

    api.apply(api.new("v1", "Namespace", "elsewhere"))
    neighbors = add_neighbors("elsewhere")
    install()
    for item in lab.bundle_objects():
        if item["kind"] == "Namespace":
            neighbors += add_neighbors(item["metadata"]["name"])
    before = settle()

    install()
    assert_unchanged(before, neighbors)

    lab.roll_out(second)
    assert_unchanged(before, neighbors)
    names = [item["metadata"]["name"] for item in control_plane.items("deployments")]
    assert "new" in names
    assert "old" not in names

    output = lab.uninstall()
    assert_unchanged(before, neighbors)
    listed, left = output.partition("Keep:")[2], snapshot()
    for item in lab.bundle_objects():
        if key(item) in left:
            says(listed, f"{item['kind']} {key(item).partition('/')[2]}")
            assert item["kind"] not in ("Deployment", "Job", "Service"), key(item)


def test_second_design():
    def team(name):
        body = designs.SERVICE.replace("shop", f"team-{name}").replace("cpu  ", "gpus = 1\n cpu  ")
        return designs.design(body, name=f"team_{name}", team=name)

    build_design(team("a"), "first")
    lab.start("first")
    install(bundle="first")
    build_design(team("b"))
    lab.add_nodes()

    shared = {key(item) for item in lab.bundle_objects()} & {key(item) for item in lab.bundle_objects("first")}
    assert shared
    before = settle()
    output = install(code=1)
    says(output, "belongs to the design team", *(f"--adopt {name}." for name in shared))
    assert_unchanged(before)

    lab.uninstall()
    assert_unchanged(before)


def test_adoption():
    build_design(designs.design(designs.SERVICE, existing=[]))
    lab.start()
    namespace = api.new("v1", "Namespace", "shop")
    namespace["metadata"]["labels"] = {"pod-security.kubernetes.io/enforce": "baseline", "team": "theirs"}
    api.apply(namespace)
    api.apply(api.new("v1", "Service", "api", "shop", spec={"selector": {"app": "theirs"}, "ports": [{"port": 80}]}))
    install_release("gpu-operator", "gpu-operator", "gpu-operator")

    install("--adopt", "namespace/shop", code=1)
    names = ["namespace/shop", "service/shop/api", "namespace/gpu-operator", "release/gpu-operator/gpu-operator"]
    install(*(word for name in names for word in ("--adopt", name)))
    install()

    labels = json.loads(kubectl("get namespace shop -o json"))["metadata"]["labels"]
    assert labels == namespace["metadata"]["labels"] | {
        "kubernetes.io/metadata.name": "shop",
        "aic.local/design": "lab",
    }
    policies = [item for item in control_plane.items("networkpolicies") if item["metadata"]["namespace"] == "shop"]
    assert policies
    assert all(item["spec"]["podSelector"] for item in policies)

    lab.uninstall()
    assert lab.exists("service", "api", "shop")
    assert not lab.exists("deployment", "api", "shop")
    sh("helm", "status", "gpu-operator", "-n", "gpu-operator")
