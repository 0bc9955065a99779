//! The parts of `hosts/README.md` that describe the hardware: prerequisites and port names.

use std::fmt::Write as _;

use crate::generate::Compilation;
use crate::generate::lower::hosts::nics;
use crate::generate::lower::hosts::prerequisites::Prerequisite;
use crate::generate::lower::network::host_port;
use crate::language::design::devices::Ports;
use crate::language::design::devices::identity::{Naming, PortIdentity};
use crate::language::design::devices::layouts::Rail;
use crate::language::design::{Family, PortRef};

/// The requirements for the host images. `software` names what the install steps download.
pub fn prerequisites(c: &Compilation, software: &str) -> String {
    let os = c.design.cluster.os;
    let (network, source) = match os.family() {
        Family::Rhel => (", NetworkManager", "The steps download"),
        Family::Flatcar => ("", "The image must also provide"),
        Family::Ubuntu | Family::Talos | Family::Rhcos => {
            (", netplan, systemd-resolved", "The steps download")
        }
    };
    let mut out = format!(
        "\n## Prerequisites\n\nEach host needs the operating system `{os}` with cgroup v2{network} \
        and time synchronization. \
        {source} {software}.\n",
    );

    for pool in c.design.pools.iter().filter(|pool| c.design.os_of(pool) != os) {
        let release = c.design.os_of(pool);
        let network = match release.family() {
            Family::Rhel => "NetworkManager",
            _ => "netplan and systemd-resolved",
        };
        let name = &pool.name;
        let _ =
            writeln!(out, "\nThe hosts of pool `{name}` run `{release}` instead, with {network}.");
    }

    out.extend(nics::note(c));
    for pool in c.design.pools.iter().filter(|pool| !pool.hosts.is_empty()) {
        for Prerequisite { text: software, .. } in Prerequisite::of_pool(c, pool) {
            let _ =
                writeln!(out, "\nThe image for pool `{}` must also provide {software}.", pool.name);
        }
    }
    out
}

/// The ports of each system that has RDMA.
pub fn rails(c: &Compilation) -> String {
    let mut tables: Vec<String> = Vec::new();
    for ports in Ports::all(&c.design) {
        let table = port_table(c, ports);
        if !tables.contains(&table) {
            tables.push(table);
        }
    }
    tables.concat()
}

/// A table of all names for each rail. RDMA devices and chassis ports are not in rail order.
fn port_table(c: &Compilation, ports: Ports) -> String {
    let rails = &ports.layout.rails;
    let mut out = format!(
        "\n## Rails of {}\n\n| Rail | Nearest GPU | Path to GPU | NUMA node | RDMA device | Linux \
        interface | PCI address | Chassis port |\n|---|---|---|---|---|---|---|---|\n",
        ports.system().title
    );
    out.extend(rails.chunk_by(|a, b| a.index == b.index).map(|planes| row(c, planes)));
    if rails.iter().any(|rail| rail.identity.naming == Naming::Assigned) {
        out += "\n\\* The network configuration assigns this name to the port with the MAC address \
            in `nics.csv`.\n";
    }
    out
}

/// The table row for a rail, given its port on each plane.
fn row(c: &Compilation, planes: &[Rail]) -> String {
    let cell = |name_of: fn(&PortIdentity) -> Option<&String>| {
        let names = planes.iter().map(|rail| Some(format!("`{}`", name_of(&rail.identity)?)));
        or_dash(names.collect::<Option<Vec<_>>>().map(|names| names.join(", ")))
    };

    let rail = &planes[0];
    format!(
        "| {} | {} | {} | {}{} | {} | {} |\n",
        rail.index,
        affinity_cells(c, rail.port),
        cell(|port| port.rdma_device.as_ref()),
        cell(|port| (port.naming != Naming::Unknown).then_some(&port.interface)),
        if rail.identity.naming == Naming::Assigned { " *" } else { "" },
        cell(|port| port.pci_address.as_ref()),
        host_port(c, rail.port),
    )
}

fn or_dash(value: Option<String>) -> String {
    value.unwrap_or_else(|| "–".to_owned())
}

/// The cells for a port's nearest GPU, the PCIe path to that GPU, and the port's NUMA node.
fn affinity_cells(c: &Compilation, port: PortRef) -> String {
    let system = &c.design.hosts[port.host].system;

    let (mut gpu_name, mut path_text, mut numa_node) = (None, None, None);
    if let Some(graph) = c.topology.graph(system) {
        let paths = system.gpus().map(|(gpu, _)| (graph.path(gpu, port.device), gpu));
        if let Some((path, nearest)) = paths.min() {
            gpu_name = Some(system.devices[nearest as usize].flat());
            path_text = Some(path.text());
        }
        numa_node = graph.numa(port.device).map(|node| node.to_string());
    }

    format!("{} | {} | {}", or_dash(gpu_name), or_dash(path_text), or_dash(numa_node))
}
