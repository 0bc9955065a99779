//! Creates the switches and links of each fabric plane. Hosts use the lowest-numbered ports and
//! trunks use the highest.

use crate::plan::topology::fabric::SwitchId;
use crate::support::base::compact::Order as _;
use std::sync::Arc;

use rustc_hash::FxHashSet;

use super::super::ports::{self, Fit, Mbps, Ports, Runs, Slot, slot_of};
use super::attach::{Attached, AttachedPorts};
use super::locked::{self, Trunks, Uppers};
use super::locked_ports::LockedPorts;
use super::part::Part;
use super::size::{Cores, Pod, Sizes};
use super::{
    CableCounts, End, FabricPlan, Fault, LinkPlan, Medium, Switch, Tier, fit, groups, splitters,
};
use crate::language::design::{
    Design, Fabric, FabricId, Lock, LockedDevice, NO_LOCK, PortRef, SwitchModel,
};
use crate::support::base::Table;

/// Wires all planes. Returns whether a locked link to an upper tier has moved.
pub fn planes(
    design: &Design,
    locked_ports: &LockedPorts,
    (id, fabric): (FabricId, &Fabric),
    (plan, part): (&mut FabricPlan, &mut Part),
    attached: &AttachedPorts,
    sizes: &Sizes,
) -> Result<bool, Fault> {
    let lock = if attached.stand.is_some() { &design.lock } else { &NO_LOCK };
    let locked_names = locked::names_of(lock, fabric.at.path());
    let mut wirer = Wirer {
        design,
        fabric,
        id,
        switches: &mut part.switches,
        links: &mut part.links,
        plan,
        sizes,
        plane: 0,
        lock,
        locked_names,
        locked_ports,
        has_moved: false,
    };
    for plane in 0..fabric.planes {
        wirer.plane = plane;
        wirer.wire(attached)?;
    }
    Ok(wirer.has_moved)
}

struct Wirer<'a> {
    design: &'a Design,
    fabric: &'a Fabric,
    id: FabricId,
    switches: &'a mut Table<Switch>,
    links: &'a mut Vec<LinkPlan>,
    plan: &'a mut FabricPlan,
    sizes: &'a Sizes,
    /// The plane that is being wired.
    plane: i64,
    /// The lock file. Empty if the fabric is planned from scratch.
    lock: &'a Lock,
    /// The names of the fabric's locked switches.
    locked_names: FxHashSet<&'a str>,
    locked_ports: &'a LockedPorts<'a>,
    has_moved: bool,
}

impl<'a> Wirer<'a> {
    fn wire(&mut self, attached: &AttachedPorts) -> Result<(), Fault> {
        let leaves = self.add_switches(Tier::Leaf)?;
        self.take_assigned_ports(leaves, attached)?;
        let mut ups = self.reserve(leaves)?;
        self.attach(leaves, attached)?;
        self.attach_manager(leaves)?;
        self.join_pairs(leaves, &mut ups);
        if self.sizes.pods.is_empty() {
            return Ok(());
        }
        self.wire_spines(leaves, ups)
    }

    /// Adds spines and connects them to the leaves, and to cores or other groups.
    fn wire_spines(&mut self, leaves: SwitchId, ups: Vec<Vec<Slot>>) -> Result<(), Fault> {
        let spines = self.add_switches(Tier::Spine)?;
        let ups = self.join(leaves, ups, spines)?;
        match self.sizes.cores {
            Some(cores) => self.cores(spines, &ups, cores)?,
            None if self.sizes.between_groups > 0 => self.groups(spines, &ups)?,
            None => {}
        }
        Ok(())
    }

