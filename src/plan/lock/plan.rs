//! Converts a plan to lock entries.
//!
//! A deployed cluster has nearly all of its plan in the lock file. A device that equals its locked
//! entry therefore shares that entry, and later comparisons only need to compare pointers.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use compact_str::CompactString;
use rustc_hash::FxHashMap;

use crate::language::design::{Design, Lock, LockedDevice, Plug};
use crate::plan::topology::addresses::{Address, Owner};
use crate::plan::topology::names::LinkNames;
use crate::plan::topology::{Tier, Topology, racks};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::parallel;

/// The minimum number of devices for using threads.
const PARALLEL_THRESHOLD: usize = 500;

/// Builds the lock that records a plan's assignments. `topology` must be the plan of `design`.
pub fn of_plan(design: &Design, topology: &Topology) -> Lock {
    let mut devices = placements(design, topology);
    add_routing(design, topology, &mut devices);
    add_bonds(design, topology, &mut devices);
    add_gateway_addresses(design, topology, &mut devices);

    let connections = connections(design, topology);
    for path in connections.keys() {
        if !devices.contains_key(path) {
            devices.insert(path.clone(), LockedDevice::default());
        }
    }

    let none = Connections::default();
    let entries = parallel::parts(&Vec::from_iter(devices), PARALLEL_THRESHOLD, |devices| {
        let mut builder = Entries { design, topology, names: LinkNames::new(design, topology) };
        let entry = |(path, device): &(String, LockedDevice)| {
            let of_device = connections.get(path).unwrap_or(&none);
            (path.clone(), builder.entry(path, device.clone(), of_device))
        };
        devices.iter().map(entry).collect::<Vec<_>>()
    });

    Lock {
        things: entries.into_iter().flatten().collect(),
        rails: topology.rails.locked(design),
        ..design.lock.with([])
    }
}

/// Like [`of_plan`], but computed once per topology.
pub(crate) fn planned<'a>(design: &Design, topology: &'a Topology) -> &'a Lock {
    topology.as_lock.get_or_init(|| of_plan(design, topology))
}

/// Whether `lock` is known to have all entries of `plan`, which was planned with it.
pub(crate) fn is_recorded(lock: &Lock, plan: &Lock) -> bool {
    // Both maps are sorted by path, so one pass finds every shared entry.
    let mut locked = lock.things.values();
    plan.things.values().all(|new| locked.any(|old| Arc::ptr_eq(old, new)))
}

/// The addresses of a device, and the indices of the links whose lower end is on it.
#[derive(Default)]
struct Connections<'a> {
    addresses: Vec<&'a Address>,
    links: Vec<u32>,
}

fn connections<'a>(design: &Design, topology: &'a Topology) -> FxHashMap<String, Connections<'a>> {
    let mut by_owner: FxHashMap<Owner, Connections> = FxHashMap::default();
    for address in topology.addresses.iter().filter(|address| !address.is_invented_link(design)) {
        by_owner.entry(address.owner).or_default().addresses.push(address);
    }
    for (link, index) in topology.links.iter().zip(0..) {
        by_owner.entry(Owner::of(link.a)).or_default().links.push(index);
    }
    by_owner.into_iter().map(|(owner, all)| (owner.path(design, topology), all)).collect()
}

struct Entries<'a> {
    design: &'a Design,
    topology: &'a Topology,
    names: LinkNames<'a>,
}

impl Entries<'_> {
    /// Completes a device with its addresses and cables.
    fn entry(
        &mut self,
        path: &str,
        mut device: LockedDevice,
        all: &Connections,
    ) -> Arc<LockedDevice> {
        for address in &all.addresses {
            let network = &self.design.networks[address.network];
            device.add_address(network.written_name(), address.address);
        }
        if let Some(locked) = self.design.lock.get(path)
            && is_same_except_cables(locked, &device)
            && locked.cables.len() == all.links.len()
            && all.links.iter().all(|link| self.has_cable(locked, *link))
        {
            return locked.clone();
        }
        device.cables = all.links.iter().map(|link| self.cable(*link)).collect();
        Arc::new(device)
    }

    fn cable(&mut self, index: u32) -> (CompactString, Plug) {
        let link = &self.topology.links[index as usize];
        let (near, device, far) = self.names.of(link);
        let made = Some((link.medium.as_str().into(), link.centimetres));
        let (device, port, pair) = (device.into(), (*far).into(), self.pair(index));
        ((*near).into(), Plug { device, port, cable: link.cable, made, pair })
    }

    fn has_cable(&mut self, locked: &LockedDevice, index: u32) -> bool {
        if self.topology.as_locked.get(index as usize) == Some(&true) {
            return self.pair(index).is_none();
        }
        let link = &self.topology.links[index as usize];
        let (near, far_device, far) = self.names.of(link);
        locked.cables.get(&*near).is_some_and(|Plug { device, port, cable, made, pair }| {
            let made = made.as_ref().map(|(medium, length)| (&**medium, *length));
            (&**device, &**port, *cable, *pair)
                == (&*far_device, &*far, link.cable, self.pair(index))
                && made == Some((link.medium.as_str(), link.centimetres))
        })
    }

    /// The lower address of a routed link.
    fn pair(&self, index: u32) -> Option<IpAddr> {
        let fabric = self.topology.links[index as usize].fabric();
        let pairs = &self.topology.routing.get(fabric)?.as_ref()?.links;
        Some(pairs[pairs.binary_search_by_key(&index, |(link, ..)| *link).ok()?].1)
    }
}

