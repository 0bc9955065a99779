"""The examples whose charts run or change GPU pods. The API server must admit a pod like theirs."""

import json
import sys
from pathlib import Path
from typing import Any

import chart_secrets
import installation
import simulation
import supply

from kit.bundle import load
from kit.control_plane import kubectl
from kit.runner import EXAMPLES, NOT_CHECKED, aic


def start(example: str) -> list[supply.Source]:
    """Returns the charts that have only a substitute."""
    aic("build", EXAMPLES / example / "cluster.aic", "-o", "build")
    missing, is_complete = supply.use(supply.bundle_sources())
    for source in missing:
        print(f"  not checked: {source}, from {source.url}", flush=True)
    if not is_complete:
        sys.exit(NOT_CHECKED)

    simulation.start()
    return missing


def admit(namespace: str, spec: dict[str, Any]) -> None:
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "trial", "namespace": namespace}, "spec": spec}
    admitted = json.loads(kubectl("create --dry-run=server -o json -f -", stdin=json.dumps(pod)))

    assert "gpus" in admitted["spec"]["nodeSelector"].values(), "the RuntimeClass has not selected the pool"
    print(f"ok   a GPU pod in {namespace} passes a server dry run", flush=True)


def notebook() -> dict[str, Any]:
    """The fields that KubeSpawner takes from the values of the GPU profile."""
    user = load(Path("build/install/jupyterhub/values.yaml").read_text())[0]["singleuser"]
    profile = user["profileList"][-1]["kubespawner_override"]
    container = {
        "name": "notebook",
        "image": "{name}:{tag}".format(**user["image"]),
        "resources": {"limits": profile["extra_resource_limits"]},
        "securityContext": {"runAsUser": 1000, "allowPrivilegeEscalation": False},
        "volumeMounts": [*user["storage"]["extraVolumeMounts"], {"name": "home", "mountPath": "/home/jovyan"}],
    }
    volumes = [*user["storage"]["extraVolumes"], {"name": "home", "persistentVolumeClaim": {"claimName": "claim-a"}}]
    spec = {"containers": [container], "volumes": volumes, "nodeSelector": user["nodeSelector"]}
    return spec | profile["extra_pod_config"]


def test_jupyterhub() -> None:
    missing = start("jupyterhub")
    [command] = chart_secrets.install_without_secrets()
    assert "jupyterhub" not in chart_secrets.releases()
    chart_secrets.create(command)

    installation.install_twice()
    admit("jupyterhub", notebook())
    if missing:
        sys.exit(NOT_CHECKED)


def test_hami() -> None:
    missing = start("hami")
    installation.install_twice()

    spec = json.loads(kubectl("-n models get deployment chat -o json"))["spec"]["template"]["spec"]
    assert "nvidia.com/gpumem" in spec["containers"][0]["resources"]["limits"]
    admit("models", spec)

    kubectl("-n keda-http get service keda-add-ons-http-interceptor-proxy keda-add-ons-http-external-scaler")
    kubectl("-n models get interceptorroute/rare scaledobject/rare")
    print("ok   the chart has the Services that the route and the ScaledObject name", flush=True)
    if missing:
        sys.exit(NOT_CHECKED)
