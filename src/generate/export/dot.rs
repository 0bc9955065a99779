//! Exports the fabrics as a Graphviz graph. Switches are ranked by tier. Parallel links become one
//! edge with a count, and hosts on the same leaves become one node.

use crate::plan::topology::fabric::SwitchId;
use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::language::design::FabricId;
use crate::plan::topology::analysis::{Group, groups};
use crate::plan::topology::ports::{Mbps, gbps};
use crate::plan::topology::{End, FabricPlan, Tier, Topology};

/// Renders the graph of all fabrics.
pub fn render(c: &Compilation) -> String {
    let mut out = String::from(
        "graph fabrics {\n  rankdir = BT;\n  node [shape = box, fontname = \"sans-serif\"];\n",
    );
    for (id, plan) in c.topology.fabrics.with_ids().filter(|(_, plan)| !plan.switches.is_empty()) {
        add_fabric(&mut out, c, id, plan);
    }
    out + "}\n"
}

fn add_fabric(out: &mut String, c: &Compilation, id: FabricId, plan: &FabricPlan) {
    let name = &c.design.fabrics[id].name;
    let _ = writeln!(out, "  subgraph \"cluster_{name}\" {{\n    label = \"{name}\";");
    for tier in Tier::ALL {
        add_tier(out, &c.topology, plan, tier);
    }
    for (number, group) in groups(&c.topology, id).iter().enumerate() {
        add_hosts(out, c, &format!("{name}-hosts-{number}"), group);
    }
    add_trunks(out, &c.topology, plan);
    *out += "  }\n";
}

/// Puts the switches of a tier on the same rank.
fn add_tier(out: &mut String, topology: &Topology, plan: &FabricPlan, tier: Tier) {
    let names: Vec<String> = topology.switches[plan.switches]
        .iter()
        .filter(|switch| switch.tier == tier)
        .map(|switch| format!("\"{}\"", switch.name))
        .collect();
    if !names.is_empty() {
        let _ = writeln!(out, "    {{ rank = same; {}; }}", names.join("; "));
    }
}

/// Adds one node for hosts that share the same leaves, with an edge to each leaf.
fn add_hosts(out: &mut String, c: &Compilation, node: &str, group: &Group) {
    let hosts = group.hosts.len();
    let first = &c.design.hosts[group.hosts[0]].name;
    let label = if hosts == 1 { first.clone() } else { format!("{hosts} hosts\\n{first} …") };
    let _ = writeln!(out, "    \"{node}\" [shape = ellipse, label = \"{label}\"];");
    for (leaf, links) in &group.leaves {
        let (leaf, links) = (&c.topology.switches[*leaf].name, *links as usize * hosts);
        let _ = writeln!(out, "    \"{node}\" -- \"{leaf}\" [label = \"{links}\"];");
    }
}

/// Adds one edge per pair of connected switches.
fn add_trunks(out: &mut String, topology: &Topology, plan: &FabricPlan) {
    for ((a, b), (n, rate)) in trunks(topology, plan) {
        let (a, b) = (&topology.switches[a].name, &topology.switches[b].name);
        let _ = writeln!(out, "    \"{a}\" -- \"{b}\" [label = \"{n}×{}G\"];", gbps(rate));
    }
}

/// The number of links between each pair of switches, and the rate of the first link.
fn trunks(topology: &Topology, plan: &FabricPlan) -> BTreeMap<(SwitchId, SwitchId), (usize, Mbps)> {
    let mut out = BTreeMap::new();
    for link in topology.links_of(plan) {
        if let (End::Switch(a, _), End::Switch(b, _)) = (link.a, link.b) {
            out.entry((a, b)).or_insert((0, link.rate)).0 += 1;
        }
    }
    out
}
