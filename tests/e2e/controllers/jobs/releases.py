"""Runs the controllers of a bundle's Helm releases, with the arguments and ServiceAccounts of their charts.

Only listeners, certificates, log levels and leader election differ from a cluster.
"""

import copy
import functools
import json
import os
import re
import subprocess
from pathlib import Path
from typing import NamedTuple

import lab
import yaml
from jobs import ray_dashboard

from kit import api
from kit.bundle import load
from kit.namespaces import wait
from kit.runner import sh

STATE = Path("/var/tmp")
CERTIFICATES = "/var/tmp/certs"
NO_LISTENERS = ["--metrics-bind-address=0", "--health-probe-bind-address=0"]


class Release(NamedTuple):
    name: str
    namespace: str
    webhook_port: int = 0


RELEASES = [
    Release("jobset", "jobset-system", 9441),
    Release("lws", "lws-system", 9442),
    Release("kubeflow-trainer", "kubeflow-system", 9443),
    Release("kuberay-operator", "kuberay-operator"),
    Release("mpi-operator", "mpi-operator"),
    Release("volcano", "volcano-system", 9444),
    Release("kai-scheduler", "kai-scheduler"),
    Release("kueue", "kueue-system", 9445),
]


class Program(NamedTuple):
    process: subprocess.Popen
    settings: tuple


programs = {}
# The rendered chart of each installed release, by name.
charts = {}


def install():
    """Installs the releases of the bundle in `build`. A program restarts only if its settings have changed."""
    script = Path("build/install/install.sh").read_text()
    starters = {
        "volcano": start_volcano,
        "kai-scheduler": start_kai,
        "kuberay-operator": start_kuberay,
        "mpi-operator": start_mpi_operator,
    }

    for release in RELEASES:
        file = Path(f"build/install/{release.name}/values.yaml")
        if not file.exists() and f"Install {release.name}" not in script:
            continue

        values = yaml.safe_load(file.read_text()) if file.exists() else None
        chart = render(release, json.dumps(values))
        if charts.get(release.name) is not chart or release.name == "kueue":
            apply_chart(release, chart)
        starters.get(release.name, start_manager)(release, chart)


@functools.cache
def render(release, values):
    source = lab.PROGRAMS / "charts" / release.name
    if release.name == "mpi-operator":
        return load(sh("kubectl", "kustomize", source / "overlays/standalone"))

    options = [f"--namespace={release.namespace}", "--include-crds", "--values=-"]
    return load(sh("helm", "template", release.name, source, *options, stdin=values))


def apply_chart(release, chart):
    if release.name not in charts:
        lab.define_kinds(chart)
    charts[release.name] = chart

    api.apply(api.new("v1", "Namespace", release.namespace))
    for item in chart:
        if re.search("Namespace|ServiceAccount|Role|ConfigMap|PriorityClass", item["kind"]):
            item["metadata"].setdefault("namespace", release.namespace)
            # The control plane owns the rules of an aggregated ClusterRole.
            api.apply(item, codes=(200, 201, 409))

    lab.register([copy.deepcopy(item) for item in chart if "webhooks" in item], release.webhook_port)


def of_kind(kind, objects):
    return {item["metadata"]["name"]: item for item in objects if item["kind"] == kind}


def config_files(objects):
    maps = of_kind("ConfigMap", objects).values()
    return {name: text for item in maps for name, text in (item.get("data") or {}).items()}


@functools.cache
def kubeconfig(namespace, account):
    request = {"spec": {"expirationSeconds": 86400}}
    answer = api.call("POST", api.path("v1", "ServiceAccount", namespace, account) + "/token", request)
    config = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
    config["users"][0]["user"]["token"] = answer["status"]["token"]

    file = STATE / f"{account}.kubeconfig"
    file.write_text(json.dumps(config))
    return str(file)


def run(name, release, deployment, options=(), files=None, env=None):
    """Runs the first container of a Deployment. An argument that names one of `files` gets a local copy."""
    pod = deployment["spec"]["template"]["spec"]
    container = pod["containers"][0]
    config = kubeconfig(release.namespace, pod.get("serviceAccountName") or pod["serviceAccount"])
    variables = {entry["name"]: entry["value"] for entry in container.get("env") or [] if "value" in entry}
    variables |= {"KUBECONFIG": config, "TMPDIR": str(STATE), "GOGC": "400", **(env or {})}

    arguments, mounted = [], {}
    for argument in [*container["args"], *options]:
        flag, _, value = argument.partition("=")
        if Path(value).name in (files or {}):
            file = STATE / name / Path(value).name
            mounted[file] = files[file.name]
            argument = f"{flag}={file}"
        arguments.append(argument.replace("$KUBECONFIG", config))

    settings = (arguments, variables, mounted)
    if name in programs and programs[name].settings == settings:
        return

    stop(name)
    for file, text in mounted.items():
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)
    with (STATE / f"{name}.log").open("w") as log:
        process = subprocess.Popen([lab.PROGRAMS / name, *arguments], env=variables, stdout=log, stderr=log)
    programs[name] = Program(process, settings)


def stop(name):
    if program := programs.pop(name, None):
        program.process.kill()
        program.process.wait()


