//! Assigns a loopback per switch, an ASN per leaf and a /31 per link in routed fabrics.
//!
//! ASNs follow RFC 7938 section 5.2. The spines of a pod share one ASN, all cores share another,
//! and each leaf has a unique ASN. Private 32-bit ASNs (RFC 6996) are used unless the design sets
//! the first ASN.

use std::net::IpAddr;

use ipnet::IpNet;
use rustc_hash::{FxHashMap, FxHashSet};

use super::addresses::{nth, size};
use super::fabric::{SwitchId, Tier};
use super::names::ends;
use super::{FabricPlan, Topology};
use crate::language::design::{Design, FabricId, LockedDevice, Routed};

/// The first private 32-bit ASN (RFC 6996).
const FIRST_PRIVATE_ASN: i64 = 4_200_000_000;

/// The addresses and ASNs of a routed fabric.
#[derive(Debug, Default)]
pub struct Routing {
    /// Loopback of each switch, in the order of the fabric's switches.
    pub loopbacks: Vec<IpAddr>,
    /// The ASN of each switch, in the same order.
    pub systems: Vec<u32>,
    /// Each inter-switch link as (global link index, lower address, upper address).
    pub links: Vec<(u32, IpAddr, IpAddr)>,
}

/// An address range that is too small.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Short {
    /// The fabric.
    pub fabric: FabricId,
    /// `routed.loopbacks` or `routed.links`.
    pub field: &'static str,
    /// Number of addresses required.
    pub needed: usize,
    /// Number of addresses available.
    pub available: u128,
}

/// Assigns addresses and ASNs for a routed fabric.
///
/// # Errors
/// Returns the address range that is too small.
pub fn number(
    design: &Design,
    topology: &Topology,
    fabric: FabricId,
) -> Option<Result<Routing, Short>> {
    let routed = design.fabrics[fabric].routed()?;
    topology.fabrics[fabric].fault.is_none().then(|| assign(design, routed, topology, fabric))
}

fn assign(
    design: &Design,
    routed: &Routed,
    topology: &Topology,
    fabric: FabricId,
) -> Result<Routing, Short> {
    let plan = &topology.fabrics[fabric];
    let too_small = |field, range, needed| Short { fabric, field, needed, available: size(range) };
    let (switches, trunks) = (plan.switches.len(), trunks(topology, plan));
    let allocator = Allocator { design, topology, fabric };
    Ok(Routing {
        loopbacks: allocator
            .loopbacks(&routed.loopbacks)
            .ok_or_else(|| too_small("routed.loopbacks", &routed.loopbacks, switches + 1))?,
        links: allocator
            .link_addresses(&routed.links, &trunks)
            .ok_or_else(|| too_small("routed.links", &routed.links, 2 * trunks.len()))?,
        systems: allocator.asns(planned_asns(routed, topology, fabric, &trunks), first_asn(routed)),
    })
}

/// Allocates addresses and ASNs. Locked values are preserved if they are still in the design's
/// ranges. New switches and links get the lowest free values.
struct Allocator<'a> {
    design: &'a Design,
    topology: &'a Topology,
    fabric: FabricId,
}

impl Allocator<'_> {
    /// Reads one value from the lock file entry of each planned switch.
    fn locked_values<T>(&self, value: impl Fn(&LockedDevice) -> Option<T>) -> Vec<Option<T>> {
        let switches = &self.topology.switches[self.topology.fabrics[self.fabric].switches];
        switches.iter().map(|switch| value(self.design.lock.get(&switch.path)?)).collect()
    }

    /// Returns the fabric's locked switches, including switches that are no longer planned.
    fn locked_switches(&self) -> impl Iterator<Item = &LockedDevice> {
        self.design.lock.switches(self.design.fabrics[self.fabric].at.path())
    }

    /// Skips the first address in the range, because some tools treat it as the network address.
    fn loopbacks(&self, range: &IpNet) -> Option<Vec<IpAddr>> {
        let kept = self.locked_switches().filter_map(|switch| switch.loopback).collect();
        allocate(range, 1.., self.locked_values(|switch| switch.loopback), &kept)
    }

    /// Allocates two addresses per link.
    fn link_addresses(&self, range: &IpNet, links: &[usize]) -> Option<Vec<(u32, IpAddr, IpAddr)>> {
        let known: Vec<_> = links
            .iter()
            .map(|link| locked_link_address(self.design, self.topology, *link))
            .collect();
        let kept = known.iter().flatten().copied().collect();
        let lower = allocate(range, (0..size(range) - 1).step_by(2), known, &kept)?;
        Some(
            links
                .iter()
                .zip(lower)
                .map(|(link, ip)| (*link as u32, ip, next_address(ip)))
                .collect(),
        )
    }

    /// Preserves locked ASNs unless the design changed the first ASN.
    fn asns(&self, mut planned: Vec<u32>, first: u32) -> Vec<u32> {
        let lowest = self.locked_switches().filter_map(|switch| switch.system).min();
        if lowest.is_some_and(|lowest| (first..=first + 1).contains(&lowest)) {
            keep_locked_asns(&mut planned, &self.locked_values(|switch| switch.system), first);
        }
        planned
    }
}

