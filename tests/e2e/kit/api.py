"""A client for the loopback API server. It is much faster than one kubectl process per request."""

import functools
import http.client
import json
import os
import select
import ssl
import threading
from pathlib import Path

import yaml

local = threading.local()


def connect():
    """Returns a new connection and the administrator's token."""
    context = ssl.create_default_context(cafile="/var/tmp/apiserver.crt")
    token = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())["users"][0]["user"]["token"]
    return http.client.HTTPSConnection("127.0.0.1", 6443, context=context), token


def is_closed(connection):
    """An idle connection becomes readable when the server closes it."""
    return not connection.sock or bool(select.select([connection.sock], [], [], 0)[0])


def call(method, path, body=None, content="application/json", codes=(200, 201, 202), group=None):
    """With `group`, the request has only the rights of a member of that group."""
    if not hasattr(local, "connection") or is_closed(local.connection):
        local.connection, local.token = connect()
    headers = {"Authorization": f"Bearer {local.token}", "Content-Type": content}
    if group:
        headers |= {"Impersonate-User": "member", "Impersonate-Group": group}
    local.connection.request(method, path, body and json.dumps(body), headers)
    response = local.connection.getresponse()
    answer = json.loads(response.read())
    assert response.status in codes, f"{method} {path}: {answer.get('message')}"
    return answer


@functools.cache
def prefix(version):
    return f"/apis/{version}" if "/" in version else f"/api/{version}"


@functools.cache
def resource(version, kind):
    return next(entry for entry in call("GET", prefix(version))["resources"] if entry["kind"] == kind)


def path(version, kind, namespace=None, name=None):
    found = resource(version, kind)
    scope = ["namespaces", namespace] if namespace and found["namespaced"] else []
    return "/".join([prefix(version), *scope, found["name"], *([name] if name else [])])


def url(item):
    return path(item["apiVersion"], item["kind"], item["metadata"].get("namespace"), item["metadata"]["name"])


def apply(item, **options):
    return call("PATCH", f"{url(item)}?fieldManager=kubectl", item, "application/apply-patch+yaml", **options)


def merge(item, change, subresource=""):
    call("PATCH", url(item) + subresource, change, "application/merge-patch+json", codes=(200, 404, 409))


def delete(item, propagation="Background"):
    call("DELETE", url(item), {"gracePeriodSeconds": 0, "propagationPolicy": propagation}, codes=(200, 202, 404))


def items(version, kind):
    return [{**item, "apiVersion": version, "kind": kind} for item in call("GET", path(version, kind))["items"]]


def watch(version, kind):
    """Yields the events of all objects of a kind, and continues if the server ends the request."""
    seen = "0"
    while True:
        connection, token = connect()
        target = f"{path(version, kind)}?watch=1&resourceVersion={seen}"
        connection.request("GET", target, headers={"Authorization": f"Bearer {token}"})
        for event in map(json.loads, connection.getresponse()):
            seen = event["object"]["metadata"]["resourceVersion"]
            yield event


def new(version, kind, name, namespace=None, **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def condition(item, kind):
    return next((entry for entry in item.get("status", {}).get("conditions", []) if entry["type"] == kind), {})
