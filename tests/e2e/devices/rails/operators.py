"""Installs the Network Operator's chart, and runs its controllers and the SR-IOV webhook."""

import http.client
import json
import os
import ssl
from pathlib import Path

from rails.programs import NO_LISTENERS, Program, arguments, environment, image_name
from rails.project import chart_values
from root import Root

from kit import api
from kit.bundle import load
from kit.control_plane import kubectl
from kit.namespaces import check, wait
from kit.runner import sh

NAMESPACE = "nvidia-network-operator"
WEBHOOK_PORT = 9445
# Maps the images of Deployments to their programs.
CONTROLLERS = {
    "network-operator": "network-operator",
    "sriov-network-operator": "sriov-network-operator",
    "nvidia-k8s-ipam": "ipam-controller",
}


def scheduled_pods():
    pods = api.call("GET", api.path("v1", "Pod", NAMESPACE))["items"]
    return [pod for pod in pods if "nodeName" in pod["spec"] and "deletionTimestamp" not in pod["metadata"]]


class Operators:
    def __init__(self):
        self.supplied = Path(os.environ["AIC_DEVICES"])
        self.programs = {}

        self.root = Root()
        self.root.mount("/manifests", self.supplied / "network-manifests")
        self.root.mount("/bindata", self.supplied / "bindata")

    def feature_discovery_crds(self):
        chart = self.supplied / "charts/network-operator/charts/node-feature-discovery"
        return load((chart / "crds/nfd-api-crds.yaml").read_text())

    def install_chart(self):
        chart = self.supplied / "charts/network-operator"
        options = f"--namespace={NAMESPACE} --no-hooks --include-crds --kube-version=1.36.0 --values=-".split()
        values = json.dumps(chart_values("network-operator"))
        rendered = load(sh("helm", "template", "network-operator", chart, *options, stdin=values))

        rendered += self.feature_discovery_crds()
        definitions = [item for item in rendered if item["kind"] == "CustomResourceDefinition"]
        for definition in definitions:
            api.apply(definition)
        assert wait(lambda: all(map(is_established, definitions)))

        others = {"apiVersion": "v1", "kind": "List", "items": [item for item in rendered if item not in definitions]}
        kubectl(f"apply --server-side --validate=false --namespace={NAMESPACE} -f -", stdin=json.dumps(others))

    def sync(self, pods):
        """A controller runs only while it has a scheduled pod."""
        deployed = {
            image_name(pod): pod for pod in pods if pod["metadata"]["ownerReferences"][0]["kind"] == "ReplicaSet"
        }
        for image, name in CONTROLLERS.items():
            if image in deployed and name not in self.programs:
                self.start(name, deployed[image])
            elif image not in deployed and name in self.programs:
                self.programs.pop(name).stop()

        for program in self.programs.values():
            program.assert_running()

    def start(self, name, pod):
        options = [option for option in arguments(pod) if not option.startswith("--leader-elect")]
        self.programs[name] = Program(self.root, [name, *options, *NO_LISTENERS], environment(pod))
        if name == "sriov-network-operator" and "sriov-webhook" not in self.programs:
            self.start_webhook(environment(pod))

    def start_webhook(self, variables):
        key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key"
        subject = "-subj /CN=webhook -addext subjectAltName=IP:127.0.0.1"
        sh(*f"openssl req -x509 {key} {subject} -out tls.crt".split(), cwd=self.root.directory)

        command = f"sriov-webhook start --tls-cert-file=/tls.crt --tls-private-key-file=/tls.key --port={WEBHOOK_PORT}"
        self.programs["sriov-webhook"] = Program(self.root, command.split(), variables)

    def review(self, item):
        group, version = item["apiVersion"].split("/")
        kind = {"group": group, "version": version, "kind": item["kind"]}
        request = {"uid": "1", "kind": kind, "operation": "CREATE", "object": item}
        body = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request})

        context = ssl.create_default_context(cafile=self.root.path("/tls.crt"))
        connection = http.client.HTTPSConnection("127.0.0.1", WEBHOOK_PORT, context=context, timeout=60)
        connection.request("POST", "/validating-custom-resource", body, {"Content-Type": "application/json"})
        return json.load(connection.getresponse())["response"]

    def check_webhook(self, objects):
        """Most bundles disable the webhook, so the lab calls it directly."""
        answers = [self.review(item) for item in objects if item["kind"].startswith("Sriov")]
        rejected = [answer["status"] for answer in answers if not answer["allowed"]]
        if answers:
            check(not rejected, f"the SR-IOV webhook accepts {len(answers)} objects; exceptions: {rejected[:1]}")

    def last_errors(self):
        for name, program in self.programs.items():
            errors = [line for line in program.output().splitlines() if "ERROR" in line]
            yield from (f"{name}: {line[:700]}" for line in errors[-1:])


def is_established(definition):
    found = api.call("GET", api.url(definition), codes=(200, 404))
    if found["kind"] == "Status":
        return False

    conditions = found["status"].get("conditions") or []
    return any(entry["type"] == "Established" and entry["status"] == "True" for entry in conditions)
