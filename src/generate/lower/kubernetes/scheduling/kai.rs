//! Generates the KAI Scheduler queue hierarchy and a Topology per pool. KAI groups the pods of a
//! controller automatically.
//!
//! Source: kai-scheduler/KAI-Scheduler v0.17, docs/queues and docs/topology.

use super::super::super::kinds::kai::{
    Level as TopologyLevel, Queue, QueueSpec, Resources, Share, Topology, TopologySpec,
};
use super::super::super::{Artifacts, object::Document};
use super::super::Input;
use super::{Backend, Cohort, cohorts, keeps_borrowed, level_keys, queued_pools};
use crate::language::design::{self, Amount, Design, Origin, PoolId, Preemption};

/// The parent of queues that have no cohort. KAI requires a parent queue.
const DEFAULT_PARENT: &str = "aic";
/// A duration longer than any job.
const NEVER: &str = "87600h";
const UNLIMITED: i64 = -1;
const UNLIMITED_SHARE: Share = Share { quota: UNLIMITED, limit: UNLIMITED, over_quota_weight: 1 };

/// KAI binds pods itself. It preempts only workloads with a priority below 100.
pub(super) const MODE: Backend =
    Backend { queues, gang: |_, _, _| None, priorities: [50, 40, 125] };

/// Writes the Queue and Topology objects.
fn queues(input: &Input, artifacts: &mut Artifacts) {
    artifacts.objects("kubernetes/scheduling/queues.yaml", tree(input));
    artifacts.objects("kubernetes/scheduling/topology.yaml", topologies(input));
}

/// All queues, with parents before their children.
fn tree(input: &Input) -> Vec<Document> {
    let d = input.design();
    let parent_queues =
        cohorts(d, parents).into_iter().map(|(cohort, at)| parent(input, cohort, at));
    parent_queues.chain(d.queues.iter().map(|leaf| queue(input, leaf))).collect()
}

fn topologies(input: &Input) -> Vec<Document> {
    let pools = queued_pools(input.design()).into_iter();
    pools.map(|pool| topology(input, pool)).collect()
}

/// The ancestors of a queue, starting at the root.
fn parents(queue: &design::Queue) -> Vec<Cohort> {
    if queue.cohort.is_none() { vec![(DEFAULT_PARENT.to_owned(), None)] } else { queue.cohorts() }
}

fn parent(input: &Input, (name, parent_cohort): Cohort, at: &Origin) -> Document {
    let spec = QueueSpec {
        parent_queue: parent_cohort.map(|name| parent_name(&name)),
        resources: Resources {
            gpu: UNLIMITED_SHARE,
            cpu: UNLIMITED_SHARE,
            memory: UNLIMITED_SHARE,
        },
        ..Default::default()
    };
    input.maker.cluster(at, &parent_name(&name), Queue { spec, ..Default::default() })
}

fn queue(input: &Input, queue: &design::Queue) -> Document {
    let object = Queue { spec: queue_spec(input.design(), queue), ..Default::default() };
    input
        .maker
        .cluster(&queue.at, &queue.name, object)
        .from("/spec/resources/gpu/quota", queue.at.set("gpus"))
        .because("/spec/resources/gpu/limit", "The quota plus the borrowing limit.")
        .because_if_set(
            "/spec/reclaimMinRuntime",
            "The other queues set `reclaim = never`, so they never reclaim borrowed GPUs.",
        )
}

fn queue_spec(design: &Design, queue: &design::Queue) -> QueueSpec {
    QueueSpec {
        parent_queue: parents(queue).pop().map(|(name, _)| parent_name(&name)),
        priority: Some(100 + queue.priority),
        preempt_min_runtime: (queue.preemption == Preemption::Never).then_some(NEVER),
        reclaim_min_runtime: keeps_borrowed(design, queue).then_some(NEVER),
        resources: Resources {
            gpu: gpus(queue),
            cpu: stated(queue, "cpu", |cpus| cpus.saturating_mul(1000)),
            memory: stated(queue, "memory", |bytes| bytes / 1_000_000),
        },
    }
}

/// A quota from `resources`. KAI counts CPUs in millicores and memory in megabytes.
fn stated(queue: &design::Queue, name: &str, convert: fn(i64) -> i64) -> Share {
    let quota = convert(match queue.resources.get(name) {
        Some(Amount::Count(count)) => *count,
        Some(Amount::Bytes(bytes)) => bytes.whole().try_into().unwrap_or(i64::MAX),
        None => return UNLIMITED_SHARE,
    });
    let limit = match queue.gpus.filter(|gpus| *gpus > 0) {
        Some(gpus) => quota.saturating_add(quota.saturating_mul(queue.borrow) / gpus),
        None if queue.cohort.is_some() => UNLIMITED,
        None => quota,
    };
    Share { quota, limit, over_quota_weight: queue.weight }
}

fn gpus(queue: &design::Queue) -> Share {
    let quota = queue.gpus.unwrap_or(UNLIMITED);
    let limit = if quota == UNLIMITED { UNLIMITED } else { quota + queue.borrow };
    Share { quota, limit, over_quota_weight: queue.weight }
}

fn topology(input: &Input, id: PoolId) -> Document {
    let pool = &input.design().pools[id];
    let levels = level_keys(input, id).map(|node_label| TopologyLevel { node_label }).collect();
    let topology = Topology { spec: TopologySpec { levels }, ..Default::default() };
    input
        .maker
        .cluster(&pool.at, &pool.name, topology)
        .because("/spec/levels", "Ordered from the widest level to the narrowest.")
}

/// Adds a prefix, because Queues are cluster-scoped and a cohort can have the name of a queue.
fn parent_name(cohort: &str) -> String {
    format!("cohort-{cohort}")
}
