"""Compares each table of the first page with the bundle's other files.

A check yields a subject, the page's value and the files' value. The last is None if no file has it.
"""

import ipaddress
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from fractions import Fraction

from facts import GPU, Facts, Json, dig, gpus_in, pods_of, source
from page import Page, Row, codes, lists, names, numbers, shown_quantity, size

from kit.kubernetes import parse_taint, quantity, tolerates

Claims = Iterator[tuple[str, object, object]]

SUMS = ("In no quota", "Total in the pools")


def each(page: Page, heading: str) -> list[tuple[str, Row]]:
    return [(name, row) for row in page.rows(heading) if row[heading] not in SUMS for name in names(row[heading])]


def listed(subject: str, cell: str, actual: set[str]) -> tuple[str, object, object]:
    return subject, cell, cell if lists(cell, actual) else sorted(actual)


def pools(page: Page, facts: Facts) -> Claims:
    rows = page.rows("Pool")
    hosts = sum(numbers(row["Hosts"])[0] * size(row["Pool"]) for row in rows)
    if facts.text("hosts/*/hosts.csv"):
        yield "pools: all nodes", hosts, sum(map(len, facts.nodes.values()))

    for name, row in each(page, "Pool"):
        yield f"pool hosts: {name}", numbers(row["Hosts"])[0], len(facts.nodes.get(name, [])) or None
        yield f"pool taints: {name}", set(codes(row.get("Taints", ""))), facts.taints(name)

        models = re.findall(r"([\d,]+) × (\w+)", row.get("GPUs", ""))
        yield f"pool GPUs: {name}", Counter({model: numbers(n)[0] for n, model in models}), facts.gpu_models(name)

        classes = [it for it in facts.all("RuntimeClass") if source(it).split(".")[:2] == ["pool", name]]
        shown = codes(row.get("RuntimeClass", ""))
        if shown or classes:
            yield f"pool RuntimeClass: {name}", shown, [it["metadata"]["name"] for it in classes] or None

        yield from pool_devices(name, row, facts)


def pool_devices(name: str, row: Row, facts: Facts) -> Claims:
    cell = row.get("RDMA resources", "").split(", by ")[0]
    policies = [it["spec"] for it in facts.all("SriovNetworkNodePolicy")]
    own = {it["resourceName"] for it in policies if name in it["nodeSelector"].values()}
    if own:
        yield listed(f"pool RDMA: {name}", re.sub(r"[\w.]+/", "", cell), own)
    else:
        text = facts.text("kubernetes/**/*.yaml", "install/*/values.yaml") if cell else ""
        for resource in names(cell):
            yield f"pool RDMA: {name}", True, resource.split("/")[-1] in text or None

    shown = {
        shown_quantity(unit): int(n) for n, unit in re.findall(r"(\d+) × (\w+)", row.get("HugePages per host", ""))
    }
    boot = facts.text(f"hosts/{name}/kernel-cmdline", f"hosts/{name}/schematic.yaml")
    pages = {quantity(f"{unit}i"): int(n) for unit, n in re.findall(r"\bhugepagesz=(\w+)[\s-]+hugepages=(\d+)", boot)}
    if shown or pages:
        yield f"pool HugePages: {name}", shown, pages if boot else None


