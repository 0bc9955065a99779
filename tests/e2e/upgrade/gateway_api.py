"""A local Git repository, from which the bundle installs the CRDs of the Gateway API."""

import re
from pathlib import Path

import yaml
from simulation import GATEWAY_API

from kit import api, control_plane
from kit.bundle import objects
from kit.control_plane import kubectl
from kit.namespaces import wait
from kit.runner import sh

URL = "https://github.com/kubernetes-sigs/gateway-api"
REPOSITORY = Path("/var/tmp/gateway-api")


def git(*arguments: str) -> None:
    sh("git", "-C", REPOSITORY, "-c", "user.name=lab", "-c", "user.email=lab@example.com", *arguments)


def version() -> str | None:
    """The tag that the bundle installs. On k3s, the distribution has the CRDs."""
    match = re.search(rf"{re.escape(URL)} config/crd \| (\S+)", Path("build/install/README.md").read_text())
    return match[1] if match else None


def create_repository() -> None:
    """Moves the lab's CRDs from the cluster to the repository."""
    if not version():
        return

    for item in api.items("apiextensions.k8s.io/v1", "CustomResourceDefinition"):
        if item["spec"]["group"] == GATEWAY_API:
            kubectl(f"delete crd {item['metadata']['name']}")
    assert wait(lambda: GATEWAY_API not in kubectl("api-versions"))

    resources = [item for item in objects("build/kubernetes") if item["apiVersion"].startswith(GATEWAY_API)]
    directory = REPOSITORY / "config/crd"
    directory.mkdir(parents=True)
    (directory / "crds.yaml").write_text(yaml.safe_dump_all(control_plane.definitions(resources)))
    (directory / "kustomization.yaml").write_text("resources: [crds.yaml]\n")

    git("init")
    git("add", "--all")
    git("commit", "--message", "Add the CRDs")
    git("config", "--global", f"url.{REPOSITORY.as_uri()}.insteadOf", URL)
    offer()


def offer() -> None:
    """Every tag has the same CRDs."""
    if tag := version():
        git("tag", "--force", tag)
