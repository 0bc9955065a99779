"""Stands in for a gateway and for the Git repository of the Gateway API."""

import base64
import contextlib
import shutil
import socketserver
import ssl
import threading
import urllib.request

import github
from containers import SUPPLIED
from daemons import STATE
from servers import Handler, serve

from kit import api
from kit.files import write
from kit.threads import repeat

VERSION = "gateway.networking.k8s.io/v1"
ADDRESS = "10.10.0.200"


def start():
    publish_crds()
    serve(Plain, ADDRESS, 80)
    threading.Thread(target=Secure((ADDRESS, 443), Page).serve_forever, daemon=True).start()
    repeat(accept, pause=2)


def publish_crds():
    repository = "kubernetes-sigs/gateway-api"
    folder = shutil.copytree(SUPPLIED / "crds/gateway-api", github.REPOSITORIES / repository / "config/crd")
    write(folder / "kustomization.yaml", f"resources: {[file.name for file in folder.iterdir()]}")
    github.publish(repository)


def accept():
    """Reports Gateways and HTTPRoutes as working. The bundle installs their CRDs before the gateway's release."""
    if not api.call("GET", "/api/v1/secrets?labelSelector=owner=helm,name=agentgateway")["items"]:
        return

    for item in api.items(VERSION, "Gateway"):
        status = {"addresses": item["spec"]["addresses"], "conditions": conditions(item, "Accepted", "Programmed")}
        api.merge(item, {"status": status}, "/status")

    for route in api.items(VERSION, "HTTPRoute"):
        accepted = {"controllerName": "example.com/lab", "conditions": conditions(route, "Accepted", "ResolvedRefs")}
        parents = [{"parentRef": parent, **accepted} for parent in route["spec"]["parentRefs"]]
        api.merge(route, {"status": {"parents": parents}}, "/status")


def conditions(item, *kinds):
    common = {"status": "True", "message": "", "lastTransitionTime": item["metadata"]["creationTimestamp"]}
    return [{"type": kind, "reason": kind, **common} for kind in kinds]


def listener(port):
    """The Gateway's metadata, and its listener on a port."""
    (item,) = api.items(VERSION, "Gateway")
    (found,) = (entry for entry in item["spec"]["listeners"] if entry["port"] == port)
    return item["metadata"], found


def backend(path):
    """The Service address for an exact path on port 80. Only routes in the Gateway's namespace count."""
    metadata, section = listener(80)
    for route in api.call("GET", api.path(VERSION, "HTTPRoute", metadata["namespace"]))["items"]:
        parents = {(parent["name"], parent.get("sectionName")) for parent in route["spec"]["parentRefs"]}
        rule = route["spec"]["rules"][0]
        if (metadata["name"], section["name"]) in parents and rule["matches"][0]["path"]["value"] == path:
            (reference,) = rule["backendRefs"]
            service = api.call("GET", api.path("v1", "Service", metadata["namespace"], reference["name"]))
            return f"{service['spec']['clusterIP']}:{reference['port']}"
    return None


class Plain(Handler):
    def do_GET(self):
        address = backend(self.path)
        if not address:
            self.send_error(404)
            return

        request = urllib.request.Request(f"http://{address}{self.path}", headers={"Host": self.headers["Host"]})
        with contextlib.suppress(OSError), urllib.request.urlopen(request, timeout=10) as response:
            self.reply(response.read().decode())


class Page(Handler):
    def do_GET(self):
        self.reply("ok")


class Secure(socketserver.TCPServer):
    """Answers each connection with the current certificate of the listener's Secret."""

    def finish_request(self, request, client):
        metadata, section = listener(443)
        path = api.path("v1", "Secret", metadata["namespace"], section["tls"]["certificateRefs"][0]["name"])
        data = api.call("GET", path, codes=(200, 404)).get("data")
        if not data:
            return

        pair = STATE / "gateway.pem"
        pair.write_bytes(base64.b64decode(data["tls.key"]) + base64.b64decode(data["tls.crt"]))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pair)
        with contextlib.suppress(OSError), context.wrap_socket(request, server_side=True) as connection:
            super().finish_request(connection, client)
            connection.unwrap()
