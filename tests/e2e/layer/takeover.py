"""Takes over a cluster that followed the first page of aic 0.13, whose Helm releases have no label."""

import shutil

import day_two
import first_page
import site_cluster
import snapshot
from project import Object, conclude, expect

from kit.runner import REPOSITORY, sh

RELEASE = "0.13.0"
CONTROLLERS = {"Deployment", "DaemonSet", "StatefulSet", "JobSet"}


def restore_project() -> None:
    shutil.copytree(REPOSITORY / "tests/released" / RELEASE / "layer", ".", dirs_exist_ok=True)
    sh("tar", "-xf", REPOSITORY / f"tests/data/bundles-{RELEASE}.tar.xz", "--strip-components=1", "layer")


def pod_templates(objects: snapshot.Snapshot) -> snapshot.Snapshot:
    return {key: item["spec"] for key, item in objects.items() if item["kind"] in CONTROLLERS}


def running_pods(objects: snapshot.Snapshot) -> Object:
    pods = {key: item for key, item in objects.items() if item["kind"] == "Pod"}
    return {key: pod["metadata"]["uid"] for key, pod in pods.items() if pod["status"]["phase"] == "Running"}


def test() -> None:
    restore_project()
    site_cluster.start()
    first_page.run_commands()
    first_page.check_job()
    before = snapshot.take()

    day_two.roll_out()
    after = snapshot.take()
    snapshot.expect_equal(pod_templates(after), pod_templates(before), "the pod templates after the takeover")
    expect(running_pods(after), running_pods(before), "the running pods")

    first_page.run("sh apply.sh")
    snapshot.expect_untouched(after, "apply.sh after the takeover")
    conclude()


TESTS = {"takeover": test}
