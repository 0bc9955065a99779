"""Creates the lab's certificates, and stands in for the hooks of kube-prometheus-stack that create theirs."""

import base64
from pathlib import Path
from typing import NamedTuple

from daemons import STATE

from kit import api
from kit.runner import sh


class Pair(NamedTuple):
    certificate: Path
    key: Path


def self_signed(name, *hosts):
    """Returns the same pair for the same name."""
    pair = Pair(STATE / f"{name}.crt", STATE / f"{name}.key")
    if pair.certificate.exists():
        return pair

    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pair.key]
    names = ["-subj", f"/CN={name}", "-addext", "subjectAltName=" + ",".join(f"DNS:{host}" for host in (name, *hosts))]
    sh("openssl", "req", "-x509", "-days", "365", *key, *names, "-out", pair.certificate)
    return pair


def run_certgen(pod):
    """The commands `create` and `patch` of kube-webhook-certgen."""
    command, *words = pod["spec"]["containers"][0]["args"]
    options = dict(word.removeprefix("--").split("=") for word in words)
    pair = self_signed(options["secret-name"], *options.get("host", "").split(","))
    certificate, key = (base64.b64encode(file.read_bytes()).decode() for file in pair)

    if command == "create":
        data = {"ca": certificate, "cert": certificate, "key": key}
        api.apply(api.new("v1", "Secret", options["secret-name"], options["namespace"], data=data))
        return

    for kind in ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"):
        item = api.call("GET", api.path("admissionregistration.k8s.io/v1", kind, name=options["webhook-name"]))
        for hook in item["webhooks"]:
            hook["clientConfig"]["caBundle"] = certificate
        api.merge(item, {"webhooks": item["webhooks"]})
