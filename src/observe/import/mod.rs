//! Writes a design that describes an existing cluster: `aic import`.

mod cabling;
mod cluster;
mod draft;
mod gpus;
mod machine;
mod models;
mod nvlinks;
mod pool;
mod reports;
mod system;
mod writer;

use std::collections::BTreeMap;

use crate::generate::Compilation;
use crate::observe::evidence::Observed;
use crate::observe::evidence::kubernetes::KubeNode;
use crate::support::base::compact::Order as _;
use crate::support::base::names::in_numbers;
use crate::support::base::{SourceMap, Span};
use draft::Names;
use gpus::Library;
use reports::Reports;
use writer::Writer;

/// An imported design.
#[non_exhaustive]
pub struct Imported {
    /// The contents of `cluster.aic` and of the files that it uses, by name.
    pub files: BTreeMap<String, String>,
    /// The number of values that the evidence does not show. Each has a comment.
    pub assumptions: usize,
    /// What the user should know about the result.
    pub notes: Vec<String>,
    /// The compiled design.
    pub compilation: Compilation,
}

/// Writes a design with the given name from the evidence in `sources`.
///
/// # Errors
/// Fails if the evidence is truncated or names no hosts.
pub fn import(name: &str, observed: &Observed, sources: &SourceMap) -> Result<Imported, String> {
    if let Some((at, error)) = input_error(observed) {
        return Err(format!("{}: {error}", sources.location(at)));
    }

    let library = Library::load();
    let mut notes = Vec::new();
    for (at, doubt) in &observed.errors {
        notes.push(format!("{}: {doubt}; the design does not need it", sources.location(*at)));
    }

    // The first pass collects the facts of all inputs, so that no guess can replace one.
    let mut machines = machine::machines(observed, &library, &mut notes);
    machine::note_node_state(&machines, &mut notes);
    let cablings = cabling::collect(observed, &mut machines, &mut notes);
    machine::round_memory(&mut machines);
    let reports = Reports::collect(observed, sources, &library, &mut machines, &mut notes);
    if machines.is_empty() {
        return Err("the input has no hosts; pass the output of `kubectl get nodes -o json`, an \
            inventory, a cable list or the output of `nvidia-smi topo -m`"
            .into());
    }

    // The second pass guesses what is still missing.
    reports.guess_missing(&mut machines, &mut notes);
    let fabrics = cabling::fabrics(&cablings, &mut Names::default());
    machine::round_memory(&mut machines);
    machines.order_by(|a, b| in_numbers(&a.name).cmp(&in_numbers(&b.name)));

    let files = Writer { name, observed, machines: &machines, fabrics: &fabrics }.files(&mut notes);
    let assumptions = files["cluster.aic"].matches("// Assumed: ").count();
    let compilation = crate::generate::compile(&files, "cluster.aic", Default::default());
    Ok(Imported { files, assumptions, notes, compilation })
}

/// The first doubt about what a host has, incomplete Node or invalid capacity, with its location.
fn input_error(observed: &Observed) -> Option<(Span, String)> {
    if let Some(error) = observed.errors.iter().find(|(at, _)| !observed.health_doubts.contains(at))
    {
        return Some(error.clone());
    }

    for fact in &observed.facts {
        if let crate::observe::evidence::facts::Value::NumaNodes(lists) = &fact.value
            && let Some(list) = lists.iter().find(|list| !is_cpu_list(list))
        {
            return Some((fact.at, format!("`{list}` is not a list of CPUs, such as `0-3,8`")));
        }
    }

    let required = ["metadata.name", "status.capacity.cpu", "status.capacity.memory"];
    for node in observed.of_kind("Node") {
        if !required.iter().all(|path| node.has(path)) {
            let error = "the Node has no name or no `status.capacity`; the dump may be truncated";
            return Some((node.span, error.into()));
        }
    }

    for node in observed.of_kind("Node") {
        for (name, amount) in node.get_path("status.capacity")?.entries() {
            if KubeNode(node).capacity(name).is_none() {
                return Some((amount.span, format!("the capacity of `{name}` is not a quantity")));
            }
        }
    }
    None
}

/// The list of a NUMA node without CPUs is empty.
fn is_cpu_list(text: &str) -> bool {
    text.split_terminator(',').all(|range| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        matches!([first, last].map(str::parse::<u16>), [Ok(first), Ok(last)] if first <= last)
    })
}

fn references(names: &[String]) -> String {
    match names {
        [name] => name.clone(),
        _ => format!("[{}]", names.join(", ")),
    }
}
