//! Places equipment in racks and computes each rack's power, heat and weight.
//!
//! Hosts fill racks from the bottom and switches from the top. `siting` chooses the rack
//! of each planned switch, unless `placement` states it.

pub(crate) mod nvl72;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod room;
mod siting;

use crate::plan::topology::fabric::SwitchId;
use std::collections::BTreeMap;
use std::ops::Range;

use num_traits::Zero as _;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{Tier, Topology};
use crate::language::design::{
    Design, Fabric, FabricId, Host, HostId, Lock, Rack, RackId, RackSwitch, SwitchModel,
};
use crate::support::base::quantity::{decimal, to_f64};
use crate::support::base::{Quantity, Rational, Span, Table};

/// A rack placement error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RackFault {
    /// A rack is too small for its hosts: (rack, required units, rack height).
    Full(RackId, i64, i64),
    /// Locked equipment leaves too few contiguous units for a host: (rack, host).
    NoUnits(RackId, HostId),
    /// Two hosts overlap: (rack, host, other host).
    Overlap(RackId, HostId, HostId),
    /// A switch does not fit in any of its racks: (fabric, switch, span of the `racks` field).
    NoPlace(FabricId, String, Span),
    /// A device does not fit at its declared position: (rack, unit, device, span of the position).
    Taken(RackId, i64, String, Span),
}

/// Returns the host's zone, or else the zone of its rack.
pub fn zone_of<'a>(design: &'a Design, host: &'a Host) -> Option<&'a String> {
    host.zone.as_ref().or_else(|| design.racks[host.rack?].zone.as_ref())
}

pub(crate) fn max_psus_per_feed(psu: &crate::language::design::Psu, rack: &Rack) -> i64 {
    (psu.count + rack.feeds - 1) / rack.feeds
}

/// Counts the power supplies that a host can lose. Uses the data sheet value, limited so that the
/// remaining supplies deliver the host's maximum power.
pub(crate) fn spare_psus(psu: &crate::language::design::Psu, host: &Host) -> Option<i64> {
    let by_power = psu.rating.zip(host.power).map(|(rating, power)| {
        let needed = power.value / rating.value;
        psu.count - i64::try_from(needed.ceil().to_integer()).unwrap_or(psu.count)
    });
    let declared = (psu.redundant > 0).then_some(psu.redundant);
    by_power.into_iter().chain(declared).min().map(|spare| spare.max(0))
}

/// Whether a host loses more power supplies with one feed than it can spare. `None` if its system
/// does not say.
pub(crate) fn feed_stops(host: &Host, rack: &Rack) -> Option<bool> {
    let psu = host.system.psu.as_ref()?;
    let spare = if psu.count == 1 { 0 } else { spare_psus(psu, host)? };
    Some(max_psus_per_feed(psu, rack) > spare)
}

/// The watts that the feeds of a rack supply after one has failed.
pub(crate) fn feed_limit(rack: &Rack) -> Option<f64> {
    Some(rack.supply.as_ref()?.feed_capacity() * (rack.feeds - 1).max(1) as f64)
}

/// The most watts that a rack's budget, cooling and feeds allow.
fn power_limit(rack: &Rack) -> Option<f64> {
    let stated = [rack.power, rack.cooling].into_iter().flatten().map(|it| to_f64(it.value));
    stated.chain(feed_limit(rack)).reduce(f64::min)
}

/// The device that occupies a rack unit.
#[derive(Clone, Copy)]
enum Occupant {
    Host(HostId),
    Switch,
}

/// The occupant of each rack unit, from the bottom up.
type Units = Vec<Option<Occupant>>;

/// Assigns rack positions to all hosts and switches.
pub fn place(design: &Design, topology: &mut Topology) {
    topology.host_units = design.hosts.map(|_| None);
    topology.switch_units = design.rack_switches.map(|_| None);
    let mut racks = Racks::new(&design.racks, topology);
    racks.place_hosts(&design.hosts, design);
    racks.place_switches(design, false);
    racks.check_heights(&design.racks);
    racks.place_tiers(design);
}

/// Rack occupancy during placement.
struct Racks<'a> {
    topology: &'a mut Topology,
    free: Table<Rack, Units>,
    /// Units required per rack, including devices that could not be placed.
    used: Table<Rack, i64>,
    has_lock: bool,
}

