//! Reconstructs a fabric's assigned and free switch ports from the lock file.

use compact_str::CompactString;
use rustc_hash::{FxHashMap, FxHashSet};

use super::super::names::{host_port, management_interface, pdu_path};
use super::super::ports::{Fit, Ports, Slot, cage_of_port, slot_of};
use super::attach::{Attached, AttachedPorts};
pub use super::locked_plane::{LockedPlane, Place};
use super::locked_ports::LockedPorts;
use super::{End, Switch, SwitchId, Tier};
use crate::language::design::{
    Design, Fabric, Lock, LockedDevice, Plug, PortRef, Shape, SwitchModel,
};
use crate::support::base::compact::Order as _;
use crate::support::base::{Table, parallel};

/// The minimum number of locked switches for using threads.
const PARALLEL_SWITCHES: usize = 500;

/// Returns the locked cable at a link end.
pub fn plug<'a>(
    design: &'a Design,
    switches: &Table<Switch>,
    end: End,
    plane: Option<i64>,
) -> Option<&'a Plug> {
    match end {
        End::Host(port) => {
            design.hosts[port.host].standing.as_ref()?.cables.get(&*port_key(design, port, plane))
        }
        End::SwitchManagement(id) => {
            let switch = &switches[id];
            let interface = management_interface(switch.model.link_type);
            design.lock.get(&switch.path)?.cables.get(interface)
        }
        End::Pdu(rack, pdu) => {
            design.lock.get(&pdu_path(&design.racks[rack], pdu))?.cables.get("mgmt")
        }
        End::Switch(..) => None,
    }
}

/// The name of a host port in the lock file.
fn port_key(design: &Design, port: PortRef, plane: Option<i64>) -> String {
    let name = host_port(&design.hosts[port.host].system, port);
    plane.map(|plane| format!("{name}p{plane}")).unwrap_or(name)
}

/// Returns the plane suffix for port names, or `None` if ports are not split across planes.
pub fn named_plane(fabric: &Fabric, plane: i64) -> Option<i64> {
    (fabric.links_per_port() > 1).then_some(plane)
}

/// Like [`find`], but uses an index that all fabrics share, and accepts other rails.
pub(super) fn find_plane(
    design: &Design,
    locked: &LockedPorts,
    fabric: &Fabric,
    attached: &AttachedPorts,
    switches: &Table<Switch>,
) -> Option<LockedPlane> {
    let rails_per_leaf = attached.rails_per_leaf(fabric);
    let per_unit = attached.leaves_per_unit(fabric, rails_per_leaf);
    let leaves = LockedLeaves::from_lock(&design.lock, fabric, per_unit)?;
    let mut plane = LockedPlane::new(&design.lock, locked, fabric, &leaves);
    // Hosts of the same system have the same port names.
    let (mut keys, first) = (FxHashMap::default(), named_plane(fabric, 0));
    let mut plug_of = |port: &Attached| {
        let End::Host(port) = port.end else { return plug(design, switches, port.end, first) };
        let host = &design.hosts[port.host];
        let key = keys.entry((host.system.id, port.device, port.port));
        host.standing.as_ref()?.cables.get(&**key.or_insert_with(|| port_key(design, port, first)))
    };
    let fits = plane.take_all(&leaves, attached.ports.iter().map(|port| (plug_of(port), port)));
    plane.take_over(design, fabric, &leaves, attached);

    plane.slowest_rate = attached.ports.iter().map(|port| port.rate).min().unwrap_or(u32::MAX);
    plane.rails_per_leaf = rails_per_leaf;
    if rails_per_leaf > 1 && !plane.has_rails(fabric, attached) {
        plane.rails_per_leaf = 1;
    }

    plane.breaks_rails = fabric.topology.rails() && !plane.has_rails(fabric, attached);
    if plane.breaks_rails {
        plane.rails_per_leaf = rails_per_leaf;
    }

    let is_cabled = plane.up > 0 || plane.things.iter().any(|count| *count > 0);
    (is_cabled && fits && plane.has_shape(&design.lock, fabric)).then_some(plane)
}