def check_programs():
    for name, program in programs.items():
        assert program.process.poll() is None, f"{name} exited: {(STATE / f'{name}.log').read_text()[-1500:]}"


def await_webhook(release):
    def listens():
        check_programs()
        return f":{release.webhook_port} " in sh("ss", "-ltn")

    assert wait(listens, 120), f"the webhook of {release.name} did not start"


def start_manager(release, chart):
    """JobSet, LeaderWorkerSet, Trainer and Kueue have almost the same configuration file."""
    file = "controller_manager_config.yaml"
    config = yaml.safe_load(config_files(chart)[file])
    config.update(
        health={"healthProbeBindAddress": f"127.0.0.1:{release.webhook_port + 100}"},
        metrics={"bindAddress": "0"},
        webhook={"port": release.webhook_port},
        leaderElection={"leaderElect": False},
    )

    if release.name == "kubeflow-trainer":
        config["certManagement"] = {"enable": False}
        (STATE / "k8s-webhook-server").mkdir(exist_ok=True)
        sh("ln", "-sfn", CERTIFICATES, STATE / "k8s-webhook-server/serving-certs")
    else:
        config["internalCertManagement"] = {"enable": False}
        config["webhook"]["certDir"] = CERTIFICATES
    if release.name == "jobset":
        config["metrics"]["certDir"] = CERTIFICATES
    if release.name == "kueue":
        config.setdefault("featureGates", {})["VisibilityOnDemand"] = False

    (deployment,) = of_kind("Deployment", chart).values()
    run(release.name.removeprefix("kubeflow-"), release, deployment, files={file: yaml.safe_dump(config)})
    await_webhook(release)


def start_kuberay(release, chart):
    (deployment,) = of_kind("Deployment", chart).values()
    options = ["--enable-leader-election=false", "--metrics-addr=0", "--health-probe-bind-address=0"]
    run("kuberay", release, deployment, options, env={"HTTP_PROXY": ray_dashboard.address()})


def start_mpi_operator(release, chart):
    (deployment,) = of_kind("Deployment", chart).values()
    run("mpi-operator", release, deployment)


def start_volcano(release, chart):
    deployments, files = of_kind("Deployment", chart), config_files(chart)
    common = ["--kubeconfig=$KUBECONFIG", "--enable-healthz=false", "-v=2"]
    listener = [
        "--listen-address=127.0.0.1",
        f"--port={release.webhook_port}",
        f"--tls-cert-file={CERTIFICATES}/tls.crt",
        f"--ca-cert-file={CERTIFICATES}/tls.crt",
        f"--tls-private-key-file={CERTIFICATES}/tls.key",
    ]
    run("vc-webhook-manager", release, deployments["volcano-admission"], common + listener, files)
    await_webhook(release)

    # The scheduler creates the Queues `root` and `default` through the webhook.
    options = [*common, "--enable-metrics=false", "--leader-elect=false"]
    run("vc-controller-manager", release, deployments["volcano-controllers"], options)
    run("vc-scheduler", release, deployments["volcano-scheduler"], options, files, {"DEBUG_SOCKET_DIR": str(STATE)})
    assert wait(lambda: len(api.items("scheduling.volcano.sh/v1beta1", "Queue")) >= 2), "Volcano did not start"


def start_kai(release, chart):
    shard = json.dumps(of_kind("SchedulingShard", chart)["default"])
    operands = kai_operands(release, config_files(chart)["kai-config.yaml"], shard)
    deployments = of_kind("Deployment", operands)

    options = ["--listen-address=127.0.0.1:9547", "--plugin-server-port=9647", "--leader-elect=false"]
    run("kai-scheduler", release, deployments["kai-scheduler-default"], options, config_files(operands))
    run("kai-podgrouper", release, deployments["pod-grouper"], [*NO_LISTENERS, "--leader-elect=false"])
    run("kai-binder", release, deployments["binder"], [*NO_LISTENERS, "--leader-elect=false"])


@functools.cache
def kai_operands(release, config, shard):
    """Runs KAI's operator until it has turned the chart's settings into Deployments and ConfigMaps."""
    config = yaml.safe_load(config)
    for unused in ("admission", "queueController", "podGroupController"):
        config["spec"][unused]["service"]["enabled"] = False
    sh("kubectl", "apply", "--server-side", "-f", "-", stdin=json.dumps(config) + shard)

    def operands():
        check_programs()
        found = api.items("apps/v1", "Deployment") + api.items("v1", "ConfigMap") + api.items("v1", "ServiceAccount")
        own = [item for item in found if item["metadata"]["namespace"] == release.namespace]
        has_accounts = {"scheduler", "binder", "pod-grouper"} <= of_kind("ServiceAccount", own).keys()
        return has_accounts and len(of_kind("Deployment", own)) == 3 and "config.yaml" in config_files(own) and own

    (operator,) = of_kind("Deployment", charts[release.name]).values()
    run("kai-operator", release, operator, [*NO_LISTENERS, "--leader-elect=false"])
    created = wait(operands, 120)
    stop("kai-operator")
    assert created, (STATE / "kai-operator.log").read_text()[-1500:]

    for deployment in of_kind("Deployment", created).values():
        api.delete(deployment)
    return created
