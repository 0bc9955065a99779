//! Generates alert rules with thresholds derived from the design.

mod ceph;
mod certificates;
mod faults;
mod longhorn;

use std::collections::BTreeSet;

use super::super::super::kinds::monitoring::{PrometheusRule, PrometheusRuleSpec, Rule, RuleGroup};
use super::super::super::kinds::string_map;
use super::super::super::object::Document;
use super::super::Input;
use crate::generate::lower::artifacts::operations::for_bundle;
use crate::generate::lower::provision::snapshots;
use crate::language::design::Scheduler;
use crate::language::design::{
    Backup, Component, ControlPlane, Design, Distribution, GpuVendor, HostId, Pool, PoolId, Rdma,
    Workload,
};
use crate::plan::nodes::resources;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::dcgm;

/// The alerts for all pools, queues, storage backends and the control plane.
pub(super) fn rules(input: &Input) -> Document {
    let mut groups = groups(input);
    for rule in groups.iter_mut().flat_map(|group| &mut group.rules) {
        if let Some(runbook) = rule.annotations.get_mut("runbook") {
            *runbook = for_bundle(&input.design().cluster, std::mem::take(runbook));
        }
    }

    let spec = PrometheusRuleSpec { groups };
    let object = PrometheusRule { spec, ..Default::default() };
    input.monitoring_object(&input.design().cluster.name.replace('_', "-"), object)
}

fn groups(input: &Input) -> Vec<RuleGroup> {
    let mut of_cluster = Vec::from(cluster_groups(input.design()));
    of_cluster.retain(|group| !group.rules.is_empty());

    let mut all = Vec::new();
    for (id, pool) in input.gpu_pools() {
        // Prometheus rejects all rules if two groups have one name. No pool's name has a space.
        let is_taken = of_cluster.iter().any(|group| group.name == pool.name);
        let name = if is_taken { format!("pool {}", pool.name) } else { pool.name.clone() };
        all.push(group(&name, pool_alerts(input, id, pool)));
    }

    all.retain(|group| !group.rules.is_empty());
    all.extend(of_cluster);
    all
}

fn cluster_groups(d: &Design) -> [RuleGroup; 5] {
    [
        group("queues", queue_alerts(d)),
        group("storage", storage_alerts(d)),
        group("control-plane", control_plane_alerts(d)),
        group("recovery", Vec::from_iter(held_pods(d))),
        group("gateways", d.gateways.iter().filter_map(|it| certificates::expiry(d, it)).collect()),
    ]
}

fn group(name: &str, rules: Vec<Rule>) -> RuleGroup {
    RuleGroup { name: name.to_owned(), rules }
}

/// Converts a name to PascalCase, such as `gpu-small` to `GpuSmall`.
fn title(name: &str) -> String {
    name.split(['-', '_'])
        .filter(|w| !w.is_empty())
        .map(|w| w[..1].to_uppercase() + &w[1..])
        .collect()
}

fn queue_alerts(d: &Design) -> Vec<Rule> {
    let Some(first) = d.queues.first() else { return Vec::new() };
    let names = d.queues.iter().map(|q| q.name.as_str()).collect::<Vec<_>>().join("|");
    let expr = match d.cluster.scheduler {
        Scheduler::Kueue => format!(
            "sum by (cluster_queue) (kueue_pending_workloads{{cluster_queue=~\"{names}\"}}) > 0"
        ),
        Scheduler::Volcano => {
            format!("volcano_queue_pod_group_pending_count{{queue_name=~\"{names}\"}} > 0")
        }
        // These schedulers have no metric for the pending work of a queue.
        Scheduler::Kai | Scheduler::Kube => return Vec::new(),
    };
    vec![alert(
        "QueueWaiting".into(),
        expr,
        "6h",
        "info",
        "A queue has had pending workloads for six hours.",
        &first.at.source,
    )]
}

/// The terminating pods of an unreachable node that block their replacements. A ReplicaSet's pod
/// does so only with an exclusive volume. Kueue deletes a released pod after one minute.
const HELD_PODS: &str = concat!(
    "count by (node) (",
    r#"(kube_pod_info{created_by_kind!~"ReplicaSet|DaemonSet|Node"} or "#,
    "(kube_pod_info and on (namespace, pod) (kube_pod_spec_volumes_persistentvolumeclaims_info ",
    "and on (namespace, persistentvolumeclaim) ",
    r#"kube_persistentvolumeclaim_access_mode{access_mode=~"ReadWriteOnce.*"}))) "#,
    "and on (namespace, pod) (kube_pod_deletion_timestamp < time() - 120)",
    r#") and on (node) kube_node_spec_taint{key="node.kubernetes.io/unreachable"}"#,
);

