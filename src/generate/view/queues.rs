//! The GPU quotas of the queues, beside the GPUs that there are.

use std::collections::{BTreeMap, BTreeSet};

use crate::generate::Compilation;
use crate::language::design::Pool;
use crate::language::design::devices::Gpus;
use crate::language::design::{Queue, QueueId, Scheduler};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::Resources;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::compact::set_of;
use crate::support::base::names::{count_of, grouped, list_of};

/// The pools to which a quota applies.
pub(crate) struct Scope<'a> {
    pub pools: Vec<&'a str>,
    /// The first flavor of these pools.
    pub flavor: &'a str,
    pub total: i128,
    /// What the quota counts: GPUs, or MIG instances by their profiles.
    unit: String,
}

/// The profile of the MIG instances that a pool offers under a resource name.
pub(crate) fn profile<'a>(c: &'a Compilation, pool: &'a Pool, resource: &str) -> Option<&'a str> {
    let gpus = Gpus::of(&c.design, pool)?;
    gpus.profile_of(resource.trim_end_matches(".shared"))
}

/// The profile of the MIG instances that a pod requests under a resource name.
pub(crate) fn profile_of_pod<'a>(
    c: &'a Compilation,
    shape: &PodShape,
    resource: &str,
) -> Option<&'a str> {
    let pool = c.nodes.pool_of_host[*shape.candidates.first()?]?;
    profile(c, &c.design.pools[pool], resource)
}

/// Amounts of GPUs, which have no profile, and of MIG instances.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Devices<'a>(BTreeMap<Option<&'a str>, i128>);

impl<'a> Devices<'a> {
    pub fn add_pods(&mut self, c: &'a Compilation, shapes: &[PodShape]) {
        for shape in shapes {
            for (name, amount) in shape.requests.iter().filter(|(name, _)| is_gpu(name)) {
                *self.0.entry(profile_of_pod(c, shape, name)).or_default() +=
                    amount * shape.count as i128;
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.0.values().all(|amount| *amount == 0)
    }

    pub fn has_instances(&self) -> bool {
        self.0.keys().any(Option::is_some)
    }

    /// Such as `112 GPUs and 8 × 3g.40gb`.
    pub fn text(&self) -> String {
        let part = |(profile, amount): (&Option<&str>, &i128)| match profile {
            Some(profile) => format!("{} × {profile}", grouped(*amount)),
            None => count_of(*amount as usize, "GPU"),
        };
        let parts = Vec::from_iter(self.0.iter().map(part));
        if parts.is_empty() { "0 GPUs".into() } else { list_of(&parts, "and") }
    }
}

impl Scope<'_> {
    pub fn has_instances(&self) -> bool {
        self.unit != "GPU"
    }

    /// Such as `16 GPUs` or `32 × 3g.40gb`.
    pub fn amount(&self, count: usize) -> String {
        match self.has_instances() {
            true => format!("{} × {}", grouped(count as i128), self.unit),
            false => count_of(count, "GPU"),
        }
    }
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
    /// The same by kind.
    pub devices: Devices<'a>,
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
    let mut devices = design.queues.map(|_| Devices::default());
    for (id, workload) in design.workloads.with_ids() {
        if let Some(queue) = workload.queue {
            requested[queue] += super::workloads::gpus(c, id);
            devices[queue].add_pods(c, &c.nodes.pods[id]);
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
        views.push(QueueView {
            id,
            queue,
            allowances,
            requested: requested[id],
            devices: devices[id].clone(),
        });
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

    let (mut total, mut profiles) = (0, BTreeSet::new());
    for pool in pools.iter().map(|pool| &c.design.pools[**pool]) {
        for resources in
            pool.hosts.iter().filter_map(|host| c.nodes_in_service().allocatable(*host))
        {
            total += gpus_in(resources);
            let names = resources.keys().filter(|name| is_gpu(name));
            profiles.extend(names.map(|name| profile(c, pool, name)));
        }
    }

    let names =
        Vec::from_iter(profiles.into_iter().map(|profile| profile.unwrap_or("GPU").to_owned()));
    let unit = if names.is_empty() { "GPU".into() } else { list_of(&names, "or") };

    Scope {
        pools: pools.into_iter().map(|pool| c.design.pools[*pool].name.as_str()).collect(),
        flavor: &c.nodes_in_service().admission.quotas.flavors[indices[0]].name,
        total,
        unit,
    }
}
