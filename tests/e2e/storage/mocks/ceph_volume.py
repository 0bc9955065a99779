#!/usr/bin/python3
"""Creates real BlueStore OSDs on sparse files, which ceph-volume refuses."""

import json
import subprocess
import sys
import tempfile
import uuid
from pathlib import Path

import disks

BOOTSTRAP = "ceph --name client.bootstrap-osd --keyring /var/lib/ceph/bootstrap-osd/ceph.keyring"


def run(command, stdin=None):
    return subprocess.check_output(command.split(), input=stdin, text=True).strip()


def option(name):
    return sys.argv[sys.argv.index(name) + 1]


def describe(disk):
    (label,) = json.loads(run(f"ceph-bluestore-tool show-label --dev {disk}")).values()
    identity = {key: label[key] for key in ("ceph_fsid", "osd_uuid")}
    return {**identity, "device": str(disk), "osd_id": int(label["whoami"]), "type": "bluestore"}


def prepare(disk):
    key, identity = run("ceph-authtool --gen-print-key"), uuid.uuid4()
    settings = {"cephx_secret": key, "crush_device_class": option("--crush-device-class")}
    number = run(f"{BOOTSTRAP} osd new {identity} -i -", json.dumps(settings))

    directory = tempfile.mkdtemp()
    Path(directory, "block").symlink_to(disk)
    run(f"ceph-osd --mkfs --no-mon-config -i {number} --osd-uuid {identity} --osd-data {directory} --key {key}")


def activate(disk):
    directory = f"/var/lib/ceph/osd/ceph-{describe(disk)['osd_id']}"
    run(f"ceph-bluestore-tool prime-osd-dir --no-mon-config --dev {disk} --path {directory}")
    run(f"ln -sfn {disk} {directory}/block")
    run(f"chown -R ceph:ceph {directory} {disk}")


words = " ".join(sys.argv)
if "inventory" in words:
    print(json.dumps({"available": not disks.signature(Path(sys.argv[-1])), "rejected_reasons": []}))
elif "lvm list" in words:
    print("{}")
elif "raw list" in words:
    osds = [describe(disk) for disk in disks.find() if disks.signature(disk) == "ceph_bluestore"]
    print(json.dumps({osd["osd_uuid"]: osd for osd in osds}))
elif "raw prepare" in words:
    prepare(option("--data"))
elif "raw activate" in words:
    activate(option("--device"))
else:
    sys.exit(f"the mock has no such command: {words}")