fn next_address(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V4(ip) => IpAddr::V4(u32::from(ip).wrapping_add(1).into()),
        IpAddr::V6(ip) => IpAddr::V6(u128::from(ip).wrapping_add(1).into()),
    }
}

/// Returns the locked lower address of an inter-switch link. The link keeps it if the cable moves.
fn locked_link_address(design: &Design, topology: &Topology, link: usize) -> Option<IpAddr> {
    let link = &topology.links[link];
    let locked = design.lock.get(&topology.switches[link.a.switch()?].path)?;
    let [(_, port), _] = ends(design, topology, link);
    locked.cables.get(&*port)?.pair
}

/// Keeps each `known` address that is in `range`. Other entries get the next address from `offsets`
/// that is not in `kept`.
fn allocate(
    range: &IpNet,
    offsets: impl Iterator<Item = u128>,
    known: Vec<Option<IpAddr>>,
    kept: &FxHashSet<IpAddr>,
) -> Option<Vec<IpAddr>> {
    let mut free = offsets.map_while(|n| nth(range, n)).filter(|ip| !kept.contains(ip));
    known
        .into_iter()
        .map(|locked| locked.filter(|ip| range.contains(ip)).or_else(|| free.next()))
        .collect()
}

/// Restores locked ASNs. A new switch that is planned to share an ASN with locked switches gets
/// their ASN. Other new switches get the lowest free ASN.
fn keep_locked_asns(values: &mut [u32], known: &[Option<u32>], first: u32) {
    let locked =
        values.iter().zip(known).filter_map(|(planned, known)| Some((*planned, (*known)?)));
    let mut shared: FxHashMap<u32, u32> = locked.collect();
    let taken: FxHashSet<&u32> = known.iter().flatten().collect();
    let mut free = (first + 1..u32::MAX).filter(|number| !taken.contains(number));
    for (value, known) in values.iter_mut().zip(known) {
        let new = shared.entry(*value).or_insert_with(|| free.next().unwrap_or(first));
        *value = known.unwrap_or(*new);
    }
}

/// Returns the global indices of a fabric's inter-switch links.
fn trunks(topology: &Topology, plan: &FabricPlan) -> Vec<usize> {
    plan.links.clone().filter(|link| topology.links[*link].a.switch().is_some()).collect()
}

fn planned_asns(
    routed: &Routed,
    topology: &Topology,
    fabric: FabricId,
    trunks: &[usize],
) -> Vec<u32> {
    let plan = &topology.fabrics[fabric];
    let start = plan.switches.first;
    let base = first_asn(routed);
    let (pods, count) = pods(topology, plan, trunks);
    let mut leaf = 0;
    (0..plan.switches.len())
        .map(|i| match topology.switches[start.plus(i)].tier {
            Tier::Core => base,
            Tier::Spine => base + pods[i].unwrap_or(0),
            Tier::Leaf => {
                leaf += 1;
                base + count + leaf
            }
        })
        .collect()
}

fn first_asn(routed: &Routed) -> u32 {
    routed.asn.unwrap_or(FIRST_PRIVATE_ASN).clamp(1, i64::from(u32::MAX) - 1_000_000) as u32
}

/// Returns each spine's one-based pod number, and the pod count. Spines that share a leaf are in
/// the same pod.
fn pods(topology: &Topology, plan: &FabricPlan, trunks: &[usize]) -> (Vec<Option<u32>>, u32) {
    let index = |switch: SwitchId| switch.index() - plan.switches.first.index();
    let mut spine_pods: Vec<Option<u32>> = vec![None; plan.switches.len()];
    let mut leaf_pods = spine_pods.clone();
    let mut count = 0;
    for (leaf, spine) in leaves_and_spines(topology, trunks) {
        let (leaf, spine) = (&mut leaf_pods[index(leaf)], &mut spine_pods[index(spine)]);
        let known = leaf.or(*spine).unwrap_or_else(|| {
            count += 1;
            count
        });
        (*leaf, *spine) = (Some(known), Some(known));
    }
    (spine_pods, count)
}

/// The ends of the links between leaves and spines.
fn leaves_and_spines(
    topology: &Topology,
    trunks: &[usize],
) -> impl Iterator<Item = (SwitchId, SwitchId)> {
    trunks.iter().filter_map(move |link| {
        let link = &topology.links[*link];
        let (lower, upper) = (link.a.switch()?, link.b.switch()?);
        let tiers = (topology.switches[lower].tier, topology.switches[upper].tier);
        (tiers == (Tier::Leaf, Tier::Spine)).then_some((lower, upper))
    })
}
