"""Runs the real GPU Operator, which labels the Nodes and renders the DaemonSets."""

import os
from pathlib import Path

from root import Root

from kit import api, control_plane
from kit.namespaces import wait
from kit.runner import sh

NAMESPACE = "gpu-operator"
LOG = Path("/var/tmp/operator.log")


def image():
    """A root directory with the operator's manifests."""
    programs, root = Path(os.environ["AIC_DEVICES"]), Root()
    for directory in [*(programs / "assets").iterdir(), programs / "manifests"]:
        root.mount(f"/opt/gpu-operator/{directory.name}", directory)
    return root


class Operator:
    def __init__(self):
        programs = Path(os.environ["AIC_DEVICES"])
        self.process = None
        self.policy = None
        self.pods = {}

        control_plane.start(manager="--controllers=-daemonset-controller,-garbage-collector-controller")
        control_plane.kubectl(f"create namespace {NAMESPACE}")
        sh("kubectl", "create", "-f", programs / "crds")
        control_plane.kubectl("wait crd --all --for=condition=Established")

        self.root = image()

    def stop(self):
        self.process.terminate()
        self.process.wait()
        for item in [self.policy, *api.items("apps/v1", "DaemonSet")]:
            api.delete(item)

    def render(self, bundle):
        """Returns the pod specs by DaemonSet name. A GPU node must exist. An unchanged policy is rendered once."""
        if self.policy and self.policy["spec"] == bundle.policy["spec"]:
            return self.pods
        if self.process:
            self.stop()

        self.policy = bundle.policy
        for config_map in bundle.config_maps.values():
            api.apply(config_map | {"metadata": config_map["metadata"] | {"namespace": NAMESPACE}})
        api.apply(self.policy)

        with LOG.open("w") as log:
            self.process = self.root.start(["gpu-operator"], {"OPERATOR_NAMESPACE": NAMESPACE}, log)
        assert wait(self.has_rendered), LOG.read_text()[-3000:]

        daemon_sets = api.items("apps/v1", "DaemonSet")
        self.pods = {item["metadata"]["name"]: item["spec"]["template"]["spec"] for item in daemon_sets}
        return self.pods

    def has_rendered(self):
        """Whether a reconciliation has seen a GPU node, and then reached the operator's last state."""
        assert self.process.poll() is None, LOG.read_text()[-3000:]

        _, _, rest = LOG.read_text().partition("DaemonSet not found, creating")
        return "state-cc-manager" in rest
