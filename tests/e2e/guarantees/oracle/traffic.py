"""Evaluates NetworkPolicies."""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network

from kit.kubernetes import selects
from oracle.bundle import Bundle, Pod, get

INTERNET = "203.0.113.7"
HTTPS = {443}
HOST_NETWORK = "NetworkPolicies do not apply to a pod in the host's network"


def is_peer(bundle: Bundle, pod: Pod, peer: dict, other: Pod | str) -> bool:
    if isinstance(other, str):
        block, address = peer.get("ipBlock"), ip_address(other)
        is_excepted = any(address in ip_network(cidr) for cidr in get(block, "except", default=[]))
        return bool(block) and address in ip_network(block["cidr"]) and not is_excepted

    if "ipBlock" in peer or not selects(peer.get("podSelector", {}), other.labels):
        return False
    if "namespaceSelector" in peer:
        return selects(peer["namespaceSelector"], bundle.namespace_labels(other.namespace))
    return other.namespace == pod.namespace


def allows(bundle: Bundle, pod: Pod, direction: str, other: Pod | str, port: set[int | str]) -> bool:
    """`other` is a pod or an address outside the cluster. `port` has the port's number and name."""
    policies = [item["spec"] for item in bundle.all("NetworkPolicy", pod.namespace)]
    policies = [
        spec for spec in policies if direction in spec["policyTypes"] and selects(spec["podSelector"], pod.labels)
    ]
    if not policies:
        return True

    def matches(rule: dict) -> bool:
        peers = rule.get("from") or rule.get("to")
        has_port = not rule.get("ports") or any(entry["port"] in port for entry in rule["ports"])
        return has_port and (not peers or any(is_peer(bundle, pod, peer, other) for peer in peers))

    return any(matches(rule) for spec in policies for rule in spec.get(direction.lower(), []))


def accepts(bundle: Bundle, pod: Pod, client: Pod | str) -> bool:
    (port,) = pod.container["ports"]
    return allows(bundle, pod, "Ingress", client, {port["name"], port["containerPort"]})


def refuses_strangers(bundle: Bundle, workload: str) -> Iterator[str]:
    pod = bundle.pod(workload)
    if pod.spec.get("hostNetwork"):
        yield HOST_NETWORK
    if any(accepts(bundle, pod, client) for client in (Pod("stranger", {}, {}), INTERNET)):
        yield "any client can connect to the pod directly"


def admits_only(bundle: Bundle, workload: str, caller: str) -> Iterator[str]:
    yield from refuses_strangers(bundle, workload)
    if not accepts(bundle, bundle.pod(workload), Pod(caller, {}, {})):
        yield f"namespace {caller} cannot connect"


def reaches_only(bundle: Bundle, pod: Pod, network: str) -> Iterator[str]:
    if pod.spec.get("hostNetwork"):
        yield HOST_NETWORK

    subject = "the declared pod" if pod.labels else "a member's pod"
    if allows(bundle, pod, "Egress", INTERNET, HTTPS):
        yield f"{subject} reaches the internet"
    if not allows(bundle, pod, "Egress", str(ip_network(network)[1]), HTTPS):
        yield f"{subject} cannot reach {network}"


def workload_reaches_only(bundle: Bundle, workload: str, network: str) -> Iterator[str]:
    yield from reaches_only(bundle, bundle.pod(workload), network)


def queue_reaches_only(bundle: Bundle, queue: str, network: str) -> Iterator[str]:
    for pod in (bundle.pod(f"{queue}-job"), Pod(queue, {}, {})):
        yield from reaches_only(bundle, pod, network)
