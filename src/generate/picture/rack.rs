//! Rack elevation diagrams, with unit 1 at the bottom.

use std::ops::Range;

use crate::generate::view::power::Power;
use crate::language::design::{Host, Rack, RackId, RackSwitch};
use crate::support::base::Table;
use rustc_hash::FxHashMap;

use super::{Drawing, class_of, fit};
use crate::generate::Compilation;
use crate::plan::topology::racks::{Load, Sum, height};
use crate::plan::topology::{Switch, Tier};
use crate::support::base::names::count_of;
use crate::support::base::quantity::to_f64;

const UNIT: f64 = 16.0;
const WIDTH: f64 = 220.0;
const LEFT: f64 = 34.0;
const TOP: f64 = 46.0;
const FOOT: f64 = 40.0;

/// A host or switch in a rack.
struct Item<'a> {
    /// The lowest rack unit that the device occupies.
    unit: i64,
    height: i64,
    class: &'static str,
    name: &'a str,
    model: &'a str,
}

impl<'a> Item<'a> {
    fn host(host: &'a Host, unit: i64) -> Self {
        Self {
            unit,
            height: host.height.unwrap_or(1).max(1),
            class: if host.system.gpus().next().is_some() { "c" } else { "" },
            name: &host.name,
            model: &host.system.title,
        }
    }

    fn rack_switch(switch: &'a RackSwitch, unit: i64) -> Self {
        let (name, model) = (&switch.name, &switch.model);
        Self { unit, height: height(model), class: class_of(Tier::Leaf), name, model: &model.name }
    }

    fn switch(switch: &'a Switch, unit: i64) -> Self {
        Self {
            unit,
            height: height(&switch.model),
            class: class_of(switch.tier),
            name: &switch.name,
            model: &switch.model.name,
        }
    }

    /// Draws the device if it fits in a rack that is `rack` units high.
    fn draw(&self, out: &mut Drawing, rack: i64) {
        let top = self.unit + self.height - 1;
        if self.unit < 1 || top > rack {
            return;
        }
        let height = self.height as f64 * UNIT;
        let line = format!("{} · {}", self.name, self.model);
        let lines = if height < 3.0 * UNIT { [line.as_str(), ""] } else { [self.name, self.model] };
        let (x, y) = (LEFT + 2.0, y_of(rack, top) + 1.0);
        out.node(x, y, WIDTH - 4.0, height - 2.0, self.class, lines);
    }
}

/// The devices of the racks whose numbers are in `drawn`.
fn items(c: &Compilation, drawn: Range<usize>) -> Table<Rack, Vec<Item<'_>>> {
    let is_drawn = |rack: &RackId| drawn.contains(&rack.index());

    let mut out = c.design.racks.map(|_| Vec::new());
    for rack in c.topology.nvl72_racks.iter().copied().filter(is_drawn) {
        for (unit, height) in crate::plan::topology::racks::nvl72::POWER_SHELVES {
            out[rack].push(Item { unit, height, class: "", name: "power shelves", model: "" });
        }
    }
    for (id, host) in c.design.hosts.with_ids() {
        if let (Some(rack), Some(unit)) = (host.rack.filter(is_drawn), c.topology.host_units[id]) {
            out[rack].push(Item::host(host, unit));
        }
    }
    for switch in &c.topology.switches {
        if let (Some(rack), Some(unit)) = (switch.rack.filter(is_drawn), switch.unit) {
            out[rack].push(Item::switch(switch, unit));
        }
    }
    for (id, switch) in c.design.rack_switches.with_ids() {
        if let (Some(rack), Some(unit)) =
            (switch.rack.filter(is_drawn), c.topology.switch_units[id])
        {
            out[rack].push(Item::rack_switch(switch, unit));
        }
    }
    out
}

/// Draws one rack.
pub fn draw(c: &Compilation, rack: RackId) -> Drawing {
    let spec = &c.design.racks[rack];
    let items = items(c, rack.index()..rack.index() + 1);
    draw_rack(spec, &items[rack], &c.topology.loads(&c.design)[rack], &spec.name)
}

/// Maximum number of racks per diagram.
pub(crate) const MAX_RACKS: usize = 60;

/// The width at which a diagram starts a new row of racks.
const PAGE_WIDTH: f64 = 6.0 * (LEFT + WIDTH + 16.0);

/// Draws every rack of a page, which has [`MAX_RACKS`] racks.
pub(crate) fn draw_page(c: &Compilation, page: usize) -> Drawing {
    let first = page * MAX_RACKS;
    let (items, loads) = (items(c, first..first + MAX_RACKS), c.topology.loads(&c.design));

    let racks = c.design.racks.with_ids().skip(first).take(MAX_RACKS);
    let drawings = racks.map(|(id, rack)| draw_rack(rack, &items[id], &loads[id], &rack.name));
    Drawing::flow(drawings.collect(), PAGE_WIDTH)
}

/// Racks with identical layouts.
struct RackGroup {
    first: RackId,
    last: RackId,
    count: usize,
}

