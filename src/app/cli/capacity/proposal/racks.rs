//! A small front view of an option's racks.

use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::view::power::Power;
use crate::language::design::RackId;
use crate::plan::topology::racks::height;
use crate::support::base::escape::markup;
use crate::support::base::names::count_of;

const MOST_RACKS: usize = 10;
const STEP: usize = 66;
const BOTTOM: f64 = 110.0;
const HEIGHT: f64 = 96.0;

/// All racks, or the first of each declaration if they are too many.
fn shown(c: &Compilation) -> Vec<RackId> {
    let racks = &c.design.racks;
    let mut ids = Vec::from_iter(racks.ids());
    if ids.len() > MOST_RACKS {
        ids.dedup_by_key(|id| racks[*id].at.head);
    }
    ids.truncate(MOST_RACKS);
    ids
}

/// The class, the lowest unit and the height of each device in a rack.
fn devices(c: &Compilation, rack: RackId) -> Vec<(&'static str, Option<i64>, i64)> {
    let (design, topology) = (&c.design, &c.topology);
    let mut all = Vec::new();
    for (host, unit) in design.hosts.iter().zip(&topology.host_units) {
        if host.rack == Some(rack) {
            let class = if host.system.gpu_model().is_some() { "gpu" } else { "host" };
            all.push((class, *unit, host.height.unwrap_or(1)));
        }
    }

    let planned = topology.switches.iter().map(|it| (it.rack, it.unit, &it.model));
    let declared = design.rack_switches.iter().zip(&topology.switch_units);
    for (place, unit, model) in
        planned.chain(declared.map(|(it, unit)| (it.rack, *unit, &it.model)))
    {
        all.extend((place == Some(rack)).then(|| ("switch", unit, height(model))));
    }
    all
}

pub(super) fn figure(c: &Compilation) -> String {
    let (racks, ids) = (&c.design.racks, shown(c));
    let Some(tallest) = ids.iter().map(|id| racks[*id].height.max(1)).max() else {
        return String::new();
    };
    let unit = HEIGHT / tallest as f64;

    let mut out = format!(
        "<svg viewBox=\"0 0 {} 126\" role=\"img\" aria-label=\"Front view of the racks\">",
        MOST_RACKS * STEP
    );
    for (column, id) in ids.iter().enumerate() {
        let (rack, left) = (&racks[*id], column * STEP + 5);
        let mut draw = |class: &str, inset: usize, lowest: i64, units: i64| {
            let (top, size) =
                (BOTTOM - (lowest - 1 + units) as f64 * unit, units as f64 * unit - 0.5);
            let (x, width) = (left + inset, 56 - 2 * inset);
            let _ = write!(
                out,
                "<rect class=\"{class}\" x=\"{x}\" y=\"{top:.1}\" width=\"{width}\" \
                height=\"{size:.1}\"/>"
            );
        };
        draw("frame", 0, 1, rack.height.max(1));
        for (class, lowest, units) in devices(c, *id) {
            lowest.into_iter().for_each(|lowest| draw(class, 3, lowest, units.max(1)));
        }

        let power = Power::of(&c.topology.loads(&c.design)[*id]).text();
        let mut name = String::from_iter(rack.name.chars().take(11));
        if name != rack.name {
            name.push('…');
        }
        let (x, name) = (left + 28, markup(&name));
        let _ = write!(
            out,
            "<text x=\"{x}\" y=\"9\">{name}</text><text x=\"{x}\" y=\"123\">{power}</text>"
        );
    }

    out += "</svg><p class=\"key\"><span><span class=\"swatch gpu\"></span> GPU hosts</span>\
        <span><span class=\"swatch host\"></span> other hosts</span>\
        <span><span class=\"swatch switch\"></span> switches</span>";
    if ids.len() < racks.len() {
        let _ = write!(
            out,
            "<span>This shows {} of {}.</span>",
            ids.len(),
            count_of(racks.len(), "rack")
        );
    }
    out + "</p>\n"
}
