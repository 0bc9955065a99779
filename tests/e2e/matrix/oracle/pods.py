"""Reads the final pod templates of a bundle's workload."""

import collections
import re

from values import Json, dig, mappings

from kit.kubernetes import quantity
from oracle.bundles import Bundle


def is_gpu(resource: str) -> bool:
    return bool(re.search(r"/(p?gpu|mig-|gaudi)", resource))


def is_rdma(resource: str) -> bool:
    return bool(re.search(r"^rdma/|/rail|/efa$", resource))


class Pod:
    def __init__(self, bundle: Bundle, template: Json) -> None:
        self.spec: Json = template["spec"]
        self.annotations: Json = dig(template, "metadata", "annotations", default={})
        self.container: Json = self.spec["containers"][0]
        self.runtime_class = bundle.named("RuntimeClass", self.spec.get("runtimeClassName")) or {}

        self.security: Json = self.spec.get("securityContext", {}) | self.container.get("securityContext", {})
        self.added_capabilities = set(dig(self.security, "capabilities", "add", default=[]))

        self.requests = requests(self.spec)
        self.claims = claims(bundle, self.spec)
        self.rdma_resources = [name for name in self.requests if is_rdma(name)]
        self.rdma_count = sum(self.requests[name] for name in self.rdma_resources)


def workload_pods(bundle: Bundle) -> list[Pod]:
    return [Pod(bundle, item) for item in mappings(bundle.workload) if dig(item, "spec", "containers")]


def requests(spec: Json) -> dict[str, float]:
    """The sum over all containers. A limit is the default of its request."""
    total: dict[str, float] = collections.defaultdict(float)
    for container in spec["containers"]:
        limits = dig(container, "resources", "limits", default={})
        requested = dig(container, "resources", "requests", default={})
        for name, amount in (limits | requested).items():
            total[name] += quantity(amount)
    return dict(total)


def claims(bundle: Bundle, spec: Json) -> dict[str, float]:
    """The number of claimed devices, by DeviceClass."""
    counts: dict[str, float] = collections.defaultdict(float)
    for claim in spec.get("resourceClaims", []):
        template = bundle.named("ResourceClaimTemplate", claim.get("resourceClaimTemplateName"))
        for request in mappings(template):
            if "deviceClassName" in request:
                counts[request["deviceClassName"]] += request.get("count", 1)
    return dict(counts)
