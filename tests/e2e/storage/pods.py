"""Resolves the volumes, variables and command of a pod's containers."""

import base64
from pathlib import Path

import containers

from kit import api
from kit.kubernetes import quantity
from kit.pods import environment, expand

SOURCES = {"secret": "Secret", "configMap": "ConfigMap"}


def data(kind, namespace, name):
    found = api.call("GET", api.path("v1", kind, namespace, name), codes=(200, 404)).get("data", {})
    if kind == "Secret":
        return {key: base64.b64decode(value).decode() for key, value in found.items()}
    return found


def address(pod):
    return api.call("GET", f"/api/v1/nodes/{pod['spec']['nodeName']}")["status"]["addresses"][0]["address"]


def files(pod, source):
    namespace = pod["metadata"]["namespace"]
    if "serviceAccountToken" in source:
        account = api.path("v1", "ServiceAccount", namespace, pod["spec"]["serviceAccountName"])
        answer = api.call("POST", f"{account}/token", {"spec": {"expirationSeconds": 86400}})
        return {"namespace": namespace, "token": answer["status"]["token"]}

    for field in SOURCES.keys() & source.keys():
        reference = source[field]
        found = data(SOURCES[field], namespace, reference.get("name") or reference["secretName"])
        if "items" in reference:
            return {item["path"]: found.get(item["key"], "") for item in reference["items"]}
        return found
    return {}


def claimed_path(pod, volume):
    name = volume.get("persistentVolumeClaim", {}).get("claimName", f"{pod['metadata']['name']}-{volume['name']}")
    claim = api.call("GET", api.path("v1", "PersistentVolumeClaim", pod["metadata"]["namespace"], name))
    spec = api.call("GET", f"/api/v1/persistentvolumes/{claim['spec']['volumeName']}")["spec"]
    return (spec.get("hostPath") or spec["local"])["path"]


def directory(pod, volume):
    host = pod["spec"]["nodeName"]
    if "persistentVolumeClaim" in volume or "ephemeral" in volume:
        return containers.host_path(host, claimed_path(pod, volume))

    path = Path("/var/tmp/volumes", pod["metadata"]["uid"], volume["name"])
    if "hostPath" in volume:
        path = containers.host_path(host, volume["hostPath"]["path"])
    path.mkdir(parents=True, exist_ok=True)

    for source in volume.get("projected", {}).get("sources", [volume]):
        for name, text in files(pod, source).items():
            (path / name).write_text(text)
    return path


def resource(container, field):
    """A missing value stands for the size of the node."""
    section, name = field.split(".")
    amount = container["resources"].get(section, {}).get(name, "8Gi" if name == "memory" else "2")
    return str(max(1, int(quantity(amount))))


def referenced(pod, container, source):
    ((field, reference),) = source.items()
    if field == "resourceFieldRef":
        return resource(container, reference["resource"])
    if field == "fieldRef":
        section, name = reference["fieldPath"].split(".")
        return address(pod) if section == "status" else pod[section][name]

    kind = SOURCES[field.removesuffix("KeyRef")]
    return data(kind, pod["metadata"]["namespace"], reference["name"]).get(reference["key"], "")


def start(pod, container, log):
    variables = environment(container, lambda source: referenced(pod, container, source), {})

    volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
    mounts = {each["mountPath"]: directory(pod, volumes[each["name"]]) for each in container.get("volumeMounts", [])}

    # Only Rook's pods rely on the entry point of their image.
    arguments = [expand(word, variables) for word in container.get("command", ["rook"]) + container.get("args", [])]
    return containers.start(pod["spec"]["nodeName"], arguments, mounts, variables, log)
