//! Finds the queues of a namespace and the workloads of a volume without a search. A design can
//! have thousands of each.

use rustc_hash::FxHashMap;

use super::{Design, Queue, QueueId, VolumeId, Workload, WorkloadId};
use crate::support::base::Table;

/// Each list is in declaration order.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Lookup {
    queues: FxHashMap<String, Vec<QueueId>>,
    workloads: FxHashMap<VolumeId, Vec<WorkloadId>>,
}

impl Design {
    /// The namespaces of the queues must not change afterwards.
    pub(crate) fn set_queues(&mut self, queues: Table<Queue>) {
        self.lookup.queues.clear();
        for (id, queue) in queues.with_ids() {
            for name in &queue.namespaces {
                self.lookup.queues.entry(name.clone()).or_default().push(id);
            }
        }
        self.queues = queues;
    }

    /// The mounts must not change afterwards, and a workload that is added later must have none.
    pub(crate) fn set_workloads(&mut self, workloads: Table<Workload>) {
        self.lookup.workloads.clear();
        for (id, workload) in workloads.with_ids() {
            for mount in &workload.mounts {
                let users = self.lookup.workloads.entry(mount.volume).or_default();
                if users.last() != Some(&id) {
                    users.push(id);
                }
            }
        }
        self.workloads = workloads;
    }

    pub(crate) fn queues_in<'a>(
        &'a self,
        namespace: &str,
    ) -> impl Iterator<Item = &'a Queue> + Clone + use<'a> {
        self.lookup.queues.get(namespace).into_iter().flatten().map(|id| &self.queues[*id])
    }

    /// The namespaces of all queues, in declaration order. Queues can share one.
    pub(crate) fn queue_namespaces(&self) -> impl Iterator<Item = &String> {
        self.queues.iter().flat_map(|queue| &queue.namespaces)
    }

    pub(crate) fn has_queue_in(&self, namespace: &str) -> bool {
        self.lookup.queues.contains_key(namespace)
    }

    pub(crate) fn workloads_mounting(&self, volume: VolumeId) -> impl Iterator<Item = &Workload> {
        self.lookup.workloads.get(&volume).into_iter().flatten().map(|id| &self.workloads[*id])
    }
}
