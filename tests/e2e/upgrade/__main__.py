"""Installs the bundle of an earlier release, and then follows docs/upgrading.md with the current binary."""

import csv
import functools
import shutil
from pathlib import Path
from typing import NamedTuple

import driver
import gateway_api
import lab
import procedure
import prometheus
import roles
import simulation

from kit import api
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import REPOSITORY, main, replace_program, sh
from kit.threads import check_loops, repeat

JOB_SETS = "/apis/jobset.x-k8s.io/v1alpha2/jobsets"


class Project(NamedTuple):
    """A released project, and what its cluster must have before the upgrade."""

    version: str
    name: str
    queues: list[str]
    has_volumes: bool = True
    has_prometheus: bool = True


PROJECTS = [
    Project("0.7.0", "training", ["research"]),
    Project("0.7.0", "chat", []),
    Project("0.12.0", "server", []),
    Project("0.12.0", "workers", [], has_volumes=False),
    Project("0.12.0", "neighbors", ["research"], has_volumes=False, has_prometheus=False),
]

# 0.11 is the last release whose TopoLVM class deletes volumes.
ATLAS = Project("0.11.0", "atlas", ["production", "research"])


class Binding(NamedTuple):
    claim_uid: str
    volume: str
    volume_uid: str


def run_operators() -> None:
    """The operators report success, and each JobSet waits in its queue."""
    driver.follow_policy()
    simulation.report_states()
    for job in simulation.listed(JOB_SETS):
        api.merge(job, {"spec": {"suspend": True}})
    prometheus.create_claim()


def needs() -> list[dict[str, str]]:
    """The bundles of 0.7 have no such table."""
    table = Path("build/install/needs.tsv")
    lines = table.read_text().splitlines() if table.exists() else []
    return list(csv.DictReader(lines, delimiter="\t", quoting=csv.QUOTE_NONE))


def create_site_namespaces() -> None:
    """An existing cluster has the namespace of its own Prometheus."""
    for need in needs():
        if need["kind"] == "Namespace" and need["due"] == "before":
            api.apply(api.new("v1", "Namespace", need["name"]))


def add_cilium_agent() -> None:
    """A rollout restarts this DaemonSet of Cilium's chart."""
    labels = {"k8s-app": "cilium"}
    pod = {"containers": [{"name": "main", "image": "unused"}], "tolerations": [{"operator": "Exists"}]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}

    for release in lab.bundle_releases():
        if release["name"] == "cilium":
            lab.write_chart("cilium", release["version"], [api.new("apps/v1", "DaemonSet", "cilium", spec=spec)])


def report_boots() -> None:
    """A kubelet reports its boot ID. operate.sh marks a drained node with it."""
    for node in api.items("v1", "Node"):
        api.merge(node, {"status": {"nodeInfo": {"bootID": "first"}}}, "/status")


def install(project: Project) -> None:
    shutil.copytree(REPOSITORY / "tests/released" / project.version / project.name, ".", dirs_exist_ok=True)
    archive = REPOSITORY / f"tests/data/bundles-{project.version}.tar.xz"
    sh("tar", "-xf", archive, "--strip-components=1", f"{project.name}/build")

    for program in ("ansible", "ansible-playbook"):
        replace_program(program, shutil.which("true"))
    simulation.STATES[simulation.NIC_POLICY.rpartition("/")[0]] = "ready"

    lab.start()
    prometheus.extend_chart()
    add_cilium_agent()
    gateway_api.create_repository()
    create_site_namespaces()
    report_boots()
    driver.prepare_nodes()
    repeat(run_operators)
    lab.run("build/install/install.sh", "--yes")


def bindings() -> dict[str, Binding]:
    """Waits until each PVC is bound."""
    claims = functools.partial(api.items, "v1", "PersistentVolumeClaim")
    assert wait(lambda: all(claim["status"]["phase"] == "Bound" for claim in claims())), kubectl("get pvc -A")

    volumes = {volume["metadata"]["name"]: volume for volume in api.items("v1", "PersistentVolume")}
    found = {}
    for claim in claims():
        volume = volumes[claim["spec"]["volumeName"]]
        assert lab.is_intact(claim) and lab.is_intact(volume), f"{lab.key(claim)} or its volume is being deleted"
        found[lab.key(claim)] = Binding(claim["metadata"]["uid"], volume["metadata"]["name"], volume["metadata"]["uid"])
    return found