impl<'a> Racks<'a> {
    fn new(racks: &Table<Rack>, topology: &'a mut Topology) -> Self {
        Self {
            free: racks.map(|rack| vec![None; rack.height.clamp(0, 100) as usize]),
            used: racks.map(|_| 0),
            has_lock: false,
            topology,
        }
    }

    /// Places all hosts, starting with declared positions and then locked positions. The units of
    /// devices removed from the design stay reserved.
    fn place_hosts(&mut self, hosts: &Table<Host>, design: &Design) {
        self.has_lock = design.lock.exists;
        self.place_nvl72_trays(design);
        for order in [Order::Declared, Order::Locked, Order::Moved, Order::New] {
            if order == Order::Moved {
                self.place_listed(design);
                self.place_switches(design, true);
                self.reserve_locked_units(design);
            }
            for (id, host) in hosts.with_ids() {
                if let Some(rack) = host.rack
                    && self.is_next(id, host, order)
                {
                    self.place_host(id, host, rack);
                }
            }
        }
    }

    /// Whether the host is placed in the `order` pass.
    fn is_next(&self, id: HostId, host: &Host, order: Order) -> bool {
        if self.topology.host_units[id].is_some() {
            return false;
        }

        let locked = host.standing.as_ref().and_then(|locked| Some((locked.unit?, locked.height)));
        let (None, Some((unit, old_height))) = (host.position, locked) else {
            return order == if host.position.is_some() { Order::Declared } else { Order::New };
        };
        let height = host.height.unwrap_or(1).max(1);
        match order {
            Order::Locked => {
                height <= old_height && host.rack.is_some_and(|r| self.is_free(r, unit - 1, height))
            }
            Order::Moved => true,
            Order::Declared | Order::New => false,
        }
    }

    /// Places locked switches and reserves the units of devices removed from the design.
    fn reserve_locked_units(&mut self, design: &Design) {
        if !design.lock.exists {
            return;
        }
        let racks: FxHashMap<&str, RackId> =
            design.racks.with_ids().map(|(id, rack)| (rack.path(), id)).collect();
        let hosts: FxHashSet<&str> = design.hosts.iter().map(Host::path).collect();
        let switches = self.topology.switches.with_ids();
        let switches: FxHashMap<String, SwitchId> =
            switches.map(|(id, switch)| (switch.path.clone(), id)).collect();
        let devices = design.lock.things.iter().filter(|(path, _)| !hosts.contains(&***path));
        for (path, locked) in devices {
            let rack = Lock::rack_of(path, locked).and_then(|rack| racks.get(rack));
            if let (Some(rack), Some(unit)) = (rack, locked.unit) {
                match switches.get(path) {
                    Some(switch) => self.keep_switch(design, *switch, *rack, unit - 1),
                    None => self.reserve_units(*rack, unit - 1, locked.height.max(1)),
                }
            }
        }
    }

    /// Another device can occupy some of the units, if the locked device became shorter.
    fn reserve_units(&mut self, rack: RackId, position: i64, height: i64) {
        let Some(units) = self.units(rack, position, height) else { return };
        for unit in &mut self.free[rack][units] {
            unit.get_or_insert(Occupant::Switch);
        }
    }

    /// Keeps a switch at its locked position unless the design requires other racks or units.
    fn keep_switch(&mut self, design: &Design, id: SwitchId, rack: RackId, position: i64) {
        let switch = &self.topology.switches[id];
        let row = TierPlacer::new(&design.fabrics[switch.fabric], switch.fabric, switch.tier);
        let is_allowed = row.racks.contains(&rack) && row.top.is_none_or(|top| position < top);
        if is_allowed
            && switch.rack.is_none()
            && self.is_free(rack, position, height(&switch.model))
        {
            self.put(id, Slot { rack, position });
        }
    }

    /// Places either the locked or the unlocked switches that are declared in racks.
    fn place_switches(&mut self, design: &Design, is_locked: bool) {
        for (id, switch) in design.rack_switches.with_ids() {
            let unit = design.lock.get(switch.at.path()).and_then(|locked| locked.unit);
            if let Some(rack) = switch.rack
                && unit.is_some() == is_locked
                && self.topology.switch_units[id].is_none()
            {
                self.topology.switch_units[id] = self.place_switch(switch, rack, unit);
            }
        }
    }

