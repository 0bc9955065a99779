"""Builds a small chart for each release. It has the release's CRDs, a pod and a ConfigMap with the values."""

import json
from typing import NamedTuple

import lab
from programs import STATE

from kit import api
from kit.runner import sh

DIRECTORY = STATE / "charts"
# The ConfigMap with a release's values has this label.
LABEL = "lab.example.com/chart"
ANY_OBJECT = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}


class Kind(NamedTuple):
    version: str
    name: str
    scope: str = "Namespaced"


# These CRDs have no schema.
KINDS = {
    "cilium": [
        Kind("cilium.io/v2", "CiliumNetworkPolicy"),
        Kind("cilium.io/v2", "CiliumLoadBalancerIPPool", "Cluster"),
        Kind("cilium.io/v2alpha1", "CiliumL2AnnouncementPolicy", "Cluster"),
    ],
    "agentgateway-crds": [
        Kind("agentgateway.dev/v1alpha1", "AgentgatewayParameters"),
        Kind("agentgateway.dev/v1alpha1", "AgentgatewayPolicy"),
    ],
    "gpu-operator": [Kind("nvidia.com/v1", "ClusterPolicy", "Cluster")],
    "kube-prometheus-stack": [
        Kind("monitoring.coreos.com/v1", "PodMonitor"),
        Kind("monitoring.coreos.com/v1", "ServiceMonitor"),
        Kind("monitoring.coreos.com/v1", "PrometheusRule"),
        Kind("monitoring.coreos.com/v1alpha1", "ScrapeConfig"),
    ],
}
# These charts get the CRDs of one API group from the upstream chart.
UPSTREAM_GROUPS = {"kueue": "kueue.x-k8s.io", "jobset": "jobset.x-k8s.io", "kubeflow-trainer": "trainer.kubeflow.org"}
# As upstream, these charts have their CRDs in templates, so `helm uninstall` deletes the CRDs.
TEMPLATED_CRDS = {"kueue", "kubeflow-trainer", "agentgateway-crds"}
DAEMON_SETS = {"cilium", "csi-driver-nfs", "node-feature-discovery"}

VALUES = f"""\
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{{{ .Release.Name }}}}-values
  namespace: {{{{ .Release.Namespace }}}}
  labels: {{{LABEL}: {{{{ .Chart.Name }}}}}}
data:
  values: {{{{ toJson .Values | quote }}}}
"""
PODS = """\
apiVersion: apps/v1
kind: KIND
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
spec:
  selector:
    matchLabels: {chart: {{ .Chart.Name }}}
  template:
    metadata:
      labels: {chart: {{ .Chart.Name }}}
    spec:
      tolerations: [{operator: Exists}]
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: main
          image: example.com/operator
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
"""
# kube-prometheus-stack turns the `endpoints` of a control plane component into an Endpoints object.
ENDPOINTS = """\
{{- range $name, $component := pick .Values "kubeEtcd" "kubeScheduler" "kubeControllerManager" }}
{{- if and $component.endpoints (ne $component.enabled false) }}
---
apiVersion: v1
kind: Endpoints
metadata: {name: {{ lower $name }}, namespace: kube-system}
subsets: [{addresses: [{ip: {{ first $component.endpoints }}}], ports: [{port: 1}]}]
{{- end }}
{{- end }}
"""


def publish(name):
    """Writes the archive that mocks/helm uses for the chart."""
    source = DIRECTORY / name
    if source.exists():
        return

    files = {"Chart.yaml": f"apiVersion: v2\nname: {name}\nversion: 0.0.0\n", "templates/values.yaml": VALUES}
    if not name.endswith("-crds"):
        files["templates/pods.yaml"] = PODS.replace("KIND", "DaemonSet" if name in DAEMON_SETS else "Deployment")
    if name == "kube-prometheus-stack":
        files["templates/endpoints.yaml"] = ENDPOINTS

    folder = "templates" if name in TEMPLATED_CRDS else "crds"
    for crd in crds_of(name):
        files[f"{folder}/{crd['metadata']['name']}.yaml"] = json.dumps(crd)

    for path, text in files.items():
        (source / path).parent.mkdir(parents=True, exist_ok=True)
        (source / path).write_text(text)
    sh("tar", "czf", f"{name}.tgz", name, cwd=DIRECTORY)


def crds_of(chart):
    if chart not in UPSTREAM_GROUPS:
        return [schemaless_crd(kind) for kind in KINDS.get(chart, [])]

    crds = (item for item in lab.render(chart, "--include-crds") if item["kind"] == "CustomResourceDefinition")
    return [compact_crd(crd) for crd in crds if crd["spec"]["group"] == UPSTREAM_GROUPS[chart]]


def schemaless_crd(kind):
    group, version = kind.version.split("/")
    plural = kind.name.lower().removesuffix("s").replace("policy", "policie") + "s"
    schema = {"openAPIV3Schema": ANY_OBJECT}
    spec = {
        "group": group,
        "names": {"kind": kind.name, "plural": plural},
        "scope": kind.scope,
        "versions": [{"name": version, "served": True, "storage": True, "schema": schema}],
    }
    return api.new("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", spec=spec)


def compact_crd(crd):
    """Keeps only the stored version, without descriptions."""
    spec = {key: value for key, value in crd["spec"].items() if key != "conversion"}
    spec["versions"] = [without_descriptions(version) for version in spec["versions"] if version["storage"]]

    if spec["names"]["kind"] == "Workload":
        # Only Kueue writes these pod templates, and their schema makes every sync slow.
        fields = spec["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
        fields["podSets"]["items"]["properties"]["template"] = ANY_OBJECT

    compact = api.new(crd["apiVersion"], crd["kind"], crd["metadata"]["name"], spec=spec)
    if approval := (crd["metadata"].get("annotations") or {}).get("api-approved.kubernetes.io"):
        compact["metadata"]["annotations"] = {"api-approved.kubernetes.io": approval}
    return compact


def without_descriptions(value):
    if isinstance(value, list):
        return [without_descriptions(entry) for entry in value]
    if not isinstance(value, dict):
        return value

    kept = (key for key in value if key != "description" or not isinstance(value[key], str))
    return {key: without_descriptions(value[key]) for key in kept}
