"""Compares the admission policy with Pod Security admission, and submits the examples' pods to it."""

import functools
import os
import re
from pathlib import Path

import lab
import members
from members import merged

from kit import api, control_plane, nodes
from kit.bundle import build, examples, objects
from kit.kubernetes import templates
from kit.namespaces import wait
from kit.runner import EXAMPLES

CONTAINER = {
    "name": "main",
    "image": "unused",
    "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
}
SPEC = {
    "containers": [CONTAINER],
    "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}},
}

PROFILES = [{"type": "Unconfined"}, {"type": "RuntimeDefault"}, {"type": "Localhost", "localhostProfile": "a"}]
SHARED_CONTEXTS = [
    *({field: profile} for field in ("appArmorProfile", "seccompProfile") for profile in PROFILES),
    *({"seLinuxOptions": {field: "other"}} for field in ("type", "user", "role", "level")),
    {"seLinuxOptions": {"type": "container_t"}},
    *({"runAsNonRoot": value} for value in (False, None)),
    *({"runAsUser": user} for user in (0, 1000)),
    {"seccompProfile": None},
    None,
]
CONTAINER_CONTEXTS = [
    *SHARED_CONTEXTS,
    {"privileged": True, "allowPrivilegeEscalation": None},
    *({"allowPrivilegeEscalation": value} for value in (True, None)),
    *({"capabilities": {"add": [name]}} for name in ("ALL", "NET_RAW", "CHOWN", "NET_BIND_SERVICE", "IPC_LOCK")),
    *({"capabilities": {"drop": names}} for names in (None, ["CHOWN"])),
    {"procMount": "Unmasked"},
]

HANDLERS = [{action: {"port": 80, "host": host}} for action in ("httpGet", "tcpSocket") for host in ("", "a.test")]
# An ephemeral container cannot have these fields.
CONTAINER_FIELDS = [
    *({"ports": [{"containerPort": 80, "hostPort": port}]} for port in (0, 80)),
    *({f"{probe}Probe": handler} for probe in ("liveness", "readiness", "startup") for handler in HANDLERS),
    *({"lifecycle": {hook: handler}} for hook in ("postStart", "preStop") for handler in HANDLERS),
]

VOLUMES = {
    "hostPath": {"path": "/"},
    "nfs": {"server": "nas.test", "path": "/"},
    "fc": {"wwids": ["a"]},
    "csi": {"driver": "a.test"},
    "emptyDir": {},
    "downwardAPI": {},
    "projected": {},
    "configMap": {"name": "a"},
    "secret": {"secretName": "a"},
    "persistentVolumeClaim": {"claimName": "a"},
}
POD_FIELDS = [
    *({field: True} for field in ("hostNetwork", "hostPID", "hostIPC")),
    {"hostNetwork": True, "securityContext": {"windowsOptions": {"hostProcess": True}}},
    *({"securityContext": context} for context in SHARED_CONTEXTS),
    *(
        {"securityContext": {"sysctls": [{"name": name, "value": "1"}]}}
        for name in ("kernel.msgmax", "net.ipv4.tcp_syncookies")
    ),
    *({"volumes": [{"name": "a", kind: source}]} for kind, source in VOLUMES.items()),
]


def pod_changes():
    yield from ({"spec": fields} for fields in POD_FIELDS)

    for profile in ("unconfined", "runtime/default", "localhost/a"):
        yield {"metadata": {"annotations": {"container.apparmor.security.beta.kubernetes.io/main": profile}}}

    for fields in [*CONTAINER_FIELDS, *({"securityContext": context} for context in CONTAINER_CONTEXTS)]:
        # An unmasked /proc is valid only in a user namespace.
        spec = {"hostUsers": "procMount" not in str(fields)}
        sidecar = merged(CONTAINER, {**fields, "name": "init", "restartPolicy": "Always"})
        yield {"spec": {**spec, "containers": fields}}
        yield {"spec": {**spec, "initContainers": [sidecar]}}


