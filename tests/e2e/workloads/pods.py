"""Runs a generated pod as a process, with its user, capabilities, variables, /dev/shm and DNS names."""

import os
import socket
import subprocess
from pathlib import Path

from kit.namespaces import add_node, inside, ip, wait
from kit.pods import environment, expand, setpriv
from kit.runner import sh


def connect(names):
    """Creates one network namespace for each DNS name."""
    add_node("switch")
    ip("switch", "link add br0 up type bridge")
    hosts = "127.0.0.1 localhost\n"
    for index, name in enumerate(names):
        add_node(name)
        ip(
            name,
            f"link add eth0 up type veth peer name port{index} netns switch",
            f"address add 10.244.0.{index + 2}/24 dev eth0",
        )
        ip("switch", f"link set port{index} up master br0")
        hosts += f"10.244.0.{index + 2} {name} {name.split('.')[0]}\n"
    users = "root:x:0:0::/var/tmp:/bin/sh\nmpiuser:x:1000:1000::/home/mpiuser:/bin/sh\n"
    # The test has its own mount namespace, so the machine's files do not change.
    for name, text in {"hosts": hosts, "nsswitch.conf": "hosts: files\npasswd: files\n", "passwd": users}.items():
        Path(name).write_text(text)
        sh("mount", "--bind", name, f"/etc/{name}")


def start(name, spec, command=None, variables=None, annotations=None, image_user=0, mounts=()):
    """The arguments after `spec` stand for what the controller, the image and the node provide."""

    def field(source):
        path = source["fieldRef"]["fieldPath"]
        return spec["nodeName"] if path == "spec.nodeName" else annotations[path.split("'")[1]]

    container = spec["containers"][0]
    inherited = {"PATH": os.environ["PATH"], "HOME": "/run", "TMPDIR": "/run", **(variables or {})}
    env = environment(container, field, inherited)

    security = container["securityContext"]
    user = security.get("runAsUser", image_user)
    restrict = setpriv(security | {"runAsUser": user, "runAsGroup": user})

    shm = next(
        (
            volume["emptyDir"]["sizeLimit"].removesuffix("i")
            for volume in spec.get("volumes", [])
            if volume["name"] == "shm" and "sizeLimit" in volume["emptyDir"]
        ),
        "64M",
    )
    mounts = [*mounts, f"-t tmpfs -o size={shm} shm /dev/shm", "-t tmpfs pod /run"]
    setup = "; ".join([f"hostname {name.split('.')[0]}", *(f"mount {mount}" for mount in mounts), 'exec "$@"'])
    enter = (
        f"nsenter --net=/run/netns/{name} unshare --mount --uts --ipc --pid --mount-proc --kill-child sh -ec".split()
    )

    command = command or [expand(word, env) for word in container["command"] + container.get("args", [])]
    return subprocess.Popen(
        [*enter, setup, "pod", *restrict, *command],
        env=env,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )


def output(process):
    try:
        text = process.communicate(timeout=180)[0]
    except subprocess.TimeoutExpired:
        process.kill()
        text = process.communicate()[0]
    assert process.returncode == 0, text[-2500:]
    return text


def wait_for_port(pod, port, process):
    def is_open():
        with inside(pod), socket.socket() as client:
            return client.connect_ex(("127.0.0.1", port)) == 0

    assert wait(lambda: is_open() or process.poll() is not None, 120) and is_open(), output(process)
