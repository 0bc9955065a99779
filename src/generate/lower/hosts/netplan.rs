//! Generates `netplan.yaml`, the network configuration of each host in a pool.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::super::kinds::host::{Bond, Link, Match, Nameservers, Netplan, Network, Route};
use super::super::object::Document;
use super::document;
use crate::generate::Compilation;
use crate::language::design::devices::Ports;
use crate::language::design::{
    Addressing, Design, Fabric, FabricId, HostId, Pool, PoolId, PortRef, Rdma,
};
use crate::plan::topology::addresses::{Address, interface, port_interface};
use crate::plan::topology::nics::is_named_for_pods;
use crate::support::base::parallel;

/// Builds one document per host, with bonds for fabric ports and VLANs for networks.
pub fn netplan(c: &Compilation, pool: &Pool) -> Vec<Document> {
    documents(c, &pool.hosts)
}

/// Builds one document per host. Hosts without a network keep their existing configuration.
pub fn documents(c: &Compilation, hosts: &[HostId]) -> Vec<Document> {
    parallel::each(hosts, PARALLEL_THRESHOLD, |host| host_document(c, *host))
        .into_iter()
        .flatten()
        .collect()
}

fn host_document(c: &Compilation, host: HostId) -> Option<Document> {
    let network = network_of_host(c, host)?;
    let comment = match network.ethernets.iter().flatten().any(|(_, port)| port.is_infiniband) {
        true => "install with `aic-host network`, which also names the InfiniBand ports",
        false => "install as /etc/netplan/10-aic.yaml, mode 0600",
    };
    Some(document(c, host, &Netplan { network }, comment))
}

/// The minimum number of hosts for generating documents in parallel.
const PARALLEL_THRESHOLD: usize = 500;

/// A host's network configuration in netplan's model, from which other formats are derived. Returns
/// `None` if the design configures no interface on the host.
pub fn network_of_host(c: &Compilation, host: HostId) -> Option<Network> {
    let mut links = Links::default();
    for address in c.topology.addresses_of_host(host) {
        let fabric = c.design.networks[address.network].fabric;
        // The BMC is configured separately.
        if !c.design.fabrics[fabric].management {
            links.add(c, host, address);
        }
        if let Some(port) = links.ethernets.get_mut(&address.interface) {
            port.is_infiniband = c.design.fabrics[fabric].is_infiniband();
        }
    }
    if let Some(pool) = c.nodes.pool_of_host[host] {
        links.add_rails(c, pool, host);
        links.set_mtu_of_pods(&c.design, &c.design.pools[pool]);
    }
    links.match_by_mac(&c.design.hosts[host].macs);
    links.network()
}

/// Collects a host's interfaces by name.
#[derive(Default)]
struct Links {
    ethernets: BTreeMap<String, Link>,
    bonds: BTreeMap<String, Link>,
    vlans: BTreeMap<String, Link>,
    /// The number of default routes added so far.
    default_routes: u32,
}

/// A port that is up but has no address.
fn unaddressed(mtu: i64) -> Link {
    Link { dhcp4: Some(false), dhcp6: Some(false), mtu: Some(mtu), ..Default::default() }
}

/// The subnet manager sets the MTU of such a port, and can start after the host.
fn infiniband_rail() -> Link {
    Link {
        is_infiniband: true,
        infiniband_mode: Some("datagram"),
        optional: Some(true),
        accept_ra: Some(false),
        mtu: None,
        ..unaddressed(0)
    }
}

impl Links {
    /// On a /31 link, the rest of the network is reachable only through the leaf.
    fn route_to_network(
        &self,
        network: &crate::language::design::Network,
        address: &Address,
    ) -> Option<Route> {
        let via = address.neighbour().filter(|_| network.is_pairs())?.to_string();
        // Several ports can be in one network, and their routes need different metrics.
        Some(Route {
            to: network.cidr.to_string(),
            via,
            metric: Some(100 + self.ethernets.len() as u32),
        })
    }

