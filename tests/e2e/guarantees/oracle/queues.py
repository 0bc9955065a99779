"""Follows a member's Job through the admission policies and the quotas.

This module finds a policy's rules by their text. The controller lab runs them on an API server.
"""

import json
import re
from collections.abc import Iterator

import yaml

from kit.kubernetes import selects
from oracle.bundle import Bundle, get

GPU = "nvidia.com/gpu"
TIME_LIMIT = "kueue.x-k8s.io/max-exec-time-seconds"


def expressions(bundle: Bundle, namespace: str) -> str:
    """The CEL of all policies that can deny a request in the namespace."""
    labels, found = bundle.namespace_labels(namespace), []
    for binding in (item["spec"] for item in bundle.all("ValidatingAdmissionPolicyBinding")):
        policy = bundle.named("ValidatingAdmissionPolicy", binding["policyName"])["spec"]
        scopes = [policy["matchConstraints"], binding.get("matchResources", {})]
        applies = all(selects(scope.get("namespaceSelector", {}), labels) for scope in scopes)

        if applies and "Deny" in binding["validationActions"]:
            found += policy.get("variables", []) + policy["validations"]
    return "\n".join(entry["expression"] for entry in found)


def allowed_values(rules: str, namespace: str) -> dict[str, list[str]]:
    tables = re.findall(r"request\.namespace in (\[.*?\]) \?\s*(\{.*?\}) :", rules, re.DOTALL)
    return next((json.loads(table) for names, table in tables if namespace in json.loads(names)), {})


def is_managed_by_kueue(bundle: Bundle, namespace: str) -> bool:
    """An existing Kueue is assumed to manage the namespace, as its default configuration does."""
    text = get(bundle.values, "kueue", "managerConfig", "controllerManagerConfigYaml", default="{}")
    return selects(yaml.safe_load(text).get("managedJobsNamespaceSelector", {}), bundle.namespace_labels(namespace))


def kueue_limit(bundle: Bundle, namespace: str) -> int | None:
    """Source: kubernetes-sigs/kueue 0.19.2, pkg/controller/jobframework/defaults.go."""
    rules = expressions(bundle, namespace)
    refuses_unqueued_gpus = "g.name.startsWith('kueue.x-k8s.io/')" in rules and GPU in rules

    queue = bundle.named("LocalQueue", namespace if refuses_unqueued_gpus else "default", namespace)
    if not queue or not is_managed_by_kueue(bundle, namespace):
        return None

    groups = bundle.named("ClusterQueue", queue["spec"]["clusterQueue"])["spec"]["resourceGroups"]
    quotas = [quota for group in groups for flavor in group["flavors"] for quota in flavor["resources"]]
    return sum(int(quota["nominalQuota"]) for quota in quotas if quota["name"] == GPU)


def scheduler_limit(bundle: Bundle, queue: str) -> int | None:
    """Volcano and KAI count only their own pods, so a policy must refuse GPU pods of other schedulers."""
    if not re.search("scheduler == '(volcano|kai-scheduler)'", expressions(bundle, queue)):
        return None

    spec = bundle.named("Queue", queue)["spec"]
    return int(get(spec, "capability", GPU) or get(spec, "resources", "gpu", "limit"))


def enforces_quota(bundle: Bundle, queue: str, gpus: int) -> Iterator[str]:
    limits = [get(quota, "spec", "hard", f"requests.{GPU}") for quota in bundle.all("ResourceQuota", queue)]
    limits += [kueue_limit(bundle, queue), scheduler_limit(bundle, queue)]

    limit = min((int(limit) for limit in limits if limit is not None), default="all")
    if limit != gpus:
        yield f"a Job without a queue label can use {limit} GPUs"


def refuses_privileges(bundle: Bundle, queue: str) -> Iterator[str]:
    if bundle.namespace_labels(queue).get("pod-security.kubernetes.io/enforce") in ("baseline", "restricted"):
        return

    rules, field = expressions(bundle, queue), "securityContext.privileged"
    if field not in rules or field in allowed_values(rules, queue):
        yield "a member can start a privileged pod"


def admits_only(bundle: Bundle, queue: str, group: str) -> Iterator[str]:
    """The bundle's own API server has no identity provider here. Another one can send any group."""
    if bundle.has_control_plane:
        return

    subjects = [subject for binding in bundle.all("RoleBinding", queue) for subject in binding["subjects"]]
    if others := {subject["name"] for subject in subjects if subject["kind"] == "Group"} - {group}:
        yield f"the identity provider's groups {sorted(others)} also get access"


def limits_time(bundle: Bundle, queue: str, limit: int) -> Iterator[str]:
    if not bundle.all("LocalQueue", queue) or not is_managed_by_kueue(bundle, queue):
        yield "Kueue does not manage the namespace"
    if get(bundle.workload(f"{queue}-job"), "metadata", "labels", TIME_LIMIT) != str(limit):
        yield "the declared job has no time limit"

    rules = expressions(bundle, queue)
    if TIME_LIMIT not in rules or allowed_values(rules, queue).get("timeLimitSeconds") != [str(limit)]:
        yield "a member can submit a job without the limit"
