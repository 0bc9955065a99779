"""Records whether a real API server refuses patched pods. `cargo test` compares `aic check` with the record."""

import http.client
import json
import os
import ssl
from http import HTTPStatus
from pathlib import Path
from string import Template

from seeded_patches import LEVELS, Case, Json, generate

from kit import control_plane, records
from kit.bundle import objects
from kit.control_plane import create, kubectl
from kit.namespaces import wait
from kit.runner import aic

RECORD = records.DATA / "patch-verdicts.json"
KINDS = ("Namespace", "ServiceAccount", "PriorityClass", "RuntimeClass", "Deployment")
REFUSALS = (HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN, HTTPStatus.UNPROCESSABLE_ENTITY)
HARMLESS = {"spec": {"template": {"metadata": {"labels": {"team": "search"}}}}}
PATCH = '\npatch change { target = "Deployment/web", file = "patch.yaml" }\n'
DESIGN = Template("""use std

cluster lab { kubernetes = "$version", dns = 192.168.1.1, security { pod_security = $level } }

host node[3] : cpu_1u
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 192.168.1.0/24 }
control_plane { hosts = node[0] }
pool apps { hosts = [node[1], node[2]] }

workload web : service {
  namespace = "$level"
  image     = "registry.example.com/web:1.0"
  user      = 1000
  cpu       = 1
  memory    = 1GiB
  port http { number = 8080, health = "/health" }
}
""")


class Refused(Exception):
    """The API server has refused an object."""


class Server:
    """One connection to the lab's API server, which is much cheaper than a kubectl process per request."""

    def __init__(self) -> None:
        context = ssl.create_default_context(cafile="/var/tmp/apiserver.crt")
        self.connection = http.client.HTTPSConnection("127.0.0.1", 6443, context=context, timeout=120)
        self.token = Path("/var/tmp/tokens").read_text().split(",")[0]

    def dry_run(self, method: str, path: str, body: Json) -> Json:
        content_type = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": content_type}
        self.connection.request(method, f"{path}?dryRun=All&fieldValidation=Strict", json.dumps(body), headers)

        response = self.connection.getresponse()
        answer = json.load(response)
        if response.status in REFUSALS:
            raise Refused(answer["message"])

        assert response.status in (HTTPStatus.OK, HTTPStatus.CREATED), (body, answer)
        return answer

    def refusal(self, case: Case) -> str:
        """Returns why the patched Deployment or its pod is refused, or an empty string."""
        try:
            deployment = self.dry_run("PATCH", f"/apis/apps/v1/namespaces/{case.level}/deployments/web", case.patch)

            pod = {"apiVersion": "v1", "kind": "Pod", **deployment["spec"]["template"]}
            pod["metadata"]["name"] = "web"
            self.dry_run("POST", f"/api/v1/namespaces/{case.level}/pods", pod)
        except Refused as error:
            # A decoding error first quotes the whole object, whose UID and timestamps differ in each run.
            message = str(error)
            return message.rpartition('": ')[2] if "patch: Invalid value" in message else message

        return ""


def install(designs: dict[str, str]) -> None:
    """Creates the unpatched Deployments with their namespaces, ServiceAccounts and classes."""
    Path("patch.yaml").write_text(json.dumps(HARMLESS))

    bundles: list[Json] = []
    for level, design in designs.items():
        Path("cluster.aic").write_text(design)
        assert "no errors, no warnings" in aic("check", "cluster.aic", "--allow", "AIC1403"), level

        Path("cluster.aic").write_text(design.removesuffix(PATCH))
        aic("build", "cluster.aic", "-o", level)
        bundles += [item for item in objects(f"{level}/kubernetes") if item not in bundles]

    create([item for kind in KINDS for item in bundles if item["kind"] == kind])

    for level in designs:
        assert wait(lambda level=level: kubectl(f"get -n {level} serviceaccount default --ignore-not-found"))


def render(version: str, designs: dict[str, str], verdicts: list[Json]) -> str:
    cases = ",\n".join(map(json.dumps, verdicts))
    return f'{{"kubernetes": "{version}",\n"designs": {json.dumps(designs, indent=2)},\n"cases": [\n{cases}\n]}}\n'


def test() -> None:
    """PATCH_SEED selects another sample, and PATCH_RECORD is the absolute path of its record."""
    cases = generate(int(os.environ.get("PATCH_SEED", "1")))
    record = Path(os.environ.get("PATCH_RECORD", RECORD))
    assert len({json.dumps(case.patch, sort_keys=True) for case in cases}) == len(cases), "a patch is repeated"

    control_plane.start()
    version = "{major}.{minor}".format(**json.loads(kubectl("get --raw /version")))
    designs = {level: DESIGN.substitute(version=version, level=level) + PATCH for level in LEVELS}
    install(designs)

    server = Server()
    for level in LEVELS:
        reason = server.refusal(Case(level, HARMLESS))
        assert not reason, reason

    verdicts = []
    for case in cases:
        reason = server.refusal(case)
        verdicts.append({"design": case.level, "patch": case.patch, "refused": bool(reason), "reason": reason})

    records.compare(record, render(version, designs, verdicts))
