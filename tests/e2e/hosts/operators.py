"""Stand-ins for the charts that the lab cannot download, and for their controllers."""

import base64
import contextlib
import http.client
import ipaddress
import json
import os
import shutil
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from kit.bundle import contents, load, objects
from kit.runner import sh
from stock import mirror
from stock.user import HOME

RUN = Path("/run/operators")
# Every host mounts this directory at /srv/volumes.
VOLUMES = Path("/run/volumes")
BUILT_IN = (".k8s.io", "apps", "batch", "policy", "autoscaling", "v1")
EXTENSIONS = ("gateway.networking.k8s.io", "snapshot.storage.k8s.io")
GATEWAY_API = "/apis/gateway.networking.k8s.io/v1"
GATEWAY_API_REPOSITORY = "https://github.com/kubernetes-sigs/gateway-api"
# Real Helm installs an empty chart under the name of each release, after the CRDs of the bundle.
# It also renders that chart in place of a remote one.
HELM = """#!/bin/sh
echo "$*" >>{run}/helm.log
if [ "$1" = template ] && [ ! -f "$3/Chart.yaml" ]; then exec {helm} template "$2" {run}/chart; fi
[ "$1 $2" = "upgrade --install" ] || exec {helm} "$@"
case "$*" in *--dry-run=server*) exec {helm} template "$3" {run}/chart ;; esac
name=$3
while [ "$1" != --namespace ]; do shift; done
kubectl get crd stand-ins.lab.test >/dev/null 2>&1 || kubectl apply --server-side -k {run}/crds/config/crd || exit
exec {helm} upgrade --install "$name" {run}/chart "$@"
"""
# The tests add `volumes` or `gateways` to stop a controller.
broken = set()
sockets, gateways = [], set()
# Files with upstream CRDs, which replace those without a schema.
real_crds = []


def definition(group, version, kind, is_namespaced):
    name = kind.lower()
    plural = (
        name[:-1] + "ies" if name.endswith("y") and name[-2] != "a" else name + ("es" if name.endswith("s") else "s")
    )
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": version, "served": True, "storage": True, "schema": schema, "subresources": {"status": {}}}]
    spec = {"group": group, "names": {"kind": kind, "plural": plural}, "versions": versions}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}", "annotations": {"api-approved.kubernetes.io": "unapproved"}},
        "spec": {**spec, "scope": "Namespaced" if is_namespaced else "Cluster"},
    }


def write_charts():
    kinds = {("lab.test", "v1", "Stand-in", False)}
    for item in objects("build/kubernetes"):
        group, _, version = item["apiVersion"].partition("/")
        if group in EXTENSIONS or not group.endswith(BUILT_IN):
            kinds.add((group, version, item["kind"], "namespace" in item["metadata"]))
    directory = RUN / "crds/config/crd"
    for path in (directory, RUN / "chart", RUN / "bin"):
        path.mkdir(parents=True)
    crds = [definition(*kind) for kind in sorted(kinds)]
    for path in real_crds:
        crds += [item for item in load(path.read_text()) if item["kind"] == "CustomResourceDefinition"]
    by_name = {crd["metadata"]["name"]: crd for crd in crds}
    (directory / "crds.yaml").write_text("\n---\n".join(map(json.dumps, by_name.values())))
    (directory / "kustomization.yaml").write_text("resources: [crds.yaml]\n")
    (RUN / "chart/Chart.yaml").write_text("{apiVersion: v2, name: stand-in, version: 1.0.0}\n")
    (RUN / "bin/helm").write_text(HELM.format(run=RUN, helm=shutil.which("helm")))
    (RUN / "bin/helm").chmod(0o755)
    os.environ["PATH"] = f"{RUN}/bin:{os.environ['PATH']}"
    publish_gateway_api()


def publish_gateway_api():
    """kubectl fetches the Gateway API with Git, at the tag that the bundle requests."""
    commit = "git -c user.name=lab -c user.email=lab@example.com commit -qm CRDs"
    sh("sh", "-ec", f"git init -q && git add . && {commit}", cwd=RUN / "crds")
    for row in contents():
        if row["repository"] == GATEWAY_API_REPOSITORY:
            sh("git", "tag", "-f", row["version"], cwd=RUN / "crds")
    sh("git", "config", "--global", f"url.{RUN}/crds.insteadOf", GATEWAY_API_REPOSITORY)


