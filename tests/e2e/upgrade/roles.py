"""The Roles of queues, and what they allow."""

import itertools
from collections.abc import Iterator
from typing import NamedTuple

import lab
from simulation import Object

from kit import api

RBAC = "rbac.authorization.k8s.io/v1"


class Right(NamedTuple):
    members: str
    namespace: str
    verb: str
    group: str
    resource: str


class Access(NamedTuple):
    uids: dict[str, str]
    rights: set[Right]


def of_queues(kind: str) -> list[Object]:
    def source(item: Object) -> str:
        return item["metadata"].get("annotations", {}).get("aic.local/source", "")

    return [item for item in api.items(RBAC, kind) if source(item).startswith("queue.") and lab.is_intact(item)]


def uids() -> dict[str, str]:
    return {lab.key(item): item["metadata"]["uid"] for item in of_queues("Role") + of_queues("RoleBinding")}


def granted(binding: Object) -> Iterator[Right]:
    namespace, reference = binding["metadata"]["namespace"], binding["roleRef"]
    role = api.call("GET", api.path(RBAC, reference["kind"], namespace, reference["name"]))

    groups = [subject["name"] for subject in binding["subjects"] if subject["kind"] == "Group"]
    for members, rule in itertools.product(groups, role["rules"]):
        for action in itertools.product(rule["verbs"], rule["apiGroups"], rule["resources"]):
            yield Right(members, namespace, *action)


def is_allowed(right: Right) -> bool:
    """Sends the request of `kubectl auth can-i` as a member of the group."""
    resource, _, subresource = right.resource.partition("/")
    attributes = {
        "namespace": right.namespace,
        "verb": right.verb,
        "group": right.group,
        "resource": resource,
        "subresource": subresource,
    }

    version, kind = "authorization.k8s.io/v1", "SelfSubjectAccessReview"
    review = {"apiVersion": version, "kind": kind, "spec": {"resourceAttributes": attributes}}
    return api.call("POST", api.path(version, kind), review, group=right.members)["status"]["allowed"]


def record(queues: list[str]) -> Access:
    """Each queue has a namespace and a group of its own name."""
    rights = {right for binding in of_queues("RoleBinding") for right in granted(binding)}
    assert {right.namespace for right in rights} == set(queues), f"the queues with Roles are not {queues}"
    assert all(map(is_allowed, rights)), "the old bundle's Roles have no effect"

    for queue in queues:
        submit = Right(queue, queue, "create", "batch", "jobs")
        assert submit in rights, f"the members of {queue} cannot create a Job"
        assert not is_allowed(submit._replace(members="strangers")), f"everyone can create a Job in {queue}"
    return Access(uids(), rights)


def assert_objects_kept(before: Access) -> None:
    lost = sorted(name for name, _ in before.uids.items() - uids().items())
    assert not lost, f"deleted or replaced: {lost}"


def assert_rights_kept(before: Access) -> None:
    lost = sorted(right for right in before.rights if not is_allowed(right))
    assert not lost, f"members have lost {len(lost)} rights:\n" + "\n".join(map(str, lost))


def assert_kept(before: Access) -> None:
    assert_objects_kept(before)
    assert_rights_kept(before)
    print(f"  kept: {len(before.uids)} Roles and RoleBindings, with {len(before.rights)} rights", flush=True)
