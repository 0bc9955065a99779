//! Exports the Ethernet fabrics as a containerlab topology. Switches run Cumulus VX or SONiC, hosts
//! run Linux, and links follow the cabling plan.

use crate::plan::topology::fabric::SwitchId;
use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::language::design::{FabricId, Host, HostId, SwitchOs};
use crate::plan::topology::ports::{Cage, PortName, Slot};
use crate::plan::topology::{End, LinkPlan, Switch};

/// Renders the topology file, or returns `None` if no fabric can be exported.
pub fn render(c: &Compilation) -> Option<String> {
    let links = || c.topology.links.iter().filter(|link| is_in_lab(c, link.fabric()));
    links().next()?;
    let mut out = header(&c.design.cluster.name);
    for switch in c.topology.switches.iter().filter(|switch| is_in_lab(c, switch.fabric)) {
        add_switch(&mut out, switch);
    }
    let mut interfaces = Interfaces::new();
    let mut links_yaml = String::from("  links:\n");
    links().for_each(|link| add_link(&mut links_yaml, c, link, &mut interfaces));
    interfaces.into_keys().for_each(|host| add_host(&mut out, &c.design.hosts[host]));
    Some(out + &links_yaml)
}

fn is_in_lab(c: &Compilation, fabric: FabricId) -> bool {
    let fabric = &c.design.fabrics[fabric];
    fabric.is_ethernet() && !fabric.management
}

fn header(cluster: &str) -> String {
    format!(
        "# Ethernet fabrics of cluster {cluster}. Deploy with `containerlab deploy -t \
        fabric.clab.yaml`.\n# The switch configurations are in network/switches in the bundle.\n\
        # Virtual switches have no breakout ports, so the lab numbers all links of a switch in\n\
        # sequence. Rename ports such as swp1s0 in a configuration before you load it.\n\
        name: {cluster}\ntopology:\n  kinds:\n    nvidia_cumulusvx:\n      image: \
        vrnetlab/nvidia_cumulus-vx:5.16.1\n    sonic-vs:\n      image: docker-sonic-vs:latest\n    \
        linux:\n      image: alpine:3\n  nodes:\n"
    )
}

fn add_switch(out: &mut String, switch: &Switch) {
    let sonic = switch.model.operating_system() == SwitchOs::Sonic;
    let kind = if sonic { "sonic-vs" } else { "nvidia_cumulusvx" };
    let (name, tier) = (&switch.name, switch.tier.as_str());
    let _ = writeln!(out, "    {name}:\n      kind: {kind}\n      group: {tier}");
}

fn add_host(out: &mut String, host: &Host) {
    let _ = writeln!(out, "    {}:\n      kind: linux\n      group: host", host.name);
}

/// How many interfaces each host has so far.
type Interfaces = BTreeMap<HostId, usize>;

fn add_link(out: &mut String, c: &Compilation, link: &LinkPlan, interfaces: &mut Interfaces) {
    let ends = (endpoint(c, link.a, interfaces), endpoint(c, link.b, interfaces));
    if let (Some(a), Some(b)) = ends {
        let _ = writeln!(out, "    - endpoints: [\"{a}\", \"{b}\"]");
    }
}

fn endpoint(c: &Compilation, end: End, interfaces: &mut Interfaces) -> Option<String> {
    match end {
        End::Host(port) => {
            let n = interfaces.entry(port.host).or_insert(0);
            *n += 1;
            Some(format!("{}:eth{n}", c.design.hosts[port.host].name))
        }
        End::Switch(id, slot) => {
            Some(format!("{}:{}", c.topology.switches[id].name, lab_port(c, id, slot)))
        }
        // Management ports and PDUs occur only on management fabrics.
        End::SwitchManagement(_) | End::Pdu(..) => None,
    }
}

/// The port name on a virtual switch. Containerized SONiC uses `ethN`, numbered across all
/// front-panel lanes. Cumulus VX has no breakout ports, so each breakout link counts as a port.
fn lab_port(c: &Compilation, id: SwitchId, slot: Slot) -> String {
    let switch = &c.topology.switches[id];
    let cage: Option<&Cage> = switch.ports.cages.get(slot.cage as usize);
    match PortName::new(&switch.model, cage, slot) {
        PortName::Ethernet(lane) => format!("eth{}", lane + 1),
        _ => {
            let before = port_count(&switch.ports.cages[..slot.cage as usize]);
            format!("swp{}", before + u32::from(slot.sub) + 1)
        }
    }
}

fn port_count(cages: &[Cage]) -> u32 {
    cages.iter().map(|cage| cage.mode.map_or(1, |mode| u32::from(mode.links).max(1))).sum()
}
