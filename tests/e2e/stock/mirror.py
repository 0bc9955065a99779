"""The site's services on one bridge: DHCP, DNS, and a mirror of packages, programs and images."""

import functools
import gzip
import hashlib
import re
import struct
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, unquote, urlsplit

from kit.runner import sh

from . import HERE, WORK, images

ADDRESS = "10.99.0.1"
ENVIRONMENT = {
    "AIC_KUBERNETES_URL": "http://mirror.test/k8s",
    "AIC_CONTAINERD_URL": "http://mirror.test/containerd",
    "AIC_RUNC_URL": "http://mirror.test/runc",
    "AIC_INSTALL_SCRIPT_URL": "http://mirror.test/k3s",
    "AIC_INSTALL_SCRIPT_SHA256": hashlib.sha256((HERE / "k3s.sh").read_bytes()).hexdigest(),
}
LEASES = Path("/run/leases")
# Where Go's linker maps the first byte of a program on amd64.
LOAD_ADDRESS = 0x400000
# The names of the images that hosts have pulled, and the files that the k3s stub has uploaded.
pulled, uploads = set(), {}
# The client's address and the path of each GET request.
requests: list[tuple[str, str]] = []
lock = threading.Lock()


@functools.cache
def releases():
    return {
        sh(WORK / name / "bin/kubeadm", "version", "-o", "short").strip(): WORK / name / "bin"
        for name in ("old", "new")
    }


def renumber(program: bytes, old: str, new: str) -> bytes:
    """Changes the version that Go's linker has set. It has room for eight characters, and a separate length."""
    assert len(old) == 7 and len(new) <= 8, (old, new)
    places = [match.start() for match in re.finditer(re.escape(old.encode()) + b"\0", program)]
    for place in places:
        header = struct.pack("<QQ", LOAD_ADDRESS + place, len(old))
        assert program.count(header) == 1, f"no Go string points to offset {place}"
        program = program.replace(header, struct.pack("<QQ", LOAD_ADDRESS + place, len(new)))
    return program.replace(old.encode() + b"\0", new.encode().ljust(8, b"\0"))


def add_patch_release(release: str, source: str) -> None:
    """Serves a release that conda-forge lacks. Its programs are those of `source`, and report the new number."""
    directory = Path("/var/tmp", release)
    directory.mkdir()
    for program in releases()[source].glob("kube*"):
        (directory / program.name).write_bytes(renumber(program.read_bytes(), source, release))
    releases()[release] = directory


@functools.cache
def containerd():
    tools = WORK / "tools/usr"
    files = {f"bin/{name}": tools / "bin" / name for name in ("containerd-shim-runc-v2", "ctr")}
    files.update({f"lab/{name}": tools / "lib/cni" / name for name in ("bridge", "host-local", "loopback")})
    files["lab/containerd"], files["bin/containerd"] = tools / "bin/containerd", HERE / "containerd.sh"
    files["lab/device_plugin.py"] = HERE / "device_plugin.py"
    return gzip.compress(images.archive({name: path.read_bytes() for name, path in files.items()}), 0)


def download(path):
    """The content at an upstream path, or None."""
    if match := re.fullmatch(r"(.*)\.sha256(sum)?", path):
        data = download(re.sub("/runc$", "/runc.amd64", match[1]))
        return data and hashlib.sha256(data).hexdigest().encode()
    match path.split("/")[1:]:
        case ["debs", *_, name] if (WORK / "debs" / name).is_file():
            return (WORK / "debs" / name).read_bytes()
        case ["k8s", release, "bin", "linux", "amd64", name] if release in releases():
            return (releases()[release] / name).read_bytes()
        case ["containerd", _, _]:
            return containerd()
        case ["runc", _, "runc.amd64"]:
            return next((WORK / "tools/usr").glob("*bin/runc")).read_bytes()
        case ["etcdctl"]:
            return (WORK / "tools/usr/bin/etcdctl").read_bytes()
        case ["k3s"]:
            return (HERE / "k3s.sh").read_bytes()
        case ["v2", *_, "blobs" | "manifests", digest]:
            return images.BLOBS.get(digest)
    return uploads.get(path)


class Mirror(BaseHTTPRequestHandler):
    def do_GET(self):
        url = urlsplit(self.path)
        path, kind = unquote(url.path), "application/octet-stream"
        with lock:
            if self.command == "GET":
                requests.append((self.client_address[0], path))
            if (match := re.fullmatch(r"/v2/(.*)/manifests/([^:]*)", path)) and "missing" not in path:
                name, tag = match.groups()
                pulled.add(f"{parse_qs(url.query)['ns'][0]}/{name}:{tag}")
                path = f"/v2/manifests/{images.manifest(name.split('/')[-1], tag, releases().get(tag))['digest']}"
            data = download(path)
        self.send_response(200 if data else 404)
        if "/manifests/" in path:
            kind = "application/vnd.oci.image.manifest.v1+json"
            self.send_header("Docker-Content-Digest", path.split("/")[-1])
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(data or b"")))
        self.end_headers()
        self.wfile.write(data if data and self.command == "GET" else b"")

    do_HEAD = do_GET

    def do_PUT(self):
        uploads[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


def add_address(address):
    sh("ip", "address", "replace", address, "dev", "lab")


def start():
    """The bridge has no route out. It is the router of every network that the hosts use."""
    sh("ip", "link", "add", "lab", "mtu", "9000", "address", "52:54:00:00:00:01", "up", "type", "bridge")
    add_address(f"{ADDRESS}/24")
    LEASES.mkdir()
    options = f"""--keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --no-ping --interface=lab --user=root
        --address=/mirror.test/{ADDRESS} --local=/#/ --dhcp-range=10.99.0.0,static --dhcp-hostsdir={LEASES}
        --dhcp-option=option:domain-search,office.test --leasefile-ro --pid-file= --log-facility=/dev/null"""
    subprocess.Popen(["dnsmasq", *options.split()])
    threading.Thread(target=ThreadingHTTPServer((ADDRESS, 80), Mirror).serve_forever, daemon=True).start()


def lease(mac, address):
    (LEASES / mac.replace(":", "")).write_text(f"{mac},{address}\n")
