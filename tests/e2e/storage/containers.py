"""Runs a program in the Debian tree, with the network and the fake /dev of one host."""

import os
import shlex
import subprocess
import tempfile
from pathlib import Path

from kit.runner import sh

HERE = Path(__file__).resolve().parent
IMAGE = Path(os.environ["AIC_CEPH"])
DEBIAN = IMAGE / "debian"
LAYER = Path("/var/tmp/layer")
# The address of the API server and of the bridge that connects the hosts.
GATEWAY = "10.10.0.1"
VARIABLES = {
    "PATH": "/usr/local/bin:/usr/bin:/usr/sbin",
    "PYTHONPYCACHEPREFIX": "/bytecode",
    "KUBERNETES_SERVICE_HOST": GATEWAY,
    "KUBERNETES_SERVICE_PORT": "6443",
}


def host_path(host, path):
    return Path("/var/tmp/hosts", host, path.lstrip("/"))


def prepare():
    """Creates the layer with the programs under test and the mocks."""
    programs = LAYER / "usr/local/bin"
    programs.mkdir(parents=True)
    os.mkdir("/var/tmp/bytecode")

    for name in ("rook", "local-path-provisioner", "nfsplugin"):
        (programs / name).symlink_to(f"/programs/{name}")
    for name in ("lsblk", "udevadm", "ceph-volume"):
        (programs / name).symlink_to(f"/mocks/{name.replace('-', '_')}.py")
    (programs / "mount").symlink_to("/mocks/mount.py")
    (programs / "dmsetup").symlink_to("/usr/bin/true")


def command(host, arguments, mounts, variables):
    """`mounts` maps directories in the container to directories of the lab."""
    work = tempfile.mkdtemp(dir="/var/tmp", prefix="container-")
    script = [
        f"cd {work}",
        "mkdir root upper work",
        f"mount -t overlay lab -o lowerdir={LAYER}:{DEBIAN},upperdir=upper,workdir=work root",
        "mount -t proc -o ro lab root/proc",
        f"hostname {host}",
    ]

    programs = {"/programs": os.environ["AIC_STORAGE"], "/mocks": HERE / "mocks"}
    shared = {"/dev": host_path(host, "/dev"), "/bytecode": "/var/tmp/bytecode"}
    for target, source in sorted((programs | shared | mounts).items()):
        mode = "ro" if target in programs else "rw"
        script.append(shlex.join(["mount", "--bind", "-o", f"{mode},X-mount.mkdir", str(source), f"root{target}"]))

    assignments = [f"{name}={value}" for name, value in (VARIABLES | variables).items()]
    script.append(shlex.join(["exec", "env", "-i", *assignments, "chroot", "root", *arguments]))
    return ["nsenter", f"--net=/run/netns/{host}", "unshare", "--mount", "--uts", "sh", "-ec", "\n".join(script)]


def run(host, arguments, mounts=None):
    return sh(*command(host, arguments, mounts or {}, {}), stdin="")


def start(host, arguments, mounts, variables, log):
    with log.open("a") as output:
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
        return subprocess.Popen(command(host, arguments, mounts, variables), start_new_session=True, **streams)
