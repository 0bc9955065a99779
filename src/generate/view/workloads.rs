//! The pods of each workload, and what puts them into their pool.

use super::queues::gpus_in;
use crate::generate::Compilation;
use crate::language::design::{Pool, Workload, WorkloadId, WorkloadWord};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::runtime::Placement;
use crate::support::base::compact::set_of;

pub(crate) struct WorkloadView<'a> {
    pub workload: &'a Workload,
    pub pods: Vec<&'a PodShape>,
    /// A manifest that names no pool can run in several.
    pub pools: Vec<&'a Pool>,
    /// `None` if a manifest selects its own nodes.
    pub placement: Option<Placement<'a>>,
    /// Whether a patch or a `pod` block changes which hosts admit the pods.
    pub has_other_hosts: bool,
}

/// The GPUs, MIG instances and shares that all pods of a workload request.
pub(crate) fn gpus(c: &Compilation, id: WorkloadId) -> i128 {
    c.nodes.pods[id].iter().map(|shape| gpus_in(&shape.requests) * shape.count as i128).sum()
}

pub(crate) fn all(c: &Compilation) -> Vec<WorkloadView<'_>> {
    let design = &c.design;
    let mut views = Vec::new();
    for (id, workload) in design.workloads.with_ids() {
        let other_hosts = Vec::from_iter(c.nodes.pods[id].iter().filter_map(PodShape::other_hosts));

        let pool = design.pool_of(workload);
        let is_generated = workload.word() != WorkloadWord::Manifest;
        let queue = workload.queue.map(|queue| &design.queues[queue]);

        let pools = match pool {
            _ if !other_hosts.is_empty() => {
                set_of(other_hosts.concat().iter().filter_map(|host| c.nodes.pool_of_host[*host]))
            }
            Some(pool) if is_generated || workload.pool.is_some() => set_of([pool]),
            _ => {
                let hosts = c.nodes.pods[id].iter().flat_map(|shape| shape.candidates.iter());
                set_of(hosts.filter_map(|host| c.nodes.pool_of_host[*host]))
            }
        };
        let placed = if is_generated { pool } else { None };
        views.push(WorkloadView {
            workload,
            pods: c.nodes.pods[id].iter().filter(|shape| shape.count > 0).collect(),
            pools: pools.into_iter().map(|pool| &design.pools[pool]).collect(),
            placement: placed.map(|pool| c.nodes.placement(design, pool, queue, None)),
            has_other_hosts: !other_hosts.is_empty(),
        });
    }
    views
}
