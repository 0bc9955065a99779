//! The GPU quotas of the queues, beside the GPUs that there are.

use crate::generate::Compilation;
use crate::language::design::{Queue, QueueId, Scheduler};
use crate::plan::nodes::Resources;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::compact::set_of;

/// The pools to which a quota applies.
pub(crate) struct Scope<'a> {
    pub pools: Vec<&'a str>,
    /// The first flavor of these pools.
    pub flavor: &'a str,
    pub total: i128,
    /// What the quota counts, in the singular.
    pub unit: &'static str,
}

#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Allowance {
    /// The queue cannot use these pools.
    #[default]
    Closed,
    Unlimited,
    Quota {
        nominal: i64,
        /// `None` without a limit.
        borrow: Option<i64>,
    },
}

pub(crate) struct QueueView<'a> {
    pub id: QueueId,
    pub queue: &'a Queue,
    /// By scope.
    pub allowances: Vec<Allowance>,
    /// The GPUs and MIG instances that the queue's workloads request.
    pub requested: i128,
}

pub(crate) fn gpus_in(resources: &Resources) -> i128 {
    resources.iter().filter(|(name, _)| is_gpu(name)).map(|(_, amount)| amount).sum()
}

pub(crate) fn all(c: &Compilation) -> (Vec<Scope<'_>>, Vec<QueueView<'_>>) {
    let (design, quotas) = (&c.design, &c.nodes_in_service().admission.quotas);

    // Only Kueue has a quota for each flavor.
    let with_gpus = (0..quotas.flavors.len()).filter(|at| gpus_in(&quotas.flavors[*at].total) > 0);
    let mut groups = Vec::from_iter(with_gpus.map(|flavor| vec![flavor]));
    if design.cluster.scheduler != Scheduler::Kueue && !groups.is_empty() {
        groups = vec![groups.concat()];
    }

    let mut requested = design.queues.map(|_| 0);
    for (id, workload) in design.workloads.with_ids() {
        if let Some(queue) = workload.queue {
            requested[queue] += super::workloads::gpus(c, id);
        }
    }

    let mut views = Vec::new();
    for (id, queue) in design.queues.with_ids() {
        let allowance = |flavors: &Vec<usize>| {
            let inside = quotas.of_queue[id].iter().filter(|quota| flavors.contains(&quota.flavor));
            match inside.map(|quota| [quota.share.gpus, quota.share.borrow]).reduce(sum) {
                None => Allowance::Closed,
                Some(_) if queue.gpus.is_none() => Allowance::Unlimited,
                Some([nominal, borrow]) => Allowance::Quota { nominal, borrow: Some(borrow) },
            }
        };
        let allowances = groups.iter().map(allowance).collect();
        views.push(QueueView { id, queue, allowances, requested: requested[id] });
    }
    (groups.iter().map(|flavors| scope(c, flavors)).collect(), views)
}

fn sum(a: [i64; 2], b: [i64; 2]) -> [i64; 2] {
    [a[0] + b[0], a[1] + b[1]]
}

fn scope<'a>(c: &'a Compilation, indices: &[usize]) -> Scope<'a> {
    let flavors =
        indices.iter().map(|index| &c.nodes_in_service().admission.quotas.flavors[*index]);
    let pools = set_of(flavors.flat_map(|flavor| &flavor.pools));

    let hosts = pools.iter().flat_map(|pool| &c.design.pools[**pool].hosts);
    let (mut total, mut has_whole_gpus) = (0, false);
    for resources in hosts.filter_map(|host| c.nodes_in_service().allocatable(*host)) {
        total += gpus_in(resources);
        has_whole_gpus |= resources.keys().any(|name| is_gpu(name) && !name.contains("/mig-"));
    }

    Scope {
        pools: pools.into_iter().map(|pool| c.design.pools[*pool].name.as_str()).collect(),
        flavor: &c.nodes_in_service().admission.quotas.flavors[indices[0]].name,
        total,
        unit: if has_whole_gpus { "GPU" } else { "MIG instance" },
    }
}
