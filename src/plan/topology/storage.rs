//! Computes storage capacity and throughput from disks and network ports.

pub(crate) mod demand;
pub(crate) mod erasure;
pub(crate) mod gateways;
mod imbalance;
mod slots;

use std::collections::{BTreeMap, BTreeSet};

use num_traits::Zero as _;

use super::racks::zone_of;
use super::{End, Topology};
use crate::language::design::disks::Disks;
use crate::language::design::{
    Ceph, Design, FailureDomain, Host, HostId, LocalNvme, Raid, Storage, StoragePart,
};
use crate::support::base::Rational;
use crate::support::base::compact::set_of;
use crate::support::base::quantity::{to_f64, total};

/// The default `mon_osd_full_ratio`, at which Ceph blocks writes. Usage must stay below this ratio
/// after a failure. Source: docs.ceph.com, "Troubleshooting OSDs", "No Free Drive Space".
const FULL_RATIO: (i128, i128) = (95, 100);

/// The shares of the disks' or the links' rate that clients reach, for reads and for writes.
/// Sources: ceph.io, "Ceph: A Journey to 1 TiB/s" and "Ceph Reef Freeze Part 1: RBD Performance".
pub(crate) fn efficiencies(storage: &Storage) -> [Rational; 2] {
    let percents = if storage.ceph().is_some() { [75, 55] } else { [100, 100] };
    percents.map(|percent| Rational::new(percent, 100))
}

/// The generated `backfillFullRatio`. Recovery stops at a disk that is fuller.
pub(crate) fn backfill_ratio(ceph: &Ceph) -> Rational {
    (ceph.fill.value + Rational::new(5, 100)).min(Rational::new(92, 100))
}

/// Capacity and throughput of a storage backend. Unknown values are `None`. Rates are never zero.
#[derive(Clone, Debug, Default)]
pub struct Figures {
    /// Raw disk capacity in bytes.
    pub raw: Option<Rational>,
    /// Usable capacity in bytes, based on the redundancy of the first part.
    pub usable: Option<Rational>,
    /// Usable bytes for each part, assuming that it uses all disks.
    pub parts: Vec<Rational>,
    /// The fraction of raw capacity that can be filled.
    pub share: Rational,
    /// Total read throughput in bytes per second, limited by the disks or the network ports.
    pub read: Option<Rational>,
    /// Total write throughput of the first part.
    pub write: Option<Rational>,
    /// Total read throughput of the disks.
    pub disk_read: Option<Rational>,
    /// Total port bandwidth of the storage hosts on the storage network.
    pub ports: Option<Rational>,
    /// The disk count and port count.
    pub counts: (usize, usize),
}

/// Returns the raw bytes in each Ceph failure domain.
pub fn domains(design: &Design, storage: &Storage, domain: FailureDomain) -> Vec<Rational> {
    let mut out: BTreeMap<String, Rational> = BTreeMap::new();
    for host in storage.hosts() {
        let key = domain_of(design, &design.hosts[*host], domain);
        *out.entry(key).or_insert_with(Rational::zero) += host_bytes(design, storage, *host);
    }
    out.into_values().collect()
}

/// Returns the name of a host's failure domain. A host without a rack or zone is a separate domain.
pub(crate) fn domain_of(design: &Design, host: &Host, domain: FailureDomain) -> String {
    let name = match domain {
        FailureDomain::Rack => host.rack.map(|rack| &design.racks[rack].name),
        FailureDomain::Zone => zone_of(design, host),
        FailureDomain::Host => None,
    };
    name.unwrap_or(&host.name).clone()
}

/// Whether another Ceph host is in the same rack as `host`, but in another zone.
pub(crate) fn rack_spans_zones(design: &Design, ceph: &Ceph, host: HostId) -> bool {
    let member = &design.hosts[host];
    let mut others = ceph.hosts.iter().map(|other| &design.hosts[*other]);
    member.rack.is_some()
        && member.zone.is_some()
        && others.any(|other| {
            other.rack == member.rack && zone_of(design, other) != zone_of(design, member)
        })
}

