"""What the tests observe and do in the cluster, apart from pushing."""

import contextlib

import stand_ins
from delivery import eventually
from lab import ADMISSION

from kit import api
from kit.runner import sh

REFUSED = "refused by the lab"


def image(item):
    return item["spec"]["template"]["spec"]["containers"][0]["image"]


def running_pods(workload=None):
    """The UIDs of the running pods of a workload, or of all pods."""
    return {pod["metadata"]["uid"] for pod in pods_of(workload)}


def pods_of(workload):
    pods = (pod for pod in api.items("v1", "Pod") if pod["status"]["phase"] == "Running")
    return [pod for pod in pods if not workload or pod["metadata"]["name"].startswith(f"{workload}-")]


def finish(delivery, job):
    """Lets the pod of a Job succeed, and waits until the Job is complete or has expired."""
    eventually(lambda: not pods_of(job) and f"{job} has not started")
    uid = delivery.live(f"Job/{job}")["metadata"]["uid"]

    def is_unfinished():
        current = delivery.live(f"Job/{job}")
        if not current or current["metadata"]["uid"] != uid or api.condition(current, "Complete"):
            return None
        for pod in pods_of(job):
            if pod["metadata"]["ownerReferences"][0]["uid"] == uid:
                stand_ins.report(pod, "Succeeded", is_ready=False)
        return f"{job} has not finished"

    eventually(is_unfinished)


def may_submit(name):
    answer = sh("kubectl", "auth", "can-i", "create", "jobs", "--namespace=team", f"--as={name}", codes=(0, 1))
    return answer.strip() == "yes"


@contextlib.contextmanager
def refusal(resource, condition):
    """Makes the API server refuse the objects for which a CEL condition is true."""
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"], "resources": [resource]}
    validation = {"expression": f"!({condition})", "message": REFUSED}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}
    api.apply(api.new(ADMISSION, "ValidatingAdmissionPolicy", "lab", spec=spec))

    spec = {"policyName": "lab", "validationActions": ["Deny"]}
    binding = api.new(ADMISSION, "ValidatingAdmissionPolicyBinding", "lab", spec=spec)
    api.apply(binding)
    yield
    api.delete(binding)