    /// Places switches at the positions given in cable lists.
    fn place_listed(&mut self, design: &Design) {
        for id in self.topology.switches.ids() {
            let switch = &self.topology.switches[id];
            let Some((rack, unit)) = switch.rack.zip(switch.unit) else { continue };
            if self.is_free(rack, unit - 1, height(&switch.model)) {
                self.put(id, Slot { rack, position: unit - 1 });
            } else {
                let fabric = &design.fabrics[switch.fabric];
                let row = fabric
                    .rows
                    .iter()
                    .find(|row| row.ends.iter().any(|end| end.device == switch.name));
                self.report_taken(
                    rack,
                    unit,
                    format!("switch `{}`", switch.name),
                    row.map_or(fabric.at.head, |row| row.at),
                );
            }
        }
    }

    /// Returns the range of `height` units from `position`, if it is inside the rack.
    fn units(&self, rack: RackId, position: i64, height: i64) -> Option<Range<usize>> {
        let inside = position >= 0 && position + height <= self.free[rack].len() as i64;
        inside.then(|| range(position, height))
    }

    /// Reports a device that does not fit at its declared position.
    fn report_taken(&mut self, rack: RackId, position: i64, device: String, span: Span) {
        self.topology.rack_faults.push(RackFault::Taken(rack, position, device, span));
    }

    fn place_host(&mut self, id: HostId, host: &Host, rack: RackId) {
        let height = host.height.unwrap_or(1).max(1);
        self.used[rack] += height;
        match self.units_for(host, rack, height) {
            Some(units) => self.put_host(id, rack, units),
            None => self.report_unplaced_host(id, host, rack),
        }
    }

    /// Places a host in `units`, or reports an overlap with another host.
    fn put_host(&mut self, id: HostId, rack: RackId, units: Range<usize>) {
        let lowest = units.start as i64 + 1;
        let occupants = &mut self.free[rack][units];
        if let Some(Occupant::Host(other)) = occupants.iter().flatten().next() {
            self.topology.rack_faults.push(RackFault::Overlap(rack, id, *other));
            return;
        }
        occupants.fill(Some(Occupant::Host(id)));
        self.topology.host_units[id] = Some(lowest);
    }

    fn report_unplaced_host(&mut self, id: HostId, host: &Host, rack: RackId) {
        let fits = self.used[rack] <= self.free[rack].len() as i64;
        let position = if host.sound { host.position } else { None };
        match position {
            Some(position) => {
                let span = host.at.field("position");
                self.report_taken(rack, position, format!("host `{}`", host.name), span);
            }
            None if self.has_lock && fits => {
                self.topology.rack_faults.push(RackFault::NoUnits(rack, id));
            }
            None => {}
        }
    }

    /// Returns the host's declared units, its locked units, or else the lowest free units.
    fn units_for(&self, host: &Host, rack: RackId, height: i64) -> Option<Range<usize>> {
        let declared = host.position.map(|unit| unit - 1);
        let locked = host.standing.as_ref().and_then(|locked| locked.unit);
        let locked = locked.map(|unit| unit - 1).filter(|unit| self.is_free(rack, *unit, height));
        let position = declared.or(locked).or_else(|| lowest_free(&self.free[rack], height));
        self.units(rack, position?, height)
    }

    /// Places a switch. Falls back to the lowest free position if the preferred one is unavailable.
    fn place_switch(
        &mut self,
        switch: &RackSwitch,
        rack: RackId,
        locked: Option<i64>,
    ) -> Option<i64> {
        let height = height(&switch.model);
        self.used[rack] += height;
        let locked = locked.map(|unit| unit - 1).filter(|at| self.is_free(rack, *at, height));
        let preferred = self.declared_position(switch, rack, height).or(locked);
        let position = preferred.or_else(|| lowest_free(&self.free[rack], height))?;
        put_switch(&mut self.free[rack], position, height);
        Some(position + 1)
    }

    /// Returns the switch's declared position, or reports an error if the switch does not fit
    /// there.
    fn declared_position(&mut self, switch: &RackSwitch, rack: RackId, height: i64) -> Option<i64> {
        let unit = switch.position?;
        if self.is_free(rack, unit - 1, height) {
            return Some(unit - 1);
        }
        self.report_taken(
            rack,
            unit,
            format!("switch `{}`", switch.name),
            switch.at.field("position"),
        );
        None
    }

    /// Whether `height` units from `position` exist and are empty.
    fn is_free(&self, rack: RackId, position: i64, height: i64) -> bool {
        self.units(rack, position, height).is_some() && fits(&self.free[rack], position, height)
    }

