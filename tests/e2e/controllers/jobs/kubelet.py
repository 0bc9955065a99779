"""Stands in for all kubelets: a bound pod becomes ready, and a deleted pod fails as it does after SIGTERM."""

import itertools
import re
import time

from kit import api
from kit.pods import expand

# The latest state of every pod, by UID.
pods = {}
addresses = (f"10.244.{number // 250}.{number % 250 + 1}" for number in itertools.count())


def run(is_starting=lambda _: False):
    """A pod stays pending while `is_starting` is true for it."""
    for event in api.watch("v1", "Pod"):
        pod = event["object"]
        if event["type"] == "DELETED":
            pods.pop(pod["metadata"]["uid"], None)
            continue

        pods[pod["metadata"]["uid"]] = pod
        if "nodeName" in pod["spec"] and not is_starting(pod):
            advance(pod)


def advance(pod):
    metadata, phase = pod["metadata"], pod["status"]["phase"]
    if "deletionTimestamp" not in metadata:
        if phase == "Pending":
            address = next(addresses)
            report(pod, "Running", {"running": {}}, podIP=address, podIPs=[{"ip": address}])
    elif phase in ("Pending", "Running"):
        end(pod, 143)
    elif metadata["deletionGracePeriodSeconds"]:
        options = {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}}
        api.call("DELETE", api.url(pod), options, codes=(200, 202, 404, 409))


def end(pod, code):
    # The Job controller delays a replacement by up to ten minutes after this time.
    finished = time.strftime("%FT%TZ", time.gmtime(time.time() - 600))
    report(pod, "Failed" if code else "Succeeded", {"terminated": {"exitCode": code, "finishedAt": finished}})


def report(pod, phase, state, **more):
    """A strategic merge keeps the condition `DisruptionTarget`."""
    is_ready = phase == "Running"
    common = {"imageID": "", "ready": is_ready, "restartCount": 0, "state": {"running": None} | state}
    containers = [{"name": each["name"], "image": each["image"], **common} for each in pod["spec"]["containers"]]
    conditions = [{"type": "Ready", "status": str(is_ready)}]
    status = {"phase": phase, "conditions": conditions, "containerStatuses": containers, **more}

    # The UID makes the request fail if another pod has taken the name.
    change = {"metadata": {"uid": pod["metadata"]["uid"]}, "status": status}
    content = "application/strategic-merge-patch+json"
    api.call("PATCH", f"{api.url(pod)}/status", change, content, codes=(200, 404, 409, 422))


def environment(pod):
    """The variables of the first container. `$(NAME)` expands only if NAME is defined earlier in the list."""
    variables = {}
    for entry in pod["spec"]["containers"][0]["env"]:
        field = entry.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath", "")
        if source := re.fullmatch(r"metadata\.(\w+)\['(.*)'\]", field):
            value = pod["metadata"][source[1]].get(source[2], "")
        else:
            value = expand(entry.get("value", ""), variables)
        variables[entry["name"]] = value
    return variables
