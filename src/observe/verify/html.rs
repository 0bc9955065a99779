//! The printable acceptance report.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::cables::{describe_plan, planned_devices};
use super::collectives::Curve;
use super::identity::Device;
use super::{Coverage, Verification, node_hosts};
use crate::generate::{Compilation, picture};
use crate::language::design::RackId;
use crate::support::base::compact::Order as _;
use crate::support::base::escape::markup;
use crate::support::base::quantity::format_bytes;
use crate::support::base::{Diagnostic, Severity};

const STYLE: &str = include_str!("report.css");

/// The maximum number of rack drawings, and of charts.
const MOST_FIGURES: usize = 12;
/// Fabrics are not drawn in a cluster with more switches.
const MOST_SWITCHES: usize = 100;

/// Renders one self-contained page.
pub fn render(c: &Compilation, result: &Verification) -> String {
    let title = format!("Acceptance report: {}", markup(&c.design.cluster.name));
    let mut out = format!(
        "<!DOCTYPE html><html lang=\"en\"><meta charset=\"utf-8\">\
        <title>{title}</title><style>{STYLE}</style><h1>{title}</h1><p><b>{}</b></p>",
        verdict(result)
    );

    out += &overview(c, result);
    out += &coverage(&result.coverage);
    for remark in &result.remarks {
        let _ = write!(out, "<p>{}</p>", prose(remark));
    }

    let sections = [
        ("Repairs by rack", repairs(c, result)),
        ("Locations", rack_drawings(c, result) + &fabric_drawings(c, result)),
        ("Bus bandwidth by message size", charts(result)),
    ];
    for (heading, body) in sections {
        if !body.is_empty() {
            let _ = write!(out, "<h2>{heading}</h2>{body}");
        }
    }
    out + "</html>\n"
}

fn verdict(result: &Verification) -> String {
    let errors = result.diagnostics.iter().filter(|d| d.severity == Severity::Error).count();
    let open = result.not_checked();
    if errors == 0 && open == 0 {
        return "No errors, and all checks have evidence.".to_owned();
    }
    format!("Errors: {errors}. Items without evidence: {open}.")
}

fn coverage(rows: &[Coverage]) -> String {
    let mut out = String::from("<h2>Coverage</h2><table>");
    out += "<tr><th>Check<th>Passed<th>Failed<th>Not checked<th>Missing evidence</tr>";
    for Coverage { subject, passed, failed, not_checked, evidence } in rows {
        let missing = if *not_checked > 0 { prose(evidence) } else { String::new() };
        let _ = write!(
            out,
            "<tr><td>{subject}<td>{passed}<td>{failed}<td>{not_checked}<td>{missing}</tr>"
        );
    }
    out + "</table>"
}

/// Escapes a message, and shows the text between backticks as code.
fn prose(text: &str) -> String {
    let (escaped, mut out) = (markup(text), String::new());
    let mut rest = &*escaped;
    while let [before, code, after] = Vec::from_iter(rest.splitn(3, '`'))[..] {
        let _ = write!(out, "{before}<code>{code}</code>");
        rest = after;
    }
    out + rest
}

fn rack_name(c: &Compilation, rack: Option<RackId>) -> String {
    match rack {
        Some(rack) => markup(&c.design.racks[rack].name).to_string(),
        None => "no rack".into(),
    }
}

fn by_rack(
    c: &Compilation,
    devices: impl Iterator<Item = Device>,
) -> BTreeMap<Option<RackId>, BTreeSet<Device>> {
    let mut racks = BTreeMap::<_, BTreeSet<_>>::new();
    for device in devices {
        let rack = device.position(c).map(|position| position.rack);
        racks.entry(rack).or_default().insert(device);
    }
    racks
}

/// One box per rack, with one square per host and per faulty switch.
fn overview(c: &Compilation, result: &Verification) -> String {
    let mut faulty = BTreeSet::new();
    for (diagnostic, affected) in result.diagnostics.iter().zip(&result.affected) {
        if diagnostic.severity > Severity::Advice {
            faulty.extend(&affected.devices);
        }
    }

    let mut boxes = String::new();
    for (rack, devices) in by_rack(c, node_hosts(c).map(Device::Host).chain(faulty.clone())) {
        let name = rack_name(c, rack);
        let squares = String::from_iter(
            devices.iter().map(|device| square(c, result, *device, faulty.contains(device))),
        );
        if devices.is_disjoint(&faulty) {
            let _ = write!(boxes, "<span><small>{name}</small>{squares}</span>");
        } else {
            let _ = write!(boxes, "<a href=\"#rack-{name}\"><b>{name}</b>{squares}</a>");
        }
    }

    let legend = "<i class=\"passed\"></i> passed <i class=\"open\"></i> lacks evidence <i \
        class=\"fault\">×</i> has a fault";
    format!("<h2>Overview</h2><p class=\"map\">{legend}</p><div class=\"map\">{boxes}</div>")
}

