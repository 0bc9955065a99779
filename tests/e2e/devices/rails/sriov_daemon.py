"""Replaces the SR-IOV config daemon: reports a server's ports, and creates the VFs that the operator requests."""

from rails.operators import NAMESPACE
from rails.server import TOTAL_VFS

from controllers import api
from namespaces import ip

SRIOV = "sriovnetwork.openshift.io/v1"


def sync(server):
    state = api.call("GET", api.path(SRIOV, "SriovNetworkNodeState", NAMESPACE, server.name), codes=(200, 404))
    if state["kind"] == "Status":
        return

    if not state.get("status", {}).get("interfaces"):
        report_ports(server, state)
    for request in state["spec"].get("interfaces", []):
        configure_port(server, request)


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
        }
        for port, name in server.interfaces.items()
    ]
    api.merge(state, {"status": {"syncStatus": "Succeeded", "interfaces": interfaces}}, "/status")

    # The operator does not watch the status. A new label saves the wait for its periodic reconciliation.
    api.merge(api.new("v1", "Node", server.name), {"metadata": {"labels": {"example.com/ports": "reported"}}})


def configure_port(server, request):
    port = next(port for port in server.ports if port.pci_address == request["pciAddress"])
    for _ in range(server.vf_counts[port], request["numVfs"]):
        if "mtu" in request:
            ip(server.name, f"link set {server.interfaces[port]} up mtu {request['mtu']}")
        server.add_vf(port)
