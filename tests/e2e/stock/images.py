"""Builds a container image for any name from local programs."""

import functools
import hashlib
import io
import json
import tarfile

from . import HERE, WORK, applications, vllm_image

LIBRARIES = ["lib64/ld-linux-x86-64.so.2"] + [
    f"lib/x86_64-linux-gnu/{name}" for name in ("libc.so.6", "libresolv.so.2", "libpthread.so.0", "libdl.so.2")
]
APPLETS = ["sh", "sleep", "cat", "grep"]
# The commands that generated pods run. They all start the stand-in.
COMMANDS = ["bin/nvidia-smi", "bin/vllm", "bin/torchrun", "bin/python", "bin/python3", "usr/local/bin/kube-proxy"]
PAGES = ["index.html", "health", "healthz", "ready", "readyz"]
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
BLOBS = {}


def archive(files, links=()):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            tar.addfile(entry, io.BytesIO(content))
        for name, target in links:
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            tar.addfile(entry)
    return data.getvalue()


def blob(data, kind):
    digest = "sha256:" + hashlib.sha256(data).hexdigest()
    BLOBS[digest] = data
    return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest, "size": len(data)}


@functools.cache
def base_layer():
    files = {path: (WORK / "base" / path).read_bytes() for path in LIBRARIES}
    files["bin/busybox"] = (WORK / "tools/usr/bin/busybox").read_bytes()
    files["bin/stand-in"] = (HERE / "container.sh").read_bytes()
    files.update({f"www/{page}": b"ok\n" for page in PAGES})
    links = [(f"bin/{name}", "/bin/busybox") for name in APPLETS] + [(path, "/bin/stand-in") for path in COMMANDS]
    return blob(archive(files, links), "layer.v1.tar")


@functools.cache
def manifest(program, tag, directory):
    """`directory` has the Kubernetes programs of the release `tag`, if the lab has that release."""
    if program == vllm_image.NAME and program in applications.enabled:
        layer = blob(archive(vllm_image.FILES, vllm_image.LINKS), "layer.v1.tar")
        return image({"Env": vllm_image.ENVIRONMENT}, [layer])

    files, links = {}, []
    settings = {"Env": ["PATH=/usr/local/bin:/bin", f"IMAGE={program}:{tag}"], "Entrypoint": ["stand-in"]}
    if program in applications.APPLICATIONS:
        settings["User"] = applications.APPLICATIONS[program].user

    if program in applications.enabled:
        files, links = applications.files(program), applications.LINKS
        settings.update(applications.settings(program))
        if program == "kube-proxy":
            files["bin/kube-proxy"] = (directory / program).read_bytes()
    elif program == "etcd":
        files = {f"bin/{name}": (WORK / "tools/usr/bin" / name).read_bytes() for name in ("etcd", "etcdctl")}
        files.update({"usr/local/bin/etcd": ETCD_3_6} if tag.startswith("3.6.") else {})
    elif program == "node-problem-detector":
        # Its pod also runs `sh -c dmesg`, with options that BusyBox lacks.
        files = dict.fromkeys([program, "usr/local/bin/sh"], (HERE / "container.sh").read_bytes())
    elif program in ("kube-apiserver", "kube-controller-manager", "kube-scheduler"):
        files = {f"bin/{program}": (directory / program).read_bytes()}
    layers = [base_layer()] + ([blob(archive(files, links), "layer.v1.tar")] if files else [])
    return image(settings, layers)


def image(settings, layers):
    config = {
        "architecture": "amd64",
        "os": "linux",
        "config": settings,
        "rootfs": {"type": "layers", "diff_ids": [layer["digest"] for layer in layers]},
    }
    config = blob(json.dumps(config).encode(), "config.v1+json")
    kind = "manifest.v1+json"
    document = {
        "schemaVersion": 2,
        "mediaType": f"application/vnd.oci.image.{kind}",
        "config": config,
        "layers": layers,
    }
    return blob(json.dumps(document).encode(), kind)
