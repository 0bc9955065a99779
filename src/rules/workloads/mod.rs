//! Rules for workloads: resource requests, gangs, placement and parallelism.

pub(super) mod autoscale_bounds;
pub(super) mod autoscaler_without_metric;
pub(super) mod command_mismatch;
pub(super) mod evictions_use_restarts;
pub(super) mod few_cpus;
pub(super) mod gang_exceeds_topology_domain;
pub(super) mod gang_queue;
pub(super) mod gang_size;
pub(super) mod host_fit;
pub(super) mod insufficient_capacity;
pub(super) mod invalid_container_field;
mod invalid_pod_block;
pub(super) mod job_size;
pub(super) mod literal_credential;
pub(super) mod mixed_gang;
pub(super) mod model_does_not_fit;
pub(super) mod no_spare_capacity;
pub(super) mod parallel_product;
pub(super) mod partial_hosts;
pub(super) mod process_count_mismatch;
pub(super) mod replicas_on_one_host;
mod resource_fields;
pub(super) mod room;
pub(super) mod server_options;
pub(super) mod server_settings;
pub(super) mod service_env_collision;
pub(super) mod small_shm;
pub(super) mod step_time;
pub(super) mod stranded_gpus;
pub(super) mod tensor_parallel_exceeds_nvlink;
pub(super) mod training_state_too_large;
mod uneven_batch;
pub(super) mod unexpanded_variable;
mod unmet_order;
pub(super) mod unprepared_launch;
pub(super) mod unschedulable_pods;
mod unserved_load;
pub(super) mod unsupported_precision;
pub(super) mod unsupported_training_kind;

use std::collections::BTreeSet;

use super::manifest_query::{ManifestPods, has_stages};
use super::programs::is_gpu;
use super::{Context, Rule};
use crate::language::design::{Pool, Workload, WorkloadWord};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::placement::Proof;
use crate::plan::nodes::placement::addons::DAEMON_SET;
use crate::plan::nodes::queues::requests::Request;
use crate::support::base::Diagnostic;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::names::count_of;

/// The workload rules, sorted by code.
pub static RULES: &[&Rule] = &[
    &mixed_gang::RULE,
    &gang_size::RULE,
    &gang_exceeds_topology_domain::RULE,
    &host_fit::RULE,
    &gang_queue::RULE,
    &parallel_product::RULE,
    &tensor_parallel_exceeds_nvlink::RULE,
    &unsupported_training_kind::RULE,
    &unschedulable_pods::RULE,
    &stranded_gpus::RULE,
    &insufficient_capacity::RULE,
    &autoscale_bounds::RULE,
    &partial_hosts::RULE,
    &job_size::RULE,
    &step_time::RULE,
    &no_spare_capacity::RULE,
    &small_shm::RULE,
    &process_count_mismatch::RULE,
    &service_env_collision::RULE,
    &invalid_container_field::RULE,
    &model_does_not_fit::RULE,
    &training_state_too_large::RULE,
    &command_mismatch::RULE,
    &literal_credential::RULE,
    &unexpanded_variable::RULE,
    &few_cpus::RULE,
    &server_settings::RULE,
    &evictions_use_restarts::RULE,
    &autoscaler_without_metric::RULE,
    &uneven_batch::RULE,
    &unserved_load::RULE,
    &invalid_pod_block::RULE,
    &unprepared_launch::RULE,
    &unsupported_precision::RULE,
    &replicas_on_one_host::RULE,
    &unmet_order::RULE,
];
/// Identical pods that cannot be scheduled while all other workloads run.
struct Unplaced<'a> {
    workload: &'a Workload,
    pool: &'a Pool,
    shape: &'a PodShape,
    proven: bool,
}

impl Unplaced<'_> {
    /// Whether the pods stay Pending. This requires that they have no queue and that no placement
    /// exists.
    fn stays_pending(&self) -> bool {
        self.workload.queue.is_none() && self.proven
    }
    fn describe(&self, cx: &Context, rule: &Rule) -> Diagnostic {
        let hosts =
            count_of(self.pool.hosts.len(), "host") + " shared by all workloads in the pool";
        let mut diagnostic = rule
            .diagnostic(self.message())
            .at(self.workload.at.head, count_of(self.shape.count, "pod"))
            .at(self.pool.at.head, hosts);
        if let Some(at) = self.shape.edited_placement() {
            diagnostic = diagnostic.at(at, "changes these pods");
        }
        let diagnostic = self.addon_note(cx).into_iter().fold(diagnostic, Diagnostic::note);
        match &cx.nodes.proof {
            Proof::Short(scarcity) => diagnostic.note(scarcity.text(cx.design, cx.nodes)),
            Proof::Fits | Proof::Unknown => diagnostic,
        }
    }

    /// Add-ons are easily overlooked, because the design does not declare their pods.
    fn addon_note(&self, cx: &Context) -> Option<String> {
        self.pool.gpu.as_ref()?;
        let first = self.shape.candidates.first()?;
        let shares_hosts =
            |pod: &&PodShape| pod.controller != DAEMON_SET && pod.candidates.contains(first);
        let pods: usize =
            cx.nodes.addon_pods.iter().filter(shares_hosts).map(|pod| pod.count).sum();

        (pods > 0).then(|| {
            format!(
                "add-ons run {} on these hosts too; to make room, request less CPU and \
                memory, or declare a pool without GPUs for the add-ons",
                count_of(pods, "pod")
            )
        })
    }

    fn message(&self) -> String {
        let PodShape { name, placed, count, .. } = self.shape;
        let (placed, pods) = (placed.len(), count_of(*count, "pod"));
        format!(
            "{placed} of {pods} of workload `{name}` can be scheduled while all other \
            workloads run"
        )
    }
}

