"""Mounts the Ceph volumes with the kernel of a QEMU guest. Each visit is a new boot, so nothing is cached."""

import re
import shlex
import shutil
from pathlib import Path

import ceph_csi
import containers

from kit.runner import sh

WORK = Path("/var/tmp/guest")
QEMU = (
    "qemu-system-x86_64 -accel tcg -m 512M -nodefaults -display none -no-reboot -serial stdio "
    "-netdev user,id=lan -device e1000,netdev=lan,romfile= -kernel /image/vmlinuz -initrd /guest/initramfs"
)
KERNEL_OPTIONS = "console=ttyS0 quiet panic=-1 mitigations=off nowatchdog no_timer_check cryptomgr.notests"


def boot(tasks):
    WORK.mkdir(exist_ok=True)
    shutil.copy(containers.HERE / "init.sh", WORK / "init")
    (WORK / "tasks").write_text("\n".join(map(shlex.join, tasks)) + "\n")
    archive = sh("cpio", "--quiet", "--create", "--format=newc", stdin="init\ntasks\n", cwd=WORK)
    (WORK / "initramfs").write_bytes((containers.IMAGE / "base.cpio").read_bytes() + archive.encode())

    mounts = {"/image": containers.IMAGE, "/guest": WORK}
    console = containers.run(ceph_csi.HOST, [*QEMU.split(), "-append", KERNEL_OPTIONS], mounts)
    assert "all tasks finished" in console, console
    return console


def visit(volumes, file):
    """Adds a file to each volume, and compares the older files with their checksums."""
    tasks = [[f"use_{volume.kind}", volume.name, file, *volume.kernel_arguments()] for volume in volumes]
    console = boot(tasks)

    for volume in volumes:
        found = dict(re.findall(rf"checksum {volume.name}/(\S+)\.data (\w+)", console))
        volume.checksums[file] = found[file]
        assert found == volume.checksums, (volume.name, found, volume.checksums)
    print(f"ok   {file}: intact and writable:", *(volume.name for volume in volumes), flush=True)