/// A cloud provider deletes the Node of a dead machine, so nobody needs to fence it.
fn held_pods(d: &Design) -> Option<Rule> {
    let is_cloud = d.cluster.supplier(Component::CloudServices).is_distribution();
    if is_cloud {
        return None;
    }

    let summary = "Pods on an unreachable node keep their workloads from restarting.";
    Some(alert("PodsAwaitFence".into(), HELD_PODS, "1m", "critical", summary, "cluster"))
}

/// Alerts for Ceph, Longhorn and nearly full checkpoint volumes.
fn storage_alerts(d: &Design) -> Vec<Rule> {
    let mut rules = Vec::from_iter(d.storages.iter().flat_map(|storage| ceph::alerts(d, storage)));
    rules.extend(longhorn::alerts(d));
    rules.extend(d.workloads.iter().filter_map(|workload| checkpoints(d, workload)));
    rules
}

fn checkpoints(d: &Design, workload: &Workload) -> Option<Rule> {
    let checkpoint = workload.checkpoint()?;
    let volume = &d.volumes[checkpoint.volume];
    let labels = format!(
        "{{namespace=\"{}\", persistentvolumeclaim=\"{}\"}}",
        workload.namespace, volume.name
    );
    Some(alert(
        format!("{}CheckpointsFull", title(&workload.name)),
        format!(
            "kubelet_volume_stats_used_bytes{labels} / kubelet_volume_stats_capacity_bytes{labels} \
            > 0.95"
        ),
        "10m",
        "warning",
        format!(
            "Volume `{}` is nearly full (size: {}, checkpoints kept: {}, checkpoint size: {}).",
            volume.name, volume.size, checkpoint.keep, checkpoint.size
        ),
        &volume.at.source,
    ))
}

/// The alerts for a self-managed control plane.
fn control_plane_alerts(d: &Design) -> Vec<Rule> {
    let Some(plane) = d.control_plane.as_ref().filter(|cp| !cp.managed) else { return Vec::new() };
    let hosts = plane.hosts.len();
    let (impact, members) = if has_external_etcd(plane) {
        (
            format!("the API server still runs on the remaining {}", hosts.saturating_sub(1)),
            member_down(plane),
        )
    } else {
        (member_loss_impact(hosts), None)
    };
    std::iter::once(fsync_slow())
        .chain(host_down(d, &plane.hosts, &impact))
        .chain(members)
        .chain(plane.backup.as_ref().map(backup_old))
        .chain(snapshot_old(d, plane))
        .chain(certificates_expire(d))
        .collect()
}

