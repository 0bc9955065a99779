//! Generates `storage/plan.md`, which shows the layout and how capacity and throughput are
//! calculated.

use std::fmt::Write as _;

use super::Artifacts;
use crate::generate::Compilation;
use crate::language::design::{
    Checkpoint, Design, FailureDomain, Storage, StorageId, StoragePart, VolumeId, Workload,
};
use crate::plan::topology::graph::{Limit, Path};
use crate::plan::topology::path::{Step, narrowest};
use crate::plan::topology::storage::{
    Figures, domains, efficiencies, figures, planned_figures, restorable, usable_share,
};
use crate::support::base::quantity::{decimal, find_unit};
use crate::support::base::{Dimension, Quantity, Rational};

/// Adds `storage/plan.md` to the bundle.
pub fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    let d = &c.design;
    if d.storages.is_empty() {
        return;
    }
    let mut out = format!(
        "# Storage plan for {}\n\nThese values are calculated from disk data sheets. A value is \
        `unknown` if the data sheet omits it. Throughput values are upper bounds. Run the \
        acceptance tests to measure actual throughput.\n",
        d.cluster.name
    );
    d.storages.iter().for_each(|storage| section(c, storage, &mut out));
    volumes(d, &mut out);
    paths_section(c, &mut out);
    out.extend(d.storages.ids().into_iter().filter_map(|id| total_checkpoint_load(d, id)));
    out.extend(d.workloads.iter().filter_map(|workload| checkpoints(c, workload)));
    artifacts.text("storage/plan.md", out);
}

fn format_quantity(value: Option<Rational>, dimension: Dimension, unit: &str) -> String {
    value.map_or("unknown".into(), |v| {
        Quantity { unit: find_unit(unit), ..Quantity::new(v, dimension) }.to_string()
    })
}

fn bytes(value: Option<Rational>) -> String {
    format_quantity(value, Dimension::Bytes, "TB")
}

fn rate(value: Option<Rational>) -> String {
    format_quantity(value, Dimension::Rate, "GB/s")
}

fn percent(share: Rational, digits: u32) -> String {
    decimal(share * Rational::from_integer(100), digits)
}

/// The number of raw bytes written per byte of data.
fn write_amplification(part: &StoragePart) -> Rational {
    let (n, m) = part.factor();
    Rational::new(n, m)
}

/// Writes the capacity and throughput table of one storage backend.
fn section(c: &Compilation, storage: &Storage, out: &mut String) {
    let d = &c.design;
    let f = planned_figures(d, &c.topology, storage);
    let groups = d.disks_of(storage);
    let terms = Vec::from_iter(
        groups.iter().map(|own| format!("{} hosts × {} disks", own.hosts.len(), own.facts.count)),
    );
    let disks = if terms.is_empty() { "declared".into() } else { terms.join(" + ") };
    let _ = write!(
        out,
        "\n## {} ({})\n\n| | Calculation | Value |\n|---|---|---|\n| raw | {disks} | {} |\n",
        storage.name,
        storage.word(),
        bytes(f.raw)
    );
    heal_rows(d, storage, f.raw, out);
    for (part, usable) in storage.parts().iter().zip(&f.parts) {
        out.push_str(&part_rows(d, storage, part, *usable));
    }
    out.push_str(&read_row(storage, &f));
    out.push_str(&write_row(storage, &f));
    if storage.is_of_one_host() {
        out.push_str(
            "\nIf a disk fails, all volumes that use it are lost. Do not use this storage \
            for data that you must keep.\n",
        );
    }
}

/// Reports whether each part of a Ceph cluster can recover from the loss of a host or a rack.
fn heal_rows(d: &Design, storage: &Storage, raw: Option<Rational>, out: &mut String) {
    let (Some(raw), Some(ceph)) = (raw.filter(|r| *r > Rational::from_integer(0)), storage.ceph())
    else {
        return;
    };
    let filled = raw * ceph.fill.value;
    let share = percent(ceph.fill.value, 1);
    let _ =
        writeln!(out, "| filled to {share} % (fill) | raw × {share} % | {} |", bytes(Some(filled)));
    for part in &ceph.parts {
        for lost in [FailureDomain::Host, FailureDomain::Rack, FailureDomain::Zone] {
            let has_racks = ceph.hosts.iter().any(|host| d.hosts[*host].rack.is_some());
            let applies = lost == FailureDomain::Host
                || lost == part.failure_domain
                || lost == FailureDomain::Rack && has_racks;
            if applies {
                out.push_str(&heal_row(d, storage, part, lost, raw));
            }
        }
    }
}

