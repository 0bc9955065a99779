//! Collects the ports attached to a fabric, in the order in which they get switch ports.

use std::collections::BTreeMap;

use rustc_hash::{FxHashMap, FxHashSet};

use super::super::links::host_rate;
use super::super::ports::Mbps;
use super::super::{device_of, is_management};
use super::auxiliary;
use super::locked_plane::LockedPlane;
use super::pair::{Usage, Usages};
use super::{End, FabricPlan, Fault, Switch, Tier};
use crate::language::design::{
    Design, DeviceKind, Fabric, FabricId, FabricKind, Host, HostId, NicPort, PortRef, SwitchModel,
    hosts_of,
};
use crate::support::base::compact::Order as _;
use crate::support::base::{Rational, Table};

/// One attached port with its rate.
#[derive(Clone, Copy)]
pub struct Attached {
    /// The port.
    pub end: End,
    /// The link rate per plane.
    pub rate: Mbps,
    /// The device number. Hosts come first, then other devices. Single-port devices alternate
    /// between the leaves of a pair.
    pub owner: u32,
    /// The port's position among the owner's ports.
    pub ordinal: u32,
    /// The owner's index in order of first occurrence.
    pub index: u32,
}

/// All ports attached to a fabric.
#[derive(Clone, Default)]
pub struct AttachedPorts {
    /// The ports in order.
    pub ports: Vec<Attached>,
    /// How the hosts use each of `ports`.
    pub(super) usages: Vec<Usage>,
    /// Each owner's number of ports, in order of first occurrence.
    pub counts: Vec<u32>,
    /// Maximum number of ports per owner.
    pub rails: i64,
    /// The indices of the owners that serve a file system on this fabric.
    pub file_servers: FxHashSet<u32>,
    /// The fabric's state in the lock file, if any.
    pub stand: Option<LockedPlane>,
}

impl AttachedPorts {
    /// The number of adjacent rails that share a leaf. The lock file decides, or else `leaves`.
    pub(super) fn rails_per_leaf(&self, fabric: &Fabric) -> usize {
        if let Some(locked) = &self.stand {
            return locked.rails_per_leaf.max(1);
        }

        if !fabric.topology.rails() {
            return 1;
        }
        let Some(leaves) = fabric.topology.leaves() else { return 1 };

        let units = self.counts.len().div_ceil(super::size::unit(fabric) as usize).max(1);
        let of_single_rails = units as i64 * self.rails * fabric.planes;

        let shared = of_single_rails / leaves.max(1);
        let is_even = shared > 0 && shared * leaves == of_single_rails && self.rails % shared == 0;
        if is_even { shared as usize } else { 1 }
    }

    /// The number of leaves in a unit. Without rails, each leaf is a unit.
    pub(super) fn leaves_per_unit(&self, fabric: &Fabric, rails_per_leaf: usize) -> usize {
        if fabric.topology.rails() { (self.rails as usize / rails_per_leaf).max(1) } else { 1 }
    }

    /// These ports, and those of `copies` more devices like the one with the index `device`.
    pub(super) fn with_copies(&self, device: u32, copies: usize) -> Self {
        let owner = self.ports.iter().find(|port| port.index == device).map(|port| port.owner);
        let model = (0..self.ports.len()).filter(|port| Some(self.ports[*port].owner) == owner);
        let model = Vec::from_iter(model);
        let (mut ports, mut counts) = (self.ports.clone(), self.counts.clone());
        let mut usages = self.usages.clone();
        for _ in 0..copies {
            // Each auxiliary port of the device has a separate index.
            for of_index in model.chunk_by(|a, b| self.ports[*a].index == self.ports[*b].index) {
                let index = counts.len() as u32;
                ports.extend(of_index.iter().map(|port| Attached { index, ..self.ports[*port] }));
                usages.extend(of_index.iter().map(|port| self.usages[*port]));
                counts.push(of_index.len() as u32);
            }
        }
        let file_servers = self.file_servers.clone();
        Self { ports, usages, counts, rails: self.rails, file_servers, stand: None }
    }

    fn push(&mut self, end: End, rate: Mbps, owner: u32, index: u32) {
        let count = &mut self.counts[index as usize];
        self.ports.push(Attached { end, rate, owner, ordinal: *count, index });
        *count += 1;
    }
}

#[derive(Default)]
struct AttachBuilder {
    attached: AttachedPorts,
    /// The index of each owner, or `u32::MAX` if not yet assigned.
    indices: Vec<u32>,
}

impl AttachBuilder {
    fn push(&mut self, end: End, rate: Mbps, owner: u32) {
        let index = self.index(owner);
        self.attached.push(end, rate, owner, index);
    }

