"""Connects pods to each other, to the test and, if their NetworkPolicies allow it, to a model hub."""

import threading
from ipaddress import ip_address, ip_network

from checkpoints import INSTALLATION
from hub import Hub

from kit.kubernetes import selects
from kit.namespaces import add_node, ip
from kit.runner import sh

ROUTER = "10.244.0.1"
HUB_ADDRESS, HUB_PORT = "198.51.100.1", 443


def create(download_seconds):
    sh("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "up", "type", "bridge")
    sh("ip", "address", "add", f"{ROUTER}/24", "dev", "pods")
    sh("ip", "address", "add", f"{HUB_ADDRESS}/32", "dev", "lo")

    hub = Hub(INSTALLATION / "cache", HUB_ADDRESS, HUB_PORT, download_seconds)
    threading.Thread(target=hub.serve_forever, daemon=True).start()


def attach(name, address, has_egress):
    add_node(name)
    sh("ip", "link", "add", name, "up", "master", "pods", "type", "veth", "peer", "name", "eth0", "netns", name)
    ip(name, "link set eth0 up", f"address add {address}/24 dev eth0")
    if has_egress:
        ip(name, f"route add default via {ROUTER}")
        return

    # A NetworkPolicy drops packets without an answer, as this absent router does.
    ip(name, "neighbour add 10.244.0.254 lladdr 02:00:00:00:00:fe dev eth0", "route add default via 10.244.0.254")


def allows_hub(rule):
    def contains(cidr):
        return ip_address(HUB_ADDRESS) in ip_network(cidr)

    if "ports" in rule and all(port["port"] != HUB_PORT for port in rule["ports"]):
        return False
    if "to" not in rule:
        return True

    blocks = [peer["ipBlock"] for peer in rule["to"] if "ipBlock" in peer]
    return any(contains(block["cidr"]) and not any(map(contains, block.get("except", []))) for block in blocks)


def reaches_hub(bundle, pod):
    labels = pod.template["metadata"]["labels"]
    policies = [item["spec"] for item in bundle.of("NetworkPolicy") if item["metadata"]["namespace"] == pod.namespace]
    policies = [spec for spec in policies if "Egress" in spec["policyTypes"] and selects(spec["podSelector"], labels)]
    return not policies or any(allows_hub(rule) for spec in policies for rule in spec.get("egress", []))
