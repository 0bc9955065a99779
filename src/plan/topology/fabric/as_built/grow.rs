//! Plans links for devices that are not in the cable list. Uses free leaf ports first, then adds
//! leaves that are cabled like the last existing leaves. Listed cables never move.

use std::collections::BTreeSet;

use rustc_hash::FxHashSet;

use super::super::{Tier, locked};
use super::figures::Load;
use super::{Cable, CabledFabric, Lane, Socket};
use crate::language::design::{CableEnd, CableRow, Design, Fabric, LockedDevice};
use crate::plan::topology::ports::Fit;
use crate::support::base::Rational;
use crate::support::base::compact::{IntoSet as _, Order as _, set_of};
use crate::support::base::names::device_key;

/// Returns the locked cables of unlisted devices as cable list rows.
pub fn locked_rows(design: &Design, fabric: &Fabric) -> Vec<CableRow> {
    if !design.lock.exists {
        return Vec::new();
    }
    let switch_names = locked::names_of(&design.lock, fabric.at.path());
    if switch_names.is_empty() {
        return Vec::new();
    }

    let ends = fabric.rows.iter().flat_map(|row| &row.ends);
    let listed: FxHashSet<_> = ends.map(|end| device_key(&end.device)).collect();
    let is_listed = |end: &CableEnd| listed.contains(&*device_key(&end.device));
    let all = design.lock.things.values().flat_map(|locked| rows_of(locked));
    let all =
        all.filter(|row| switch_names.contains(&*row.ends[1].device) && !is_listed(&row.ends[0]));

    // Keep a planned switch only while an unlisted device is connected to it.
    let (mut trunks, mut hosts): (Vec<_>, Vec<_>) =
        all.partition(|row| switch_names.contains(&*row.ends[0].device));
    let planned = format!("{}-{}-", fabric.name, Tier::Leaf.as_str());
    hosts.retain(|row| is_listed(&row.ends[1]) || row.ends[1].device.starts_with(&planned));
    let used: BTreeSet<&String> = hosts.iter().map(|row| &row.ends[1].device).into_set();
    trunks.retain(|row| used.contains(&row.ends[0].device));
    [hosts, trunks].concat()
}

fn rows_of(locked: &LockedDevice) -> impl Iterator<Item = CableRow> {
    let end = |device: &str, port: &str| CableEnd {
        device: device.into(),
        port: port.into(),
        place: None,
    };
    locked.cables.iter().filter_map(move |(port, to)| {
        let ends = [end(locked.name.as_ref()?, port), end(&to.device, &to.port)];
        Some(CableRow { ends, at: locked.at, ..CableRow::default() })
    })
}