    /// Adds a port that forms no bond with the other ports of its owner.
    fn push_alone(&mut self, end: End, rate: Mbps, owner: u32) {
        let index = self.attached.counts.len() as u32;
        self.attached.counts.push(0);
        self.attached.push(end, rate, owner, index);
    }

    /// Returns the owner's index in order of first occurrence.
    fn index(&mut self, owner: u32) -> u32 {
        if self.indices.len() <= owner as usize {
            self.indices.resize(owner as usize + 1, u32::MAX);
        }
        let index = &mut self.indices[owner as usize];
        if *index == u32::MAX {
            *index = self.attached.counts.len() as u32;
            self.attached.counts.push(0);
        }
        *index
    }

    /// Adds host ports. Preallocates for `others` more ports.
    fn add_hosts(
        &mut self,
        design: &Design,
        fabric: &Fabric,
        of_hosts: &[PortRef],
        others: usize,
    ) -> Result<(), Fault> {
        let mut rates = Rates::new(fabric)?;
        let ports = &mut self.attached.ports;
        ports.reserve_exact(of_hosts.len() + others);
        for port in of_hosts {
            let Some(nic_port) = design.nic_port(*port) else { continue };
            // All planes are alike, so the ports of the first plane stand for the others.
            if fabric.port_on_plane(*port, 0) != *port {
                continue;
            }

            let (rate, owner) = (rates.get(*port, nic_port)?, port.host.index() as u32);
            if fabric.management && auxiliary::is_auxiliary(design, *port) {
                self.push_alone(End::Host(*port), rate, owner);
            } else {
                self.push(End::Host(*port), rate, owner);
            }
        }
        self.attached.rails = self.attached.counts.iter().copied().max().unwrap_or(0).into();
        Ok(())
    }

    fn mark_file_servers(&mut self, design: &Design, id: FabricId) {
        for storage in design.storages.iter().filter(|storage| storage.file_server().is_some()) {
            if design.server_fabric(storage) == Some(id) {
                let hosts = storage.servers().iter();
                let indices = hosts.filter_map(|host| self.indices.get(host.index()).copied());
                self.attached.file_servers.extend(indices.filter(|index| *index != u32::MAX));
            }
        }
    }

    /// Adds switches and PDUs as owners, numbered after all hosts.
    fn add_others(&mut self, design: &Design, id: FabricId, switches: &Table<Switch>) {
        for (owner, end) in (design.hosts.len() as u32..).zip(non_host_ends(design, id, switches)) {
            self.push(end, 1000, owner);
        }
    }
}

/// Returns the ports attached to a fabric. A management fabric also connects all BMCs, switches and
/// PDUs.
pub fn attached(
    design: &Design,
    id: FabricId,
    switches: &Table<Switch>,
) -> Result<AttachedPorts, Fault> {
    let fabric = &design.fabrics[id];
    let mut builder = AttachBuilder::default();
    if fabric.management {
        builder.add_hosts(
            design,
            fabric,
            &ports_of_management_fabric(design, fabric),
            switches.len(),
        )?;
        builder.add_others(design, id, switches);
    } else {
        builder.add_hosts(design, fabric, &fabric.attach, 0)?;
        builder.mark_file_servers(design, id);
    }

    let (mut attached, usages) = (builder.attached, Usages::new(design, id));
    attached.usages = attached.ports.iter().map(|port| usages.of(port.end)).collect();
    Ok(attached)
}

/// The ports in `attach`, then the other management ports. An auxiliary port follows the BMCs of
/// its rack, whether or not `attach` names it, so that the BMCs alternate between two leaves.
fn ports_of_management_fabric(design: &Design, fabric: &Fabric) -> Vec<PortRef> {
    let mut ports = fabric.attach.clone();
    ports.retain(|port| !auxiliary::is_auxiliary(design, *port));

    let mut others = management_ports(design);
    others.extend(auxiliary::cabled(design, fabric));
    others.order_by_key(|port| port.host);
    let rack = |port: &PortRef| design.hosts[port.host].rack;
    for of_rack in others.chunk_by_mut(|a, b| rack(a) == rack(b)) {
        of_rack.order_by_key(|port| auxiliary::is_auxiliary(design, *port));
    }
    ports.extend(others);
    ports
}

/// The management ports of the switches of other fabrics, and PDUs.
fn non_host_ends(
    design: &Design,
    id: FabricId,
    switches: &Table<Switch>,
) -> impl Iterator<Item = End> {
    let managed = switches
        .with_ids()
        .filter(move |(_, switch)| switch.fabric != id && switch.model.management_port);
    managed.map(|(switch, _)| End::SwitchManagement(switch)).chain(pdus(design))
}

