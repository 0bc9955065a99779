"""Stands in for the GPU Operator and its DCGM exporter."""

import kubelet
from servers import Exporter

from kit import api
from kit.threads import repeat

NAME, NAMESPACE = "dcgm-exporter", "gpu-operator"
PORT = 9400

# The exporter of each host. It has no series until a test sets them.
exporters = {}


def start(is_monitored):
    def reconcile():
        for policy in api.items("nvidia.com/v1", "ClusterPolicy"):
            if "status" in policy:
                continue
            if is_monitored and policy["spec"]["dcgmExporter"]["serviceMonitor"]["enabled"]:
                deploy_exporter(policy["spec"]["dcgmExporter"]["serviceMonitor"])
            api.merge(policy, {"status": {"state": "ready"}})

    kubelet.stand_ins[NAME] = run_exporter
    repeat(reconcile, pause=2)


def deploy_exporter(monitor):
    labels = {"app": NAME}
    selector = {"matchLabels": labels}
    pod = {"containers": [{"name": NAME, "image": NAME}], "tolerations": [{"operator": "Exists"}]}
    template = {"metadata": {"labels": labels}, "spec": pod}
    api.apply(api.new("apps/v1", "DaemonSet", NAME, NAMESPACE, spec={"selector": selector, "template": template}))

    spec = {"selector": labels, "ports": [{"name": "metrics", "port": PORT}]}
    service = api.new("v1", "Service", NAME, NAMESPACE, spec=spec)
    service["metadata"]["labels"] = labels
    api.apply(service)

    endpoint = {"port": "metrics"} | {key: monitor[key] for key in ("interval", "honorLabels") if key in monitor}
    spec = {"selector": selector, "endpoints": [endpoint]}
    api.apply(api.new("monitoring.coreos.com/v1", "ServiceMonitor", NAME, NAMESPACE, spec=spec))


def run_exporter(pod):
    exporters[pod["spec"]["nodeName"]] = Exporter([], pod["status"]["podIP"], PORT)
