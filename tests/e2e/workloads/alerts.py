"""Evaluates every alert of a bundle with promtool, for a healthy and for a failing cluster."""

import json
import re
from pathlib import Path
from typing import NamedTuple

from kit.bundle import EPHEMERAL_METRICS, build, install_plan, objects, read_plan
from kit.runner import EXAMPLES, aic, sh

UNREACHABLE = "node.kubernetes.io/unreachable"


def sanitize(name):
    return re.sub(r"\W", "_", name)


class Exporter(NamedTuple):
    """The names in one version of the DCGM exporter, and the utilization of a busy and of an idle GPU."""

    host_label: str
    xid: str
    utilization: str
    busy: float
    idle: float


DCGM_4_5 = Exporter("Hostname", "DCGM_FI_DEV_XID_ERRORS", "DCGM_FI_DEV_GPU_UTIL", 90, 5)
DCGM_4_8 = DCGM_4_5._replace(host_label="hostname")
DCGM_4_9 = Exporter("hostname", "DCGM_FI_DEV_XID_ERROR", "DCGM_FI_DEV_GPU_UTIL_RATIO", 0.9, 0.05)


def series(plan, design, exporter, devices):
    """Yields a metric, its labels, a healthy value and a failing value."""
    for index, host in enumerate(host for host in plan["hosts"] if host["pool"]):
        node = f"ip-10-0-0-{index}" if plan["cluster"]["distribution"] == "eks" else host["name"]
        yield "kube_node_info", {"node": node}, 1, 1
        yield "kube_lease_renew_time", {"lease": f"aic-snapshot-{node}"}, 25000, -25000
        yield (
            "kube_node_labels",
            {"node": node} | {f"label_{sanitize(key)}": value for key, value in host["labels"].items()},
            1,
            1,
        )
        yield "kube_node_status_condition", {"node": node, "condition": "Ready", "status": "true"}, 1, 0
        yield "kube_node_status_condition", {"node": node, "condition": "GPUFailed", "status": "true"}, 0, 1
        for resource, amount in host["allocatable"].items():
            if "/" in resource:
                yield "kube_node_status_allocatable", {"node": node, "resource": sanitize(resource)}, amount, 0
        yield "kube_pod_info", {"node": node, "namespace": "monitoring", "pod": node}, 1, 1
        yield "kube_pod_deletion_timestamp", {"namespace": "monitoring", "pod": node}, "_", 1
        yield "kube_node_spec_taint", {"node": node, "key": UNREACHABLE}, "_", 1
        for port in range(16):
            labels = {"device": f"ibp{port}s0", "namespace": "monitoring", "pod": node}
            yield "node_infiniband_rate_bytes_per_second", labels, 10**11, f"{10**11} {10**9}"
            yield "node_infiniband_state_id", labels, 4, "4 1" if port else 4
        # A port that the design does not use is always down.
        for device in {"unused0", *devices}:
            port = {"device": device, "namespace": "monitoring", "pod": node}
            yield "node_network_up", port, int(device != "unused0"), 0
            yield "node_network_speed_bytes", port, 10**11 if device != "unused0" else 1, 1
        yield "node_infiniband_state_id", {"device": "mlx5_99", "namespace": "monitoring", "pod": node}, 1, 1
        for gpu, (healthy, failing) in enumerate([(0, 79), (43, 13), (63, 74)]):
            yield exporter.xid, {exporter.host_label: node, "gpu": gpu}, healthy, failing
        yield exporter.utilization, {exporter.host_label: node, "gpu": 0}, exporter.busy, exporter.idle
        yield "gpu_health", {"hostname": node, "gpu_id": 0}, 1, 0
        yield "gpu_gfx_activity", {"hostname": node, "gpu_id": 0}, 90, 0
    for queue in design["queues"]:
        if design["cluster"]["scheduler"] == "kueue":
            yield "kueue_pending_workloads", {"cluster_queue": queue["name"], "status": "inadmissible"}, 0, 1
        else:
            yield "volcano_queue_pod_group_pending_count", {"queue_name": queue["name"]}, 0, 1
    for namespace in {workload["namespace"] for workload in design["workloads"]}:
        for volume in design["volumes"]:
            claim = {"namespace": namespace, "persistentvolumeclaim": volume["name"]}
            yield "kubelet_volume_stats_used_bytes", claim, 50, 99
            yield "kubelet_volume_stats_capacity_bytes", claim, 100, 100
    yield "kube_lease_renew_time", {"lease": "aic-backup"}, 25000, -25000
    yield "kube_lease_renew_time", {"lease": "aic-certificates-a"}, 40 * 86400, 20 * 86400
    yield "certmanager_certificate_expiration_timestamp_seconds", {"name": "public"}, 40 * 86400, 20 * 86400
    yield "ceph_cluster_total_used_bytes", {}, 10, 99
    yield "ceph_cluster_total_bytes", {}, 100, 100
    yield "ceph_health_status", {"instance": "a"}, 0, 1
    yield "ceph_health_status", {"instance": "b"}, 0, 2
    yield "ceph_osd_up", {"ceph_daemon": "osd.0"}, 1, 0
    yield "ceph_mon_quorum_status", {"ceph_daemon": "mon.a"}, 1, 0
    yield "ceph_pg_total", {"pool_id": 1}, 32, 32
    yield "ceph_pg_active", {"pool_id": 1}, 32, 30
    for member in (design["control_plane"] or {}).get("etcd_hosts", []):
        yield "up", {"job": "kube-etcd", "instance": member}, 1, 0
    for limit, slow in (("0.008", "0+0"), ("0.064", "0+9"), ("+Inf", "0+9")):
        yield "etcd_disk_wal_fsync_duration_seconds_bucket", {"instance": "a", "le": limit}, "0+9", slow