/// The domain that has at most one monitor: the rack if there are enough racks.
pub(crate) fn monitor_domain(design: &Design, ceph: &Ceph) -> FailureDomain {
    let racks = ceph.hosts.iter().filter_map(|host| design.hosts[*host].rack);
    let racks = set_of(racks).len();
    let is_split = ceph.hosts.iter().any(|host| rack_spans_zones(design, ceph, *host));
    if racks as i64 >= ceph.monitors && !is_split {
        FailureDomain::Rack
    } else {
        FailureDomain::Host
    }
}

fn host_bytes(design: &Design, storage: &Storage, host: HostId) -> Rational {
    let Some((_, disks)) = storage.on_disks() else { return Rational::zero() };
    Disks::of(&design.hosts[host].system, disks).map_or_else(Rational::zero, |disks| disks.total)
}

/// Returns the capacity of the largest failure domain, and the capacity of the other domains
/// multiplied by Ceph's default `mon_osd_full_ratio`.
pub fn without_largest(domains: &[Rational]) -> (Rational, Rational) {
    let raw: Rational = total(domains.iter().copied());
    let largest = domains.iter().max().copied().unwrap_or_else(Rational::zero);
    (largest, (raw - largest) * Rational::new(FULL_RATIO.0, FULL_RATIO.1))
}

/// The raw bytes that can be used if each of `width` copies or chunks needs its own domain.
fn placeable(domains: &[Rational], width: i64) -> Rational {
    let mut sizes = domains.to_vec();
    sizes.sort_unstable();
    let width = i128::from(width).min(sizes.len() as i128);

    // However large some domains are, the others must hold the remaining copies.
    let bound = |large: i128| {
        total(sizes.iter().rev().skip(large as usize).copied())
            * Rational::new(width, width - large)
    };
    (0..width).map(bound).min().unwrap_or_default()
}

/// The raw bytes that Ceph can restore after it has lost the largest domain.
fn recoverable(storage: &Storage, domains: &[Rational], width: i64) -> Rational {
    let Some(ceph) = storage.ceph() else { return without_largest(domains).1 };
    let mut left = domains.to_vec();
    left.sort_unstable();
    left.pop();
    placeable(&left, width) * backfill_ratio(ceph)
}

pub(crate) struct Recovery {
    pub bytes: Rational,
    /// Whether CRUSH is expected to find new disks for every placement group.
    pub is_complete: bool,
}

/// The raw bytes of a part that Ceph can restore after it has lost any one host, rack or zone.
/// `None` if too few failure domains are left, or if such a loss can take several replicas.
pub(crate) fn restorable(
    design: &Design,
    storage: &Storage,
    part: &StoragePart,
    lost: FailureDomain,
) -> Option<Recovery> {
    let ceph = storage.ceph()?;

    // The bytes of each failure domain, by the unit of hardware that can be lost.
    let mut units: BTreeMap<String, BTreeMap<String, Rational>> = BTreeMap::new();
    let mut domain_of_unit = BTreeMap::new();
    for id in &ceph.hosts {
        let [domain, unit] =
            [part.failure_domain, lost].map(|level| domain_of(design, &design.hosts[*id], level));
        if *domain_of_unit.entry(unit.clone()).or_insert_with(|| domain.clone()) != domain {
            return None;
        }
        *units.entry(domain).or_default().entry(unit).or_default() +=
            host_bytes(design, storage, *id);
    }

    let sizes = Vec::from_iter(units.values().map(|in_domain| total(in_domain.values().copied())));
    let spread = imbalance::disk_spread(design, storage);
    let disks =
        design.disks_of(storage).iter().map(|group| group.facts.count * group.hosts.len()).sum();
    let mut is_complete = true;
    let mut tried = BTreeSet::new();
    let mut worst = total(sizes.iter().copied());
    for (index, in_domain) in units.values().enumerate() {
        let largest = *in_domain.values().max()?;
        if !tried.insert((sizes[index], largest)) {
            continue;
        }

        let mut left = sizes.clone();
        left[index] -= largest;
        left.retain(|size| !size.is_zero());
        if (left.len() as i64) < part.width() {
            return None;
        }
        is_complete &= imbalance::maps_all_groups(&left, largest, part, disks);

        let mut excess = imbalance::after_loss(&left, largest, part.width(), spread);
        if part.erasure.is_some() && in_domain.len() > 1 {
            excess = excess.max(imbalance::within_domain(&sizes, index, largest, part.width()));
        }
        worst = worst.min(placeable(&left, part.width()) / excess);
    }
    Some(Recovery { bytes: worst * backfill_ratio(ceph), is_complete })
}