def helm_calls():
    return (RUN / "helm.log").read_text().splitlines() if (RUN / "helm.log").exists() else []


def helm_installations():
    """The other calls only read, and have the names of temporary files."""
    return [call for call in helm_calls() if call.startswith("upgrade --install")]


def api(path, method="GET", body=None):
    config = load(next((HOME / ".kube").glob("aic-*.yaml")).read_text())[0]
    identity = RUN / f"identity{threading.get_ident()}"
    user = config["users"][0]["user"]
    identity.write_bytes(b"".join(base64.b64decode(user[f"client-{part}-data"]) for part in ("certificate", "key")))
    context = ssl.create_default_context(
        cadata=base64.b64decode(config["clusters"][0]["cluster"]["certificate-authority-data"]).decode()
    )
    context.load_cert_chain(identity)
    connection = http.client.HTTPSConnection(config["clusters"][0]["cluster"]["server"][8:], context=context, timeout=5)
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    connection.request(method, path, body and json.dumps(body), {"Content-Type": kind})
    response = connection.getresponse()
    return json.load(response) if response.status < 300 else {"items": []}


def set_status(prefix, plural, item, status):
    if item.get("status") != status:
        scope = f"/namespaces/{item['metadata']['namespace']}" if "namespace" in item["metadata"] else ""
        api(f"{prefix}{scope}/{plural}/{item['metadata']['name']}/status", "PATCH", {"status": status})


def conditions(*names):
    return [{"type": name, "status": "True"} for name in names]


def mode_of_new_volume(storage_class, access_modes):
    """The mode that the real driver gives to the root of a volume, which belongs to root."""
    match storage_class["provisioner"]:
        case "rancher.io/local-path" | "openebs.io/local":
            return 0o777
        case "topolvm.io":
            return 0o2777
        case "driver.longhorn.io" if "ReadWriteMany" in access_modes:
            return 0o777
        case "nfs.csi.k8s.io":
            return int(storage_class["parameters"].get("mountPermissions", "755"), 8)
    return 0o755