def reclaim_policies() -> dict[str, str]:
    specs = (volume["spec"] for volume in api.items("v1", "PersistentVolume"))
    return {"{namespace}/{name}".format(**spec["claimRef"]): spec["persistentVolumeReclaimPolicy"] for spec in specs}


def test(project: Project) -> None:
    install(project)
    upgrade(project)


def test_topolvm() -> None:
    """A user has a PVC and a pod with scratch space in the class `scratch`."""
    install(ATLAS)

    spec = {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "scratch",
        "resources": {"requests": {"storage": "1Gi"}},
    }
    scratch = {"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": spec}}}
    pod = {"containers": [{"name": "main", "image": "unused"}], "volumes": [scratch]}
    api.apply(api.new("v1", "PersistentVolumeClaim", "dataset", "default", spec=spec))
    api.apply(api.new("v1", "Pod", "job", "default", spec=pod))

    def policies() -> list[str | None]:
        return [reclaim_policies().get(name) for name in ("default/dataset", "default/job-scratch")]

    assert wait(lambda: policies() == ["Delete", "Delete"]), policies()
    upgrade(ATLAS)
    assert policies() == ["Retain", "Delete"], policies()


def create_secrets() -> None:
    """Runs the commands that the bundle gives its user for the Secrets of workloads."""
    Path("FILE").write_text("unused")
    for need in needs():
        if need["command"].startswith("kubectl create secret generic"):
            sh("env", "KEY=unused", "sh", "-c", need["command"])


def upgrade(project: Project) -> None:
    before, old_policies = bindings(), reclaim_policies()
    assert bool(before) == project.has_volumes, before
    access = roles.record(project.queues)
    server = prometheus.record() if project.has_prometheus else None
    if server and project.has_volumes:
        assert f"persistentvolumeclaim/{prometheus.NAMESPACE}/{prometheus.CLAIM}" in before, before

    drivers = driver.pods()
    assert drivers, "no driver pod runs"

    temporary = procedure.build()
    create_secrets()
    procedure.roll_out()
    if temporary:
        procedure.remove_lines(temporary)
        procedure.roll_out()
    assert driver.pods() == drivers, f"the upgrade has restarted a driver: {drivers} -> {driver.pods()}"

    procedure.update_versions()
    procedure.roll_out()
    updated = driver.pods()
    assert len(updated) == len(drivers) and not set(updated.values()) & set(drivers.values()), (drivers, updated)

    check_loops()
    cordoned = [node["metadata"]["name"] for node in api.items("v1", "Node") if node["spec"].get("unschedulable")]
    assert not cordoned, f"the rollout has left these nodes cordoned: {cordoned}"

    roles.assert_kept(access)
    if server:
        prometheus.assert_kept(server)

    after = bindings()
    for claim, policy in sorted(reclaim_policies().items()):
        print(f"  reclaim policy of {claim}: {old_policies.get(claim, 'no volume')} -> {policy}", flush=True)
    assert before.items() <= after.items(), f"before: {before}\nafter: {after}"

    # ready.sh excuses a Deployment whose Secret is missing.
    for item in api.items("apps/v1", "Deployment"):
        kubectl("rollout status deployment/{name} -n {namespace} --timeout=60s".format(**item["metadata"]))

    changes = lab.planned_changes(lab.install("--plan"))
    assert not changes, f"the cluster differs from the new bundle:\n{changes}"

    header = Path("cluster.lock").read_text().partition("\n")[0]
    assert header == "aic-lock 4 aic 0.14", header


main(
    {f"{project.version}-{project.name}": functools.partial(test, project) for project in PROJECTS}
    | {"0.11.0-atlas": test_topolvm}
)
