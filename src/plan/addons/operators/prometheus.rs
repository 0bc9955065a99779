//! kube-prometheus-stack: metrics and alerting.

use serde_json::{Value, json};

use super::{Existing, Operator, Wave, replicas};
use super::{Size, size};
use crate::language::design::{
    self, Addition, Capability, Gitops, PartKind, Storage, StorageWord, Suggest as _, TaintEffect,
};
use crate::plan::addons::{Context, Release};
use crate::support::base::Diagnostic;
use crate::support::versions;

/// The kube-prometheus-stack release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::PROMETHEUS,
    wave: Wave::Monitoring,
    wanted: |c| {
        (c.design.cluster.observability
            && !c.design.cluster.distribution.has(Capability::MonitoringStack))
        .then(|| "cluster.observability".into())
    },
    values,
    reasons: |c| {
        if c.design.cluster.replaces_kube_proxy() { WITHOUT_KUBE_PROXY } else { WITH_KUBE_PROXY }
    },
    existing: Some((Existing::Prometheus, "prometheusrules.monitoring.coreos.com")),
    generated_secrets: &["kube-prometheus-stack-grafana"],
    ..Operator::changing(super::on_hosts::node_exporter)
};

const MONITORS: (&str, &str) = (
    "/prometheus/prometheusSpec/serviceMonitorSelectorNilUsesHelmValues",
    "Select ServiceMonitors from all Helm releases, not only this release.",
);
const ETCD: (&str, &str) = (
    "/kubeEtcd/service",
    "Use etcd's HTTP metrics port, because the client port requires a certificate.",
);
const EXPORTER: (&str, &str) =
    ("/prometheus-node-exporter/tolerations", "Monitor every node, including tainted nodes.");
const WITHOUT_KUBE_PROXY: &[(&str, &str)] =
    &[MONITORS, ("/kubeProxy", "Cilium replaces kube-proxy."), ETCD, EXPORTER];
const WITH_KUBE_PROXY: &[(&str, &str)] = &[
    MONITORS,
    (
        "/kubeProxy",
        "kube-proxy serves metrics only on localhost, so Prometheus cannot scrape them.",
    ),
    ETCD,
    EXPORTER,
];

fn values(c: &Context) -> Value {
    let control_plane = c.design.control_plane.as_ref();
    let servers = control_plane.map_or(&[][..], |cp| &cp.hosts);
    let servers = c.topology.node_addresses(c.design, servers);
    let component = scraped(&servers, json!({ "endpoints": servers }));
    // etcd may run on separate hosts.
    let members = control_plane.map_or(&[][..], |cp| &cp.etcd_hosts);
    let members = if c.design.monitors_platform() { members } else { &[] };
    let members = c.topology.node_addresses(c.design, members);
    let etcd = json!({
        "enabled": true, "endpoints": members, "service": { "port": 2381, "targetPort": 2381 }
    });
    let mut values = json!({
        "crds": { "enabled": true },
        "prometheus": prometheus(c),
        "alertmanager": alertmanager(c),
        "grafana": {
            "enabled": true, "rbac": { "namespaced": true },
            "sidecar": { "dashboards": { "searchNamespace": c.design.cluster.monitoring() } },
        }, "kubeProxy": { "enabled": false },
        "kubeEtcd": scraped(&members, etcd), "kubeControllerManager": component,
        "kubeScheduler": component,
        "prometheus-node-exporter": {
            "tolerations": [{ "operator": "Exists", "effect": "NoSchedule" }]
        },
    });
    let mut taints = c.design.pools.iter().flat_map(|pool| &pool.taints);
    if taints.any(|taint| taint.effect == TaintEffect::NoExecute) {
        values["prometheus-node-exporter"]["tolerations"] = json!([{ "operator": "Exists" }]);
    }
    if c.design.cluster.distribution.has(Capability::OneProcess) {
        super::k3s_metrics::scrape_once(&mut values);
    }
    if c.design.cluster.gitops == Gitops::Argocd {
        use_static_targets(&mut values);
    }

    // Alerts select such nodes by label.
    if c.design.pools.iter().any(|pool| c.design.has_unknown_names(pool)) {
        let keys: std::collections::BTreeSet<_> = c
            .design
            .pools
            .iter()
            .flat_map(|pool| crate::plan::nodes::selector(c.design, pool).into_keys())
            .collect();
        values["kube-state-metrics"]["metricLabelsAllowlist"] =
            json!([format!("nodes=[{}]", Vec::from_iter(keys).join(","))]);
    }
    values
}

/// A control plane component that the chart scrapes through an Endpoints object.
struct Component {
    values: &'static str,
    /// The label by which the chart's rules and dashboards select the metrics.
    job: &'static str,
    port: u16,
    uses_tls: bool,
}

