"""The upstream chart of JobSet, which has its CRD in the directory crds/."""

import designs
import lab
import upstream
from collisions import settle
from lab import assert_unchanged, deletions, install, says
from ordinary import unpack_earlier_project

from kit import api, charts
from kit.bundle import DESIGN, build_design, load
from kit.control_plane import kubectl

CRD = "jobsets.jobset.x-k8s.io"
OLD_VERSION = '@allow(addon-override, "The test upgrades the chart.")\naddon jobset { version = "0.11.1" }\n'
TRAINING = """workload train : training { namespace = "shop", form = jobset, image = "example.com/train:1", command = ["train"], nodes = 1, gpus = 1, cpu = 1, memory = 1GiB }
"""


def design(body):
    return designs.design(designs.SERVICE + body, settings="extras = []")


def start(body):
    build_design(design(body))
    upstream.start("jobset", "jobset-0.11.1")
    install()


def stored_schema():
    return upstream.stored_definition(CRD)["spec"]["versions"][0]["schema"]


def schema_of(chart):
    [definition] = load((charts.DIRECTORY / chart / "crds/jobset.x-k8s.io_jobsets.yaml").read_text())
    return definition["spec"]["versions"][0]["schema"]


def test_in_use():
    start(TRAINING)
    pod = {"restartPolicy": "Never", "containers": [{"name": "main", "image": "theirs"}]}
    jobs = [{"name": "main", "template": {"spec": {"template": {"spec": pod}}}}]
    theirs = api.new("jobset.x-k8s.io/v1alpha2", "JobSet", "theirs", "default", spec={"replicatedJobs": jobs})
    api.apply(theirs)
    before = settle()
    operator = [name for name in before if "/jobset-system" in name or CRD in name]

    output = lab.roll_out(design(""))
    assert "jobset" in lab.releases(), output
    assert_unchanged(before, ["jobset/default/theirs", *operator])
    says(output, "JobSet default/theirs")
    assert not lab.exists("jobset", "train", "shop")

    # Without the neighbor, the same rollout removes the operator.
    api.delete(theirs)
    output = lab.run("sh", "rollout.sh", "--yes")
    assert not lab.releases()
    assert "Release jobset-system/jobset" in deletions(output), output


def test_definition_upgrade():
    start(TRAINING + OLD_VERSION)
    assert stored_schema() == schema_of("jobset-0.11.1") != schema_of("jobset")

    lab.roll_out(design(TRAINING))
    assert stored_schema() == schema_of("jobset"), "the CRD is not that of the new chart"


def test_unmarked_definition_upgrade():
    """aic 0.8 has installed the old chart, and left its CRD without a mark."""
    unpack_earlier_project()
    upstream.start("jobset", "jobset-0.11.1")
    install()
    assert stored_schema() == schema_of("jobset-0.11.1")

    lab.roll_out(DESIGN.read_text().replace('"0.11.1"', '"0.12.0"'))
    assert stored_schema() == schema_of("jobset"), "the CRD is not that of the new chart"


def replicas():
    return settle()["deployment/jobset-system/jobset-controller"]["spec"]["replicas"]


def test_scaled_operator():
    """Helm gets --force-conflicts for this release, so a changed field must not stop the plan."""
    start(TRAINING + OLD_VERSION)
    planned = replicas()
    kubectl(f"scale deployment jobset-controller -n jobset-system --replicas={planned + 1}")

    lab.roll_out(design(TRAINING))
    assert replicas() == planned


def test_reinstallation():
    """Helm leaves the CRD behind, which must not stop the next installation."""
    start(TRAINING)
    lab.uninstall()
    assert not lab.releases()

    install()
    assert lab.exists("jobset", "train", "shop")