/// The hosts report these two times in Leases, which kube-state-metrics exports.
fn backup_old(backup: &Backup) -> Rule {
    let (last, limit) = (r#"kube_lease_renew_time{lease="aic-backup"}"#, backup.every.whole() * 2);
    alert(
        "EtcdBackupOld".into(),
        format!("abs(time() - max({last})) > {limit} or absent({last})"),
        "15m",
        "critical",
        format!("No backup has succeeded in twice its interval of {}.", backup.every),
        "control_plane.etcd",
    )
}

/// The nodes whose Lease shows a snapshot from the last hour.
const RECENT_SNAPSHOTS: &str = concat!(
    r#"label_replace(abs(time() - kube_lease_renew_time{lease=~"aic-snapshot-.+"}) < 3600, "#,
    r#""node", "$1", "lease", "aic-snapshot-(.+)")"#,
);

/// A host has no Lease before its first snapshot, so the alert waits longer than the interval of
/// six hours.
fn snapshot_old(d: &Design, plane: &ControlPlane) -> Option<Rule> {
    if !snapshots::are_scheduled(d) {
        return None;
    }

    let nodes = pattern(d, &plane.hosts);
    let mut rule = alert(
        "EtcdBackupOld".into(),
        format!(
            "group by (node) (kube_node_info{{node=~\"{nodes}\"}}) unless on (node) \
            {RECENT_SNAPSHOTS}"
        ),
        "7h",
        "warning",
        "A control plane host has not saved its last scheduled etcd snapshot.",
        "control_plane",
    );
    let runbook = "Run `journalctl -u aic-snapshot` on the host that the `node` label names.";
    rule.annotations.insert("runbook".into(), runbook.into());
    Some(rule)
}

fn certificates_expire(d: &Design) -> Option<Rule> {
    let hosts = match d.cluster.distribution {
        Distribution::Kubeadm => "control plane host",
        Distribution::K3s | Distribution::Rke2 => "server or an agent",
        _ => return None,
    };
    let is_own = d.cluster.supplier(Component::Kubernetes).is_bundle();
    is_own.then(|| {
        alert(
            "ControlPlaneCertificatesExpire".into(),
            r#"kube_lease_renew_time{lease=~"aic-certificates-.+"} - time() < 30 * 86400"#,
            "15m",
            "critical",
            format!("The certificates of a {hosts} expire within 30 days."),
            "control_plane",
        )
    })
}

/// Whether etcd and the API servers run on different hosts.
fn has_external_etcd(plane: &ControlPlane) -> bool {
    plane.has_etcd_elsewhere()
}

/// Describes how losing one member affects the etcd quorum.
fn member_loss_impact(members: usize) -> String {
    match members.saturating_sub(1) / 2 {
        0 => "etcd has lost quorum and the API server is unavailable".to_owned(),
        1 => "one more failure will make the API server unavailable".to_owned(),
        tolerated => format!("etcd can lose {} more and keep quorum", tolerated - 1),
    }
}

fn fsync_slow() -> Rule {
    alert(
        "EtcdFsyncSlow".into(),
        "histogram_quantile(0.99, sum by (instance, le) \
        (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.01",
        "10m",
        "critical",
        "The p99 fsync latency of etcd is above 10 ms.",
        "control_plane.etcd",
    )
}

/// The alert for the loss of one of several control plane hosts. `impact` describes the effect.
fn host_down(d: &Design, hosts: &[HostId], impact: &str) -> Option<Rule> {
    let count = hosts.len();
    if count < 2 {
        return None;
    }
    let nodes = pattern(d, hosts);
    Some(alert(
        "ControlPlaneMemberDown".into(),
        format!(
            "(count(kube_node_status_condition{{condition=\"Ready\", status=\"true\", \
            node=~\"{nodes}\"}} == 1) or vector(0)) < {count}"
        ),
        "5m",
        "critical",
        format!("One of {count} control plane nodes is down: {impact}."),
        "control_plane",
    ))
}

/// The alert for the loss of an external etcd member, which need not be a Kubernetes node. The
/// `job` pattern is the same as in the chart's alerts.
fn member_down(plane: &ControlPlane) -> Option<Rule> {
    let count = plane.etcd_hosts.len();
    (count > 1).then(|| {
        alert(
            "EtcdMemberDown".into(),
            format!("(count(up{{job=~\".*etcd.*\"}} == 1) or vector(0)) < {count}"),
            "5m",
            "critical",
            format!("One of {count} etcd members is down: {}.", member_loss_impact(count)),
            "control_plane.etcd",
        )
    })
}

/// A reset of the GPU alone does not remove the taint of the extra `health`.
const REBOOT: &str = "Run `sh install/operate.sh drain NODE`, reboot the node, and run `sh \
    install/operate.sh uncordon NODE`. Have it serviced if the Xid returns.";

/// Runbook instructions, keyed by the suffix of the alert name.
const RUNBOOK: &[(&str, &str)] = &[
    (
        "PodsAwaitFence",
        "Switch the machine off, and run `sh install/operate.sh fence NODE`. After the repair, run \
        `sh install/operate.sh uncordon NODE`.",
    ),
    (
        "VolumeDegraded",
        "Run `kubectl get replicas.longhorn.io -A`, and repair the host or free space on it.",
    ),
    (
        "VolumeFaulted",
        "Start the hosts that `kubectl get replicas.longhorn.io -A` lists for the volume.",
    ),
    (
        "QueueWaiting",
        "Describe the Kueue Workload or the Volcano PodGroup to see why each job is \
        pending. Run `aic capacity` to see which workloads fit.",
    ),
    (
        "Fill",
        "Delete old checkpoints and snapshots, or add hosts. Above this limit, Ceph cannot recover \
        automatically from the loss of a failure domain.",
    ),
    (
        "CheckpointsFull",
        "Delete old checkpoints. A job that cannot write a checkpoint loses its progress at the \
        next restart.",
    ),
    (
        "EtcdFsyncSlow",
        "Check whether other processes use the etcd disk. To replace it, follow \"Replace an etcd \
         disk\" in `aic explain growth.md`.",
    ),
    ("EtcdBackupOld", "Run `journalctl -u aic-backup` on a control plane host."),
    (
        "CertificatesExpire",
        "The automatic renewal has failed. Run `journalctl -u aic-certificates` on the host that \
        the `lease` label names.",
    ),
    (
        "ControlPlaneMemberDown",
        "Restore or replace the node before you do any other control plane maintenance.",
    ),
    (
        "EtcdMemberDown",
        "Restore or replace the etcd member before you do any other control plane maintenance.",
    ),
    ("NodeGpusMissing", "Drain the node, and read `dmesg` and `nvidia-smi -q` on it."),
    ("GpusMissing", "Run `kubectl get nodes` to find the node that has left the cluster."),
    ("PortDown", "Reseat or replace the cable. Check the state of the switch port."),
    ("PortSlow", "Reseat or replace the cable. Check the error counters of the switch port."),
    ("GpuXidApplication", "Restart the application. NVIDIA's Xid catalog prescribes no repair."),
    ("GpuXidReset", REBOOT),
    ("GpuFailed", REBOOT),
    (
        "RailMissing",
        "Compare the host's ports with network/cables.csv. The usual cause is a loose cable or a \
        cable in the wrong port.",
    ),
    (
        "RailSlow",
        "Find the port's cable in network/cables.csv, then reseat or replace it. Check the error \
        counters of the switch port.",
    ),
    ("GpuXid", "Follow the workflow for this code in NVIDIA's Xid catalog."),
    (
        "GpuMetricsMissing",
        "Check that the DCGM exporter runs, that Prometheus scrapes it, and that it exports its \
        default metrics with the node's name in the label `hostname`.",
    ),
    ("GpuUnhealthy", "Drain the node and run the vendor's diagnostic tools."),
    (
        "GpusIdle",
        "Contact the job's owners, and check data loading and the queue first. Idle jobs are not \
        moved automatically.",
    ),
];

fn alert(
    name: String,
    expr: impl Into<String>,
    time: &'static str,
    severity: &str,
    summary: impl Into<String>,
    source: &str,
) -> Rule {
    let runbook = runbook(&name).map(|text| ("runbook", text.to_owned()));
    let mut labels = string_map([("severity", severity)]);
    if severity == "info" {
        labels.insert(crate::plan::addons::operators::alertmanager::NOTIFY.into(), "true".into());
    }

    Rule {
        alert: name,
        expr: expr.into(),
        r#for: time,
        labels,
        annotations: string_map(
            [("summary", summary.into()), ("source", source.to_owned())].into_iter().chain(runbook),
        ),
    }
}

fn runbook(name: &str) -> Option<&'static str> {
    RUNBOOK.iter().find(|(end, _)| name.ends_with(end)).map(|(_, text)| *text)
}

