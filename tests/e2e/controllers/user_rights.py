"""Tests the Secrets, volumes, defaults and kinds of jobs that the users of a queue get."""

import functools
from pathlib import Path

import lab
import members
import yaml
from members import QUEUE, TIME_LIMIT, in_pod, label, merged, named, running
from security_model import CLAIM, LOGIN, as_jobset, volume

from kit import api, control_plane, nodes
from kit.bundle import build, load
from kit.kubernetes import templates
from kit.namespaces import wait
from kit.runner import aic

CONTAINER = {"name": "main", "image": "registry.example.com/own:1"}
EXPORT = {"server": "nas.test", "path": "/sets"}
DECLARED = """
workload sets : manifest { file = "sets.yaml", queue = s01 }
workload tuning : batch {
  queue = s01, image = "a:1", gpus = 1, cpu = 1, memory = 4GiB
  secret { name = "user-declared" }
}
"""
LIMITS = "time_limit = 8h, resources { cpu = 800, memory = 4TiB }"


def own_job(queue: str) -> dict:
    """A Job without a time limit or resources."""
    pod = in_pod(restartPolicy="Never", containers=[CONTAINER])
    return merged(api.new("batch/v1", "Job", "own", queue, **pod), label(QUEUE, queue))


def secret(name: str, queue: str) -> dict:
    return api.new("v1", "Secret", name, queue, stringData={"token": "a"})


def token_secret(queue: str) -> dict:
    account = {"annotations": {"kubernetes.io/service-account.name": "default"}}
    fields = {"metadata": account, "type": "kubernetes.io/service-account-token"}
    return merged(api.new("v1", "Secret", "user-account", queue), fields)


def check_secrets() -> None:
    def create(item: dict) -> str:
        return members.refusal("POST", members.collection(item), item, "s01")

    own, declared = secret("user-own", "s01"), secret("user-declared", "s01")
    for item in (own, declared):
        api.delete(item)

    assert not (reason := create(own)), reason
    for item in (declared, secret("other", "s01"), token_secret("s01")):
        assert "aic-user-secrets" in create(item), item
    assert "cannot create" in create(secret("user-own", "s02"))

    api.apply(declared)
    for item in (own, declared):
        for method, body in (("GET", None), ("PUT", item), ("PATCH", item), ("DELETE", None)):
            assert "cannot" in members.refusal(method, api.url(item), body, "s01"), method
    for method in ("GET", "DELETE"):
        assert "cannot" in members.refusal(method, members.collection(own), None, "s01"), method

    token = api.path("v1", "ServiceAccount", "s01", "default") + "/token"
    assert "cannot create" in members.refusal("POST", token, {"spec": {}}, "s01")

    # The queue's administrators can still choose any name.
    path = f"{members.collection(own)}?dryRun=All"
    assert not (reason := members.refusal("POST", path, secret("a", "s01"), "s01-admins")), reason


def mounting(queue: str, *, source: bool, mount: bool) -> dict:
    """The flags make the volume and its mount read-only."""
    mounts = [{"name": "extra", "mountPath": "/sets", "readOnly": mount}]
    job = merged(own_job(queue), volume(nfs={**EXPORT, "readOnly": source}))
    return merged(job, in_pod(containers={"volumeMounts": mounts}))


def check_read_only_export() -> None:
    for convert in (dict, as_jobset):
        for source, mount in ((True, False), (False, True)):
            job = mounting("s01", source=source, mount=mount)
            assert not (reason := members.dry_run(convert(job), "s01")), reason

        writer = {**CONTAINER, "name": "init"}
        writer["volumeMounts"] = [{"name": "extra", "mountPath": "/sets"}]
        for job in (
            mounting("s01", source=False, mount=False),
            merged(mounting("s01", source=False, mount=True), in_pod(initContainers=[writer])),
            mounting("s02", source=True, mount=True),
        ):
            queue = job["metadata"]["namespace"]
            assert "remove the volume" in members.dry_run(convert(job), queue), job


def claiming(name: str, size: str) -> dict:
    claim = merged(CLAIM, {"spec": {"resources": {"requests": {"storage": size}}}})
    mounts = in_pod(containers={"volumeMounts": [{"name": "space", "mountPath": "/space"}]})
    jobset = as_jobset(named(merged(own_job("s03"), mounts), name))
    policy = {"templates": [named(claim, "space")]}
    return merged(jobset, {"spec": {"volumeClaimPolicies": [policy]}})


def check_claim_quota() -> None:
    """The student has one declared PVC of 500 GB, so the quota leaves one more."""
    log = Path("/var/tmp/jobset.log")
    earlier = len(log.read_text())

    def is_created(name: str, size: str) -> bool:
        def exists() -> bool:
            path = api.path("v1", "PersistentVolumeClaim", "s03", f"space-{name}")
            return api.call("GET", path, codes=(200, 404))["kind"] != "Status"

        def is_refused() -> bool:
            lines = log.read_text()[earlier:].splitlines()
            return any(f"space-{name}" in line and "exceeded quota" in line for line in lines)

        members.submit(claiming(name, size))
        assert wait(lambda: exists() or is_refused()), name
        return exists()

    assert not is_created("large", "50Ti")
    assert is_created("small", "1Gi")
    assert not is_created("third", "1Gi")


def check_all_reasons() -> None:
    pod = in_pod(hostNetwork=True, nodeName="head", priorityClassName="aic-service")
    job = merged(merged(own_job("s02"), pod), volume(nfs=EXPORT))
    job = merged(job, label(TIME_LIMIT, "99999"))

    reason = members.dry_run(job, "s02")
    for word in ("hostNetwork", "nodeName", "priorityClassName", "the volume", TIME_LIMIT):
        assert word in reason, (word, reason)


