"""Test hosts in network namespaces that have no connection to the machine's network."""

import contextlib
import ctypes
import os
import subprocess
import sys
import time
from pathlib import Path

CLONE_NEWNET = 0x40000000
failures = []


def isolate():
    """Restarts this script in new network, mount and PID namespaces, which end with it."""
    if os.getpid() != 1 or "AIC_ISOLATED" not in os.environ:
        command = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child"]
        os.execvpe("unshare", [*command, sys.executable, *sys.argv], dict(os.environ, AIC_ISOLATED="1"))
    for directory in ("/run", "/var/tmp"):
        subprocess.run(["mount", "-t", "tmpfs", "lab", directory], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def check(passed, description):
    print("ok  " if passed else "FAIL", description, flush=True)
    if not passed:
        failures.append(description)
    return passed


def wait(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(0.3)
    return result


@contextlib.contextmanager
def inside(node):
    def enter(file):
        if ctypes.CDLL(None).setns(file.fileno(), CLONE_NEWNET):
            sys.exit(f"cannot enter {file.name}")

    with open("/proc/self/ns/net") as original, open(f"/run/netns/{node}") as target:
        enter(target)
        try:
            yield
        finally:
            enter(original)


def run(node, command, stdin=None, env=None):
    with inside(node):
        result = subprocess.run(
            command.split(), input=stdin, env=env, text=True, capture_output=True, timeout=60, check=False
        )
    if result.returncode:
        sys.exit(f"{node}: {command}: {stdin}\n{result.stdout}{result.stderr}")
    return result.stdout


def ip(node, *commands):
    if commands:
        run(node, "ip -batch -", "\n".join(commands) + "\n")


def sysctl(node, *settings):
    with inside(node):
        for key, value in (setting.split("=") for setting in settings):
            Path("/proc/sys/net", key.strip().replace(".", "/")).write_text(value)


def add_node(node, *settings):
    subprocess.run(["ip", "netns", "add", node], check=True)
    sysctl(
        node,
        "ipv6.conf.default.disable_ipv6=1",
        "ipv4.conf.all.rp_filter=0",
        "ipv4.conf.default.rp_filter=0",
        *settings,
    )
    ip(node, "link set lo up")
