"""Stands in for the CNI, kube-proxy and CoreDNS. It enforces no NetworkPolicy."""

import contextlib
import ipaddress
import socket
import socketserver
import threading

from daemons import STATE

from kit import api
from kit.runner import sh

# The address at which pods reach the lab's own servers.
LAB = "10.244.0.1"
# The first Service address, which is in the API server's certificate.
API_SERVER = "10.0.0.1"
HOSTS = STATE / "hosts"
# Only a pod with real programs has a network namespace. The other pods get local addresses.
BRIDGED = map(str, list(ipaddress.ip_network("10.244.1.0/24").hosts()))
LOCAL = map(str, list(ipaddress.ip_network("10.245.0.0/22").hosts()))

domain = "cluster.local"
# More DNS records, by name.
records = {"localhost": "127.0.0.1"}
proxies = {}


def start():
    commands = ["link add pods address 02:00:00:00:00:01 up type bridge", f"address add {LAB}/16 dev pods"]
    commands += [f"route add local {cidr} dev lo" for cidr in ("10.0.0.0/24", "10.10.0.0/24", "10.245.0.0/22")]
    sh("ip", "-batch", "-", stdin="\n".join(commands))
    HOSTS.touch()


def add_namespace():
    """Returns the address of a new network namespace, which is also its name."""
    address = next(BRIDGED)
    outside = [f"netns add {address}", f"link add {address} master pods up type veth peer eth0 netns {address}"]
    sh("ip", "-batch", "-", stdin="\n".join(outside))

    inside = [
        "link set lo up",
        "link set eth0 up",
        f"address add {address}/16 dev eth0",
        f"route add default via {LAB}",
    ]
    sh("ip", "-netns", address, "-batch", "-", stdin="\n".join(inside))
    return address


def backends(service, port_name):
    metadata = service["metadata"]
    path = api.path("discovery.k8s.io/v1", "EndpointSlice", metadata["namespace"])
    for group in api.call("GET", f"{path}?labelSelector=kubernetes.io/service-name={metadata['name']}")["items"]:
        ports = [port["port"] for port in group["ports"] or [] if port["name"] == port_name]
        ready = [entry["addresses"][0] for entry in group["endpoints"] or [] if entry["conditions"]["ready"]]
        yield from ((address, port) for address in ready for port in ports)


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)


class Proxy(socketserver.ThreadingTCPServer):
    """Forwards one port of a Service to the first ready pod that accepts the connection."""

    daemon_threads = True

    def __init__(self, address):
        super().__init__(address, None)
        self.backend = None
        threading.Thread(target=self.serve_forever, args=[60], daemon=True).start()

    def finish_request(self, request, _):
        for address in backends(*self.backend):
            with contextlib.suppress(OSError), socket.create_connection(address) as pod:
                threading.Thread(target=copy, args=[request, pod], daemon=True).start()
                copy(pod, request)
                return


def synchronize(pods):
    addresses = {}
    for service in api.items("v1", "Service"):
        if service["spec"]["clusterIP"] != "None":
            addresses["{name}.{namespace}".format(**service["metadata"])] = service["spec"]["clusterIP"]
            forward(service)

    lines = [f"{address} {name}" for name, address in records.items()]
    lines += [f"{address} {name} {name}.svc {name}.svc.{domain}" for name, address in addresses.items()]
    for pod in pods:
        if "subdomain" in pod["spec"] and "podIP" in pod["status"]:
            lines.append("{podIP} {hostname}.{subdomain}".format_map(pod["spec"] | pod["status"]))

    text = "\n".join([*lines, ""])
    if text != HOSTS.read_text():
        HOSTS.write_text(text)


def forward(service):
    for port in service["spec"]["ports"]:
        address = service["spec"]["clusterIP"], port["port"]
        if address not in proxies:
            proxies[address] = Proxy(address)
        proxies[address].backend = service, port.get("name", "")
