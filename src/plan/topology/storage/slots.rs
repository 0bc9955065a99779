//! Limits the rates of disks and ports to what the PCIe links of their hosts carry.

use rustc_hash::FxHashMap;

use crate::language::design::{Design, DeviceKind, Disk, Fabric, HostId, System, SystemRow};
use crate::plan::topology::DeviceGraph;
use crate::plan::topology::host::Sender;
use crate::plan::topology::links::port_bandwidth;
use crate::plan::topology::ports::{bytes, mbps};
use crate::support::base::{Id, Quantity, Rational};

pub(super) type RateOf = fn(&Disk) -> Option<Quantity>;

/// The bytes per second of the named disks on each host. `None` if a disk has no rate.
pub(super) fn disk_rates(
    design: &Design,
    hosts: &[HostId],
    name: &str,
    rate_of: RateOf,
) -> Vec<Option<Rational>> {
    let mut known = FxHashMap::default();
    let systems = hosts.iter().map(|host| &design.hosts[*host].system);
    systems
        .map(|system| *known.entry(system.id).or_insert_with(|| disk_rate(system, name, rate_of)))
        .collect()
}

fn disk_rate(system: &SystemRow, name: &str, rate_of: RateOf) -> Option<Rational> {
    let (mut senders, mut sum) = (Vec::new(), Rational::default());
    for (device, entry) in (0..).zip(&system.devices).filter(|(_, entry)| entry.name == name) {
        let DeviceKind::Disk(disk) = &entry.kind else { continue };
        let rate = rate_of(disk)?;

        // Rounding up keeps the exact sum if no link is slower.
        senders.push(Sender { device, rate: u64::from(mbps(rate)) + 1 });
        sum += rate.value;
    }
    Some(sum.min(bytes(DeviceGraph::new(system).throughput_to_cpu(&senders))))
}

/// The bytes per second of each port of the hosts on a fabric.
pub(super) fn port_rates(design: &Design, hosts: &[HostId], fabric: &Fabric) -> Vec<Rational> {
    let hosts = rustc_hash::FxHashSet::from_iter(hosts);
    let mut cards = FxHashMap::<_, Vec<Rational>>::default();
    for at in fabric.attach.iter().filter(|at| hosts.contains(&at.host)) {
        let rate = design.nic_port(*at).map(|port| port_bandwidth(fabric, port));
        cards.entry((at.host, at.device)).or_default().extend(rate);
    }

    let mut graphs = FxHashMap::<Id<System>, DeviceGraph>::default();
    let mut all = Vec::new();
    for ((host, device), ports) in cards {
        let system = &design.hosts[host].system;
        let graph = graphs.entry(system.id).or_insert_with(|| DeviceGraph::new(system));

        let rate = (ports.iter().sum::<Rational>() / bytes(1)).to_integer().max(1) as u64;
        let share = Rational::new(graph.usable_rate(Sender { device, rate }).into(), rate.into());
        all.extend(ports.into_iter().map(|port| port * share));
    }
    all
}