    fn check_heights(&mut self, racks: &Table<Rack>) {
        for (rack, units) in self.used.with_ids() {
            let height = racks[rack].height;
            if *units > height {
                self.topology.rack_faults.push(RackFault::Full(rack, *units, height));
            }
        }
    }

    /// Places the switches of fabrics that the lock file does not place.
    fn place_tiers(&mut self, design: &Design) {
        let order = placement_order(self.topology);
        let mut tiers = Vec::new();
        for switches in order.chunk_by(|a, b| (a.0, a.1) == (b.0, b.1)) {
            let (fabric, tier, ..) = switches[0];
            let mut row = TierPlacer::new(&design.fabrics[fabric], fabric, tier);
            if row.racks.is_empty() {
                continue;
            }

            let placed = switches.iter().filter_map(|(.., id)| self.topology.switches[*id].rack);
            row.started.extend(placed);
            if row.in_order {
                row.place_in_order(self, switches);
            } else {
                tiers.push((row, switches));
            }
        }

        for siting::Site { tier, switch, slot } in siting::choose(design, self, &tiers) {
            let (row, _) = &mut tiers[tier];
            row.settle(self, switch, row.racks[0], slot);
        }
    }

    /// Records the rack position of a fabric switch.
    fn put(&mut self, id: SwitchId, Slot { rack, position }: Slot) {
        let switch = &mut self.topology.switches[id];
        put_switch(&mut self.free[rack], position, height(&switch.model));
        (switch.rack, switch.unit) = (Some(rack), Some(position + 1));
    }
}

/// The host placement passes, in order.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    /// Hosts with a position in the design.
    Declared,
    /// Hosts that still fit at their locked position.
    Locked,
    /// Locked hosts that became taller or were displaced. They must not displace their neighbours.
    Moved,
    /// New hosts, which use the remaining units.
    New,
}

/// Returns the height of a switch in rack units.
pub(crate) fn height(model: &SwitchModel) -> i64 {
    model.height.unwrap_or(1).max(1)
}

fn range(position: i64, height: i64) -> Range<usize> {
    position as usize..(position + height) as usize
}

fn put_switch(units: &mut [Option<Occupant>], position: i64, height: i64) {
    units[range(position, height)].fill(Some(Occupant::Switch));
}

/// The switch placement order: fabric, tier, plane and switch ID.
type SortKey = (FabricId, Tier, i64, SwitchId);

fn placement_order(topology: &Topology) -> Vec<SortKey> {
    let switches = topology.switches.with_ids();
    let mut order: Vec<_> = switches.map(|(id, s)| (s.fabric, s.tier, s.plane, id)).collect();
    order.sort_unstable();
    order
}

/// A rack position for a switch.
#[derive(Clone, Copy)]
struct Slot {
    rack: RackId,
    position: i64,
}

/// Places the switches of one fabric tier.
struct TierPlacer<'a> {
    planned: &'a Fabric,
    fabric: FabricId,
    tier: Tier,
    racks: &'a [RackId],
    /// Whether the tier has a separate rack list, which is filled in order.
    in_order: bool,
    /// The declared position of the first switch in each rack.
    top: Option<i64>,
    /// Racks that already contain a switch of this tier.
    started: FxHashSet<RackId>,
    /// Whether a placement error was already reported for this tier.
    misplaced: bool,
}

impl<'a> TierPlacer<'a> {
    fn new(planned: &'a Fabric, fabric: FabricId, tier: Tier) -> Self {
        let placement = planned.placement[tier as usize].as_ref();
        let tier_racks = placement.and_then(|placement| placement.racks.as_ref());
        Self {
            planned,
            fabric,
            tier,
            racks: tier_racks.unwrap_or(&planned.racks),
            in_order: tier_racks.is_some(),
            top: placement.and_then(|placement| placement.position),
            started: FxHashSet::default(),
            misplaced: false,
        }
    }

    /// Divides the tier's switches evenly among its racks.
    fn place_in_order(&mut self, racks: &mut Racks, switches: &[SortKey]) {
        let count = racks.topology.fabrics[self.fabric].count(self.tier).max(1) as usize;
        for (nth, (.., id)) in switches.iter().enumerate() {
            let switch = &racks.topology.switches[*id];
            if switch.rack.is_some() {
                continue;
            }

            let rack = self.racks[nth * self.racks.len() / count % self.racks.len()];
            let position = self.highest_position(&racks.free[rack], height(&switch.model));
            self.settle(racks, *id, rack, position.map(|position| Slot { rack, position }));
        }
    }

