//! Generates Kubeflow Trainer objects. The TrainJob sets the node count, and the TrainingRuntime
//! defines the pods. The operator combines them into a JobSet and assigns the ranks.

use k8s_openapi::api::core::v1::EnvVar;

use super::{jobset, processes_per_node};
use crate::plan::objects::kinds::jobset::JobSetSpec;
use crate::plan::objects::kinds::kubeflow::{
    JobSetTemplate, MlPolicy, RuntimeRef, Torch, TrainJob, TrainJobSpec, Trainer, TrainingRuntime,
    TrainingRuntimeSpec,
};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::queues;

/// The Job and container name that Trainer expects.
const NODE: &str = "node";
/// The label that identifies the Job to Trainer.
const STEP: &str = "trainer.kubeflow.org/trainjob-ancestor-step";

/// Trainer appends these variables, but replaces existing ones in place. A value in `env` can refer
/// only to earlier variables.
pub(super) fn rendezvous(template: &Template) -> Vec<EnvVar> {
    let is_read = template.workload.env.iter().any(|(_, value)| value.contains("$(PET_"));
    if is_read { jobset::rendezvous(template) } else { Vec::new() }
}

/// Builds a dedicated TrainingRuntime and the TrainJob that uses it.
pub(super) fn lower(template: &Template) -> [Document; 2] {
    let (cluster, w) = (template.cluster, template.workload);
    let spec = TrainJobSpec {
        runtime_ref: runtime_ref(&w.name),
        trainer: Trainer { num_nodes: w.nodes, num_proc_per_node: processes_per_node(template) },
    };
    let job = cluster.workload_object(w, TrainJob { spec, ..Default::default() });
    [
        runtime(template),
        queues::with_queue_labels(cluster, w, job)
            .from("/spec/trainer/numNodes", w.at.set("nodes")),
    ]
}

fn runtime_ref(name: &str) -> RuntimeRef {
    RuntimeRef { api_group: "trainer.kubeflow.org", kind: "TrainingRuntime", name: name.to_owned() }
}

fn runtime(template: &Template) -> Document {
    let w = template.workload;
    let spec = TrainingRuntimeSpec {
        ml_policy: MlPolicy { num_nodes: w.nodes, torch: Torch {} },
        template: JobSetTemplate { spec: gang(template) },
    };
    let object = TrainingRuntime { spec, ..Default::default() };
    let document = template.cluster.workload_object(w, object).because(
        "/spec/mlPolicy/torch",
        "Trainer passes each pod's rank in the environment variables that torchrun reads.",
    );
    jobset::explain(template, document, "/spec/template/spec")
}

/// The JobSet spec, with its Job labeled as the trainer step.
fn gang(template: &Template) -> JobSetSpec {
    let mut gang = jobset::gang(template, NODE, NODE);
    gang.replicated_jobs[0].template.metadata.get_or_insert_default().labels =
        Some([(STEP.to_owned(), "trainer".to_owned())].into());
    gang
}