/// Returns the fraction of raw capacity that can be filled. This is `fill`, reduced so that no disk
/// exceeds the backfill ratio, also after Ceph has recovered from a lost host or failure domain.
pub fn usable_share(design: &Design, storage: &Storage, part: &StoragePart) -> Rational {
    let domains = domains(design, storage, part.failure_domain);
    let raw: Rational = total(domains.iter().copied());
    if raw.is_zero() {
        return storage.ceph().map_or(Rational::from_integer(1), |ceph| ceph.fill.value);
    }

    let Some(ceph) = storage.ceph() else {
        let intact = placeable(&domains, part.width());
        if domains.len() as i64 <= part.width() {
            return intact / raw;
        }
        return intact.min(recoverable(storage, &domains, part.width())) / raw;
    };

    let level = ceph.fill.value.min(backfill_ratio(ceph) / imbalance::intact(&domains));
    let intact = placeable(&domains, part.width()) * level;
    let losses = [FailureDomain::Host, part.failure_domain];
    let limits =
        losses.into_iter().filter_map(|lost| Some(restorable(design, storage, part, lost)?.bytes));
    (limits.fold(intact, Rational::min) / raw * 10_000).floor() / 10_000
}

/// Returns the mount path and size in bytes of each file system that the host script creates on
/// local disks. There is one per disk, or a single one with RAID 0.
pub fn mounted(
    design: &Design,
    storage: &Storage,
    nvme: &LocalNvme,
    host: HostId,
) -> Vec<(String, i128)> {
    let sizes = design.hosts[host].system.disks(&nvme.disks).map(|disk| disk.capacity.whole());
    let path = format!("/mnt/aic/{}", storage.name);
    match nvme.raid {
        Raid::Raid0 => vec![(path, formatted_size(sizes.sum()))],
        Raid::None => sizes
            .enumerate()
            .map(|(n, size)| (format!("{path}-{n}"), formatted_size(size)))
            .collect(),
    }
}

/// Estimates the file system size in bytes after XFS overhead.
fn formatted_size(size: i128) -> i128 {
    (size * 99 / 100) >> 30 << 30
}

/// Computes the capacity and throughput of a storage backend.
pub fn figures(design: &Design, storage: &Storage) -> Figures {
    figures_of_part(design, storage, None)
}

/// Like [`figures`], but with the throughput of the given part instead of the first.
pub(crate) fn figures_of_part(design: &Design, storage: &Storage, part: Option<usize>) -> Figures {
    figures_within(design, storage, part, Cabling::default())
}

/// Like [`figures`], but the planned links between the switches also limit the throughput.
pub(crate) fn planned_figures(design: &Design, topology: &Topology, storage: &Storage) -> Figures {
    planned_figures_of_part(design, topology, storage, None)
}

pub(crate) fn planned_figures_of_part(
    design: &Design,
    topology: &Topology,
    storage: &Storage,
    part: Option<usize>,
) -> Figures {
    figures_within(design, storage, part, cabling(design, topology, storage).unwrap_or_default())
}

/// What the planned links take from the ports of the storage hosts.
#[derive(Clone, Copy, Default)]
struct Cabling {
    /// The most that the hosts can send through their leaves: up to the spines, or to the other
    /// hosts of the same leaf. `None` if only the ports limit it.
    limit: Option<Rational>,
    /// The ports that are cabled, but have no address and are in no bond.
    idle_ports: usize,
}

