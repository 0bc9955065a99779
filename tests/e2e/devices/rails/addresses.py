"""Checks the address blocks that nv-ipam assigns, and the addresses and routes of pods."""

import collections
import json
from ipaddress import collapse_addresses, ip_address, ip_network

from rails.installation import address_pools, allocations

from kit.namespaces import check, run


def expect_none(exceptions, description):
    check(not exceptions, description + (f"; {len(exceptions)} exceptions: {exceptions[:2]}" if exceptions else ""))


def blocks():
    """Maps an address pool and a node to the node's block."""
    return {
        (pool["metadata"]["name"], block["nodeName"]): block for pool in address_pools() for block in allocations(pool)
    }


def contains(block, address):
    if "prefix" in block:
        return address in ip_network(block["prefix"]) and str(address) != block.get("gateway")

    first, last = ip_address(block["startIP"]), ip_address(block["endIP"])
    return first.version == address.version and first <= address <= last


def can_assign(pool, address):
    spec = pool["spec"]
    if str(address) == spec.get("gateway") or any(contains(entry, address) for entry in spec.get("exclusions", [])):
        return False
    return any(contains(block, address) for block in allocations(pool))


def planned_addresses(project):
    """The address of a node on a /31 rail is planned for the node's pod, so it is not included."""
    planned = {network["gateway"] for network in project.design["networks"]}
    for row in project.addresses:
        planned.add(row["gateway"])
        if row["device"] not in project.rdma_nodes or row["prefix_length"] != "31":
            planned.add(row["address"])
    return {ip_address(address) for address in planned if address}


def subnets(project, rail):
    return [
        ip_network(network["cidr"])
        for network in project.design["networks"]
        if network["fabric"] is not None
        and project.design["fabrics"][network["fabric"]]["name"] == rail.fabric
        and network["rail"] in (None, rail.index)
        and network["plane"] in (None, rail.plane)
    ]


def check_pods(project, interfaces):
    planned = planned_addresses(project)
    exposed = [str(address) for pool in address_pools() for address in planned if can_assign(pool, address)]
    expect_none(exposed, "no address block offers a planned address")

    uses = collections.Counter([*planned, *(ip_address(endpoint.address) for endpoint, _ in interfaces)])
    repeated = [str(address) for address, count in uses.items() if count > 1]
    expect_none(repeated, f"{len(interfaces)} pod interfaces have unique addresses")

    misplaced = [
        endpoint
        for endpoint, port in interfaces
        if not any(ip_address(endpoint.address) in subnet for subnet in subnets(project, port.rail))
    ]
    expect_none(misplaced, "each address belongs to the rail of its port")
    check_routes(project, interfaces)


def check_routes(project, interfaces):
    rails = list(collapse_addresses(subnet for _, port in interfaces for subnet in subnets(project, port.rail)))
    destinations = {
        route["dst"]
        for pod in {endpoint.node for endpoint, _ in interfaces}
        for route in json.loads(run(pod, f"ip -j -{rails[0].version} route"))
    }

    wide = [
        destination
        for destination in destinations - {"fe80::/64"}
        if destination == "default" or not any(ip_network(destination).subnet_of(rail) for rail in rails)
    ]
    expect_none(wide, "the pods' routes cover only rails")
