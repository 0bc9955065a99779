"""A real registry on loopback, with a private CA and a password."""

import json
import os
import socket
import subprocess
import uuid
from pathlib import Path

from kit.files import put
from kit.namespaces import wait
from kit.runner import sh
from stock import images

PROGRAMS = Path(os.environ["AIC_REGISTRY"], "usr/bin")
DIRECTORY = Path("/var/tmp/registry")
# containerd verifies no certificate of `localhost`.
NAME, PORT = "registry.test", 5000
ADDRESS = f"{NAME}:{PORT}"
USER = "robot$lab+pull"


def new_ca() -> str:
    """Replaces the CA and the registry's certificate, and returns the certificate of the CA."""
    DIRECTORY.mkdir(exist_ok=True)
    request = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256"
    signed = f"-CA ca.pem -CAkey ca.key -addext subjectAltName=DNS:{NAME} -addext basicConstraints=CA:false"
    sh(*f"{request} -subj /CN={uuid.uuid4()} -keyout ca.key -out ca.pem".split(), cwd=DIRECTORY)
    sh(*f"{request} -subj /CN={NAME} -keyout tls.key -out tls.pem {signed}".split(), cwd=DIRECTORY)
    return (DIRECTORY / "ca.pem").read_text()


def add_image(repository: str) -> str:
    """Stores an image that no cache can have, and returns its tag."""
    tag, root = uuid.uuid4().hex, DIRECTORY / "docker/registry/v2"
    images.BLOBS.clear()
    manifest = images.image({}, [images.blob(images.archive({"tag": tag.encode()}), "layer.v1.tar")])

    links = root / "repositories" / repository
    put(links / f"_manifests/tags/{tag}/current/link", manifest["digest"])
    for digest, data in images.BLOBS.items():
        name = digest.removeprefix("sha256:")
        kind = "_manifests/revisions" if digest == manifest["digest"] else "_layers"
        put(root / f"blobs/sha256/{name[:2]}/{name}/data", data.decode())
        put(links / f"{kind}/sha256/{name}/link", digest)
    return tag


def is_listening() -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", PORT)) == 0


class Registry:
    process: subprocess.Popen | None = None

    def restart(self, password: str | None, tls: bool = True) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

        config: dict = {
            "version": "0.1",
            "storage": {"filesystem": {"rootdirectory": str(DIRECTORY)}},
            "http": {"addr": f"127.0.0.1:{PORT}"},
        }
        if tls:
            config["http"]["tls"] = {"certificate": "tls.pem", "key": "tls.key"}
        if password:
            put(DIRECTORY / "users", sh("htpasswd", "-niB", USER, stdin=password))
            config["auth"] = {"htpasswd": {"realm": "lab", "path": "users"}}
        put(DIRECTORY / "config.yml", json.dumps(config))

        with (DIRECTORY / "log").open("w") as log:
            command = [str(PROGRAMS / "docker-registry"), "serve", "config.yml"]
            self.process = subprocess.Popen(command, cwd=DIRECTORY, stdout=log, stderr=log)
        assert wait(is_listening), (DIRECTORY / "log").read_text()