fn is_same_except_cables(old: &LockedDevice, new: &LockedDevice) -> bool {
    // The pattern lists all fields, so that a new field cannot be forgotten here.
    let LockedDevice {
        at: _,
        cables: _,
        name,
        rack,
        unit,
        height,
        plane,
        addresses,
        bonds,
        pair,
        loopback,
        system,
    } = old;
    (name, rack, unit, plane) == (&new.name, &new.rack, &new.unit, &new.plane)
        && (unit.is_none() || *height == new.height)
        && (pair, loopback, system) == (&new.pair, &new.loopback, &new.system)
        && (addresses, bonds) == (&new.addresses, &new.bonds)
}

pub(super) type Devices = BTreeMap<String, LockedDevice>;

/// The names and rack positions of hosts and switches.
pub(super) fn placements(design: &Design, topology: &Topology) -> Devices {
    let hosts = design.hosts.with_ids().filter(|(_, host)| !host.is_on_demand).map(|(id, host)| {
        let unit = topology.host_units[id];
        let height = host.height.unwrap_or(1).max(1);
        (host.path().to_owned(), placed(&host.name, None, unit, height))
    });

    let switches = topology.switches.iter().map(|switch| {
        let rack = Some(switch.rack.map_or("-", |rack| design.racks[rack].path()).to_owned());
        let height = racks::height(&switch.model);
        let device = placed(&switch.name, rack, switch.unit, height);
        let pair = (switch.tier == Tier::Leaf).then_some(switch.pair);
        (switch.path.clone(), LockedDevice { plane: switch.plane, pair, ..device })
    });

    hosts.chain(switches).chain(declared_switches(design, topology)).into_map()
}

/// The rack positions of switches that are not part of a fabric.
fn declared_switches(
    design: &Design,
    topology: &Topology,
) -> impl Iterator<Item = (String, LockedDevice)> {
    design.rack_switches.with_ids().filter_map(|(id, switch)| {
        let (unit, height) = (Some(topology.switch_units[id]?), racks::height(&switch.model));
        Some((
            switch.at.path().to_owned(),
            LockedDevice { unit, height, ..LockedDevice::default() },
        ))
    })
}

pub(super) fn placed(
    name: &str,
    rack: Option<String>,
    unit: Option<i64>,
    height: i64,
) -> LockedDevice {
    let name = Some(name.to_owned());
    LockedDevice { name, rack, unit, height, ..LockedDevice::default() }
}

fn add_bonds(design: &Design, topology: &Topology, devices: &mut Devices) {
    for (id, fabric) in design.fabrics.with_ids() {
        for (host, number) in topology.bonds.get(id).into_iter().flatten() {
            let device = devices.entry(design.hosts[*host].path().to_owned()).or_default();
            device.bonds.insert(fabric.at.path().to_owned(), *number);
        }
    }
}

fn add_routing(design: &Design, topology: &Topology, devices: &mut Devices) {
    for fabric in design.fabrics.ids() {
        let Some(routing) = topology.routing.get(fabric).and_then(Option::as_ref) else { continue };
        let switches = topology.fabrics[fabric].switches.into_iter();
        for ((id, loopback), asn) in switches.zip(&routing.loopbacks).zip(&routing.systems) {
            let device = devices.entry(topology.switches[id].path.clone()).or_default();
            (device.loopback, device.system) = (Some(*loopback), Some(*asn));
        }
    }
}

fn add_gateway_addresses(design: &Design, topology: &Topology, devices: &mut Devices) {
    for network in design.networks.iter().filter(|network| !network.leaf_addresses.is_empty()) {
        let leaves = topology.fabrics[network.fabric].switches.into_iter();
        for (leaf, address) in leaves.zip(&network.leaf_addresses) {
            let device = devices.entry(topology.switches[leaf].path.clone()).or_default();
            device.addresses.insert(design.leaf_address_key(network), *address);
        }
    }
}