/// Returns the pods that do not fit while all workloads run. Other rules report pods that do not
/// fit in an empty cluster.
fn unplaced<'a>(cx: &Context<'a>) -> impl Iterator<Item = Unplaced<'a>> {
    let proven = cx.nodes.proof != Proof::Unknown;
    let nodes = cx.nodes;
    // If the nodes suffice, the queues are the only obstacle.
    let is_reported = move |workload: &Workload| {
        workload.word() != WorkloadWord::Manifest
            && !(workload.queue.is_some() && nodes.admission.fits_nodes)
    };
    cx.workloads().filter(move |(_, workload, _)| is_reported(workload)).flat_map(
        move |(id, workload, pool)| {
            let pending = nodes.pods[id].iter().filter(|shape| lacks_hosts(shape));
            pending.map(move |shape| Unplaced { workload, pool, shape, proven })
        },
    )
}

/// The requests of generated workloads that their queue does not admit completely.
fn unadmitted<'a>(cx: &Context<'a>) -> impl Iterator<Item = &'a Request> + use<'a> {
    let design = cx.design;
    cx.nodes.admission.requests.iter().filter(move |request| {
        request.obstacle.is_some()
            && design.workloads[request.workload].word() != WorkloadWord::Manifest
    })
}

/// The field that sets the size of a request, and how to reduce it to `room` pods.
fn gang_field(workload: &Workload, request: &Request, room: i64) -> (&'static str, String) {
    let (field, other) = match workload.word() {
        WorkloadWord::Batch if request.at_least.is_some() => ("at_least", ""),
        WorkloadWord::Batch => ("parallelism", ", or allow fewer pods with `at_least`"),
        _ if workload.nodes == 1 => ("replicas", ""),
        _ => ("nodes", ""),
    };
    (field, super::at_most(field, room) + other)
}

fn lacks_hosts(shape: &PodShape) -> bool {
    shape.candidates.len() >= shape.gang
        && shape.placed.len() < shape.count
        && !shape.candidates.is_empty()
}

/// Reports a manifest object whose pods cannot all run at once, even in an empty cluster.
fn exceeds_cluster(cx: &Context, rule: &Rule, groups: &[ManifestPods]) -> Option<Diagnostic> {
    if groups.iter().any(|role| role.may_wait() || role.may_grow(cx)) {
        return None;
    }
    let Shortage { role, needed, capacity, unit } = groups
        .iter()
        .find_map(|role| pod_shortage(cx, *role))
        .or_else(|| gpu_shortage(cx, groups))?;
    let message = format!(
        "{} needs {needed} {unit} at once, but the eligible nodes have capacity for {capacity}",
        role.object
    );
    Some(rule.diagnostic_at(role.count_span(), message).help(format!(
        "request at most {capacity} {}, or add hosts",
        if capacity == 1 { unit.trim_end_matches('s') } else { unit }
    )))
}

struct Shortage<'a> {
    role: ManifestPods<'a>,
    needed: i128,
    capacity: i128,
    unit: &'static str,
}

fn pod_shortage<'a>(cx: &Context, role: ManifestPods<'a>) -> Option<Shortage<'a>> {
    if role.shape.placed.len() >= role.shape.count {
        return None;
    }
    let (needed, capacity) =
        (i128::from(role.pods.count), i128::from(cx.nodes.capacity_for(role.shape)));
    (capacity < needed).then_some(Shortage { role, needed, capacity, unit: "pods" })
}

fn gpu_shortage<'a>(cx: &Context, groups: &[ManifestPods<'a>]) -> Option<Shortage<'a>> {
    if groups.len() < 2 || has_stages(groups[0].object) {
        return None;
    }
    let role = *groups.iter().max_by_key(|role| role.gpus())?;
    let (needed, capacity) =
        (groups.iter().map(ManifestPods::gpus).sum::<i128>(), gpus_for(cx, groups));
    (capacity < needed).then_some(Shortage { role, needed, capacity, unit: "GPUs" })
}

/// Counts the GPUs on all nodes that are eligible for any of the GPU pods.
fn gpus_for(cx: &Context, groups: &[ManifestPods]) -> i128 {
    let hosts: BTreeSet<_> = groups
        .iter()
        .filter(|group| group.gpus() > 0)
        .flat_map(|group| group.shape.candidates.iter())
        .into_set();
    let offered = hosts.into_iter().filter_map(|host| cx.nodes.allocatable(*host)).flatten();
    offered.filter(|(name, _)| is_gpu(name)).map(|(_, amount)| amount).sum()
}
