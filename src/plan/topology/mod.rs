//! The physical topology derived from a design: host device graphs, switches, cables, rack
//! positions and IP addresses.

pub mod addresses;
pub mod analysis;
pub mod bonds;
pub mod cables;
pub mod fabric;
mod flow;
pub(crate) mod forwarding;
pub(crate) mod graph;
pub mod host;
pub(crate) mod host_network;
pub(crate) mod link_ends;
pub(crate) mod links;
pub(crate) mod mac_table;
pub mod materials;
pub mod names;
pub mod nccl;
pub mod nics;
pub mod path;
pub(crate) mod peer_traffic;
pub mod peering;
pub mod ports;
pub mod racks;
pub(crate) mod rails;
pub(crate) mod routed_uplink;
pub(crate) mod router_ports;
pub(crate) mod routers;
pub mod routing;
pub mod storage;
pub(crate) mod subnets;

use std::net::IpAddr;
use std::sync::OnceLock;

use crate::language::design::{
    Design, Device, DeviceKind, Fabric, FabricId, Host, HostId, NetworkId, PortRef, Rack,
    RackSwitch, System, SystemRow,
};
use crate::language::design::{Gateway, HostGroup, Network, Redundancy, group_hosts};
use crate::support::base::compact::{IntoSet as _, Order as _};
use crate::support::base::{Table, parallel};
use std::collections::BTreeSet;

pub use addresses::Address;
pub use fabric::{End, FabricPlan, Fault, LinkPlan, Medium, Switch, Tier};
pub use host::DeviceGraph;

/// The planned topology of a design.
#[derive(Debug, Default)]
pub struct Topology {
    /// A plan for each fabric, in design order.
    pub fabrics: Table<Fabric, FabricPlan>,
    /// All switches of all fabrics.
    pub switches: Table<Switch>,
    /// All links. Each link is one row of cables.csv.
    pub links: Vec<LinkPlan>,
    /// The lowest rack unit of each host.
    pub host_units: Table<Host, Option<i64>>,
    /// The lowest rack unit of each switch that is declared directly in a rack.
    pub switch_units: Table<RackSwitch, Option<i64>>,
    /// Cable properties from imported cable lists, by link index.
    pub listed: rustc_hash::FxHashMap<usize, crate::language::design::Made>,
    /// Links that are too long for their fabric's preferred media.
    pub too_long: Vec<cables::TooLong>,
    /// The indices of the other links for which no known parts exist.
    pub(crate) unsolved: Vec<u32>,
    /// The cables of the lock file that are longer than their medium reaches.
    pub(crate) locked_too_long: Vec<cables::TooLong>,
    /// The fabric of each new splitter whose branches are not in neighboring racks.
    pub(crate) scattered_splitters: Vec<FabricId>,
    /// The same for each installed splitter that a new link replaces.
    pub(crate) outgrown_splitters: Vec<FabricId>,
    /// The racks whose trays and power shelves are where NVIDIA puts them.
    pub(crate) nvl72_racks: Vec<crate::language::design::RackId>,
    /// Rack placement errors.
    pub rack_faults: Vec<racks::RackFault>,
    /// All addresses of hosts and switches.
    pub addresses: Vec<Address>,
    /// The addresses and object names of pods on rails.
    pub(crate) rails: rails::RailPlan,
    pub(crate) router_ports: Vec<router_ports::RouterPort>,
    /// Networks whose range is too small.
    pub address_faults: Vec<addresses::Short>,
    /// Loopbacks, ASNs and link addresses of each routed fabric.
    pub routing: Table<Fabric, Option<routing::Routing>>,
    /// Host bond IDs on the leaves of each fabric.
    pub bonds: Table<Fabric, bonds::Bonds>,
    /// Routed fabric address ranges that are too small.
    pub routing_faults: Vec<routing::Short>,
    /// Resilience analysis per fabric, computed on first use.
    analyses: Table<Fabric, OnceLock<analysis::Analysis>>,
    materials: OnceLock<Vec<materials::Material>>,
    loads: OnceLock<Table<Rack, racks::Load>>,
    total_load: OnceLock<racks::Load>,
    fresh: OnceLock<Box<Topology>>,
    /// The plan as lock entries, computed on first use.
    pub(crate) as_lock: OnceLock<crate::language::design::Lock>,
    /// Whether each link is known to equal its entry in the lock file, which has no link address.
    /// Empty without a lock file.
    pub(crate) as_locked: Vec<bool>,
    /// Whether the lock file or a cable list has each link. Empty without these files.
    pub(crate) installed: Vec<bool>,
    graph: graph::Cache,
    graphs: Table<System, DeviceGraph>,
    /// Each host's indices into `addresses`.
    host_addresses: Table<Host, Vec<u32>>,
    attached: Table<Fabric, AttachedPorts>,
}

