//! The part of `plan.json` that describes the hardware and the GPU driver of the nodes.

use serde::{Deserialize, Serialize};

use crate::generate::Compilation;
use crate::language::design::parts::ServerParts;

/// What the nodes of one pool and system have in common.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Machine {
    #[serde(flatten)]
    pub parts: ServerParts,
    /// The version of the GPU driver, if the user installs it on the hosts.
    pub host_driver: Option<String>,
    /// The interfaces of the BMC, which no host file configures.
    pub bmc: Vec<String>,
}

/// One entry per node shape. A host's `machine` is an index into this list.
pub(super) fn all(c: &Compilation) -> Vec<Machine> {
    let mut machines = Vec::new();
    for (id, host) in c.design.hosts.with_ids() {
        // Shapes are numbered in the order of their first hosts.
        let is_new = c.nodes.shape_of_host[id].is_some_and(|shape| shape.index() == machines.len());
        if !is_new {
            continue;
        }

        let Some(pool) = c.nodes.pool_of_host[id] else { continue };
        let ports = host.system.nics().filter(|(.., nic)| nic.is_management());
        machines.push(Machine {
            parts: ServerParts::of(&host.system),
            host_driver: c.design.host_driver(&c.design.pools[pool]),
            bmc: ports
                .map(|(_, device, nic)| nic.interfaces.first().cloned().unwrap_or(device.flat()))
                .collect(),
        });
    }
    machines
}
