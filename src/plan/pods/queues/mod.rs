//! What submits a controller and its pods to a queue. Each scheduler has a submodule.

mod kai;
mod kueue;
mod volcano;

pub use kueue::{PRIORITY_LABEL, QUEUE_LABEL, TIME_LIMIT_LABEL};
pub use volcano::{network_topology, tiers};

use super::Cluster;
use crate::language::design::{Design, Scheduler, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::objects::kinds::{StringMap, string_map};
use crate::plan::objects::object::Document;

/// The `schedulerName` for a workload's pods, or `None` for kube-scheduler.
pub fn scheduler(design: &Design, workload: &Workload) -> Option<&'static str> {
    let scheduler = match workload.existing_queue() {
        Some(existing) => existing.scheduler.behavior(),
        None => workload.queue.map(|_| design.scheduler())?,
    };
    scheduler.membership().map(|_| scheduler.name)
}

/// Adds the metadata that submits a workload's controller to its queue.
pub fn with_queue_labels(
    cluster: Cluster,
    workload: &Workload,
    mut document: Document,
) -> Document {
    if workload.queue.is_some() {
        return match cluster.design.cluster.scheduler {
            Scheduler::Kueue => kueue::label_controller(cluster, workload, document),
            Scheduler::Kai => kai::label_controller(cluster, workload, document),
            Scheduler::Volcano | Scheduler::Kube => document,
        };
    }

    for (key, value) in workload.controller_labels() {
        document = document.label(key, value);
    }
    document
}

/// The pod labels and annotations that the scheduler requires.
pub fn pod_metadata(
    cluster: Cluster,
    workload: &Workload,
    shape: &PodShape,
) -> (StringMap, StringMap) {
    if workload.queue.is_some() {
        return match cluster.design.cluster.scheduler {
            Scheduler::Kueue => kueue::pod_metadata(cluster, workload, shape),
            Scheduler::Kai => kai::pod_metadata(cluster, workload),
            Scheduler::Volcano => volcano::pod_metadata(workload, shape),
            Scheduler::Kube => Default::default(),
        };
    }

    let Some(existing) = workload.existing_queue() else { return Default::default() };
    let Some(membership) = existing.scheduler.behavior().membership() else {
        return Default::default();
    };
    let entry = string_map([(membership.key, existing.name)]);
    match membership.map {
        "labels" => (entry, StringMap::new()),
        _ => (StringMap::new(), entry),
    }
}

/// The WorkloadPriorityClass name for a priority value.
pub fn priority_name(priority: i64) -> String {
    if priority < 0 { format!("aic-m{}", -priority) } else { format!("aic-p{priority}") }
}

/// The PriorityClass of a gang for Volcano and KAI, if any workload sets a priority.
pub fn gang_priority(design: &Design, workload: &Workload) -> Option<String> {
    (workload.queue.is_some() && design.uses_priorities()).then(|| priority_name(workload.priority))
}