    fn model(&self, tier: Tier) -> Result<&'a Arc<SwitchModel>, Fault> {
        tier.model(self.fabric).ok_or(Fault::NoModel(tier))
    }

    /// Returns the port mode that a tier uses for inter-switch links.
    fn trunk_fit(&self, tier: Tier) -> Result<Fit, Fault> {
        fit(self.model(tier)?, self.sizes.trunk)
    }

    /// Adds the switches of a tier and returns the first ID.
    fn add_switches(&mut self, tier: Tier) -> Result<SwitchId, Fault> {
        let first = self.switches.next();
        for (index, number) in self.numbers(tier, self.sizes.count(tier)).into_iter().enumerate() {
            let model =
                if tier == Tier::Leaf { self.leaf_model(index)? } else { self.model(tier)? };
            let switch = self.switch(tier, model, number);
            self.switches.push(switch);
            self.plan.add_switches(tier, model, 1);
        }
        Ok(first)
    }

    /// The model of a leaf, given its position in the plane.
    fn leaf_model(&self, leaf: usize) -> Result<&'a Arc<SwitchModel>, Fault> {
        let model = self.fabric.leaf_of_unit(leaf / self.sizes.leaves_per_unit);
        model.ok_or(Fault::NoModel(Tier::Leaf))
    }

    /// Numbers the switches of a tier in this plane, preserving locked numbers.
    fn numbers(&self, tier: Tier, count: i64) -> Vec<i64> {
        let mut locked = match tier {
            Tier::Spine if self.lock.exists => self.locked_spines(),
            _ => self.tier(tier, self.plane).into_iter().map(|(n, _)| Some(n)).collect(),
        };
        locked.resize(count.max(0) as usize, None);
        let mut free = self.first_free(tier)..;
        locked.into_iter().filter_map(|number| number.or_else(|| free.next())).collect()
    }

    /// Returns the locked switches of a tier and plane, with their numbers.
    fn tier(&self, tier: Tier, plane: i64) -> Vec<(i64, &'a Arc<LockedDevice>)> {
        self.lock.tier(self.fabric.at.path(), tier.as_str(), plane)
    }

    /// Returns the next number after all locked and planned switches of a tier.
    fn first_free(&self, tier: Tier) -> i64 {
        let locked = (0..self.fabric.planes).flat_map(|plane| self.tier(tier, plane));
        let planned = self.switches.iter().filter(|switch| switch.tier == tier);
        planned.map(|switch| switch.number).chain(locked.map(|(n, _)| n)).max().map_or(0, |n| n + 1)
    }

    /// For each spine in pod order, returns the number of a locked spine of that pod, if any.
    fn locked_spines(&self) -> Vec<Option<i64>> {
        let leaves = self.tier(Tier::Leaf, self.plane);
        let mut left = self.tier(Tier::Spine, self.plane);

        let mut numbers = Vec::new();
        for pod in &self.sizes.pods {
            let pod_leaves = pod.leaves.iter().filter_map(|leaf| leaves.get(*leaf as usize));
            let cables = pod_leaves.flat_map(|(_, leaf)| leaf.cables.values());
            let above: FxHashSet<Option<&str>> = cables.map(|plug| Some(&*plug.device)).collect();
            let mut pod_spines =
                left.extract_if(.., |(_, spine)| above.contains(&spine.name.as_deref()));
            numbers.extend((0..pod.spines).map(|_| pod_spines.next().map(|(number, _)| number)));
        }

        let mut left = left.into_iter().map(|(number, _)| number);
        numbers.into_iter().map(|number| number.or_else(|| left.next())).collect()
    }

    fn switch(&self, tier: Tier, model: &Arc<SwitchModel>, number: i64) -> Switch {
        let path = format!("{}.{}[{number}]", self.fabric.at.path(), tier.as_str());
        let locked = self.design.lock.get(&path);
        let name = locked.and_then(|locked| locked.name.clone());
        let name =
            name.unwrap_or_else(|| format!("{}-{}-{number}", self.fabric.name, tier.as_str()));
        let mut ports = Ports::new(model);
        if self.locked_names.contains(&*name) {
            self.locked_ports.of(&name).iter().for_each(|port| ports.keep(model, port));
        }
        Switch {
            name,
            pair: 0,
            path,
            number,
            fabric: self.id,
            tier,
            plane: self.plane,
            model: model.clone(),
            rack: None,
            unit: None,
            ports,
        }
    }

    /// Allocates the leaf ports that sizing assigned in a locked fabric.
    fn take_assigned_ports(
        &mut self,
        first: SwitchId,
        attached: &AttachedPorts,
    ) -> Result<(), Fault> {
        let mut fits = FitCache::default();
        for (place, rate) in &self.sizes.vacated {
            let fit = fits.get(self.leaf_model(place.leaf as usize)?, *rate)?;
            self.ports(first.plus(place.leaf as usize)).release(place.slot, fit);
        }

        for (leaf_port, port) in self.sizes.places.iter().zip(&attached.ports) {
            let fit = fits.get(self.leaf_model(leaf_port.leaf as usize)?, port.rate)?;
            self.ports(first.plus(leaf_port.leaf as usize)).take(leaf_port.slot, fit);
        }
        Ok(())
    }

    fn ports(&mut self, switch: SwitchId) -> &mut Ports {
        &mut self.switches[switch].ports
    }

    fn link(&mut self, a: End, b: End, rate: Mbps) {
        self.links.push(link(self.id, self.plane, a, b, rate));
    }

    /// Reserves the last ports of each leaf for uplinks and returns the trunk ports.
    fn reserve(&mut self, first: SwitchId) -> Result<Vec<Vec<Slot>>, Fault> {
        let sizes = self.sizes;
        let mut out = Vec::with_capacity(sizes.leaves.len());
        for i in 0..sizes.leaves.len() {
            let leaf = first.plus(i);
            let trunk = fit(self.leaf_model(i)?, sizes.trunk)?;
            let shortage = || no_trunk_ports(trunk, sizes);

            // The links to the site take the very last ports, which are not part of the result.
            self.ports(leaf).take_last(trunk, sizes.site).ok_or_else(shortage)?;
            let uplinks = self.take_uplinks(leaf, trunk, trunks(sizes, i)).ok_or_else(shortage)?;
            out.push(uplinks);
        }
        Ok(out)
    }

    /// Allocates `count` trunk ports. Uses locked ports first, then the highest free ports.
    fn take_uplinks(&mut self, switch: SwitchId, fit: Fit, count: i64) -> Option<Vec<Slot>> {
        let mut slots = self.locked_uplinks(switch, fit);
        let spare = slots.split_off(slots.len().min(count.max(0) as usize));
        spare.into_iter().for_each(|slot| self.ports(switch).release(slot, fit));
        slots.retain(|slot| self.ports(switch).take_above(*slot, fit));
        self.fill_cages(switch, fit, count as usize, &mut slots);
        let more = self.ports(switch).take_last(fit, count - slots.len() as i64)?;
        slots.extend(more);
        slots.sort_unstable();
        Some(slots)
    }

    /// Extends `slots` up to `count` ports with free ports from the same cages.
    fn fill_cages(&mut self, switch: SwitchId, fit: Fit, count: usize, slots: &mut Vec<Slot>) {
        for Slot { cage, .. } in slots.clone() {
            while slots.len() < count
                && let Some(slot) = self.ports(switch).take_in(cage, fit)
            {
                slots.push(slot);
            }
        }
    }

    /// Returns the locked trunk ports of a switch in ascending order.
    fn locked_uplinks(&self, switch: SwitchId, fit: Fit) -> Vec<Slot> {
        let switch = &self.switches[switch];
        let Some(locked) = self.lock.get(&switch.path) else { return Vec::new() };
        let outgoing =
            locked.cables.iter().filter(|(_, plug)| self.locked_names.contains(&*plug.device));

        // The lock file records a link within a tier only at its lower end.
        let sizes = self.sizes;
        let was_pair = self.locked_names.len() as i64 == 2 * self.fabric.planes;
        let has_peers =
            was_pair || sizes.leaves.len() == 2 || sizes.inter > 0 || sizes.between_groups > 0;
        let tier = if has_peers { self.tier(switch.tier, self.plane) } else { Vec::new() };
        let incoming = tier.iter().flat_map(|(_, other)| other.cables.values());
        let incoming = incoming.filter(|plug| plug.device == switch.name).map(|plug| &plug.port);

        let ports = outgoing.map(|(port, _)| port).chain(incoming);
        let slots = ports.filter_map(|port| slot_of(&switch.model, fit, port));
        let mut slots: Vec<Slot> = slots.collect();
        slots.sort_unstable();
        slots
    }

    fn attach(&mut self, first: SwitchId, attached: &AttachedPorts) -> Result<(), Fault> {
        let mut fits = FitCache::default();
        for (i, list) in self.sizes.leaves.iter().enumerate() {
            let start = self.links.len();
            for port in list {
                let Attached { end, rate, .. } = attached.ports[*port as usize];
                let end = end.on_plane(self.fabric, self.plane as u8);
                let (leaf, fit) = (first.plus(i), fits.get(self.leaf_model(i)?, rate)?);
                match self.sizes.places.get(*port as usize) {
                    Some(leaf_port) => {
                        self.link(end, End::Switch(leaf, leaf_port.slot), fit.mode.rate)
                    }
                    None => self.attach_to(leaf, fit, end)?,
                }
            }

            let leaf = &mut self.switches[first.plus(i)];
            let is_split =
                leaf.ports.cages.iter().any(|cage| cage.mode.is_some_and(|mode| mode.split));
            if is_split {
                let is_new = |link: &usize| {
                    attached
                        .stand
                        .as_ref()
                        .is_none_or(|locked| locked.places[list[*link] as usize].is_none())
                };
                let new = Vec::from_iter((0..list.len()).filter(is_new));
                splitters::gather(self.design, self.fabric, leaf, &mut self.links[start..], new);
            }
        }
        self.count_ports(attached);
        Ok(())
    }

    fn attach_to(&mut self, leaf: SwitchId, fit: Fit, end: End) -> Result<(), Fault> {
        let slot = self.ports(leaf).take_low(fit).ok_or_else(|| no_host_ports(fit))?;
        self.link(end, End::Switch(leaf, slot), fit.mode.rate);
        Ok(())
    }

    /// Connects the fabric manager to spare leaf ports, preferring units that are not full.
    fn attach_manager(&mut self, first: SwitchId) -> Result<(), Fault> {
        if self.plane > 0 || self.fabric.manager.is_empty() {
            return Ok(());
        }
        let order = self.leaves_by_capacity();
        for (i, port) in self.fabric.manager.iter().enumerate() {
            self.attach_manager_port(*port, first.plus(order[i % order.len()]))?;
        }
        Ok(())
    }

    fn attach_manager_port(&mut self, port: PortRef, leaf: SwitchId) -> Result<(), Fault> {
        let Some(nic_port) = self.design.nic_port(port) else { return Ok(()) };
        let model = &self.switches[leaf].model;
        let rate = ports::mbps(nic_port.rate).min(ports::native_rate(model).unwrap_or(Mbps::MAX));
        let fit = fit(model, rate)?;
        match self.take_locked_port(End::Host(port), fit) {
            Some((leaf, slot)) => self.link(End::Host(port), End::Switch(leaf, slot), rate),
            None => self.attach_to(leaf, fit, End::Host(port))?,
        }
        count(&mut self.plan.cables, "host", "leaf", (rate, 1));
        Ok(())
    }

    /// Allocates the switch port that the lock file records for `end` in this fabric.
    fn take_locked_port(&mut self, end: End, fit: Fit) -> Option<(SwitchId, Slot)> {
        let plane = locked::named_plane(self.fabric, self.plane);
        let plug = locked::plug(self.design, self.switches, end, plane)?;
        let (leaf, switch) =
            self.switches.with_ids().find(|(_, switch)| switch.name == plug.device)?;
        let slot = slot_of(&switch.model, fit, &plug.port)?;
        self.ports(leaf).take(slot, fit).then_some((leaf, slot))
    }

    /// Returns the leaf indices, starting with the units that are not full.
    fn leaves_by_capacity(&self) -> Vec<usize> {
        let shared = (self.plan.rails / self.sizes.leaves_per_unit as i64).max(1);
        let shared = if self.fabric.topology.rails() { shared } else { 1 };
        let unit = self.fabric.topology.unit().map_or(i64::MAX, |hosts| hosts * shared);
        let leaves = &self.sizes.leaves;
        let mut order: Vec<usize> = (0..leaves.len()).collect();
        order.order_by_key(|leaf| leaves[*leaf].len() as i64 >= unit);
        order
    }

    /// Connects the two leaves of each pair through their last trunk ports, and removes these
    /// from `ups`.
    fn join_pairs(&mut self, first: SwitchId, ups: &mut [Vec<Slot>]) {
        let links = self.sizes.inter as usize;
        for (index, pair) in ups.as_chunks_mut::<2>().0.iter_mut().enumerate() {
            let [low, high] = [0, 1].map(|side| {
                let (leaf, slots) = (first.plus(2 * index + side), &mut pair[side]);
                let last = slots.split_off(slots.len() - links);
                last.into_iter().map(move |slot| End::Switch(leaf, slot))
            });

            low.zip(high).for_each(|(a, b)| self.link(a, b, self.sizes.trunk));
            self.count_trunks(Tier::Leaf, Tier::Leaf, links);
        }
    }

    /// Connects each pod's leaves to its spines. Returns the spine ports reserved for uplinks.
    fn join(
        &mut self,
        leaves: SwitchId,
        ups: Vec<Vec<Slot>>,
        spines: SwitchId,
    ) -> Result<Vec<Vec<Slot>>, Fault> {
        let trunk = self.trunk_fit(Tier::Spine)?;
        let lower: Vec<SwitchId> = (0..ups.len()).map(|leaf| leaves.plus(leaf)).collect();
        let wanted = self.spines_of_leaves(spines, &ups);
        let upper = self.spread(Tier::Leaf, (&lower, spines), &ups, &wanted)?;
        let mut kept = Vec::new();
        let mut first = spines;
        for pod in &self.sizes.pods {
            let spines = Spines { pod, first, trunk };
            self.reserve_uplinks(&spines, &mut kept)?;
            for leaf in pod.leaves.iter().map(|leaf| *leaf as usize) {
                self.join_leaf(&spines, (lower[leaf], &ups[leaf]), &upper[leaf])?;
            }
            first = first.plus(pod.spines as usize);
        }
        self.count_trunks(Tier::Leaf, Tier::Spine, ups.iter().map(Vec::len).sum());
        Ok(kept)
    }

    /// Returns the spine for each leaf uplink, distributed evenly within the pod.
    fn spines_of_leaves(&self, spines: SwitchId, ups: &[Vec<Slot>]) -> Vec<Vec<SwitchId>> {
        let mut out = vec![Vec::new(); ups.len()];
        let mut first = spines;
        for pod in &self.sizes.pods {
            let per_spine = self.links_per_spine(pod);
            for leaf in pod.leaves.iter().map(|leaf| *leaf as usize) {
                let links = 0..ups[leaf].len() as i64;
                out[leaf] = links.map(|link| first.plus((link / per_spine) as usize)).collect();
            }
            first = first.plus(pod.spines as usize);
        }
        out
    }

    /// Returns the number of links from a leaf to each spine of its pod.
    fn links_per_spine(&self, pod: &Pod) -> i64 {
        (self.sizes.up / pod.spines.max(1)).max(1)
    }

    /// Returns the upper switch of each uplink in a tier, with its port if the link is locked.
    /// Moves as few links as possible and releases the ports of moved links.
    fn spread(
        &mut self,
        tier: Tier,
        (lower, first): (&[SwitchId], SwitchId),
        slots: &[Vec<Slot>],
        wanted: &[Vec<SwitchId>],
    ) -> Result<Vec<Uppers>, Fault> {
        let trunks = self.locked_trunks(lower, tier, first)?;
        let switches = lower.iter().zip(slots).zip(wanted);
        let mut upper: Vec<Uppers> =
            switches.map(|((id, slots), wanted)| trunks.spread(*id, slots, wanted)).collect();
        let fit = self.trunk_fit(tier.above())?;
        for (switch, slot) in trunks.moved(&upper) {
            self.has_moved = true;
            self.ports(switch).release(slot, fit);
        }
        for (switch, locked) in upper.iter_mut().flatten() {
            *locked = locked.filter(|slot| self.ports(*switch).take(*slot, fit));
        }
        Ok(upper)
    }

    /// Reserves the last ports of each spine in a pod for uplinks.
    fn reserve_uplinks(&mut self, spines: &Spines, kept: &mut Vec<Vec<Slot>>) -> Result<(), Fault> {
        for spine in 0..spines.pod.spines {
            let up = spines.pod.spine_up(spine);
            let slots = self.take_uplinks(spines.first.plus(spine as usize), spines.trunk, up);
            kept.push(slots.ok_or_else(|| spines.ports_error(up))?);
        }
        Ok(())
    }

    /// Connects a leaf evenly to all spines of its pod.
    fn join_leaf(
        &mut self,
        spines: &Spines,
        (leaf, ups): (SwitchId, &[Slot]),
        upper: &Uppers,
    ) -> Result<(), Fault> {
        let per_spine = self.links_per_spine(spines.pod);

        for (slot, (spine, locked)) in ups.iter().zip(upper) {
            let other = locked.or_else(|| self.ports(*spine).take_low(spines.trunk));
            let other = other.ok_or_else(|| spines.ports_error(spines.links(per_spine)))?;
            self.link(End::Switch(leaf, *slot), End::Switch(*spine, other), self.sizes.trunk);
        }
        Ok(())
    }

    /// Returns the locked links from `lower` to the tier above, whose first switch is `first`.
    fn locked_trunks(
        &self,
        lower: &[SwitchId],
        tier: Tier,
        first: SwitchId,
    ) -> Result<Trunks, Fault> {
        if !self.lock.exists {
            return Ok(Trunks::default());
        }
        let above = tier.above();
        let upper: Vec<SwitchId> =
            (0..self.sizes.count(above) as usize).map(|n| first.plus(n)).collect();
        let fits = (self.trunk_fit(tier)?, self.trunk_fit(above)?);
        Ok(Trunks::read(self.lock, self.switches, (lower, &upper), fits))
    }

    /// Connects every two Dragonfly+ groups with the same number of links.
    fn groups(&mut self, spines: SwitchId, ups: &[Vec<Slot>]) -> Result<(), Fault> {
        let all: Vec<SwitchId> = (0..ups.len()).map(|spine| spines.plus(spine)).collect();
        let fit = self.trunk_fit(Tier::Spine)?;
        let locked = Trunks::read(self.lock, self.switches, (&all, &all), (fit, fit));
        let links = groups::links(self.sizes, spines, ups, &locked);
        self.count_trunks(Tier::Spine, Tier::Spine, links.len());
        for (low, high) in links {
            self.link(End::Switch(low.0, low.1), End::Switch(high.0, high.1), self.sizes.trunk);
        }
        Ok(())
    }

    /// Adds cores and connects the spines to them.
    fn cores(&mut self, spines: SwitchId, ups: &[Vec<Slot>], cores: Cores) -> Result<(), Fault> {
        let fit = self.trunk_fit(Tier::Core)?;
        let first = self.add_switches(Tier::Core)?;
        let mut above = CoreTier { first, cores, fit, link_count: 0 };
        let lower: Vec<SwitchId> = (0..ups.len()).map(|spine| spines.plus(spine)).collect();
        let wanted = self.cores_of_spines(&above, ups);
        let upper = self.spread(Tier::Spine, (&lower, first), ups, &wanted)?;
        for ((spine, slots), upper) in lower.into_iter().zip(ups).zip(&upper) {
            self.join_spine(&mut above, (spine, slots), upper)?;
        }
        self.count_trunks(Tier::Spine, Tier::Core, above.link_count as usize);
        Ok(())
    }

    /// The core for each link of each spine.
    fn cores_of_spines(&self, above: &CoreTier, ups: &[Vec<Slot>]) -> Vec<Vec<SwitchId>> {
        let mut offset = 0;
        let spines = ups.iter().zip(blocks(&self.sizes.pods, above.cores));
        let targets = spines.map(|(slots, block)| {
            let links = slots.len() as i64;
            let cores = targets(links, block, above.cores, offset);
            offset += links;
            cores.map(|core| above.first.plus(core as usize)).collect()
        });
        targets.collect()
    }

    fn join_spine(
        &mut self,
        above: &mut CoreTier,
        (spine, slots): (SwitchId, &[Slot]),
        upper: &Uppers,
    ) -> Result<(), Fault> {
        for (slot, (core, locked)) in slots.iter().zip(upper) {
            above.link_count += 1;
            let core = match *locked {
                Some(far) => Some(End::Switch(*core, far)),
                None => self.take_core(above, (core.index() - above.first.index()) as i64),
            };
            let core = core.ok_or_else(|| above.ports_error())?;
            self.link(End::Switch(spine, *slot), core, self.sizes.trunk);
        }
        Ok(())
    }

    /// Allocates a port on the target core. If that core is full, tries the next cores in turn.
    fn take_core(&mut self, above: &CoreTier, target: i64) -> Option<End> {
        let count = above.cores.count;
        (0..count).find_map(|step| {
            let core = above.first.plus(((target + step) % count) as usize);
            self.ports(core).take_low(above.fit).map(|slot| End::Switch(core, slot))
        })
    }

    /// Adds links between two tiers to the plan's cable counts.
    fn count_trunks(&mut self, from: Tier, to: Tier, links: usize) {
        if links > 0 {
            count(&mut self.plan.cables, from.as_str(), to.as_str(), (self.sizes.trunk, links));
        }
    }

    fn count_ports(&mut self, attached: &AttachedPorts) {
        for links in Runs::count(attached.ports.iter().map(|port| port.rate)) {
            count(&mut self.plan.cables, "host", "leaf", links);
        }
    }
}