const COMPONENTS: [Component; 3] = [
    Component { values: "kubeEtcd", job: "kube-etcd", port: 2381, uses_tls: false },
    Component {
        values: "kubeControllerManager",
        job: "kube-controller-manager",
        port: 10257,
        uses_tls: true,
    },
    Component { values: "kubeScheduler", job: "kube-scheduler", port: 10259, uses_tls: true },
];

/// Argo CD does not apply Endpoints, which its default `argocd-cm` excludes.
fn use_static_targets(values: &mut Value) {
    let mut jobs = Vec::new();
    for component in &COMPONENTS {
        let Some(addresses) = values[component.values]["endpoints"].as_array() else { continue };

        let mut targets = Vec::new();
        for address in addresses.iter().filter_map(Value::as_str) {
            let host = if address.contains(':') { format!("[{address}]") } else { address.into() };
            targets.push(format!("{host}:{}", component.port));
        }
        if targets.is_empty() {
            continue;
        }

        let mut job =
            json!({ "job_name": component.job, "static_configs": [{ "targets": targets }] });
        if component.uses_tls {
            job["scheme"] = "https".into();
            job["authorization"] = json!({
                "credentials_file": "/var/run/secrets/kubernetes.io/serviceaccount/token"
            });
            // As in the chart, because these components sign their own certificates.
            job["tls_config"] = json!({ "insecure_skip_verify": true });
        }
        jobs.push(job);

        // `enabled` keeps the component's rules and dashboards.
        values[component.values] =
            json!({ "enabled": true, "serviceMonitor": { "enabled": false } });
    }

    if !jobs.is_empty() {
        values["prometheus"]["prometheusSpec"]["additionalScrapeConfigs"] = jobs.into();
    }
}

/// The scrape settings for a control plane component. Managed control planes are not scraped.
fn scraped(addresses: &[String], component: Value) -> Value {
    if addresses.is_empty() { json!({ "enabled": false }) } else { component }
}

fn server(c: &Context) -> Value {
    let (cpu, memory, disk) = match size(c) {
        Size::Small => ("500m", "2Gi", 20),
        Size::Medium => ("1", "8Gi", 50),
        Size::Large => ("4", "32Gi", 100),
        Size::Huge => ("8", "64Gi", 100),
    };
    let mut requests = json!({ "cpu": cpu, "memory": memory });
    let (storage, disk) = claim(c).unwrap_or_else(|| {
        requests["ephemeral-storage"] = format!("{}Gi", disk * 11 / 10).into();
        (json!({ "emptyDir": { "sizeLimit": format!("{disk}Gi") } }), disk)
    });
    json!({
        "replicas": if size(c) == Size::Small { 1 } else { replicas(c) },
        "retention": retention(c.design),
        "retentionSize": format!("{}GB", disk * 9 / 10),
        "storageSpec": storage,
        "resources": { "requests": requests, "limits": { "memory": memory } },
        "ruleSelectorNilUsesHelmValues": false,
        "serviceMonitorSelectorNilUsesHelmValues": false,
        "podMonitorSelectorNilUsesHelmValues": false, "probeSelectorNilUsesHelmValues": false,
    })
}

fn retention(design: &design::Design) -> String {
    // An empty `observability` block must not change the pod.
    let stated = design.cluster.at.set("observability.retention").and(design.cluster.retention);
    let Some(time) = stated else { return "15d".into() };

    // Prometheus reads no fractions.
    match time.value.ceil().to_integer() {
        seconds if seconds % 3600 == 0 => format!("{}h", seconds / 3600),
        seconds => format!("{seconds}s"),
    }
}

/// The first part of a storage that suits Prometheus. Prometheus does not support NFS.
fn metrics_storage<'a>(c: &Context<'a>) -> Option<(&'a Storage, usize)> {
    if let Some(chosen) =
        c.design.storages.iter().find(|storage| storage.holds_metrics && can_hold_metrics(storage))
    {
        let part = |kind| chosen.parts().iter().position(|part| part.kind == kind);
        return Some((chosen, part(PartKind::Block).or(part(PartKind::Filesystem)).unwrap_or(0)));
    }

    let find = |suits: &dyn Fn(&Storage, usize) -> bool| {
        c.design.storages.iter().find_map(|storage| {
            Some((storage, (0..=storage.parts().len()).find(|part| suits(storage, *part))?))
        })
    };

    find(&Storage::is_block).or_else(|| find(&|storage, part| serves_every_node(c, storage, part)))
}

fn can_hold_metrics(storage: &Storage) -> bool {
    storage.word() == StorageWord::External
        || storage.file_server().is_none() && storage.dynamic_class().is_some()
}

/// Whether a file storage lets Prometheus move to any other node when its own node is drained.
fn serves_every_node(c: &Context, storage: &Storage, part: usize) -> bool {
    if storage.folder().is_some() {
        return super::spread_replicas(c) == 1;
    }

    let untainted = c.design.pools.iter().filter(|pool| !pool.taint);
    let mut hosts = untainted.flat_map(|pool| pool.hosts.iter());
    storage.parts().get(part).is_some_and(|part| part.kind == PartKind::Filesystem)
        && storage
            .network()
            .is_none_or(|network| hosts.all(|host| c.topology.address_on(*host, network).is_some()))
}

