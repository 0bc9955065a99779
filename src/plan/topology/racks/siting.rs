//! Chooses a rack for each planned switch: the nearest one to its devices that has room and power,
//! and that has no switch for which it stands in.

use crate::support::base::compact::Order as _;
use petgraph::unionfind::UnionFind;
use rustc_hash::{FxHashMap, FxHashSet};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{
    Load, Racks, Slot, SortKey, TierPlacer, Units, height, loads, power_limit, put_switch,
};
use crate::language::design::{Design, Rack, RackId, SwitchModel};
use crate::plan::topology::cables::{COLUMN, ROW};
use crate::plan::topology::fabric::{Switch, SwitchId};
use crate::plan::topology::{End, Tier, Topology};
use crate::support::base::Table;
use crate::support::base::quantity::to_f64;

/// The place of a switch. `tier` is an index into the tiers that were given.
pub(super) struct Site {
    pub tier: usize,
    pub switch: SwitchId,
    pub slot: Option<Slot>,
}

/// How a rack is chosen among those that fit equally well.
#[derive(Clone, Copy, PartialEq)]
enum Strategy {
    Nearest,
    Fullest,
    Emptiest,
    /// Mostly a full rack, with a preference that the seed varies.
    Varied(u64),
}

/// So many attempts stay near the hosts. Each starts with the switches that failed before.
const NEAR_ATTEMPTS: u64 = 8;
const MOST_ATTEMPTS: u64 = 400;
/// A limit on the pairs of a switch and a rack that all attempts try.
const MOST_PAIRS: u64 = 20_000_000;

/// From the best to the worst.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Fit {
    Fits,
    /// Only the estimates for devices without a figure exceed the limit.
    Doubtful,
    Overloaded,
    /// The position that the design states is taken.
    Misplaced,
    Nowhere,
}

/// How well a rack suits a switch. Less is better.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
struct Rank {
    fit: Fit,
    /// The number of switches of its redundant group that are in the rack.
    rivals: u32,
    cost: f64,
    /// The index among the racks of the tier.
    index: usize,
}

/// The places of the first attempt in which all switches fit, or else of the best one.
pub(super) fn choose(
    design: &Design,
    racks: &Racks,
    tiers: &[(TierPlacer, &[SortKey])],
) -> Vec<Site> {
    let topology = &*racks.topology;
    let mut requests = Vec::new();
    for (tier, (_, switches)) in tiers.iter().enumerate() {
        for &(.., switch) in *switches {
            let Switch { rack: None, model, .. } = &topology.switches[switch] else { continue };
            requests.push(Request { tier, switch, need: Amount::of_switch(model) });
        }
    }
    if requests.is_empty() {
        return Vec::new();
    }

    let hall = Hall::new(design, topology, tiers);
    let pairs: usize = requests.iter().map(|request| tiers[request.tier].0.racks.len()).sum();
    let affordable = (MOST_PAIRS / pairs as u64).clamp(3, MOST_ATTEMPTS);

    hall.sort(&mut requests, Strategy::Nearest);
    let mut best = Attempt::new(&hall, racks, Strategy::Nearest).place_all(&requests);
    let mut failed = best.failed.clone();
    for round in 1..affordable {
        // A search for packings rarely helps to keep switches apart, and cannot add power.
        let is_hopeless = best.faults[..4] == [0; 4] || !hall.has_power_for(&requests);
        if best.failed.is_empty() || is_hopeless && round > NEAR_ATTEMPTS + 2 {
            break;
        }

        let strategy = match round.checked_sub(NEAR_ATTEMPTS.min(affordable - 2)) {
            None => Strategy::Nearest,
            Some(0) => Strategy::Fullest,
            Some(1) => Strategy::Emptiest,
            Some(seed) => Strategy::Varied(seed),
        };
        if strategy == Strategy::Nearest {
            requests
                .order_by_key(|it| (tiers[it.tier].0.top.is_none(), !failed.contains(&it.switch)));
        } else {
            hall.sort(&mut requests, strategy);
        }

        let outcome = Attempt::new(&hall, racks, strategy).place_all(&requests);
        failed.clone_from(&outcome.failed);
        if outcome.faults < best.faults {
            best = outcome;
        }
    }
    best.sites
}

