"""Maps a bundle's data pool with crushtool and osdmaptool, and measures its fullest disk at the reported capacity."""

import collections
import re
import shutil
from pathlib import Path
from typing import NamedTuple

import bundle
from containers import DEBIAN

from kit.bundle import read_plan
from kit.runner import sh

LEVELS = {"zone": "topology.kubernetes.io/zone", "rack": "topology.rook.io/rack", "host": "kubernetes.io/hostname"}
# Ceph's default tunables, and the bucket types that a bundle uses.
HEADER = """
tunable choose_local_tries 0
tunable choose_local_fallback_tries 0
tunable choose_total_tries 50
tunable chooseleaf_descend_once 1
tunable chooseleaf_vary_r 1
tunable chooseleaf_stable 1
tunable straw_calc_version 1
tunable allowed_bucket_algs 54
type 0 osd
type 1 host
type 3 rack
type 9 zone
type 11 root
"""


class Osd(NamedTuple):
    id: int
    bytes: int
    location: dict[str, str]


class Pool(NamedTuple):
    domain: str
    width: int
    data_chunks: int
    is_bulk: bool


class Mapping(NamedTuple):
    incomplete_groups: int
    fullest: float


def tool(command):
    program, *arguments = command.split()
    libraries = DEBIAN / "usr/lib/x86_64-linux-gnu"
    loader = [libraries / "ld-linux-x86-64.so.2", "--library-path", f"{libraries}:{libraries}/ceph"]
    return sh(*loader, DEBIAN / "usr/bin" / program, *arguments)


def read_osds(cluster):
    osds = []
    hosts = bundle.hosts()
    for node in cluster["storage"]["nodes"]:
        host = hosts[node["name"]]
        location = {level: host["labels"][label] for level, label in LEVELS.items() if label in host["labels"]}
        for size in bundle.disk_sizes(host, "osd"):
            osds.append(Osd(len(osds), size, location))
    return osds


def read_pool():
    """Returns the pool that has the data of the design's only part."""
    specs = [item["spec"]["dataPools"][-1] for item in bundle.storage("CephFilesystem")]
    specs += [item["spec"]["dataPool"] for item in bundle.storage("CephObjectStore")]
    specs += [item["spec"] for item in bundle.storage("CephBlockPool") if "name" not in item["spec"]]
    spec = max(specs, key=lambda spec: "erasureCoded" in spec)

    is_bulk = spec["parameters"].get("bulk") == "true"
    if code := spec.get("erasureCoded"):
        return Pool(spec["failureDomain"], code["dataChunks"] + code["codingChunks"], code["dataChunks"], is_bulk)
    return Pool(spec["failureDomain"], spec["replicated"]["size"], 1, is_bulk)


def setting(cluster, name, default):
    return next((int(section[name]) for section in cluster["cephConfig"].values() if name in section), default)


def count_groups(pool, budget, used_share):
    """Follows the autoscaler while the pool fills. It acts only if its target is more than three times as large."""
    groups = 32
    for percent in range(1, 101):
        share = 1 if pool.is_bulk else used_share * percent / 100
        _, target = min((abs(2**bits - budget * share / pool.width), 2**bits) for bits in range(20))
        if target > 3 * groups:
            groups = target
    return groups


def by_domain(osds, level):
    domains = collections.defaultdict(list)
    for osd in osds:
        domains[osd.location[level]].append(osd)
    return domains


def bucket(kind, name, osds, levels):
    """Returns the text of a bucket, after the buckets that it contains."""
    children = by_domain(osds, levels[0]) if levels else {f"osd.{osd.id}": [osd] for osd in osds}
    inner, items = "", ""
    for child, members in children.items():
        items += f"item {child} weight {sum(osd.bytes for osd in members) / 2**40:.5f}\n"
        if levels:
            inner += bucket(levels[0], child, members, levels[1:])
    return f"{inner}{kind} {name} {{\nalg straw2\nhash 0\n{items}}}\n"


