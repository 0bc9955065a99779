"""Work that the plan must never stop."""

import json
import os
import shutil
from pathlib import Path

import designs
import lab
import releases
from collisions import settle
from hand_over import OTHER
from lab import assert_unchanged, install, says, snapshot

from kit import api, charts
from kit.bundle import DESIGN, EPHEMERAL_METRICS, build_design, edit, upgrade
from kit.namespaces import wait
from kit.runner import REPOSITORY, sh

EVERYTHING = designs.SERVICE + designs.QUEUE


def pods():
    return {item["metadata"]["uid"] for item in api.items("v1", "Pod")}


def assert_only_lasting_kinds_stay(empty):
    left = {name: item["kind"] for name, item in snapshot().items() if name not in empty}
    assert set(left.values()) <= {"CustomResourceDefinition", "APIService", *lab.CLASSES}, left


def test_empty_cluster():
    build_design(designs.design(EVERYTHING, existing=[], monitoring=True))
    lab.start()
    empty = settle()

    says(install("--plan"), "create")
    assert_unchanged(empty)

    install()
    installed = settle()
    for item in lab.bundle_objects():
        assert installed[lab.key(item)]["metadata"]["labels"]["aic.local/design"] == "lab"

    plan = install("--plan")
    assert "  create " not in plan, plan
    assert "  change " not in plan, plan
    install()
    assert_unchanged(installed)

    lab.uninstall()
    assert_only_lasting_kinds_stay(empty)


def test_interrupted():
    build_design(designs.design(EVERYTHING, existing=[], monitoring=True))
    lab.start()

    # Each run gets one release further.
    broken = [
        charts.DIRECTORY / release["chart"].rpartition("/")[2] / "templates/fail.yaml"
        for release in lab.bundle_releases()
    ]
    for path in broken:
        path.write_text('{{ fail "interrupted" }}')
    for path in broken:
        says(install(code=1), "interrupted")
        path.unlink()

    install()
    assert lab.exists("deployment", "api", "shop")


def test_manifest():
    data = {"large": "x" * 200_000, "lines": "a\n\tb\n", "number": "007", "text": 'é "\\ 日本'}
    Path("own.yaml").write_text(json.dumps(api.new("v1", "ConfigMap", "own", data=data)))
    build_design(designs.design('workload own : manifest { file = "own.yaml" }'))
    lab.start()

    # A login shell exports this variable.
    os.environ["_"] = "/bin/sh"
    install()
    install()
    assert [item["data"] for item in api.items("v1", "ConfigMap") if item["metadata"]["name"] == "own"] == [data]


def test_volcano():
    """Volcano's controller, and not the pod template, names the queue."""
    job = designs.QUEUE.replace("batch {", 'training { form = volcano, nodes = 2, command = ["torchrun", "t.py"],')
    build_design(designs.design(job).replace("kueue", "volcano"))
    lab.start()
    install()
    assert api.items("batch.volcano.sh/v1alpha1", "Job")


def test_full_quota():
    build_design(designs.design(designs.JOB, designs.TENANT))
    lab.start()
    api.apply(api.new("v1", "Namespace", "team"))
    api.apply(api.new("v1", "ResourceQuota", "site", "team", spec={"hard": {"requests.nvidia.com/gpu": "0"}}))
    assert wait(lambda: api.items("v1", "ResourceQuota")[0]["status"])

    says(install(), "The quota has no room")
    assert lab.exists("job", "run", "team")
    says(lab.run("build/install/ready.sh", "--timeout", "10"), "the quota holds it")


def test_jobs_only():
    job = designs.JOB.replace("gpus = 1", 'gpus = 1, service_account = "default"')
    patch = 'patch policies { target = "NetworkPolicy/*/*", merge = "$patch: delete" }'
    build_design(designs.design(job + patch, designs.TENANT))
    lab.start()
    api.apply(api.new("v1", "Namespace", "team"))
    lab.become_tenant("team", [{"apiGroups": ["batch"], "resources": ["jobs"], "verbs": ["create", "get", "list"]}])

    says(lab.run("build/install/install.sh", "--yes"), "Not checked")
    assert len(api.items("batch/v1", "Job")) == 1
    lab.run("build/install/install.sh", "--yes")