impl Topology {
    /// The names of the host interfaces on a gateway's network.
    pub(crate) fn gateway_interfaces(
        &self,
        design: &Design,
        gateway: &Gateway,
    ) -> BTreeSet<String> {
        let hosts = gateway.hosts(design).iter();
        hosts
            .filter_map(|host| Some(self.address_on(*host, gateway.network?)?.interface.clone()))
            .into_set()
    }

    /// Plans a design.
    pub fn plan(design: &Design) -> Self {
        Self::wired(design).completed(design)
    }

    /// Like [`Topology::plan`], but also prepares [`Topology::afresh`] on another thread, because a
    /// rule needs it for every locked design.
    pub(crate) fn plan_for_rules(design: &Design) -> Self {
        if !design.lock.exists || design.hosts.len() < fabric::MIN_PARALLEL_HOSTS {
            return Self::plan(design);
        }

        // Only the wiring keeps all processors busy.
        let wired = Self::wired(design);
        let (fresh, topology) =
            parallel::beside(true, || Self::without_lock(design), || wired.completed(design));
        Self { fresh: Box::new(fresh).into(), ..topology }
    }

    /// The switches and links of all fabrics.
    fn wired(design: &Design) -> Self {
        let graphs = design.systems.map(|system| DeviceGraph::new(system));
        let mut topology = Topology { graphs, ..Topology::default() };
        fabric::plan_all(design, &mut topology);
        topology
    }

    /// Adds the rack positions, cables, addresses and bonds to a wired plan.
    fn completed(mut self, design: &Design) -> Self {
        self.cable(design);
        self.analyses = design.fabrics.iter().map(|_| OnceLock::new()).collect();
        self.attached = design.fabrics.map(|fabric| AttachedPorts::new(design, fabric));
        router_ports::reserve(design, &mut self);
        addresses::assign(design, &mut self);
        self.number_routed(design);
        self.index_addresses(design);
        self.rails = rails::RailPlan::new(design, &self);
        self.bonds = bonds::number(design, &self);
        self
    }

    fn number_routed(&mut self, design: &Design) {
        for fabric in design.fabrics.ids() {
            let numbered = routing::number(design, self, fabric).transpose();
            self.routing.push(numbered.unwrap_or_else(|short| {
                self.routing_faults.push(short);
                None
            }));
        }
    }

    /// Finds the addresses of each host.
    fn index_addresses(&mut self, design: &Design) {
        self.host_addresses = design.hosts.map(|_| Vec::new());
        for (id, address) in self.addresses.iter().enumerate() {
            if let addresses::Owner::Host(host) = address.owner {
                self.host_addresses[host].push(id as u32);
            }
        }
    }

    /// Whether all switch ports, rack positions and addresses were assigned.
    pub fn is_complete(&self) -> bool {
        self.fabrics.iter().all(|plan| plan.fault.is_none() && !plan.as_built.has_errors())
            && self.rack_faults.is_empty()
            && self.address_faults.is_empty()
            && self.routing_faults.is_empty()
    }

    /// Returns the fabrics and cables as they would be planned without the lock file.
    pub fn afresh(&self, design: &Design) -> &Self {
        self.fresh.get_or_init(|| Box::new(Self::without_lock(design)))
    }

    fn without_lock(design: &Design) -> Self {
        let (mut design, mut fresh) = (design.clone(), Self::default());
        design.lock = Default::default();
        design.hosts.iter_mut().for_each(|host| host.standing = None);
        fabric::plan_all(&design, &mut fresh);
        fresh.cable(&design);
        fresh
    }

    fn cable(&mut self, design: &Design) {
        for id in design.fabrics.ids() {
            forwarding::discount_idle_links(design, self, id);
        }
        racks::place(design, self);
        cables::measure(design, self);
    }

    /// Returns a fabric's links, excluding uplinks to another fabric.
    pub fn links_of(&self, plan: &FabricPlan) -> &[LinkPlan] {
        &self.links[plan.links.clone()]
    }

    /// The device graph of a system of the design.
    pub fn graph(&self, system: &SystemRow) -> Option<&DeviceGraph> {
        self.graphs.get(system.id)
    }

    /// The ports of a host on a fabric, in the order of `attach`.
    pub fn ports_of_host(&self, fabric: FabricId, host: HostId) -> &[PortRef] {
        let Some(attached) = self.attached.get(fabric) else { return &[] };
        attached.of_host.get(host).map_or(&[], |range| &attached.ports[range.clone()])
    }

