"""Real Services, DNS and Traefik on the k3s stub, with substitutes for flannel, ServiceLB and JobSet."""

import os
import shutil
from pathlib import Path

import lab
import operators
from operators import api

from kit.namespaces import wait
from kit.runner import sh
from stock import applications
from stock.user import HOME

HELM = shutil.which("helm")
installed_values = []
routed_hosts = set()


def chart():
    return Path(os.environ["AIC_CONTROLLERS"], "charts/traefik")


def enable():
    """Call this before the lab starts."""
    applications.enabled.update(applications.APPLICATIONS)
    operators.real_crds.extend(chart().glob("crds/traefik.io_*.yaml"))
    operators.real_crds.append(chart() / "crds/gateway-standard-install.yaml")

    del operators.controllers["gateways"]
    operators.controllers.update(
        routes=route_pods, traefik=install_traefik, balancer=publish_nodes, jobsets=run_jobsets
    )


def route_pods():
    """Gives each host a route to the pods of the other hosts."""
    ranges = {node["metadata"]["name"]: node["spec"]["podCIDR"] for node in api("/api/v1/nodes")["items"]}
    if len(ranges) < len(lab.hosts):
        return

    for name in ranges.keys() - routed_hosts:
        for other in ranges.keys() - {name}:
            lab.hosts[name].run(f"ip route replace {ranges[other]} via {lab.hosts[other].address}")
        routed_hosts.add(name)


def install_traefik():
    """Installs the chart with the values of the bundle's HelmChartConfig, as k3s does."""
    for config in api("/apis/helm.cattle.io/v1/helmchartconfigs")["items"]:
        values = config["spec"]["valuesContent"]
        if installed_values[-1:] == [values]:
            continue

        kubeconfig = next((HOME / ".kube").glob("aic-*.yaml"))
        options = ["--namespace=kube-system", "--skip-crds", "--values=-", f"--kubeconfig={kubeconfig}"]
        sh(
            HELM,
            "upgrade",
            "--install",
            "traefik",
            chart(),
            *options,
            "--set=global.checkNewVersion=false",
            stdin=values,
        )
        installed_values.append(values)


def upgrade_traefik():
    """Makes the controller run Helm again, although the values are unchanged."""
    installed_values.clear()
    assert wait(lambda: installed_values, 180), "Helm has not upgraded Traefik"


def publish_nodes():
    """With these addresses in the status, kube-proxy forwards the nodes' port 80 to Traefik."""
    ingress = [{"ip": host.address, "ipMode": "VIP"} for host in lab.hosts.values()]
    for service in api("/api/v1/services")["items"]:
        if service["spec"]["type"] == "LoadBalancer":
            operators.set_status("/api/v1", "services", service, {"loadBalancer": {"ingress": ingress}})


def run_jobsets():
    """Creates the indexed Job and the headless Service of each JobSet."""
    for jobset in api("/apis/jobset.x-k8s.io/v1alpha2/jobsets")["items"]:
        name, namespace = jobset["metadata"]["name"], jobset["metadata"]["namespace"]
        subdomain = jobset["spec"].get("network", {}).get("subdomain", name)
        label = {"jobset.sigs.k8s.io/jobset-name": name}

        service = {"clusterIP": "None", "selector": label, "publishNotReadyAddresses": True}
        api(f"/api/v1/namespaces/{namespace}/services", "POST", {"metadata": {"name": subdomain}, "spec": service})

        for replicated in jobset["spec"]["replicatedJobs"]:
            job = {"completionMode": "Indexed", **replicated["template"]["spec"]}
            job["template"]["metadata"]["labels"].update(label)
            job["template"]["spec"]["subdomain"] = subdomain
            metadata = {"name": f"{name}-{replicated['name']}-0"}
            api(f"/apis/batch/v1/namespaces/{namespace}/jobs", "POST", {"metadata": metadata, "spec": job})
