"""Installs and changes Calico with its real operator. Calico's agents do not run."""

import designs
import installation
from daemons import eventually

from kit import api
from kit.bundle import edit

LINK_MTU = 1500
VXLAN_HEADER = 50


def observe():
    """The settings that the agents would read."""
    pools = [pool["spec"] for pool in api.items("crd.projectcalico.org/v1", "IPPool")]
    agents = api.call("GET", api.path("apps/v1", "DaemonSet", "calico-system", "calico-node"), codes=(200, 404))
    if len(pools) != 1 or agents["kind"] == "Status":
        return None

    container = agents["spec"]["template"]["spec"]["containers"][0]
    variables = {entry["name"]: entry.get("value") for entry in container["env"]}
    return {
        "vxlan": pools[0].get("vxlanMode", "Never"),
        "ipip": pools[0].get("ipipMode", "Never"),
        "backend": variables["CALICO_NETWORKING_BACKEND"],
        "mtu": int(variables["FELIX_VXLANMTU"]),
    }


def health():
    found = api.items("operator.tigera.io/v1", "TigeraStatus")
    return {item["metadata"]["name"]: api.condition(item, "Available").get("status") for item in found}


def settles_with(**expected):
    assert eventually(lambda: observe() == expected, 300), observe()
    assert eventually(lambda: health().items() >= {("calico", "True"), ("ippools", "True")}, 300), health()

    installation.install_again()
    assert observe() == expected, observe()


def encapsulation():
    designs.build(settings="pods { cni = calico, encapsulation = vxlan }")
    installation.start("crd.projectcalico.org.v1", "tigera-operator")
    installation.install()
    settles_with(vxlan="Always", ipip="Never", backend="vxlan", mtu=LINK_MTU - VXLAN_HEADER)

    edit("= vxlan", "= none")
    installation.roll_out()
    assert observe()["backend"] == "bird", "the tunnel was removed before the agents used BGP"
    settles_with(vxlan="Never", ipip="Never", backend="bird", mtu=LINK_MTU)

    edit("= none", "= vxlan")
    installation.roll_out()
    settles_with(vxlan="Always", ipip="Never", backend="vxlan", mtu=LINK_MTU - VXLAN_HEADER)


TESTS = {"encapsulation": encapsulation}
