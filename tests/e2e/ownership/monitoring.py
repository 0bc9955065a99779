"""The site already runs the upstream chart kube-prometheus-stack."""

import designs
import lab
import releases
import upstream
from collisions import settle
from lab import assert_unchanged, install, says

from kit import api, charts
from kit.bundle import build_design
from kit.runner import sh

CHART = "kube-prometheus-stack"
OLD_CHART = f"{CHART}-87.21.0"
CRD = "prometheuses.monitoring.coreos.com"
ADOPT = ("--adopt", "namespace/monitoring", "--adopt", f"release/monitoring/{CHART}")


def design(body=""):
    return designs.design(body, settings="extras = [monitoring]", monitoring=True)


def start(body=""):
    build_design(design(body))
    upstream.start(CHART, OLD_CHART)


def install_for_site(name, namespace, *options):
    sh("helm", "install", name, charts.DIRECTORY / OLD_CHART, "-n", namespace, "--create-namespace", *options)


def assert_stops(options, *titles):
    before = settle()
    output = install(*options, code=1)
    assert_unchanged(before)

    says(output, *titles)
    return output


def test_other_name():
    start()
    install_for_site("prometheus", "observability")

    output = assert_stops([], "observability/prometheus")
    says(output, "`prometheus`", "`existing`")


def test_foreign_definitions():
    """The site has installed the operator without Helm."""
    start()
    sh("kubectl", "create", "-f", charts.DIRECTORY / OLD_CHART / "charts/crds/crds")

    assert_stops([], CRD)


def test_foreign_object():
    start()
    api.apply(api.new("rbac.authorization.k8s.io/v1", "ClusterRole", f"{CHART}-operator"))

    assert_stops([], f"ClusterRole {CHART}-operator")


def test_adopted_volume():
    start()
    install_for_site(CHART, "monitoring", "--set", "grafana.persistence.enabled=true")

    assert_stops(ADOPT, f"PersistentVolumeClaim monitoring/{CHART}-grafana")


def test_adopted_storage():
    """The operator creates the PVC of Prometheus, so the chart has only a template of it."""
    start()
    size = "prometheus.prometheusSpec.storageSpec.volumeClaimTemplate.spec.resources.requests.storage=500Gi"
    install_for_site(CHART, "monitoring", "--set", size)

    assert_stops(ADOPT, f"Prometheus monitoring/{CHART}-prometheus")


def test_adopted_objects():
    """The adoption deletes an Ingress and no volume, so the plan lists the Ingress and passes."""
    start()
    install_for_site(CHART, "monitoring", "--set", "grafana.ingress.enabled=true")
    assert lab.exists("ingress", f"{CHART}-grafana", "monitoring")

    says(install("--plan", *ADOPT), f"Ingress monitoring/{CHART}-grafana")
    install(*ADOPT)
    assert not lab.exists("ingress", f"{CHART}-grafana", "monitoring")


def test_scaled():
    """Without the plan's check, a Helm 4 upgrade fails at the field that somebody else has changed."""
    start()
    install()
    sh("kubectl", "scale", "deployment", f"{CHART}-operator", "-n", "monitoring", "--replicas=2")
    build_design(design('addon kube_prometheus_stack { values { "grafana" { "ingress" { enabled = true } } } }'))

    assert_stops([], f"Deployment monitoring/{CHART}-operator")
    says(install("--skip", "charts", code=1), "UPGRADE FAILED", "conflict")


def test_upgraded_volume():
    start('addon kube_prometheus_stack { values { "grafana" { "persistence" { enabled = true } } } }')
    install()
    before = settle()
    assert f"persistentvolumeclaim/monitoring/{CHART}-grafana" in before

    output = lab.roll_out(design(), code=1)
    assert_unchanged(before)
    says(output, f"PersistentVolumeClaim monitoring/{CHART}-grafana")


def test_unchanged():
    """Grafana's chart generates a password, and the operator's chart has hooks."""
    start()
    install()
    releases.assert_second_run_changes_nothing()

    sh("kubectl", "delete", "service", f"{CHART}-grafana", "-n", "monitoring")
    install()
    assert lab.exists("service", f"{CHART}-grafana", "monitoring")


def test_in_use():
    """The chart has its CRDs in a subchart, which Helm's record of the release omits."""
    start()
    install()
    theirs = [
        api.new("monitoring.coreos.com/v1", kind, "theirs", "default", spec={})
        for kind in ("Prometheus", "PrometheusRule")
    ]
    for item in theirs:
        api.apply(item)
    before = settle()
    operator = [f"deployment/monitoring/{CHART}-operator", f"customresourcedefinition/{CRD}"]

    output = lab.run("sh", "build/install/owned.sh", "delete", f"release/monitoring/{CHART}")
    says(output, "Others use its CRDs: Prometheus default/theirs")
    assert_unchanged(before)

    # Each run names the next object that needs the operator.
    for item in theirs:
        says(lab.uninstall(), f"Others use its CRDs: {item['kind']} default/theirs")
        assert_unchanged(before, [*operator, lab.key(item)])
        api.delete(item)

    says(lab.uninstall().partition("Keep:")[2], CRD)
    assert not lab.releases()