    fn add(&mut self, c: &Compilation, host: HostId, address: &Address) {
        let network = &c.design.networks[address.network];
        let fabric = &c.design.fabrics[network.fabric];
        let mtu = fabric.ip_mtu(fabric.mtu);
        let base = parent_interface(&address.interface).to_owned();
        if address.of_pods {
            // The address belongs to a pod. Only bring the port up, for its virtual functions.
            self.bring_up(base, mtu);
            return;
        }
        let is_node = c.topology.node_network_of(&c.design, host) == Some(address.network);
        let settings = self.settings(&c.design, address, is_node);
        if base.strip_prefix("bond").is_some_and(|number| number.parse::<u8>().is_ok()) {
            self.bond(c, host, network.fabric, &base);
        } else if network.vlan.is_some() {
            self.bring_up(base.clone(), mtu);
        }
        if network.vlan.is_some() {
            let vlan = Link { id: network.vlan, link: Some(base), ..settings };
            self.vlans.insert(address.interface.clone(), vlan);
        } else {
            self.configure(base, settings);
        }
    }

    /// Adds the port without an address, unless it is already configured.
    fn bring_up(&mut self, port: String, mtu: i64) {
        // If networkd waits for router advertisements, the boot is delayed by two minutes.
        let link = || Link { accept_ra: Some(false), ..unaddressed(mtu) };
        self.ethernets.entry(port).or_insert_with(link);
    }

    /// Adds the ports that pods use. The host sets their names, and on Ethernet their MTU.
    fn add_rails(&mut self, c: &Compilation, pool: PoolId, host: HostId) {
        let Some(rdma) = &c.design.pools[pool].rdma else { return };
        for id in &rdma.fabrics {
            let fabric = &c.design.fabrics[*id];
            let needs_mtu = fabric.is_ethernet() && rdma.mode.by_network_operator();

            for port in c.topology.ports_of_host(*id, host) {
                if needs_mtu || is_named_for_pods(&c.design, pool, *id, *port) {
                    self.add_rail(&c.design, fabric, *port);
                }
            }
        }
    }

    /// With `host_device`, a port moves into its pod with the MTU that it has on the host.
    fn set_mtu_of_pods(&mut self, design: &Design, pool: &Pool) {
        let layouts = Ports::each(design, pool).filter(|ports| ports.mode == Rdma::HostDevice);
        for rail in layouts.flat_map(|ports| &ports.layout.rails) {
            if let Some(link) = self.ethernets.get_mut(&rail.identity.interface)
                && link.accept_ra.is_some()
                && design.fabrics[rail.fabric].is_ethernet()
            {
                link.mtu = Some(rail.mtu(design));
            }
        }
    }

    fn add_rail(&mut self, design: &Design, fabric: &Fabric, port: PortRef) {
        for plane in 0..fabric.device_planes().max(1) as u8 {
            let name = port_interface(design, fabric, port, plane);
            if fabric.is_infiniband() {
                self.ethernets.entry(name).or_insert_with(infiniband_rail);
            } else {
                self.bring_up(name, fabric.mtu);
            }
        }
    }

    /// The interface settings for an address. Only the node network gets a default route.
    fn settings(&mut self, design: &Design, address: &Address, node: bool) -> Link {
        let network = &design.networks[address.network];
        if network.addresses == Addressing::Dhcp {
            let (is_v4, mtu) = (address.address.is_ipv4(), Some(network.ip_mtu(&design.fabrics)));
            // By default, networkd sends a generated client ID that matches no DHCP reservation.
            let dhcp_identifier = is_v4.then_some("mac");
            return Link {
                dhcp4: Some(is_v4),
                dhcp6: Some(!is_v4),
                dhcp_identifier,
                mtu,
                ..Default::default()
            };
        }
        let gateway = gateway(network, address).filter(|_| node);
        Link {
            mtu: Some(network.ip_mtu(&design.fabrics)),
            addresses: Some(vec![format!("{}/{}", address.address, address.prefix)]),
            routes: gateway
                .map(|gateway| self.default_route(gateway))
                .or_else(|| self.route_to_network(network, address))
                .map(|route| vec![route]),
            nameservers: (node && !design.cluster.dns.is_empty()).then(|| nameservers(design)),
            ..Default::default()
        }
    }

