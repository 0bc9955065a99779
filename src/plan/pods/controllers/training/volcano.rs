//! Generates a Volcano Job, which has built-in gang scheduling. Each pod uses its task index as its
//! node rank.

use k8s_openapi::api::core::v1::EnvVar;

use super::torchrun;
use crate::language::design::Scheduler;
use crate::plan::objects::kinds::env_from_field;
use crate::plan::objects::kinds::volcano::{Job, JobSpec, PartitionPolicy, Policy, Task};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::queues;
use crate::support::base::compact::map_of;

const WORKER: &str = "worker";

/// The torchrun variables. The master address is the name that the `svc` plugin gives the first
/// pod.
pub(super) fn rendezvous(template: &Template) -> Vec<EnvVar> {
    let mut variables = torchrun(template);
    variables
        .push(env_from_field("PET_NODE_RANK", "metadata.annotations['volcano.sh/task-index']"));
    variables
}

/// Splits the pods into partitions that each stay within one topology domain.
fn slices(template: &Template) -> Option<PartitionPolicy> {
    let w = template.workload;
    let size = w.place.slice?;
    Some(PartitionPolicy {
        total_partitions: w.nodes / size.max(1),
        partition_size: size,
        network_topology: queues::network_topology(template.cluster, w),
    })
}

/// Builds the Volcano Job for a training workload.
pub(super) fn lower(template: &Template) -> Document {
    let w = template.workload;
    let object = Job { spec: spec(template), ..Default::default() };
    let job = template
        .cluster
        .workload_object(w, object)
        .from("/spec/tasks/0/replicas", w.at.set("nodes"))
        .from("/spec/maxRetry", w.at.set("restarts"));
    template.explain(explain(job), "/spec/tasks/0/template")
}

fn explain(job: Document) -> Document {
    job.because(
        "/spec/minAvailable",
        "All pods start together. A partial gang would occupy GPUs while it waits for the other \
        pods.",
    )
    .because("/spec/maxRetry", "Volcano counts attempts, so this is `restarts` plus one.")
    .because(
        "/spec/tasks/0/maxRetry",
        "Volcano's default, which has no effect. Its webhook refuses a second apply without it.",
    )
    .because("/spec/policies", "The job cannot continue if one rank fails, so all pods restart.")
    .because("/spec/plugins/svc", "Lets the pods resolve each other's names before they are ready.")
    .because_if_set(
        "/spec/networkTopology",
        "Derived from `place`. hypernodes.yaml defines the tiers, and tier 1 is the narrowest.",
    )
}

fn spec(template: &Template) -> JobSpec {
    let (cluster, w) = (template.cluster, template.workload);
    let queue = match (w.queue, w.existing_queue()) {
        (Some(queue), _) => &cluster.design.queues[queue].name,
        (None, Some(existing)) if existing.scheduler == Scheduler::Volcano => existing.name,
        (None, _) => "default",
    };
    let network_topology =
        if w.place.slice.is_none() { queues::network_topology(cluster, w) } else { None };

    JobSpec {
        queue: queue.to_owned(),
        scheduler_name: Scheduler::Volcano.behavior().name,
        priority_class_name: queues::gang_priority(cluster.design, w)
            .or_else(|| cluster.design.cluster.priority_class("training")),
        min_available: w.nodes,
        max_retry: w.restarts + 1,
        network_topology,
        plugins: map_of([("svc", vec!["--publish-not-ready-addresses=true"])]),
        policies: vec![Policy { events: vec!["PodEvicted", "PodFailed"], action: "RestartJob" }],
        tasks: vec![task(template)],
    }
}

fn task(template: &Template) -> Task {
    let pod = template.job_pod("training", WORKER);
    Task {
        name: WORKER,
        replicas: template.workload.nodes,
        min_available: template.workload.nodes,
        max_retry: 3,
        partition_policy: slices(template),
        template: template.with_metadata(Some(WORKER), pod),
    }
}
