//! Finds what the recabling between installed switches means for the running hosts.

use crate::compare::reading::List;
use crate::compare::reading::Listing;
use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashSet;

use super::Task;
use super::effect::{Effect, Rank};
use super::stages::is_cabling;
use crate::compare::{Comparison, Side};

/// The fabric, and the device and the port of each end.
type Cable<'a> = [&'a str; 5];

#[derive(Debug, Default)]
pub(crate) struct SwitchLinks {
    /// The ports that have a cable now, and get another one.
    reused: BTreeSet<[String; 2]>,
    /// The fabrics in which a cable between two remaining switches is unplugged.
    fabrics: BTreeSet<String>,
    /// The switch ports of each host whose two leaves lose their direct link.
    bonds: BTreeMap<String, Vec<String>>,
}

fn cables(table: &Listing) -> Vec<Cable<'_>> {
    table.columns(["fabric", "a_device", "a_port", "b_device", "b_port"]).collect()
}

fn ends([_, near, near_port, far, far_port]: Cable<'_>) -> [[&str; 2]; 2] {
    [[near, near_port], [far, far_port]]
}

fn devices([_, near, _, far, _]: Cable<'_>) -> [&str; 2] {
    [near.min(far), near.max(far)]
}

impl SwitchLinks {
    pub fn between(comparison: &Comparison, sides: [&Side; 2]) -> Self {
        let mut links = Self::default();
        if !comparison.changes.iter().any(is_cabling) {
            return links;
        }

        let tables = sides.map(|side| side.list(List::Cables));
        let [old, new] = tables.each_ref().map(|table| cables(table));
        let kept = FxHashSet::from_iter(new.iter().copied().map(ends));
        if old.iter().all(|cable| kept.contains(&ends(*cable))) {
            return links;
        }

        let ports = FxHashSet::from_iter(kept.iter().flatten());
        let remaining = FxHashSet::from_iter(ports.iter().map(|[device, _]| *device));
        let neighbors = FxHashSet::from_iter(new.iter().copied().map(devices));
        let hosts = FxHashSet::from_iter(comparison.before.hosts.iter().map(|host| &*host.name));

        let mut separated = BTreeSet::new();
        for &cable in old.iter().filter(|cable| !kept.contains(&ends(**cable))) {
            for end in ends(cable).into_iter().filter(|end| ports.contains(end)) {
                links.reused.insert(end.map(str::to_owned));
            }

            let pair = devices(cable);
            if pair.iter().all(|device| remaining.contains(device) && !hosts.contains(device)) {
                links.fabrics.insert(format!("fabric {}", cable[0]));
                separated.extend((!neighbors.contains(&pair)).then_some((cable[0], pair)));
            }
        }

        // A host's bond is in one fabric. A switch's management cable is no peer link.
        for (fabric, pair) in separated {
            let of_fabric = Vec::from_iter(old.iter().copied().filter(|cable| cable[0] == fabric));
            links.find_bonds(pair, &of_fabric, &hosts);
        }
        links
    }

    fn find_bonds(&mut self, leaves: [&str; 2], cables: &[Cable], hosts: &FxHashSet<&str>) {
        let mut attached = BTreeMap::<_, Vec<_>>::new();
        for &[_, host, _, leaf, port] in cables {
            if leaves.contains(&leaf) && hosts.contains(host) {
                attached.entry(host).or_default().push([leaf, port]);
            }
        }

        for (host, ports) in attached {
            if leaves.iter().all(|leaf| ports.iter().any(|[device, _]| device == leaf)) {
                let names = ports.iter().map(|port| port.join(" "));
                self.bonds.entry(host.to_owned()).or_default().extend(names);
            }
        }
    }

    /// Whether a port gets its new cable only after the old one is unplugged.
    pub(super) fn is_reused(&self, port: [&str; 2]) -> bool {
        self.reused.contains(&port.map(str::to_owned))
    }

    /// Follows the cables on free ports, and precedes those that move.
    pub(super) fn prepare_moves(&self, task: &mut Task) {
        if !self.fabrics.is_empty() {
            let text = "Traffic between switches has fewer paths while their cables are unplugged";
            task.effects.push(Effect::new(Rank::Risk, text, Vec::from_iter(self.fabrics.clone())));
        }

        let bonds = self.bonds.iter().map(|(host, ports)| format!("{host}: {}", ports.join(", ")));
        task.ask_for(
            "the leaves of these hosts lose their direct link, which MLAG needs. Shut down their \
             ports on one of the leaves, until both have their new configuration:",
            bonds,
        );
        let text = "Traffic may fail while the two leaves of their bonds lose their direct link";
        let hosts = Vec::from_iter(self.bonds.keys().cloned());
        task.effects.extend(Effect::of_hosts(Rank::Risk, text, hosts));
    }

    /// Follows the new configuration of the switches.
    pub(super) fn finish_moves(&self, task: &mut Task) {
        task.ask_for(
            "enable the second port of each host again. If the leaves cannot share a bond without \
             their direct link, for example with EVPN multihoming, leave it down as a spare:",
            self.bonds.keys().cloned(),
        );
    }
}