fn heal_row(
    d: &Design,
    storage: &Storage,
    part: &StoragePart,
    lost: FailureDomain,
    raw: Rational,
) -> String {
    let cells = match restorable(d, storage, part, lost) {
        Some(recovery) if !recovery.is_complete => format!(
            "CRUSH can miss the few {}s that lack a copy | no recovery is promised",
            part.failure_domain
        ),
        Some(recovery) => format!(
            "the rest × Ceph's backfill ratio / imbalance | {}: can recover if at most {} % full",
            bytes(Some(recovery.bytes)),
            percent(recovery.bytes / raw, 1)
        ),
        None => format!(
            "too few {}s remain, or several fail at once | no recovery is promised",
            part.failure_domain
        ),
    };
    format!("| {}: one {lost} lost | {cells} |\n", part.name)
}

/// Reports the maximum capacity and the failure domains of one part of a Ceph cluster.
fn part_rows(d: &Design, storage: &Storage, part: &StoragePart, usable: Rational) -> String {
    let share = usable_share(d, storage, part);
    let (n, m) = part.factor();
    let redundancy =
        part.erasure.map_or(format!("{} replicas", part.replicas), |(k, m)| format!("{k} + {m}"));
    let available = domains(d, storage, part.failure_domain).len() as i64;
    format!(
        "| {} {} ({redundancy}) | raw × {} % × {m} / {n}, if it uses all raw capacity | {} |\n| \
        failure domains of {} | needs {} of {available} {}s | {} spare |\n",
        part.kind,
        part.name,
        percent(share, 2),
        bytes(Some(usable)),
        part.name,
        part.width(),
        part.failure_domain,
        available - part.width()
    )
}

fn read_row(storage: &Storage, f: &Figures) -> String {
    let disks = rate(f.disk_read);
    let sum = match f.ports {
        _ if storage.hosts().is_empty() => "declared".to_owned(),
        Some(ports) => {
            format!("the lower of disks ({disks}) and network ports ({})", rate(Some(ports)))
        }
        None => format!("disks {disks}"),
    };
    let share = storage.ceph().map(|_| format!("{} % of ", percent(efficiencies(storage)[0], 0)));
    format!("| read | {}{sum} | {} |\n", share.unwrap_or_default(), rate(f.read))
}

fn write_row(storage: &Storage, f: &Figures) -> String {
    let write = rate(f.write);
    match storage.parts().first() {
        Some(part) => format!(
            "| write to {} | {} % of the lower of disks and network ports, with each byte \
            written {} times | {write} |\n",
            part.name,
            percent(efficiencies(storage)[1], 0),
            decimal(write_amplification(part), 2)
        ),
        None if storage.hosts().is_empty() => format!("| write | declared | {write} |\n"),
        None => format!("| write | disks | {write} |\n"),
    }
}

fn volumes(d: &Design, out: &mut String) {
    if d.volumes.is_empty() {
        return;
    }
    out.push_str(
        "\n## Volumes\n\n| Volume | Storage | Size | Raw size with redundancy | Access |\n\
        |---|---|---|---|---|\n",
    );
    for volume in &d.volumes {
        let storage = &d.storages[volume.storage];
        let part = volume.part.and_then(|p| storage.parts().get(p)).or(storage.parts().first());
        let raw = volume.size.value * part.map_or(Rational::from_integer(1), write_amplification);
        let _ = writeln!(
            out,
            "| {} | {} | {} | {} | {} |",
            volume.name,
            storage.name,
            volume.size,
            bytes(Some(raw)),
            volume.access
        );
    }
}