struct Outcome {
    /// The number of switches with each imperfect fit, the worst first, and then the number of
    /// redundant groups that share one rack.
    faults: [usize; 5],
    failed: FxHashSet<SwitchId>,
    sites: Vec<Site>,
}

struct Request {
    tier: usize,
    switch: SwitchId,
    need: Amount,
}

/// What a switch needs, or what a rack has left.
#[derive(Clone, Copy)]
struct Amount {
    watts: f64,
    estimated_watts: f64,
    kilograms: f64,
}

impl Amount {
    fn of(load: &Load) -> Self {
        Self {
            watts: to_f64(load.power.value),
            estimated_watts: to_f64(load.estimated_power().unwrap_or(load.power.value)),
            kilograms: to_f64(load.weight.value),
        }
    }

    fn of_switch(model: &SwitchModel) -> Self {
        let mut load = Load::default();
        load.add_switch(model);
        Self::of(&load)
    }

    fn left_in(rack: &Rack, load: &Load) -> Self {
        let watts = power_limit(rack).unwrap_or(f64::INFINITY);
        let kilograms = rack.weight.map_or(f64::INFINITY, |limit| to_f64(limit.value));
        Self { watts, estimated_watts: watts, kilograms }.without(Self::of(load))
    }

    fn without(self, other: Self) -> Self {
        Self {
            watts: self.watts - other.watts,
            estimated_watts: self.estimated_watts - other.estimated_watts,
            kilograms: self.kilograms - other.kilograms,
        }
    }

    /// Rates what a rack would have left.
    fn fit(self) -> Fit {
        const ROUNDING: f64 = -1e-6;
        if self.watts < ROUNDING || self.kilograms < ROUNDING {
            return Fit::Overloaded;
        }
        if self.estimated_watts < ROUNDING { Fit::Doubtful } else { Fit::Fits }
    }
}

/// The mean of positions on the floor, in centimetres.
#[derive(Clone, Copy, Default)]
struct Centre {
    x: f64,
    y: f64,
    count: f64,
}

impl Centre {
    fn add(&mut self, [x, y]: [f64; 2]) {
        *self = Self { x: self.x + x, y: self.y + y, count: self.count + 1.0 };
    }

    fn point(self) -> Option<[f64; 2]> {
        (self.count > 0.0).then(|| [self.x / self.count, self.y / self.count])
    }
}

/// What all attempts share.
struct Hall<'a> {
    topology: &'a Topology,
    tiers: &'a [(TierPlacer<'a>, &'a [SortKey])],
    points: Table<Rack, [f64; 2]>,
    left: Table<Rack, Amount>,
    /// The centre of each switch's hosts.
    hosts: Table<Switch, Centre>,
    /// The switch at the lower end of each link to a lower tier.
    below: Table<Switch, Vec<SwitchId>>,
    /// Switches that stand in for each other have the same number.
    groups: Vec<usize>,
}

impl<'a> Hall<'a> {
    fn new(
        design: &Design,
        topology: &'a Topology,
        tiers: &'a [(TierPlacer<'a>, &'a [SortKey])],
    ) -> Self {
        let points = design.racks.map(|rack| [rack.column as f64 * COLUMN, rack.row as f64 * ROW]);
        let loads = loads(design, topology);
        let left = design.racks.with_ids().map(|(id, rack)| Amount::left_in(rack, &loads[id]));

        let mut hosts = topology.switches.map(|_| Centre::default());
        let mut below = topology.switches.map(|_| Vec::new());
        for link in &topology.links {
            let Some(upper) = link.b.switch() else { continue };
            match link.a {
                End::Host(port) => {
                    if let Some(rack) = design.hosts[port.host].rack {
                        hosts[upper].add(points[rack]);
                    }
                }
                End::Switch(lower, _) if is_below(topology, lower, upper) => {
                    below[upper].push(lower);
                }
                _ => {}
            }
        }

        let groups = redundant_groups(design, topology);
        Self { topology, tiers, left: left.collect(), points, hosts, below, groups }
    }

    fn has_power_for(&self, requests: &[Request]) -> bool {
        let racks = FxHashSet::from_iter(self.tiers.iter().flat_map(|(row, _)| row.racks));
        let left: f64 = racks.into_iter().map(|rack| self.left[*rack].watts.max(0.0)).sum();
        requests.iter().map(|request| request.need.watts).sum::<f64>() <= left + 1e-6
    }

