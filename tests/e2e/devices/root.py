"""A private root directory for the programs of one node. Its /dev, /proc and /sys are plain directories."""

import os
import shutil
import stat
import subprocess
import tempfile
from pathlib import Path

from kit.runner import sh

ENVIRONMENT = {"PATH": "/mocks:/programs:/containerd:/usr/bin:/usr/sbin", "HOME": "/", "KUBECONFIG": "/kubeconfig"}


class ProgramError(Exception):
    def __init__(self, program, output):
        super().__init__(f"{program} failed: " + "\n      ".join(output.strip().splitlines()[-3:]))


class Root:
    def __init__(self):
        self.directory = Path(tempfile.mkdtemp(dir="/var/tmp"))

        for name in ("bin", "sbin", "lib", "lib64"):
            if Path("/usr", name).exists():
                self.mount(f"/usr/{name}", f"/usr/{name}")
                self.link(f"/{name}", f"/usr/{name}")
        self.mount("/programs", os.environ["AIC_DEVICES"])

        self.path("/tmp").mkdir()
        self.add_device("/dev/null")
        self.write("/kubeconfig", Path(os.environ["KUBECONFIG"]).read_text())

    def path(self, name):
        """The path outside the root. Its parent directory exists."""
        path = self.directory / name.lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        return path

    def write(self, name, text, mode=0o644):
        self.path(name).write_text(text)
        self.path(name).chmod(mode)

    def link(self, name, target):
        """The link is relative, so that it cannot lead to this machine's files."""
        self.path(name).symlink_to(os.path.relpath(self.path(target), self.path(name).parent))

    def mount(self, name, source):
        self.path(name).mkdir(exist_ok=True)
        sh("mount", "--no-mtab", "--bind", "-o", "ro", source, self.path(name))

    def add_device(self, name):
        """Every device is a null device."""
        os.mknod(self.path(name), stat.S_IFCHR | 0o666, os.makedev(1, 3))

    def start(self, command, environment, output=subprocess.PIPE):
        return subprocess.Popen(
            [shutil.which("timeout"), "--foreground", "1800", shutil.which("chroot"), self.directory, *command],
            env=environment | ENVIRONMENT,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, command, environment):
        process = self.start(command, environment)
        output, _ = process.communicate(timeout=120)
        if process.returncode:
            raise ProgramError(command[0], output)
        return output
