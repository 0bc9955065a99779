//! Computes switch counts and assigns attached ports to leaves. No links are created here, so
//! alternatives are cheap to evaluate.
//!
//! The counts match the published reference tables. Each unit has one leaf per rail. The spine
//! count is the smallest number that has enough ports for all uplinks and divides the uplinks per
//! leaf evenly. Three-tier fabrics consist of leaf-spine pods connected by cores.

mod capacity;
mod flat;
mod leaves;
mod locked;
mod metrics;
mod tiers;

use std::cell::RefCell;

use crate::language::design::{Fabric, Shape, SwitchModel};
use crate::plan::topology::fabric::attach::AttachedPorts;
use crate::plan::topology::fabric::locked_plane::Place;
use crate::plan::topology::fabric::{Fault, Tier};
use crate::plan::topology::links::slows_trunks;
use crate::plan::topology::ports;
use crate::plan::topology::ports::{Fit, Mbps};
use crate::support::base::Rational;

use num_traits::ToPrimitive as _;

/// A set of leaves that share spines. Unrelated to a Kubernetes pod.
#[derive(Clone, Debug)]
pub struct Pod {
    /// The leaf indices.
    pub leaves: Vec<u32>,
    /// Number of spines.
    pub spines: i64,
    /// Total links from the pod's spines to cores or to the spines of other groups.
    pub up: i64,
}

impl Pod {
    /// Returns the uplink count of one spine. The first spines take any remainder.
    pub fn spine_up(&self, spine: i64) -> i64 {
        let spines = self.spines.max(1);
        self.up / spines + i64::from(spine < self.up % spines)
    }
}

/// How the uplinks of spines spread over the cores.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cores {
    /// Total number of cores.
    pub count: i64,
    /// Number of core blocks. Each block connects evenly to its share of every pod's spines. 0
    /// means that no even split exists and uplinks are assigned round-robin.
    pub blocks: i64,
}

/// Switch and link counts for one fabric plane.
#[derive(Clone, Debug, Default)]
pub struct Sizes {
    /// The indices of the attached ports on each leaf.
    pub leaves: Vec<Vec<u32>>,
    /// The leaf port of each attached port. Empty unless the fabric is locked.
    pub places: Vec<Place>,
    /// Rate of links between switches.
    pub trunk: Mbps,
    /// Downlink bandwidth of a fully populated leaf.
    pub down: u64,
    /// Uplinks per leaf.
    pub up: i64,
    /// Links per leaf reserved for the external network.
    pub site: i64,
    /// Whether leaves have uplinks to another fabric or the external network.
    pub uplinked: bool,
    /// Links between two leaves without a spine.
    pub inter: i64,
    /// Whether hosts connect to both leaves of a pair and so do not need inter-leaf links.
    pub both: bool,
    /// The leaf-spine pods. A two-tier tree is one pod.
    pub pods: Vec<Pod>,
    /// The cores of a three-tier fabric.
    pub cores: Option<Cores>,
    /// Number of links between every two Dragonfly+ groups. Each group is one pod.
    pub between_groups: i64,
}

/// Returns the number of hosts per unit.
pub fn unit(fabric: &Fabric) -> u32 {
    fabric.topology.unit().unwrap_or(1).clamp(1, i64::from(u32::MAX)) as u32
}

fn max_leaf_ports(leaves: &[Vec<u32>]) -> i64 {
    leaves.iter().map(Vec::len).max().unwrap_or(0) as i64
}

fn ceil(a: i64, b: i64) -> i64 {
    if b <= 0 { i64::MAX / 4 } else { (a + b - 1).div_euclid(b) }
}

fn ceil_ratio(amount: u64, ratio: Rational) -> i64 {
    (Rational::from_integer(amount.into()) / ratio)
        .ceil()
        .to_integer()
        .to_i64()
        .unwrap_or(i64::MAX / 4)
}

/// Returns the smallest divisor of `links` that is at least `min`. Uplinks spread evenly over that
/// many upper switches. Returns `None` if `min` exceeds `links`.
pub fn even(links: i64, min: i64) -> Option<i64> {
    (min.max(1)..=links).find(|n| links % n == 0)
}

/// Sizes one plane of a fabric.
///
/// # Errors
/// Returns the constraint that makes the fabric infeasible.
pub fn sizes(fabric: &Fabric, attached: &AttachedPorts) -> Result<Sizes, Fault> {
    let leaf = fabric.leaf.as_ref().ok_or(Fault::NoModel(Tier::Leaf))?;
    check_types(fabric, leaf)?;
    // Fewer and faster trunks reach fewer spines, so a large fabric may need the slower ones.
    let (fast, slow) = (trunk(fabric, leaf), fabric.link_rate.map(ports::mbps));
    with_trunks(fabric, leaf, attached, fast).or_else(|fault| {
        match slow.filter(|slow| *slow < fast) {
            Some(slow) => with_trunks(fabric, leaf, attached, slow).or(Err(fault)),
            None => Err(fault),
        }
    })
}