fn cabling(design: &Design, topology: &Topology, storage: &Storage) -> Option<Cabling> {
    #[derive(Default)]
    struct Leaf {
        servers: u64,
        exits: u64,
    }

    let fabric = design.server_fabric(storage)?;
    let servers = rustc_hash::FxHashSet::from_iter(storage.servers());
    let mut leaves = rustc_hash::FxHashMap::<_, Leaf>::default();
    let mut has_trunks = false;
    let links = topology.links_of(topology.fabrics.get(fabric)?);
    let idle = super::forwarding::idle_host_links(design, topology, fabric);
    for (index, link) in links.iter().enumerate() {
        let (Some(upper), false) = (link.b.switch(), idle.contains_key(&index)) else { continue };
        let rate = u64::from(link.rate);
        match link.a {
            End::Host(port) if servers.contains(&port.host) => {
                leaves.entry(upper).or_default().servers += rate
            }
            _ => leaves.entry(upper).or_default().exits += rate,
        }
        if let Some(lower) = link.a.switch() {
            leaves.entry(lower).or_default().exits += rate;
            has_trunks = true;
        }
    }

    let idle_ports = idle.values().filter(|host| servers.contains(host)).count();
    let total = match has_trunks {
        true => leaves.values().map(|leaf| leaf.servers.min(leaf.exits)).sum(),
        false if idle_ports > 0 => leaves.values().map(|leaf| leaf.servers).sum(),
        false => 0,
    };
    Some(Cabling { limit: (total > 0).then(|| super::ports::bytes(total)), idle_ports })
}

fn figures_within(
    design: &Design,
    storage: &Storage,
    part: Option<usize>,
    cabling: Cabling,
) -> Figures {
    match storage.on_disks() {
        None => within_ports(design, storage, cabling),
        Some(([], _)) => unknown_figures(),
        Some((hosts, disks)) if storage.ceph().is_none() => disk_figures(design, hosts, disks),
        Some((hosts, disks)) => {
            ceph_figures(design, storage, part, osd_figures(design, hosts, disks), cabling)
        }
    }
}

fn unknown_figures() -> Figures {
    Figures { share: Rational::from_integer(1), ..Figures::default() }
}

/// Sums the capacity and throughput of the hosts' local disks.
fn disk_figures(design: &Design, hosts: &[HostId], name: &str) -> Figures {
    let disks: Vec<_> =
        hosts.iter().flat_map(|host| design.hosts[*host].system.disks(name)).collect();
    let raw = Some(total(disks.iter().map(|disk| disk.capacity.value)));
    let read = rate(slots::disk_rates(design, hosts, name, |disk| disk.read).into_iter());
    let write = rate(slots::disk_rates(design, hosts, name, |disk| disk.write).into_iter());
    let counts = (disks.len(), 0);
    Figures { raw, usable: raw, read, write, disk_read: read, counts, ..unknown_figures() }
}

/// CRUSH gives each disk a share of the I/O by its size, so the disk with the lowest rate per byte
/// limits all others.
fn osd_figures(design: &Design, hosts: &[HostId], name: &str) -> Figures {
    let sums = disk_figures(design, hosts, name);
    let raw = to_f64(sums.raw.unwrap_or_default());

    let limit = |sum: Option<Rational>, rate_of: slots::RateOf| {
        let mut lowest = to_f64(sum?);
        for (host, rate) in hosts.iter().zip(slots::disk_rates(design, hosts, name, rate_of)) {
            if let Some(disks) = Disks::of(&design.hosts[*host].system, name) {
                lowest = lowest.min(raw / to_f64(disks.total) * to_f64(rate?));
            }
        }
        for disk in hosts.iter().flat_map(|host| design.hosts[*host].system.disks(name)) {
            lowest = lowest.min(raw / to_f64(disk.capacity.value) * to_f64(rate_of(disk)?.value));
        }
        Some(Rational::from_integer(lowest.round().max(1.0) as i128))
    };
    let read = limit(sums.read, |disk| disk.read);
    Figures { read, disk_read: read, write: limit(sums.write, |disk| disk.write), ..sums }
}

/// The declared figures, as far as the ports of the file servers carry them.
fn within_ports(design: &Design, storage: &Storage, cabling: Cabling) -> Figures {
    let declared = declared_figures(storage);
    let (ports, count) = server_ports(design, storage, cabling);
    Figures {
        read: declared.read.map(|rate| bottleneck(rate, ports)),
        write: declared.write.map(|rate| bottleneck(rate, ports)),
        ports,
        counts: (0, count),
        ..declared
    }
}

