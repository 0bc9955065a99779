"""Builds container images from local programs, under the names that kubeadm pulls.

Usage: images.py ROOTFS OUTPUT.tar ETCD_BIN KUBERNETES_BIN...
"""

import hashlib
import io
import json
import re
import subprocess
import sys
import tarfile
from pathlib import Path

SHELL = "example.test/shell:1"
PAUSE = ["sh", "-c", "trap exit TERM; sleep 9999999 & wait"]
NVIDIA_SMI = b'#!/bin/sh\n[ -n "$FAKE_GPUS" ] && echo "GPU 0: fake $FAKE_GPUS"\n'
# No etcd 3.6 is packaged, so its image contains etcd 3.5 and translates the two flags that 3.6 renamed.
ETCD_3_6 = b"""#!/bin/sh
for flag; do
  shift
  case $flag in
    --feature-gates=InitialCorruptCheck=true) flag=--experimental-initial-corrupt-check=true ;;
    --watch-progress-notify-interval=*) flag=--experimental-${flag#--} ;;
  esac
  set -- "$@" "$flag"
done
exec /bin/etcd "$@"
"""


def output(*command):
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def add(archive, name, data):
    entry = tarfile.TarInfo(name.lstrip("/"))
    entry.size, entry.mode = len(data), 0o755
    archive.addfile(entry, io.BytesIO(data))


def layer(root, name, programs):
    """BusyBox, the dynamic loader and the given programs."""
    libraries = re.findall(r"(/\S+) \(0x", output("chroot", root, "ldd", "/usr/bin/true"))
    libraries += [f"/lib/x86_64-linux-gnu/{name}" for name in ("libresolv.so.2", "libpthread.so.0", "libdl.so.2")]
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as archive:
        add(archive, "/bin/busybox", (root / "usr/bin/busybox").read_bytes())
        add(archive, "/bin/nvidia-smi", NVIDIA_SMI)
        for path in libraries:
            add(archive, path, (root / path[1:]).read_bytes())
        for program in programs:
            add(archive, f"/bin/{program.name}", program.read_bytes())
        if "/etcd:3.6." in name:
            add(archive, "/usr/local/bin/etcd", ETCD_3_6)
        for applet in ("sh", "sleep", "cat", "grep"):
            entry = tarfile.TarInfo(f"bin/{applet}")
            entry.type, entry.linkname = tarfile.SYMTYPE, "/bin/busybox"
            archive.addfile(entry)
    return data.getvalue()


def images(etcd, directories):
    """The programs of each image, by image name."""
    found = {SHELL: []}
    for directory in map(Path, directories):
        version = output(directory / "kubeadm", "version", "-o", "short").strip()
        for name in output(directory / "kubeadm", "config", "images", "list", "--kubernetes-version", version).split():
            program = name.rsplit("/", 1)[1].split(":")[0]
            if program == "etcd":
                found[name] = [Path(etcd, tool) for tool in ("etcd", "etcdctl")]
            else:
                found[name] = [directory / program] if program.startswith("kube-") and program != "kube-proxy" else []
    return found


def main(root, destination, etcd, *directories):
    manifest = []
    with tarfile.open(destination, "w") as archive:
        for index, (name, programs) in enumerate(images(etcd, directories).items()):
            data = layer(Path(root), name, programs)
            config = {
                "architecture": "amd64",
                "os": "linux",
                "config": {"Env": ["PATH=/usr/local/bin:/bin"], "Entrypoint": PAUSE, "Labels": {"name": name}},
                "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(data).hexdigest()]},
            }
            add(archive, f"{index}.tar", data)
            add(archive, f"{index}.json", json.dumps(config).encode())
            manifest.append({"Config": f"{index}.json", "RepoTags": [name], "Layers": [f"{index}.tar"]})
        add(archive, "manifest.json", json.dumps(manifest).encode())


if __name__ == "__main__":
    main(*sys.argv[1:])