fn with_trunks(
    fabric: &Fabric,
    leaf: &SwitchModel,
    attached: &AttachedPorts,
    trunk: Mbps,
) -> Result<Sizes, Fault> {
    let rates = rates(attached).into_iter().chain([trunk]);
    let fits = rates.map(|rate| (rate, Fit::new(leaf, rate))).collect();
    let site = fabric.uplink.as_ref().filter(|u| u.fabric.is_none()).map_or(0, |u| u.links);
    let leaf_ports = RefCell::default();
    let sizer = Sizer { fabric, leaf, attached, fits, trunk, site, leaf_ports };
    let sizes = match &fabric.topology {
        Shape::LeafOnly { .. } | Shape::Direct => sizer.leaf_only(),
        Shape::LeafSpine { .. }
        | Shape::RailOptimized { .. }
        | Shape::RailOnly { .. }
        | Shape::FatTree(_) => sizer.tiers(),
        Shape::DragonflyPlus { groups } => sizer.dragonfly(*groups),
    }?;
    Ok(Sizes { places: sizer.leaf_ports.take(), ..sizes })
}

/// Checks that all tiers use the same link type as the leaves.
fn check_types(fabric: &Fabric, leaf: &SwitchModel) -> Result<(), Fault> {
    for tier in [Tier::Spine, Tier::Core] {
        if let Some(model) = tier.model(fabric).filter(|m| m.link_type != leaf.link_type) {
            return Err(Fault::TierType(leaf.link_type, tier, model.name.clone(), model.link_type));
        }
    }
    Ok(())
}

/// Returns the distinct rates of the attached ports.
fn rates(attached: &AttachedPorts) -> Vec<Mbps> {
    let mut rates: Vec<Mbps> = Vec::new();
    for a in &attached.ports {
        if rates.last() != Some(&a.rate) && !rates.contains(&a.rate) {
            rates.push(a.rate);
        }
    }
    rates
}

/// The rate of links between switches.
pub(super) fn trunk(fabric: &Fabric, leaf: &SwitchModel) -> Mbps {
    let native = ports::native_rate(leaf).unwrap_or(0);
    let common_rate = |model: &Option<std::sync::Arc<SwitchModel>>| {
        model.as_ref().and_then(|m| ports::native_rate(m)).unwrap_or(native).min(native)
    };
    match fabric.link_rate.map(ports::mbps).filter(|rate| slows_trunks(fabric, leaf, *rate)) {
        Some(rate) => rate.min(native),
        // Cumulus Linux does not support adaptive routing on 800G ports.
        None if fabric.has_routed_defaults && fabric.routes_adaptively() => {
            common_rate(&fabric.spine).min(400_000)
        }
        None => common_rate(&fabric.spine),
    }
}

struct Sizer<'a> {
    fabric: &'a Fabric,
    leaf: &'a SwitchModel,
    attached: &'a AttachedPorts,
    /// The leaf's port mode for each rate in use.
    fits: Vec<(Mbps, Option<Fit>)>,
    trunk: Mbps,
    site: i64,
    /// The leaf port of each attached port, if the fabric is locked.
    leaf_ports: RefCell<Vec<Place>>,
}

impl Sizer<'_> {
    fn leaf_fit(&self, rate: Mbps) -> Option<Fit> {
        self.fits.iter().find(|(known, _)| *known == rate).and_then(|(_, fit)| *fit)
    }

    fn need_leaf_fit(&self, rate: Mbps) -> Result<Fit, Fault> {
        self.leaf_fit(rate).ok_or_else(|| Fault::NoRate(rate, self.leaf.name.clone()))
    }

    fn all_ports(&self) -> Vec<u32> {
        (0..self.attached.ports.len() as u32).collect()
    }
}

/// Limit on declared leaves, so that a typo cannot exhaust memory.
const MAX_LEAVES: i64 = 100_000;

fn gcd(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { gcd(b, a % b) }
}

#[cfg(test)]
mod tests {
    use super::even;

    #[test]
    fn spine_counts_match_published_tables() {
        let spines =
            |leaves: i64, up: i64, radix: i64| even(up, (leaves * up + radix - 1) / radix).unwrap();
        // RA-11333-001 table 4 (H100): 1 to 4 units of 8 leaves with 32 uplinks on 64 ports.
        assert_eq!([8, 16, 24, 32].map(|l| spines(l, 32, 64)), [4, 8, 16, 16]);
        // RA-11339-001 (B300 XDR): 1, 2, 4, 8, 18 units, 72 uplinks on 144 ports.
        assert_eq!([8, 16, 32, 64, 144].map(|l| spines(l, 72, 144)), [4, 8, 18, 36, 72]);
        // One unit of GB200: 32 leaves with 18 uplinks.
        assert_eq!(spines(32, 18, 64), 9);
        // Five leaves with seven uplinks need nine 4-port spines, but a leaf can reach only seven.
        assert_eq!(even(7, 9), None);
    }
}
