"""Connects the webhook Services of Kueue and JobSet to their programs.

The charts' objects keep their Services, so Helm can upgrade them as in a real cluster.
"""

import base64
import contextlib
import functools
import socket
from pathlib import Path

import lab
from project import Object

from kit import api
from kit.runner import sh
from kit.threads import background, repeat

PORTS = {"kueue": 9443, "jobset": 9444}
CERTIFICATES = Path("/var/tmp/certs")
KINDS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")


def prepare() -> None:
    """Replaces the certificate of the lab `controllers` with one for the Services' names."""
    names = ",".join(f"DNS:{name}-webhook-service.{name}-system.svc" for name in PORTS)
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "tls.key"]
    subject = ["-subj", "/CN=webhook", "-addext", f"subjectAltName={names}"]
    sh("openssl", "req", "-x509", *key, "-out", "tls.crt", *subject, cwd=CERTIFICATES)
    repeat(inject_authority, 2)


def inject_authority() -> None:
    """The programs would do this, if they managed their certificates."""
    config = {"caBundle": base64.b64encode((CERTIFICATES / "tls.crt").read_bytes()).decode()}
    for item in (item for kind in KINDS for item in api.items(lab.ADMISSION, kind)):
        lacking = [hook["name"] for hook in item.get("webhooks", []) if "caBundle" not in hook["clientConfig"]]
        if lacking:
            change: Object = {"webhooks": [{"name": name, "clientConfig": config} for name in lacking]}
            api.call("PATCH", api.url(item), change, "application/strategic-merge-patch+json", (200, 404, 409))


def copy_stream(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


def forward(listener: socket.socket, port: int) -> None:
    while True:
        client, _ = listener.accept()
        try:
            program = socket.create_connection(("127.0.0.1", port))
        except ConnectionRefusedError:
            client.close()
            continue
        background(copy_stream, client, program)
        background(copy_stream, program, client)


@functools.cache
def install(name: str, address: str) -> None:
    """Runs once per installation, so an upgrade that empties the program's Secret shows."""
    sh("ip", "address", "add", f"{address}/32", "dev", "lo")
    background(forward, socket.create_server((address, 443)), PORTS[name])

    data = dict.fromkeys(("ca.crt", "ca.key", "tls.crt", "tls.key"), base64.b64encode(b"unused").decode())
    api.merge(api.new("v1", "Secret", f"{name}-webhook-server-cert", f"{name}-system"), {"data": data})


def connect(name: str) -> None:
    """The Service's address is added to the loopback interface of the test's network namespace."""
    service = api.call("GET", api.path("v1", "Service", f"{name}-system", f"{name}-webhook-service"))
    install(name, service["spec"]["clusterIP"])
    inject_authority()
