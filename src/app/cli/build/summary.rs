//! The summary that `aic build` prints.

use crate::plan::topology::fabric::reserve;
use std::path::Path;

use crate::app::cli::check::counts;
use crate::generate::Compilation;
use crate::generate::bundle::Written;
use crate::generate::lower::{choices_of, pages};
use crate::generate::view::Totals;
use crate::generate::view::pools::{self, PoolView};
use crate::generate::view::queues::{self, QueueView};
use crate::language::design::{Design, Fabric, Pool};
use crate::plan::topology::{FabricPlan, nics};
use crate::support::base::Severity;
use crate::support::base::names::{count_of, grouped};

/// Summarizes the cluster and the written files after a build.
pub fn summary(c: &Compilation, dir: &Path, written: Written, files: usize) -> String {
    let d = &c.design;
    let mut lines = Vec::new();
    if d.cluster.is_layer {
        lines.push(format!(
            "{}, because the design has no `control_plane`.",
            pages::layer::INSTALLS_NO_CLUSTER
        ));
    }
    lines.push(cluster_line(c));
    let views = pools::all(c);
    for (id, pool) in d.pools.with_ids() {
        lines.push(pool_line(pool, views.iter().find(|view| view.id == id)));
    }
    for (id, fabric) in d.fabrics.with_ids() {
        lines.push(fabric_line(fabric, &c.topology.fabrics[id]));
        lines.extend(reserve::of(d, &c.topology, id).map(|reserve| format!("    {reserve}")));
    }
    lines.extend(queue_lines(c));
    lines.extend(ports_line(d, dir));
    lines.extend(assumptions_line(c));

    let advice = if c.count(Severity::Advice) > 0 { " (see `aic check --advice`)" } else { "" };
    lines.push(format!("  {}{advice}{}", counts(c, ""), crate::app::cli::skipped::summary(c)));
    lines.push(files_line(dir, written, files));
    lines.join("\n")
}

fn cluster_line(c: &Compilation) -> String {
    let Totals { hosts, gpus, .. } = Totals::of(c);
    format!("{}: {}, {}", c.design.cluster.name, count_of(hosts, "host"), count_of(gpus, "GPU"))
}

fn pool_line(pool: &Pool, view: Option<&PoolView>) -> String {
    let mut line = format!("  pool {:<16} {}", pool.name, count_of(pool.hosts.len(), "host"));
    for (model, count) in view.iter().flat_map(|view| &view.gpus) {
        line += &format!(", {} × {model}", grouped(*count as i128));
    }
    line
}

fn fabric_line(fabric: &Fabric, plan: &FabricPlan) -> String {
    if fabric.existing && plan.switches.is_empty() {
        return format!("  fabric {:<14} existing, no switches are planned", fabric.name);
    }
    let switches = count_switches(plan);
    let links: i64 = plan.cables.values().sum();
    let links = count_of(links.max(0) as usize, "link");
    let ratio = plan.ratio_text().map(|ratio| format!(", {ratio}"));
    format!("  fabric {:<14} {switches}, {links}{}", fabric.name, ratio.unwrap_or_default())
}

fn count_switches(plan: &FabricPlan) -> String {
    let count: i64 = plan.tiers.iter().map(|(.., count)| count).sum();
    count_of(count.max(0) as usize, "switch")
}

/// Queues with the same figures share a line.
fn queue_lines(c: &Compilation) -> Vec<String> {
    let mut groups = Vec::<(String, Vec<String>)>::new();
    let (scopes, views) = queues::all(c);
    for QueueView { queue, requested, allowances, devices, .. } in views {
        let Some(gpus) = queue.gpus else { continue };
        let requested = grouped(requested);
        let quotas =
            scopes.iter().zip(allowances).filter_map(|(scope, allowance)| match allowance {
                queues::Allowance::Quota { nominal, .. } if nominal > 0 => Some((scope, nominal)),
                _ => None,
            });
        let figures = if quotas.clone().any(|(scope, _)| scope.has_instances()) {
            let quotas = quotas.map(|(scope, nominal)| scope.amount(nominal as usize));
            format!("{} requested, of {}", devices.text(), Vec::from_iter(quotas).join(" and "))
        } else {
            format!("{requested} of {} requested", count_of(gpus as usize, "GPU"))
        };

        match groups.iter_mut().find(|(known, _)| *known == figures) {
            Some((_, names)) => names.push(queue.name.clone()),
            None => groups.push((figures, vec![queue.name.clone()])),
        }
    }

    let line = |(figures, names): (String, Vec<String>)| match &names[..] {
        [only] => format!("  queue {only:<15} {figures}"),
        [first, second] => format!("  {:<21} {figures} in each: {first} and {second}", "2 queues"),
        _ => {
            let (count, last) = (count_of(names.len(), "queue"), &names[names.len() - 1]);
            format!("  {count:<21} {figures} in each: {} … {last}", names[0])
        }
    };
    groups.into_iter().map(line).collect()
}

fn assumptions_line(c: &Compilation) -> Option<String> {
    let count = pages::choices::count_assumptions(choices_of(c));
    (count > 0).then(|| format!("  {} to check", count_of(count, "assumption")))
}

fn files_line(dir: &Path, written: Written, files: usize) -> String {
    let Written { changed, removed, .. } = written;
    let line =
        format!("{files} files in {} ({changed} new or changed, {removed} removed)", dir.display());

    if !written.has_readme {
        return line;
    }
    format!("{line}; read {} next", dir.join("README.md").display())
}

/// Returns a reminder to fill in MAC addresses, if the playbook cannot find them.
fn ports_line(d: &Design, dir: &Path) -> Option<String> {
    let missing = nics::count_undiscoverable(d);
    (missing > 0).then(|| {
        format!(
            "  {} without a MAC address: fill in {} and build again",
            count_of(missing, "port"),
            dir.join("hosts/nics.csv").display()
        )
    })
}
