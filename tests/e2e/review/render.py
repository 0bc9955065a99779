"""Tests `aic check --render` with the real `helm` and `kustomize`."""

import json

import yaml

from kit.files import write
from kit.runner import aic

CHART = "apiVersion: v2\nname: web\nversion: 1.0.0\n"

SERVICE = """\
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  ports:
    - port: PORT
"""

OVERLAY = """\
resources: [../base]
patches:
  - target: {kind: Service}
    patch: |
      - {op: replace, path: /spec/ports/0/port, value: PORT}
"""

QUEUE = """\
apiVersion: kueue.x-k8s.io/v1beta2
kind: LocalQueue
metadata:
  name: research
spec:
  clusterQueue: research
  futureSetting: enabled
"""


def write_chart(port: str, values: str = "") -> None:
    write("chart/Chart.yaml", CHART)
    write("chart/values.yaml", values)
    write("chart/templates/service.yaml", SERVICE.replace("PORT", port))


def write_queue_crd(*fields: str) -> None:
    """Writes the CRD outside the checked directory, so that only `--schemas` finds it."""
    spec = {"type": "object", "properties": {field: {"type": "string"} for field in fields}}
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}}
    crd = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "localqueues.kueue.x-k8s.io"},
        "spec": {
            "group": "kueue.x-k8s.io",
            "names": {"kind": "LocalQueue", "plural": "localqueues"},
            "scope": "Namespaced",
            "versions": [{"name": "v1beta2", "served": True, "storage": True, "schema": schema}],
        },
    }
    write("../crd.yaml", yaml.safe_dump(crd))


def check(*options: str, code: int = 0) -> str:
    return aic("check", "--render", ".", *options, codes=(code,))


def findings(*options: str, code: int = 0) -> list[dict]:
    return json.loads(check("--format", "json", *options, code=code))["diagnostics"]


def assert_clean(*options: str) -> None:
    assert not (found := findings(*options)), found
    assert "not rendered" not in (skipped := check("--list-skipped", *options)), skipped


def assert_finding(severity: str, file: str, text: str, *options: str) -> dict:
    """Expects exactly one finding. Only an error may make the command fail."""
    found = findings(*options, code=int(severity == "error"))
    assert [(finding["severity"], finding["labels"][0]["file"]) for finding in found] == [(severity, file)], found
    assert text in found[0]["message"], found
    return found[0]


def chart_syntax() -> None:
    write_chart("{{ .Values.port", "port: 80")
    assert assert_finding("error", "chart/Chart.yaml", "parse error")["code"] == "AIC1601"


def required_value() -> None:
    write_chart('{{ required "choose a port" .Values.port }}')
    assert assert_finding("warning", "chart/Chart.yaml", "choose a port")["code"] == "AIC1601"

    write("chart/values.yaml", "port: 80")
    assert_clean()


def missing_dependency() -> None:
    write_chart("80")
    write("chart/Chart.yaml", CHART + "dependencies: [{name: database, version: 1.0.0}]\n")
    assert not (found := findings()), found

    skipped = check("--list-skipped")
    assert "chart/Chart.yaml: not rendered" in skipped and "database" in skipped, skipped

    write("chart/charts/database/Chart.yaml", CHART.replace("web", "database"))
    assert_clean()


def chart_finding() -> None:
    write_chart("{{ .Values.port }}", "port: 80")
    assert_clean()

    write("chart/values.yaml", "port: 70000")
    assert_finding("warning", "chart/templates/service.yaml", "70000")


def broken_kustomization() -> None:
    """Each file is valid alone. Only Kustomize finds that the patch does not apply."""
    write("base/kustomization.yaml", "resources: [service.yaml]")
    write("base/service.yaml", SERVICE.replace("PORT", "80"))
    write("overlay/kustomization.yaml", OVERLAY.replace("PORT", "8080").replace("/0/", "/5/"))

    aic("check", ".")
    assert assert_finding("error", "overlay/kustomization.yaml", "kustomize: ")["code"] == "AIC1601"


def overlay_finding() -> None:
    write("base/kustomization.yaml", "resources: [service.yaml]")
    write("base/service.yaml", SERVICE.replace("PORT", "80"))
    write("overlay/kustomization.yaml", OVERLAY.replace("PORT", "8080"))
    assert_clean()

    write("overlay/kustomization.yaml", OVERLAY.replace("PORT", "70000"))
    aic("check", ".")

    # A JSON patch has no line with the field's key, so only the note identifies the overlay.
    [finding] = findings(code=1)
    assert "70000" in finding["message"] and any("`overlay/`" in note for note in finding["notes"]), finding

    write("overlay/kustomization.yaml", "resources: [../base]\npatches: [{path: port.yaml}]")
    write("overlay/port.yaml", SERVICE.replace("PORT", "80") + "      targetPort: 70000\n")
    assert_finding("error", "overlay/port.yaml", "70000")


def custom_resource() -> None:
    write("queues/kustomization.yaml", "resources: [queue.yaml]")
    write("queues/queue.yaml", QUEUE)
    assert_finding("warning", "queues/queue.yaml", "futureSetting")

    write_queue_crd("clusterQueue")
    assert_finding("error", "queues/queue.yaml", "futureSetting", "--schemas", "../crd.yaml")

    write_queue_crd("clusterQueue", "futureSetting")
    assert_clean("--schemas", "../crd.yaml")


TESTS = {
    f"render-{test.__name__.replace('_', '-')}": test
    for test in (
        chart_syntax,
        required_value,
        missing_dependency,
        chart_finding,
        broken_kustomization,
        overlay_finding,
        custom_resource,
    )
}