    /// Returns the highest free position at or below `top`.
    fn highest_position(&self, free: &[Option<Occupant>], height: i64) -> Option<i64> {
        let units = free.len() as i64;
        let below = self.top.map_or(units, |top| top - 1 + height).clamp(0, units);
        highest_free(&free[..below as usize], height)
    }

    /// Records the place of a switch, or the reason why the rack `tried` has none.
    fn settle(&mut self, racks: &mut Racks, id: SwitchId, tried: RackId, slot: Option<Slot>) {
        let switch = &racks.topology.switches[id].name;
        let rack = slot.map_or(tried, |slot| slot.rack);
        let misplaced = self.position_error(switch, rack, slot.map(|slot| slot.position));
        let homeless = if slot.is_none() { self.no_space_error(switch) } else { None };
        racks.topology.rack_faults.extend(misplaced.into_iter().chain(homeless));

        if let Some(slot) = slot {
            racks.put(id, slot);
        }
    }

    /// Returns an error if the first switch in a rack is not at the declared position.
    fn position_error(
        &mut self,
        switch: &str,
        rack: RackId,
        position: Option<i64>,
    ) -> Option<RackFault> {
        let top = self.top?;
        let is_first = self.started.insert(rack);
        if !is_first || position == Some(top - 1) {
            return None;
        }
        self.misplaced = true;
        let span = self.planned.at.field(&format!("placement.{}.position", self.tier.as_str()));
        Some(RackFault::Taken(rack, top, format!("switch `{switch}`"), span))
    }

    /// Returns an error for an unplaced switch, unless the tier already has a placement error.
    fn no_space_error(&mut self, switch: &str) -> Option<RackFault> {
        if std::mem::replace(&mut self.misplaced, true) {
            return None;
        }
        let tier_span = self.planned.at.set(&format!("placement.{}.racks", self.tier.as_str()));
        let span = tier_span.unwrap_or_else(|| self.planned.at.field("racks"));
        Some(RackFault::NoPlace(self.fabric, switch.to_owned(), span))
    }
}

fn fits(free: &[Option<Occupant>], position: i64, height: i64) -> bool {
    free[range(position, height)].iter().all(Option::is_none)
}

fn lowest_free(free: &[Option<Occupant>], height: i64) -> Option<i64> {
    (0..=free.len() as i64 - height).find(|p| fits(free, *p, height))
}

fn highest_free(free: &[Option<Occupant>], height: i64) -> Option<i64> {
    (0..=free.len() as i64 - height).rev().find(|p| fits(free, *p, height))
}

/// BTU/h per watt, using the International Table BTU.
pub(crate) const BTU_PER_HOUR: f64 = 3.412_142;

/// A sum of values, some of which may be unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Sum {
    /// The sum of the known values, in base units.
    pub value: Rational,
    /// Whether a value is missing, which makes the sum a lower bound.
    pub at_least: bool,
}

impl Sum {
    fn add(&mut self, quantity: Option<Quantity>) {
        match quantity {
            Some(quantity) => self.value += quantity.value,
            None => self.at_least = true,
        }
    }
}

/// Maps each model in a rack to its device count and power per device. The devices of a model with
/// another power have the key `MODEL at POWER`.
pub type Parts = BTreeMap<String, (usize, Option<Quantity>)>;

/// Totals for the equipment in a rack.
#[derive(Clone, Debug, Default)]
pub struct Load {
    /// Maximum power draw in watts.
    pub power: Sum,
    /// Weight in kilograms, excluding the rack and cables.
    pub weight: Sum,
    /// Airflow in cubic feet per minute.
    pub airflow: Sum,
    /// Rack units.
    pub units: i64,
    /// Hosts by system.
    pub hosts: Parts,
    /// Switches by model.
    pub switches: Parts,
    /// The watts that the estimates add to `power`, for hosts and switches without a figure.
    pub(crate) unstated_of_hosts: Rational,
    pub(crate) unstated_of_switches: Rational,
}

impl Load {
    pub(crate) fn estimated_heat(&self) -> Option<f64> {
        Some(to_f64(self.estimated_power()?) * BTU_PER_HOUR)
    }

    /// Returns the heat output in BTU/h, assuming that all power becomes heat.
    pub fn heat(&self) -> f64 {
        to_f64(self.power.value) * BTU_PER_HOUR
    }

    /// The maximum power with the estimates, if there are any.
    pub(crate) fn estimated_power(&self) -> Option<Rational> {
        let unstated = self.unstated_of_hosts + self.unstated_of_switches;
        (!unstated.is_zero()).then(|| self.power.value + unstated)
    }