/// A regular expression for a host name, in which each numeric segment matches any number.
fn shape(name: &str) -> String {
    name.split('-')
        .map(|part| if part.bytes().all(|b| b.is_ascii_digit()) { "[0-9]+" } else { part })
        .collect::<Vec<_>>()
        .join("-")
}

/// A regular expression that matches exactly `hosts`. Uses name patterns if they match no other
/// host, and otherwise lists every name.
fn pattern(design: &Design, hosts: &[HostId]) -> String {
    let shapes: BTreeSet<String> = hosts.iter().map(|h| shape(&design.hosts[*h].name)).into_set();
    if matches_other_hosts(design, hosts, &shapes) {
        return names(design, hosts);
    }
    shapes.into_iter().collect::<Vec<_>>().join("|")
}

/// Whether any host that is not in `hosts` matches one of the patterns.
fn matches_other_hosts(design: &Design, hosts: &[HostId], shapes: &BTreeSet<String>) -> bool {
    let members: BTreeSet<HostId> = hosts.iter().copied().into_set();
    let mut others = design.hosts.with_ids().filter(|(id, _)| !members.contains(id));
    others.any(|(_, host)| shapes.contains(&shape(&host.name)))
}

fn names(design: &Design, hosts: &[HostId]) -> String {
    hosts.iter().map(|h| design.hosts[*h].name.as_str()).collect::<Vec<_>>().join("|")
}

