//! The planned figures of a cluster. Each has one calculation, which the pages, the drawings, the
//! build's summary, the editor's hints and the proposals read.

pub(crate) mod fabrics;
pub(crate) mod pools;
pub(crate) mod power;
pub(crate) mod queues;
pub(crate) mod stores;
pub(crate) mod workloads;

use super::Compilation;
use crate::plan::topology::racks::Load;

/// The physical equipment. A virtual machine is a host, but has the GPUs of its machine.
pub(crate) struct Totals {
    pub hosts: usize,
    pub gpu_hosts: usize,
    pub gpus: usize,
    pub racks: usize,
    pub switches: usize,
    pub load: Load,
}

impl Totals {
    pub fn of(c: &Compilation) -> Self {
        let design = &c.design;
        let machines = design.hosts.iter().filter(|host| host.machine.is_none());
        let gpus = Vec::from_iter(machines.map(|host| host.system.gpus().count()));
        Self {
            hosts: design.hosts.len(),
            gpu_hosts: gpus.iter().filter(|count| **count > 0).count(),
            gpus: gpus.iter().sum(),
            racks: design.racks.len(),
            switches: c.topology.switches.len() + design.separate_rack_switches().count(),
            load: c.topology.total_load(design).clone(),
        }
    }
}
