//! Generates Grafana dashboards that compare measured values with planned values. Each dashboard is
//! a ConfigMap, which the Grafana sidecar discovers by label.

use serde_json::{Value, json};

use super::super::{Artifacts, object::Document};
use super::Input;
use super::pods::file_config_map;
use crate::language::design::{Capability, Ceph, Cluster, GpuVendor, Scheduler, Word as _};
use crate::plan::topology::storage::{Figures, figures};
use crate::support::base::dcgm::Metric;
use crate::support::base::quantity::to_f64;

/// A dashboard panel. `unit` is a Grafana unit, and each query is paired with its legend.
struct Panel {
    title: &'static str,
    unit: &'static str,
    queries: Vec<(String, &'static str)>,
}

fn panel(title: &'static str, unit: &'static str, query: &str, legend: &'static str) -> Panel {
    Panel { title, unit, queries: vec![(query.to_owned(), legend)] }
}

/// Adds the planned value to a panel as a constant line.
fn with_planned(mut panel: Panel, planned: Option<f64>) -> Panel {
    panel.queries.extend(planned.map(|value| (format!("vector({value})"), "design")));
    panel
}

/// Generates `dashboards.yaml` if the cluster runs Grafana.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    if has_grafana(&input.design().cluster) && input.design().has_alert_rules() {
        artifacts.objects("kubernetes/observability/dashboards.yaml", boards(input));
    }
}

/// OpenShift uses its own console instead of Grafana.
fn has_grafana(cluster: &Cluster) -> bool {
    cluster.observability && !cluster.distribution.has(Capability::MonitoringStack)
}

/// One dashboard per subject that has panels.
fn boards(input: &Input) -> Vec<Document> {
    let shown = subjects(input).into_iter().filter(|(_, panels)| !panels.is_empty());
    shown.map(|(name, panels)| config_map(input, name, &panels)).collect()
}

