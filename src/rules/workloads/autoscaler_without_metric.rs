use crate::k8s::manifests::{Object, kinds};
use crate::language::design::{
    Capability, Cluster, Component, GpuVendor, Metric, Pool, Supplier, Workload,
};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1031",
    severity: Severity::Error,
    summary: "nothing supplies the metric of an autoscaler",
    check: Plain(check),
    opposite: Yes,
    ..rule!("autoscaler-without-metric")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, workload, pool) in cx.workloads() {
        if !workload.autoscale().is_empty() {
            report.extend(
                without_prometheus(cx, workload).or_else(|| without_dcgm(cx, workload, pool)),
            );
        }
    }

    if !lacks_metrics_server(cx) {
        return;
    }
    for scaler in cx.of_kind(&[kinds::HORIZONTAL_POD_AUTOSCALER, kinds::SCALED_OBJECT]) {
        if reads_resource_metrics(scaler) {
            let distribution = cx.design.cluster.distribution;
            let message = format!(
                "{scaler} scales on CPU or memory use, but nothing serves `metrics.k8s.io`"
            );
            report.push(
                RULE.diagnostic(message)
                    .at(scaler.root.span_at("spec"), "needs the Metrics API")
                    .why(format!("{distribution} does not include metrics-server"))
                    .help("declare an `addon` with the chart `metrics-server`"),
            );
        }
    }
}

fn without_prometheus(cx: &Context, workload: &Workload) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    match cluster.supplier(Component::Prometheus) {
        Supplier::Bundle | Supplier::Owner => None,
        // Another Prometheus can have its own scrape configuration.
        Supplier::Distribution | Supplier::Nobody if cluster.names.prometheus.is_some() => None,
        Supplier::Distribution => Some(without_token(cluster, workload)),
        Supplier::Nobody => Some(not_installed(cluster, workload)),
    }
}

fn without_token(cluster: &Cluster, workload: &Workload) -> Diagnostic {
    let message = format!(
        "the autoscaler of `{}` cannot query the Prometheus of `{}`, which requires a token",
        workload.name, cluster.distribution
    );
    RULE.diagnostic(message)
        .at(workload.at.field("autoscale"), "never scales")
        .help("set the cluster's `names { prometheus = \"URL\" }` to a server that needs no token")
}

fn not_installed(cluster: &Cluster, workload: &Workload) -> Diagnostic {
    let message =
        format!("the autoscaler of `{}` queries Prometheus, which is not installed", workload.name);
    RULE.diagnostic(message)
        .at(workload.at.field("autoscale"), "never scales")
        .at(cluster.at.field("observability"), "disabled here")
        .help("enable `observability`, or set `replicas` instead of `autoscale`")
}

fn without_dcgm(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    workload.autoscale().iter().find(|scale| scale.metric == Metric::GpuUtilisation)?;
    if pool.gpu.is_some() && cx.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia) {
        return None;
    }

    let message = format!(
        "the autoscaler of `{}` reads NVIDIA's DCGM exporter, but pool `{}` has no NVIDIA GPUs",
        workload.name, pool.name
    );
    Some(
        RULE.diagnostic(message)
            .at(workload.at.field("autoscale"), "never scales")
            .help("set `metric = queue_depth` or `metric = requests`"),
    )
}

/// Whether the design describes the whole cluster, and nothing in it can be metrics-server.
fn lacks_metrics_server(cx: &Context) -> bool {
    let cluster = &cx.design.cluster;
    if cluster.distribution.has(Capability::MetricsServer)
        || cluster.supplier(Component::Kubernetes).is_owner()
        || cx.design.control_plane.is_none()
    {
        return false;
    }

    let mut charts =
        cx.design.addons.iter().map(|addon| addon.chart.as_ref().unwrap_or(&addon.name));
    let has_chart = charts.any(|chart| chart.ends_with("metrics-server"));
    let mut objects = cx.manifests.iter().flat_map(|manifest| &manifest.objects);
    let has_api = objects
        .any(|object| object.kind == "APIService" && object.name == "v1beta1.metrics.k8s.io");
    !has_chart && !has_api
}

fn reads_resource_metrics(scaler: &Object) -> bool {
    let has_type = |list: &str, types: [&str; 2]| {
        scaler.root.list(&["spec", list]).iter().any(|entry| types.contains(&entry.str("type")))
    };
    if scaler.is(kinds::SCALED_OBJECT) {
        return has_type("triggers", ["cpu", "memory"]);
    }

    // Without metrics, a HorizontalPodAutoscaler follows CPU use.
    scaler.root.list(&["spec", "metrics"]).is_empty()
        || has_type("metrics", ["Resource", "ContainerResource"])
}
