"""Moves a gateway from its own CA to an ACME server, with cert-manager and Pebble."""

import base64
import json
import os
import re
import shutil

import certificates
import containers
import daemons
import designs
import gateway
import installation
import pod_network
from daemons import STATE, eventually

from kit import api
from kit.bundle import edit
from kit.files import write
from kit.runner import sh

HOST, PEBBLE = "chat.example.com", "acme.example.com"
OWN_CA = 'certificate : ca { secret = "house-ca" }'
ACME = f'certificate : acme {{ server = "https://{PEBBLE}:14000/dir" }}'
DESIGN = f"""
gateway public {{ addresses = {gateway.ADDRESS}, {OWN_CA} }}
workload chat : inference {{
  image = "registry.example.com/serve:1", gpus = 1, cpu = 2, memory = 8GiB
  port http {{ number = 8000, expose = public, host = "{HOST}", auth = own }}
}}"""


def get(url, authority):
    """Returns nothing if the server is down, or if the authority has not signed its certificate."""
    return sh("curl", "--silent", "--cacert", authority, url, codes=(0, 6, 7, 35, 60))


def start_pebble():
    """Returns the root of the certificates that Pebble issues."""
    pair = certificates.self_signed(PEBBLE)
    shutil.copy(pair.certificate, containers.AUTHORITIES)
    settings = {
        "listenAddress": f"{pod_network.LAB}:14000",
        "managementListenAddress": f"{pod_network.LAB}:15000",
        "certificate": str(pair.certificate),
        "privateKey": str(pair.key),
        "httpPort": 80,
    }
    write(STATE / "pebble.json", json.dumps({"pebble": settings}))

    os.environ.update(PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="0")
    daemons.start("pebble", containers.DEBIAN / "usr/bin/pebble", "-config", "pebble.json")
    root = eventually(lambda: get(f"https://{PEBBLE}:15000/roots/0", pair.certificate))
    assert root, daemons.log("pebble").read_text()

    write(STATE / "pebble-root.crt", root)
    return STATE / "pebble-root.crt"


def create_own_ca():
    """Creates the Secret with the command that the installation has printed."""
    pair = certificates.self_signed("house-ca")
    command = re.search(r"kubectl create secret tls house-ca -n \S+", daemons.log("commands").read_text())[0]
    installation.run(f"{command} --cert={pair.certificate} --key={pair.key}")
    return pair.certificate


def serves_certificate_of(authority):
    is_trusted = eventually(lambda: get(f"https://{HOST}", authority), 400)
    assert is_trusted, sh("kubectl", "get", "certificates,certificaterequests,challenges", "-A", "-o", "wide")


def stored_issuer():
    """Reads the Secret, because a gateway loads a new certificate with a delay."""
    (certificate,) = api.items("cert-manager.io/v1", "Certificate")
    path = api.path("v1", "Secret", certificate["metadata"]["namespace"], certificate["spec"]["secretName"])
    chain = base64.b64decode(api.call("GET", path)["data"]["tls.crt"]).decode()
    return sh("openssl", "x509", "-noout", "-issuer", stdin=chain).strip()


def from_own_ca():
    designs.build(DESIGN)
    pod_network.records.update({HOST: gateway.ADDRESS, PEBBLE: pod_network.LAB})
    installation.start("cert-manager")
    sh("mount", "--bind", pod_network.HOSTS, "/etc/hosts")
    gateway.start()
    root = start_pebble()

    installation.install()
    serves_certificate_of(create_own_ca())
    installation.install_again()

    edit(OWN_CA, ACME)
    installation.run_rollout_script("confirm that the clients trust the new CA")
    assert "Pebble" in stored_issuer(), f"the script has ended, but the certificate still has {stored_issuer()}"
    serves_certificate_of(root)

    assert eventually(lambda: not any("solver" in name for name, _ in installation.pods()))
    installation.install_again()
    assert get(f"https://{HOST}", root)


TESTS = {"from-own-ca": from_own_ca}