/// Alerts for hardware faults, and for fewer allocatable devices than the design specifies.
fn pool_alerts(input: &Input, id: PoolId, pool: &Pool) -> Vec<Rule> {
    let alerts = PoolAlerts::new(input, pool);
    // Prometheus evaluates a group in order, and the second alert refers to the first.
    let mut rules = Vec::from_iter(alerts.node_gpus_missing());
    rules.extend(alerts.gpus_missing());
    rules.extend(alerts.rail_missing());
    rules.extend(alerts.slow_rails());
    rules.extend(alerts.ports());
    rules.extend(alerts.gpu_health());
    rules.extend(input.design().watches_gpus(id).then(|| alerts.tainted_host()));
    rules
}

/// DCGM exporter renamed this label after version 4.5.3.
const DCGM_HOST_LABELS: [&str; 2] = ["Hostname", "hostname"];

/// A pool with its alert name prefix and the regular expression for its host names.
struct PoolAlerts<'a> {
    input: &'a Input<'a>,
    pool: &'a Pool,
    title: String,
    hosts: String,
    /// The number of hosts in service.
    count: usize,
}

impl<'a> PoolAlerts<'a> {
    /// Selects the series of the pool's nodes. `label` has the node name, and `filters` is empty or
    /// ends with a comma. Cloud providers choose the node names, so their nodes are found by label.
    fn series(&self, metric: &str, filters: &str, label: &str) -> String {
        if !self.input.design().has_unknown_names(self.pool) {
            return format!("{metric}{{{filters}{label}=~\"{}\"}}", self.hosts);
        }
        let matchers: Vec<_> = self
            .input
            .selector(self.pool)
            .iter()
            .map(|(key, value)| format!("label_{}=\"{value}\"", key.replace(['.', '/', '-'], "_")))
            .collect();
        format!(
            "({metric}{{{filters}{label}!=\"\"}} and on ({label}) \
            label_replace(kube_node_labels{{{}}}, \"{label}\", \"$1\", \"node\", \"(.+)\"))",
            matchers.join(", ")
        )
    }

    fn dcgm_series(&self, metric: dcgm::Metric) -> String {
        let with_label = |label: &str| metric.query_with(|name| self.series(name, "", label));
        DCGM_HOST_LABELS.map(with_label).join(" or ")
    }

    fn new(input: &'a Input<'a>, pool: &'a Pool) -> Self {
        let hosts = pool.hosts.iter().copied().filter(|host| input.design().is_in_service(*host));
        let hosts = Vec::from_iter(hosts);
        let (count, hosts) = (hosts.len(), pattern(input.design(), &hosts));
        Self { input, pool, title: title(&pool.name), hosts, count }
    }

    fn gpus_missing(&self) -> Vec<Rule> {
        let (d, pool) = (self.input.design(), self.pool);
        let groups = self.equal_hosts();

        let mut rules = Vec::new();
        for (name, _) in resources::gpus(d, pool, pool.hosts[0]) {
            // The kubelet advertises device plugin resources, but not DRA devices.
            if resources::by_claim(d, pool, &name) {
                continue;
            }

            let mut total = 0;
            for (host, group) in &groups {
                let offered =
                    resources::gpus(d, pool, *host).into_iter().find(|(other, _)| *other == name);
                total += offered.map_or(0, |(_, amount)| amount) * group.count as i128;
            }
            rules.push(self.resource_missing(&name, total));
        }
        rules
    }

    fn resource_missing(&self, resource: &str, total: i128) -> Rule {
        let metric = resource.replace(['.', '/', '-'], "_");
        let series = self.series(
            "kube_node_status_allocatable",
            &format!("resource=\"{metric}\", "),
            "node",
        );
        // A node group may be scaled down, and an existing Prometheus may not export node labels.
        let expr = if self.input.design().has_unknown_names(self.pool) {
            let nodes = self.series("kube_node_info", "", "node");
            format!(
                "(sum({series}) or vector(0)) < {} * count({nodes})",
                total / self.count.max(1) as i128
            )
        } else {
            format!("(sum({series}) or vector(0)) < {total}")
        };
        let mut rule = alert(
            format!("{}GpusMissing", self.title),
            // A node that has lost a GPU has its own alert.
            format!("{expr} unless on () ALERTS{{alertname=\"{}NodeGpusMissing\"}}", self.title),
            "10m",
            "critical",
            format!("The pool has fewer allocatable {resource} than the {total} in the design."),
            &self.pool.at.source,
        );
        rule.labels.insert("resource".into(), metric);
        rule
    }

