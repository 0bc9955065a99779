//! What the site manages itself in each pool, and what the cluster needs of it. Preflight
//! checks these needs.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::super::hosts;
use crate::generate::Compilation;
use crate::language::design::{Kept, Pool};

/// The steps whose files stay on a host if its pool starts to keep the kernel.
const KERNEL_STEPS: [&str; 2] = ["initramfs", "kernel"];

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct KeptParts {
    /// The switches of `keep` that are on.
    parts: Vec<String>,
    ports: BTreeSet<String>,
    /// The steps whose files the playbook leaves on the hosts, although the plan lacks them.
    pub steps: Vec<String>,
    /// The traffic that a kept firewall must allow, as rules of `aic-host firewall`.
    traffic: Vec<String>,
    /// The modules that a kept kernel must have loaded.
    modules: Vec<String>,
    /// The value of `ib_core.netns_mode` that a kept kernel must have.
    shares_rdma_devices: Option<bool>,
    /// Whether a kept toolkit must ignore `NVIDIA_VISIBLE_DEVICES`.
    hides_unrequested_gpus: bool,
}

pub(super) fn of_pools(c: &Compilation) -> BTreeMap<String, KeptParts> {
    let mut all = BTreeMap::new();
    for pool in c.design.pools.iter() {
        let kept = of_pool(c, pool);
        if !kept.parts.is_empty() || !kept.ports.is_empty() {
            all.insert(pool.name.clone(), kept);
        }
    }
    all
}

fn of_pool(c: &Compilation, pool: &Pool) -> KeptParts {
    let design = &c.design;
    let parts = Kept::ALL.into_iter().filter(|part| design.keeps(pool, *part));
    let mut kept = KeptParts {
        parts: parts.map(|part| part.field().to_owned()).collect(),
        ports: design.kept_ports(pool).into_iter().map(|(name, _)| name.to_owned()).collect(),
        hides_unrequested_gpus: design.hides_unrequested_gpus(),
        ..KeptParts::default()
    };

    if design.keeps(pool, Kept::Firewall) {
        kept.traffic = super::firewall::rules(design, &c.topology);
    }
    if design.keeps(pool, Kept::Kernel) {
        kept.steps = KERNEL_STEPS.map(str::to_owned).into();
        kept.modules = hosts::needed_modules(c, pool);
        kept.shares_rdma_devices = pool.rdma.as_ref().map(|rdma| !rdma.mode.exclusive());
    }
    kept
}
