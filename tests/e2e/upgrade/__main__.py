"""Installs the bundle of an earlier release, and then follows docs/upgrading.md with the current binary."""

import csv
import functools
import shutil
import time
from pathlib import Path
from typing import NamedTuple

import lab
import simulation

from kit import api, bundle
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import REPOSITORY, aic, main, replace_program, sh
from kit.threads import background

VERSIONS = ["0.7.0", "0.11.0"]
PROJECTS = ["training", "chat"]

JOB_SETS = "/apis/jobset.x-k8s.io/v1alpha2/jobsets"


class Binding(NamedTuple):
    claim_uid: str
    volume: str
    volume_uid: str


def run_operators() -> None:
    """The operators report success, and each JobSet waits in its queue."""
    while True:
        simulation.report_states()
        for job in simulation.listed(JOB_SETS):
            api.merge(job, {"spec": {"suspend": True}})
        time.sleep(1)


def install(version: str, project: str) -> None:
    shutil.copytree(REPOSITORY / "tests/released" / version / project, ".", dirs_exist_ok=True)
    sh("tar", "-xf", REPOSITORY / f"tests/data/bundles-{version}.tar.xz", "--strip-components=1", f"{project}/build")

    for program in ("ansible", "ansible-playbook"):
        replace_program(program, shutil.which("true"))
    simulation.STATES[simulation.NIC_POLICY.rpartition("/")[0]] = "ready"

    lab.start()
    background(run_operators)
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


def test(version: str, project: str) -> None:
    install(version, project)
    upgrade()


def test_topolvm() -> None:
    """A user has a PVC and a pod with scratch space in the class `scratch`."""
    install("0.11.0", "atlas")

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
    upgrade()
    assert policies() == ["Retain", "Delete"], policies()


def create_secrets() -> None:
    """Runs the commands that the bundle gives its user for the Secrets of workloads."""
    Path("FILE").write_text("unused")
    with open("build/install/needs.tsv") as table:
        for need in csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE):
            if need["command"].startswith("kubectl create secret generic") and "deployment" in need["users"]:
                sh("sh", "-c", need["command"])


def upgrade() -> None:
    before, old_policies = bindings(), reclaim_policies()
    assert before, "the project has no PVC"

    aic("check")
    Path("rollout.sh").write_text(bundle.upgrade("--script"))
    definitions = kubectl("get crd -o name")
    lab.offer()
    assert kubectl("get crd -o name") == definitions, "the lab created a CRD that no chart of the bundle installs"

    create_secrets()
    lab.says(lab.run("sh", "-c", "yes | sh rollout.sh"), "The rollout is complete.")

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
    assert header == "aic-lock 4 aic 0.13", header


main(
    {f"{version}-{name}": functools.partial(test, version, name) for version in VERSIONS for name in PROJECTS}
    | {"0.11.0-atlas": test_topolvm}
)
