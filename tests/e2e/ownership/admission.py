"""The cluster's own settings refuse our pods, or lack something that they need."""

import time

import designs
import lab
from lab import install, says

from kit import api
from kit.bundle import build_design
from kit.runner import sh

ADMISSION = "admissionregistration.k8s.io/v1"


def site_policy(group="", resource="pods"):
    rules = [{"apiGroups": [group], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": [resource]}]
    validations = [{"expression": "'cost-center' in object.metadata.labels", "message": "a pod needs a cost center"}]
    spec = {"matchConstraints": {"resourceRules": rules}, "validations": validations}
    return [
        api.new(ADMISSION, "ValidatingAdmissionPolicy", "site", spec=spec),
        api.new(
            ADMISSION,
            "ValidatingAdmissionPolicyBinding",
            "site",
            spec={"policyName": "site", "validationActions": ["Deny"]},
        ),
    ]


def set_level(level):
    api.merge(
        api.new("v1", "Namespace", "team"), {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": level}}}
    )


def assert_refused(reason):
    # Admission reads its settings from caches.
    time.sleep(2)
    says(install(code=1), "Nothing was changed", reason)
    assert not api.items("batch/v1", "Job")
    assert not api.items("networking.k8s.io/v1", "NetworkPolicy")


def test_refusals(is_tenant):
    build_design(designs.design(designs.JOB, designs.TENANT, settings="distribution = k3s"))
    lab.start()
    api.apply(api.new("v1", "Namespace", "team"))
    if is_tenant:
        lab.become_tenant("team", [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}])

    api.delete(lab.HANDLER)
    assert_refused("nvidia")
    api.apply(lab.HANDLER)

    limits = api.new(
        "v1", "LimitRange", "site", "team", spec={"limits": [{"type": "Container", "max": {"memory": "1Gi"}}]}
    )
    api.apply(limits)
    assert_refused("maximum memory usage per Container")
    api.delete(limits)

    set_level("restricted")
    assert_refused('violates PodSecurity "restricted')
    set_level("baseline")

    for item in site_policy():
        api.apply(item)
    assert_refused("a pod needs a cost center")
    says(install("--plan", "--skip", "pods"), "Skipped")
    for item in site_policy():
        api.delete(item)

    time.sleep(2)
    lab.run("build/install/install.sh", "--yes")
    assert [pod["spec"].get("nodeName") for pod in api.items("v1", "Pod")] in (["a-0"], ["a-1"])


def test_recreated():
    """A rollout must not delete a job whose replacement the cluster refuses."""
    build_design(designs.design(designs.JOB))
    lab.start()
    install()

    def images():
        return [job["spec"]["template"]["spec"]["containers"][0]["image"] for job in api.items("batch/v1", "Job")]

    policy = site_policy("batch", "jobs")
    for item in policy:
        api.apply(item)
    time.sleep(2)
    says(
        lab.roll_out(designs.design(designs.JOB.replace("job:1", "job:2")), code=1), "The cluster refuses Job team/run"
    )
    assert images() == ["example.com/job:1"]

    for item in policy:
        api.delete(item)
    time.sleep(2)
    lab.run("sh", "rollout.sh", "--yes")
    assert images() == ["example.com/job:2"]


def test_zones():
    """The scheduler would put all replicas on the nodes that have the label."""
    zone = "topology.kubernetes.io/zone"
    spread = "pool = gpus, replicas = 2, place { spread = zone }"
    service = designs.SERVICE.replace("cpu ", f"{spread}, cpu ")
    design = designs.design(service).replace("gpus = 2,", 'gpus = 2, zone = "z{index}",')
    build_design(design)
    lab.start()
    # A node outside the pool needs no label.
    api.apply(api.new("v1", "Node", "other"))

    sh("kubectl", "label", "nodes", "--all", f"{zone}-")
    says(install(code=1), "No node has the labels and devices")

    sh("kubectl", "label", "node", "a-0", f"{zone}=z0")
    says(install(code=1), f"These nodes lack the label {zone}: a-1.", "every node of the pool")

    sh("kubectl", "label", "node", "a-1", f"{zone}=z1")
    install()


def test_needs():
    build_design(designs.design(designs.JOB, designs.TENANT))
    lab.start()
    says(install(code=1), "Namespace team does not exist")
    api.apply(api.new("v1", "Namespace", "team"))

    sh("kubectl", "label", "nodes", "--all", "--overwrite", "example.com/team=b")
    says(install(code=1), "No node has the labels and devices")

    status = api.new("v1", "ConfigMap", "cluster-autoscaler-status", "kube-system")
    api.apply(status)
    says(install("--plan"), "the cluster has an autoscaler")

    lab.become_tenant("team", [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]}])
    says(install(code=1), "You may not create jobs.batch in namespace team")