    /// Creates a default route. Later routes get higher metrics and act as fallbacks.
    fn default_route(&mut self, gateway: IpAddr) -> Route {
        self.default_routes += 1;
        let metric = (self.default_routes > 1).then_some(100 * self.default_routes);
        Route { to: "default".into(), via: gateway.to_string(), metric }
    }

    /// Bonds a host's ports on a fabric.
    fn bond(&mut self, c: &Compilation, host: HostId, fabric: FabricId, name: &str) {
        let spec = &c.design.fabrics[fabric];
        let ports = c.topology.ports_of_host(fabric, host).iter();
        let ports: Vec<String> = ports.map(|port| interface(&c.design, spec, *port)).collect();
        for port in &ports {
            self.ethernets.insert(port.clone(), unaddressed(spec.ip_mtu(spec.mtu)));
        }
        self.bonds.entry(name.to_owned()).or_insert_with(|| bonded(ports, spec.ip_mtu(spec.mtu)));
    }

    /// Applies `settings` to a port or bond.
    fn configure(&mut self, name: String, settings: Link) {
        match self.bonds.get_mut(&name) {
            Some(bond) => {
                *bond = Link {
                    interfaces: bond.interfaces.take(),
                    parameters: bond.parameters.take(),
                    ..settings
                }
            }
            None => {
                self.ethernets
                    .insert(name, Link { dhcp4: settings.dhcp4.or(Some(false)), ..settings });
            }
        }
    }

    /// Matches and renames the ports whose MAC addresses are known.
    fn match_by_mac(&mut self, macs: &BTreeMap<String, String>) {
        for (name, link) in &mut self.ethernets {
            if let Some(macaddress) = macs.get(name) {
                link.r#match = Some(Match { macaddress: macaddress.clone() });
                link.set_name = Some(name.clone());
            }
        }
    }

    fn network(self) -> Option<Network> {
        let network = Network {
            version: 2,
            renderer: "networkd",
            ethernets: non_empty(self.ethernets),
            bonds: non_empty(self.bonds),
            vlans: non_empty(self.vlans),
        };
        Some(network).filter(|n| n.ethernets.is_some() || n.bonds.is_some() || n.vlans.is_some())
    }
}

/// The port or bond that carries a VLAN interface.
fn parent_interface(interface: &str) -> &str {
    interface.split('.').next().unwrap_or("")
}

fn bonded(ports: Vec<String>, mtu: i64) -> Link {
    let (interfaces, parameters) = (Some(ports), Some(BOND));
    Link { interfaces, mtu: Some(mtu), parameters, ..Default::default() }
}

fn non_empty(links: BTreeMap<String, Link>) -> Option<BTreeMap<String, Link>> {
    Some(links).filter(|links| !links.is_empty())
}

fn nameservers(design: &Design) -> Nameservers {
    Nameservers { addresses: design.cluster.dns.iter().map(ToString::to_string).collect() }
}

/// The next hop: the network's router, or the leaf at the other end of a point-to-point link.
fn gateway(network: &crate::language::design::Network, address: &Address) -> Option<IpAddr> {
    if network.is_pairs() { address.neighbour() } else { network.gateway }
}

/// An LACP bond. Layer 3+4 hashing keeps each flow on one link.
const BOND: Bond = Bond {
    mode: "802.3ad",
    lacp_rate: "fast",
    mii_monitor_interval: 100,
    transmit_hash_policy: "layer3+4",
};
