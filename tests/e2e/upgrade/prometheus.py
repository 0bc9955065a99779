"""The Helm release of kube-prometheus-stack, its Prometheus object, and the volume of that object."""

import json
from typing import NamedTuple

import lab
import simulation
from simulation import Object

from kit import api, charts
from kit.runner import sh

CHART = "kube-prometheus-stack"
NAMESPACE = "monitoring"
SERVERS = f"/apis/monitoring.coreos.com/v1/namespaces/{NAMESPACE}/prometheuses"
CLAIM = "prometheus-data"

# The substitute passes the same three values to the object as the upstream chart.
TEMPLATE = """
{{- $values := .Values.prometheus.prometheusSpec }}
apiVersion: monitoring.coreos.com/v1
kind: Prometheus
metadata: {name: prometheus}
spec:
  {{- with $values.retention }}
  retention: {{ . }}
  {{- end }}
  {{- with $values.retentionSize }}
  retentionSize: {{ . }}
  {{- end }}
  {{- with $values.storageSpec }}
  storage: {{ toJson . }}
  {{- end }}
"""
DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: prometheuses.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  names: {kind: Prometheus, plural: prometheuses}
  scope: Namespaced
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
"""


class Server(NamedTuple):
    first_deployed: str
    uid: str
    storage: Object


def extend_chart() -> None:
    for part, text in (("templates", TEMPLATE), ("crds", DEFINITION)):
        directory = charts.DIRECTORY / CHART / part
        directory.mkdir(parents=True, exist_ok=True)
        (directory / "prometheus.yaml").write_text(text)


def create_claim() -> None:
    """Stands in for the operator, which never changes a PVC."""
    for server in simulation.listed(SERVERS):
        template = server["spec"].get("storage", {}).get("volumeClaimTemplate")
        if template:
            claim = api.new("v1", "PersistentVolumeClaim", CLAIM, NAMESPACE, spec=template["spec"])
            api.call("POST", api.path("v1", "PersistentVolumeClaim", NAMESPACE), claim, codes=(201, 403, 404, 409))


def helm(*arguments: str) -> list[Object]:
    return json.loads(sh("helm", *arguments, "--namespace", NAMESPACE, "--output", "json"))


def record() -> Server:
    """Helm lists a release's revisions from the first, and an uninstallation removes or marks them."""
    history = helm("history", CHART)
    *earlier, latest = (revision["status"] for revision in history)
    assert history[0]["revision"] == 1 and set(earlier) <= {"superseded"} and latest == "deployed", history

    versions = [release["version"] for release in lab.bundle_releases() if release["name"] == CHART]
    assert versions, f"the bundle does not install {CHART}"
    assert history[-1]["chart"] == f"{CHART}-{versions[0]}", history

    servers = simulation.listed(SERVERS)
    assert len(servers) == 1 and lab.is_intact(servers[0]), f"the release has no intact Prometheus: {servers}"

    storage = {field: servers[0]["spec"].get(field) for field in ("storage", "retention", "retentionSize")}
    return Server(history[0]["updated"], servers[0]["metadata"]["uid"], storage)


def assert_kept(before: Server) -> None:
    after = record()
    assert after.first_deployed == before.first_deployed, f"{CHART} was uninstalled and installed again"
    assert after.uid == before.uid, "the Prometheus object was replaced"
    assert after.storage == before.storage, f"before: {before.storage}\nafter: {after.storage}"
    print(f"  kept: {CHART}, with {json.dumps(after.storage)}", flush=True)
