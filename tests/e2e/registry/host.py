"""Turns the test's namespaces into a new host. Overlays receive all changes to its files."""

import os
import tarfile
from pathlib import Path

import grpc
from server import NAME, PROGRAMS

from kit.files import put
from kit.protobuf import field
from kit.runner import sh

CHANGES = Path("/var/tmp/changes")
DOWNLOADS = Path("/var/tmp/downloads")
KUBEADM = '#!/bin/sh\nif [ "$1" = version ]; then echo v1.36.0; else echo registry.k8s.io/pause:3.10; fi\n'


def start() -> None:
    for directory in ("etc", "usr/local", "opt", "var/lib", "var/log"):
        upper, work = CHANGES / directory, Path("/var/tmp/overlays", directory)
        upper.mkdir(parents=True)
        work.mkdir(parents=True)
        options = f"lowerdir=/{directory},upperdir={upper},workdir={work}"
        sh("mount", "-t", "overlay", "lab", "-o", options, f"/{directory}")

    for directory in ("/var/lib/containerd", "/etc/ca-certificates/update.d"):
        sh("mount", "--mkdir", "-t", "tmpfs", "lab", directory)

    # Nothing listens on port 443, so a pull that bypasses the mirror fails.
    put("/etc/hosts", f"127.0.0.1 localhost {os.uname().nodename} {NAME} registry.k8s.io registry-1.docker.io\n")
    put("/etc/ca-certificates.conf", "mozilla/ISRG_Root_X1.crt\n")
    put("/usr/local/sbin/systemctl", Path(__file__).with_name("systemctl.sh").read_text(), 0o755)
    put("/usr/local/sbin/kubeadm", KUBEADM, 0o755)
    for name in ("kubelet", "runc"):
        put(f"/usr/local/sbin/{name}", "#!/bin/sh\nexit 1\n", 0o755)


def offer_containerd(version: str) -> None:
    """Puts Debian's program in the place of an upstream release."""
    architecture = sh("dpkg", "--print-architecture").strip()
    archive = DOWNLOADS / f"v{version}/containerd-static-{version}-linux-{architecture}.tar.gz"
    archive.parent.mkdir(parents=True, exist_ok=True)

    link = tarfile.TarInfo("bin/containerd")
    link.type, link.linkname = tarfile.SYMTYPE, str(PROGRAMS / "containerd")
    with tarfile.open(archive, "w:gz") as tar:
        tar.addfile(link)
    put(f"{archive}.sha256sum", sh("sha256sum", archive))


def pull(image: str) -> str:
    """Sends the kubelet's request for a pod without imagePullSecrets. Returns the error, if any."""
    # The name is field 1 of ImageSpec, which is field 1 of PullImageRequest.
    request = field(1, field(1, image))

    with grpc.insecure_channel("unix:///run/containerd/containerd.sock") as channel:
        try:
            channel.unary_unary("/runtime.v1.ImageService/PullImage")(request, timeout=90, wait_for_ready=True)
        except grpc.RpcError as error:
            return str(error.details())
    return ""


def files_with(text: str) -> dict[str, int]:
    """The modes of the files that contain the text, on the host and on the user's machine."""
    found = sh("grep", "-rlF", "--devices=skip", text, "/var/tmp", "/run", "/var/lib/containerd", codes=(0, 1))
    return {path.removeprefix(str(CHANGES)): os.stat(path).st_mode & 0o777 for path in found.splitlines()}