fn square(c: &Compilation, result: &Verification, device: Device, is_faulty: bool) -> String {
    let (class, sign) = match device {
        _ if is_faulty => ("fault", "×"),
        Device::Host(id) if result.open_hosts.contains(&id) => ("open", ""),
        _ => ("passed", ""),
    };
    format!("<i class=\"{class}\" title=\"{}\">{sign}</i>", markup(device.name(c)))
}

/// A finding, at the place of its first device.
struct Repair<'a> {
    rack: Option<RackId>,
    unit: Option<i64>,
    device: Option<Device>,
    diagnostic: &'a Diagnostic,
    links: &'a [usize],
}

impl<'a> Repair<'a> {
    fn new(c: &Compilation, result: &'a Verification, index: usize) -> Self {
        let affected = result.affected.get(index);
        let device = affected.and_then(|affected| affected.devices.first().copied());
        let position = device.and_then(|device| device.position(c));
        Self {
            rack: position.map(|position| position.rack),
            unit: position.and_then(|position| position.unit),
            device,
            diagnostic: &result.diagnostics[index],
            links: affected.map_or(&[], |affected| &affected.links),
        }
    }

    fn row(&self, c: &Compilation) -> String {
        let severity = self.diagnostic.severity.as_str();
        let unit = self.unit.map_or(String::new(), |unit| format!("U{unit}"));
        let device = prose(self.device.map_or("", |device| device.name(c)));
        let help = prose(self.diagnostic.help.as_deref().unwrap_or(""));

        // A printed page does not show the details, but a repair needs both ends of its cable.
        let mut finding = details(c, self.diagnostic);
        if self.links.len() <= 2 {
            for link in self.links {
                let _ = write!(finding, "<small>{}</small>", markup(&describe_plan(c, *link)));
            }
        }

        format!(
            "<tr \
            class=\"{severity}\"><td>☐<td>{unit}<td>{device}<td>{finding}<td>{help}</tr>"
        )
    }
}

/// Lists each finding once. Those without a rack come last.
fn repairs(c: &Compilation, result: &Verification) -> String {
    if result.diagnostics.is_empty() {
        return String::new();
    }
    let mut all =
        Vec::from_iter((0..result.diagnostics.len()).map(|index| Repair::new(c, result, index)));
    all.order_by_key(|repair| (repair.rack.is_none(), repair.rack, repair.unit, repair.device));

    let mut out = String::from("<table class=\"repairs\">");
    for repairs in all.chunk_by(|a, b| a.rack == b.rack) {
        let rack = repairs[0].rack;
        let name = rack_name(c, rack);
        let title = if rack.is_some() { format!("Rack {name}") } else { "Other findings".into() };
        let _ = write!(out, "<tr id=\"rack-{name}\"><th colspan=\"5\">{title}</tr>");
        for repair in repairs {
            out += &repair.row(c);
        }
    }
    out + "</table>"
}

fn details(c: &Compilation, d: &Diagnostic) -> String {
    let mut items = String::new();
    for note in &d.notes {
        let _ = write!(items, "<li>{}", prose(note));
    }
    for label in &d.labels {
        let location = c.sources.location(label.span);
        let excerpt = format!("{:.160}", c.sources.text(label.span));
        let _ = write!(
            items,
            "<li>{}: {}<br><code>{}</code>",
            markup(&location),
            markup(&label.text),
            markup(&excerpt)
        );
    }

    let summary = format!("<b>{} {}</b>: {}", d.severity.as_str(), d.code, prose(&d.message));
    format!("<details><summary>{summary}</summary><ul>{items}</ul></details>")
}

/// The racks that have faults, with the devices marked.
fn rack_drawings(c: &Compilation, result: &Verification) -> String {
    let devices = result.affected.iter().flat_map(|affected| &affected.devices).copied();
    let mut figures = Vec::new();
    for (rack, devices) in by_rack(c, devices) {
        if let Some(rack) = rack
            && figures.len() < MOST_FIGURES
        {
            figures.push(figure(c, picture::rack::draw(c, rack), &devices));
        }
    }

    if figures.is_empty() {
        return String::new();
    }
    format!("<div class=\"racks\">{}</div>", figures.concat())
}