def reports_absence(rule):
    is_fixed_pool = re.search("(?<!Node)GpusMissing", rule["alert"]) and "count(" not in rule["expr"]
    return is_fixed_pool or rule["alert"] == "CephHealthUnknown"


def without_series(rule):
    query = f'group(ALERTS{{alertname="{rule["alert"]}", alertstate="firing"}})'
    return {"promql_expr_test": [{"expr": query, "eval_time": "1h", "exp_samples": [{"labels": "{}", "value": 1}]}]}


def without_exporter(plan: dict, design: dict, names: set[str]) -> dict:
    """The nodes are healthy, but the exporter has names that the bundle does not know."""
    unknown = DCGM_4_9._replace(xid="DCGM_NEXT_XID", utilization="DCGM_NEXT_UTIL")
    inputs = [
        {"series": metric + selector(labels), "values": f"{healthy}x30"}
        for metric, labels, healthy, _ in series(plan, design, unknown, set())
    ]
    query = 'group by (alertname) (ALERTS{alertstate="firing", alertname=~".*GpuMetricsMissing"})'
    samples = [{"labels": selector({"alertname": name}), "value": 1} for name in names]
    return {
        "interval": "2m",
        "input_series": inputs,
        "promql_expr_test": [{"expr": query, "eval_time": "1h", "exp_samples": samples}],
    }


def write_rules():
    groups = [
        group
        for item in objects("build/kubernetes/observability")
        if item["kind"] == "PrometheusRule"
        for group in item["spec"]["groups"]
    ]
    assert groups
    Path("rules.yaml").write_text(json.dumps({"groups": groups}))
    sh("promtool", "check", "rules", "--lint-fatal", "rules.yaml")
    return [rule for group in groups for rule in group["rules"]]


def evaluate(tests, interval="30m"):
    Path("test.yaml").write_text(
        json.dumps({"rule_files": ["rules.yaml"], "evaluation_interval": interval, "tests": tests})
    )
    sh("promtool", "test", "rules", "test.yaml")


def selector(labels):
    return "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}"


def build_with_monitoring(example):
    text = (EXAMPLES / example / "cluster.aic").read_text()
    head = re.search(r"(?m)^cluster \w+ \{", text)[0]
    build(example, [] if "observability" in text else [(head, f"{EPHEMERAL_METRICS}\n{head}\n  observability {{}}")])


