//! Generates `topology.conf` for Slurm's tree plugin and topograph.
//!
//! Slurm allows one leaf per node. If rails connect a host to several leaves, the file merges those
//! leaves into one switch, because their hosts are equally close to each other.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::language::design::{FabricId, Host, HostId};
use crate::plan::topology::fabric::SwitchId;
use crate::plan::topology::{FabricPlan, Tier, analysis};
use crate::support::base::Table;

/// Renders the file, or returns `None` if no fabric connects GPU hosts.
pub fn text(c: &Compilation) -> Option<String> {
    let mut out = String::from(
        "# Use with Slurm's TopologyPlugin=topology/tree. Hosts that share the same leaves are \
        listed under one switch.\n",
    );
    let tops = fabrics(c, &mut out);
    let _ = writeln!(out, "SwitchName=top Switches={}", ranges(&tops));
    (!tops.is_empty()).then_some(out)
}

/// Writes each valid training fabric and returns the children of the root switch.
fn fabrics(c: &Compilation, out: &mut String) -> Vec<String> {
    let mut placed = c.design.hosts.map(|_| false);
    let mut tops = Vec::new();
    for (id, fabric) in c.design.fabrics.with_ids().filter(|(id, _)| is_cabled(c, *id)) {
        let pods = pods(c, id, groups(c, id, &mut placed), out);
        tops.extend(top_level_entries(&fabric.name, &pods, out));
    }
    tops
}

fn is_cabled(c: &Compilation, fabric: FabricId) -> bool {
    c.design.fabrics[fabric].is_training() && c.topology.fabrics[fabric].fault.is_none()
}

/// Hosts grouped by their first leaf, so a host that lacks a rail still belongs to its unit.
type Groups = BTreeMap<SwitchId, (String, Vec<HostId>)>;

/// Groups the hosts that no earlier fabric has listed.
fn groups(c: &Compilation, fabric: FabricId, placed: &mut Table<Host, bool>) -> Groups {
    let mut out = Groups::new();
    for group in analysis::groups(&c.topology, fabric) {
        let first = group.leaves[0].0;
        for host in group.hosts.into_iter().filter(|host| claim(c, *host, placed)) {
            let new = || (name(c, fabric, first, host), Vec::new());
            out.entry(first).or_insert_with(new).1.push(host);
        }
    }
    out.values_mut().for_each(|(_, hosts)| hosts.sort_unstable());
    out
}

/// Marks a host as listed. Returns false if it has no GPUs or is already listed.
fn claim(c: &Compilation, host: HostId, placed: &mut Table<Host, bool>) -> bool {
    let has_gpus = c.design.hosts[host].system.gpu_model().is_some();
    has_gpus && !std::mem::replace(&mut placed[host], true)
}

/// A unit is named by its number, other groups by their first leaf.
fn name(c: &Compilation, fabric: FabricId, leaf: SwitchId, host: HostId) -> String {
    match c.topology.unit_of(fabric, host) {
        Some(unit) => format!("{}-unit-{unit}", c.design.fabrics[fabric].name),
        None => c.topology.switches[leaf].name.clone(),
    }
}

/// Writes the groups and returns their names per fabric pod. With three tiers, the groups in a pod
/// connect to each other below the cores.
fn pods(c: &Compilation, fabric: FabricId, groups: Groups, out: &mut String) -> Vec<Vec<String>> {
    let spines = spines_below_cores(c, &c.topology.fabrics[fabric]);
    let mut pods: BTreeMap<Option<SwitchId>, Vec<String>> = BTreeMap::new();
    for (leaf, (name, hosts)) in groups {
        let _ = writeln!(out, "SwitchName={name} Nodes={}", ranges(&names(c, &hosts)));
        pods.entry(spines.get(&leaf).copied()).or_default().push(name);
    }
    pods.into_values().collect()
}

fn names<'a>(c: &'a Compilation, hosts: &[HostId]) -> Vec<&'a str> {
    hosts.iter().map(|host| c.design.hosts[*host].name.as_str()).collect()
}

/// Maps each leaf to its first spine, which identifies its pod. Empty if the fabric has no cores.
fn spines_below_cores(c: &Compilation, plan: &FabricPlan) -> BTreeMap<SwitchId, SwitchId> {
    let mut out = BTreeMap::new();
    if plan.count(Tier::Core) > 0 {
        for (leaf, spine) in leaf_uplinks(c, plan) {
            out.entry(leaf).or_insert(spine);
        }
    }
    out
}

/// The ends of the links between leaves and spines.
fn leaf_uplinks(c: &Compilation, plan: &FabricPlan) -> impl Iterator<Item = (SwitchId, SwitchId)> {
    let links = c.topology.links[plan.links.clone()].iter();
    let ends = links.filter_map(|link| link.a.switch().zip(link.b.switch()));
    ends.filter(move |(lower, _)| c.topology.switches[*lower].tier == Tier::Leaf)
}

/// Returns a fabric's children of the root switch: its groups, or its pods if it has several.
fn top_level_entries(fabric: &str, pods: &[Vec<String>], out: &mut String) -> Vec<String> {
    if let [only] = pods {
        return vec![ranges(only)];
    }
    let mut tops = Vec::new();
    for (number, groups) in pods.iter().enumerate() {
        let name = format!("{fabric}-pod-{number}");
        let _ = writeln!(out, "SwitchName={name} Switches={}", ranges(groups));
        tops.push(name);
    }
    tops
}

/// A name prefix and a range of consecutive numeric suffixes.
type Run<'a> = (&'a str, Option<(u64, u64)>);

/// Formats names as a Slurm host list: `train-0-h100-[0-3],train-1-h100-[0-3]`.
fn ranges(names: &[impl AsRef<str>]) -> String {
    let mut out: Vec<Run> = Vec::new();
    for (head, number) in names.iter().map(|name| split_number(name.as_ref())) {
        if !out.last_mut().is_some_and(|last| extend_run(last, head, number)) {
            out.push((head, number.map(|n| (n, n))));
        }
    }
    out.into_iter().map(format_run).collect::<Vec<_>>().join(",")
}

/// Extends the run if the name is next in the sequence.
fn extend_run((prefix, range): &mut Run, head: &str, number: Option<u64>) -> bool {
    match (range, number) {
        (Some((_, last)), Some(n)) if *prefix == head && n == *last + 1 => {
            *last = n;
            true
        }
        _ => false,
    }
}

/// Splits a name into its prefix and numeric suffix. A suffix with leading zeros is not split off.
fn split_number(name: &str) -> (&str, Option<u64>) {
    let head = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let tail = &name[head.len()..];
    match tail.parse() {
        Ok(n) if !(tail.len() > 1 && tail.starts_with('0')) => (head, Some(n)),
        _ => (name, None),
    }
}

fn format_run((head, range): Run) -> String {
    match range {
        Some((a, b)) if a == b => format!("{head}{a}"),
        Some((a, b)) => format!("{head}[{a}-{b}]"),
        None => head.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::ranges;

    #[test]
    fn consecutive_names_collapse_to_range() {
        assert_eq!(
            ranges(&["a-0", "a-1", "a-2", "b-0", "b-2", "c", "d-01"]),
            "a-[0-2],b-0,b-2,c,d-01"
        );
    }
}