def test_renamed():
    build_design(designs.design(EVERYTHING, existing=[]))
    lab.start()
    install()
    settle()
    running = pods()

    lab.roll_out(designs.design(EVERYTHING, existing=[], name="campus"))
    owners = {item["metadata"].get("labels", {}).get("aic.local/design") for item in settle().values()}
    assert owners == {None, "campus"}, owners
    assert pods() == running
    install()


def test_upgrade():
    """The example `existing` as aic 0.7 has built it, and then with this release."""
    sh("tar", "-xf", REPOSITORY / "tests/data/bundles-0.7.0.tar.xz", "existing/build")
    shutil.copytree(REPOSITORY / "tests/released/0.7.0/existing", ".", dirs_exist_ok=True)
    shutil.copytree("existing/build", "build")
    edit("cluster home {", "cluster home {\n  " + designs.EXTRAS.replace("]", ", monitoring]"))
    upgrade()
    lab.start()
    api.apply(api.new("v1", "Namespace", "monitoring"))
    api.apply(api.new("storage.k8s.io/v1", "StorageClass", "local-path", provisioner="rancher.io/local-path"))

    install(bundle="existing/build")
    settle()
    running, old = pods(), [lab.key(item) for item in lab.bundle_objects("existing/build")]
    assert running

    says(install(), "adopt")
    install()
    assert pods() == running

    lab.uninstall()
    assert set(old) <= snapshot().keys()
    sh("helm", "status", "kueue", "-n", "kueue-system")


def unpack_earlier_project():
    """Writes a design, its lock file, and the bundle that aic 0.8.0 has built from them."""
    sh("tar", "-xf", Path(__file__).with_name("project-0.8.0.tar.xz"))

    # The upgrade prints these edits, which keep the defaults of that release.
    edit("cluster lab {", f"{EPHEMERAL_METRICS}\ncluster lab {{\n  {designs.EXTRAS}")


def test_upgrade_with_charts():
    """The CRDs that Helm has installed for aic 0.8 have no mark."""
    unpack_earlier_project()
    lab.start()
    empty = settle()
    install()
    installed, running = settle(), pods()
    assert lab.releases() >= {"gpu-operator", "jobset", "kube-prometheus-stack", "kueue"}

    lab.save_rollout(upgrade("--script"))
    assert not lab.deletions(install("--plan"))
    assert_unchanged(installed)
    assert pods() == running
    lab.run_rollout()

    # The rollout upgrades a chart, changes a workload, and deletes a namespace.
    changed = DESIGN.read_text().replace('"0.11.1"', '"0.12.0"').replace("api:1", "api:2").replace(OTHER, "")
    lab.roll_out(changed)
    says(sh("helm", "list", "-n", "jobset-system"), "jobset-0.13.1")
    says(json.dumps(snapshot()["deployment/shop/api"]), "api:2")
    assert not lab.exists("namespace", "web")

    lab.uninstall()
    assert_only_lasting_kinds_stay(empty)


def test_upgrade_from_0_9():
    """The releases that aic 0.9 has installed have no record of their inputs."""
    sh("tar", "-xf", REPOSITORY / "tests/data/bundles-0.9.0.tar.xz", "--strip-components=1", "existing/build")
    shutil.copytree(REPOSITORY / "tests/released/0.9.0/existing", ".", dirs_exist_ok=True)
    lab.start()
    api.apply(api.new("storage.k8s.io/v1", "StorageClass", "local-path", provisioner="rancher.io/local-path"))
    empty = settle()
    install()

    lab.save_rollout(upgrade("--script"))
    lab.run_rollout()
    settle()
    running = pods()
    assert running

    lab.roll_out(DESIGN.read_text() + OTHER)
    assert lab.exists("deployment", "web", "web")

    install()
    releases.assert_second_run_changes_nothing()
    assert running <= pods()

    lab.uninstall()
    assert_only_lasting_kinds_stay(empty)