fn pdus(design: &Design) -> impl Iterator<Item = End> {
    design
        .racks
        .with_ids()
        .flat_map(|(id, rack)| rack.managed_devices().map(move |number| End::Pdu(id, number)))
}

/// Computes the link rates of attached ports.
struct Rates<'a> {
    fabric: &'a Fabric,
    leaf: &'a SwitchModel,
    /// Hosts of the same system share their ports.
    known: FxHashMap<*const NicPort, Mbps>,
}

impl<'a> Rates<'a> {
    fn new(fabric: &'a Fabric) -> Result<Self, Fault> {
        let leaf = fabric.leaf.as_ref().ok_or(Fault::NoModel(Tier::Leaf))?;
        Ok(Self { fabric, leaf, known: FxHashMap::default() })
    }

    fn get(&mut self, port: PortRef, nic_port: &'a NicPort) -> Result<Mbps, Fault> {
        let address = std::ptr::from_ref(nic_port);
        if let Some(rate) = self.known.get(&address) {
            return Ok(*rate);
        }

        self.check_type(port, nic_port)?;
        let rate = host_rate(self.fabric, nic_port);
        self.known.insert(address, rate);
        Ok(rate)
    }

    /// Checks that the port supports the leaf's link type. RoCE uses Ethernet switches.
    fn check_type(&self, port: PortRef, nic_port: &NicPort) -> Result<(), Fault> {
        if nic_port.speaks(self.leaf.link_type) {
            return Ok(());
        }
        let (types, leaf) = (nic_port.link_types.clone(), self.leaf);
        Err(Fault::LinkType(port, types, leaf.name.clone(), leaf.link_type))
    }
}

/// Returns the BMC ports that are not explicitly attached to a fabric.
pub fn management_ports(design: &Design) -> Vec<PortRef> {
    let named = named_management(design);
    let all = design.hosts.with_ids().flat_map(|(id, host)| host_management_ports(id, host));
    all.filter(|port| !named.contains(port)).collect()
}

/// Returns the management ports that are explicitly attached to a fabric.
pub(super) fn named_management(design: &Design) -> FxHashSet<PortRef> {
    let named = design.fabrics.iter().flat_map(|fabric| &fabric.attach).copied();
    named.filter(|port| is_management(design, *port)).collect()
}

fn host_management_ports(id: HostId, host: &Host) -> impl Iterator<Item = PortRef> {
    let nics = host.system.nics().filter(|(.., nic)| nic.is_management() && !nic.is_auxiliary());
    nics.flat_map(move |(device, _, nic)| {
        (0..nic.ports.len() as u8).map(move |port| PortRef { host: id, device, port })
    })
}

/// Plans the domains of an NVLink fabric.
pub fn nvlink(design: &Design, fabric: &Fabric) -> FabricPlan {
    let mut plan = FabricPlan { max_hops: 2, ..FabricPlan::default() };
    let mut domains: BTreeMap<u64, i64> = BTreeMap::new();
    for port in &fabric.attach {
        let host = &design.hosts[port.host];
        *domains.entry(nvlink_domain(fabric, host, *port)).or_default() += 1;
        if let DeviceKind::Gpu(gpu) = &device_of(design, *port).kind {
            plan.injection +=
                gpu.nvlink.as_ref().map_or(Rational::default(), |nvlink| nvlink.bandwidth());
        }
    }
    plan.domains = domains.into_values().collect();
    plan
}

/// Returns a key for the port's NVLink domain, based on its host or rack.
fn nvlink_domain(fabric: &Fabric, host: &Host, port: PortRef) -> u64 {
    let host_index = port.host.index() as u64;
    match host.rack {
        _ if !fabric.joins_racks() => host_index,
        Some(rack) => rack.index() as u64,
        None => host_index << 32,
    }
}

/// Plans an externally managed fabric, using the provider's bandwidth or the sum of the port rates.
pub fn managed(design: &Design, fabric: &Fabric) -> FabricPlan {
    let hosts = hosts_of(&fabric.attach);
    let injection = if let FabricKind::Managed { bandwidth, .. } = fabric.kind {
        bandwidth.value * Rational::from_integer(hosts as i128)
    } else {
        fabric.attach.iter().filter_map(|port| Some(design.nic_port(*port)?.rate.value)).sum()
    };
    let rails = (fabric.attach.len() / hosts.max(1)) as i64;
    FabricPlan { injection, rails, ..FabricPlan::default() }
}
