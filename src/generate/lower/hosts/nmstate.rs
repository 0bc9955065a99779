//! Generates `nmstate.yaml`, the host network configuration for NetworkManager (`nmstatectl apply`)
//! and the OpenShift installer. Source: nmstate.io, YAML API.

use std::collections::BTreeMap;

use ipnet::IpNet;
use serde_json::{Value, json};

use super::super::kinds::host::{Bond, Link, Network};
use super::super::object::Document;
use super::{document, netplan};
use crate::generate::Compilation;
use crate::language::design::{HostId, Pool};

/// Builds one document per host in a pool, for `nmstate.service`.
pub fn nmstate(c: &Compilation, pool: &Pool) -> Vec<Document> {
    let comment = if c.design.kept_ports(pool).is_empty() {
        "install as /etc/nmstate/10-aic.yml, which nmstate.service applies"
    } else {
        netplan::KEPT_PORTS
    };
    documents(c, &pool.hosts, comment)
}

/// Builds one document per host.
pub fn documents(c: &Compilation, hosts: &[HostId], comment: &str) -> Vec<Document> {
    hosts.iter().filter_map(|host| host_document(c, *host, comment)).collect()
}

fn host_document(c: &Compilation, host: HostId, comment: &str) -> Option<Document> {
    let network = netplan::network_of_host(c, host)?;
    Some(document(c, host, &state(&network), comment))
}

/// Converts a host's network configuration to nmstate.
pub fn state(network: &Network) -> Value {
    let interfaces: Vec<Value> =
        links(network).map(|(name, link, kind)| interface(name, link, kind)).collect();
    let mut value = json!({ "interfaces": interfaces });
    let routes: Vec<Value> =
        links(network).flat_map(|(name, link, _)| routes(name, link)).collect();
    if !routes.is_empty() {
        value["routes"] = json!({ "config": routes });
    }
    if let Some(servers) = name_servers(network) {
        value["dns-resolver"] = json!({ "config": { "server": servers } });
    }
    value
}

fn name_servers(network: &Network) -> Option<&Vec<String>> {
    links(network).find_map(|(_, link, _)| Some(&link.nameservers.as_ref()?.addresses))
}

/// The name, settings and type of each port, bond and VLAN.
fn links(network: &Network) -> impl Iterator<Item = (&String, &Link, &'static str)> {
    let ports = with_kind(&network.ethernets, "ethernet");
    let bonds = with_kind(&network.bonds, "bond");
    ports.chain(bonds).chain(with_kind(&network.vlans, "vlan"))
}

fn with_kind<'a>(
    links: &'a Option<BTreeMap<String, Link>>,
    kind: &'static str,
) -> impl Iterator<Item = (&'a String, &'a Link, &'static str)> {
    links.iter().flatten().map(move |(name, link)| (name, link, kind))
}

fn routes(interface: &str, link: &Link) -> impl Iterator<Item = Value> {
    link.routes.iter().flatten().map(move |route| {
        let mut value = json!({
            "destination": route.destination(), "next-hop-address": route.via,
            "next-hop-interface": interface
        });
        if let Some(metric) = route.metric {
            value["metric"] = metric.into();
        }
        value
    })
}

fn interface(name: &str, link: &Link, kind: &str) -> Value {
    let mut value = json!({ "name": name, "type": kind, "state": "up" });
    if let Some(port) = &link.r#match {
        value["identifier"] = "mac-address".into();
        value["mac-address"] = port.macaddress.to_uppercase().into();
    }
    if let Some(mtu) = link.mtu {
        value["mtu"] = mtu.into();
    }
    if link.is_infiniband {
        value["type"] = "infiniband".into();
        // nmstate requires the key, and this value stands for the port itself.
        value["infiniband"] = json!({ "mode": "datagram", "pkey": "0xffff" });
    }
    value["ipv4"] = addresses(link, false);
    value["ipv6"] = addresses(link, true);
    if let (Some(ports), Some(bond)) = (&link.interfaces, &link.parameters) {
        value["link-aggregation"] = aggregation(ports, bond);
    }
    if let (Some(id), Some(base)) = (link.id, &link.link) {
        value["vlan"] = json!({ "base-iface": base, "id": id });
    }
    value
}

/// The addresses of one family: IPv6 or IPv4.
fn addresses(link: &Link, is_v6: bool) -> Value {
    let all = link.addresses.iter().flatten().filter_map(|address| address.parse::<IpNet>().ok());
    let matching = all.filter(|net| net.addr().is_ipv6() == is_v6);
    let entries =
        matching.map(|net| json!({ "ip": net.addr(), "prefix-length": net.prefix_len() }));
    let addresses: Vec<Value> = entries.collect();

    if [link.dhcp4, link.dhcp6][usize::from(is_v6)] == Some(true) {
        let mut value = json!({ "enabled": true, "dhcp": true });
        if link.dhcp4_overrides.is_some() {
            value["auto-gateway"] = false.into();
        }
        if !addresses.is_empty() {
            value["address"] = addresses.into();
        }
        return value;
    }

    if addresses.is_empty() {
        return json!({ "enabled": false });
    }
    let mut value = json!({ "enabled": true, "dhcp": false, "address": addresses });
    if is_v6 {
        // Prevent router advertisements from adding addresses.
        value["autoconf"] = false.into();
    }
    value
}

fn aggregation(ports: &[String], bond: &Bond) -> Value {
    json!({ "mode": bond.mode, "port": ports, "options": {
        "lacp_rate": bond.lacp_rate, "miimon": bond.mii_monitor_interval,
        "xmit_hash_policy": bond.transmit_hash_policy,
    } })
}