/// Returns the declared capacity and throughput of external storage.
pub(crate) fn declared_figures(storage: &Storage) -> Figures {
    let server = storage.file_server();
    let capacity = storage.declared_capacity().map(|capacity| capacity.value);
    Figures {
        raw: capacity,
        usable: capacity,
        read: server.and_then(|server| server.read).map(|read| read.value),
        write: server.and_then(|server| server.write).map(|write| write.value),
        ..unknown_figures()
    }
}

/// Sums the disk rates. Returns `None` instead of zero because callers divide by the rate.
fn rate(disks: impl Iterator<Item = Option<Rational>>) -> Option<Rational> {
    disks.collect::<Option<Vec<_>>>().map(total).filter(|rate| !rate.is_zero())
}

/// Applies Ceph redundancy and network limits to the raw disk totals.
fn ceph_figures(
    design: &Design,
    storage: &Storage,
    part: Option<usize>,
    disks: Figures,
    cabling: Cabling,
) -> Figures {
    let (network, ports) = server_ports(design, storage, cabling);
    let shares = Vec::from_iter(storage.parts().iter().map(|it| usable_share(design, storage, it)));
    let parts = usable_parts(storage, disks.raw.unwrap_or_default(), &shares);
    let [reads, writes] = efficiencies(storage);

    let part = storage.part(part);
    let for_clients = network.map(|rate| rate * client_share(part));
    let gateways =
        part.and_then(|part| gateways::of(design, storage, part)).map(|gateways| gateways.ports);
    let read = disks.disk_read.map(|read| bottleneck(read, for_clients) * reads);
    let write = part.and_then(|part| Some(write_rate(part, disks.write?, network) * writes));

    Figures {
        usable: parts.first().copied(),
        share: shares.first().copied().unwrap_or(disks.share),
        read: read.map(|rate| bottleneck(rate, gateways)),
        write: write.map(|rate| bottleneck(rate, gateways)),
        ports: network,
        counts: (disks.counts.0, ports),
        parts,
        ..disks
    }
}

/// The share of the ports that is left for the clients' reads. The primary OSD fetches all but one
/// of the chunks before it answers.
pub(crate) fn client_share(part: Option<&StoragePart>) -> Rational {
    let chunks = part.and_then(|part| part.erasure).map_or(1, |(data, _)| i128::from(data.max(1)));
    Rational::new(chunks, 2 * chunks - 1)
}

/// Returns the client write throughput of a part, accounting for redundant writes.
fn write_rate(part: &StoragePart, disks: Rational, ports: Option<Rational>) -> Rational {
    let factor = factor(part);
    bottleneck(disks / factor, ports.map(|ports| ports / factor))
}

/// Returns the usable bytes for each part, assuming that it uses all disks.
fn usable_parts(storage: &Storage, raw: Rational, shares: &[Rational]) -> Vec<Rational> {
    storage.parts().iter().zip(shares).map(|(part, share)| raw * share / factor(part)).collect()
}

/// Caps disk throughput at the port bandwidth, if known.
fn bottleneck(disks: Rational, ports: Option<Rational>) -> Rational {
    ports.map_or(disks, |ports| disks.min(ports))
}

/// Returns the raw bytes used per stored byte.
pub(crate) fn factor(part: &StoragePart) -> Rational {
    let (numerator, denominator) = part.factor();
    Rational::new(numerator, denominator)
}

/// The bandwidth and the number of the ports on which the storage hosts serve their clients.
fn server_ports(design: &Design, storage: &Storage, cabling: Cabling) -> (Option<Rational>, usize) {
    let Some(fabric) = design.server_fabric(storage).and_then(|id| design.fabrics.get(id)) else {
        return (None, 0);
    };
    let rates = slots::port_rates(design, storage.servers(), fabric);
    let sum = (!rates.is_empty()).then(|| bottleneck(total(rates.iter().copied()), cabling.limit));
    (sum, rates.len().saturating_sub(cabling.idle_ports))
}