    /// Switches with a stated position come first, because others could take it. Small switches can
    /// leave gaps that no large one fits, so a search for a packing starts with the large ones.
    fn sort(&self, requests: &mut [Request], strategy: Strategy) {
        let priority = |request: &Request| {
            let (row, switches) = &self.tiers[request.tier];
            let watts = request.need.estimated_watts;
            let [first, second] = if strategy == Strategy::Nearest {
                // The nearest racks go to the leaves that shorten the most cables with a watt.
                let links = self.hosts[switches[0].3].count;
                [f64::from(row.tier as u8), -links / watts.max(1.0)]
            } else {
                [row.racks.len() as f64, -watts]
            };
            (row.top.is_none(), first, second, request.tier, request.switch)
        };
        requests.sort_by(|a, b| {
            priority(a).partial_cmp(&priority(b)).unwrap_or(std::cmp::Ordering::Equal)
        });
    }
}

fn is_below(topology: &Topology, lower: SwitchId, upper: SwitchId) -> bool {
    topology.switches[lower].tier < topology.switches[upper].tier
}

/// Groups the switches that serve one device, and the peers. The leaves of a host's rails are not
/// redundant, because a job needs all of them, but the planes of one rail are.
fn redundant_groups(design: &Design, topology: &Topology) -> Vec<usize> {
    let mut groups = UnionFind::new(topology.switches.len());
    let mut above = topology.switches.map(|_| None);

    for (id, fabric) in design.fabrics.with_ids() {
        let plan = &topology.fabrics[id];
        let has_bonds = !fabric.is_training();
        let mut of_host = design.hosts.map(|_| None);
        for link in topology.links_of(plan) {
            let Some(upper) = link.b.switch() else { continue };
            let other = match link.a {
                End::Host(port) if has_bonds => *of_host[port.host].get_or_insert(upper),
                End::Switch(lower, _) if is_below(topology, lower, upper) => {
                    *above[lower].get_or_insert(upper)
                }
                End::Switch(peer, _) if has_bonds => peer,
                _ => continue,
            };
            groups.union(other.index(), upper.index());
        }

        let mut of_planes = FxHashMap::<i64, Vec<usize>>::default();
        for switch in plan.switches {
            let Switch { tier: Tier::Leaf, plane, .. } = topology.switches[switch] else {
                continue;
            };
            of_planes.entry(plane).or_default().push(switch.index());
        }
        for (first, other) in of_planes.values().zip(of_planes.values().skip(1)) {
            for (leaf, twin) in first.iter().zip(other) {
                groups.union(*leaf, *twin);
            }
        }
    }
    groups.into_labeling()
}

/// The placement of all switches with one strategy.
struct Attempt<'a> {
    hall: &'a Hall<'a>,
    strategy: Strategy,
    free: Table<Rack, Units>,
    left: Table<Rack, Amount>,
    racks: Table<Switch, Option<RackId>>,
    racks_of_groups: FxHashMap<usize, Vec<RackId>>,
    /// For each tier, the racks that have one of its switches.
    started: Vec<FxHashSet<RackId>>,
    /// For each tier, the [`Rank::index`] of its latest switch.
    latest: Vec<usize>,
}

impl<'a> Attempt<'a> {
    fn new(hall: &'a Hall<'a>, racks: &Racks, strategy: Strategy) -> Self {
        let placed = hall.topology.switches.map(|switch| switch.rack);
        let mut racks_of_groups = FxHashMap::<usize, Vec<RackId>>::default();
        for (group, rack) in hall.groups.iter().zip(&placed) {
            racks_of_groups.entry(*group).or_default().extend(*rack);
        }

        Self {
            hall,
            strategy,
            free: racks.free.clone(),
            left: hall.left.clone(),
            racks: placed,
            racks_of_groups,
            started: hall.tiers.iter().map(|(row, _)| row.started.clone()).collect(),
            latest: vec![0; hall.tiers.len()],
        }
    }