/// The locked leaves of the first plane.
struct LockedLeaves<'a> {
    models: Vec<&'a SwitchModel>,
    all: Vec<&'a LockedDevice>,
    /// Maps leaf names to indices in `all`.
    numbers: FxHashMap<&'a str, u32>,
}

impl<'a> LockedLeaves<'a> {
    fn from_lock(lock: &'a Lock, fabric: &'a Fabric, per_unit: usize) -> Option<Self> {
        let all = lock.tier(fabric.at.path(), Tier::Leaf.as_str(), 0);
        let all: Vec<&LockedDevice> = all.into_iter().map(|(_, leaf)| &**leaf).collect();
        let named = all.iter().zip(0..).filter_map(|(leaf, n)| Some((leaf.name.as_deref()?, n)));
        let numbers = named.collect();

        let model = |leaf: usize| fabric.leaf_of_unit(leaf / per_unit).map(|model| &**model);
        let models = (0..all.len()).map(model).collect::<Option<_>>()?;
        (!all.is_empty()).then_some(Self { models, all, numbers })
    }

    /// The most links of the first leaf to switches in `names` that share a cage.
    fn uplinks_per_cage(&self, names: &FxHashSet<&str>) -> i64 {
        let mut counts: FxHashMap<Option<u16>, i64> = FxHashMap::default();
        for (port, plug) in &self.all[0].cables {
            if names.contains(&*plug.device) {
                *counts.entry(cage_of_port(self.models[0], port)).or_default() += 1;
            }
        }
        counts.into_values().max().unwrap_or(0)
    }
}

/// Returns the peer of each cable from `switch` to a switch in `names`.
fn upper_switches<'a>(
    switch: &'a LockedDevice,
    names: &FxHashSet<&str>,
) -> impl Iterator<Item = &'a str> {
    switch.cables.values().map(|plug| &*plug.device).filter(|device| names.contains(device))
}

fn pods(leaves: &LockedLeaves, names: &FxHashSet<&str>) -> Vec<usize> {
    let mut known = FxHashMap::default();
    let pod = |leaf: &&LockedDevice| {
        let next = known.len();
        *known.entry(upper_switches(leaf, names).min().map(str::to_owned)).or_insert(next)
    };
    leaves.all.iter().map(pod).collect()
}

/// Returns the names of a fabric's locked switches.
pub fn names_of<'a>(lock: &'a Lock, fabric: &str) -> FxHashSet<&'a str> {
    lock.switches(fabric).filter_map(|locked| locked.name.as_deref()).collect()
}

impl LockedPlane {
    /// Returns the number of spines per pod.
    pub fn spines_of_pod(&self) -> i64 {
        (self.spines / self.pods.iter().max().map_or(1, |last| *last as i64 + 1)).max(1)
    }

    /// Creates a plane whose locked leaf ports are reserved but not yet allocated.
    fn new(lock: &Lock, locked: &LockedPorts, fabric: &Fabric, leaves: &LockedLeaves) -> Self {
        let mut names = names_of(lock, fabric.at.path());
        let spines = lock.tier(fabric.at.path(), Tier::Spine.as_str(), 0).len() as i64;
        let trunks = upper_switches(leaves.all[0], &names).count() as i64;
        if spines > 0 {
            names.retain(|name| !leaves.numbers.contains_key(name));
        }
        let up = upper_switches(leaves.all[0], &names).count() as i64;

        let mut plane = Self {
            leaves: leaves.models.iter().map(|model| Ports::new(model)).collect(),
            things: vec![0; leaves.all.len()],
            spines,
            up,
            pods: pods(leaves, &names),
            peers: trunks - up,
            uplinks_per_cage: leaves.uplinks_per_cage(&names),
            ..Self::default()
        };
        for (name, leaf) in &leaves.numbers {
            let ports = &mut plane.leaves[*leaf as usize];
            locked.of(name).iter().for_each(|port| ports.keep(leaves.models[*leaf as usize], port));
            plane.things[*leaf as usize] = locked.devices_of(name);
        }
        plane
    }