def test(example):
    build_with_monitoring(example)
    rules = write_rules()
    plan, design = (
        read_plan(),
        json.loads(aic("build", "cluster.aic", "--emit", "design")),
    )
    names, tests = {rule["alert"] for rule in rules}, []
    devices = {
        d for rule in rules for m in re.findall(r'network_up{device=~"(.+?)"', rule["expr"]) for d in m.split("|")
    }
    # These alerts wait while a node has its own.
    names -= {name.replace("NodeGpus", "Gpus") for name in names if "NodeGpus" in name}
    # A failing Ceph still reports its health.
    names.discard("CephHealthUnknown")
    # So does a failing GPU.
    unscraped = {name for name in names if name.endswith("GpuMetricsMissing")}
    names -= unscraped

    for failing, exporter in ((False, DCGM_4_9), (True, DCGM_4_5), (True, DCGM_4_9)):
        inputs = []
        for metric, labels, *values in series(plan, design, exporter, devices):
            inputs.append({"series": metric + selector(labels), "values": f"{values[failing]}x220"})
        expected = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names if failing]
        query = {
            "expr": 'group by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": "7h",
            "exp_samples": expected,
        }
        tests.append({"interval": "2m", "input_series": inputs, "promql_expr_test": [query]})

    tests.append(without_exporter(plan, design, unscraped))
    evaluate(tests + [without_series(rule) for rule in rules if reports_absence(rule)])


# The state and the rate of a port after its first sample, in which it is active at 400 Gb/s.
WORKS, DOWN, SLOW, GONE = (4, 5 * 10**10), (1, 125 * 10**7), (4, 25 * 10**9), ("_", "_")
NODE = "gpu-0-node-1"


def rail_series(last_rail, has_history):
    """A node with eight renamed rails, an unused port and virtual functions that follow their pods."""
    ports = [(f"ibp{index}s0", "MT4129", WORKS, WORKS) for index in range(7)]
    ports.append(("ibp7s0", "MT4129", WORKS if has_history else last_rail, last_rail))
    ports.append(("rocep9s0", "MT4125", DOWN, DOWN))
    ports += [(f"ibp0s0v{index}", "MT4126", WORKS, now) for index, now in enumerate([WORKS, DOWN, SLOW])]

    pod = {"namespace": "monitoring", "pod": "exporter"}
    yield "kube_pod_info", pod | {"node": NODE}, "1x60"
    for device, model, before, now in ports:
        yield "node_infiniband_info", pod | {"device": device, "hca_type": model}, "1x60"
        for index, metric in enumerate(["node_infiniband_state_id", "node_infiniband_rate_bytes_per_second"]):
            yield metric, pod | {"device": device, "port": 1}, f"{before[index]} {now[index]}x60"


def rail_case(last_rail, alerts, has_history=True):
    inputs = [
        {"series": metric + selector(labels), "values": values}
        for metric, labels, values in rail_series(last_rail, has_history)
    ]
    samples = [
        {"labels": selector({"alertname": f"Gpus{name}", "node": NODE} | labels), "value": 1}
        for name, labels in alerts.items()
    ]
    query = 'group by (alertname, node, device) (ALERTS{alertstate="firing", alertname=~".*(Port|RailSlow).*"})'
    return {
        "interval": "2m",
        "input_series": inputs,
        "promql_expr_test": [{"expr": query, "eval_time": "1h", "exp_samples": samples}],
    }


def located(rule, device, cables):
    """The alert's own command must find the cable of a planned name, or else all cables of the node."""
    location = re.sub(
        r'{{ if eq \$labels.device "(.+?)" }}{{ "(.+?)" }}{{ end }}',
        lambda match: match[2] if match[1] == device else "",
        rule["annotations"]["location"],
    )
    command = location.replace("{{ $labels.node }}", NODE).split("`")[1]
    assert len(sh("sh", "-c", command, cwd="build").splitlines()) == cables, command


def test_rails():
    build("training")
    rules = {rule["alert"]: rule for rule in write_rules()}

    port = {"device": "ibp7s0"}
    evaluate(
        [
            rail_case(WORKS, {}),
            rail_case(DOWN, {"PortDown": port, "RailSlow": {}}),
            rail_case(SLOW, {"PortSlow": port, "RailSlow": {}}),
            rail_case(GONE, {"RailSlow": {}}),
            rail_case(DOWN, {"RailSlow": {}}, has_history=False),
            rail_case(SLOW, {"RailSlow": {}}, has_history=False),
        ]
    )

    cables = Path("build/network/cables.csv").read_text().count(f",{NODE},")
    ethernet = re.search(r'network_up{device=~"([^"|]+)', rules["GpusPortDown"]["expr"])[1]
    located(rules["GpusPortDown"], ethernet, 1)
    located(rules["GpusPortDown"], "ibp7s0", cables)
    located(rules["GpusRailSlow"], "", cables)


