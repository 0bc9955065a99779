//! Finds the namespaces from which workloads are submitted to queues.

use std::collections::{BTreeMap, BTreeSet};

use crate::k8s::manifests::{ASKED, Manifest, Object, Pods};
use crate::language::design::{Controller, Design, QueueId, Workload, WorkloadId, WorkloadWord};
use crate::plan::nodes::admission::queue_of;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::nodes::{Nodes, PodShape};
use crate::support::base::compact::IntoSet as _;

#[derive(Clone, Debug, Default)]
pub struct Namespace {
    /// The queues that accept workloads from this namespace.
    pub queues: BTreeSet<QueueId>,
    /// The queue of pods that name none. `None` if the namespace has pods that run without a queue.
    pub default: Option<QueueId>,
    /// The workloads that use GPUs here without a queue.
    pub unqueued: Vec<WorkloadId>,
    /// Whether a manifest uses a queue of the scheduler that the design does not declare.
    pub has_foreign_queue: bool,
}

pub fn all(design: &Design, manifests: &[Manifest], nodes: &Nodes) -> BTreeMap<String, Namespace> {
    let mut out: BTreeMap<String, Namespace> = BTreeMap::new();
    for (id, queue) in design.queues.with_ids() {
        for name in &queue.namespaces {
            let namespace = out.entry(name.clone()).or_default();
            namespace.queues.insert(id);
            namespace.default.get_or_insert(id);
        }
    }
    if out.is_empty() {
        return out;
    }
    let mut pods: Vec<(&str, WorkloadId, Option<QueueId>, &PodShape)> = Vec::new();
    for (id, workload) in
        design.workloads.with_ids().filter(|(_, w)| w.word() != WorkloadWord::Manifest)
    {
        pods.extend(
            nodes.pods[id].iter().map(|shape| (&*workload.namespace, id, workload.queue, shape)),
        );
    }
    for manifest in manifests {
        let (id, workload) = (manifest.workload, &design.workloads[manifest.workload]);
        for ((object, group), shape) in manifest.started().zip(&nodes.pods[id]) {
            if workload.at.path() == ASKED {
                continue;
            }

            let mut queue = queue_of(design, workload, object);
            if design.scheduler().membership().is_some() {
                // The bundle adds neither the scheduler nor the queue to a manifest.
                let is_member = names_scheduler(design, object, group);
                if !is_member || object.queue().is_none() {
                    queue = None;
                }
                if let Some(namespace) = out.get_mut(&*object.home) {
                    namespace.has_foreign_queue |= is_member && queue.is_none();
                }
            }
            if !group.controller.is_queued() {
                queue = None;
            }
            pods.push((&object.home, id, queue, shape));
        }
    }
    for (name, _, queue, _) in &pods {
        queue.inspect(|queue| _ = out.entry((*name).to_owned()).or_default().queues.insert(*queue));
    }

    // Beside a default queue, Kueue's webhooks for servers refuse to update those that already
    // run. Source: Kueue v0.19.2, `deployment_webhook.go`.
    let manages_only_jobs = super::quotas::configures_kueue(design)
        && !pods
            .iter()
            .any(|(_, _, queue, shape)| queue.is_some() && is_queued_by_pod(shape.controller));

    for (name, id, _, shape) in pods.into_iter().filter(|row| row.2.is_none()) {
        let Some(namespace) = out.get_mut(name) else { continue };
        namespace.default = None;
        if shape.requests.keys().any(|name| is_gpu(name)) && namespace.unqueued.last() != Some(&id)
        {
            namespace.unqueued.push(id);
        }
    }
    let pickers = design.workloads.iter().filter(|workload| workload.picked_port().is_some());
    let others: BTreeSet<&str> = pickers
        .map(|workload| &*workload.namespace)
        .chain(design.addons.iter().map(|addon| addon.namespace()))
        .chain([design.cluster.monitoring()])
        .into_set();

    for (name, namespace) in &mut out {
        let takes_default = !design.cluster.has_namespace(name)
            || manages_only_jobs && design.may_limit_namespace(name);
        if others.contains(&**name) || !takes_default {
            namespace.default = None;
        }
    }
    out
}

fn is_queued_by_pod(controller: Controller) -> bool {
    controller.job_kind().kueue.iter().any(|(integration, _)| *integration == "pod")
}

/// Kueue gives the LocalQueue with this name to the jobs of its namespace that name none.
pub(crate) const DEFAULT_QUEUE: &str = "default";

#[derive(Clone, Copy)]
pub(crate) enum DefaultQueue {
    Declared(QueueId),
    /// A LocalQueue in the user's manifests.
    Written,
}

impl Nodes {
    /// The queue that Kueue assigns to an object that names no other.
    pub(crate) fn default_queue(
        &self,
        design: &Design,
        workload: &Workload,
        object: &Object,
        pods: &Pods,
    ) -> Option<DefaultQueue> {
        let names_other = object.queue().is_some_and(|name| name.as_str() != DEFAULT_QUEUE);
        if names_other || workload.queue.is_some() || !pods.controller.is_queued() {
            return None;
        }

        // Whether Kueue also queues plain pods depends on its configuration.
        let is_job = !is_queued_by_pod(pods.controller);
        if self.admission.written.has_default(&object.home) {
            return is_job.then_some(DefaultQueue::Written);
        }

        let queue = self.admission.namespaces.get(&object.home)?.default?;
        (is_job || !self.queues_only_jobs(design)).then_some(DefaultQueue::Declared(queue))
    }

    /// Whether Kueue must leave plain pods alone. With a default queue in an existing namespace, it
    /// would hold the next pods of the servers that already run there.
    pub(crate) fn queues_only_jobs(&self, design: &Design) -> bool {
        let mut namespaces = self.admission.namespaces.iter();
        namespaces.any(|(name, namespace)| {
            namespace.default.is_some() && design.cluster.has_namespace(name)
        })
    }
}

/// The controller of a Volcano Job names the scheduler itself.
fn names_scheduler(design: &Design, object: &Object, pods: &Pods) -> bool {
    pods.node.str("spec.schedulerName") == design.scheduler().name
        || object.group() == "batch.volcano.sh"
}
