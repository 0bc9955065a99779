//! The stages between the workloads and a storage, and the narrowest of them.

use std::fmt::Write as _;

use super::{ESTIMATE, UPPER_BOUND, rate};
use crate::generate::Compilation;
use crate::language::design::{Storage, StorageId, Volume, Workload};
use crate::plan::topology::graph::{CONNECTIONS, DECLARED, DISKS, Limit, Path};
use crate::plan::topology::path::{Step, narrowest};
use crate::plan::topology::storage::erasure;
use crate::support::base::Rational;
use crate::support::base::compact::set_of;

pub(super) fn section(c: &Compilation, id: StorageId, out: &mut String) {
    let (design, storage) = (&c.design, &c.design.storages[id]);
    let (mut rows, mut notes) = (String::new(), String::new());
    let mut advice = set_of(erasure::advice(design, id));

    if !storage.is_of_one_host() {
        for workload in design.workloads.iter() {
            let volumes = workload.mounts.iter().map(|mount| &design.volumes[mount.volume]);
            for volume in volumes.filter(|volume| volume.storage == id) {
                let graph = c.topology.intact(design);
                let Some(path) = graph.workload_path(workload, storage, volume.part) else {
                    continue;
                };

                step_rows(storage, workload, volume, &path.steps, &mut rows);
                notes += &summary(workload, volume, &path);
                let limits = [path.read(), path.write()].into_iter().flatten();
                advice.extend(limits.filter_map(|limit| limit.advice).map(str::to_owned));
            }
        }
    }

    if !rows.is_empty() {
        let _ = write!(
            out,
            "\n### Bottleneck\n\n{notes}\n| Workload | Volume | Path segment | Read | Write | \
            Basis |\n|---|---|---|---|---|---|\n{rows}"
        );
    }
    for text in advice {
        let _ = writeln!(out, "\nAdvice: {text}.");
    }
}

fn summary(workload: &Workload, volume: &Volume, path: &Path) -> String {
    let (name, transport) = (&workload.name, path.transport.as_str());
    let mut text = format!("- {name} reaches {} over {transport}.", volume.name);

    if let Some(parts) = &path.unchecked {
        let _ = write!(text, " Not checked: {parts}.");
    }
    for (verb, limit) in [("reads", path.read()), ("writes", path.write())] {
        let Some(Limit { stage, rate: value, is_partial, .. }) = limit else { continue };
        let bound = if is_partial { "at most " } else { "" };
        let _ = write!(text, " It {verb} {bound}{} ({stage}).", rate(Some(value)));
    }
    text + "\n"
}

fn step_rows(
    storage: &Storage,
    workload: &Workload,
    volume: &Volume,
    steps: &[Step],
    rows: &mut String,
) {
    let [read, write] = narrowest(steps);

    for step in steps {
        let cell = |value, narrowest: Option<(&str, Rational)>| {
            let is_narrowest = narrowest.is_some_and(|(name, _)| name == step.name);
            rate(value) + if steps.len() > 1 && is_narrowest { " (bottleneck)" } else { "" }
        };

        let _ = writeln!(
            rows,
            "| {} | {} | {} | {} | {} | {} |",
            workload.name,
            volume.name,
            step.name,
            cell(step.read, read),
            cell(step.write, write),
            basis(storage, step)
        );
    }
}

fn basis(storage: &Storage, step: &Step) -> &'static str {
    match step.name {
        _ if step.read.or(step.write).is_none() => "–",
        CONNECTIONS => ESTIMATE,
        DECLARED => "declared",
        DISKS if storage.ceph().is_some() => ESTIMATE,
        _ => UPPER_BOUND,
    }
}
