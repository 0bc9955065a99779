"""A team shares its cluster with a platform group, whose tools act on the team's objects and namespaces."""

import designs
import lab
import observer
from collisions import install_release, settle
from lab import deletions, key, says

from kit import api
from kit.bundle import build_design
from kit.control_plane import kubectl

CHAT = 'workload chat : inference { namespace = "models", model = qwen3_0_6b, gpus = 1 }\n'
DEMO = designs.SERVICE.replace("workload api", "workload demo").replace('"shop"', '"demo"')
FIRST = designs.design(designs.SERVICE + DEMO + CHAT + designs.JOB)
SECOND = FIRST.replace(DEMO, "").replace("api:1", "api:2")


def add_neighbors():
    install_release("cache", "demo")
    kubectl("create rolebinding on-call -n shop --clusterrole=view --group=on-call")
    kubectl("create ingress public -n shop --rule=shop.example.com/=api:8080")
    kubectl("create poddisruptionbudget site -n shop --selector=app.kubernetes.io/name=api --min-available=1")
    kubectl("create cronjob backup -n team --image=theirs --schedule=@yearly")

    # The garbage collector keeps an object for as long as it has one owner.
    stored = lab.snapshot()
    report = api.new("v1", "ConfigMap", "report", "team")
    report["metadata"]["ownerReferences"] = [
        {"apiVersion": "batch/v1", "kind": item["kind"], "name": item["metadata"]["name"], "uid": observer.uid(item)}
        for item in (stored["job/team/run"], stored["cronjob/team/backup"])
    ]
    api.apply(report)


def edit_our_objects():
    kubectl("label namespace shop models cost-center=42")
    kubectl("annotate deployment api -n shop example.com/contact=platform")
    kubectl("rollout restart deployment api -n shop")


def assert_only_listed_are_gone(before, output):
    gone = observer.roots(before).keys() - observer.roots(observer.settled()).keys()
    unlisted = {observer.title(observer.roots(before)[name]) for name in gone} - deletions(output)
    assert not unlisted, f"{unlisted} disappeared:\n{output}"


def test_department():
    build_design(FIRST)
    lab.start()
    kubectl("create namespace shop-staging")
    kubectl("create deployment api -n shop-staging --image=theirs")
    site = {name: item for name, item in settle().items() if item["kind"] != "Node"}

    lab.install()
    installed = settle()
    add_neighbors()
    theirs = site | {name: item for name, item in settle().items() if name not in installed}
    edit_our_objects()

    before = observer.settled()
    output = lab.roll_out(SECOND)
    assert_only_listed_are_gone(before, output)
    lab.assert_unchanged(theirs, theirs)
    says(output, "The rollout has kept", "Namespace demo")
    says(kubectl("get deployment api -n shop -o yaml"), "api:2", "example.com/contact")
    assert not lab.exists("deployment", "demo", "demo")

    before = observer.settled()
    output = lab.uninstall()
    assert_only_listed_are_gone(before, output)
    assert lab.is_intact(theirs.pop("configmap/team/report"))
    lab.assert_unchanged(theirs, theirs)

    left = lab.snapshot().keys() & set(map(key, lab.bundle_objects()))
    classes = {key(item) for item in lab.bundle_objects() if item["kind"] in lab.CLASSES}
    assert left == {"namespace/shop", "namespace/team", *classes}, f"{left} stay:\n{output}"
