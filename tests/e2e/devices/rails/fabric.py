"""Connects servers to the RoCE switches of a bundle, and sends datagrams between pods."""

import collections
import itertools
import re
from ipaddress import ip_network

import switches
from rails.ports import ends
from rails.project import BUILD

from kit.namespaces import add_node, ip
from kit.runner import sh
from network.lab import Lab
from packets import probe


def interface_name(end):
    return re.sub(r"\W", "p", end.port)


class Fabric:
    # The network lab's translation of a switch file uses `ports`, `bonds` and `daemons`.
    start_switch = Lab.start_switch

    def __init__(self):
        self.ports, self.bonds, self.daemons = collections.defaultdict(dict), {}, {}
        sh("install", "-d", "-o", "frr", "-g", "frr", "/run/frr")

    def connect(self, installation):
        """Adds the missing cables, and loads the switch files. Only bridged switches can be configured again."""
        project = installation.project
        for switch in self.ports:
            ip(switch, "link delete br0")

        for cable in project.cables:
            a, b = ends(cable)
            if project.fabrics[cable["fabric"]]["kind"] != "roce" or interface_name(b) in self.ports.get(b.device, {}):
                continue
            if a.device in installation.agents:
                self.plug(next(port.plug for port in project.ports[a.device] if port.peer == b), b, a)
            elif a.device not in project.ports:
                sh("ip", "link", "add", "near", "type", "veth", "peer", "name", "far")
                self.plug("near", a, b)
                self.plug("far", b, a)

        for switch in self.ports:
            self.start_switch(switch, switches.read(BUILD / "network/switches", switch, None))

    def plug(self, veth, end, peer):
        if end.device not in self.ports:
            add_node(end.device, "ipv4.ip_forward=1")
        self.ports[end.device][interface_name(end)] = peer.device

        sh("ip", "link", "set", veth, "netns", end.device)
        ip(end.device, f"link set {veth} name {interface_name(end)} up")


class ExistingFabric:
    """The user's own equipment: one bridge per rail, and a router with the declared gateways."""

    NODE = "router"

    def connect(self, installation):
        add_node(self.NODE, "ipv4.ip_forward=1")
        networks = installation.project.design["networks"]
        rails = {network["rail"]: network for network in networks if network["rail"] is not None}

        for index, network in rails.items():
            address = f"{network['gateway']}/{ip_network(network['cidr']).prefixlen}"
            ip(self.NODE, f"link add rail{index} up type bridge", f"address add {address} dev rail{index}")

        ports = [port for agents in installation.agents.values() for port in agents.server.ports if port.rail]
        for port in ports:
            index = port.rail.index
            sh("ip", "link", "set", port.plug, "netns", self.NODE)
            ip(self.NODE, f"link set {port.plug} mtu {rails[index]['mtu']} master rail{index} up")


def check_traffic(interfaces):
    pairs = [(a.endpoint, b.endpoint) for a, b in itertools.permutations(interfaces, 2) if a.port.rail == b.port.rail]
    assert pairs, "no two pods share a rail"
    probe("full-size datagrams arrive on every rail", pairs, rdma=True, full=True, tries=80)


def check_traffic_between_rails(interfaces):
    pairs = [(a.endpoint, b.endpoint) for a, b in itertools.permutations(interfaces, 2) if a.port.host != b.port.host]
    probe("datagrams arrive from each rail on each other rail", pairs, rdma=True)
