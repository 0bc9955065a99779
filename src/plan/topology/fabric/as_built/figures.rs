//! Computes the metrics of an as-built fabric from its actual links, not its declared topology.

use super::super::part::Part;
use super::super::wire::{count, link};
use super::super::{End, FabricPlan, NO_UNIT, SwitchId, Tier};
use super::{Cable, CabledFabric, Socket};
use crate::language::design::{CableRow, ShapeWord};
use crate::plan::topology::ports::{self, Mbps, Runs};
use crate::support::base::Rational;
use crate::support::base::compact::Order as _;
use crate::support::base::sheet::Cell;

/// A switch's host link count and its bandwidth in Mb/s.
#[derive(Clone, Copy, Default)]
pub struct Load {
    pub hosts: i64,
    pub down: u64,
    pub up: u64,
    /// Bandwidth to other switches in the same tier.
    lateral: u64,
}

impl Load {
    /// Adds a host link.
    pub fn add(&mut self, rate: Mbps) {
        (self.hosts, self.down) = (self.hosts + 1, self.down + u64::from(rate));
    }
}

impl CabledFabric<'_> {
    /// Returns the load of each switch. Excludes the fabric manager, which sends no data traffic.
    pub(super) fn loads(&self) -> Vec<Load> {
        let mut loads = vec![Load::default(); self.switches.len()];
        let hosts = self.hosts.iter().filter(|(lane, _)| !self.ends.owner(**lane).is_manager);
        hosts.for_each(|(_, cable)| loads[cable.upper.switch].add(cable.upper.fit.mode.rate));
        for Cable { lower, upper, .. } in &self.trunks {
            let (low, high, rate) = (lower.switch, upper.switch, u64::from(upper.fit.mode.rate));
            if self.switches[low].tier == self.switches[high].tier {
                [low, high].iter().for_each(|end| loads[*end].lateral += rate);
            } else {
                loads[low].up += rate;
                loads[high].down += rate;
            }
        }
        loads
    }

    /// Builds the plan. Switches and links are ordered as in a generated fabric, regardless of the
    /// row order.
    pub(super) fn finish(mut self, part: &mut Part) -> FabricPlan {
        let mut plan = FabricPlan { rails: self.ends.rails as i64, ..FabricPlan::default() };
        self.set_metrics(&mut plan);
        self.set_units(&mut plan);
        let ids = self.ids();
        self.add_links(&ids, &mut plan, part);
        let mut switches: Vec<_> = ids.into_iter().zip(self.switches).collect();
        switches.order_by_key(|(id, _)| *id);
        for (_, switch) in switches {
            plan.add_switches(switch.tier, &switch.model, 1);
            part.switches.push(switch);
        }
        FabricPlan { as_built: self.report, ..plan }
    }

    /// Numbers the switches by plane and tier.
    fn ids(&self) -> Vec<SwitchId> {
        let mut order: Vec<_> = self
            .switches
            .iter()
            .zip(0..)
            .map(|(switch, n)| (switch.plane, switch.tier, switch.number, n))
            .collect();
        order.sort_unstable();
        let mut ids = vec![SwitchId::new(0); order.len()];
        order.into_iter().enumerate().for_each(|(index, (.., n))| ids[n] = SwitchId::new(index));
        ids
    }

    fn add_links(&self, ids: &[SwitchId], plan: &mut FabricPlan, part: &mut Part) {
        let end = |socket: Socket| End::Switch(ids[socket.switch], socket.slot);
        let key =
            |kind: u8, at: Socket| (self.switches[at.switch].plane, kind, ids[at.switch], at.slot);
        let hosts = self.hosts.iter().map(|(lane, cable)| {
            (
                key(self.ends.owner(*lane).is_manager.into(), cable.upper),
                ("host", self.ends.port(*lane).end),
                cable.upper,
                cable.row,
            )
        });
        let tier = |socket: Socket| self.switches[socket.switch].tier.as_str();
        let trunks = self.trunks.iter().map(|trunk| {
            (key(2, trunk.lower), (tier(trunk.lower), end(trunk.lower)), trunk.upper, trunk.row)
        });
        let mut all: Vec<(_, _, Socket, Option<&CableRow>)> = hosts.chain(trunks).collect();
        all.order_by_key(|(key, ..)| *key);
        let kinds =
            all.iter().map(|(_, (from, _), upper, _)| (*from, tier(*upper), upper.fit.mode.rate));
        for ((from, to, rate), links) in Runs::count(kinds) {
            count(&mut plan.cables, from, to, (rate, links));
        }
        part.links.reserve_exact(all.len());
        part.listed.reserve_exact(all.len());
        for ((plane, ..), (_, lower), upper, row) in all {
            part.listed.extend(row.map(|row| (part.links.len(), row.made.clone())));
            part.links.push(link(self.id, plane, lower, end(upper), upper.fit.mode.rate));
        }
    }

    fn set_metrics(&mut self, plan: &mut FabricPlan) {
        let loads = self.loads();
        let [leaves, spines] =
            [Tier::Leaf, Tier::Spine].map(|tier| self.transit_bandwidth(tier, &loads));
        let injection: u64 = loads
            .iter()
            .zip(&self.switches)
            .filter(|(_, switch)| switch.tier == Tier::Leaf)
            .map(|(load, _)| load.down)
            .sum();
        let worst = |transit: &[(usize, u64)]| {
            transit
                .iter()
                .rev()
                .map(|(n, mbps)| (Rational::new(loads[*n].down.into(), (*mbps).into()), *n))
                .max_by_key(|(ratio, _)| *ratio)
        };
        let across = |transit: &[(usize, u64)]| {
            transit
                .iter()
                .map(|(n, mbps)| loads[*n].down.min(*mbps))
                .reduce(|a, b| a + b)
                .unwrap_or(injection)
        };
        plan.injection = ports::bytes(injection);
        plan.bisection =
            Some(ports::bytes(across(&leaves).min(self.bisection_share(across(&spines)))));
        plan.max_hops = 2 + [&leaves, &spines]
            .iter()
            .filter_map(|transit| transit.first())
            .map(|(n, _)| 1 + i64::from(loads[*n].up > 0))
            .sum::<i64>();
        // Leaves connected only through uplinks have no bandwidth between them in this fabric.
        if self.trunks.is_empty() && self.units.len() > 1 && self.fabric.uplink.is_some() {
            (plan.bisection, plan.max_hops) = (Some(ports::bytes(0)), 3);
        }
        // Invalid rows were already reported. Their missing trunks would distort the ratios.
        if !self.report.has_errors() {
            (plan.ratio, plan.taper) =
                (worst(&leaves).map(|(ratio, _)| ratio), worst(&spines).map(|(ratio, _)| ratio));
            self.report.narrowest = worst(&leaves).map(|(_, leaf)| self.first_trunk(leaf));
        }
    }

    /// Returns the switches in `tier` that forward host traffic to other switches, each with its
    /// forwarding bandwidth in Mb/s.
    fn transit_bandwidth(&self, tier: Tier, loads: &[Load]) -> Vec<(usize, u64)> {
        let on_both = self.fabric.is_ethernet()
            && self.units.iter().any(|unit| unit.len() > self.ends.planes.into());
        let is_lateral = match self.fabric.topology.word() {
            ShapeWord::LeafOnly => !on_both,
            shape => shape == ShapeWord::DragonflyPlus && tier == Tier::Spine,
        };
        let all = loads
            .iter()
            .enumerate()
            .map(|(n, load)| (n, if is_lateral { load.lateral } else { load.up }));
        all.filter(|(n, mbps)| *mbps > 0 && self.switches[*n].tier == tier).collect()
    }

    /// Scales `bandwidth` to the share of Dragonfly+ inter-group links that cross the bisection.
    fn bisection_share(&self, bandwidth: u64) -> u64 {
        let crate::language::design::Shape::DragonflyPlus { groups } = self.fabric.topology else {
            return bandwidth;
        };
        let groups = groups.clamp(2, 1000) as u64;
        bandwidth * 2 * (groups / 2) * (groups - groups / 2) / (groups * (groups - 1))
    }

    fn first_trunk(&self, leaf: usize) -> Cell {
        let row = self
            .trunks
            .iter()
            .filter(|trunk| trunk.lower.switch == leaf)
            .find_map(|trunk| trunk.row);
        Cell {
            text: self.switches[leaf].name.clone(),
            at: row.map_or(self.first_rows[leaf], |row| row.at),
        }
    }

    fn set_units(&self, plan: &mut FabricPlan) {
        if !self.fabric.topology.rails() {
            return;
        }
        let units = self.units_of_leaves();
        plan.unit_of_host = self.design.hosts.map(|_| NO_UNIT);
        for lanes in self
            .ends
            .owners
            .iter()
            .filter(|owner| !owner.is_manager)
            .map(|owner| self.ends.lanes(owner))
        {
            if let End::Host(port) = self.ends.port(lanes[0]).end {
                // Unplaced hosts were already reported. An extra unit keeps them from affecting
                // other hosts.
                plan.unit_of_host[port.host] =
                    self.unit_of(&lanes, &units).unwrap_or(self.units.len()) as u32;
            }
        }
    }
}
