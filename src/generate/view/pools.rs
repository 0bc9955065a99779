//! What the nodes of each pool offer, and what a pod needs to get there.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::generate::Compilation;
use crate::language::design::{Pool, PoolId};
use crate::plan::nodes::{Resources, resources, runtime};
use crate::support::base::compact::{Order as _, set_of};

pub(crate) struct PoolView<'a> {
    pub id: PoolId,
    pub pool: &'a Pool,
    /// The number of physical GPUs of each model.
    pub gpus: BTreeMap<&'a str, usize>,
    /// The GPU resources of all nodes, after MIG and sharing.
    pub offered: Resources,
    pub runtime_class: Option<String>,
    /// The RDMA resources that a host has.
    pub rdma: Vec<String>,
}

impl PoolView<'_> {
    pub fn count_gpus(&self) -> usize {
        self.gpus.values().sum()
    }
}

/// The pools that have hosts, those with the most GPUs first.
pub(crate) fn all(c: &Compilation) -> Vec<PoolView<'_>> {
    let design = &c.design;
    let mut views = Vec::new();
    for (id, pool) in design.pools.with_ids().filter(|(_, pool)| !pool.hosts.is_empty()) {
        let mut of_systems = BTreeMap::new();
        for host in &pool.hosts {
            of_systems.entry(design.hosts[*host].system.id).or_insert((*host, 0)).1 += 1;
        }

        let (mut gpus, mut offered, mut rdma) = (BTreeMap::new(), Resources::new(), Vec::new());
        for (host, count) in of_systems.into_values() {
            for (_, gpu) in design.hosts[host].system.gpus() {
                *gpus.entry(gpu.name.as_str()).or_default() += count;
            }
            for (name, amount) in resources::gpus(design, pool, host) {
                *offered.entry(name).or_default() += amount * count as i128;
            }
            rdma.extend(resources::ports(design, pool, host).into_keys());
        }

        let provided = || runtime::provided_class(design, pool).map(str::to_owned);
        views.push(PoolView {
            id,
            pool,
            gpus,
            offered,
            runtime_class: runtime::class(design, pool).map(|(name, _)| name).or_else(provided),
            rdma: set_of(rdma).into_iter().collect(),
        });
    }

    views.order_by_key(|view| Reverse(view.count_gpus()));
    views
}
