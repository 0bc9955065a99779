//! The labels and annotations that the KAI Scheduler reads. Source: kai-scheduler/KAI-Scheduler
//! v0.17, docs/queues and docs/topology.

use super::gang_priority;
use crate::language::design::{Level, Place, Workload};
use crate::plan::nodes::levels;
use crate::plan::objects::kinds::{StringMap, string_map};
use crate::plan::objects::object::Document;
use crate::plan::pods::Cluster;

const QUEUE: &str = "kai.scheduler/queue";

/// Adds the queue label and the topology annotations.
pub(super) fn label_controller(
    cluster: Cluster,
    workload: &Workload,
    document: Document,
) -> Document {
    let d = cluster.design;
    let document = document.label(QUEUE, workload.queue.map_or("", |queue| &d.queues[queue].name));
    let mut document = match gang_priority(d, workload) {
        // Without the second label, the priority would decide whether KAI can preempt the workload.
        Some(class) => document
            .label("priorityClassName", &class)
            .label("kai.scheduler/preemptibility", "preemptible"),
        None => document,
    };

    // KAI refuses a controller that names a topology, but no level for all of its pods.
    if workload.place.slice.is_none() {
        for (key, value) in topology_annotations(cluster, workload) {
            document = document.annotation(&key, value);
        }
    }
    document
}

/// KAI reads slice settings from the pods, and other topology settings from their controller.
pub(super) fn pod_metadata(cluster: Cluster, workload: &Workload) -> (StringMap, StringMap) {
    let queue = workload
        .queue
        .map(|queue| string_map([(QUEUE, &cluster.design.queues[queue].name)]))
        .unwrap_or_default();
    (
        queue,
        // A slice of one pod is always in one domain, and KAI refuses it.
        if workload.place.slice > Some(1) {
            topology_annotations(cluster, workload)
        } else {
            StringMap::new()
        },
    )
}

fn topology_annotations(cluster: Cluster, workload: &Workload) -> StringMap {
    if workload.is_served() && workload.nodes <= 1 {
        return StringMap::new();
    }

    let d = cluster.design;
    let placement = &levels::place(d, cluster.nodes, workload);
    let (Some((mode, level)), Some(pool)) = (requested_level(placement), d.pool_of(workload))
    else {
        return StringMap::new();
    };
    let mut out = string_map([("kai.scheduler/topology", d.pools[pool].name.clone())]);
    out.insert(placement_key(placement, mode), levels::key(d, level));
    out.extend(
        placement.slice.map(|size| ("kai.scheduler/segment-size".to_owned(), size.to_string())),
    );
    out
}

/// The placement mode (`required` or `preferred`) and the topology level.
fn requested_level(placement: &Place) -> Option<(&'static str, Level)> {
    let required = placement.within.map(|level| ("required", level));
    required.or(placement.prefer.map(|level| ("preferred", level)))
}

/// The annotation key for the topology level of each slice or of the whole workload.
fn placement_key(placement: &Place, mode: &str) -> String {
    let scope = if placement.slice.is_some() { "segment-topology" } else { "topology" };
    format!("kai.scheduler/{scope}-{mode}-placement")
}
