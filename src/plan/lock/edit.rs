//! Changes or removes locked assignments. Only explicit replanning and pruning may do this.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Move, Value, clashes, gone, merged};
use crate::language::design::{Design, Lock, LockedDevice, Network};
use crate::plan::topology::Topology;
use crate::support::base::compact::{IntoSet as _, set_of};

/// Whether `device` is at or below `path`. A path without indexes, such as `train.h100`, matches
/// all array elements.
pub fn is_below(device: &str, path: &str) -> bool {
    let mut parts = device.split('.');
    path.split('.').all(|wanted| {
        let rest = parts.next().and_then(|part| part.strip_prefix(wanted));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('['))
    })
}

/// Applies `moves` to a lock, and adds the plan's new assignments if they cause no conflict.
pub fn moved(lock: &Lock, moves: &[Move], plan: &Lock) -> Lock {
    let mut kept = lock.clone();
    for change in moves {
        if let Some(device) = kept.things.get_mut(&change.path) {
            forget(Arc::make_mut(device), &change.value);
        }
    }

    // Drop the switches that a recabled fabric no longer needs.
    let fabrics: Vec<&str> = recabled_fabrics(moves);
    let is_cabled = |path: &str| fabrics.iter().any(|fabric| is_below(path, fabric));
    kept.things.retain(|path, device| {
        plan.get(path).is_some() || !(device.is_switch() && is_cabled(path))
    });

    let mut all = merged(&kept, plan);
    forget_lengths(&mut all, moves);

    // On a conflict, evict new or removed devices. The next build adds new devices again.
    let is_evictable = |path: &String| kept.get(path).is_none() || plan.get(path).is_none();
    loop {
        let evicted = paths_to_evict(&all, is_evictable);
        if evicted.is_empty() {
            return all;
        }
        for path in &evicted {
            all.things.remove(path);
        }
    }
}

/// Copies a plan without its additions to the fabrics and networks in `unsettled`, which depend on
/// moves that nobody has accepted.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn without_provisional(lock: &Lock, plan: &Lock, unsettled: &BTreeSet<&str>) -> Lock {
    let (fabrics, nothing) = (plan.fabrics(), LockedDevice::default());
    let is_unsettled =
        |switch: &str| fabrics.get(switch).is_some_and(|fabric| unsettled.contains(fabric));

    let mut settled = plan.clone();
    settled.things.retain(|path, device| {
        lock.get(path).is_some() || !device.name.as_deref().is_some_and(is_unsettled)
    });

    for (path, device) in &mut settled.things {
        let device = Arc::make_mut(device);
        let locked = lock.get(path).map_or(&nothing, |locked| locked);
        device
            .cables
            .retain(|port, to| locked.cables.contains_key(port) || !is_unsettled(&to.device));
        device.bonds.retain(|fabric, _| !unsettled.contains(&**fabric));
        device.addresses.retain(|key, _| !unsettled.contains(LockedDevice::network(key)));
    }
    settled
}

/// Clears the cable lengths of relocated devices, so that the next build recalculates them.
fn forget_lengths(lock: &mut Lock, moves: &[Move]) {
    let placed = moves.iter().filter(|change| change.value == Value::Place);
    let names: BTreeSet<String> =
        placed.filter_map(|change| lock.get(&change.path)?.name.clone()).into_set();
    if names.is_empty() {
        return;
    }

    for device in lock.things.values_mut().map(Arc::make_mut) {
        let is_placed = device.name.as_ref().is_some_and(|name| names.contains(name));
        for (_, to) in &mut device.cables {
            if is_placed || names.contains(&*to.device) {
                to.made = None;
            }
        }
    }
}

/// The fabrics in which cables move.
fn recabled_fabrics(moves: &[Move]) -> Vec<&str> {
    let cables = moves.iter().filter(|change| matches!(change.value, Value::Cable(_)));
    let mut fabrics: Vec<&str> = cables.filter_map(|change| change.on.as_deref()).collect();
    fabrics.sort_unstable();
    fabrics.dedup();
    fabrics
}

/// Picks one evictable device from each conflict, if there is one.
fn paths_to_evict(lock: &Lock, can_evict: impl Fn(&String) -> bool) -> Vec<String> {
    clashes(lock).into_iter().filter_map(|clash| clash.paths.into_iter().find(&can_evict)).collect()
}

fn forget(device: &mut LockedDevice, value: &Value) {
    match value {
        Value::Name => device.name = None,
        Value::Place => (device.rack, device.unit) = (None, None),
        Value::Address(key) => _ = device.addresses.remove(key),
        Value::Cable(port) | Value::Pair(port) => _ = device.cables.remove(&**port),
        Value::Loopback => device.loopback = None,
        Value::System => device.system = None,
    }
}

/// Copies a lock without the racks, hosts, switches, fabrics and networks that match `is_named`.
pub fn without(lock: &Lock, is_named: impl Fn(&str) -> bool) -> Lock {
    let fabrics = lock.fabrics();
    let rest = lock.things.iter().filter(|(path, _)| !is_named(path)).map(|(path, device)| {
        let mut device = LockedDevice::clone(device);
        device.addresses.retain(|key, _| !is_named(LockedDevice::network(key)));
        device
            .cables
            .retain(|_, to| !fabrics.get(&*to.device).is_some_and(|fabric| is_named(fabric)));
        device.bonds.retain(|fabric, _| !is_named(fabric));
        (path.clone(), device)
    });
    lock.with(rest)
}

/// Copies the design's lock without the devices that were removed from the design.
pub fn without_gone(design: &Design, topology: &Topology) -> Lock {
    let mut lock = Lock::clone(&design.lock);
    gone(design, topology).into_iter().for_each(|path| _ = lock.things.remove(path));
    lock
}

/// Copies a lock without the addresses on networks that were removed from the design.
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI writes locks"))]
pub(crate) fn without_gone_networks(design: &Design, lock: &Lock) -> Lock {
    let declared = set_of(design.networks.iter().map(Network::written_name));
    lock.with(lock.things.iter().map(|(path, device)| {
        let mut device = LockedDevice::clone(device);
        device.addresses.retain(|key, _| declared.contains(LockedDevice::network(key)));
        (path.clone(), device)
    }))
}

/// Copies a lock without the addresses, cables, rails, flavors and jobs that are not in the plan.
pub fn pruned(lock: &Lock, plan: &Lock) -> Lock {
    let rest = lock.with(lock.things.iter().filter_map(|(path, device)| {
        let (mut device, planned) = (LockedDevice::clone(device), plan.get(path)?);
        device.addresses.retain(|key, _| planned.addresses.contains_key(key));
        device.cables.retain(|port, _| planned.cables.contains_key(port));
        device.bonds.retain(|fabric, _| planned.bonds.contains_key(fabric));
        Some((path.clone(), LockedDevice { height: planned.height, ..device }))
    }));
    Lock {
        rails: plan.rails.clone(),
        flavors: plan.flavors.clone(),
        jobs: plan.jobs.clone(),
        ..rest
    }
}
