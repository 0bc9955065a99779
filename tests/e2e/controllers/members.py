"""Acts as a member of a queue, and observes the queue's pods."""

import copy
import time
from pathlib import Path

import lab
import predictions

from kit import api
from kit.bundle import load
from kit.namespaces import wait

QUEUE = "kueue.x-k8s.io/queue-name"
PRIORITY = "kueue.x-k8s.io/priority-class"
TIME_LIMIT = "kueue.x-k8s.io/max-exec-time-seconds"
POLICY = "ValidatingAdmissionPolicy 'aic-tenants'"


def refusal(method, path, body=None, group=None):
    """Returns why the API server refuses a request, or an empty string."""
    content = "application/merge-patch+json" if method == "PATCH" else "application/json"
    answer = api.call(method, path, body, content, codes=(200, 201, 202, 400, 403, 422), group=group)
    reason = answer["message"] if answer.get("status") == "Failure" else ""

    # A broken expression also refuses the request.
    assert "resulted in error" not in reason and "compilation" not in reason, reason
    return reason


def collection(item):
    return api.path(item["apiVersion"], item["kind"], item["metadata"]["namespace"])


def dry_run(item, group=None):
    reason = refusal("POST", f"{collection(item)}?dryRun=All", item, group)
    if group:
        predictions.note(item, reason)
    return reason


def submit(job, group=None):
    """By default, the group has the name of the job's namespace."""
    created = api.call("POST", collection(job), job, group=group or job["metadata"]["namespace"])
    predictions.note(job, "")
    return created


def cancel(job, group=None):
    options = {"propagationPolicy": "Background"}
    api.call("DELETE", api.url(job), options, group=group or job["metadata"]["namespace"])


def await_policies():
    """The API server reloads its policies once per second."""
    time.sleep(3)


def merged(base, change):
    """Applies a merge patch to a copy. A mapping for a list changes the list's first item."""
    if not isinstance(change, dict):
        return copy.deepcopy(change)
    if isinstance(base, list):
        return [merged(base[0], change), *base[1:]]

    result = copy.deepcopy(base or {})
    result.update({key: merged(result.get(key), value) for key, value in change.items()})
    return {key: value for key, value in result.items() if value is not None}


def named(item, name):
    return merged(item, {"metadata": {"name": name}})


def label(key, value):
    return {"metadata": {"labels": {key: value}}}


def in_pod(**fields):
    return {"spec": {"template": {"spec": fields}}}


def template(queue, name=None):
    return load(Path(f"build/users/{queue}/{name or f'notebook-{queue}'}.yaml").read_text())[-1]


def running(namespace=None):
    """The namespace of each running pod, by UID."""
    pods = api.call("GET", api.path("v1", "Pod", namespace))["items"]
    found = (pod["metadata"] for pod in pods if pod["status"]["phase"] == "Running")
    return {pod["uid"]: pod["namespace"] for pod in found if "deletionTimestamp" not in pod}


def start(*jobs):
    created = [submit(job) for job in jobs]
    assert wait(lambda: {job["metadata"]["namespace"] for job in jobs} <= {*running().values()}, 30)
    return created


def enqueue(job):
    """Submits a job, and requires that Kueue keeps it waiting for quota."""
    uid = submit(job)["metadata"]["uid"]
    path = f"{api.path(lab.KUEUE, 'Workload')}?labelSelector=kueue.x-k8s.io/job-uid={uid}"

    def verdict():
        return next((api.condition(item, "QuotaReserved") for item in api.call("GET", path)["items"]), None)

    assert wait(verdict) and verdict()["status"] == "False" and "quota" in verdict()["message"], verdict()