/// Returns the number of links from a leaf to other switches in its plane.
fn trunks(sizes: &Sizes, leaf: usize) -> i64 {
    let has_peer = leaf ^ 1 < sizes.leaves.len();
    sizes.up + if has_peer { sizes.inter } else { 0 }
}

/// The uplinks to the site share no cage with the other trunks.
fn no_trunk_ports(trunk: Fit, sizes: &Sizes) -> Fault {
    let cages = trunk.cages_for(trunks(sizes, 0)) + trunk.cages_for(sizes.site);
    Fault::LeafPorts {
        down: 0,
        up: cages * i64::from(trunk.mode.links),
        radix: trunk.radix(),
        rate: sizes.trunk,
    }
}

fn no_host_ports(fit: Fit) -> Fault {
    let radix = fit.radix();
    Fault::LeafPorts { down: radix + 1, up: 0, radix, rate: fit.mode.rate }
}

/// Caches the last port mode, because consecutive ports usually have the same rate.
#[derive(Default)]
struct FitCache<'a> {
    last: Option<(&'a SwitchModel, Fit)>,
}

impl<'a> FitCache<'a> {
    fn get(&mut self, model: &'a SwitchModel, rate: Mbps) -> Result<Fit, Fault> {
        match self.last {
            Some((known, fit)) if std::ptr::eq(known, model) && fit.mode.rate == rate => Ok(fit),
            _ => Ok(self.last.insert((model, fit(model, rate)?)).1),
        }
    }
}

