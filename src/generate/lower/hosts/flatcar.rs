//! Generates Butane files for Flatcar: one per pool, and one per host for its hostname and network.
//! Source: flatcar.org, Butane configurations (variant flatcar 1.1.0).

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::super::kinds::host::{Bond, Link, Match, Network, Route};
use super::super::object::Document;
use super::super::{Artifacts, Content};
use super::{HostFile, Target, document, kernel_arguments, netplan};
use crate::generate::Compilation;
use crate::language::design::{HostId, Pool};
use crate::plan::topology::nics::port_guid;

/// Writes the Butane files for a pool and its hosts.
pub(super) fn lower(c: &Compilation, pool: &Pool, files: &[HostFile], artifacts: &mut Artifacts) {
    let dir = format!("hosts/{}", pool.name);
    artifacts.objects(format!("{dir}/butane.yaml"), vec![pool_file(c, pool, files)]);
    artifacts.files.insert(
        format!("{dir}/machines.yaml"),
        Content::Documents(pool.hosts.iter().map(|host| machine(c, pool, *host)).collect()),
    );
}

fn file(path: &str, mode: u32, text: &str) -> Value {
    json!({ "path": path, "mode": mode, "contents": { "inline": text } })
}

fn pool_file(c: &Compilation, pool: &Pool, files: &[HostFile]) -> Document {
    let (stored, units) = files_and_units(files);
    let mut value = json!({
        "variant": "flatcar", "version": "1.1.0", "storage": { "files": stored },
        "systemd": { "units": units }
    });
    let arguments = kernel_arguments(c, pool);
    if !arguments.is_empty() {
        value["kernel_arguments"] = json!({ "should_exist": arguments });
    }
    Document::file(&value, &pool.at.source, pool.at.head)
        .because(
            "",
            "Run `butane --strict butane.yaml > pool.ign`. Ignition runs only on first boot, so \
            reinstall the host to apply a change.",
        )
        .because_if_set(
            "/kernel_arguments",
            "HugePages are divided equally between the NUMA nodes. 1 GiB pages must be allocated \
            at boot.",
        )
}

/// Converts host files to Butane files and systemd units. Each script gets a unit that runs it.
fn files_and_units(files: &[HostFile]) -> (Vec<Value>, Vec<Value>) {
    let (mut stored, mut units) = (Vec::new(), Vec::new());
    for HostFile { name, target, text, .. } in files {
        match target {
            Target::At(path) if path.ends_with(".service") => units.push(enabled_unit(name, text)),
            Target::At(path) => stored.push(file(path, 0o644, text)),
            Target::Once | Target::Boot => {
                let path = format!("/opt/aic/{name}");
                stored.push(file(&path, 0o755, text));
                units.push(enabled_unit(&unit_name(name), &unit(&path, name)));
            }
        }
    }
    (stored, units)
}

fn enabled_unit(unit: &str, text: &str) -> Value {
    json!({ "name": unit, "enabled": true, "contents": text })
}

/// The name of the unit that runs a script, such as `aic-roce.service`.
pub fn unit_name(script: &str) -> String {
    format!("aic-{}.service", script.trim_end_matches(".sh"))
}

/// The unit file for a script. Scripts are idempotent, so one-time scripts can run at every boot.
pub fn unit(path: &str, script: &str) -> String {
    format!(
        "[Unit]\nDescription={} of aic\nAfter=network-online.target\nWants=network-online.target\n\
        Before=kubelet.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\n\
        ExecStart=/bin/sh {path}\n[Install]\nWantedBy=multi-user.target\n",
        script.trim_end_matches(".sh")
    )
}

fn machine(c: &Compilation, pool: &Pool, host: HostId) -> Document {
    let name = &c.design.hosts[host].name;
    let mut files = vec![file("/etc/hostname", 0o644, name)];
    let network = netplan::network_of_host(c, host);
    let rules = String::from_iter(network.iter().flat_map(links).filter_map(infiniband_rule));
    if !rules.is_empty() {
        files.push(file("/etc/udev/rules.d/70-aic-infiniband.rules", 0o644, &rules));
    }

    let units = network.as_ref().map(networkd).unwrap_or_default();
    files.extend(
        units.iter().map(|(name, text)| file(&format!("/etc/systemd/network/{name}"), 0o644, text)),
    );
    let value = json!({
        "variant": "flatcar", "version": "1.1.0",
        "ignition": { "config": { "merge": [{ "local": "pool.ign" }] } },
        "storage": { "files": files },
    });
    let comment = format!(
        "put the pool.ign of pool `{}` in the current directory, then run `butane --strict \
        --files-dir . <this document> > {name}.ign`",
        pool.name
    );
    document(c, host, &value, &comment)
}