/// Reports a Prometheus without a volume, or else a storage whose `metrics` has no effect.
pub(in crate::plan::addons) fn check_volume(c: &Context, release: &Release) -> Option<Diagnostic> {
    let server = &release.values["prometheus"]["prometheusSpec"];
    let keeps_metrics_in_pod =
        server["storageSpec"]["emptyDir"].is_object() && server["remoteWrite"].is_null();

    // An autoscaler alone reads only the latest values.
    if keeps_metrics_in_pod && c.design.adds(Addition::Alerts) {
        return Some(missing_volume(c, release));
    }
    ignored_storage(c)
}

fn missing_volume(c: &Context, release: &Release) -> Diagnostic {
    let (cluster, storages) = (&c.design.cluster, &c.design.storages);
    let unsuitable = storages.iter().find(|storage| storage.holds_metrics);
    let request = ["observability", "alerts", "extras"]
        .into_iter()
        .find_map(|field| cluster.at.set(field))
        .or(unsuitable.map(|storage| storage.at.field("metrics")))
        .unwrap_or(release.span);

    let error = Diagnostic::error("AIC1420", "Prometheus has no volume for its metrics")
        .at(request, "asks for monitoring")
        .why("each drain or upgrade replaces the pod, which erases the history");

    // The user's Helm values have replaced a volume that the bundle would provide.
    if claim(c).is_some() {
        return error.help("remove the Helm value `storageSpec`");
    }

    let error = match storages.iter().find(|storage| can_hold_metrics(storage)) {
        _ if unsuitable.is_some() => error
            .help("move `metrics = true` to a storage that creates volumes, and is no file server"),
        Some(storage) => error.suggest(storage.at.edit("metrics", true)),
        None => error.declare_after(cluster.at.whole, LOCAL_VOLUME),
    };
    error.or("accept the loss with `@allow(ephemeral-metrics, \"reason\")`")
}

/// A storage that works in every cluster, and does not become its default class.
const LOCAL_VOLUME: &str = "storage node_disk : local_path { metrics = true, default = false }";

fn ignored_storage(c: &Context) -> Option<Diagnostic> {
    let used = metrics_storage(c).map(|(storage, _)| &storage.name);
    let mut storages = c.design.storages.iter();
    let ignored = storages.find(|storage| storage.holds_metrics && Some(&storage.name) != used)?;

    let message = format!("Prometheus does not use storage `{}`", ignored.name);
    Some(
        Diagnostic::warning("AIC1420", message)
            .at(ignored.at.field("metrics"), "has no effect")
            .help("set `metrics` on one storage that creates volumes, and is not a file server"),
    )
}

/// The GiB that the samples of a stated `retention` take. docs/reference/methods.md has the method.
pub(crate) fn history_size(design: &design::Design) -> Option<i128> {
    const BYTES_PER_SAMPLE: i128 = 2;
    const SCRAPE_SECONDS: i128 = 30;

    design.cluster.at.set("observability.retention")?;
    let series = 50_000 + 4_000 * design.count_nodes() as i128;
    let samples = design.cluster.retention?.whole().min(1 << 32) / SCRAPE_SECONDS * series;
    Some(((samples * BYTES_PER_SAMPLE) >> 30) + 1)
}

/// A volume on the design's storage, and its size in GiB. The operator does not resize existing
/// volumes, so the size only doubles, and only for a stated `retention`.
fn claim(c: &Context) -> Option<(Value, i128)> {
    let (storage, part) = metrics_storage(c)?;
    let mut size = match (storage.ceph(), storage.longhorn()) {
        (Some(_), _) => 100,
        (_, Some(_)) => 50,
        _ => 20,
    };
    if let Some(history) = history_size(c.design) {
        while size * 8 / 10 < history {
            size *= 2;
        }
    }

    let spec = json!({
        "storageClassName": storage.class(Some(part)), "accessModes": ["ReadWriteOnce"],
        "resources": { "requests": { "storage": format!("{size}Gi") } },
    });
    Some((json!({ "volumeClaimTemplate": { "spec": spec } }), size))
}

fn prometheus(c: &Context) -> Value {
    let mut value = json!({ "prometheusSpec": server(c) });
    // The StorageClass is in a later sync wave, so Argo CD must not wait for the pods.
    if c.design.cluster.gitops == Gitops::Argocd && claim(c).is_some() {
        value["annotations"] = json!({ "argocd.argoproj.io/ignore-healthcheck": "true" });
    }
    value
}

fn alertmanager(c: &Context) -> Value {
    let replicas = if size(c) == Size::Small { replicas(c) } else { 3 };
    let mut value = json!({ "alertmanagerSpec": { "replicas": replicas } });
    if let Some(alerts) = &c.design.cluster.alerts {
        super::alertmanager::notify(alerts, &mut value);
    }
    value
}