/// The fabrics that have faulty cables, with the switches of those cables marked.
fn fabric_drawings(c: &Compilation, result: &Verification) -> String {
    if c.topology.switches.len() > MOST_SWITCHES {
        return String::new();
    }

    let mut switches = BTreeMap::<_, BTreeSet<Device>>::new();
    for affected in &result.affected {
        let Some(first) = affected.links.first() else { continue };
        let fabric = c.topology.links[*first].fabric();
        for device in affected.links.iter().flat_map(|link| planned_devices(c, *link)).flatten() {
            if !device.is_host() {
                switches.entry(fabric).or_default().insert(device);
            }
        }
    }

    let mut out = String::new();
    for (fabric, marked) in switches {
        if let Some(drawing) = picture::fabric::draw(c, fabric) {
            out += &figure(c, drawing, &marked);
        }
    }
    out
}

fn figure(c: &Compilation, mut drawing: picture::Drawing, marked: &BTreeSet<Device>) -> String {
    drawing.mark(|title| marked.iter().any(|device| is_drawn_as(c, *device, title)));
    format!("<figure>{}</figure>", drawing.svg())
}

/// Whether a tooltip names the device. Fabric drawings omit the fabric's name from switch names.
fn is_drawn_as(c: &Compilation, device: Device, title: &str) -> bool {
    let name = device.name(c);
    if title.split([' ', ',', ':']).any(|word| word == name) {
        return true;
    }

    let Device::Switch(id) = device else { return false };
    let fabric = &c.design.fabrics[c.topology.switches[id].fabric];
    let short = name.trim_start_matches(&fabric.name).replace('-', " ");
    !short.is_empty() && format!(" {title} ").starts_with(&format!("{short} "))
}

/// The runs that have failed come first.
fn charts(result: &Verification) -> String {
    let mut curves = Vec::from_iter(result.curves.iter().filter(|curve| curve.series.len() > 1));
    curves.order_by_key(|curve| !curve.has_failed);
    curves.into_iter().take(MOST_FIGURES).map(chart).collect()
}

/// Maps message sizes and rates to pixels. The sizes have a logarithmic scale.
struct Axes {
    smallest: u64,
    largest: u64,
    top_rate: f64,
}

impl Axes {
    fn new(curve: &Curve) -> Self {
        let sizes = curve.series.iter().map(|(bytes, _)| (*bytes).max(1));
        let rates = curve.series.iter().map(|(_, rate)| *rate).chain(curve.limit);
        Self {
            smallest: sizes.clone().min().unwrap_or(1),
            largest: sizes.max().unwrap_or(1),
            top_rate: rates.fold(1e-3, f64::max) * 1.1,
        }
    }

    fn x(&self, bytes: u64) -> f64 {
        let doublings = |bytes: u64| (bytes as f64 / self.smallest as f64).log2();
        70.0 + 340.0 * doublings(bytes) / doublings(self.largest).max(1.0)
    }

    fn y(&self, rate: f64) -> f64 {
        170.0 - 150.0 * rate / self.top_rate
    }

    fn labels(&self) -> String {
        let size = |bytes: u64| format_bytes(bytes.into()) + "B";
        svg_text(66, 24.0, "end", &format!("{:.0} GB/s", self.top_rate))
            + &svg_text(66, 170.0, "end", "0")
            + &svg_text(70, 186.0, "start", &size(self.smallest))
            + &svg_text(410, 186.0, "end", &size(self.largest))
    }
}

fn svg_text(x: u32, y: f64, anchor: &str, text: &str) -> String {
    let style = format!("text-anchor:{anchor};fill:#111;font-size:11px");
    format!("<text x=\"{x}\" y=\"{y:.1}\" style=\"{style}\">{text}</text>")
}

fn chart(curve: &Curve) -> String {
    let axes = Axes::new(curve);
    let mut svg =
        String::from("<svg width=\"430\" height=\"195\" viewBox=\"0 0 430 195\" role=\"img\">");
    svg += "<path d=\"M70 20V170H410\" style=\"fill:none;stroke:#111\"/>";

    let mut points = String::new();
    for (bytes, rate) in &curve.series {
        let _ = write!(points, "{:.1},{:.1} ", axes.x(*bytes), axes.y(*rate));
    }
    let color = if curve.has_failed { "#c00" } else { "#0072b2" };
    let _ = write!(
        svg,
        "<polyline points=\"{points}\" style=\"fill:none;stroke:{color};stroke-width:2\"/>"
    );

    if let Some(limit) = curve.limit {
        let y = axes.y(limit);
        let _ =
            write!(svg, "<path d=\"M70 {y:.1}H410\" style=\"stroke:#555;stroke-dasharray:5 4\"/>");
        svg += &svg_text(74, y - 4.0, "start", &format!("minimum {limit:.0} GB/s"));
    }

    svg += &axes.labels();
    format!("<figure>{svg}</svg><figcaption>{}</figcaption></figure>", prose(&curve.title))
}
