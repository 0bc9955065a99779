"""Objects that leave the design."""

import shutil

import designs
import lab
from lab import exists, install, says

from kit import api, charts, control_plane
from kit.bundle import build_design
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import sh

OTHER = 'workload web : service { namespace = "web", image = "example.com/web:1", cpu = 1, memory = 1GiB }\n'


def claim(namespace):
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "theirs",
        "resources": {"requests": {"storage": "1Gi"}},
    }
    return api.new("v1", "PersistentVolumeClaim", "theirs", namespace, spec=spec)


def test_namespace():
    lab.install_design(designs.design(designs.SERVICE))
    api.apply(claim("shop"))

    lab.roll_out(designs.design(designs.SERVICE, ["gpu_operator", "namespaces"]))
    assert exists("deployment", "api", "shop")
    assert not kubectl("get namespaces -l aic.local/design -o name")

    lab.uninstall()
    assert exists("pvc", "theirs", "shop")


def test_release():
    lab.install_design(designs.design(designs.JOB, []))
    sh("helm", "status", "gpu-operator", "-n", "gpu-operator")

    lab.roll_out(designs.design(designs.JOB))
    lab.uninstall()
    sh("helm", "status", "gpu-operator", "-n", "gpu-operator")


def test_deleted_namespace():
    lab.install_design(designs.design(designs.SERVICE + OTHER))
    api.apply(claim("shop"))

    says(lab.roll_out(designs.design(OTHER)), "PersistentVolumeClaim shop/theirs")
    assert exists("pvc", "theirs", "shop")

    api.delete(claim("shop"))
    lab.run("sh", "rollout.sh", "--yes")
    assert not exists("namespace", "shop")


def test_deleted_addon():
    """Other people's objects have the name and the label of a release."""
    build_design(designs.design(OTHER))
    lab.start()
    lab.write_chart("wiki", "1.0.0")
    shutil.copytree(charts.DIRECTORY / "wiki", "wiki")
    build_design(designs.design(OTHER + 'addon wiki { chart = "./wiki" }'))
    install()
    assert "  change " not in install("--plan")

    backup = claim("wiki")
    backup["metadata"]["labels"] = {"app.kubernetes.io/instance": "wiki"}
    api.apply(backup)
    kubectl("create secret generic wiki-password -n wiki --field-manager=Terraform")

    says(lab.roll_out(designs.design(OTHER)), "PersistentVolumeClaim wiki/theirs", "Secret wiki/wiki-password")
    assert exists("pvc", "theirs", "wiki")


def test_deleted_queue():
    other = "queue other { gpus = 1 }\n"
    lab.install_design(designs.design(designs.QUEUE + other))
    api.apply(api.new("v1", "ConfigMap", "theirs", "research"))
    kubectl("create job by-hand -n research --image=theirs")
    kubectl("create job queued -n research --image=theirs")
    kubectl("label job queued -n research kueue.x-k8s.io/queue-name=research")
    may_submit = "auth can-i create jobs -n research --as=user --as-group=research"
    assert kubectl(may_submit).strip() == "yes"

    lab.roll_out(designs.design(other))
    assert exists("configmap", "theirs", "research")
    assert kubectl(may_submit, codes=(1,)).strip() == "no"
    assert wait(lambda: [job["metadata"]["name"] for job in control_plane.items("jobs")] == ["by-hand"])


def test_uninstall():
    volumes = """storage files : nfs { server = "10.0.0.9:/export", capacity = 1TB }
volume data { storage = files, size = 10GB, access = read_write_many }
workload files_ui : service { namespace = "data", image = "example.com/ui:1", cpu = 1, memory = 1GiB, mount { volume = data, path = "/data" } }
"""
    build_design(designs.design(volumes + designs.QUEUE + OTHER, monitoring=True))
    lab.start()

    # A chart has a volume, and somebody else uses Kueue.
    [stack] = [release for release in lab.bundle_releases() if release["name"] == "kube-prometheus-stack"]
    lab.write_chart(stack["name"], stack["version"], [claim(stack["namespace"])])
    install()
    api.apply(api.new("kueue.x-k8s.io/v1beta2", "LocalQueue", "theirs", "default", spec={}))

    claims = {item["metadata"]["uid"] for item in api.items("v1", "PersistentVolumeClaim")}
    says(lab.uninstall(), "PersistentVolumeClaim data/data", "Others use its CRDs: LocalQueue default/theirs")
    assert {item["metadata"]["uid"] for item in api.items("v1", "PersistentVolumeClaim")} == claims
    assert len(claims) == 3, "the chart, the volume and the directory on NFS each have a PVC"

    assert exists("storageclass", "files")
    assert sorted(sh("helm", "list", "-Aq").split()) == ["csi-driver-nfs", "kube-prometheus-stack", "kueue"]
    assert not control_plane.items("deployments,jobs")
    assert not exists("namespace", "web")
