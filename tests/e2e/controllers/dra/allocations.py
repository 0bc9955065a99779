"""Reads the devices that kube-scheduler has given to the running pods."""

from dra import drivers, published
from dra.servers import SYSTEMS
from jobs import observe

from kit import api, nodes
from kit.namespaces import wait


def devices(pod, driver):
    found = []
    for status in pod["status"].get("resourceClaimStatuses", []):
        path = api.path(nodes.DRA, "ResourceClaim", pod["metadata"]["namespace"], status["resourceClaimName"])
        used = (claim["name"] for each in pod["spec"]["containers"] for claim in each["resources"].get("claims", []))
        assert status["name"] in used, f"no container uses the claim {status['name']}"
        found += api.call("GET", path)["status"]["allocation"]["devices"]["results"]

    names = {result["device"] for result in found if result["driver"] == driver}
    return [device for device in drivers.slices.get((pod["spec"]["nodeName"], driver), []) if device.name in names]


def roots(pod, driver):
    return sorted(device.attributes[published.ROOT] for device in devices(pod, driver))


def expect(name, pods, gpus, rails=0, channels=0):
    """Waits for the pods of a workload, checks the devices of each, and returns the pods."""
    assert wait(lambda: len(observe.running(name)) == pods, 180), f"{name} does not have {pods} running pods"

    for pod in observe.running(name):
        count = len(devices(pod, published.GPUS)) + drivers.plugin_gpus(pod)
        assert count == gpus, f"a pod of {name} has {count} GPUs instead of {gpus}"
        assert len(devices(pod, published.DOMAINS)) == channels

        server = SYSTEMS[drivers.hosts[pod["spec"]["nodeName"]]["system"]]
        addresses = {device.attributes["dra.net/pciAddress"] for device in devices(pod, published.PORTS)}
        ports = [port for port in server.ports if port.address in addresses]
        assert len(ports) == rails and all(port.is_rail for port in ports), ports
    return observe.running(name)
