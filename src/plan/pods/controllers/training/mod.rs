//! Generates a training job as the kind that the design selects. Each kind has a submodule and a
//! different mechanism for assigning ranks to pods.

mod jobset;
mod mpijob;
mod pytorchjob;
mod rayjob;
mod trainjob;
mod volcano;

use k8s_openapi::api::batch::v1::{
    PodFailurePolicy, PodFailurePolicyOnPodConditionsPattern, PodFailurePolicyRule,
};
use k8s_openapi::api::core::v1::{Container, EnvVar};

use crate::language::design::TrainingForm;
use crate::plan::objects::kinds::env_var;
use crate::plan::objects::kinds::kubeflow::{ReplicaSpec, RunPolicy};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;

/// The rendezvous port of a training job.
pub const RENDEZVOUS_PORT: i32 = 29500;

/// Builds the training job and the objects that it refers to.
pub(super) fn lower(template: &Template, form: TrainingForm) -> Vec<Document> {
    match form {
        TrainingForm::Jobset => vec![jobset::lower(template)],
        TrainingForm::Trainjob => trainjob::lower(template).to_vec(),
        TrainingForm::Mpijob => vec![mpijob::lower(template)],
        TrainingForm::Pytorchjob => vec![pytorchjob::lower(template)],
        TrainingForm::Rayjob => vec![rayjob::lower(template)],
        TrainingForm::Volcano => vec![volcano::lower(template)],
    }
}

/// The rendezvous variables, unless the job's operator provides them.
pub fn rendezvous(template: &Template, form: TrainingForm) -> Vec<EnvVar> {
    match form {
        TrainingForm::Jobset => jobset::rendezvous(template),
        TrainingForm::Trainjob => trainjob::rendezvous(template),
        TrainingForm::Volcano => volcano::rendezvous(template),
        // The operator sets the PET_… variables.
        TrainingForm::Pytorchjob => Vec::new(),
        TrainingForm::Mpijob => mpijob::rendezvous(template),
        // The Ray head assigns the ranks.
        TrainingForm::Rayjob => Vec::new(),
    }
}

/// The variables for `torchrun`. It reads each option from `PET_<OPTION>`, so the command needs no
/// extra arguments.
fn torchrun(template: &Template) -> Vec<EnvVar> {
    let w = template.workload;
    let master = w.training().and_then(|job| w.first_pod_address(job.form)).unwrap_or_default();
    vec![
        env_var("PET_NNODES", w.nodes.to_string()),
        env_var("PET_NPROC_PER_NODE", processes_per_node(template).to_string()),
        env_var("PET_MASTER_ADDR", master),
        env_var("PET_MASTER_PORT", RENDEZVOUS_PORT.to_string()),
    ]
}

/// One process per GPU, and at least one.
fn processes_per_node(template: &Template) -> i64 {
    template.grants.gpus.count.max(1) as i64
}

/// The Kubeflow run policy. When the job ends, pods that still run must release their GPUs.
fn run_policy(backoff_limit: i64) -> RunPolicy {
    RunPolicy { clean_pod_policy: "Running", backoff_limit }
}

/// A Job's policy for the pods that a scheduler or a drain has evicted.
pub(super) fn on_eviction(action: &str) -> PodFailurePolicy {
    let evicted = PodFailurePolicyOnPodConditionsPattern {
        type_: "DisruptionTarget".into(),
        status: Some("True".into()),
    };
    let rule = PodFailurePolicyRule {
        action: action.into(),
        on_pod_conditions: Some(vec![evicted]),
        ..Default::default()
    };
    PodFailurePolicy { rules: vec![rule] }
}

/// The Kubeflow replica spec for one role.
fn replicas(
    template: &Template,
    component: &str,
    replicas: i64,
    restart_policy: &'static str,
    container: Container,
) -> ReplicaSpec {
    ReplicaSpec {
        replicas,
        restart_policy,
        template: template.with_metadata(Some(component), template.pod("training", container)),
    }
}