    fn place_all(mut self, requests: &[Request]) -> Outcome {
        let (mut faults, mut failed, mut sites) = ([0; 5], FxHashSet::default(), Vec::new());
        for request in requests {
            let (Rank { fit, index, .. }, slot) = self.best_slot(request);
            self.latest[request.tier] = index;
            if fit != Fit::Fits {
                faults[Fit::Nowhere as usize - fit as usize] += 1;
                failed.insert(request.switch);
            }
            if let Some(slot) = slot {
                self.take(request, slot);
            }
            sites.push(Site { tier: request.tier, switch: request.switch, slot });
        }

        let mut together = FxHashSet::default();
        for request in requests.iter().filter(|it| self.hall.tiers[it.tier].0.racks.len() > 1) {
            let group = self.hall.groups[request.switch.index()];
            if let [first, others @ ..] = &self.racks_of_groups[&group][..]
                && !others.is_empty()
                && others.iter().all(|rack| rack == first)
            {
                together.insert(group);
                failed.insert(request.switch);
            }
        }
        faults[4] = together.len();
        Outcome { faults, failed, sites }
    }

    /// The centre of the devices below a switch.
    fn target(&self, switch: SwitchId) -> Option<[f64; 2]> {
        let mut centre = self.hall.hosts[switch];
        for lower in &self.hall.below[switch] {
            let placed = self.racks[*lower].map(|rack| self.hall.points[rack]);
            if let Some(point) = placed.or(self.hall.hosts[*lower].point()) {
                centre.add(point);
            }
        }
        centre.point()
    }

    fn best_slot(&self, request: &Request) -> (Rank, Option<Slot>) {
        let (row, _) = &self.hall.tiers[request.tier];
        let height = height(&self.hall.topology.switches[request.switch].model);
        let target = self.target(request.switch);

        let mut rivals = self.left.map(|_| 0_u32);
        for rack in &self.racks_of_groups[&self.hall.groups[request.switch.index()]] {
            rivals[*rack] += 1;
        }

        let mut best = Rank { fit: Fit::Nowhere, rivals: 0, cost: 0.0, index: 0 };
        let mut best_slot = None;

        // The next switch mostly goes near the latest one. A good first rack rules out the others
        // by their distance alone.
        let start = self.latest[request.tier];
        for index in (start..row.racks.len()).chain(0..start) {
            let rack = row.racks[index];
            let [x, y] = self.hall.points[rack];
            let distance = target.map_or(0.0, |[a, b]| (a - x).abs() + (b - y).abs());
            let is_flawless = best.fit == Fit::Fits && best.rivals == 0;
            if self.strategy == Strategy::Nearest && is_flawless && distance > best.cost {
                continue;
            }

            let left = self.left[rack].without(request.need);
            let fit = left.fit();
            let cost = match self.strategy {
                _ if fit == Fit::Overloaded => -left.watts,
                Strategy::Fullest => left.estimated_watts,
                Strategy::Emptiest => -left.estimated_watts,
                Strategy::Varied(seed) => {
                    let key = (request.switch.index() as u64) << 32 | rack.index() as u64;
                    let noise = xxh3_64_with_seed(&key.to_le_bytes(), seed) % 1000;
                    (left.estimated_watts.min(1e6) + request.need.watts) * noise as f64
                }
                Strategy::Nearest => distance,
            };
            // Every other varied attempt seeks any packing, even with redundant switches together.
            let is_packing = matches!(self.strategy, Strategy::Varied(seed) if seed % 2 == 1);
            let rivals = if is_packing { 0 } else { rivals[rack] };
            let mut rank = Rank { fit, rivals, cost, index };
            if rank >= best {
                continue;
            }

            let Some(position) = row.highest_position(&self.free[rack], height) else { continue };
            let is_first = !self.started[request.tier].contains(&rack);
            if is_first && row.top.is_some_and(|top| position != top - 1) {
                rank.fit = Fit::Misplaced;
            }
            if rank < best {
                (best, best_slot) = (rank, Some(Slot { rack, position }));
            }
        }
        (best, best_slot)
    }

    fn take(&mut self, request: &Request, Slot { rack, position }: Slot) {
        let switch = request.switch;
        put_switch(
            &mut self.free[rack],
            position,
            height(&self.hall.topology.switches[switch].model),
        );
        self.left[rack] = self.left[rack].without(request.need);
        self.racks[switch] = Some(rack);
        self.racks_of_groups.entry(self.hall.groups[switch.index()]).or_default().push(rack);
        self.started[request.tier].insert(rack);
    }
}