def refusals(namespace):
    """The answer to each change of a pod that meets the level `restricted`."""
    pod = api.new("v1", "Pod", "sample", namespace, spec=SPEC)
    assert wait(lambda: not members.dry_run(pod), 10), members.dry_run(pod)
    found = {str(change): members.dry_run(merged(pod, change)) for change in pod_changes()}

    api.apply(merged(pod, {"spec": {"hostUsers": False}}))
    for context in CONTAINER_CONTEXTS:
        change = {"spec": {"ephemeralContainers": [merged(CONTAINER, {"name": "debug", "securityContext": context})]}}
        found[str(change)] = members.refusal("PATCH", f"{api.url(pod)}/ephemeralcontainers?dryRun=All", change)
    return found


def enforce():
    lab.reset()
    lab.apply("namespaces")
    members.await_policies()


def compare(level):
    """The queue `idle` declares no pods, so its only exception is IPC_LOCK."""
    setting = f'"1.36", login {{}}, security {{ pod_security = {level} }}'
    edits = [('"1.36"', setting), ("nodes   = 4", "nodes = 4, queue = research, user = 1000")]
    build("training", edits, "queue idle { pool = gpus, gpus = 0 }")
    api.apply(merged(api.new("v1", "Namespace", level), members.label("pod-security.kubernetes.io/enforce", level)))
    enforce()

    reference, ours = refusals(level), refusals("idle")
    for change, reason in reference.items():
        assert not reason or "violates PodSecurity" in reason, (change, reason)
        is_foreign_volume = any(f"'{kind}'" in change for kind in ("nfs", "fc", "csi"))
        if is_foreign_volume or reason and "IPC_LOCK" not in change:
            assert members.POLICY in ours[change], (change, reason, ours[change])
        else:
            assert not ours[change], (change, ours[change])
    print(f"  {level} refuses {sum(map(bool, reference.values()))} of {len(reference)} pods")


def claimed_volumes(workload):
    """The volumes that the StatefulSet controller adds to a pod."""
    spec = workload["spec"].get("leaderWorkerTemplate", workload["spec"])
    names = (claim["metadata"]["name"] for claim in spec.get("volumeClaimTemplates", []))
    return [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in names]


def admit_bundle():
    """Submits each workload as an administrator and as a member of its queue, and then its pods."""
    guarded = {
        item["metadata"]["name"]
        for item in lab.objects("namespaces")
        if item["kind"] == "Namespace" and "aic-tenants" in item["metadata"]["labels"].values()
    }
    bundle = [item for item in objects("build/kubernetes") + objects("build/users") if "metadata" in item]
    inside = [item for item in bundle if item["metadata"].get("namespace") in guarded]
    workloads = [item for item in inside if any(templates(item)) or item["kind"] == "TrainJob"]
    control_plane.define_kinds(workloads)

    enforce()
    for item in (item for item in bundle if item["kind"] in ("RuntimeClass", "PriorityClass")):
        api.delete(item)
        assert wait(lambda item=item: api.apply(item, codes=(201, 403))["kind"] != "Status", 5), item
    for item in (item for item in inside if item["kind"] in ("ServiceAccount", "Role", "RoleBinding")):
        api.apply(item)

    for workload in map(nodes.substitute, workloads):
        assert not (reason := members.dry_run(workload)), reason
        namespace = workload["metadata"]["namespace"]
        queue = workload["metadata"].get("labels", {}).get(members.QUEUE, namespace)
        # `aic check` skips an object that has the name of a declared one.
        reason = members.dry_run(members.named(workload, "own"), queue)
        assert not reason or "cannot create resource" in reason, reason

        for template in templates(workload):
            pod = merged(template, api.new("v1", "Pod", "sample", namespace))
            pod["spec"].setdefault("volumes", []).extend(claimed_volumes(workload))
            assert wait(lambda pod=pod: not members.dry_run(pod), 5), members.dry_run(pod)
    return len(workloads)


def generated_pods():
    home = Path.cwd()
    for name in examples():
        (home / name).mkdir()
        os.chdir(home / name)
        text = (EXAMPLES / name / "cluster.aic").read_text()
        build(name, [(setting, "") for setting in re.findall(r"gitops *= flux", text)])

        if Path("build/kubernetes/namespaces/admission.policy.yaml").exists():
            print(f"  {name}: {admit_bundle()} workloads admitted", flush=True)


TESTS = {level: functools.partial(compare, level) for level in ("baseline", "restricted")}
TESTS["generated-pods"] = generated_pods