impl CabledFabric<'_> {
    /// Plans all uncabled links. Skipped if a row is invalid, because the free ports are unknown.
    pub(super) fn grow(&mut self) {
        if self.report.has_errors()
            || self.units.is_empty()
            || !self.design.lists.cabling.is_empty()
        {
            return;
        }
        self.add_empty_units();
        let mut loads = self.loads();
        for owner in 0..self.ends.owners.len() {
            if self.place(owner, &mut loads).is_none() {
                self.report.homeless = Some(self.ends.owners[owner].name.clone());
                return;
            }
        }
    }

    /// Groups leaves without hosts, in name order, into units with the layout of the first unit.
    fn add_empty_units(&mut self) {
        let (units, first) = (self.units_of_leaves(), self.units[0].clone());
        let is_empty =
            |leaf: &usize| self.switches[*leaf].tier == Tier::Leaf && !units.contains_key(leaf);
        let empty: Vec<usize> = (0..self.switches.len()).filter(is_empty).collect();
        let old = Vec::from_iter(set_of(first.clone()));
        let same_planes = |new: &&[usize]| {
            old.iter().zip(*new).all(|(a, b)| self.switches[*a].plane == self.switches[*b].plane)
        };
        let more: Vec<_> = empty
            .chunks_exact(old.len())
            .filter(same_planes)
            .map(|new| replaced(&first, &old, new))
            .collect();
        self.units.extend(more);
    }

    fn place(&mut self, owner: usize, loads: &mut Vec<Load>) -> Option<()> {
        let all = self.ends.lanes(&self.ends.owners[owner]);
        let uncabled: Vec<Lane> =
            all.iter().copied().filter(|lane| !self.hosts.contains_key(lane)).collect();
        if uncabled.is_empty() {
            return Some(());
        }
        if let Some(unit) = self.unit_of(&all, &self.units_of_leaves()) {
            return self.try_attach(&uncabled, unit, loads);
        }
        (0..self.units.len()).find_map(|unit| self.try_attach(&uncabled, unit, loads)).or_else(
            || {
                self.add_unit()?;
                *loads = self.loads();
                self.try_attach(&uncabled, self.units.len() - 1, loads)
            },
        )
    }

    /// Attaches all `lanes` to a unit's leaves. Changes nothing on failure.
    fn try_attach(&mut self, lanes: &[Lane], unit: usize, loads: &mut [Load]) -> Option<()> {
        let leaves = self.units[unit].clone();
        let before: Vec<_> =
            leaves.iter().map(|leaf| (self.switches[*leaf].ports.clone(), loads[*leaf])).collect();
        let cables: Option<Vec<_>> =
            lanes.iter().map(|lane| Some((*lane, self.cable(*lane, &leaves, loads)?))).collect();
        if cables.is_none() {
            leaves
                .iter()
                .zip(before)
                .for_each(|(leaf, old)| (self.switches[*leaf].ports, loads[*leaf]) = old);
        }
        self.hosts.extend(cables?);
        Some(())
    }

    /// Allocates a port on the leaf of the link's rail. A standalone link can use any leaf.
    fn cable<'a>(
        &mut self,
        lane: Lane,
        leaves: &[usize],
        loads: &mut [Load],
    ) -> Option<Cable<'a, ()>> {
        let (owner, rate) = (self.ends.owner(lane), self.ends.port(lane).rate);
        let is_alone = owner.is_manager || owner.ports.len() == 1 && !self.fabric.topology.rails();
        let in_plane =
            leaves.iter().filter(|leaf| self.switches[**leaf].plane == i64::from(lane.plane));
        let switch = if is_alone {
            *in_plane.min_by_key(|leaf| loads[**leaf].down)?
        } else {
            leaves[self.ends.rail(lane) % leaves.len()]
        };
        loads[switch].add(rate);
        if !owner.is_manager && !self.within_capacity(&loads[switch]) {
            return None;
        }

        let fit = Fit::new(&self.switches[switch].model, rate)?;
        Some(Cable {
            lower: (),
            upper: Socket { switch, slot: self.switches[switch].ports.take_low(fit)?, fit },
            row: None,
        })
    }

    /// Whether a leaf's load is within the unit size and the oversubscription limit.
    fn within_capacity(&self, load: &Load) -> bool {
        let unit = if self.fabric.topology.rails() { self.fabric.topology.unit() } else { None };
        unit.is_none_or(|unit| load.hosts <= unit * self.ends.rails_per_leaf as i64)
            && self.fabric.ratio_limit().is_none_or(|limit| {
                load.up == 0 || Rational::new(load.down.into(), load.up.into()) <= limit
            })
    }

    /// Duplicates a unit whose spines have enough free ports for the new trunks.
    fn add_unit(&mut self) -> Option<()> {
        let unit = self.units.iter().rev().find(|unit| self.can_repeat(unit))?.clone();
        let old = Vec::from_iter(set_of(unit.clone()));
        let new: Vec<usize> = old.iter().map(|leaf| self.add_leaf(*leaf)).collect::<Option<_>>()?;
        for mut trunk in self.trunks_of(&unit) {
            let is_peer = old.contains(&trunk.upper.switch);
            [trunk.lower.switch, trunk.upper.switch] =
                replaced(&[trunk.lower.switch, trunk.upper.switch], &old, &new).try_into().ok()?;
            self.switches[trunk.lower.switch].ports.take_above(trunk.lower.slot, trunk.lower.fit);
            let Socket { switch, slot, fit } = &mut trunk.upper;
            let ports = &mut self.switches[*switch].ports;
            *slot = if is_peer && ports.take_above(*slot, *fit) {
                *slot
            } else {
                ports.take_low(*fit)?
            };
            self.trunks.push(trunk);
        }
        self.units.push(replaced(&unit, &old, &new));
        Some(())
    }

    fn add_leaf(&mut self, template: usize) -> Option<usize> {
        let leaf = self.add_switch(Tier::Leaf, None, self.first_rows[template]).ok()?;
        self.switches[leaf].plane = self.switches[template].plane;
        Some(leaf)
    }

    fn can_repeat(&self, unit: &[usize]) -> bool {
        let mut ports: Vec<_> = self.switches.iter().map(|switch| switch.ports.clone()).collect();
        let mut up = self
            .trunks_of(unit)
            .into_iter()
            .map(|trunk| trunk.upper)
            .filter(|to| !unit.contains(&to.switch))
            .peekable();
        let leaves = self.switches.iter().filter(|switch| switch.tier == Tier::Leaf).count()
            + set_of(unit).len();
        (up.peek().is_some() || self.fabric.uplink.is_some())
            && self.fabric.topology.leaves().is_none_or(|declared| leaves as i64 <= declared)
            && up.all(|to| ports[to.switch].take_low(to.fit).is_some())
    }

    /// Returns copies of the trunks of `leaves` in port order, without their source rows.
    fn trunks_of<'a>(&self, leaves: &[usize]) -> Vec<Cable<'a, Socket>> {
        let trunks = self.trunks.iter().filter(|trunk| leaves.contains(&trunk.lower.switch));
        let mut trunks: Vec<_> = trunks
            .map(|trunk| Cable { lower: trunk.lower, upper: trunk.upper, row: None })
            .collect();
        trunks.order_by_key(|trunk| (trunk.lower.switch, trunk.lower.slot));
        trunks
    }
}

/// Replaces each switch found in `old` with the corresponding switch in `new`.
fn replaced(switches: &[usize], old: &[usize], new: &[usize]) -> Vec<usize> {
    switches
        .iter()
        .map(|switch| old.iter().position(|old| old == switch).map_or(*switch, |n| new[n]))
        .collect()
}