/// The systemd-networkd files, by name.
fn networkd(network: &Network) -> BTreeMap<String, String> {
    let mut out = BTreeMap::new();
    for (name, link) in links(network) {
        let port = link.r#match.as_ref().filter(|port| port_guid(&port.macaddress).is_none());
        out.extend(port.map(|port| (format!("10-{name}.link"), link_file(port, name))));
        out.insert(format!("20-{name}.network"), interface(network, name, link));
        out.extend(device(name, link).map(|device| (format!("10-{name}.netdev"), device)));
    }
    out
}

/// Names an InfiniBand port by its GUID. A child interface has the same GUID, but another index.
fn infiniband_rule((name, link): (&String, &Link)) -> Option<String> {
    let guid = port_guid(&link.r#match.as_ref()?.macaddress)?;
    Some(format!(
        "ACTION==\"add\", SUBSYSTEM==\"net\", ATTR{{type}}==\"32\", \
        ATTR{{address}}==\"?*:{guid}\", \
        TEST!=\"device/physfn\", PROGRAM==\"/usr/bin/test $attr{{ifindex}} = $attr{{iflink}}\", \
        NAME=\"{name}\"\n"
    ))
}

/// The `.link` file that names a port by its MAC address.
fn link_file(port: &Match, name: &str) -> String {
    format!("[Match]\nPermanentMACAddress={}\n[Link]\nName={name}\n", port.macaddress)
}

/// Ports, bonds and VLANs.
fn links(network: &Network) -> impl Iterator<Item = (&String, &Link)> {
    [&network.ethernets, &network.bonds, &network.vlans].into_iter().flatten().flatten()
}

/// The `.network` file of an interface, including its bond and VLANs.
fn interface(network: &Network, name: &str, link: &Link) -> String {
    let mut text = format!("[Match]\nName={name}\n");
    if let Some(mtu) = link.mtu {
        text += &format!("[Link]\nMTUBytes={mtu}\n");
    }
    if link.dhcp4_overrides.is_some() {
        text += "[DHCPv4]\nUseRoutes=no\n";
    }
    text += match (link.dhcp4, link.dhcp6) {
        (Some(true), _) => {
            "[DHCPv4]\nClientIdentifier=mac\n[Network]\nDHCP=ipv4\nLinkLocalAddressing=no\n"
        }
        (_, Some(true)) => "[Network]\nDHCP=ipv6\n",
        _ => "[Network]\nDHCP=no\nLinkLocalAddressing=no\n",
    };
    let joins = |other: &Link| other.interfaces.iter().flatten().any(|member| member == name);
    if let Some((bond, _)) = links(network).find(|(_, other)| joins(other)) {
        text += &format!("Bond={bond}\n");
    }
    for (vlan, _) in links(network).filter(|(_, other)| other.link.as_deref() == Some(name)) {
        text += &format!("VLAN={vlan}\n");
    }
    text + &addresses(link)
}

/// Addresses, name servers and routes of an interface.
fn addresses(link: &Link) -> String {
    let lines = link.addresses.iter().flatten().map(|address| format!("Address={address}\n"));
    let servers = link.nameservers.iter().flat_map(|n| &n.addresses);
    let servers = servers.map(|server| format!("DNS={server}\n"));
    lines.chain(servers).chain(link.routes.iter().flatten().map(route)).collect()
}

fn route(route: &Route) -> String {
    let metric = route.metric.map_or(String::new(), |metric| format!("Metric={metric}\n"));
    let destination =
        if route.to == "default" { String::new() } else { format!("Destination={}\n", route.to) };
    format!("[Route]\n{destination}Gateway={}\n{metric}", route.via)
}

/// The `.netdev` file that creates a bond or VLAN.
fn device(name: &str, link: &Link) -> Option<String> {
    let header = |kind: &str| format!("[NetDev]\nName={name}\nKind={kind}\n");
    let bond = link.parameters.as_ref().map(|parameters| header("bond") + &bond(parameters));
    bond.or_else(|| Some(header("vlan") + &format!("[VLAN]\nId={}\n", link.id?)))
}

fn bond(parameters: &Bond) -> String {
    let Bond { mode, lacp_rate, mii_monitor_interval, transmit_hash_policy } = parameters;
    format!(
        "[Bond]\nMode={mode}\nLACPTransmitRate={lacp_rate}\n\
        TransmitHashPolicy={transmit_hash_policy}\nMIIMonitorSec={mii_monitor_interval}ms\n"
    )
}
