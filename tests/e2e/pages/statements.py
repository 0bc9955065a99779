"""Compares the pages' statements about quotas, restrictions and prerequisites with the final objects."""

import re
from fractions import Fraction

from facts import Facts, Json, dig
from page import Page, codes, shown_quantity
from tables import Claims, each

from kit.kubernetes import quantity

CLASS_LIMIT = ".storageclass.storage.k8s.io/requests.storage"
DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"


def inside(namespace: str, facts: Facts, *kinds: str) -> list[Json]:
    return [item for kind in kinds for item in facts.all(kind) if item["metadata"].get("namespace") == namespace]


def other_quotas(page: Page, facts: Facts) -> Claims:
    for name, row in each(page, "Queue"):
        groups = dig(facts.named("ClusterQueue", name), "spec").get("resourceGroups", [])
        flavors = [flavor for group in groups for flavor in group["flavors"]]

        shown: dict[str, list[Fraction]] = {}
        for amount, resource in re.findall(r"(\d\w*) `([^`]+)`", row.get("Other quotas", "")):
            shown.setdefault(resource, []).append(shown_quantity(amount))

        for resource, amounts in shown.items():
            quotas = [it for flavor in flavors for it in flavor["resources"] if it["name"] == resource]
            yield f"quota of {resource}: {name}", amounts, [quantity(it["nominalQuota"]) for it in quotas] or None


def storage_requests(page: Page, facts: Facts) -> Claims:
    """A plain PVC must be possible in every namespace."""
    for row in page.rows("Store"):
        name, request = "".join(codes(row.get("StorageClass", ""))), row["Request it with"]
        if "PVC" not in request:
            continue

        keys = {name + CLASS_LIMIT, "requests.storage", "persistentvolumeclaims"}
        quotas = [it for it in facts.all("ResourceQuota") if keys & set(dig(it, "spec", "hard"))]
        limited = {it["metadata"]["namespace"] for it in quotas}
        yield f"unlimited PVCs: {name}", request == "a PVC", not limited
        yield f"limited namespaces: {name}", set(), set(codes(request)) - {"volume"} - limited


def restrictions(page: Page, facts: Facts) -> Claims:
    # A layer has only its first page.
    file = next(filter(facts.text, ["users/README.md", "install/README.md", "README.md"]))
    page = Page(facts.root, file)

    for row in page.rows("Namespaces"):
        for namespace in codes(row["Namespaces"]):
            policies = inside(namespace, facts, "NetworkPolicy", "CiliumNetworkPolicy")
            yield f"traffic: {namespace}", row["Traffic"] not in ("open", "unchanged"), bool(policies)

            has_quota = bool(inside(namespace, facts, "ResourceQuota"))
            yield f"quota: {namespace}", row["Quota"] not in ("none", "unchanged", "the queue's"), has_quota

    for namespaces in re.findall(r"An exposed port in (.*) refuses", page.text):
        for namespace in codes(namespaces):
            yield f"protected port: {namespace}", True, bool(inside(namespace, facts, "NetworkPolicy"))

    classes = facts.all("StorageClass")
    defaults = [it for it in classes if dig(it, "metadata", "annotations").get(DEFAULT_CLASS) == "true"]
    if defaults and "default StorageClass" in page.text:
        shown = re.findall(r"The default StorageClass is `(.*?)`", page.text)
        yield "default class", shown, [it["metadata"]["name"] for it in defaults]
    if "`reclaimPolicy: Retain`" in page.text:
        yield "reclaim policy", ["Retain"], [it.get("reclaimPolicy") for it in defaults]


def prerequisites(_: Page, facts: Facts) -> Claims:
    text = facts.text("install/README.md")
    objects = facts.text("kubernetes/**/*.yaml", "install/olm/**/*.yaml")
    for namespace in re.findall(r"(?m)^- Namespace `(.*?)`", text):
        yield f"needed namespace: {namespace}", True, bool(re.search(rf"namespace: {re.escape(namespace)}\b", objects))

    for kind, name in re.findall(r"(?m)^- (Secret|ConfigMap) `(.*?)` is required for the workloads", text):
        yield f"needed {kind}: {name}", True, name in objects + facts.text("users/*/*.yaml")


ALL = (other_quotas, storage_requests, restrictions, prerequisites)