def fence_case(owner: str, fires: bool, access: str = "", deleted: str = "_x5 380x20", taint: str = "_ 1x25") -> dict:
    """Each sample is one minute. By default, the node is unreachable from minute 1, and its pod is evicted later."""
    pod = {"namespace": "team", "pod": "p", "uid": "1"}
    claim = {"namespace": "team", "persistentvolumeclaim": "data"}
    rows = [
        ("kube_pod_info", pod | {"node": NODE, "created_by_kind": owner}, "1x25"),
        ("kube_pod_deletion_timestamp", pod, deleted),
        ("kube_node_spec_taint", {"node": NODE, "key": UNREACHABLE, "effect": "NoSchedule"}, taint),
        ("kube_node_spec_taint", {"node": NODE, "key": UNREACHABLE, "effect": "NoExecute"}, taint),
    ]
    if access:
        rows.append(("kube_pod_spec_volumes_persistentvolumeclaims_info", pod | claim, "1x25"))
        rows.append(("kube_persistentvolumeclaim_access_mode", claim | {"access_mode": access}, "1x25"))

    query = 'group by (node) (max_over_time(ALERTS{alertname="PodsAwaitFence", alertstate="firing"}[25m]))'
    samples = [{"labels": selector({"node": NODE}), "value": 1}] if fires else []
    return {
        "interval": "1m",
        "input_series": [{"series": metric + selector(labels), "values": values} for metric, labels, values in rows],
        "promql_expr_test": [{"expr": query, "eval_time": "25m", "exp_samples": samples}],
    }


def snapshot_case(node: str, hours: list[float], fires: bool) -> dict:
    """The host saves a snapshot at each of these hours of one day. Each sample is 15 minutes."""
    saved = [[hour for hour in hours if hour <= quarter / 4] for quarter in range(97)]
    renewed = " ".join(str(int(own[-1] * 3600)) if own else "_" for own in saved)
    inputs = [
        {"series": "kube_node_info" + selector({"node": node}), "values": "1x96"},
        {"series": f'kube_lease_renew_time{{lease="aic-snapshot-{node}"}}', "values": renewed},
        # The snapshots of another host must not hide the failure.
        {"series": 'kube_lease_renew_time{lease="aic-snapshot-other"}', "values": "0+900x96"},
    ]

    firing = 'ALERTS{alertname="EtcdBackupOld", alertstate="firing"}'
    query = f"group by (node) (max_over_time({firing}[1d]))"
    samples = [{"labels": selector({"node": node}), "value": 1}] if fires else []
    return {
        "interval": "15m",
        "input_series": inputs,
        "promql_expr_test": [{"expr": query, "eval_time": "24h", "exp_samples": samples}],
    }


def test_snapshots() -> None:
    build("production")
    write_rules()
    node = install_plan()["servers"][0]

    new_host = snapshot_case(node, [6.25, 12, 18.25, 24], False)
    one_failure = snapshot_case(node, [0, 6, 18, 24], True)
    never_saved = snapshot_case(node, [], True)
    evaluate([new_host, one_failure, never_saved], interval="15m")


def test_fence() -> None:
    build("production")
    write_rules()

    held = [fence_case(owner, True) for owner in ("StatefulSet", "Job")]
    held += [fence_case("ReplicaSet", True, access) for access in ("ReadWriteOnce", "ReadWriteOncePod")]
    replaced = [fence_case("ReplicaSet", False, access) for access in ("", "ReadWriteMany")]

    short_outage = fence_case("StatefulSet", False, deleted="_x25", taint="_ 1 1 stale")
    released_by_kueue = fence_case("Job", False, deleted="_x5 380 380 380 stale")
    on_healthy_node = fence_case("StatefulSet", False, taint="_x25")
    evaluate([*held, *replaced, short_outage, released_by_kueue, on_healthy_node], interval="30s")
