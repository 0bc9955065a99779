//! Generates the DHCP reservations and DNS records that the user's servers must provide.

use super::super::Artifacts;
use crate::generate::Compilation;
use crate::language::design::{Addressing, HostId};
use crate::plan::topology::addresses::{Address, parent_interface};
use crate::support::base::escape::cell;

/// Writes `dhcp.csv` and `dns.csv`, omitting empty tables.
pub fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    let mut table = |path: &str, header: &str, rows: String| {
        if !rows.is_empty() {
            artifacts.text(path, format!("{header}\n{rows}"));
        }
    };
    let header = "network,hostname,mac,address,prefix_length,gateway,dns,mtu";
    table("network/dhcp.csv", header, leased(c).map(|address| lease(c, address)).collect());
    table("network/dns.csv", "name,type,address", records(c).collect());
}

pub(crate) fn leased(c: &Compilation) -> impl Iterator<Item = &Address> {
    let is_leased =
        |entry: &&Address| c.design.networks[entry.network].addresses == Addressing::Dhcp;
    c.topology.addresses.iter().filter(is_leased).filter(|entry| !entry.of_pods)
}

fn lease(c: &Compilation, entry: &Address) -> String {
    let (network, name) =
        (&c.design.networks[entry.network], entry.owner.name(&c.design, &c.topology));
    let mac = entry.owner.host().and_then(|host| mac(c, host, entry)).unwrap_or("");
    // A second default route would compete with the first.
    let default_network =
        entry.owner.host().and_then(|host| c.topology.default_network(&c.design, host));
    let routes = Some(entry.network) == c.design.node_network().and(default_network)
        || c.design.fabrics[network.fabric].management;
    let gateway = match network.gateway {
        Some(ip) if routes => ip.to_string(),
        _ => String::new(),
    };
    let mut dns: Vec<String> = Vec::new();
    if routes {
        dns.extend(c.design.cluster.dns.iter().map(ToString::to_string));
    }

    format!(
        "{},{},{mac},{},{},{gateway},{},{}\n",
        network.name,
        cell(&name),
        entry.address,
        entry.prefix,
        dns.join(" "),
        network.ip_mtu(&c.design.fabrics)
    )
}

/// The MAC address of the DHCP client. A bond generates a MAC address, so the server must identify
/// it by host name.
fn mac<'a>(c: &'a Compilation, host: HostId, entry: &Address) -> Option<&'a str> {
    c.design.hosts[host]
        .macs
        .get(&parent_interface(&c.design, &c.topology, entry))
        .map(String::as_str)
}

pub(crate) fn records(c: &Compilation) -> impl Iterator<Item = String> {
    c.topology.addresses.iter().filter_map(|entry| {
        let name = c.design.dns_name(entry.owner.host()?, Some(entry.network))?;
        Some(format!(
            "{},{},{}\n",
            cell(&name),
            if entry.address.is_ipv4() { "A" } else { "AAAA" },
            entry.address
        ))
    })
}