    /// The port or the bond that carries a host's networks without `rail`.
    pub(crate) fn front_ports<'a>(
        &'a self,
        design: &'a Design,
        fabric: FabricId,
        host: HostId,
    ) -> &'a [PortRef] {
        let all = self.ports_of_host(fabric, host);
        let is_bonded = design.fabrics[fabric].redundancy() != Redundancy::None;
        let usual = if is_bonded { all } else { all.get(..1).unwrap_or(all) };
        design.port_roles.front(fabric, host).unwrap_or(usual)
    }

    /// The port or the bond that carries a network on a host. With links, these are all ports.
    pub(crate) fn ports_on<'a>(
        &'a self,
        design: &'a Design,
        network: &Network,
        host: HostId,
    ) -> &'a [PortRef] {
        let (fabric, roles) = (network.fabric, &design.port_roles);
        let all = self.ports_of_host(fabric, host);
        let Some(rail) = network.rail else {
            return if network.has_links() { all } else { self.front_ports(design, fabric, host) };
        };

        let position = (rail - addresses::first_rail(design, network)) as usize;
        let port = all.iter().filter(|port| roles.leads_rail(fabric, **port)).nth(position);
        port.map_or(&[], |port| roles.rail_with(fabric, port))
    }

    /// The addresses of a host, on all networks.
    pub fn addresses_of_host(&self, host: HostId) -> impl Iterator<Item = &Address> + Clone {
        self.host_addresses.get(host).into_iter().flatten().map(|id| &self.addresses[*id as usize])
    }

    /// The address of a host on a network.
    pub fn address_on(&self, host: HostId, network: NetworkId) -> Option<&Address> {
        self.addresses_of_host(host).find(|a| a.network == network)
    }

    /// The network of a host's node address: the node network, or else another subnet with a
    /// router.
    pub(crate) fn node_network_of(&self, design: &Design, host: HostId) -> Option<NetworkId> {
        let main = design.node_network().or_else(|| design.sole_routed_network());
        let is_routed = |id: &NetworkId| {
            let network = &design.networks[*id];
            network.gateway.is_some()
                && network.rail.is_none()
                && design.fabrics[network.fabric].is_ethernet()
                && self.intact(design).attachment(host, *id).is_some()
        };
        let mut networks = self.addresses_of_host(host).map(|address| address.network);
        main.filter(|main| self.address_on(host, *main).is_some())
            .or_else(|| networks.find(is_routed))
    }

    /// The node network, followed by the other subnets that have nodes.
    pub(crate) fn node_networks(&self, design: &Design) -> Vec<NetworkId> {
        let Some(main) = design.node_network() else { return Vec::new() };

        let mut networks = vec![main];
        for host in design.pools.iter().flat_map(|pool| &pool.hosts) {
            networks
                .extend(self.node_network_of(design, *host).filter(|id| !networks.contains(id)));
        }
        networks
    }

    pub(crate) fn node_cidrs(&self, design: &Design) -> Vec<ipnet::IpNet> {
        self.node_networks(design).iter().map(|id| design.networks[*id].cidr).collect()
    }

    /// The network of the API servers' node addresses.
    pub(crate) fn api_network(&self, design: &Design) -> Option<NetworkId> {
        let first = control_plane_hosts(design).first();
        let main = design.node_network()?;
        Some(first.and_then(|host| self.node_network_of(design, *host)).unwrap_or(main))
    }

    /// Returns a host's IP on the node network, or its declared address if there is no such
    /// network.
    pub fn node_address(&self, design: &Design, host: HostId) -> Option<IpAddr> {
        match design.node_network() {
            Some(_) => Some(self.address_on(host, self.node_network_of(design, host)?)?.address),
            None => design.hosts[host].address.get("").copied(),
        }
    }

    /// Returns the node IPs of `hosts` as strings.
    pub fn node_addresses(&self, design: &Design, hosts: &[HostId]) -> Vec<String> {
        hosts
            .iter()
            .filter_map(|host| Some(self.node_address(design, *host)?.to_string()))
            .collect()
    }

    /// Returns an endpoint for each control plane host. Prefers the DNS name, then the IP address,
    /// then the host name.
    pub fn control_plane(&self, design: &Design) -> Vec<String> {
        let endpoint = |host: &HostId| {
            let address = || Some(self.node_address(design, *host)?.to_string());
            let known = design.dns_name(*host, self.api_network(design)).or_else(address);
            known.unwrap_or_else(|| design.hosts[*host].name.clone())
        };
        control_plane_hosts(design).iter().map(endpoint).collect()
    }

    /// Returns the declared API server endpoint, or else the first control plane host.
    pub fn api_server(&self, design: &Design) -> String {
        let endpoint =
            design.control_plane.as_ref().and_then(|control_plane| control_plane.endpoint.clone());
        endpoint.or_else(|| self.control_plane(design).into_iter().next()).unwrap_or_default()
    }

    /// The API endpoint, if it is an address that no host has and that the bundle must provide.
    pub(crate) fn virtual_api_address(&self, design: &Design) -> Option<IpAddr> {
        let plane = design.control_plane.as_ref()?;
        let address = plane.api_address()?;
        // If the design has no address for the host, the endpoint can be the host's own.
        self.node_address(design, *plane.hosts.first()?)?;
        let is_virtual = plane.vip != crate::language::design::Vip::External;
        (is_virtual && self.host_with(design, address).is_none()).then_some(address)
    }

    /// The host of the design that has an address.
    pub(crate) fn host_with(&self, design: &Design, address: IpAddr) -> Option<HostId> {
        design.hosts.ids().into_iter().find(|id| {
            self.addresses_of_host(*id).into_iter().any(|assigned| assigned.address == address)
                || design.hosts[*id].address.values().any(|declared| *declared == address)
        })
    }

    /// The host of the design that has the address or the name of a storage.
    pub(crate) fn host_of_server(
        &self,
        design: &Design,
        storage: &crate::language::design::Storage,
    ) -> Option<HostId> {
        if let [only] = storage.file_server().map_or(&[][..], |files| &files.hosts) {
            return Some(*only);
        }

        let name = storage.server_name()?;
        let is_named = |id: &HostId| {
            let host = &design.hosts[*id];
            name == host.name
                || name.split('.').next() == Some(&host.name)
                || host.dns_name.as_deref() == Some(name)
        };
        match storage.address() {
            Some(address) => self.host_with(design, address),
            None => design.hosts.ids().into_iter().find(is_named),
        }
    }

    /// Returns the distinct interface names on the node network, sorted.
    pub fn node_interfaces(&self, design: &Design) -> Vec<String> {
        let networks = self.node_networks(design);
        // A file server or a host in no pool can have other names on the same network.
        let addresses = design.node_hosts().flat_map(|host| self.addresses_of_host(host));
        let on_node_network = addresses.filter(|a| networks.contains(&a.network));
        let mut out: Vec<String> = on_node_network.map(|a| a.interface.clone()).collect();
        out.sort();
        out.dedup();
        out
    }

    /// The control plane hosts, grouped by their interface on the network of the API servers.
    pub(crate) fn api_interfaces(&self, design: &Design) -> Vec<HostGroup<Option<&str>>> {
        let network = self.api_network(design);
        group_hosts(control_plane_hosts(design), |host| {
            Some(self.address_on(host, network?)?.interface.as_str())
        })
    }

    /// Returns the resilience analysis of a fabric.
    pub fn analysis(&self, design: &Design, fabric: FabricId) -> &analysis::Analysis {
        self.analyses[fabric].get_or_init(|| analysis::analyse(design, self, fabric))
    }

    /// Returns the power, weight and airflow of each rack's equipment.
    pub fn loads(&self, design: &Design) -> &Table<Rack, racks::Load> {
        self.loads.get_or_init(|| racks::loads(design, self))
    }

    /// The load of all physical hosts and switches, including those without a rack.
    pub(crate) fn total_load(&self, design: &Design) -> &racks::Load {
        self.total_load.get_or_init(|| racks::total_load(design, self))
    }

    /// Returns the bill of materials.
    pub fn materials(&self, design: &Design) -> &[materials::Material] {
        self.materials.get_or_init(|| materials::list(design, self))
    }

    /// Returns the host's unit, if the fabric groups hosts into units.
    pub fn unit_of(&self, fabric: FabricId, host: HostId) -> Option<usize> {
        self.fabrics.get(fabric)?.unit(host)
    }
}

