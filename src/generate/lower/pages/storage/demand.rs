//! The capacity, throughput and ports that the workloads need from a storage.

use std::fmt::Write as _;

use num_traits::Zero as _;

use super::{bytes, rate};
use crate::generate::Compilation;
use crate::language::design::{Design, Storage, StorageId};
use crate::plan::topology::ports::{self, Mbps};
use crate::plan::topology::storage::demand::{Demand, checkpoints, reads, writes};
use crate::support::base::Rational;
use crate::support::base::names::count_of;
use crate::support::base::quantity::total;

pub(super) fn section(c: &Compilation, id: StorageId, out: &mut String) {
    let (design, storage) = (&c.design, &c.design.storages[id]);
    out.push_str("\n### Demand\n\n| | Calculation | Value |\n|---|---|---|\n");
    capacity_row(design, id, out);

    let needs = [
        rate_row("sustained reads", "`epoch` and a volume with `holds`", &reads(design, id), out),
        rate_row("checkpoint writes", "`checkpoint`", &writes(design, id), out),
        quick_write_row(design, id, out),
        restore_row(design, id, out),
    ];
    if !storage.is_of_one_host() && needs[..2].contains(&None) {
        guidance_rows(design, port_rate(c, storage), out);
    }

    if !storage.is_of_one_host()
        && let Some(peak) = needs.into_iter().flatten().max()
        && let Some(port) = port_rate(c, storage)
    {
        let count = (peak / ports::bytes(port.into())).ceil();
        let (peak, port) = (rate(Some(peak)), ports::quantity(port));
        let _ = writeln!(out, "| ports for the clients | {peak} / {port} | at least {count} |");
        let _ = writeln!(out, "| redundant ports | the same on a second switch | {} |", count * 2);
    }
}

fn capacity_row(design: &Design, id: StorageId, out: &mut String) {
    let volumes = Vec::from_iter(design.volumes.iter().filter(|volume| volume.storage == id));
    if volumes.is_empty() {
        out.push_str("| capacity | the design has no volume here | unknown |\n");
        return;
    }

    let size = bytes(Some(total(volumes.iter().map(|volume| volume.size.value))));
    let extent = if design.storages[id].local().is_some() { " per host" } else { "" };
    let _ = writeln!(out, "| capacity | {} | {size}{extent} |", count_of(volumes.len(), "volume"));
}

/// Writes the sum of some demands. Without any, it names the `fields` that state one.
fn rate_row(name: &str, fields: &str, all: &[Demand], out: &mut String) -> Option<Rational> {
    let sum = (!all.is_empty()).then(|| total(all.iter().map(|demand| demand.rate)));
    let calculation = match sum {
        Some(_) => Vec::from_iter(all.iter().map(|demand| demand.line.as_str())).join("; "),
        None => format!("no workload here has {fields}"),
    };

    let _ = writeln!(out, "| {name} | {calculation} | {} |", rate(sum));
    sum
}

/// The GPUs wait while a job writes, so a short write is worth more than the minimum.
fn quick_write_row(design: &Design, id: StorageId, out: &mut String) -> Option<Rational> {
    let (job, checkpoint) =
        checkpoints(design, id).max_by_key(|(_, checkpoint)| checkpoint.size.value)?;
    let needed = checkpoint.size.value / 60;
    let _ = writeln!(
        out,
        "| a checkpoint in one minute | `{}` writes {} | {} |",
        job.name,
        checkpoint.size,
        rate(Some(needed))
    );
    Some(needed)
}

/// The lowest and highest MB/s per GPU, rounded outward. Source: "Storage Architecture" in NVIDIA's
/// DGX SuperPOD reference architectures for H100, B200, B300 and GB200.
const GUIDANCE: [(&str, [i128; 2]); 2] = [("reads", [50, 500]), ("writes", [25, 250])];

fn guidance_rows(design: &Design, port: Option<Mbps>, out: &mut String) {
    let gpus: usize = design.hosts.iter().map(|host| host.system.gpus().count()).sum();
    if gpus == 0 {
        return;
    }

    for (name, [low, high]) in GUIDANCE {
        let [from, to] =
            [low, high].map(|each| rate(Some((each * 1_000_000 * gpus as i128).into())));
        let calculation =
            format!("NVIDIA's {low} to {high} MB/s for training × {}", count_of(gpus, "GPU"));
        let _ = writeln!(out, "| guidance for {name} | {calculation} | {from} to {to} |");
    }

    let (Some(port), [(_, reads), _]) = (port, GUIDANCE) else { return };
    let [from, to] = reads.map(|each| {
        (Rational::from(each * 1_000_000 * gpus as i128) / ports::bytes(port.into())).ceil()
    });
    let port = ports::quantity(port);
    let _ = writeln!(
        out,
        "| ports for the guidance | reads / {port} | {from} to {to}, doubled for redundancy |"
    );
}

/// Writes the highest rate that a restore needs to meet its `restore_within`.
fn restore_row(design: &Design, id: StorageId, out: &mut String) -> Option<Rational> {
    let restores = checkpoints(design, id).filter_map(|(workload, checkpoint)| {
        let within = checkpoint.restore_within.filter(|time| !time.value.is_zero())?;
        let (readers, size) = (checkpoint.readers, checkpoint.size);
        let line = format!("`{}` reads {readers} × {size} within {within}", workload.name);
        Some((size.value * i128::from(readers) / within.value, line))
    });

    let (needed, line) = restores.max()?;
    let _ = writeln!(out, "| restore of a checkpoint | {line} | {} |", rate(Some(needed)));
    Some(needed)
}

/// The rate of the uplinks that lead to the storage, or else of the fastest host port beside it.
fn port_rate(c: &Compilation, storage: &Storage) -> Option<Mbps> {
    let design = &c.design;
    let id = design.networks[design.storage_network(storage).or(design.node_network())?].fabric;

    let graph = c.topology.intact(design);
    let (mesh, hosts) = (graph.mesh(id), graph.server(storage).hosts);
    let rate = match mesh.exits.first() {
        Some(exit) if hosts.is_empty() => Some(exit.rate),
        _ if hosts.is_empty() => mesh.ports().iter().map(|port| port.line_rate).max(),
        _ => hosts.iter().flat_map(|host| mesh.ports_of(*host)).map(|port| port.line_rate).max(),
    };
    rate.filter(|rate| *rate > 0)
}
