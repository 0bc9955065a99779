//! Generates a JobSet. Each pod uses its Job completion index as its node rank.

use k8s_openapi::api::batch::v1::{JobSpec, JobTemplateSpec};
use k8s_openapi::api::core::v1::EnvVar;

use super::{on_eviction, torchrun};
use crate::language::design::{Scheduler, Workload};
use crate::plan::objects::kinds::jobset::{
    FailurePolicy, FailureRule, JobSet, JobSetSpec, Network, ReplicatedJob, SuccessPolicy,
};
use crate::plan::objects::kinds::{env_from_field, int};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::queues;

pub(super) const WORKER: &str = "worker";

/// The torchrun variables. The master address is the JobSet DNS name of the first pod.
pub(super) fn rendezvous(template: &Template) -> Vec<EnvVar> {
    let rank = env_from_field(
        "PET_NODE_RANK",
        "metadata.annotations['batch.kubernetes.io/job-completion-index']",
    );
    let mut variables = torchrun(template);
    variables.push(rank);
    variables
}

/// A JobSet spec that runs the gang as one Job and restarts all pods together.
pub(super) fn gang(template: &Template, job_name: &'static str, container: &str) -> JobSetSpec {
    JobSetSpec {
        network: network(template.workload),
        failure_policy: failure_policy(template, job_name),
        success_policy: SuccessPolicy { operator: "All" },
        replicated_jobs: vec![replicated_job(template, job_name, container)],
    }
}

fn network(workload: &Workload) -> Network {
    Network {
        enable_dns_hostnames: true,
        subdomain: workload.name.clone(),
        publish_not_ready_addresses: true,
    }
}

fn failure_policy(template: &Template, job_name: &'static str) -> FailurePolicy {
    let runs_once = template.cluster.design.runs_once(template.workload);
    FailurePolicy {
        max_restarts: template.workload.restarts,
        restart_strategy: "BlockingRecreate",
        rules: if runs_once { Vec::new() } else { vec![disruption_rule(job_name)] },
    }
}

fn replicated_job(template: &Template, name: &'static str, container: &str) -> ReplicatedJob {
    let template = JobTemplateSpec { metadata: None, spec: Some(job(template, container)) };
    ReplicatedJob { name, replicas: 1, template }
}

/// Node disruptions do not count toward `maxRestarts`.
fn disruption_rule(job_name: &'static str) -> FailureRule {
    FailureRule {
        name: "hostMaintenance",
        action: "RestartJobSetAndIgnoreMaxRestarts",
        on_job_failure_reasons: vec!["PodFailurePolicy"],
        target_replicated_jobs: vec![job_name],
    }
}

fn job(template: &Template, container: &str) -> JobSpec {
    let pods = Some(int(template.workload.nodes));
    let pod = template.job_pod("training", container);
    JobSpec {
        completion_mode: Some("Indexed".into()),
        completions: pods,
        parallelism: pods,
        backoff_limit: Some(0),
        pod_replacement_policy: Some("Failed".into()),
        pod_failure_policy: Some(on_eviction("FailJob")),
        template: template.with_metadata(Some(WORKER), pod),
        ..Default::default()
    }
}

/// Adds comments to the [`gang`] spec at the JSON pointer `at`.
pub(super) fn explain(template: &Template, document: Document, at: &str) -> Document {
    let w = template.workload;
    let base = format!("{at}/replicatedJobs/0/template/spec");
    let document = document
        .from(&format!("{base}/completions"), w.at.set("nodes"))
        .from(&format!("{at}/failurePolicy/maxRestarts"), w.at.set("restarts"))
        .because(
            &format!("{at}/failurePolicy/restartStrategy"),
            "Deletes all old pods first, so that ranks from the previous run cannot join the new \
            run.",
        )
        .because_if_set(
            &format!("{at}/failurePolicy/rules/0"),
            "An eviction does not count toward maxRestarts. A lost node does, if another rank \
            exits before the eviction.",
        )
        .because(
            &format!("{base}/backoffLimit"),
            "The job cannot continue if one rank fails, so the JobSet restarts all pods.",
        );
    template.explain(document, &format!("{base}/template"))
}

/// Builds the JobSet. It omits `suspend`, which Kueue's webhook sets. Reapplying `suspend: true`
/// would stop a running job.
pub(super) fn lower(template: &Template) -> Document {
    let (cluster, w) = (template.cluster, template.workload);
    let spec = gang(template, WORKER, WORKER);
    let jobset = cluster.workload_object(w, JobSet { spec, ..Default::default() });
    let jobset = queues::with_queue_labels(cluster, w, explain_absent_suspend(template, jobset));
    explain(template, jobset, "/spec")
}

fn explain_absent_suspend(template: &Template, jobset: Document) -> Document {
    if template.cluster.design.cluster.scheduler != Scheduler::Kueue {
        return jobset;
    }
    jobset.because(
        "/spec",
        "`suspend` is omitted because Kueue's webhook sets it. Reapplying `suspend: true` would \
        stop a running job.",
    )
}
