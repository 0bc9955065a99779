"""Replaces the SR-IOV config daemon: reports a server's ports, and applies the operator's requests."""

import time

from rails.operators import NAMESPACE
from rails.server import TOTAL_VFS

from kit import api
from kit.namespaces import ip

SRIOV = "sriovnetwork.openshift.io/v1"
# The real daemon writes this file while the node state has an RDMA mode. Source: its function SetRDMASubsystem.
MODULE_OPTIONS = "/etc/modprobe.d/sriov_network_operator_modules_config.conf"
# The real daemon drains and reboots the node, so a rollout must wait for a reset.
RESET_SECONDS = 30
reset_starts = {}


def sync(server):
    state = api.call("GET", api.path(SRIOV, "SriovNetworkNodeState", NAMESPACE, server.name), codes=(200, 404))
    if state["kind"] == "Status":
        return

    if not state.get("status", {}).get("interfaces"):
        report_ports(server, state)
        # The operator does not watch the status. A new label saves the wait for its periodic reconciliation.
        api.merge(api.new("v1", "Node", server.name), {"metadata": {"labels": {"example.com/ports": "reported"}}})
        return

    requests, mode = state["spec"].get("interfaces", []), state["spec"].get("system", {}).get("rdmaMode")
    if not requests and not mode and not is_reset(server):
        reset(server, state)
        return

    if mode:
        server.root.write(MODULE_OPTIONS, f"options ib_core netns_mode={int(mode == 'shared')}\n")
    for request in requests:
        configure_port(server, request)
    report_ports(server, state)


def is_reset(server):
    return not any(server.vf_counts.values()) and not server.root.path(MODULE_OPTIONS).exists()


def reset(server, state):
    api.merge(state, {"status": {"syncStatus": "InProgress"}}, "/status")
    if time.monotonic() < reset_starts.setdefault(server.name, time.monotonic()) + RESET_SECONDS:
        return

    del reset_starts[server.name]
    server.root.path(MODULE_OPTIONS).unlink(missing_ok=True)
    for port in server.ports:
        server.remove_vfs(port)


def report_ports(server, state):
    interfaces = [
        {
            "name": name,
            "pciAddress": port.pci_address,
            "vendor": "15b3",
            "deviceID": port.device_id,
            "driver": "mlx5_core",
            "linkType": "IB" if port.is_infiniband else "ETH",
            "totalvfs": TOTAL_VFS,
            **({"numVfs": server.vf_counts[port]} if server.vf_counts[port] else {}),
        }
        for port, name in server.interfaces.items()
    ]
    status = {"syncStatus": "Succeeded", "interfaces": interfaces}
    if state.get("status") != status:
        api.merge(state, {"status": status}, "/status")


def configure_port(server, request):
    port = next(port for port in server.ports if port.pci_address == request["pciAddress"])
    for _ in range(server.vf_counts[port], request["numVfs"]):
        if "mtu" in request:
            ip(server.name, f"link set {server.interfaces[port]} up mtu {request['mtu']}")
        server.add_vf(port)
