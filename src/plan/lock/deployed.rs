//! Reads the previous bundle as a lock, and compares it with the lock of a new plan.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::{Move, Value, moves, planned};
use crate::language::design::locked_rails::{LockedNetwork, LockedRails};
use crate::language::design::{Design, Lock};
use crate::plan::topology::Topology;
use crate::support::base::Sources;

/// What a plan changes about the cluster that a bundle describes.
pub(crate) struct Differences {
    /// The changed assignments. Those that the lock file has were changed on purpose, and are left
    /// out.
    pub moves: Vec<Move>,
    /// The same for the rails, such as "the address blocks of network `rail[0]`".
    pub rails: Vec<String>,
    /// All changes of node addresses, such as "head from 10.0.0.2 to 10.0.0.3".
    pub renumbered: Vec<String>,
}

impl Differences {
    pub fn between(
        bundle: &dyn Sources,
        design: &Design,
        topology: &Topology,
    ) -> Result<Self, String> {
        let (deployed, nodes) = super::bundle::read(design, bundle)?;
        let (lock, plan) = (&*design.lock, planned(design, topology));

        let mut moves = moves(&deployed, plan);
        moves.retain(|change| !is_in_lock(change, lock));

        Ok(Self {
            moves,
            rails: changed_rails(&deployed.rails, &plan.rails, design),
            renumbered: renumbered(&deployed, &nodes, design, topology),
        })
    }
}

fn is_in_lock(change: &Move, lock: &Lock) -> bool {
    lock.get(&change.path).is_some_and(|device| match &change.value {
        Value::Address(key) => device.addresses.contains_key(key),
        Value::Cable(port) => change.is_trunk() || device.cables.contains_key(&**port),
        _ => true,
    })
}

fn changed_rails(deployed: &LockedRails, plan: &LockedRails, design: &Design) -> Vec<String> {
    let locked = &design.lock.rails;
    let mut changes = Vec::new();

    for (path, old) in
        deployed.networks.iter().filter(|(path, _)| !locked.networks.contains_key(*path))
    {
        let Some(new) = plan.networks.get(path) else { continue };
        if differ(&old.block, &new.block) {
            changes.push(format!("the address blocks of network `{path}`"));
        } else if differ(&old.address_pool, &new.address_pool) || renames_attachments(old, new) {
            changes.push(format!("the object names of network `{path}`"));
        }
    }

    for (name, old) in deployed.pools.iter().filter(|(name, _)| !locked.pools.contains_key(*name)) {
        let Some(new) = plan.pools.get(name) else { continue };

        // The policies of a pool's original server model have the shortest names.
        let mut hosts =
            design.pools.iter().filter(|pool| pool.name == *name).flat_map(|pool| &pool.hosts);
        let has_original =
            hosts.any(|id| Some(&design.hosts[*id].system.name) == old.system.as_ref());
        if differ(&old.prefixed, &new.prefixed) || has_original && differ(&old.system, &new.system)
        {
            changes.push(format!("the policy names of pool `{name}`"));
        }
    }
    changes
}

/// Whether both values are known, and not equal.
fn differ<T: PartialEq>(old: &Option<T>, new: &Option<T>) -> bool {
    old.is_some() && new.is_some() && old != new
}

/// A secondary network that is only added or only removed renames nothing.
fn renames_attachments(old: &LockedNetwork, new: &LockedNetwork) -> bool {
    let has_more = |network: &LockedNetwork, other: &LockedNetwork| {
        network
            .attachments
            .values()
            .any(|name| other.attachments.values().all(|known| known != name))
    };
    has_more(old, new) && has_more(new, old)
}

fn renumbered(
    deployed: &Lock,
    nodes: &BTreeMap<String, IpAddr>,
    design: &Design,
    topology: &Topology,
) -> Vec<String> {
    let network = design.node_network().map(|id| design.networks[id].written_name());

    let mut changes = Vec::new();
    for (id, host) in design.hosts.with_ids() {
        let in_table = || deployed.get(host.path())?.addresses.get(network?);
        if let (Some(from), Some(to)) =
            (nodes.get(&host.name).or_else(in_table), topology.node_address(design, id))
            && *from != to
        {
            changes.push(format!("{} from {from} to {to}", host.name));
        }
    }
    changes
}
