//! The rail ports of a host, in the install plan and in `plan.json`.

use serde::Serialize;

use crate::language::design::Design;
use crate::language::design::devices::Ports;
use crate::language::design::devices::identity::PortIdentity;
use crate::language::design::devices::layouts::Selector;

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
            for identity in rail.members().cloned() {
                all.push(Self { rail: rail.name(), identity, selected_by, infiniband });
            }
        }
        all
    }
}