fn control_plane_hosts(design: &Design) -> &[HostId] {
    design.control_plane.as_ref().map_or(&[], |control_plane| &control_plane.hosts)
}

/// The device that a port belongs to.
fn device_of(design: &Design, port: PortRef) -> &Device {
    &design.hosts[port.host].system.devices[port.device as usize]
}

/// Whether `port` belongs to a management NIC.
pub(crate) fn is_management(design: &Design, port: PortRef) -> bool {
    matches!(&device_of(design, port).kind, DeviceKind::Nic(nic) if nic.is_management())
}

/// A fabric's ports, sorted by host and then in `attach` order.
#[derive(Clone, Debug)]
struct AttachedPorts {
    ports: Vec<PortRef>,
    of_host: Table<Host, std::ops::Range<usize>>,
}

impl AttachedPorts {
    fn new(design: &Design, fabric: &Fabric) -> Self {
        let mut ports = fabric.attach.clone();
        ports.order_by_key(|port| port.host);

        let mut of_host = design.hosts.map(|_| 0..0);
        let mut start = 0;
        for host_ports in ports.chunk_by(|a, b| a.host == b.host) {
            of_host[host_ports[0].host] = start..start + host_ports.len();
            start += host_ports.len();
        }
        Self { ports, of_host }
    }
}