    /// Allocates the leaf ports of locked cables. Returns whether at least half of the cables still
    /// fit, which may not be true after a change of leaf model.
    fn take_all<'a>(
        &mut self,
        leaves: &LockedLeaves,
        ports: impl Iterator<Item = (Option<&'a Plug>, &'a Attached)>,
    ) -> bool {
        let mut cabled = 0;
        for (plug, port) in ports {
            cabled += usize::from(plug.is_some_and(|p| leaves.numbers.contains_key(&*p.device)));
            let leaf_port = plug.and_then(|plug| self.take(leaves, plug, port.rate));
            self.places.push(leaf_port);
        }
        2 * self.places.iter().flatten().count() >= cabled
    }

    /// Allocates a cable's leaf port if the leaf still supports it.
    fn take(&mut self, leaves: &LockedLeaves, plug: &Plug, rate: u32) -> Option<Place> {
        let leaf = *leaves.numbers.get(&*plug.device)?;
        let model = leaves.models[leaf as usize];
        let fit = Fit::new(model, rate)?;
        let slot = slot_of(model, fit, &plug.port)?;
        self.leaves[leaf as usize].take(slot, fit).then_some(Place { leaf, slot })
    }

    /// Assigns a host's unclaimed cables to its unassigned ports in leaf order. Replacement
    /// hardware may keep the host name but use different port names.
    fn take_over(
        &mut self,
        design: &Design,
        fabric: &Fabric,
        leaves: &LockedLeaves,
        attached: &AttachedPorts,
    ) {
        for (i, port) in attached.ports.iter().enumerate() {
            if let (None, End::Host(nic_port)) = (self.places[i], port.end)
                && let Some(locked) = &design.hosts[nic_port.host].standing
                && fabric.manager.iter().all(|manager| manager.host != nic_port.host)
            {
                let mut left: Vec<&Plug> = locked.cables.values().collect();
                left.order_by_key(|plug| leaves.numbers.get(&*plug.device));
                self.places[i] = left.iter().find_map(|plug| self.take(leaves, plug, port.rate));
            }
        }
    }

    /// Whether the locked fabric has the declared planes, and not too many leaves or groups.
    fn has_shape(&self, lock: &Lock, fabric: &Fabric) -> bool {
        let planes = lock.switches(fabric.at.path()).map(|switch| switch.plane).max();
        let is_grouped = match fabric.topology {
            Shape::DragonflyPlus { groups } => self.pods.iter().all(|pod| (*pod as i64) < groups),
            _ => true,
        };
        let leaves = fabric.topology.leaves().unwrap_or(i64::MAX);
        is_grouped && planes == Some(fabric.planes - 1) && leaves >= self.leaves.len() as i64
    }

    /// Whether each leaf serves its own rails, of at most one unit of hosts.
    fn has_rails(&self, fabric: &Fabric, attached: &AttachedPorts) -> bool {
        let shared = self.rails_per_leaf as u32;
        let per_unit = attached.leaves_per_unit(fabric, self.rails_per_leaf) as u32;
        let ports = super::size::unit(fabric).saturating_mul(shared);

        let mut hosts = vec![0; self.leaves.len()];
        self.places.iter().zip(&attached.ports).all(|(leaf_port, port)| {
            let Some(Place { leaf, .. }) = *leaf_port else { return true };
            hosts[leaf as usize] += 1;
            leaf % per_unit == port.ordinal / shared && hosts[leaf as usize] <= ports
        })
    }
}

/// The upper switch of each uplink, with its port if the link is locked.
pub type Uppers = Vec<(SwitchId, Option<Slot>)>;

/// The locked inter-switch links of a fabric.
#[derive(Default)]
pub struct Trunks {
    /// Maps each lower port to its upper port.
    upper: FxHashMap<(SwitchId, Slot), (SwitchId, Slot)>,
}

