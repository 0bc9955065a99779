//! Builds the Job of a `batch` workload.

use k8s_openapi::api::batch::v1::{Job, JobSpec};

use super::training;
use crate::language::design::Addition;
use crate::plan::objects::kinds::int;
use crate::plan::objects::object::Document;
use crate::plan::pods::{Template, queues};
use crate::support::base::Quantity;
use crate::support::base::quantity::to_f64;

pub(super) fn job(
    template: &Template,
    completions: i64,
    parallelism: i64,
    at_least: Option<i64>,
    deadline: Option<Quantity>,
) -> Document {
    let (cluster, w) = (template.cluster, template.workload);
    let design = cluster.design;
    let ignores_evictions = !design.runs_once(w);
    let is_indexed = completions > 1;

    let writes_defaults = design.adds(Addition::WrittenDefaults);
    let has_counts =
        writes_defaults || w.at.set("completions").or(w.at.set("parallelism")).is_some();

    let spec = JobSpec {
        pod_failure_policy: ignores_evictions.then(|| training::on_eviction("Ignore")),
        completion_mode: is_indexed.then(|| "Indexed".into()),
        completions: has_counts.then(|| int(completions)),
        parallelism: has_counts.then(|| int(parallelism)),
        backoff_limit: Some(int(w.restarts)),
        active_deadline_seconds: deadline.map(|d| to_f64(d.value).ceil() as i64),
        template: template.with_metadata(None, template.job_pod("batch", "worker")),
        ..Default::default()
    };
    let mut job = cluster.workload_object(w, Job { spec: Some(spec), ..Default::default() });
    if writes_defaults {
        let reason = "Evictions do not count toward backoffLimit.";
        job = job.because_if_set("/spec/podFailurePolicy", reason);
    }
    template
        .explain(
            queues::with_queue_labels(cluster, w, with_min_parallelism(job, at_least)),
            "/spec/template",
        )
        .from("/spec/completions", w.at.set("completions"))
        .from("/spec/parallelism", w.at.set("parallelism"))
}

/// Sets the minimum parallelism at which Kueue can admit the Job.
fn with_min_parallelism(job: Document, at_least: Option<i64>) -> Document {
    match at_least {
        Some(min) => job.annotation("kueue.x-k8s.io/job-min-parallelism", min.to_string()),
        None => job,
    }
}
