//! Writes a design that describes an existing cluster: `aic import`.

mod cabling;
mod cluster;
mod draft;
mod gpus;
mod machine;
mod pool;
mod system;
mod writer;

use std::collections::BTreeMap;

use crate::Compilation;
use crate::base::compact::Order as _;
use crate::base::names::{count_of, device, in_numbers};
use crate::base::{SourceMap, Span};
use crate::evidence::Observed;
use crate::evidence::kubernetes::KubeNode;
use draft::Names;
use gpus::Gpus;
use machine::{Hardware, Machine};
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

    let mut notes = Vec::new();
    let mut machines = machine::machines(observed, &mut notes);
    let fabrics = cabling::fabrics(observed, &mut machines, &mut Names::default());
    assign_matrices(observed, sources, &mut machines, &mut notes);

    // Any input can add a host or its GPUs, so their models come last.
    machine::add_reported_gpus(observed, &mut machines);
    if machines.is_empty() {
        return Err("the input has no hosts; pass the output of `kubectl get nodes -o json`, an \
            inventory, a cable list or the output of `nvidia-smi topo -m`"
            .into());
    }
    machines.order_by(|a, b| in_numbers(&a.name).cmp(&in_numbers(&b.name)));

    let files = Writer { name, observed, machines: &machines, fabrics: &fabrics }.files(&mut notes);
    let assumptions = files["cluster.aic"].matches("// Assumed: ").count();
    let compilation = crate::compile(&files, "cluster.aic", Default::default());
    Ok(Imported { files, assumptions, notes, compilation })
}

/// The first read error, incomplete Node or invalid capacity in the input, with its location.
fn input_error(observed: &Observed) -> Option<(Span, String)> {
    if let Some(error) = observed.errors.first() {
        return Some(error.clone());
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

/// Gives each output of `nvidia-smi topo -m` to the hosts that it describes.
/// If `machines` is empty, adds one placeholder host per matrix.
fn assign_matrices(
    observed: &Observed,
    sources: &SourceMap,
    machines: &mut Vec<Machine>,
    notes: &mut Vec<String>,
) {
    let count = observed.matrices().count();
    if machines.is_empty() && count > 0 {
        machines.extend((0..count).map(|number| Machine::new(&format!("gpu-{number}"))));
        notes.push("the input has no host names; set `hostname` and the number of hosts".into());
    }

    for (index, matrix) in observed.matrices().enumerate() {
        let path = &sources.get(matrix.at.file).name;
        let gpus = matrix.gpus.len() as i128;
        let named = hardware_named_in(path, machines);

        let described = described_hardware(machines, gpus, named.as_ref());
        let is_repetition = named.is_some_and(|hardware| hardware.matrix.is_some());
        if described.is_empty() && !is_repetition {
            notes.push(format!(
                "{path} was not used, because no other host has {}",
                count_of(matrix.gpus.len(), "GPU")
            ));
        }
        for hardware in described {
            hardware.gpus.get_or_insert(Gpus::of_matrix(gpus));
            hardware.matrix = Some(index);
        }
    }
}

fn hardware_named_in(path: &str, machines: &[Machine]) -> Option<Hardware> {
    let parts = Vec::from_iter(path.split('/').map(device));
    let named = machines.iter().find(|machine| parts.contains(&device(&machine.name)))?;
    Some(named.hardware.clone())
}

/// Selects the hardware that has no topology matrix yet and fits a matrix with `gpu_count` GPUs.
/// `named` is the hardware of the host in the matrix's file path. If it is set, hardware with GPUs
/// must equal it. If no host has known GPUs, selects the hosts without a Node object.
fn described_hardware<'m>(
    machines: &'m mut [Machine],
    gpu_count: i128,
    named: Option<&Hardware>,
) -> Vec<&'m mut Hardware> {
    let has_gpu_hosts = machines.iter().any(|machine| machine.hardware.gpus.is_some());

    let mut described = Vec::new();
    for Machine { hardware, node, .. } in machines {
        let fits = match &hardware.gpus {
            Some(gpus) => gpus.count == gpu_count && named.is_none_or(|named| named == hardware),
            None => node.is_none() && !has_gpu_hosts,
        };
        if fits && hardware.matrix.is_none() {
            described.push(hardware);
        }
    }
    described
}

fn references(names: &[String]) -> String {
    match names {
        [name] => name.clone(),
        _ => format!("[{}]", names.join(", ")),
    }
}