/// The spines of a pod.
struct Spines<'a> {
    pod: &'a Pod,
    first: SwitchId,
    /// The port mode for spine links.
    trunk: Fit,
}

impl Spines<'_> {
    /// Returns the total links per spine, given `per_leaf` links to each leaf.
    fn links(&self, per_leaf: i64) -> i64 {
        self.pod.leaves.len() as i64 * per_leaf + self.pod.spine_up(0)
    }

    fn ports_error(&self, links: i64) -> Fault {
        Fault::UpperPorts(Tier::Spine, links, self.trunk.radix())
    }
}

/// The state of the core tier during wiring.
struct CoreTier {
    first: SwitchId,
    cores: Cores,
    /// The port mode for core links.
    fit: Fit,
    /// Number of links created so far.
    link_count: i64,
}

impl CoreTier {
    fn ports_error(&self) -> Fault {
        Fault::UpperPorts(Tier::Core, self.link_count, self.cores.count * self.fit.radix())
    }
}

/// Returns the core block of each spine. Each block gets the same share of every pod's spines.
fn blocks(pods: &[Pod], cores: Cores) -> impl Iterator<Item = i64> {
    let blocks = cores.blocks.max(1);
    pods.iter().flat_map(move |pod| (0..pod.spines).map(move |n| n * blocks / pod.spines))
}

/// Returns the core for each uplink of a spine. Spreads the links evenly within `block`. Without
/// blocks, continues round-robin over all cores from `offset`.
fn targets(links: i64, block: i64, cores: Cores, offset: i64) -> impl Iterator<Item = i64> {
    let size = if cores.blocks > 0 { cores.count / cores.blocks } else { cores.count };
    let per_core = (links / size.max(1)).max(1);
    (0..links).map(move |link| {
        if cores.blocks > 0 {
            block * size + link / per_core
        } else {
            (offset + link) % cores.count
        }
    })
}

/// Creates a link. Its cable length, medium and number are set later.
pub fn link(fabric: FabricId, plane: i64, a: End, b: End, rate: Mbps) -> LinkPlan {
    LinkPlan {
        a,
        b,
        rate,
        centimetres: 0,
        cable: 0,
        fabric: fabric.index() as u16,
        plane: plane as u8,
        medium: Medium::default(),
    }
}

/// Adds `links`, given as (rate, count), to the cable counts.
pub fn count(cables: &mut CableCounts, from: &'static str, to: &'static str, links: (Mbps, usize)) {
    let (rate, number) = links;
    *cables.entry((from, to, ports::gbps(rate).into())).or_default() += number as i64;
}
