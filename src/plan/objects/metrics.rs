//! The Prometheus endpoint and queries for autoscaling metrics.

use crate::language::design::{Addition, Cluster, Design, Engine, Metric, ServedPort, Workload};
use crate::support::base::dcgm;

/// The URL of the cluster's Prometheus server.
pub fn prometheus(cluster: &Cluster) -> String {
    cluster.prometheus().url
}

/// The metrics port of a model server if the design declares no port. This is the vLLM default.
pub const SERVER_PORT: i64 = 8000;

/// Whether an autoscaler reads a metric of the server itself, and not of the GPU exporter.
pub(crate) fn is_scraped(workload: &Workload) -> bool {
    workload.autoscale().iter().any(|scale| scale.metric != Metric::GpuUtilisation)
}

/// Whether the bundle's monitoring scrapes a server that no autoscaler reads.
pub(crate) fn is_monitored(design: &Design, workload: &Workload) -> bool {
    // SGLang serves metrics only with an option, which the generated command has.
    let has_metrics = workload.engine() == Some(Engine::Vllm)
        || workload.generated_engine().is_some()
        || workload.ports().iter().any(|port| port.name == "metrics");
    has_metrics && monitors_servers(design) && !is_scraped(workload)
}

pub(crate) fn monitors_servers(design: &Design) -> bool {
    design.cluster.observability && design.adds(Addition::Alerts)
}

/// The port that serves `/metrics`: the one named `metrics`, or else the first.
pub(crate) fn scraped_port(part: &Workload) -> Option<&ServedPort> {
    part.ports().iter().find(|port| port.name == "metrics").or(part.ports().first())
}

/// The series names in vLLM, SGLang, Text Generation Inference and Triton. Source for these names
/// and the next: the "Metrics" page in each server's documentation.
const WAITING_REQUESTS: &str = "vllm:num_requests_waiting|sglang:num_queue_reqs|tgi_queue_size|\
    nv_inference_pending_request_count";
const RUNNING_REQUESTS: &str =
    "vllm:num_requests_running|sglang:num_running_reqs|tgi_batch_current_size";

/// The PromQL query whose result the autoscaler compares with the target.
pub fn query(design: &Design, workload: &Workload, metric: Metric) -> String {
    let total =
        |names: &str| format!("sum({{__name__=~\"{names}\", {}}})", pods(design, workload, ""));
    match metric {
        Metric::QueueDepth => total(WAITING_REQUESTS),
        Metric::Requests => total(RUNNING_REQUESTS),
        Metric::GpuUtilisation => {
            // The plain `namespace` and `pod` labels identify the exporter, not the workload.
            let matchers = pods(design, workload, "exported_");
            let busy = dcgm::Metric::Utilisation.query_with(|name| format!("{name}{{{matchers}}}"));
            format!("avg({busy})")
        }
    }
}

/// The label matchers for the pods of `chat`, without those of `chat-large`.
fn pods(design: &Design, Workload { namespace, name, .. }: &Workload, label: &str) -> String {
    let mut text = format!("{label}namespace=\"{namespace}\", {label}pod=~\"{name}-.*\"");

    let neighbors = design.workloads.iter().filter(|neighbor| neighbor.namespace == *namespace);
    for other in neighbors
        .flat_map(Workload::parts)
        .filter(|part| part.name.starts_with(&format!("{name}-")))
    {
        text += &format!(", {label}pod!~\"{}-.*\"", other.name);
    }
    text
}

/// The external metric name in Prometheus Adapter.
pub fn external_name(workload: &Workload, metric: Metric) -> String {
    format!("{}_{}_{}", workload.namespace, workload.name, metric.as_str()).replace('-', "_")
}

/// Whether a model server is missing from the monitoring that the others have.
pub(crate) fn is_unscraped_server(design: &Design, workload: &Workload) -> bool {
    let is_server = workload.inference().is_some() && monitors_servers(design);
    is_server && !is_scraped(workload) && !is_monitored(design, workload)
}