impl RackGroup {
    fn title(&self, racks: &Table<Rack>) -> String {
        let name = &racks[self.first].name;
        if self.count > 1 {
            format!("{name} … {} ({})", racks[self.last].name, self.count)
        } else {
            name.clone()
        }
    }
}

/// Draws every rack. If they need several pages, it draws each distinct layout once.
pub fn draw_all(c: &Compilation) -> Drawing {
    if c.design.racks.len() <= MAX_RACKS {
        return draw_page(c, 0);
    }

    let (racks, loads) = (&c.design.racks, c.topology.loads(&c.design));
    let items = items(c, 0..racks.len());
    let kinds = kinds(racks, &items);
    let first = |kind: &RackGroup| {
        draw_rack(&racks[kind.first], &items[kind.first], &loads[kind.first], &kind.title(racks))
    };
    let mut drawings: Vec<Drawing> = kinds.iter().take(MAX_RACKS).map(first).collect();
    if kinds.len() > MAX_RACKS {
        drawings.push(more(kinds.len() - MAX_RACKS));
    }
    Drawing::flow(drawings, PAGE_WIDTH)
}

/// Groups racks that share a declaration and have the same models in the same positions.
fn kinds(racks: &Table<Rack>, items: &Table<Rack, Vec<Item>>) -> Vec<RackGroup> {
    let mut kinds: Vec<RackGroup> = Vec::new();
    let mut known = FxHashMap::default();
    for (id, rack) in racks.with_ids() {
        let kind = *known.entry((&rack.declaration, shape(&items[id]))).or_insert_with(|| {
            kinds.push(RackGroup { first: id, last: id, count: 0 });
            kinds.len() - 1
        });
        kinds[kind].last = id;
        kinds[kind].count += 1;
    }
    kinds
}

/// The position, height and model of each device in a rack.
fn shape<'a>(items: &[Item<'a>]) -> Vec<(i64, i64, &'a str)> {
    items.iter().map(|item| (item.unit, item.height, item.model)).collect()
}

/// Draws a placeholder for the omitted rack layouts.
fn more(kinds: usize) -> Drawing {
    let mut out = Drawing::new(LEFT + WIDTH, 60.0);
    out.text(16.0, 30.0, "", &format!("… {} more", count_of(kinds, "layout")));
    out
}

/// The upper edge of a unit in a rack that is `rack` units high.
fn y_of(rack: i64, unit: i64) -> f64 {
    TOP + (rack - unit) as f64 * UNIT
}

fn draw_rack(rack: &Rack, items: &[Item], load: &Load, title: &str) -> Drawing {
    let height = rack.height.clamp(1, 100);
    let full = height as f64 * UNIT;
    let pdus = rack.pdus.clamp(0, 64) as u8;
    let foot = FOOT + f64::from(pdus) * UNIT;
    let mut out = Drawing::new(LEFT + WIDTH + 16.0, TOP + full + foot + 12.0);
    out.text(LEFT, 22.0, "title", &fit(title, WIDTH + 8.0, 15.0));
    out.text(LEFT, 38.0, "soft", &format!("{} of {height}U used", load.units));
    out.rect(LEFT, TOP, WIDTH, full, "none");
    number_units(&mut out, height);
    items.iter().for_each(|item| item.draw(&mut out, height));
    draw_foot(&mut out, TOP + full, rack, load);

    // A PDU takes no rack unit.
    for pdu in 0..pdus {
        let y = TOP + full + FOOT + 10.0 + f64::from(pdu) * UNIT;
        out.text(LEFT, y, "soft", &rack.pdu_name(pdu));
    }
    out
}

/// Draws the power, heat and weight totals below the rack.
fn draw_foot(out: &mut Drawing, edge: f64, rack: &Rack, load: &Load) {
    out.text(LEFT, edge + 18.0, "", &power(rack, load));
    out.text(LEFT, edge + 34.0, "soft", &heat_and_weight(load));
}

fn number_units(out: &mut Drawing, height: i64) {
    for unit in (1..=height).filter(|unit| *unit == 1 || unit % 4 == 0) {
        out.text(LEFT - 6.0, y_of(height, unit) + 11.0, "soft end", &unit.to_string());
    }
}

/// The prefix for a total that is a lower bound because some values are unknown.
fn at_least(sum: &Sum) -> &'static str {
    if sum.at_least { "≥ " } else { "" }
}

fn power(rack: &Rack, load: &Load) -> String {
    let budget = rack.power.map_or(String::new(), |power| format!(" of {power}"));
    Power::of(load).text() + &budget
}

fn heat_and_weight(load: &Load) -> String {
    let weight = weight(load).unwrap_or_default();
    match load.estimated_heat() {
        Some(heat) => format!("≈ {heat:.0} BTU/h{weight}"),
        None => format!("{}{:.0} BTU/h{weight}", at_least(&load.power), load.heat()),
    }
}

fn weight(load: &Load) -> Option<String> {
    let weight = to_f64(load.weight.value);
    (weight > 0.0).then(|| format!(" · {}{weight:.0} kg", at_least(&load.weight)))
}
