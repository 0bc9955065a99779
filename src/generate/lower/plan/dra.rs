//! The part of `plan.json` that lists the devices of the DRA drivers.

use serde::Serialize;

use crate::language::design::{Design, HostId, Rdma, group_hosts};
use crate::plan::nodes::dra::{Device, published};
use crate::plan::nodes::resources::claims_gpus;

/// The devices that each of some hosts publishes.
#[derive(Serialize)]
pub(super) struct Published<'a> {
    pool: &'a str,
    hosts: Vec<&'a str>,
    devices: Vec<Device>,
}

pub(super) fn devices(design: &Design) -> Vec<Published<'_>> {
    let mut all = Vec::new();
    for pool in design.pools.iter() {
        let has_driver = claims_gpus(pool)
            || pool.gpu.as_ref().is_some_and(|gpu| gpu.imex)
            || pool.rdma.as_ref().is_some_and(|rdma| rdma.mode == Rdma::Dra);
        if !has_driver {
            continue;
        }

        let kind = |host: HostId| (design.hosts[host].system.id, design.layouts.label(host));
        for group in group_hosts(&pool.hosts, kind) {
            all.push(Published {
                pool: &pool.name,
                hosts: group.hosts.iter().map(|host| &*design.hosts[*host].name).collect(),
                devices: published(design, pool, group.hosts[0]),
            });
        }
    }
    all
}
