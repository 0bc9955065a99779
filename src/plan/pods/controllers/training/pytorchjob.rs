//! Generates a PyTorchJob. The master has rank 0. The operator passes each pod's rank in the
//! variables that torchrun reads.

use std::collections::BTreeMap;

use super::{processes_per_node, replicas, run_policy};
use crate::plan::objects::kinds::kubeflow::{PyTorchJob, PytorchJobSpec, ReplicaSpec};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::queues;
use crate::support::base::compact::map_of;

/// The container name that the operator expects.
const CONTAINER: &str = "pytorch";

/// Builds the PyTorchJob for a training workload.
pub(super) fn lower(template: &Template) -> Document {
    let w = template.workload;
    let spec = PytorchJobSpec {
        nproc_per_node: processes_per_node(template).to_string(),
        run_policy: run_policy(w.restarts.saturating_mul(w.nodes).saturating_add(1)),
        pytorch_replica_specs: roles(template),
    };
    let job = template.cluster.workload_object(w, PyTorchJob { spec, ..Default::default() });
    let document = queues::with_queue_labels(template.cluster, w, job)
        .from("/spec/pytorchReplicaSpecs/Worker/replicas", w.at.set("nodes"))
        .from("/spec/runPolicy/backoffLimit", w.at.set("restarts"))
        .because(
            "/spec/runPolicy/backoffLimit",
            "The job fails when the restarts of all containers reach this sum. One failure \
            restarts every container.",
        )
        .because(
            "/spec/pytorchReplicaSpecs/Master/restartPolicy",
            "If one rank fails, collectives fail on the other ranks. All ranks then restart and \
            reconnect to the master.",
        );
    template.explain(document, "/spec/pytorchReplicaSpecs/Master/template")
}

fn roles(template: &Template) -> BTreeMap<&'static str, ReplicaSpec> {
    let pods = |component, count| {
        replicas(template, component, count, "OnFailure", template.container(CONTAINER))
    };
    let mut roles = map_of([("Master", pods("master", 1))]);
    let workers = template.workload.nodes - 1;
    if workers > 0 {
        roles.insert("Worker", pods("worker", workers));
    }
    roles
}
