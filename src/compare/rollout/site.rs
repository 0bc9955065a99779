//! The changes to the site's router, and to the switches for which the bundle has no files.

use crate::compare::Plan;
use crate::compare::reading::{ADDRESSES, List};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use super::Task;
use super::effect::{Effect, Rank};
use super::platforms::fields;
use crate::compare::{Comparison, Side};
use crate::support::base::bundle_path::Area;
use crate::support::base::compact::{map_of, set_of};

#[derive(Debug, Default)]
pub(crate) struct SiteSteps {
    settings: BTreeSet<String>,
    uplinks: Vec<String>,
    /// The switches that get another model.
    switches: Vec<String>,
    /// The networks that get another VLAN.
    moved: Vec<String>,
    effects: Vec<Effect>,
}

/// The VLAN and the router of each network.
fn networks(side: &Side) -> BTreeMap<String, [String; 2]> {
    let table = side.list(List::Addresses);
    let mut all = BTreeMap::new();
    for [network, vlan, router] in table.columns(["network", "vlan", "gateway"]) {
        if !all.contains_key(network) {
            let cells = [vlan, router].map(|cell| if cell.is_empty() { "none" } else { cell });
            all.insert(network.to_owned(), cells.map(str::to_owned));
        }
    }
    all
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Uplink<'a> {
    description: &'a str,
    fabric: &'a str,
}

/// The number of links to the site, of each kind.
fn uplinks(plan: &Plan) -> BTreeMap<Uplink<'_>, u64> {
    let mut counts = BTreeMap::new();
    for fabric in &plan.fabrics {
        for (description, count) in &fabric.uplinks {
            counts.insert(Uplink { description, fabric: &fabric.name }, *count);
        }
    }
    counts
}

impl SiteSteps {
    pub fn between(comparison: &Comparison, sides: [&Side; 2]) -> Self {
        let changes = &comparison.changes;
        let mut steps = Self::default();
        if changes.iter().any(|change| change.file == ADDRESSES) {
            steps.compare_networks(sides);
        }
        steps.compare_uplinks([&comparison.before, &comparison.after]);

        // The table of ports is large, so the plans are compared first.
        let [old, new] = [&comparison.before, &comparison.after].map(|plan| {
            Vec::from_iter(
                plan.fabrics.iter().flat_map(|fabric| &fabric.tiers).map(|tier| &tier.model),
            )
        });
        if old != new {
            steps.compare_switches(sides);
        }

        let of_hosts = changes.iter().filter(|change| change.path().is_under(Area::Hosts));
        for field in of_hosts.flat_map(fields) {
            if field.path.pointer().ends_with("/mtu")
                && let Some(mtu) = &field.new
            {
                steps.settings.insert(format!("the hosts' ports must carry an MTU of {mtu}"));
            }
        }
        steps
    }

    fn compare_networks(&mut self, sides: [&Side; 2]) {
        let [old, new] = sides.map(networks);
        for (name, [vlan, router]) in new {
            let network = format!("network {name}");
            let Some([old_vlan, old_router]) = old.get(&name) else {
                if old.values().all(|[known, _]| *known != vlan) && vlan != "none" {
                    self.settings.insert(format!("{network}: VLAN {vlan} is new"));
                }
                continue;
            };

            if *old_router != router {
                self.settings.insert(format!("{network}: router {old_router} becomes {router}"));
            }
            if *old_vlan != vlan {
                self.settings.insert(format!("{network}: VLAN {old_vlan} becomes {vlan}"));
                let text = "All traffic of the network, including any storage, fails until its \
                            switches and devices have the new VLAN, unless you bridge both";
                self.moved.push(network.clone());
                self.effects.push(Effect::new(Rank::Outage, text, vec![network]));
            }
        }
    }

    fn compare_switches(&mut self, sides: [&Side; 2]) {
        let texts = sides.map(|side| side.list(List::Ports));
        let [old, new] = texts.each_ref().map(|text| {
            map_of(text.columns(["device", "model"]).map(|[name, model]| (name, model)))
        });

        for (name, model) in new {
            let Some(former) = old.get(name).filter(|former| **former != model) else { continue };
            self.switches.push(format!("{name}: {former} becomes {model}"));
            let text =
                "Replaced, which disconnects every device that has no link to another switch";
            self.effects.push(Effect::new(Rank::Outage, text, vec![name.into()]));
        }
    }

    fn compare_uplinks(&mut self, plans: [&Plan; 2]) {
        if plans.iter().any(|plan| plan.lacks_uplinks) {
            return;
        }

        let [old, new] = plans.map(uplinks);
        let mut fabrics = Vec::new();
        for uplink in set_of(old.keys().chain(new.keys())) {
            let [before, after] = [&old, &new].map(|all| all.get(uplink).copied().unwrap_or(0));
            if before != after {
                self.uplinks.push(format!("{}: {before} becomes {after}", uplink.description));
                fabrics.push(format!("fabric {}", uplink.fabric));
            }
        }

        let text = match new.len().cmp(&old.len()) {
            _ if fabrics.is_empty() => return,
            Ordering::Less => "A fabric loses its link to the site, so all traffic over it ends",
            Ordering::Equal => "The link to the site may be down until both ends are configured",
            Ordering::Greater => return,
        };
        self.effects.push(Effect::new(Rank::Risk, text, fabrics));
    }

    pub(super) fn add_to(&self, task: &mut Task) {
        task.ask_for(
            "replace these switches one at a time: mount the new one, configure it as \
             network/README.md describes, and then move the cables as in cables.csv:",
            self.switches.clone(),
        );
        task.ask_for(
            "keep the old VLAN on the ports and bridge it to the new one until the rollout ends, \
             or else stop everything that uses:",
            self.moved.clone(),
        );
        task.ask_for(
            "add or remove these uplinks, and adapt the LACP bond or the routes at both ends:",
            self.uplinks.clone(),
        );
        task.ask_for(
            "set these on your router, and on any switch for which the bundle has no file:",
            self.settings.clone(),
        );
        task.effects.extend(self.effects.clone());
    }
}
