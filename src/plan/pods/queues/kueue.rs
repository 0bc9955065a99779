//! The labels and annotations that Kueue reads.

use super::priority_name;
use crate::language::design::{self, Addition, Design, Place, Workload};
use crate::plan::nodes::queues::requests::priority;
use crate::plan::nodes::{PodShape, levels};
use crate::plan::objects::kinds::{StringMap, string_map};
use crate::plan::objects::object::Document;
use crate::plan::pods::Cluster;

/// The label that names an object's WorkloadPriorityClass.
pub const PRIORITY_LABEL: &str = "kueue.x-k8s.io/priority-class";

/// The label with the seconds after which Kueue stops an admitted job.
pub const TIME_LIMIT_LABEL: &str = "kueue.x-k8s.io/max-exec-time-seconds";

/// The label that assigns an object to a LocalQueue.
pub const QUEUE_LABEL: &str = design::KUEUE_QUEUE;

/// Adds the labels for the queue, the priority and the time limit.
pub(super) fn label_controller(
    cluster: Cluster,
    workload: &Workload,
    document: Document,
) -> Document {
    let d = cluster.design;
    let queue = workload.queue.map_or("", |queue| &d.queues[queue].name);
    let mut document = document.label(QUEUE_LABEL, queue);
    if d.adds(Addition::JobPriorities) {
        document = document.label(PRIORITY_LABEL, &priority_name(priority(d, workload)));
    }
    match workload.queue.and_then(|queue| d.queues[queue].time_limit) {
        Some(limit) if !workload.is_served() => {
            document.label(TIME_LIMIT_LABEL, &limit.whole().to_string())
        }
        _ => document,
    }
}

/// The topology annotations. A leader with a separate pod template is grouped with its workers.
pub(super) fn pod_metadata(
    cluster: Cluster,
    workload: &Workload,
    shape: &PodShape,
) -> (StringMap, StringMap) {
    if cluster.design.admits_by_quota_alone() {
        return Default::default();
    }

    let place = levels::place(cluster.design, cluster.nodes, workload);
    let mut annotations = topology_annotations(cluster.design, &place);
    if !annotations.is_empty() && has_leader_template(workload, shape) {
        annotations.insert("kueue.x-k8s.io/podset-group-name".into(), workload.name.clone());
    }
    (StringMap::new(), annotations)
}

fn topology_annotations(design: &Design, placement: &Place) -> StringMap {
    let key = |level| levels::key(design, level);
    match (placement.within, placement.prefer, placement.slice) {
        (Some(level), _, Some(slice)) => string_map([
            ("kueue.x-k8s.io/podset-slice-required-topology", key(level)),
            ("kueue.x-k8s.io/podset-slice-size", slice.to_string()),
        ]),
        (Some(level), _, None) => {
            string_map([("kueue.x-k8s.io/podset-required-topology", key(level))])
        }
        (None, Some(level), _) => {
            string_map([("kueue.x-k8s.io/podset-preferred-topology", key(level))])
        }
        _ => StringMap::new(),
    }
}

/// Whether the leader has a separate pod template and the topology level applies to the whole gang.
fn has_leader_template(workload: &Workload, shape: &PodShape) -> bool {
    shape.gang > 1 && workload.place.slice.is_none() && shape.controller.templates().0.is_some()
}