    fn rail_missing(&self) -> Option<Rule> {
        let (prefix, pods) = self.rail_resource()?;
        let hosts = self.count;
        Some(alert(
            format!("{}RailMissing", self.title),
            format!(
                "sum by (resource) ({}) < {}",
                self.series(
                    "kube_node_status_allocatable",
                    &format!("resource=~\"{prefix}_rail[0-9]+\", "),
                    "node"
                ),
                hosts as i64 * pods
            ),
            "10m",
            "critical",
            format!(
                "A rail has fewer available ports than expected. The design has one port per host, \
                {hosts} in total."
            ),
            &format!("{}.rdma", self.pool.at.source),
        ))
    }

    /// The prefix of rail resources in metric labels, and the amount of each resource per node.
    fn rail_resource(&self) -> Option<(String, i64)> {
        let d = self.input.design();
        let mode = self.pool.rdma.as_ref().map(|r| r.mode).filter(|m| m.by_network_operator())?;
        let ports = resources::rail_ports(d, self.pool, *self.pool.hosts.first()?);
        Some((prefix(&ports.first()?.resource(d, mode)), per_port(mode)))
    }

    /// Alerts for faulty and idle GPUs, based on the vendor's exporter. The idle alert is
    /// informational and never moves a job.
    fn gpu_health(&self) -> Vec<Rule> {
        match self.input.design().gpu_vendor(self.pool) {
            Some(GpuVendor::Nvidia) => self.nvidia_alerts(),
            Some(GpuVendor::Amd) => self.amd_alerts(),
            // Its exporter is not part of the bundle.
            Some(GpuVendor::Intel) | None => Vec::new(),
        }
    }

    fn nvidia_alerts(&self) -> Vec<Rule> {
        let busy = self.dcgm_series(dcgm::Metric::Utilisation);
        let mut rules = self.xids();
        rules.push(self.idle(format!("avg by (Hostname, hostname) ({busy}) < 10")));
        rules.extend(self.metrics_missing());
        rules
    }

    /// Without the exporter's metrics, the other alerts are silent. No single metric will do: a MIG
    /// GPU has no utilisation, and a healthy GPU can lack an Xid.
    fn metrics_missing(&self) -> Option<Rule> {
        // The exporter does not run on a host that passes its GPUs to virtual machines.
        if self.pool.passes_gpus() {
            return None;
        }

        let is_ready = "condition=\"Ready\", status=\"true\", ";
        let nodes = self.series("kube_node_status_condition", is_ready, "node");
        let names = format!("__name__=~\"{}\", ", dcgm::any_name());
        let metrics = DCGM_HOST_LABELS.map(|label| self.series("", &names, label)).join(" or ");
        Some(alert(
            format!("{}GpuMetricsMissing", self.title),
            format!("count({nodes} == 1) unless count({metrics})"),
            // A new node builds its driver before the exporter starts.
            "30m",
            "warning",
            "Prometheus has no known DCGM metric of the pool, so no Xid alert can fire.",
            &format!("{}.gpu", self.pool.at.source),
        ))
    }

    fn amd_alerts(&self) -> Vec<Rule> {
        vec![
            self.gpu_error(
                "GpuUnhealthy",
                "warning",
                format!(
                    "min by (hostname, gpu_id) ({}) < 1",
                    self.series("gpu_health", "", "hostname")
                ),
                "The exporter reports an unhealthy GPU.",
            ),
            self.idle(format!(
                "avg by (hostname) ({}) < 10",
                self.series("gpu_gfx_activity", "", "hostname")
            )),
        ]
    }

    fn gpu_error(&self, name: &str, severity: &str, expr: String, summary: &str) -> Rule {
        let source = format!("{}.gpu", self.pool.at.source);
        let rule = alert(format!("{}{name}", self.title), expr, "1m", severity, summary, &source);
        self.of_host(rule, "{{ $labels.Hostname }}{{ $labels.hostname }}")
    }

    fn idle(&self, expr: String) -> Rule {
        alert(
            format!("{}GpusIdle", self.title),
            expr,
            "2h",
            "info",
            "GPUs appear to be idle. Check data loading, communication, checkpointing and the \
            queue.",
            &self.pool.at.source,
        )
    }
}

/// The domain of a resource name, as it appears in metric labels.
fn prefix(resource: &str) -> String {
    resource.split('/').next().unwrap_or("").replace('.', "_")
}

/// The number of resource units that one port provides.
fn per_port(mode: Rdma) -> i64 {
    if matches!(mode, Rdma::Shared { .. }) { mode.pods_per_port() } else { 1 }
}
