"""Starts the supplied programs, and notices when one of them or a background loop ends."""

import functools
import json
import os
import subprocess
from pathlib import Path

import yaml

from kit import api
from kit.bundle import objects
from kit.namespaces import wait
from kit.runner import sh
from kit.threads import check_loops

SUPPLIED = Path(os.environ["AIC_GITOPS"])
MOCKS = Path(__file__).with_name("mocks")
STATE = Path("/var/tmp")

processes = {}


def start(name, command, **variables):
    environment = os.environ | {"TMPDIR": str(STATE), "GOGC": "400"} | variables
    with (STATE / f"{name}.log").open("w") as log:
        processes[name] = subprocess.Popen(command, cwd=STATE, env=environment, stdout=log, stderr=log)


def check():
    for name, process in processes.items():
        assert process.poll() is None, f"{name} exited: {(STATE / f'{name}.log').read_text()[-1500:]}"
    check_loops()


def install_crds(project):
    directory = (SUPPLIED / "crds" / project).resolve()
    sh("kubectl", "create", "-f", directory)

    for crd in objects(directory):
        group, kind = crd["spec"]["group"], crd["spec"]["names"]["kind"]
        version = next(version["name"] for version in crd["spec"]["versions"] if version["storage"])
        assert wait(functools.partial(is_served, f"{group}/{version}", kind)), kind


def is_served(version, kind):
    return kind in served(version)


def served(version):
    """The kinds of an API version that the server has now."""
    try:
        resources = api.call("GET", api.prefix(version))["resources"]
    except json.JSONDecodeError:
        # The server answers with plain text for an unknown version.
        return set()
    return {entry["kind"] for entry in resources if "/" not in entry["name"]}


def administrator(namespace, account):
    """Creates a ServiceAccount with the rights that both controllers have by default. Returns its kubeconfig."""
    api.apply(api.new("v1", "Namespace", namespace))
    api.apply(api.new("v1", "ServiceAccount", account, namespace))
    rights = ["--clusterrole=cluster-admin", f"--serviceaccount={namespace}:{account}"]
    sh("kubectl", "create", "clusterrolebinding", account, *rights)

    config = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
    token = sh("kubectl", "create", "token", account, f"--namespace={namespace}", "--duration=24h")
    config["users"][0]["user"]["token"] = token.strip()

    file = STATE / f"{account}.kubeconfig"
    file.write_text(json.dumps(config))
    return str(file)
