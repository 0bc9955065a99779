//! Generates `scheduling/`, with priority classes and queues. Each scheduler has a submodule.

mod kai;
mod kube;
mod kueue;
mod volcano;

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::scheduling::v1::PriorityClass;

use super::super::kinds::int;
use super::super::kinds::kueue::WorkloadPriorityClass;
use super::super::{Artifacts, object::Document};
use super::Input;
use crate::language::design::{
    Addition, Controller, Design, Origin, PoolId, Queue, Reclaim, Scheduler, Workload, WorkloadKind,
};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::queues::quotas::{configures_kueue, default_priority};
use crate::plan::nodes::queues::requests::priority;
use crate::plan::pods::queues::priority_name;
use crate::support::base::compact::{IntoSet as _, set_of};

/// The scheduler-specific handling of queues and queued workloads.
struct Backend {
    /// Writes the queues.
    queues: fn(&Input, &mut Artifacts),
    /// Returns the PodGroup, if the scheduler needs one.
    gang: fn(&Input, &Workload, &PodShape) -> Option<Document>,
    /// The PriorityClass values for training, batch and service pods, in that order.
    priorities: [i64; 3],
}

fn backend(design: &Design) -> &'static Backend {
    match design.cluster.scheduler {
        Scheduler::Kueue => &kueue::MODE,
        Scheduler::Volcano => &volcano::MODE,
        Scheduler::Kai => &kai::MODE,
        Scheduler::Kube => &kube::MODE,
    }
}

/// Generates `scheduling/`.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    let d = input.design();
    let referenced = artifacts.referenced_names(&["PriorityClass"]);
    artifacts.objects("kubernetes/scheduling/priorities.yaml", priorities(input, &referenced));
    if !d.queues.is_empty() {
        (backend(d).queues)(input, artifacts);
    }
}

/// The workload's PodGroup, if the scheduler needs one.
pub fn gang(input: &Input, workload: &Workload, shape: &PodShape) -> Option<Document> {
    workload.queue.and_then(|_| (backend(input.design()).gang)(input, workload, shape))
}

/// The number of pods that the scheduler starts together.
fn gang_size(design: &Design, workload: &Workload) -> i64 {
    match workload.kind {
        WorkloadKind::Batch { completions, parallelism, .. }
            if design.starts_whole(workload, Controller::Job) =>
        {
            parallelism.min(completions)
        }
        WorkloadKind::Batch { .. } => 1,
        _ => workload.nodes.max(1),
    }
}

/// The names of a cohort and its parent.
type Cohort = (String, Option<String>);

/// The cohorts of all queues, each with the first declaration that uses it.
fn cohorts(
    design: &Design,
    cohorts_of: impl Fn(&Queue) -> Vec<Cohort>,
) -> BTreeMap<Cohort, &Origin> {
    let mut out = BTreeMap::new();
    for queue in &design.queues {
        for cohort in cohorts_of(queue) {
            out.entry(cohort).or_insert(&queue.at);
        }
    }
    out
}

/// The pools that at least one queue uses.
fn queued_pools(design: &Design) -> BTreeSet<PoolId> {
    design.queues.iter().flat_map(|q| q.pools.iter().copied()).into_set()
}

/// The node label keys of a pool's topology levels, widest first.
fn level_keys(input: &Input, pool: PoolId) -> impl Iterator<Item = String> {
    input.compilation.nodes.levels[pool].iter().map(|(_, key)| key.clone())
}

fn priorities(input: &Input, referenced: &BTreeSet<String>) -> Vec<Document> {
    let d = input.design();
    let uses_kueue = d.cluster.scheduler == Scheduler::Kueue;
    let mut out = if uses_kueue { workload_priorities(input) } else { gang_priorities(input) };
    let is_generated = |kind: &str| {
        d.cluster.priority_class(kind).is_some()
            && !d.cluster.names.priority_classes.contains_key(kind)
    };
    out.extend(
        is_generated("default")
            .then(|| pod_priority(input, "default", 0, "Pods that name no class.")),
    );
    for (kind, value) in ["training", "batch", "service"].into_iter().zip(backend(d).priorities) {
        let is_referenced =
            d.cluster.priority_class(kind).is_some_and(|name| referenced.contains(&name));
        if is_referenced && is_generated(kind) {
            out.push(pod_priority(input, kind, value, &format!("Pods of {kind} workloads.")));
        }
    }
    out
}

/// The WorkloadPriorityClasses, which set the admission order in Kueue.
fn workload_priorities(input: &Input) -> Vec<Document> {
    let (d, mut values) = (input.design(), BTreeMap::new());
    if !d.adds(Addition::JobPriorities) {
        return Vec::new();
    }

    let default = default_priority(d);
    let queued = d.workloads.iter().filter(|workload| workload.queue.is_some());
    let of_workloads = queued.map(|workload| (priority(d, workload), &workload.at));
    let of_queues = d.queues.iter().map(|queue| (queue.priority, &queue.at));
    for (value, at) in of_workloads.chain(of_queues.filter(|(value, _)| *value != default)) {
        values.entry(value).or_insert(at);
    }
    let class = |name: &str, value: i64, at: &Origin| {
        let description = format!("Priority {value}.");
        input.maker.cluster(
            at,
            name,
            WorkloadPriorityClass { value, description, ..Default::default() },
        )
    };

    let mut classes = Vec::new();
    for (value, at) in values {
        classes.push(class(&priority_name(value), value, at));
    }
    if let Some(queue) = d.queues.first()
        && configures_kueue(d)
    {
        classes.push(class("default", default, &queue.at).because(
            "/metadata/name",
            "Applies to jobs without a priority label, instead of the PriorityClass of their pods.",
        ));
    }
    classes
}

fn gang_priorities(input: &Input) -> Vec<Document> {
    let d = input.design();
    let is_used = d.scheduler().membership().is_some() && d.uses_priorities();
    let queued = d.workloads.iter().filter(|workload| is_used && workload.queue.is_some());
    let values = set_of(queued.map(|workload| workload.priority)).into_iter();
    let class = |value: i64| {
        let kind = priority_name(value);
        pod_priority(input, kind.trim_start_matches("aic-"), value, &format!("Priority {value}."))
    };
    values.map(class).collect()
}

/// Whether the queue shares quota with other queues and none of them reclaims it.
fn keeps_borrowed(design: &Design, queue: &Queue) -> bool {
    let others = design.queues.iter().filter(|other| other.name != queue.name);
    let mut others = others.filter(|other| other.shares_with(queue)).peekable();
    others.peek().is_some() && others.all(|other| other.reclaim == Reclaim::Never)
}

/// The PriorityClass named `aic-<kind>`.
fn pod_priority(input: &Input, kind: &str, value: i64, description: &str) -> Document {
    let cluster = &input.design().cluster;
    let class = PriorityClass {
        value: Some(int(value)),
        global_default: Some(kind == "default"),
        preemption_policy: Some("Never".into()),
        description: Some(description.to_owned()),
        ..Default::default()
    };
    let document = input.maker.cluster(&cluster.at, &format!("aic-{kind}"), class);
    document.because("/preemptionPolicy", no_preemption_reason(cluster.scheduler))
}

fn no_preemption_reason(scheduler: Scheduler) -> &'static str {
    if scheduler == Scheduler::Kueue {
        "kube-scheduler would preempt individual pods of a gang. Kueue preempts whole workloads \
        instead."
    } else {
        "kube-scheduler would preempt individual pods of a gang. Queues reclaim whole gangs \
        instead."
    }
}
