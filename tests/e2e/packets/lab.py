"""Installs the bundle of the current directory on two nodes."""

import base64
import time
from pathlib import Path

import k3s
import office
import roots
import servers
from host import Host
from kubelet import SUBNET, Kubelet

from kit import api, bundle, control_plane
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import sh

# Every machine listens on this port, which no design opens.
DESKTOP_PORT = 5900

CONTAINER = {
    "name": "stand-in",
    "image": "unused",
    "resources": {"limits": {"cpu": "10m", "memory": "16Mi"}},
    "securityContext": {
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    },
}


class Lab:
    def __init__(self, flows):
        roots.protect_machine()
        office.start()

        self.hosts = [Host(planned) for planned in bundle.planned_nodes()]
        (self.server,) = (host for host in self.hosts if host.is_server)
        self.kubelet = Kubelet(self.hosts, {flow.port for flow in flows})

        self.machines = office.CLIENTS | {host.name: host.address for host in self.hosts}
        for machine in self.machines:
            called = {flow.port for flow in flows if flow.destination == machine and machine in office.CLIENTS}
            servers.listen(machine, {DESKTOP_PORT, *called})

        k3s.start_server(self.server)
        for host in self.hosts:
            k3s.start_agent(host, self.server)
        self.wait_for(lambda: [f"Flannel on {host.name}" for host in self.hosts if not host.root.path(SUBNET).exists()])

    def synchronize(self):
        roots.check_daemons()
        self.kubelet.synchronize()
        if "servicelb" not in self.server.config.get("disable", []):
            k3s.run_servicelb(self.hosts)

    def wait_for(self, missing):
        """Runs the stand-in controllers until `missing` returns nothing."""

        def is_done():
            self.synchronize()
            time.sleep(1)
            return not missing()

        assert wait(is_done, 180), f"not ready: {missing()}\n{kubectl('events -A --types=Warning')}"

    def install(self):
        # kube-router admits a node to its own pods, so the results depend on the placement.
        kubectl(f"cordon {self.server.name}")
        sh("build/kubernetes/nodes/apply.sh")
        kubectl("apply --server-side -k build/kubernetes/namespaces")

        k3s.define_traefik_kinds()
        metallb = Path("build/install/metallb/values.yaml")
        if metallb.exists():
            k3s.install_chart("metallb", "metallb-system", metallb.read_text())
            kubectl("wait crd --all --for=condition=Established --timeout=120s")
            self.wait_for(unready_workloads)

        objects = bundle.load(kubectl("kustomize build/kubernetes"))
        control_plane.define_kinds(objects)
        self.apply(objects)
        self.apply(stand_ins())
        inject_webhook_ca()

        k3s.install_traefik()
        self.wait_for(unready_workloads)
        kubectl(f"uncordon {self.server.name}")

    def apply(self, objects):
        """Repeats a rejected request, because a webhook or a ServiceAccount can be late."""
        pending = list(objects)

        def rejected():
            while pending:
                answer = api.apply(pending[0], codes=(200, 201, 403, 500))
                if answer["kind"] == "Status":
                    return answer["message"]
                del pending[0]
            return None

        self.wait_for(rejected)

    def remove_filters(self):
        # After a policy change, kube-router saves and restores the filter table, which can undo a concurrent edit.
        for host in self.hosts:
            host.root.run("iptables -P INPUT ACCEPT; iptables -P FORWARD ACCEPT")

        kubectl("delete networkpolicies --all --all-namespaces --wait=false")
        for service in k3s.load_balancers():
            api.merge(service, {"spec": {"loadBalancerSourceRanges": None}})

        self.wait_for(unready_workloads)


def stand_ins():
    """The objects that charts and operators would create."""
    objects = bundle.load(Path("stand-ins.yaml").read_text())
    for item in objects:
        if item["kind"] == "Pod":
            item["spec"]["containers"] = [CONTAINER]

    existing = {item["metadata"]["name"] for item in api.items("v1", "Namespace")}
    missing = {item["metadata"]["namespace"] for item in objects} - existing
    return [*(api.new("v1", "Namespace", name) for name in sorted(missing)), *objects]


def inject_webhook_ca():
    for item in api.items("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"):
        if item["metadata"]["name"] == "hook":
            item["webhooks"][0]["clientConfig"]["caBundle"] = base64.b64encode(k3s.CERTIFICATE.read_bytes()).decode()
            api.merge(item, {"webhooks": item["webhooks"]})


def unready_workloads():
    found = [pod for pod in api.items("v1", "Pod") if pod["status"]["phase"] != "Running"]
    found += [item for item in api.items("apps/v1", "Deployment") if not item["status"].get("readyReplicas")]
    found += [item for item in api.items("apps/v1", "DaemonSet") if not item["status"].get("numberReady")]
    found += [item for item in api.items("batch/v1", "Job") if not item["status"].get("ready")]
    return [api.url(item) for item in found]
