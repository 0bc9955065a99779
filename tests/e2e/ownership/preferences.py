"""The user's kuberc file makes kubectl ask before each deletion."""

import json
from pathlib import Path

import designs
import lab
from lab import exists

from kit import api
from kit.control_plane import kubectl


def prefer_questions():
    defaults = [{"command": "delete", "options": [{"name": "interactive", "default": "true"}]}]
    preference = {"apiVersion": "kubectl.config.k8s.io/v1beta1", "kind": "Preference", "defaults": defaults}
    (Path.home() / ".kube/kuberc").write_text(json.dumps(preference))

    # Without an answer, kubectl now cancels a deletion and exits with 0.
    api.apply(api.new("v1", "ConfigMap", "probe", "default"))
    kubectl("delete configmap probe", stdin="")
    assert exists("configmap", "probe")


def test_uninstall():
    lab.install_design(designs.design(designs.SERVICE))
    prefer_questions()

    lab.uninstall()
    assert not exists("deployment", "api", "shop")
    assert not exists("namespace", "shop")


def test_queue_access():
    other = "queue other { gpus = 1 }\n"
    lab.install_design(designs.design(designs.QUEUE + other))
    api.apply(api.new("v1", "ConfigMap", "theirs", "research"))
    prefer_questions()

    may_submit = "auth can-i create jobs -n research --as=user --as-group=research"
    assert kubectl(may_submit).strip() == "yes"

    lab.write_rollout(designs.design(other))
    lab.run("sh", "rollout.sh", "--yes")
    assert kubectl(may_submit, codes=(1,)).strip() == "no"
    assert not exists("job", "tune", "research")