def provision():
    """Creates `local` volumes, because the kubelet ignores `fsGroup` for a `hostPath` volume."""
    classes = {item["metadata"]["name"]: item for item in api("/apis/storage.k8s.io/v1/storageclasses")["items"]}
    any_node = {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}

    for claim in api("/api/v1/persistentvolumeclaims")["items"]:
        meta, spec = claim["metadata"], claim["spec"]
        storage_class = classes.get(spec["storageClassName"])
        if claim["status"]["phase"] != "Pending" or not storage_class:
            continue
        has_node = "volume.kubernetes.io/selected-node" in meta.get("annotations", {})
        if not has_node and storage_class["volumeBindingMode"] != "Immediate":
            continue

        directory = VOLUMES / meta["uid"]
        directory.mkdir(exist_ok=True)
        directory.chmod(mode_of_new_volume(storage_class, spec["accessModes"]))
        volume = {
            **{key: spec[key] for key in ("accessModes", "storageClassName")},
            "capacity": spec["resources"]["requests"],
            "claimRef": {key: meta[key] for key in ("namespace", "name", "uid")},
            "local": {"path": f"/srv/volumes/{meta['uid']}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [any_node]}},
        }
        api("/api/v1/persistentvolumes", "POST", {"metadata": {"name": meta["uid"]}, "spec": volume})


class Proxy(BaseHTTPRequestHandler):
    """Forwards a request to a ready pod of the first matching HTTPRoute."""

    def backends(self):
        host = self.headers["Host"].split(":")[0]
        for route in api(f"{GATEWAY_API}/httproutes")["items"]:
            for rule in route["spec"]["rules"] if host in route["spec"].get("hostnames", [host]) else []:
                if "backendRefs" in rule and self.path.startswith(rule["matches"][0]["path"]["value"]):
                    query = f"labelSelector=kubernetes.io/service-name={rule['backendRefs'][0]['name']}"
                    for part in api(
                        f"/apis/discovery.k8s.io/v1/namespaces/{route['metadata']['namespace']}/endpointslices?{query}"
                    )["items"]:
                        ready = [endpoint for endpoint in part["endpoints"] or [] if endpoint["conditions"]["ready"]]
                        yield from ((endpoint["addresses"][0], part["ports"][0]["port"]) for endpoint in ready)

    def do_GET(self):
        status = 503
        with contextlib.suppress(OSError, StopIteration):
            pod = http.client.HTTPConnection(*next(self.backends()), timeout=3)
            pod.request("GET", self.path)
            status = pod.getresponse().status
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


def serve(address):
    sh(
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "ed25519",
        "-nodes",
        "-subj",
        "/CN=lab",
        "-keyout",
        RUN / "key",
        "-out",
        RUN / "crt",
    )
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(RUN / "crt", RUN / "key")
    plain, secure = (ThreadingHTTPServer((address, port), Proxy) for port in (80, 443))
    secure.socket = context.wrap_socket(secure.socket, server_side=True)
    for server in (plain, secure):
        threading.Thread(target=server.serve_forever, daemon=True).start()
    gateways.add(address)


def stop_gateways():
    """The real gateways end with their cluster."""
    for address in gateways:
        sh("ip", "address", "delete", f"{address}/32", "dev", "lab")


def route_pods():
    """Returns the address of a node."""
    routes = sh("ip", "route")
    nodes = api("/api/v1/nodes")["items"]
    if not nodes:
        raise ConnectionError("the API server lists no nodes while it starts")
    for node in nodes:
        address = node["status"]["addresses"][0]["address"]
        if f"{node['spec']['podCIDR']} via {address} " not in routes:
            sh("ip", "route", "replace", node["spec"]["podCIDR"], "via", address)
    return address


def program_gateways():
    for gateway in api(f"{GATEWAY_API}/gateways")["items"]:
        spare = str(ipaddress.ip_interface(f"{route_pods()}/24").network[250])
        address = gateway["spec"].get("addresses", [{"value": spare}])[0]["value"]
        mirror.add_address(address)
        if address not in gateways:
            serve(address)
        set_status(
            GATEWAY_API,
            "gateways",
            gateway,
            {"addresses": [{"value": address}], "conditions": conditions("Programmed")},
        )
    for route in api(f"{GATEWAY_API}/httproutes")["items"]:
        set_status(
            GATEWAY_API, "httproutes", route, {"parents": [{"conditions": conditions("Accepted", "ResolvedRefs")}]}
        )


def report_operands():
    for prefix, plural, status in [
        ("/apis/nvidia.com/v1", "clusterpolicies", {"state": "ready"}),
        ("/apis/mellanox.com/v1alpha1", "nicclusterpolicies", {"state": "ready"}),
        ("/apis/cert-manager.io/v1", "certificates", {"conditions": conditions("Ready")}),
    ]:
        for item in api(f"{prefix}/{plural}")["items"]:
            set_status(prefix, plural, item, status)


def advertise_rails():
    """Adds the VFs of each SR-IOV policy to its nodes' capacity. The kubelet then makes them allocatable."""
    for policy in api("/apis/sriovnetwork.openshift.io/v1/sriovnetworknodepolicies")["items"]:
        spec = policy["spec"]
        resource, count = f"nvidia.com/{spec['resourceName']}", str(spec["numVfs"])
        selector = ",".join(f"{key}={value}" for key, value in spec["nodeSelector"].items())
        for node in api(f"/api/v1/nodes?labelSelector={selector}")["items"]:
            if node["status"]["capacity"].get(resource) != count:
                set_status("/api/v1", "nodes", node, {"capacity": {resource: count}})


def hold_jobsets():
    """Suspends each queued JobSet, as Kueue does until it admits the job. No controller would create its pods."""
    prefix = "/apis/jobset.x-k8s.io/v1alpha2"
    for jobset in api(f"{prefix}/jobsets")["items"]:
        meta = jobset["metadata"]
        if "kueue.x-k8s.io/queue-name" in meta["labels"] and "suspend" not in jobset["spec"]:
            api(f"{prefix}/namespaces/{meta['namespace']}/jobsets/{meta['name']}", "PATCH", {"spec": {"suspend": True}})


controllers = {
    "volumes": provision,
    "gateways": program_gateways,
    "operands": report_operands,
    "rails": advertise_rails,
    "jobsets": hold_jobsets,
}


def reconcile():
    while True:
        for name, controller in controllers.items():
            # The cluster can be absent, or in the middle of a change.
            with contextlib.suppress(OSError, StopIteration, KeyError, ValueError, http.client.HTTPException):
                if name not in broken:
                    controller()
        time.sleep(2)


def start():
    write_charts()
    threading.Thread(target=reconcile, daemon=True).start()
