"""Runs `helmfile sync` twice with the operators that write to objects of their own charts."""

import calico
import designs
import installation
from daemons import eventually

from kit import api
from kit.runner import sh

TRAINING = """workload train : training {
  image = "registry.example.com/train:1", command = ["torchrun", "train.py"]
  nodes = 2, gpus = 8, cpu = 16, memory = 32GiB
}"""


def sync():
    installation.run("cd install && sh plan.sh --mark && helmfile sync && ../kubernetes/nodes/apply.sh")


def webhook_certificate():
    return api.call("GET", api.path("v1", "Secret", "jobset-system", "jobset-webhook-server-cert"))["data"]["tls.crt"]


def submit_job():
    """The API server also calls JobSet's webhooks for a dry run."""
    assert "jobset" in sh("kubectl", "create", "--dry-run=server", "-k", "build/kubernetes/workloads")


def with_jobset():
    designs.build(TRAINING, settings="gitops = helmfile")
    installation.start("jobset")
    sync()
    certificate = eventually(webhook_certificate)
    assert certificate

    installation.install_again(sync)
    assert webhook_certificate() == certificate, "JobSet has a new certificate"
    submit_job()


def with_calico():
    designs.build(settings="gitops = helmfile, pods { cni = calico, encapsulation = vxlan }")
    installation.start("crd.projectcalico.org.v1", "tigera-operator")
    sync()
    settings = eventually(calico.observe, 300)
    assert settings

    installation.install_again(sync)
    assert calico.observe() == settings, calico.observe()


TESTS = {"jobset": with_jobset, "calico": with_calico}
