//! The rails in `plan.json`.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::generate::Compilation;
use crate::generate::lower::provision::ports::PlannedPort;
use crate::language::design::devices::Ports;
use crate::plan::topology::rails::AddressRange;

/// The hosts of a pool that have the same ports.
#[derive(Serialize)]
pub(super) struct RailLayout<'a> {
    pool: &'a str,
    system: &'a str,
    hosts: Vec<&'a str>,
    ports: Vec<PlannedPort>,
    #[serde(skip_serializing_if = "Option::is_none")]
    prefixed_policies: Option<bool>,
}

pub(super) fn layouts(c: &Compilation) -> Vec<RailLayout<'_>> {
    let design = &c.design;
    let pools = c.topology.rails.locked(design).pools;

    let mut all = Vec::new();
    for ports in Ports::all(design) {
        all.push(RailLayout {
            pool: &ports.pool.name,
            system: &ports.system().name,
            hosts: ports.layout.hosts.iter().map(|host| &*design.hosts[*host].name).collect(),
            ports: PlannedPort::all(design, ports),
            prefixed_policies: pools.get(&ports.pool.name).and_then(|pool| pool.prefixed),
        });
    }
    all.retain(|layout| !layout.ports.is_empty());
    all
}

/// A network that pods attach to.
#[derive(Serialize)]
pub(super) struct RailNetwork<'a> {
    name: &'a str,
    path: &'a str,
    cidr: ipnet::IpNet,
    pools: Vec<&'a str>,
    address_pool: &'a str,
    attachments: BTreeMap<String, String>,
    block_size: Option<u32>,
    max_hosts: Option<u32>,
    excluded: &'a [AddressRange],
}

pub(super) fn networks(c: &Compilation) -> Vec<RailNetwork<'_>> {
    let mut all = Vec::new();
    for (id, pods) in &c.topology.rails.networks {
        let network = &c.design.networks[*id];
        let blocks = pods.blocks.as_ref();
        all.push(RailNetwork {
            name: &network.name,
            path: network.written_name(),
            cidr: network.cidr,
            pools: pods.users.iter().map(|user| &*c.design.pools[user.pool].name).collect(),
            address_pool: &pods.address_pool,
            attachments: pods.attachments(&c.design),
            block_size: blocks.map(|blocks| blocks.size),
            max_hosts: blocks.map(|blocks| blocks.nodes.try_into().unwrap_or(u32::MAX)),
            excluded: &pods.excluded,
        });
    }
    all
}
