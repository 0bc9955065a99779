"""A Git server on loopback, with the user's repository and a copy of the Gateway API's CRDs.

The lab's /etc/hosts sends both host names to this server, so the bundle's URLs stay unchanged.
"""

import http.server
import os
import shutil
import ssl
import subprocess
import threading
from pathlib import Path
from urllib.parse import urlsplit

import yaml
from charts import compact_crd
from programs import STATE, SUPPLIED

from kit.bundle import objects
from kit.runner import sh

HOST = "git.example.com"
URL = f"https://{HOST}/cluster.git"
ROOT = STATE / "git"
ARTIFACTS = ROOT / "artifacts"
GATEWAY_API = ROOT / "kubernetes-sigs/gateway-api"


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        target = urlsplit(self.path)
        if target.path.startswith("/artifacts/"):
            head, body = b"Content-Type: application/gzip", (ARTIFACTS / Path(target.path).name).read_bytes()
        else:
            head, body = self.run_git(target)

        headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
        self.send_response(int(headers.pop("Status", "200").split()[0]))
        for name, value in (headers | {"Content-Length": len(body)}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = answer

    def run_git(self, target):
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        variables = {
            "GIT_PROJECT_ROOT": str(ROOT),
            "GIT_HTTP_EXPORT_ALL": "1",
            "REQUEST_METHOD": self.command,
            "PATH_INFO": target.path,
            "QUERY_STRING": target.query,
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
        }
        command = ["git", "http-backend"]
        result = subprocess.run(command, input=request, env=os.environ | variables, capture_output=True, check=False)
        return result.stdout.split(b"\r\n\r\n", 1)

    def log_message(self, *_):
        pass


def start():
    ARTIFACTS.mkdir(parents=True)
    for key, value in {"user.name": "Lab", "user.email": "lab@example.com", "init.defaultBranch": "main"}.items():
        sh("git", "config", "--global", key, value)
    sh("git", "init", "--bare", directory(URL))

    hosts = STATE / "hosts"
    hosts.write_text(f"127.0.0.1 localhost {HOST} github.com\n")
    sh("mount", "--bind", hosts, "/etc/hosts")

    certificate, key = STATE / "git.crt", STATE / "git.key"
    names = ["-subj", "/CN=git", "-addext", f"subjectAltName=DNS:{HOST},DNS:github.com"]
    sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, *names)
    os.environ.update(SSL_CERT_FILE=str(certificate), GIT_SSL_CAINFO=str(certificate))

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 443), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def directory(url):
    return ROOT / urlsplit(url).path.lstrip("/")


def publish_gateway_api(tag):
    if GATEWAY_API.exists():
        return

    checkout = STATE / "gateway-api"
    folder = checkout / "config/crd"
    folder.mkdir(parents=True)
    crds = [item for item in objects(SUPPLIED / "crds/gateway-api") if item["kind"] == "CustomResourceDefinition"]
    (folder / "crds.yaml").write_text(yaml.dump_all(map(compact_crd, crds), Dumper=yaml.CSafeDumper))
    (folder / "kustomization.yaml").write_text("resources: [crds.yaml]\n")

    for command in (["init"], ["add", "."], ["commit", "--message=Add the CRDs"], ["tag", tag]):
        sh("git", *command, cwd=checkout)
    sh("git", "clone", "--bare", checkout, GATEWAY_API)
    shutil.rmtree(checkout)


def push(message):
    """Commits the current directory to the user's repository, and returns the commit."""
    if not Path(".git").exists():
        sh("git", "init")
    sh("git", "add", "--all")
    sh("git", "commit", "--allow-empty", f"--message={message}")
    sh("git", "push", directory(URL), "main")
    return sh("git", "rev-parse", "HEAD").strip()
