"""Runs kube-vip on each control plane host, and stops the leader until every host has held the address."""

import contextlib
import os
import select
import socket
import threading
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from rails import host_files
from rails.programs import Program, arguments, container, environment
from rails.project import DESIGN, Project, use_case
from rails.server import links

from kit import control_plane
from kit.bundle import load
from kit.namespaces import inside, wait
from kit.runner import aic, sh

API_PORT = 6443
MANIFEST = "/etc/kubernetes/aic/kube-vip.yaml"
CLIENT_ADDRESS = "10.10.0.254/24"


def relay(client):
    with client, socket.create_connection(("127.0.0.1", API_PORT)) as server, contextlib.suppress(ConnectionError):
        while True:
            source = select.select([client, server], [], [])[0][0]
            data = source.recv(65536)
            if not data:
                return
            (server if source is client else client).sendall(data)


def serve_api(host):
    """Forwards the host's API port to the lab's only API server."""
    with inside(host):
        listener = socket.create_server(("", API_PORT))

    def accept():
        while True:
            client, _ = listener.accept()
            threading.Thread(target=relay, args=[client], daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()


def start_host(project, name):
    """Returns the host's kube-vip."""
    server = host_files.boot(project, name)
    for port in server.ports:
        sh("ip", "link", "set", port.plug, "master", "lan")
    serve_api(name)

    (pod,) = load(project.host_file(name, MANIFEST))
    pod["spec"]["nodeName"] = name
    aliases = (f"{alias['ip']} {' '.join(alias['hostnames'])}\n" for alias in pod["spec"]["hostAliases"])
    server.root.write("/etc/hosts", "".join(aliases))
    server.root.write(container(pod)["volumeMounts"][0]["mountPath"], Path(os.environ["KUBECONFIG"]).read_text())

    capabilities = ",+".join(["-all", *container(pod)["securityContext"]["capabilities"]["add"]]).lower()
    command = ["setpriv", f"--bounding-set={capabilities}", "kube-vip", *arguments(pod)]
    with inside(name):
        return Program(server.root, command, environment(pod))


def interfaces_with(host, address):
    return [name for name, link in links(host).items() if any(entry["local"] == address for entry in link["addr_info"])]


def check_failover():
    project = Project()
    endpoint, hosts = project.install_plan["endpoint"], project.install_plan["servers"]
    address = urlsplit(endpoint).hostname
    assert len(hosts) == 3, hosts

    control_plane.start()
    sh("ip", "link", "add", "lan", "up", "type", "bridge")
    sh("ip", "address", "add", CLIENT_ADDRESS, "dev", "lan")
    running = {host: start_host(project, host) for host in hosts}

    def find_holders():
        for program in running.values():
            program.assert_running()
        return [host for host in hosts if interfaces_with(host, address)]

    while running:
        holders = wait(find_holders)
        assert len(holders) == 1 and holders[0] in running, f"{holders} hold {address}; {list(running)} run kube-vip"

        (host,) = holders
        interfaces = interfaces_with(host, address)
        assert interfaces == interfaces_with(host, project.nodes[host]["address"]), f"{host} uses {interfaces}"
        request = f"--server={endpoint} --request-timeout=3s get --raw /readyz"
        assert wait(partial(control_plane.kubectl, request, codes=(0, 1))) == "ok", f"{host} does not answer"

        print(f"ok   {host} answers at {address} on {interfaces[0]}", flush=True)
        running.pop(host).stop()


def case(name):
    use_case(name)
    check_failover()


def grow():
    """Locks the design without the host `extra` and its pool."""
    use_case("vip-grow")
    DESIGN.write_text("".join(line for line in DESIGN.read_text().splitlines(keepends=True) if "extra" not in line))
    aic("lock")
    case("vip-grow")


TESTS = {"vip-worker": partial(case, "vip-worker"), "vip-mixed": partial(case, "vip-mixed"), "vip-grow": grow}
