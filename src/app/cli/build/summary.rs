//! The summary that `aic build` prints.

use crate::plan::topology::fabric::reserve;
use std::path::Path;

use crate::app::cli::check::counts;
use crate::generate::Compilation;
use crate::generate::bundle::Written;
use crate::generate::lower::{choices_of, pages};
use crate::language::design::{Design, Fabric, Host, Pool, Queue, QueueId};
use crate::plan::nodes::PodShape;
use crate::plan::topology::{FabricPlan, nics};
use crate::support::base::Severity;
use crate::support::base::names::{count_of, grouped};

/// Summarizes the cluster and the written files after a build.
pub fn summary(c: &Compilation, dir: &Path, written: Written, files: usize) -> String {
    let d = &c.design;
    let mut lines = vec![cluster_line(d)];
    lines.extend(d.pools.iter().map(|pool| pool_line(pool, d)));
    for (id, fabric) in d.fabrics.with_ids() {
        lines.push(fabric_line(fabric, &c.topology.fabrics[id]));
        lines.extend(reserve::of(d, &c.topology, id).map(|reserve| format!("    {reserve}")));
    }
    lines.extend(queue_lines(c));
    lines.extend(ports_line(d, dir));
    lines.extend(assumptions_line(c));

    let advice = if c.count(Severity::Advice) > 0 { " (see `aic check --advice`)" } else { "" };
    lines.push(format!("  {}{advice}{}", counts(c, ""), crate::app::cli::skipped::summary(c)));
    lines.push(
        files_line(dir, written, files) + &crate::rules::levels::downgraded_summary(&c.diagnostics),
    );
    lines.join("\n")
}

fn cluster_line(d: &Design) -> String {
    let gpus = count_gpus(d.hosts.iter().filter(|host| host.machine.is_none()));
    let (hosts, gpus) = (count_of(d.hosts.len(), "host"), count_of(gpus, "GPU"));
    format!("{}: {hosts}, {gpus}", d.cluster.name)
}

fn count_gpus<'a>(hosts: impl IntoIterator<Item = &'a Host>) -> usize {
    hosts.into_iter().map(|host| host.system.gpus().count()).sum()
}

fn pool_line(pool: &Pool, d: &Design) -> String {
    let hosts = count_of(pool.hosts.len(), "host");
    format!("  pool {:<16} {hosts}{}", pool.name, gpus_in(pool, d).unwrap_or_default())
}

/// Formats a pool's GPUs, such as `, 256 × h100_sxm`.
fn gpus_in(pool: &Pool, d: &Design) -> Option<String> {
    let models: Vec<&str> = d.gpu_models(pool).iter().map(|model| &*model.name).collect();
    let count = count_gpus(pool.hosts.iter().map(|host| &d.hosts[*host]));
    (!models.is_empty()).then(|| format!(", {} × {}", grouped(count as i128), models.join(" or ")))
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
    count_of(count.max(0) as usize, "switch").replace("switchs", "switches")
}

/// Queues with the same figures share a line.
fn queue_lines(c: &Compilation) -> Vec<String> {
    let mut groups = Vec::<(String, Vec<String>)>::new();
    for queue in &c.design.queues {
        let Some(gpus) = queue.gpus else { continue };
        let requested = grouped(requested_gpus(queue, c));
        let figures = format!("{requested} of {} requested", count_of(gpus as usize, "GPU"));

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

/// Sums the GPU requests of a queue's workloads.
fn requested_gpus(queue: &Queue, c: &Compilation) -> i128 {
    let d = &c.design;
    let is_this_queue = |id: QueueId| d.queues[id].name == queue.name;
    let workloads = d.workloads.iter().zip(&c.nodes.pods);
    let queued = workloads.filter(|(workload, _)| workload.queue.is_some_and(is_this_queue));
    queued.flat_map(|(_, shapes)| shapes).map(gpus_of).sum()
}

/// Sums the GPU requests of all pods of one shape.
fn gpus_of(shape: &PodShape) -> i128 {
    let gpus = shape.requests.iter().filter(|(name, _)| name.ends_with("/gpu"));
    gpus.map(|(_, amount)| amount).sum::<i128>() * shape.count as i128
}

fn files_line(dir: &Path, written: Written, files: usize) -> String {
    let Written { changed, removed, .. } = written;
    let line =
        format!("{files} files in {} ({changed} new or changed, {removed} removed)", dir.display());

    // `--only` can leave the README out.
    let readme = dir.join("README.md");
    if !readme.is_file() {
        return line;
    }
    format!("{line}; read {} next", readme.display())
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