fn subjects(input: &Input) -> [(&'static str, Vec<Panel>); 5] {
    [
        ("gpus", gpus(input)),
        ("fabric", fabric(input)),
        ("storage", storage(input)),
        ("queues", queues(input)),
        ("control-plane", control_plane(input)),
    ]
}

fn config_map(input: &Input, name: &str, panels: &[Panel]) -> Document {
    let board = board(input, name, panels);
    let map = file_config_map(format!("{name}.json"), format!("{board:#}\n"));
    input.monitoring_object(&format!("dashboard-{name}"), map).label("grafana_dashboard", "1")
}

fn board(input: &Input, name: &str, panels: &[Panel]) -> Value {
    let cluster = &input.design().cluster.name;
    json!({
        "uid": format!("aic-{name}"), "title": format!("{cluster}: {name}"),
        "tags": ["aic"], "schemaVersion": 39, "refresh": "1m",
        "time": { "from": "now-6h", "to": "now" },
        "panels": panels.iter().enumerate().map(|(id, panel)| panel_json(id,
        panel)).collect::<Vec<_>>(),
    })
}

fn panel_json(id: usize, panel: &Panel) -> Value {
    let queries = panel.queries.iter().enumerate();
    json!({
        "id": id + 1, "type": "timeseries", "title": panel.title,
        "datasource": { "type": "prometheus", "uid": "prometheus" },
        "gridPos": grid_position(id),
        "fieldConfig": { "defaults": { "unit": panel.unit, "min": 0 }, "overrides": [] },
        "targets": queries.map(|(i, query)| target(i, query)).collect::<Vec<_>>(),
    })
}

/// Places two panels per row.
fn grid_position(id: usize) -> Value {
    json!({ "x": id % 2 * 12, "y": id / 2 * 8, "w": 12, "h": 8 })
}

/// A panel query. Grafana identifies each query by a letter.
fn target(i: usize, (query, legend): &(String, &str)) -> Value {
    let letter = ((b'A' + i as u8) as char).to_string();
    json!({ "refId": letter, "expr": query, "legendFormat": legend })
}

fn gpus(input: &Input) -> Vec<Panel> {
    let vendors = GpuVendor::ALL.iter().copied();
    vendors.filter(|vendor| has_gpus(input, *vendor)).flat_map(vendor_panels).collect()
}

fn has_gpus(input: &Input, vendor: GpuVendor) -> bool {
    input.gpu_pools().any(|(_, pool)| input.design().gpu_vendor(pool) == Some(vendor))
}

fn vendor_panels(vendor: GpuVendor) -> Vec<Panel> {
    match vendor {
        GpuVendor::Nvidia => nvidia().into(),
        GpuVendor::Amd => amd().into(),
        // Its exporter is not part of the bundle.
        GpuVendor::Intel => Vec::new(),
    }
}

fn amd() -> [Panel; 2] {
    [
        panel("Busy (AMD)", "percent", "avg by (hostname) (gpu_gfx_activity)", "{{hostname}}"),
        panel("Healthy (AMD)", "none", "sum by (hostname) (gpu_health)", "{{hostname}}"),
    ]
}

fn nvidia() -> [Panel; 6] {
    let last_xid = format!("max by (Hostname, hostname, gpu) ({}) > 0", Metric::LastXid.query());
    [
        per_host("Busy", "percent", "avg", Metric::Utilisation),
        per_host("Tensor cores busy", "percentunit", "avg", Metric::TensorUtilisation),
        per_host("Memory in use", "bytes", "sum", Metric::MemoryUsed),
        per_host("Power", "watt", "sum", Metric::Power),
        per_host("Temperature", "celsius", "max", Metric::Temperature),
        panel("Last Xid error", "none", &last_xid, "{{Hostname}}{{hostname}} GPU {{gpu}}"),
    ]
}

fn per_host(title: &'static str, unit: &'static str, aggregate: &str, metric: Metric) -> Panel {
    let query = format!("{aggregate} by (Hostname, hostname) ({})", metric.query());
    panel(title, unit, &query, "{{Hostname}}{{hostname}}")
}

fn fabric(input: &Input) -> Vec<Panel> {
    match port_rate(input) {
        Some(port) if input.rdma_pools().next().is_some() => rails(port).into(),
        _ => Vec::new(),
    }
}

/// Panels that compare rail traffic with the port bandwidth.
fn rails(port: f64) -> [Panel; 4] {
    [
        with_planned(traffic("Sent by the busiest host, by rail", "transmitted"), Some(port)),
        with_planned(traffic("Received by the busiest host, by rail", "received"), Some(port)),
        with_planned(slowest_port(), Some(port)),
        panel(
            "Links that went down",
            "none",
            "sum by (device) (increase(node_infiniband_link_downed_total[1h]))",
            "{{device}}",
        ),
    ]
}

fn slowest_port() -> Panel {
    panel(
        "Slowest port, by rail",
        "Bps",
        "min by (device) (node_infiniband_rate_bytes_per_second)",
        "{{device}}",
    )
}

/// The one-way bandwidth of the fastest host port, in bytes per second.
fn port_rate(input: &Input) -> Option<f64> {
    let c = input.compilation;
    let fabrics = c.design.fabrics.iter().zip(&c.topology.fabrics);
    let trained = fabrics.filter(|(fabric, _)| fabric.is_training());
    trained.filter_map(|(_, plan)| plan.host_gbps()).max().map(|gbps| gbps as f64 * 1.25e8)
}

fn traffic(title: &'static str, verb: &str) -> Panel {
    let query = format!("max by (device) (rate(node_infiniband_port_data_{verb}_bytes_total[5m]))");
    panel(title, "Bps", &query, "{{device}}")
}

fn storage(input: &Input) -> Vec<Panel> {
    let d = input.design();
    let mut out = vec![volumes()];
    if let Some((storage, cluster)) = d.storages.iter().find_map(|s| Some((s, s.ceph()?))) {
        out.extend(ceph(&figures(d, storage), cluster));
    }
    out
}

fn volumes() -> Panel {
    panel(
        "Volumes filled",
        "percentunit",
        "max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes / \
        kubelet_volume_stats_capacity_bytes)",
        "{{namespace}}/{{persistentvolumeclaim}}",
    )
}

fn ceph(planned: &Figures, cluster: &Ceph) -> [Panel; 4] {
    let read = "sum(rate(ceph_osd_op_r_out_bytes[5m]))";
    let written = "sum(rate(ceph_osd_op_w_in_bytes[5m]))";
    let filled = "ceph_cluster_total_used_bytes / ceph_cluster_total_bytes";
    [
        with_planned(panel("Read from Ceph", "Bps", read, "measured"), planned.read.map(to_f64)),
        with_planned(
            panel("Written to Ceph", "Bps", written, "measured"),
            planned.write.map(to_f64),
        ),
        with_planned(
            panel("Ceph filled", "percentunit", filled, "filled"),
            Some(to_f64(cluster.fill.value)),
        ),
        panel("Disks that are up", "none", "sum(ceph_osd_up)", "up"),
    ]
}

fn queues(input: &Input) -> Vec<Panel> {
    let d = input.design();
    if d.queues.is_empty() || d.cluster.scheduler != Scheduler::Kueue {
        return Vec::new();
    }
    kueue().into()
}

fn kueue() -> [Panel; 4] {
    [
        panel(
            "Waiting",
            "none",
            "sum by (cluster_queue) (kueue_pending_workloads)",
            "{{cluster_queue}}",
        ),
        panel(
            "Running",
            "none",
            "sum by (cluster_queue) (kueue_admitted_active_workloads)",
            "{{cluster_queue}}",
        ),
        panel(
            "Of the quota in use",
            "percentunit",
            "sum by (cluster_queue, resource) (kueue_cluster_queue_resource_usage) / sum by \
            (cluster_queue, resource) (kueue_cluster_queue_nominal_quota)",
            "{{cluster_queue}} {{resource}}",
        ),
        panel(
            "Time until admission, 90 of 100 workloads",
            "s",
            "histogram_quantile(0.9, sum by (cluster_queue, le) \
            (rate(kueue_admission_wait_time_seconds_bucket[1h])))",
            "{{cluster_queue}}",
        ),
    ]
}

fn control_plane(input: &Input) -> Vec<Panel> {
    let mut out = Vec::from(api_server());
    if input.self_managed_control_plane().is_some() {
        out.extend(etcd());
    }
    out
}

fn api_server() -> [Panel; 2] {
    let requests = "histogram_quantile(0.99, sum by (verb, le) \
        (rate(apiserver_request_duration_seconds_bucket{verb!~\"WATCH|CONNECT\"}[5m])))";
    [
        panel("API requests, p99", "s", requests, "{{verb}}"),
        panel(
            "API requests in flight",
            "none",
            "sum by (request_kind) (apiserver_current_inflight_requests)",
            "{{request_kind}}",
        ),
    ]
}

fn etcd() -> [Panel; 3] {
    let fsync = "histogram_quantile(0.99, sum by (instance, le) \
        (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])))";
    let size = "max by (instance) (etcd_mvcc_db_total_size_in_bytes)";
    [
        with_planned(panel("etcd fsync, p99", "s", fsync, "{{instance}}"), Some(0.01)),
        panel("etcd database", "bytes", size, "{{instance}}"),
        panel(
            "etcd leader changes",
            "none",
            "max(increase(etcd_server_leader_changes_seen_total[1h]))",
            "an hour",
        ),
    ]
}
