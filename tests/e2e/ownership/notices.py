"""A program prints a notice to standard error in each call."""

import json
import os
import shutil
from pathlib import Path

import designs
import lab
import yaml
from lab import exists, install, says

from kit.bundle import build_design
from kit.runner import replace_program

NOTICE = "Notice: a new version of this program is available."


def write_program(name, command):
    path = Path("/var/tmp", name)
    path.write_text(f"#!/bin/sh\necho '{NOTICE}' >&2\n{command}\n")
    path.chmod(0o755)
    return path


def use_wrappers():
    for name in ("kubectl", "helm"):
        replace_program(name, write_program(f"{name}-wrapper", f'exec {shutil.which(name)} "$@"'))


def use_credential_plugin():
    """The client in `kit.api` reads the token of the first user, which therefore stays."""
    path = Path(os.environ["KUBECONFIG"])
    config = yaml.safe_load(path.read_text())
    version = "client.authentication.k8s.io/v1"

    answer = {"apiVersion": version, "kind": "ExecCredential", "status": {"token": config["users"][0]["user"]["token"]}}
    plugin = write_program("plugin", f"echo '{json.dumps(answer)}'")
    command = {"apiVersion": version, "command": str(plugin), "interactiveMode": "Never"}

    config["users"].append({"name": "plugin", "user": {"exec": command}})
    config["contexts"][0]["context"]["user"] = "plugin"
    path.write_text(yaml.safe_dump(config))


def test_notice(add_notice):
    text = designs.design(designs.SERVICE + designs.JOB, existing=[], settings="extras = []")
    build_design(text)
    lab.start()
    add_notice()
    says(lab.run("kubectl", "get", "nodes"), NOTICE)

    install()
    first = lab.revisions()
    assert not lab.planned_changes(install())
    assert lab.revisions() == first

    lab.roll_out(text.replace("api:1", "api:2").replace(designs.JOB, ""))
    assert not exists("namespace", "team")

    lab.uninstall()
    assert not exists("namespace", "shop") and not lab.releases()


def test_ready(add_notice):
    """The last lines also name the user's kubeconfig, and not the private copy."""
    build_design(designs.design(designs.SERVICE + designs.JOB, settings="extras = []"))
    lab.start()
    add_notice()

    output = lab.run("timeout", "180", "build/install/install.sh", "--yes")
    says(output, f"export KUBECONFIG={os.environ['KUBECONFIG']}\n")
    assert "Not checked" not in output.rpartition("Wait for")[2], output
