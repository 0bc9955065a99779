"""Compares `patch` with `kubectl kustomize`."""

import json
from pathlib import Path

from kit.bundle import build, load, objects
from kit.runner import sh


def pod(**fields):
    return "Deployment", {"spec": {"template": {"spec": fields}}}


def container(**fields):
    return pod(containers=[{"name": "notebook", **fields}])


CASES = [
    container(env=[{"name": "NEW", "value": "1"}]),
    container(env=[{"name": "B", "value": "changed"}, {"name": "NEW", "value": "1"}]),
    container(env=[{"name": "A", "$patch": "delete"}]),
    container(env=[{"$patch": "replace"}, {"name": "NEW", "value": "1"}]),
    container(args=["x"], livenessProbe=None, resources={"limits": {"cpu": "9"}}),
    container(ports=[{"containerPort": 9000, "name": "metrics"}]),
    container(ports=[{"containerPort": 8888, "hostPort": 8888}]),
    container(volumeMounts=[{"mountPath": "/home/jovyan", "subPath": "a"}]),
    container(securityContext={"$patch": "replace", "runAsUser": 5}),
    pod(containers=[{"name": "side", "image": "example.com/side:1"}]),
    pod(volumes=[{"name": "tmp", "emptyDir": {}}], tolerations=[{"operator": "Exists"}]),
    pod(securityContext={"$patch": "delete"}),
    ("Service", {"spec": {"ports": [{"port": 8888, "appProtocol": "http"}]}}),
    ("Service", {"$patch": "delete"}),
    ("HTTPRoute", {"spec": {"parentRefs": [{"name": "other"}]}}),
    (
        "Deployment",
        [
            {"op": "add", "path": "/spec/template/spec/containers/0/env/-", "value": {"name": "Z"}},
            {"op": "remove", "path": "/spec/template/spec/containers/0/env/0"},
        ],
    ),
]


def test():
    edits = [("memory = 32GiB", 'memory = 32GiB, env { "A" = "1", "B" = "2", "C" = "3" }')]
    # Lower levels refuse the case with a host port.
    edits.append(("kubernetes ", "security { pod_security = privileged }, kubernetes "))
    # Two cases leave a route without its Service or Gateway.
    Path("aic.toml").write_text('[lint]\nwarn = ["AIC1604"]\n')
    directory = "build/kubernetes/workloads/notebook"
    build("workstations", edits)
    Path("base.yaml").write_text("\n---\n".join(map(json.dumps, objects(directory))))
    versions = {item["kind"]: item["apiVersion"] for item in objects(directory)}
    for kind, patch in CASES:
        if isinstance(patch, dict):
            patch = {"apiVersion": versions[kind], "kind": kind, "metadata": {"name": "ignored"}, **patch}
        Path("patch.yaml").write_text(json.dumps(patch))
        Path("kustomization.yaml").write_text(
            json.dumps({"resources": ["base.yaml"], "patches": [{"path": "patch.yaml", "target": {"kind": kind}}]})
        )
        build("workstations", edits, f'patch test {{ target = "{kind}/notebook/*", file = "patch.yaml" }}')
        expected, actual = (
            [item for item in found if item["kind"] == kind]
            for found in (load(sh("kubectl", "kustomize", ".")), objects(directory))
        )
        assert actual == expected, (
            f"{patch}\n{json.dumps(actual, sort_keys=True)}\n{json.dumps(expected, sort_keys=True)}"
        )
