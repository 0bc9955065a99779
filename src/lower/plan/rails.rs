//! The rails in `plan.json` and in the install plan.

use serde::Serialize;

use crate::design::Design;
use crate::design::devices::Ports;
use crate::design::devices::identity::PortIdentity;
use crate::design::devices::layouts::Selector;

#[derive(Debug, Serialize)]
pub(crate) struct PlannedPort {
    rail: String,
    #[serde(flatten)]
    identity: PortIdentity,
    selected_by: &'static str,
    infiniband: bool,
}

impl PlannedPort {
    pub fn all(design: &Design, ports: Ports) -> Vec<Self> {
        let mut all = Vec::new();
        for rail in &ports.layout.rails {
            let selected_by = match rail.selector(ports.mode) {
                Selector::PciAddress(_) => "pci_address",
                Selector::Interface(_) => "interface",
                Selector::Provider => continue,
            };
            let infiniband = design.fabrics[rail.fabric].is_infiniband();
            all.push(Self {
                rail: rail.name(),
                identity: rail.identity.clone(),
                selected_by,
                infiniband,
            });
        }
        all
    }
}

/// The hosts of a pool that have the same ports.
#[derive(Serialize)]
pub(super) struct RailLayout<'a> {
    pool: &'a str,
    system: &'a str,
    hosts: Vec<&'a str>,
    ports: Vec<PlannedPort>,
}

pub(super) fn layouts(design: &Design) -> Vec<RailLayout<'_>> {
    let mut all = Vec::new();
    for ports in Ports::all(design) {
        all.push(RailLayout {
            pool: &ports.pool.name,
            system: &ports.system().name,
            hosts: ports.layout.hosts.iter().map(|host| &*design.hosts[*host].name).collect(),
            ports: PlannedPort::all(design, ports),
        });
    }
    all.retain(|layout| !layout.ports.is_empty());
    all
}
