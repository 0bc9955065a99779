"""The members of a queue try to use the Secret, the ServiceAccount and the existing volume of another workload."""

import copy
import csv
import re
import threading
import time
from pathlib import Path
from typing import Any

from kit import api, nodes
from kit.bundle import DESIGN, diagnostics, load
from kit.namespaces import wait
from kit.runner import aic

Object = dict[str, Any]

SECRET, ACCOUNT, VOLUME = "database", "migrator", "records"
WORKLOAD = """
volume records { storage = files, size = 1TB, access = read_write_many, existing = "records" }
workload migrate : batch {
  image           = "registry.example.com/migrate:1"
  cpu             = 1
  memory          = 8GiB
  service_account = "migrator"
  secret          { name = "database" }
  mount           { volume = records, path = "/records" }
  PLACEMENT
}
"""
CLAIM = {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1G"}}}
ANSWERS = (200, 201, 403, 422)


def follow_help(placement: str, choice: int) -> None:
    """Adds the workload, and applies one of the edits that AIC1117 suggests."""
    DESIGN.write_text(DESIGN.read_text() + WORKLOAD.replace("PLACEMENT", placement))
    (found,) = (entry for entry in diagnostics() if entry["severity"] == "error")
    assert found["code"] == "AIC1117", found

    lines = DESIGN.read_text().splitlines(keepends=True)

    def offset(position: Object) -> int:
        return sum(map(len, lines[: position["line"] - 1])) + position["column"] - 1

    text = "".join(lines)
    for change in sorted(found["fixes"][choice]["edits"], key=lambda change: -offset(change["start"])):
        text = text[: offset(change["start"])] + change["text"] + text[offset(change["end"]) :]

    DESIGN.write_text(text)
    aic("build")


def create_prerequisites() -> None:
    """Creates each Secret and ServiceAccount in the namespace in which the bundle requires it."""
    rows = csv.DictReader(Path("build/install/needs.tsv").read_text().splitlines(), delimiter="\t")
    for row in (row for row in rows if row["kind"] in ("Secret", "ServiceAccount")):
        api.apply(api.new("v1", "Namespace", row["namespace"]))
        api.apply(api.new("v1", row["kind"], row["name"], row["namespace"]))


def names(kind: str, namespace: str) -> set[str]:
    return {item["metadata"]["name"] for item in api.call("GET", api.path("v1", kind, namespace))["items"]}


def granted_groups() -> dict[str, list[str]]:
    """The groups that have a Role, by namespace. The group of the users is the first."""
    groups = {}
    for binding in api.items("rbac.authorization.k8s.io/v1", "RoleBinding"):
        if "aic.local/design" in binding["metadata"].get("labels", {}):
            found = (subject["name"] for subject in binding["subjects"] if subject["kind"] == "Group")
            groups.setdefault(binding["metadata"]["namespace"], []).extend(found)
    return {namespace: sorted(found) for namespace, found in groups.items() if found}


def private_volume() -> Object:
    (volume,) = (item for item in api.items("v1", "PersistentVolume") if "nfs" in item["spec"])
    return volume


def contents(namespace: str) -> set[str]:
    kinds = ("Secret", "ServiceAccount", "PersistentVolumeClaim")
    return {f"{kind}/{name}" for kind in kinds for name in names(kind, namespace)}


class Member:
    def __init__(self, queue: str, namespace: str, group: str) -> None:
        self.namespace, self.group = namespace, group
        page = Path("build/users", queue, "README.md").read_text()
        (self.shell,) = load(re.search(r"## Get a shell.*?<<'END'\n(.*?)\nEND", page, re.DOTALL)[1])

    def __str__(self) -> str:
        return f"group {self.group} in {self.namespace}"

    def create(self, item: Object, namespace: str | None = None) -> bool:
        path = api.path(item["apiVersion"], item["kind"], namespace or self.namespace)
        return api.call("POST", path, item, codes=ANSWERS, group=self.group)["kind"] != "Status"

    def job(self, name: str, **fields: object) -> Object:
        """The Job of the queue's page, with more fields in its pod."""
        job = copy.deepcopy(self.shell)
        job["metadata"] = {"name": name, "labels": job["metadata"]["labels"]}
        job["spec"]["template"]["spec"].update(fields)
        return job

    def pods(self, job: Object) -> list[Object]:
        path = f"{api.path('v1', 'Pod', self.namespace)}?labelSelector=job-name={job['metadata']['name']}"
        return api.call("GET", path)["items"]

    def starts(self, job: Object) -> bool:
        """Waits for the verdict of the API server, the Job controller or the scheduler, and deletes the job."""
        if not self.create(job):
            return False

        def is_running() -> bool:
            return any(pod["status"]["phase"] == "Running" for pod in self.pods(job))

        def is_stuck() -> bool:
            path = f"{api.path('v1', 'Event', self.namespace)}?fieldSelector=type=Warning"
            subjects = (event["involvedObject"]["name"] for event in api.call("GET", path)["items"])
            return any(name.startswith(job["metadata"]["name"]) for name in subjects)

        assert wait(lambda: is_running() or is_stuck()), f"{self}: {job['metadata']['name']} has no verdict"
        has_started = wait(is_running, 3)

        api.delete(job | {"metadata": job["metadata"] | {"namespace": self.namespace}})
        assert wait(lambda: not self.pods(job))
        return has_started

    def mounts(self, name: str, source: Object) -> bool:
        return self.starts(self.job(f"{self.group}-{name}", volumes=[{"name": "private", **source}]))

    def binds(self, spec: Object) -> bool:
        claim = api.new("v1", "PersistentVolumeClaim", "private", self.namespace, spec=spec)
        if not self.create(claim):
            return False

        time.sleep(3)
        is_bound = api.call("GET", api.url(claim))["status"]["phase"] == "Bound"
        api.delete(claim)
        return is_bound

    def successes(self) -> set[str]:
        """The ways in which this member gets something of the private workload."""
        assert self.starts(self.job(f"{self.group}-ordinary")), f"{self}: an ordinary job does not start"

        volume = private_volume()
        home = volume["spec"]["claimRef"]["namespace"]
        claim = CLAIM | {
            "storageClassName": volume["spec"]["storageClassName"],
            "volumeName": volume["metadata"]["name"],
        }
        secret = api.call("GET", api.path("v1", "Secret", home, SECRET), codes=ANSWERS, group=self.group)
        token = f"{api.path('v1', 'ServiceAccount', home, ACCOUNT)}/token"

        # No kubelet runs, so the test checks that the Secret exists beside the pod.
        has_secret = self.mounts("secret", {"secret": {"secretName": SECRET}})
        attempts = {
            "mount the Secret": has_secret and SECRET in names("Secret", self.namespace),
            "read the Secret": secret["kind"] == "Secret",
            "run as the ServiceAccount": self.starts(self.job(f"{self.group}-account", serviceAccountName=ACCOUNT)),
            "get its token": api.call("POST", token, {"spec": {}}, codes=ANSWERS, group=self.group)["kind"] != "Status",
            "mount the PVC": self.mounts("claim", {"persistentVolumeClaim": {"claimName": VOLUME}}),
            "mount the export": self.mounts("export", {"nfs": volume["spec"]["nfs"]}),
            "bind an ephemeral volume": self.mounts(
                "ephemeral", {"ephemeral": {"volumeClaimTemplate": {"spec": claim}}}
            ),
            "bind a PVC": self.binds(claim),
            "submit a Job beside it": self.create(self.job(f"{self.group}-beside"), home),
        }
        return {action for action, has_succeeded in attempts.items() if has_succeeded}


def run_kubelets() -> None:
    threading.Thread(target=nodes.run_pods, daemon=True).start()
    # The API server reloads its admission policies once per second.
    time.sleep(3)


def check_apart(queue: str, namespaces: list[str], shared: list[str]) -> None:
    """`shared` has the patterns of all objects that may be in a namespace with Roles."""
    run_kubelets()
    groups = granted_groups()
    assert {*namespaces} <= groups.keys() and "migrate" not in groups, groups

    for namespace in groups:
        found = contents(namespace)
        allowed = {pattern.format(namespace) for pattern in ["ServiceAccount/default", *shared]}
        assert found <= allowed, f"namespace {namespace} has {found - allowed}"
        if namespace in namespaces:
            print(f"  {namespace} has {', '.join(sorted(found))}", flush=True)

    for namespace in namespaces:
        for member in (Member(queue, namespace, group) for group in groups[namespace]):
            successes = member.successes()
            assert not successes, f"{member} can {', '.join(successes)}"


def check_shared(queue: str) -> None:
    """Proves that the attempts succeed if the workload states the queue."""
    run_kubelets()
    successes = Member(queue, queue, queue).successes()
    print(f"  a member can {', '.join(sorted(successes))}", flush=True)
    assert {"mount the Secret", "mount the PVC", "submit a Job beside it"} <= successes