def networks(page: Page, facts: Facts) -> Claims:
    cables, ports = facts.csv("network/cables.csv"), facts.csv("network/ports.csv")
    pool_of = {node["name"]: pool for pool, nodes in facts.nodes.items() for node in nodes}
    for fabric in sorted({row["fabric"] for row in ports}):
        yield f"networks: {fabric}", fabric in dict(each(page, "Fabric")), True

    # The management port of a switch is in another fabric.
    sizes = Counter((port["device"], port["fabric"]) for port in ports)
    for name, row in each(page, "Fabric"):
        switches = {port["device"]: port["model"] for port in ports if sizes[port["device"], name] > 1}
        shown: Counter[str] = Counter()
        for count, model in re.findall(r"(\d+) (\w+) (?:lea|spine|core|super)", row.get("Switches", "")):
            shown[model] += int(count)
        yield f"fabric switches: {name}", shown, Counter(switches.values())

        links = [cable for cable in cables if cable["fabric"] == name and cable["a_device"] in pool_of]
        if not links:
            yield f"fabric ports: {name}", row["Per host"], None
            continue

        counts, rates = row["Per host"].split(" × ")
        yield f"fabric ports: {name}", set(numbers(counts)), set(Counter(it["a_device"] for it in links).values())
        yield f"fabric rates: {name}", set(re.findall(r"(\d+)G", rates)), {it["speed_gbps"] for it in links}

        attached = {pool_of[cable["a_device"]] for cable in links}
        cell = ", ".join(facts.nodes) if row["Pools"] == "all" else row["Pools"]
        yield listed(f"fabric pools: {name}", cell, attached)

    cells = [row.get("Subnets", "") for row in page.rows("Fabric")]
    addresses = defaultdict(list)
    for row in facts.csv("network/addresses.csv"):
        if row["address"] and row["device"] in pool_of:
            addresses[row["network"]].append(row["address"])
    for network, own in addresses.items():
        yield f"subnets: {network}", [], [it for it in own if not any(covers(cell, it) for cell in cells)]


def covers(cell: str, text: str) -> bool:
    """A shortened list covers the addresses between its ends."""
    address = ipaddress.ip_address(text)
    subnets = [own for own in map(ipaddress.ip_network, names(cell)) if own.version == address.version]
    if "…" in cell and subnets:
        return int(min(subnets)[0]) <= int(address) <= int(max(subnets)[-1])
    return any(address in subnet for subnet in subnets)


def flavors(queue: Json) -> dict[str, list[Json]]:
    """The GPU quotas in each flavor of a ClusterQueue."""
    found = [flavor for group in queue["spec"].get("resourceGroups", []) for flavor in group["flavors"]]
    return {flavor["name"]: [it for it in flavor["resources"] if GPU.search(it["name"])] for flavor in found}


def flavor_quota(queue: Json, flavor: str, facts: Facts) -> tuple[int, int]:
    """Without `borrowingLimit`, a queue can borrow the quotas of its whole cohort."""
    own, cohort = flavors(queue)[flavor], queue["spec"].get("cohortName")
    nominal = sum(int(it["nominalQuota"]) for it in own)
    if not cohort or all("borrowingLimit" in it for it in own):
        return nominal, sum(int(it.get("borrowingLimit", 0)) for it in own)

    members = [it for it in facts.all("ClusterQueue") if it["spec"].get("cohortName") == cohort]
    return nominal, sum(
        int(it["nominalQuota"]) for member in members for it in flavors(member).get(flavor, [])
    ) - nominal


def quotas(name: str, facts: Facts) -> list[tuple[int, int]] | None:
    """The nominal GPUs and the borrowing limit of each flavor with GPUs."""
    if queue := facts.named("ClusterQueue", name):
        return sorted(filter(any, (flavor_quota(queue, flavor, facts) for flavor in flavors(queue))))

    spec = dig(facts.named("Queue", name), "spec")
    if "deserved" in spec:
        nominal = gpus_in(spec["deserved"])
        return [(nominal, gpus_in(spec["capability"]) - nominal)]
    return None


def queues(page: Page, facts: Facts) -> Claims:
    rows = [row for row in page.rows("Queue") if row["Queue"] not in SUMS]
    generated = [it for it in facts.all("ClusterQueue") if source(it).startswith("queue.")]
    if generated:
        yield "queues: all", sum(size(row["Queue"]) for row in rows), len(generated)

    for name, row in each(page, "Queue"):
        cells = [cell for heading, cell in row.items() if heading.startswith("Quota in")]
        shown = sorted((*numbers(cell), 0)[:2] for cell in cells if any(numbers(cell)))
        granted = None if "no limit" in cells else quotas(name, facts)
        spec = dig(facts.named("ClusterQueue", name), "spec")
        if granted and any("without a limit" in cell for cell in cells):
            limits = ["borrowingLimit" in it for gpus in flavors({"spec": spec}).values() for it in gpus]
            yield f"borrowing limit: {name}", False, all(limits)
            shown, granted = ([(nominal, 0) for nominal, _ in pairs] for pairs in (shown, granted))
        yield f"queue quota: {name}", shown, granted

        if cohort := row.get("Cohort"):
            yield f"queue cohort: {name}", cohort.strip("`").replace("/", "-"), spec.get("cohortName")

        local = [it for it in facts.all("LocalQueue") if it["spec"]["clusterQueue"] == name and source(it)]
        cell, actual = row.get("Namespace, if different", ""), {it["metadata"]["namespace"] for it in local}
        if cell != "see its link":
            listed = set(codes(cell)) or {name}
            omitted = sum(map(int, re.findall(r"and (\d+) more", cell)))
            yield (
                f"queue namespaces: {name}",
                (listed, omitted),
                (listed & actual, len(actual - listed)) if actual else None,
            )

        members = [own for own, line in each(page, "Workload") if line.get("Queue") == name]
        if members and "GPUs that workloads request" in row:
            pods = [pod for own in members for pod in pods_of(facts.workloads.get(own, []))]
            total = sum(pod.count * facts.gpus(pod.spec) for pod in pods)
            yield f"queue requests: {name}", sum(numbers(row["GPUs that workloads request"])), total if pods else None

    yield from quota_sums(page, rows)