    /// The power in kilowatts. A lower bound comes with its estimate, if there is one.
    pub(crate) fn power_text(&self) -> String {
        let kilowatts = |watts: Rational| decimal(watts / 1000, 1);
        let known = kilowatts(self.power.value);
        match self.estimated_power() {
            Some(watts) => format!("at least {known} kW, and an estimated {} kW", kilowatts(watts)),
            None if self.power.at_least => format!("at least {known} kW"),
            None => format!("{known} kW"),
        }
    }

    fn add_host(&mut self, host: &Host) {
        if host.power.is_none()
            && let Some(estimate) = host.system.estimated_power()
        {
            self.unstated_of_hosts += estimate - host.least_power();
        }

        count(&mut self.hosts, &host.system.title, host.power);
        self.power.value += host.least_power();
        self.power.at_least |= host.power.is_none();
        self.weight.add(host.system.weight);
        self.airflow.add(host.system.airflow);
        self.units += host.height.unwrap_or(1).max(1);
    }

    fn add_switch(&mut self, model: &SwitchModel) {
        if model.power.is_none()
            && let Some(estimate) = model.estimated_power()
        {
            self.unstated_of_switches += estimate - model.typical_power();
        }

        // If no maximum is published, use the typical draw and treat the sum as a lower bound.
        let power = model.power.or(model.power_typical);
        count(&mut self.switches, &model.name, power);
        self.power.value += power.map_or_else(Rational::zero, |p| p.value);
        self.power.at_least |= model.power.is_none();
        self.weight.add(model.weight);
        self.airflow.at_least = true;
        self.units += model.height.unwrap_or(1).max(1);
    }
}

fn count(parts: &mut Parts, model: &str, power: Option<Quantity>) {
    let watts = |power: Option<Quantity>| power.map(|power| power.value);
    let name = match parts.get_mut(model) {
        Some((count, known)) if watts(*known) == watts(power) => return *count += 1,
        Some(_) => format!("{model} at {}", power.map_or("?".into(), |power| power.to_string())),
        None => model.to_owned(),
    };
    parts.entry(name).or_insert((0, power)).0 += 1;
}

/// Computes the power, weight and airflow of each rack's equipment.
pub(super) fn loads(design: &Design, topology: &Topology) -> Table<Rack, Load> {
    let mut loads = design.racks.map(|_| Load::default());
    for rack in &topology.nvl72_racks {
        loads[*rack].units += nvl72::POWER_SHELVES.iter().map(|(_, height)| height).sum::<i64>();
    }
    for host in &design.hosts {
        if let Some(rack) = host.rack {
            loads[rack].add_host(host);
        }
    }
    for (rack, model) in placed_switches(design, topology) {
        loads[rack].add_switch(model);
    }
    loads
}

pub(super) fn total_load(design: &Design, topology: &Topology) -> Load {
    let mut load = Load::default();
    design.hosts.iter().filter(|host| host.machine.is_none()).for_each(|host| load.add_host(host));
    topology.switches.iter().for_each(|switch| load.add_switch(&switch.model));
    design.rack_switches.iter().for_each(|switch| load.add_switch(&switch.model));
    load
}

/// The rack and the model of each switch that has a rack.
fn placed_switches<'a>(
    design: &'a Design,
    topology: &'a Topology,
) -> impl Iterator<Item = (RackId, &'a SwitchModel)> {
    let planned = topology.switches.iter().map(|s| (s.rack, &*s.model));
    let declared = design.rack_switches.iter().map(|s| (s.rack, &*s.model));
    planned.chain(declared).filter_map(|(rack, model)| Some((rack?, model)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::language::design::Supply;
    use crate::support::base::Dimension;

    #[test]
    fn three_phase_capacity_scales_by_sqrt_3() {
        let supply = |volts, phases| Supply {
            volts,
            amps: 60,
            phases,
            derating: Quantity::new(Rational::new(4, 5), Dimension::Ratio),
        };
        // 415 V x 60 A x 80 % x 1.732 = 34.5 kW, the usual rating of a 60 A, 415 V feed.
        assert_eq!(supply(415, 3).feed_capacity().round(), 34502.0);
        assert_eq!(supply(230, 1).feed_capacity().round(), 11040.0);
        assert_eq!(supply(415, 3).amperes(34502.3).round(), 48.0);
    }
}
