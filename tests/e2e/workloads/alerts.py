"""Evaluates every alert of a bundle with promtool, for a healthy and for a failing cluster."""

import json
import re
from pathlib import Path

from kit.bundle import build, objects, read_plan
from kit.runner import aic, sh


def sanitize(name):
    return re.sub(r"\W", "_", name)


def series(plan, design, hostname, devices):
    """Yields a metric, its labels, a healthy value and a failing value."""
    for index, host in enumerate(host for host in plan["hosts"] if host["pool"]):
        node = f"ip-10-0-0-{index}" if plan["cluster"]["distribution"] == "eks" else host["name"]
        yield "kube_node_info", {"node": node}, 1, 1
        yield (
            "kube_node_labels",
            {"node": node} | {f"label_{sanitize(key)}": value for key, value in host["labels"].items()},
            1,
            1,
        )
        yield "kube_node_status_condition", {"node": node, "condition": "Ready", "status": "true"}, 1, 0
        for resource, amount in host["allocatable"].items():
            if "/" in resource:
                yield "kube_node_status_allocatable", {"node": node, "resource": sanitize(resource)}, amount, 0
        yield "kube_pod_info", {"node": node, "namespace": "monitoring", "pod": node}, 1, 1
        for device in ("mlx5_0", "bnxt_re0"):
            yield (
                "node_infiniband_rate_bytes_per_second",
                {"device": device, "namespace": "monitoring", "pod": node},
                10**11,
                10**9,
            )
            yield "node_infiniband_state_id", {"device": device, "namespace": "monitoring", "pod": node}, 4, 1
        # A port that the design does not use is always down.
        for device in {"unused0", *devices}:
            port = {"device": device, "namespace": "monitoring", "pod": node}
            yield "node_network_up", port, int(device != "unused0"), 0
            yield "node_network_speed_bytes", port, 10**11 if device != "unused0" else 1, 1
        yield "node_infiniband_state_id", {"device": "mlx5_99", "namespace": "monitoring", "pod": node}, 1, 1
        for gpu, (healthy, failing) in enumerate([(0, 79), (43, 13), (63, 74)]):
            yield "DCGM_FI_DEV_XID_ERRORS", {hostname: node, "gpu": gpu}, healthy, failing
        yield "DCGM_FI_DEV_GPU_UTIL", {hostname: node, "gpu": 0}, 90, 0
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


def located(rule, plan):
    """The alert's own command must find the one cable of the port."""
    node = next(
        host["name"]
        for host in plan["hosts"]
        if re.fullmatch(re.search('node=~"(.+?)"', rule["expr"])[1], host["name"])
    )
    port = re.search(r'"mlx5_0" }}{{ "(.+?)"', rule["annotations"]["location"])[1]
    location = re.sub("{{ if.*end }}", port, rule["annotations"]["location"]).replace("{{ $labels.node }}", node)
    assert len(sh("sh", "-c", location.split("`")[1], cwd="build").splitlines()) == 1
    labels = {"device": "mlx5_0", "namespace": "m", "pod": "p", "node": node}
    summary = f"Port mlx5_0 of node {node} is down."
    expected = {
        "exp_labels": labels | rule["labels"],
        "exp_annotations": rule["annotations"] | {"location": location, "summary": summary},
    }
    inputs = [
        'node_infiniband_state_id{device="mlx5_0",namespace="m",pod="p"}',
        f'kube_pod_info{{namespace="m",pod="p",node="{node}"}}',
    ]
    return {
        "interval": "2m",
        "input_series": [{"series": name, "values": "1x60"} for name in inputs],
        "alert_rule_test": [{"eval_time": "1h", "alertname": rule["alert"], "exp_alerts": [expected]}],
    }


def test(example):
    build(example)
    groups = [
        group
        for item in objects("build/kubernetes/observability")
        if item["kind"] == "PrometheusRule"
        for group in item["spec"]["groups"]
    ]
    assert groups
    Path("rules.yaml").write_text(json.dumps({"groups": groups}))
    sh("promtool", "check", "rules", "--lint-fatal", "rules.yaml")
    plan, design = (
        read_plan(),
        json.loads(aic("build", "cluster.aic", "--emit", "design")),
    )
    names, tests = {rule["alert"] for group in groups for rule in group["rules"]}, []
    rules = [rule for group in groups for rule in group["rules"]]
    devices = {
        d for rule in rules for m in re.findall(r'network_up{device=~"(.+?)"', rule["expr"]) for d in m.split("|")
    }
    # These alerts wait while a node has its own.
    names -= {name.replace("NodeGpus", "Gpus") for name in names if "NodeGpus" in name}
    # A failing Ceph still reports its health.
    names.discard("CephHealthUnknown")

    for failing, hostname in ((False, "hostname"), (True, "hostname"), (True, "Hostname")):
        inputs = []
        for metric, labels, *values in series(plan, design, hostname, devices):
            selector = ",".join(f'{key}="{value}"' for key, value in labels.items())
            inputs.append({"series": f"{metric}{{{selector}}}", "values": f"{values[failing]}x220"})
        expected = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names if failing]
        query = {
            "expr": 'group by (alertname) (ALERTS{alertstate="firing"})',
            "eval_time": "7h",
            "exp_samples": expected,
        }
        tests.append({"interval": "2m", "input_series": inputs, "promql_expr_test": [query]})
    tests += [located(rule, plan) for rule in rules if rule["alert"].endswith("PortDown") and "mlx5_0" in rule["expr"]][
        :1
    ]
    tests += [without_series(rule) for rule in rules if reports_absence(rule)]
    Path("test.yaml").write_text(
        json.dumps({"rule_files": ["rules.yaml"], "evaluation_interval": "30m", "tests": tests})
    )
    sh("promtool", "test", "rules", "test.yaml")