def stored(job: dict, group: str | None) -> tuple[str | None, list[dict]]:
    """The time limit, and the limits of each container, after admission."""
    if group:
        assert not (reason := members.dry_run(job, group)), reason
    answer = api.call("POST", f"{members.collection(job)}?dryRun=All", job, group=group)

    specs = [template["spec"] for template in templates(answer)]
    containers = [c for spec in specs for c in spec["containers"] + spec.get("initContainers", [])]
    limits = [container.get("resources", {}).get("limits", {}) for container in containers]
    return answer["metadata"]["labels"].get(TIME_LIMIT), limits


def check_defaults() -> None:
    def sized(**resources: dict) -> dict:
        return merged(own_job("s02"), in_pod(containers={"resources": resources}))

    default = {"memory": "4Gi"}
    with_init = merged(own_job("s02"), in_pod(initContainers=[{**CONTAINER, "name": "init"}]))
    complete = merged(sized(limits={"memory": "1Gi"}), label(TIME_LIMIT, "60"))

    for job, group, expected in (
        (own_job("s02"), "s02", ("28800", [default])),
        (with_init, "s02", ("28800", [default, default])),
        (sized(requests={"cpu": "1", "memory": "9Gi"}), "s02", ("28800", [{"memory": "9Gi"}])),
        (sized(limits={"cpu": "1"}), "s02", ("28800", [{"cpu": "1", **default}])),
        # The policy admits the remaining jobs as they are.
        (complete, "s02", ("60", [{"memory": "1Gi"}])),
        (own_job("class"), "class", (None, [{}])),
        (own_job("s02"), None, (None, [{}])),
    ):
        for convert in (dict, as_jobset):
            assert (found := stored(convert(job), group)) == expected, (job, group, found)


def check_defaulted_time_limit() -> None:
    """Kueue reads the label that the policy has supplied."""
    members.start(own_job("s04"))
    (workload,) = api.call("GET", api.path(lab.KUEUE, "Workload", "s04"))["items"]
    assert workload["spec"]["maximumExecutionTimeSeconds"] == 28800, workload["spec"]


def install_university() -> None:
    reader = named(mounting("s01", source=True, mount=False), "sets")
    reader = merged(reader, in_pod(containers={"resources": {"limits": {"memory": "1Gi"}}}))
    Path("sets.yaml").write_text(yaml.safe_dump(reader))

    build("university", extra=DECLARED)
    lab.install()
    members.await_policies()


def rights() -> None:
    install_university()
    check_secrets()
    check_read_only_export()
    check_all_reasons()
    check_defaults()
    check_claim_quota()
    check_defaulted_time_limit()


def training(form: str) -> str:
    return f"""
workload "{form}-run" : training {{
  form = {form}, queue = research, replicas = 0, nodes = 2, cpu = 16, memory = 64GiB
  image = "a:1", command = ["python", "train.py"], files = ["train.py"]
}}"""


def printed(workload: str) -> list[dict]:
    return [nodes.substitute(item) for item in load(aic("job", workload))]


def submit_printed(workload: str) -> None:
    objects = printed(workload)
    for item in objects:
        # Kueue's webhook must see a TrainingRuntime before its TrainJob.
        wait(lambda item=item: not members.dry_run(item, "research"), 10)
        members.submit(item)

    def admitted() -> int:
        return sum(map(lab.admitted_pods, api.items(lab.KUEUE, "Workload")))

    assert wait(admitted), workload
    for item in reversed(objects):
        members.cancel(item)
    assert wait(lambda: not running("research")), workload
    for item in api.items(lab.KUEUE, "Workload"):
        api.delete(item)
    assert wait(lambda: not admitted()), workload


def check_defaults_of_kind(workload: str) -> None:
    """Without its time limit and memory limits, the job gets the defaults."""
    for item in printed(workload):
        for template in templates(item):
            for container in template["spec"]["containers"]:
                container.get("resources", {}).get("limits", {}).pop("memory", None)

        if any(templates(item)):
            reason = members.dry_run(merged(item, label(TIME_LIMIT, None)), "research")
            assert not reason, (workload, reason)


def job_kinds(*forms: str) -> None:
    Path("train.py").write_text("print('training')\n")
    single = 'workload single : batch { queue = research, replicas = 0, image = "a:1", gpus = 1, '
    single += "cpu = 1, memory = 4GiB }"
    edits = [LOGIN, ("gpus = 32", f"gpus = 32, {LIMITS}"), ("1200GiB", "512GiB")]
    build("training", edits, single + "".join(map(training, forms)))
    lab.install()
    members.await_policies()

    for workload in ("single", *(f"{form}-run" for form in forms)):
        check_defaults_of_kind(workload)
        submit_printed(workload)


def volcano_job() -> None:
    """Volcano does not run here, so the test ends with the API server's answer."""
    Path("train.py").write_text("print('training')\n")
    edits = [('"1.36"', '"1.36", scheduler = volcano, login {}')]
    build("training", edits, training("volcano"))
    objects = printed("volcano-run")
    control_plane.define_kinds(objects)

    lab.reset()
    for directory in ("namespaces", "runtime", "policy"):
        lab.apply(directory)
    members.await_policies()

    for item in objects:
        assert not (reason := members.dry_run(item, "research")), reason


TESTS = {
    "rights": rights,
    "job-kinds": functools.partial(job_kinds, "jobset", "trainjob", "pytorchjob", "rayjob"),
    # The operators of MPIJobs and PyTorchJobs cannot be installed together.
    "mpi-job": functools.partial(job_kinds, "mpijob"),
    "volcano-job": volcano_job,
}