def quota_sums(page: Page, rows: list[Row]) -> Claims:
    sums = {row["Queue"]: row for row in page.rows("Queue") if row["Queue"] in SUMS}
    if not sums or any(" more, " in row["Queue"] for row in rows):
        return

    for heading, total in sums[SUMS[1]].items():
        if heading.startswith("Quota in") and all(row[heading] != "no limit" for row in rows):
            promised = sum(size(row["Queue"]) * sum(numbers(row[heading])[:1]) for row in rows)
            rest = sum(numbers(sums.get(SUMS[0], {}).get(heading, "")))
            yield f"GPUs in no quota: {heading}", rest, max(numbers(total)[0] - promised, 0)


def redundancy(store: str, storage_class: Json, facts: Facts) -> list[int] | None:
    if replicas := dig(storage_class, "parameters").get("numberOfReplicas"):
        return [int(replicas)]

    for kind in ("CephFilesystem", "CephObjectStore", "CephBlockPool"):
        if spec := dig(facts.named(kind, store.partition(".")[2]), "spec"):
            pool = spec.get("dataPools", [spec.get("dataPool", spec)])[-1]
            code = pool.get("erasureCoded")
            return [code["dataChunks"], code["codingChunks"]] if code else [pool["replicated"]["size"]]
    return None


def is_static(classes: set[str], facts: Facts) -> bool:
    """The page omits a class with which a user cannot request a volume."""
    return all(facts.named("StorageClass", name)["provisioner"] == "kubernetes.io/no-provisioner" for name in classes)


def storage(page: Page, facts: Facts) -> Claims:
    claims = defaultdict(list)
    for claim in facts.all("PersistentVolumeClaim"):
        claims[claim["metadata"]["name"]].append(quantity(claim["spec"]["resources"]["requests"]["storage"]))

    for row in page.rows("Store"):
        name, cell = row["Store"].split(" (")[0], row.get("StorageClass", "")
        own = {
            it["metadata"]["name"] for it in facts.all("StorageClass") if source(it).endswith(f".{name.split('.')[-1]}")
        }
        if "a patch deletes its class" in row["Request it with"]:
            yield f"deleted class: {name}", False, name.replace(".", "-") in own
        elif cell or (own and not is_static(own, facts)):
            yield f"StorageClass: {name}", True, bool(own & set(codes(cell))) if own else None

        if storage_class := facts.named("StorageClass", "".join(codes(cell))):
            default = dig(storage_class, "metadata", "annotations").get("storageclass.kubernetes.io/is-default-class")
            yield f"default class: {name}", "(default)" in cell, default == "true"
            is_bucket = storage_class["provisioner"].endswith("/bucket")
            yield f"store request: {name}", "ObjectBucketClaim" in row["Request it with"], is_bucket

        if row.get("Redundancy"):
            yield f"redundancy: {name}", numbers(row["Redundancy"]), redundancy(name, storage_class, facts)
        for volume, amount in re.findall(r"`([^`]+)` ([\d.]+ ?\w+)", row.get("Volumes", "")):
            yield f"volume size: {volume}", {shown_quantity(amount)}, set[Fraction](claims[volume]) or None


