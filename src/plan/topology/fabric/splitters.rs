//! Gives the hosts of neighboring racks the leaf ports that share a splitter.

use rustc_hash::FxHashMap;

use super::{End, LinkPlan, Switch};
use crate::language::design::{Design, Fabric};
use crate::plan::topology::ports::{Fit, Mbps, Slot};
use crate::support::base::compact::Order as _;

/// An MPO-12 connector has four lanes of at most 100G.
const PER_CONNECTOR: Mbps = 400_000;

/// The racks that the branches of a splitter reach. It is small, because every cage has one.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Reach {
    #[default]
    Nowhere,
    /// One rack, or two adjacent ones.
    Near {
        row: i16,
        columns: [i16; 2],
    },
    Scattered,
}

impl Reach {
    #[must_use]
    pub fn with(self, design: &Design, end: End) -> Self {
        self.with_rack(position(design, end))
    }

    fn with_rack(self, position: Option<Position>) -> Self {
        let Some(Position { row, column }) = position else { return self };
        match self {
            Self::Nowhere => Self::Near { row, columns: [column; 2] },
            Self::Near { row: same, columns: [low, high] }
                if same == row && high.max(column).abs_diff(low.min(column)) <= 1 =>
            {
                Self::Near { row, columns: [low.min(column), high.max(column)] }
            }
            _ => Self::Scattered,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    row: i16,
    column: i16,
}

fn position(design: &Design, end: End) -> Option<Position> {
    let End::Host(port) = end else { return None };
    let rack = &design.racks[design.hosts[port.host].rack?];
    Some(Position { row: rack.row.try_into().ok()?, column: rack.column.try_into().ok()? })
}

/// Gives other ports to those of a leaf's `links` whose indices are in `new`, as far as the leaf
/// has spare cages.
pub(super) fn gather(
    design: &Design,
    fabric: &Fabric,
    leaf: &mut Switch,
    links: &mut [LinkPlan],
    mut new: Vec<usize>,
) {
    new.order_by_key(|link| (links[*link].rate, position(design, links[*link].a)));
    let rates = Vec::from_iter(links.iter().map(|link| link.rate));

    for movable in new.chunk_by(|a, b| rates[*a] == rates[*b]) {
        if let Some(fit) = Fit::new(&leaf.model, rates[movable[0]])
            && fit.mode.links > 1
        {
            let most_cages =
                cages_in_use(leaf, fit) + spare_cages(design, fabric, leaf, fit, links);
            rearrange(design, leaf, links, movable, fit, most_cages);
        }
    }
}

fn cages_in_use(leaf: &Switch, fit: Fit) -> i64 {
    leaf.ports.cages.iter().filter(|cage| cage.group == fit.group && cage.mode.is_some()).count()
        as i64
}

/// The empty cages that neither later uplinks nor other fabrics need.
fn spare_cages(
    design: &Design,
    fabric: &Fabric,
    leaf: &Switch,
    fit: Fit,
    links: &[LinkPlan],
) -> i64 {
    let mut spare = fit.cages - cages_in_use(leaf, fit) - fabric.manager.len() as i64;
    for other in design.fabrics.iter() {
        let Some(uplink) = &other.uplink else { continue };
        if uplink.fabric == Some(leaf.fabric)
            || uplink.fabric.is_some() && other.name == fabric.name
        {
            spare = spare / 2 - uplink.links;
        }
    }

    if fabric.spine.is_some() {
        let ratio = fabric.oversubscription.value;
        let for_hosts = (ratio / (ratio + 1) * i128::from(fit.cages)).to_integer() as i64;
        let cages = rustc_hash::FxHashSet::from_iter(
            links.iter().filter_map(slot_of).map(|slot| slot.cage),
        );
        spare = spare.min(for_hosts - cages.len() as i64);
    }
    spare.max(0)
}

fn slot_of(link: &LinkPlan) -> Option<Slot> {
    if let End::Switch(_, slot) = link.b { Some(slot) } else { None }
}

fn rearrange(
    design: &Design,
    leaf: &mut Switch,
    links: &mut [LinkPlan],
    movable: &[usize],
    fit: Fit,
    most_cages: i64,
) {
    let branches = (PER_CONNECTOR / fit.mode.rate.max(1)).clamp(1, 4) as u8;
    let splitter = |slot: Slot| (slot.cage, slot.sub / branches);
    let reach_without = |skipped: &[usize]| {
        let mut all = FxHashMap::<_, Reach>::default();
        for (index, link) in links.iter().enumerate() {
            if let Some(slot) = slot_of(link)
                && link.rate == fit.mode.rate
                && !skipped.contains(&index)
            {
                let reach = all.entry(splitter(slot)).or_default();
                *reach = reach.with(design, link.a);
            }
        }
        all
    };

    // The free branch of an installed splitter is known to reach only the racks of the others.
    let installed = reach_without(movable);
    let is_too_far = |slot: Slot, rack: Option<Position>| {
        installed.get(&splitter(slot)).is_some_and(|reach| reach.with_rack(rack) != *reach)
    };
    let stretches = |link: &LinkPlan| {
        slot_of(link).is_some_and(|slot| is_too_far(slot, position(design, link.a)))
    };
    if !reach_without(&[]).values().any(|reach| *reach == Reach::Scattered)
        && !movable.iter().any(|link| stretches(&links[*link]))
    {
        return;
    }

    let mut reaches = installed.clone();
    let mut free = leaf.ports.free_slots(fit);
    for slot in movable.iter().filter_map(|link| slot_of(&links[*link])) {
        leaf.ports.vacate(slot);
        free.push(slot);
    }
    free.sort_unstable();

    for link in movable {
        let (link, may_open) = (&mut links[*link], cages_in_use(leaf, fit) < most_cages);
        let rack = position(design, link.a);
        let cost = |slot: Slot| {
            let reach = reaches.get(&splitter(slot)).copied().unwrap_or_default();
            let opens_cage = leaf.ports.cages[usize::from(slot.cage)].mode.is_none();
            (
                opens_cage && !may_open,
                is_too_far(slot, rack),
                reach.with_rack(rack) == Reach::Scattered,
                opens_cage,
                reach == Reach::Nowhere,
                slot,
            )
        };

        // The free branches of one splitter differ only in their order.
        let splitters = free.chunk_by(|a, b| splitter(*a) == splitter(*b));
        let first_branches = splitters.map(|branches| branches[0]);
        let Some(slot) = first_branches.min_by_key(|slot| cost(*slot)) else { return };
        free.retain(|other| *other != slot);

        leaf.ports.take(slot, fit);
        let reach = reaches.entry(splitter(slot)).or_default();
        *reach = reach.with_rack(rack);
        if let End::Switch(_, port) = &mut link.b {
            *port = slot;
        }
    }
}
