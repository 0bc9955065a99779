//! The lock file records deployed hardware. `aic build` and `aic lock` write it, and every plan
//! preserves its assignments.
//!
//! It has one line per host, switch and PDU, keyed by design path. No line depends on the file as a
//! whole, so Git branches that add devices merge without conflicts.

mod bundle;
mod clashes;
mod conflicts;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod deployed;
mod edit;
mod flavors;
mod jobs;
pub(crate) mod migrate;
mod moves;
mod plan;
mod rails;
mod rename;
mod text;
pub(crate) mod versions;

use std::sync::Arc;

pub(crate) use bundle::version_of_bundle;
pub use bundle::{of_bundle, renamed_things};
pub use clashes::{Clash, clashes};
pub use edit::{is_below, moved, pruned, without, without_gone};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use edit::{without_gone_networks, without_provisional};
pub use moves::{Move, Price, Value, moves};
pub use plan::of_plan;
pub(crate) use plan::{is_recorded, planned};
pub use rename::{Kind, Rename, declared};
pub(crate) use text::{clash_faults, read_lines};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use text::{header, is_replaceable};
pub use text::{is_lock, read, read_backwards, unreadable, write};

use crate::language::design::{Design, Lock, LockedDevice};
use crate::plan::topology::Topology;
use crate::plan::topology::names::pdu_path;

/// The lock file path for an entry file, such as `cluster.lock` for `cluster.aic`.
pub fn path(entry: &str) -> String {
    format!("{}.lock", entry.strip_suffix(".aic").unwrap_or(entry))
}

/// The paths of locked devices that are no longer in the design. Their names, rack units, addresses
/// and ports remain reserved.
pub fn gone<'a>(design: &'a Design, topology: &Topology) -> Vec<&'a str> {
    if !design.lock.exists {
        return Vec::new();
    }

    let mut now = plan::placements(design, topology);
    now.extend(pdus(design).map(|(_, path)| (path, LockedDevice::default())));

    // A fabric that failed to plan has no switches, but they do not count as removed.
    let unplanned =
        design.fabrics.with_ids().filter(|(id, _)| topology.fabrics[*id].fault.is_some());
    let unplanned: Vec<&str> = unplanned.map(|(_, fabric)| fabric.at.path()).collect();
    let is_unplanned = |path: &str| unplanned.iter().any(|fabric| is_below(path, fabric));

    let all = design
        .lock
        .things
        .iter()
        .filter(|(path, device)| !(device.is_switch() && is_unplanned(path)));
    all.map(|(path, _)| path.as_str()).filter(|path| !now.contains_key(*path)).collect()
}

/// Name and path of each PDU.
fn pdus(design: &Design) -> impl Iterator<Item = (String, String)> {
    design.racks.iter().flat_map(|rack| {
        rack.managed_devices().map(move |pdu| (rack.pdu_name(pdu), pdu_path(rack, pdu)))
    })
}

/// Adds the missing entries from `new` to `old`. The existing values of a device never change.
pub fn merged(old: &Lock, new: &Lock) -> Lock {
    let mut out = old.clone();
    for (path, new) in &new.things {
        let all = match old.things.get(path) {
            Some(old) if Arc::ptr_eq(old, new) => continue,
            Some(old) => Arc::new(merge_device(old, new)),
            None => new.clone(),
        };
        out.things.insert(path.clone(), all);
    }
    out.rails.update(&new.rails);
    // A plan has kept the name of every locked flavor that is still in use.
    if !new.flavors.0.is_empty() {
        out.flavors = new.flavors.clone();
    }
    out.jobs.0.extend(new.jobs.0.clone());
    out.versions.complete_from(&new.versions);
    out.exists = true;
    out.accepted = old.accepted.or(new.accepted);
    out
}

/// Fills the unset fields of `old` from `new`.
fn merge_device(old: &LockedDevice, new: &LockedDevice) -> LockedDevice {
    let mut out = old.clone();
    out.name = out.name.or_else(|| new.name.clone());
    out.rack = out.rack.or_else(|| new.rack.clone());
    if out.unit.is_none() {
        (out.unit, out.height) = (new.unit, new.height);
    }
    out.pair = out.pair.or(new.pair);
    out.loopback = out.loopback.or(new.loopback);
    out.system = out.system.or(new.system);
    for (network, address) in &new.addresses {
        out.addresses.entry(network.clone()).or_insert(*address);
    }
    for (fabric, number) in &new.bonds {
        out.bonds.entry(fabric.clone()).or_insert(*number);
    }
    for (port, plug) in &new.cables {
        let cable = out.cables.entry(port.clone()).or_insert_with(|| plug.clone());
        cable.pair = cable.pair.or(plug.pair);
        cable.made = cable.made.take().or_else(|| plug.made.clone());
    }
    out
}
