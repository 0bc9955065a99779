"""Reads the state of Rook and Ceph."""

import contextlib
import json
import os

import kubelet

from kit import api, charts
from kit.runner import sh

NAMESPACE = "rook-ceph"
# These settings only reduce the load, so that all daemons fit on two cores.
SMALL = """[global]
osd_mclock_skip_benchmark = true
osd_op_num_shards = 1
osd_pool_default_pg_autoscale_mode = off
osd_pool_default_pg_num = 8
ms_async_op_threads = 1
bluestore_cache_trim_interval = 2
bluestore_cache_autotune = false
mgr_initial_modules = prometheus
mon_lease = 15
debug_rocksdb = 0
"""


def use_pinned_crds():
    """With the CRDs of the pinned Rook version, the API server validates the newer fields too."""
    sh("kubectl", "apply", "--server-side", "-f", f"{os.environ['AIC_STORAGE']}/crds")
    charts.add_values("rook-ceph", "crds: {enabled: false}")


def reduce_load():
    # The plan of install.sh refuses a namespace without the design's label.
    sh("kubectl", "apply", "--server-side", "-f", f"build/kubernetes/namespaces/{NAMESPACE}.yaml")
    api.apply(api.new("v1", "ConfigMap", "rook-config-override", NAMESPACE, data={"config": SMALL}))


def ceph(command, output="json"):
    options = [f"--conf=/var/lib/rook/{NAMESPACE}/{NAMESPACE}.config", f"--format={output}"]
    text = sh("kubectl", "-n", NAMESPACE, "exec", "deploy/rook-ceph-operator", "--", "ceph", *command.split(), *options)
    return json.loads(text) if output == "json" else text.strip()


@contextlib.contextmanager
def state_on_failure():
    """The operator's log disappears with the lab."""
    try:
        yield
    except AssertionError:
        for log in kubelet.STATE.glob("rook-ceph-operator-*.log"):
            print(*log.read_text().splitlines()[-60:], sep="\n")
        for cluster in api.items("ceph.rook.io/v1", "CephCluster"):
            print(f"generation {cluster['metadata']['generation']}: {cluster.get('status')}", flush=True)
        raise


def is_ready():
    kinds = ["CephCluster", "CephBlockPool", "CephFilesystem", "CephFilesystemSubVolumeGroup"]
    items = [item for kind in kinds for item in api.items("ceph.rook.io/v1", kind)]
    return all(item.get("status", {}).get("phase") == "Ready" for item in items)


def layout():
    """Returns the rack and the states of the OSDs for each host of the CRUSH map."""
    nodes = {node["id"]: node for node in ceph("osd tree")["nodes"]}
    return {
        nodes[host]["name"]: (rack["name"], [nodes[osd]["status"] for osd in nodes[host]["children"]])
        for rack in nodes.values()
        if rack["type"] == "rack"
        for host in rack["children"]
    }


def failure_domain(pool):
    rule = ceph(f"osd pool get {pool} crush_rule")["crush_rule"]
    return next(step["type"] for step in ceph(f"osd crush rule dump {rule}")["steps"] if "type" in step)


def quorum_addresses():
    status = ceph("quorum_status")
    return [
        monitor["addr"].split(":")[0] for monitor in status["monmap"]["mons"] if monitor["rank"] in status["quorum"]
    ]


def is_served_without(filesystem, addresses):
    servers = ceph(f"fs get {filesystem}")["mdsmap"]["info"].values()
    return any(server["state"] == "up:active" and server["addr"].split(":")[0] not in addresses for server in servers)
