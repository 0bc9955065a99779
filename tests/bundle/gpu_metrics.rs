//! Alerts, dashboards and autoscalers read both generations of the DCGM exporter's metrics.

use serde_json::Value;

use crate::common::*;

const DESIGN: &str = r#"use std
cluster lab { kubernetes = "1.36", dns = 10.10.0.1, observability {} }
host head : server_1u
host node[2] : server_4u { gpu = l40s, gpus = 8 }
fabric lan : ethernet { attach = all, existing = true }
network lan { cidr = 10.10.0.0/24 }
control_plane { hosts = head }
pool system { hosts = head }
pool gpus { hosts = node }
"#;

const SERVER: &str = r#"workload chat : inference {
  image = "example.com/serve:1", gpus = 1, cpu = 2, memory = 8GiB, port http { number = 8000 }
  autoscale { min = 1, max = 4, metric = gpu_utilisation, target = 50 }
}"#;

/// The metrics have no volume, and the autoscaler's metric is a poor choice.
fn bundle(design: &str) -> StringMap {
    let accepted = ["ephemeral-metrics", "utilisation-based-scaling"];
    build_bundle(&checked_despite(&project(design), &accepted))
}

fn alert(bundle: &StringMap, name: &str) -> Option<Value> {
    let objects = documents(bundle, "kubernetes/observability/rules.yaml");
    let groups = items(&objects[0]["spec"]["groups"]);
    let mut rules = groups.iter().flat_map(|group| items(&group["rules"]));
    rules.find(|rule| rule["alert"] == name).cloned()
}

fn expression(bundle: &StringMap, name: &str) -> String {
    alert(bundle, name).expect(name)["expr"].as_str().unwrap().to_owned()
}

#[test]
fn alerts_read_both_names() {
    let bundle = bundle(DESIGN);
    let hosts = r#"{hostname=~"node-[0-9]+"}"#;

    let xid = expression(&bundle, "GpusGpuXidReset");
    let both = format!("DCGM_FI_DEV_XID_ERRORS{hosts} or DCGM_FI_DEV_XID_ERROR{hosts}");
    assert!(xid.contains(&both), "{xid}");

    let idle = expression(&bundle, "GpusGpusIdle");
    let both = format!("DCGM_FI_DEV_GPU_UTIL{hosts} or DCGM_FI_DEV_GPU_UTIL_RATIO{hosts} * 100)");
    assert!(idle.contains(&both), "{idle}");
}

#[test]
fn each_panel_has_one_unit_for_both_names() {
    let boards = documents(&bundle(DESIGN), "kubernetes/observability/dashboards.yaml");
    let text = boards[0]["data"]["gpus.json"].as_str().unwrap();
    let board: Value = serde_json::from_str(text).unwrap();

    let expected = [
        ("percent", "(DCGM_FI_DEV_GPU_UTIL or DCGM_FI_DEV_GPU_UTIL_RATIO * 100)"),
        ("percentunit", "(DCGM_FI_PROF_PIPE_TENSOR_ACTIVE or DCGM_FI_PROF_TENSOR_UTIL_RATIO)"),
        ("bytes", "(DCGM_FI_DEV_FB_USED * 1048576 or DCGM_FI_DEV_FB_USED_BYTES)"),
        ("watt", "(DCGM_FI_DEV_POWER_USAGE or DCGM_FI_DEV_BOARD_POWER_WATTS)"),
        ("celsius", "(DCGM_FI_DEV_GPU_TEMP or DCGM_FI_DEV_GPU_TEMP_CELSIUS)"),
        ("none", "(DCGM_FI_DEV_XID_ERRORS or DCGM_FI_DEV_XID_ERROR)"),
    ];
    for (index, (unit, series)) in expected.into_iter().enumerate() {
        let panel = &board["panels"][index];
        assert_eq!(panel["fieldConfig"]["defaults"]["unit"], unit);
        assert!(panel["targets"][0]["expr"].as_str().unwrap().contains(series), "{panel}");
    }
}

#[test]
fn an_autoscaler_gets_percent_from_both_names() {
    let bundle = bundle(&format!("{DESIGN}{SERVER}"));
    let values = documents(&bundle, "install/prometheus-adapter/values.yaml");

    let pods = r#"{exported_namespace="chat", exported_pod=~"chat-.*"}"#;
    let both = format!("avg(DCGM_FI_DEV_GPU_UTIL{pods} or DCGM_FI_DEV_GPU_UTIL_RATIO{pods} * 100)");
    assert_eq!(values[0]["rules"]["external"][0]["metricsQuery"], both);
}

#[test]
fn an_alert_reports_a_pool_without_metrics() {
    let missing = expression(&bundle(DESIGN), "GpusGpuMetricsMissing");
    let (nodes, metrics) = missing.split_once(" unless ").unwrap();
    assert!(nodes.contains(r#"condition="Ready", status="true", node=~"node-[0-9]+""#), "{nodes}");

    // A MIG GPU reports its power, but no utilisation.
    for name in ["|DCGM_FI_DEV_POWER_USAGE|", "|DCGM_FI_DEV_BOARD_POWER_WATTS|"] {
        assert!(metrics.contains(name), "{metrics}");
    }
}

#[test]
fn a_pool_that_passes_its_gpus_to_virtual_machines_expects_no_metrics() {
    let bundle = bundle(&edited(DESIGN, "hosts = node", "hosts = node, runtime = kata"));
    assert_eq!(alert(&bundle, "GpusGpuMetricsMissing"), None);
}