def rule(pool):
    """Has the steps that Ceph generates. osdmaptool creates only pools of the type `replicated`."""
    steps = ["take default", f"chooseleaf firstn 0 type {pool.domain}"]
    if pool.data_chunks > 1:
        tries = ["set_chooseleaf_tries 5", "set_choose_tries 100"]
        steps = [*tries, "take default", f"chooseleaf indep 0 type {pool.domain}"]
    return "rule data {\nid 0\ntype replicated\n" + "".join(f"step {step}\n" for step in steps) + "step emit\n}\n"


def create_map(osds, pool, groups, deviation):
    devices = "".join(f"device {osd.id} osd.{osd.id}\n" for osd in osds)
    Path("crush.txt").write_text(HEADER + devices + bucket("root", "default", osds, [*osds[0].location]) + rule(pool))
    tool("crushtool --compile crush.txt -o crush")

    # The pool gets `slots << bits` placement groups. Spare slots are not in the CRUSH map.
    slots = 1 << (len(osds) - 1).bit_length()
    bits = (groups // slots).bit_length() - 1
    options = f"--with-default-pool --pg-bits {bits} --pgp-bits {bits} --osd-pool-default-size {pool.width}"
    tool(f"osdmaptool map --clobber --createsimple {slots} {options}")
    tool("osdmaptool map --mark-up-in --import-crush crush --save")

    balancer = f"--upmap-deviation {deviation} --upmap-max 100 --upmap-active --upmap-seed 1"
    tool(f"osdmaptool map --upmap upmaps {balancer} --save")


def map_without(lost, osds, pool, groups, usable):
    """The balancer does not run again, because it pauses while placement groups are degraded."""
    # osdmaptool marks one OSD per call, and saves the mark only with another change.
    shutil.copyfile("map", "degraded")
    for osd in lost:
        tool(f"osdmaptool degraded --mark-out {osd.id} --import-crush crush --save")

    output = tool("osdmaptool degraded --upmap-cleanup upmaps --test-map-pgs-dump")
    rows = [row.split(",") for row in re.findall(r"^1\.\w+\t\[(.*)\]", output, re.MULTILINE)]
    chunks = collections.Counter(int(member) for row in rows for member in row)
    assert len(rows) == groups and not any(chunks[osd.id] for osd in lost), output[-2000:]

    chunk_bytes = usable / groups / pool.data_chunks
    fullest = max(chunks[osd.id] * chunk_bytes / osd.bytes for osd in osds)
    return Mapping(sum(len(row) != pool.width for row in rows), round(fullest, 4))


def promised_levels():
    return re.findall(r"one (\w+) lost .* can recover", Path("build/storage/plan.md").read_text())


def measure():
    """Loses each host and each rack in turn, if the storage plan promises recovery from that failure."""
    cluster = bundle.storage("CephCluster")[0]["spec"]
    osds, pool = read_osds(cluster), read_pool()
    (figures,) = read_plan()["storage"]
    usable, raw = figures["usable_bytes"], figures["raw_bytes"]
    assert sum(osd.bytes for osd in osds) == raw

    budget = len(osds) * setting(cluster, "mon_target_pg_per_osd", 100)
    groups = count_groups(pool, budget, usable * pool.width / pool.data_chunks / raw)
    create_map(osds, pool, groups, setting(cluster, "mgr/balancer/upmap_max_deviation", 5))

    intact = map_without([], osds, pool, groups, usable)
    failures = [lost for level in promised_levels() for lost in by_domain(osds, level).values()]
    recovered = [map_without(lost, osds, pool, groups, usable) for lost in failures]

    return {
        "usable_bytes": usable,
        "backfill_ratio": cluster["storage"]["backfillFullRatio"],
        "osds": len(osds),
        "groups": groups,
        "failures": len(failures),
        "unmapped": intact.incomplete_groups,
        "unmapped_after_failure": max(mapping.incomplete_groups for mapping in [intact, *recovered]),
        "fullest": intact.fullest,
        "fullest_after_failure": max(mapping.fullest for mapping in [intact, *recovered]),
    }