/// Writes the throughput of each path segment between a workload and its volumes.
fn paths_section(c: &Compilation, out: &mut String) {
    let (mut rows, mut notes) = (String::new(), String::new());
    for workload in &c.design.workloads {
        workload
            .mounts
            .iter()
            .for_each(|mount| path_rows(c, workload, mount.volume, &mut rows, &mut notes));
    }
    if !rows.is_empty() {
        let _ = write!(
            out,
            "\n## Throughput from workloads to volumes\n\n| Workload | Volume | Path segment | \
            Read | Write |\n|---|---|---|---|---|\n{rows}\n{notes}"
        );
    }
}

fn path_rows(
    c: &Compilation,
    workload: &Workload,
    volume: VolumeId,
    rows: &mut String,
    notes: &mut String,
) {
    let volume = &c.design.volumes[volume];
    let storage = &c.design.storages[volume.storage];
    let path = c.topology.intact(&c.design).workload_path(workload, storage, volume.part);
    let Some(Path { steps, transport, unchecked }) = path.filter(|_| !storage.is_of_one_host())
    else {
        return;
    };
    let unchecked = unchecked.map_or(String::new(), |parts| format!(" Not checked: {parts}."));
    let (name, transport) = (&workload.name, transport.as_str());
    let _ = writeln!(notes, "- {name} reaches {} over {transport}.{unchecked}", volume.name);
    let [read, write] = narrowest(&steps);
    let mark = |step: &Step, narrowest: Option<(&str, Rational)>| {
        let narrowest = narrowest.is_some_and(|(name, _)| name == step.name);
        if steps.len() > 1 && narrowest { " (bottleneck)" } else { "" }
    };
    for step in &steps {
        let _ = writeln!(
            rows,
            "| {} | {} | {} | {}{} | {}{} |",
            workload.name,
            volume.name,
            step.name,
            rate(step.read),
            mark(step, read),
            rate(step.write),
            mark(step, write)
        );
    }
}

/// Reports the combined write load if several workloads write checkpoints to one storage backend.
fn total_checkpoint_load(d: &Design, storage: StorageId) -> Option<String> {
    let all = d.workloads.iter().filter_map(|workload| workload.checkpoint());
    let on_storage = all.filter(|checkpoint| d.volumes[checkpoint.volume].storage == storage);
    let demand = on_storage.clone().fold(Rational::from_integer(0), |sum, checkpoint| {
        sum + checkpoint.size.value / checkpoint.every.value.max(Rational::from_integer(1))
    });
    (on_storage.count() > 1).then(|| {
        format!(
            "\nCheckpoints on `{}` write a combined average of {}. The maximum write throughput is \
            {}.\n",
            d.storages[storage].name,
            rate(Some(demand)),
            rate(figures(d, &d.storages[storage]).write)
        )
    })
}

/// Reports the time and disk space that a workload's checkpoints need.
fn checkpoints(c: &Compilation, workload: &Workload) -> Option<String> {
    let (d, path) = (&c.design, c.topology.intact(&c.design).checkpoint_path(workload));
    let checkpoint = workload.checkpoint()?;
    let Checkpoint { size, every, keep, readers, .. } = checkpoint;
    let volume = &d.volumes[checkpoint.volume];
    let times = |count: i64| size.value * Rational::from_integer(count.into());
    Some(format!(
        "\n## Checkpoints of {}: {size} every {every}\n\n| | Calculation | Value |\n|---|---|---|\n\
        | write | {size} / write rate | {} |\n| restore | {readers} readers × {size} / read rate | \
        {} |\n| disk space | ({keep} + 1) × {size} | {} of {} |\n",
        workload.name,
        time(path.as_ref().and_then(Path::write), size.value),
        time(path.as_ref().and_then(Path::read), times(*readers)),
        Quantity { value: times(keep + 1), ..*size },
        volume.size,
    ))
}

fn time(limit: Option<Limit>, bytes: Rational) -> String {
    limit.map_or("unknown".to_owned(), |limit| {
        let bound = if limit.is_partial { "at least " } else { "" };
        format!("{bound}{} s", decimal(bytes / limit.rate, 1))
    })
}