def workloads(page: Page, facts: Facts) -> Claims:
    rows = [row for row in page.rows("Workload") if not row["Workload"].startswith(("Gateway ", "Ceph"))]
    with_pods = [name for name, objects in facts.workloads.items() if any(it.count for it in pods_of(objects))]
    yield "workloads: all", True, sum(size(row["Workload"]) for row in rows) >= len(with_pods)

    for name, row in each(page, "Workload"):
        if name == "Ceph":
            yield from ceph(row, facts)
            continue

        pods = pods_of(facts.workloads.get(name, []))
        if not pods:
            yield f"workload pods: {name}", row.get("Pods"), None
            continue

        shown: Counter[tuple[str, int]] = Counter()
        for count, kind, needs in re.findall(r"([\d,]+)(?: to [\d,]+)? \((\w+)\)([^;]*)", row.get("Pods", "")):
            shown[kind, sum(map(int, re.findall(r"(\d+) (?:GPU|× `)", needs)))] += numbers(count)[0]
        actual: Counter[tuple[str, int]] = Counter()
        for pod in pods:
            actual[pod.kind, facts.gpus(pod.spec)] += pod.count
        yield f"workload pods: {name}", shown, +actual

        largest = max(pods, key=lambda pod: (facts.gpus(pod.spec), pod.count))
        yield from placement(name, row, largest.spec, facts)


def ceph(row: Row, facts: Facts) -> Claims:
    daemons = facts.all("CephCluster")[0]["spec"]["placement"]["all"]
    terms = daemons["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
    pools = {pool for term in terms for test in term["matchExpressions"] for pool in test["values"]}

    yield listed("Ceph's pools", row["Pool"], pools)
    yield "Ceph's tolerations", row.get("Taint tolerated by") == "a toleration", bool(daemons.get("tolerations"))


def placement(name: str, row: Row, spec: Json, facts: Facts) -> Claims:
    selected = row.get("Selected by", "")
    if selected in ("its manifests", "a patch or a `pod` block"):
        return

    pool, by_class = row.get("Pool", ""), facts.scheduling(spec)
    yield f"workload pool: {name}", {pool}, facts.selected_pools(spec)
    yield f"workload nodeSelector: {name}", "nodeSelector" in selected, bool(spec.get("nodeSelector"))
    classes = [spec["runtimeClassName"]] if by_class else []
    yield f"workload RuntimeClass: {name}", re.findall(r"RuntimeClass `(.*?)`", selected), classes

    taints = facts.taints(pool)
    if taints is None or row.get("Taint tolerated by") == "not checked":
        return

    holders = {"the RuntimeClass": by_class, "a toleration": spec}
    holder = holders.get(row.get("Taint tolerated by", ""), {})
    yield f"workload tolerations: {name}", True, tolerates(holder.get("tolerations", []), map(parse_taint, taints))


def single_points(page: Page, facts: Facts) -> Claims:
    """Confirms only that the named racks, hosts and switches exist."""
    text = facts.text("network/*.csv", "hosts/*/hosts.csv", "network/racks*.svg")
    known = set(re.findall(r"[\w.-]+", text))
    for row in page.rows("Device"):
        for device in re.findall(r"\b(?i:rack|host|switch) ([\w.-]+-\d+)\b(?!-)", row["Device"]):
            yield f"failing device: {device}", True, device in known if facts.text("hosts/*/hosts.csv") else None


def choices(page: Page, facts: Facts) -> Claims:
    """Confirms the addresses. The test `choices` states the other values in the design."""
    routers = {row["gateway"] for row in facts.csv("network/addresses.csv")} - {""}
    for row in page.rows("Assumption"):
        if match := re.search(r"router of \S+ is (\S+)\.$", row["Assumption"]):
            yield f"assumed router: {match[1]}", True, match[1] in routers if routers else None

        if match := re.search(r"addresses from (\S+) to (\S+),", row["Assumption"]):
            text = facts.text("network/addresses.csv", "kubernetes/gateways/*.yaml")
            yield f"assumed range: {match[1]}", True, set(match.groups()) <= set(re.findall(r"[\w.:]+", text))


ALL = (pools, networks, queues, storage, workloads, single_points, choices)
