//! Inlay hints that show totals from the plan after declarations.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use gen_lsp_types::InlayHint;
use serde_json::Value;

use super::{Program, Server};
use crate::generate::Compilation;
use crate::generate::view::{self, power::Power};
use crate::language::design::{Network, NetworkId};
use crate::plan::topology::FabricPlan;
use crate::plan::topology::addresses::capacity;
use crate::plan::topology::racks::Load;
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{FileId, Span};

/// A declaration's header span and its hint text.
type Total = (Span, String);

/// Returns the inlay hints of a document.
pub fn inlay(server: &Server, params: &Value) -> Option<Vec<InlayHint>> {
    if !server.settings.hints {
        return None;
    }

    let (program, file) = server.file(params)?;
    let shown = shown_lines(&params["range"]);
    // An array has one total per element. Show only the first.
    let mut seen = BTreeSet::new();
    let totals = totals(program, file).into_iter().filter(|(head, _)| seen.insert(*head));
    Some(totals.filter_map(|total| hint(program, total, &shown)).collect())
}

fn shown_lines(range: &Value) -> RangeInclusive<u64> {
    let line = |end: &str| range[end]["line"].as_u64().unwrap_or(u64::MAX);
    line("start")..=line("end")
}

/// Builds the hint if the declaration's header ends within the `shown` lines.
fn hint(program: &Program, (head, text): Total, shown: &RangeInclusive<u64>) -> Option<InlayHint> {
    let position = program.range(head).end;
    shown.contains(&position.line.into()).then(|| InlayHint {
        position,
        label: text.into(),
        padding_left: Some(true),
        padding_right: None,
        kind: None,
        text_edits: None,
        tooltip: None,
        data: None,
    })
}

/// Returns the totals for the declarations in a file.
pub fn totals(program: &Program, file: FileId) -> Vec<Total> {
    let c = &program.compilation;
    let all = [racks(c), fabrics(c), networks(c), pools(c), workloads(c), gateways(c)];
    all.into_iter().flatten().filter(|(head, _)| head.file == file).collect()
}

/// The hint of an array shows its fullest rack.
fn racks(c: &Compilation) -> Vec<Total> {
    let racks = Vec::from_iter(c.design.racks.iter().zip(c.topology.loads(&c.design)));

    let mut totals = Vec::new();
    for array in racks.chunk_by(|(a, _), (b, _)| a.at.head == b.at.head) {
        let fullest = array.iter().rev().max_by_key(|(_, load)| Power::of(load).watts);
        let Some((rack, load)) = fullest else { continue };

        let is_alike = |(_, other): &(_, &Load)| {
            other.units == load.units && other.power.value == load.power.value
        };
        let name =
            if array.iter().all(is_alike) { String::new() } else { format!("{}: ", rack.name) };
        let budget = rack.power.map_or(String::new(), |budget| format!(" of {budget}"));
        // A hint stands in source code, so it uses the language's notation.
        let (power, units) = (Power::of(load).text().replace(" kW", "kW"), load.units);
        totals.push((rack.at.head, format!("{name}{power}{budget}, {units} of {}U", rack.height)));
    }
    totals
}

fn fabrics(c: &Compilation) -> Vec<Total> {
    let fabrics = c.design.fabrics.with_ids();
    let planned = fabrics.map(|(id, fabric)| (fabric.at.head, &c.topology.fabrics[id]));
    let planned = planned.filter(|(_, plan)| !plan.tiers.is_empty());
    planned.map(|(head, plan)| (head, switches(plan))).collect()
}

fn switches(plan: &FabricPlan) -> String {
    let tiers: Vec<String> =
        plan.tiers.iter().map(|(tier, _, n)| format!("{n} {}", tier.noun(*n))).collect();
    let ratio = plan.ratio_text();
    tiers.join(", ") + &ratio.map_or(String::new(), |ratio| format!(", {ratio}"))
}

fn networks(c: &Compilation) -> Vec<Total> {
    let networks = c.design.networks.with_ids().filter(|(_, network)| network.sound);
    networks.map(|(id, network)| (network.at.head, address_usage(c, id, network))).collect()
}

fn address_usage(c: &Compilation, id: NetworkId, network: &Network) -> String {
    let used = c.topology.addresses.iter().filter(|address| address.network == id).count();
    let (used, all) = (grouped(used as i128), grouped(capacity(network) as i128));
    format!("{used} of {all} addresses")
}

fn pools(c: &Compilation) -> Vec<Total> {
    let views = view::pools::all(c);

    let mut totals = Vec::new();
    for (id, pool) in c.design.pools.with_ids() {
        let hosts = count_of(pool.hosts.len(), "host");
        let text = match views.iter().find(|view| view.id == id).map(|view| view.count_gpus()) {
            None | Some(0) => hosts,
            Some(gpus) => format!("{hosts}, {}", count_of(gpus, "GPU")),
        };
        totals.push((pool.at.head, text));
    }
    totals
}

fn gateways(c: &Compilation) -> Vec<Total> {
    let ports =
        |gateway| crate::support::base::names::count_of(c.design.routes_of(gateway).len(), "port");
    let valid = c.design.gateways.iter().filter(|gateway| gateway.sound);
    valid
        .map(|gateway| (gateway.at.head, format!("{}; {}", gateway.summary(), ports(gateway))))
        .collect()
}

fn workloads(c: &Compilation) -> Vec<Total> {
    let mut totals = Vec::new();
    for (id, workload) in c.design.workloads.with_ids() {
        let gpus = view::workloads::gpus(c, id);
        let unit = if workload.slice.is_some() { "MIG instance" } else { "GPU" };
        totals.extend((gpus > 0).then(|| (workload.at.head, count_of(gpus as usize, unit))));
    }
    totals
}

/// The GPU memory calculation of the workload at `head`, in Markdown, if it contains `target`.
pub fn memory_steps(c: &Compilation, head: Span, target: Span) -> String {
    if !(head.start..head.end).contains(&target.start) {
        return String::new();
    }
    let Some(workload) = c.design.workloads.iter().find(|workload| workload.at.head == head) else {
        return String::new();
    };

    let subject = format!("workload `{}`", workload.name);
    let by_rule =
        ["AIC1023", "AIC1024"].into_iter().filter_map(|code| c.why(crate::rules::find(code)?));

    let mut text = String::new();
    for calculation in by_rule.flatten().filter(|calculation| calculation.subject == subject) {
        for step in calculation.steps {
            text += &format!("\n- {step}");
        }
    }
    text
}