impl Trunks {
    /// Reads the locked links from `lower` to `upper` switches.
    pub fn read(
        lock: &Lock,
        switches: &Table<Switch>,
        (lower, upper): (&[SwitchId], &[SwitchId]),
        fits: (Fit, Fit),
    ) -> Self {
        let above: FxHashMap<&str, SwitchId> =
            upper.iter().map(|id| (&*switches[*id].name, *id)).collect();
        let far_fit = |id: &SwitchId| (*id, Fit::new(&switches[*id].model, fits.1.mode.rate));
        let far_fits: FxHashMap<SwitchId, Option<Fit>> = upper.iter().map(far_fit).collect();

        let links = parallel::each(lower, PARALLEL_SWITCHES, |id| {
            let cables =
                lock.get(&switches[*id].path).into_iter().flat_map(|locked| &locked.cables);

            // The switches of a tier can have different models.
            let model = &switches[*id].model;
            let near_fit = Fit::new(model, fits.0.mode.rate);
            let link = |(port, plug): (&CompactString, &Plug)| {
                let other = *above.get(&*plug.device)?;
                let near = slot_of(model, near_fit?, port)?;
                let far_slot = slot_of(&switches[other].model, far_fits[&other]?, &plug.port)?;
                Some(((*id, near), (other, far_slot)))
            };

            cables.filter_map(link).collect::<Vec<_>>()
        });
        Self { upper: links.concat().into_iter().collect() }
    }

    /// Returns the upper ports of the locked links that must move.
    pub fn moved(&self, upper: &[Uppers]) -> Vec<(SwitchId, Slot)> {
        let stay = upper.iter().flatten().filter_map(|(switch, slot)| Some((*switch, (*slot)?)));
        // Each link that stays comes from `self.upper`, so equal counts mean that no link moves.
        if stay.clone().count() == self.upper.len() {
            return Vec::new();
        }
        let stay: FxHashSet<(SwitchId, Slot)> = stay.collect();
        self.upper.values().filter(|end| !stay.contains(end)).copied().collect()
    }

    /// The upper end of the link at a port.
    pub fn at(&self, switch: SwitchId, slot: Slot) -> Option<(SwitchId, Slot)> {
        self.upper.get(&(switch, slot)).copied()
    }

    /// Returns the ports of a switch's locked uplinks in ascending order.
    pub fn slots(&self, switch: SwitchId) -> Vec<Slot> {
        let lower_ends = self.upper.keys().filter(|(lower, _)| *lower == switch);
        let mut slots: Vec<Slot> = lower_ends.map(|(_, slot)| *slot).collect();
        slots.sort_unstable();
        slots
    }

    /// Distributes `slots` over the upper switches in `wanted`, which has one entry per link. Moves
    /// as few locked links as possible. Preserved links keep their upper port.
    pub fn spread(&self, switch: SwitchId, slots: &[Slot], wanted: &[SwitchId]) -> Uppers {
        let mut left: FxHashMap<SwitchId, usize> = FxHashMap::default();
        for upper in wanted {
            *left.entry(*upper).or_default() += 1;
        }

        // A locked link stays while its upper switch still needs a link.
        let kept: Vec<Option<(SwitchId, Slot)>> = slots
            .iter()
            .map(|slot| {
                let (upper, far) = self.at(switch, *slot)?;
                let left = left.get_mut(&upper).filter(|left| **left > 0)?;
                *left -= 1;
                Some((upper, far))
            })
            .collect();

        // The other slots take the remaining links in order.
        let mut free = wanted.iter().filter(|upper| {
            let left = left.get_mut(*upper).expect("every wanted switch has a count");
            let is_free = *left > 0;
            *left = left.saturating_sub(1);
            is_free
        });
        let resolve = |kept: Option<(SwitchId, Slot)>| match kept {
            Some((upper, far)) => Some((upper, Some(far))),
            None => free.next().map(|upper| (*upper, None)),
        };
        kept.into_iter().filter_map(resolve).collect()
    }
}
