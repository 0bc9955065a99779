//! Submits the GPU pods in many orders, and places each as its scheduler may. No scheduler moves a
//! pod to make room, so workloads that fit together do not always start together.

use std::collections::{BTreeMap, BTreeSet};

use super::Model;
use super::packing::Packing;
use super::search::Task;
use crate::language::design::{Design, Host, HostId, PoolId};
use crate::plan::nodes::Nodes;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::Table;
use crate::support::base::compact::{Order as _, set_of};

const MOST_TRIALS: usize = 60;
/// A larger cluster gets fewer trials, so that they have this many pods and hosts in all.
const BUDGET: usize = 6000;
/// The number of hosts with room among which a pod chooses.
const SAMPLE: usize = 8;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Habit {
    /// Pod affinity selects a host that has such a server, if one has room.
    JoinsServers,
    /// A queue selects the fullest host.
    Fills,
    /// kube-scheduler prefers an empty host, but also weighs images and the pods of add-ons.
    Spreads,
}

struct Applicant<'a> {
    /// The index of the task in the model.
    index: usize,
    task: &'a Task,
    pool: PoolId,
    gpus: i128,
    habit: Habit,
    most_per_host: usize,
}

/// The trials in which a pod of one pool found no room.
pub(super) struct Blocked {
    pub trials: usize,
    /// In the first such trial, the task of that pod, and the smallest that had started.
    pub waiting: usize,
    pub first: Option<usize>,
}

pub(super) struct Trials<'a> {
    applicants: Vec<Applicant<'a>>,
    free: &'a Table<Host, Vec<i64>>,
}

/// The hosts during one trial.
struct State {
    free: Table<Host, Vec<i64>>,
    with_servers: Vec<HostId>,
    /// The number of pods, by task and host.
    replicas: BTreeMap<(usize, HostId), usize>,
}

/// A repeatable random number.
fn draw(trial: usize, step: usize) -> usize {
    xxhash_rust::xxh3::xxh3_64_with_seed(&(step as u64).to_le_bytes(), trial as u64) as u32 as usize
}

impl<'a> Trials<'a> {
    pub fn new(
        design: &Design,
        nodes: &Nodes,
        model: &'a Model,
        packing: &Packing,
        with_queued: bool,
    ) -> Self {
        let queued = super::queued::queued_shapes(nodes);
        let mut applicants = Vec::new();
        for (index, (owner, task)) in model.owners.iter().zip(&model.problem.tasks).enumerate() {
            let requests = &nodes.pods[owner.0][owner.1].requests;
            let gpus = requests.iter().find(|(name, _)| is_gpu(name)).map_or(0, |(_, gpus)| *gpus);
            let Some(pool) = task.hosts.first().and_then(|host| nodes.pool_of_host[*host]) else {
                continue;
            };
            if design.pools[pool].gpu.is_none() || queued.contains(owner) && !with_queued {
                continue;
            }

            let (habit, most_per_host) = match packing.get(owner) {
                Some(packed) => (Habit::JoinsServers, packed.limit),
                None if queued.contains(owner) => (Habit::Fills, task.most),
                None => (Habit::Spreads, task.most),
            };
            applicants.push(Applicant { index, task, pool, gpus, habit, most_per_host });
        }

        // The admission model is exact for the pools that have only queued pods.
        let shared = set_of(
            applicants
                .iter()
                .filter(|applicant| applicant.habit != Habit::Fills)
                .map(|applicant| applicant.pool),
        );
        applicants.retain(|applicant| shared.contains(&applicant.pool));

        // Moving a declaration must not change the result.
        applicants.order_by_key(|applicant| {
            let (workload, shape) = model.owners[applicant.index];
            (applicant.gpus, &nodes.pods[workload][shape].name)
        });
        Self { applicants, free: &model.problem.free }
    }

    pub fn blocked(&self) -> BTreeMap<PoolId, Blocked> {
        let mut pods = Vec::new();
        for (position, applicant) in self.applicants.iter().enumerate() {
            let count = applicant
                .task
                .gangs
                .saturating_mul(applicant.task.size)
                .min(applicant.task.hosts.len() * 256);
            pods.extend(std::iter::repeat_n(position, count));
        }

        let mut all = BTreeMap::new();
        for trial in 0..(BUDGET / (pods.len() + self.free.len()).max(1)).clamp(1, MOST_TRIALS) {
            // The small pods come first in one trial. Later, whole workloads or single pods mix.
            let mut order = Vec::from_iter(pods.iter().copied().enumerate());
            if trial > 0 {
                order.order_by_key(|(pod, position)| {
                    draw(trial, if trial % 2 == 0 { *pod } else { *position })
                });
            }

            for (pool, found) in self.run(trial, &order) {
                all.entry(pool).or_insert(found).trials += 1;
            }
        }
        all
    }

    fn run(&self, trial: usize, order: &[(usize, usize)]) -> BTreeMap<PoolId, Blocked> {
        let mut state =
            State { free: self.free.clone(), with_servers: Vec::new(), replicas: BTreeMap::new() };
        let (mut blocked, mut started) = (BTreeMap::new(), BTreeSet::new());
        for &(pod, position) in order {
            let applicant = &self.applicants[position];
            if blocked.contains_key(&applicant.pool) {
                continue;
            }
            if state.place(applicant, draw(trial + MOST_TRIALS, pod)).is_some() {
                started.insert(position);
                continue;
            }

            let others = started.iter().map(|position| &self.applicants[*position]);
            let first = others
                .filter(|other| other.pool == applicant.pool && other.index != applicant.index)
                .min_by_key(|other| other.gpus == 0);
            blocked.insert(
                applicant.pool,
                Blocked {
                    trials: 0,
                    waiting: applicant.index,
                    first: first.map(|other| other.index),
                },
            );
        }
        blocked
    }
}

impl State {
    fn place(&mut self, applicant: &Applicant, random: usize) -> Option<()> {
        let room = |host: &HostId| applicant.task.room(&self.free[*host]);
        let has_room = |host: &HostId| {
            room(host) > 0
                && self
                    .replicas
                    .get(&(applicant.index, *host))
                    .is_none_or(|count| *count < applicant.most_per_host)
        };

        let mut hosts = Vec::new();
        if applicant.habit == Habit::JoinsServers {
            let eligible = self.with_servers.iter().rev().copied().filter(has_room);
            hosts.extend(
                eligible
                    .filter(|host| applicant.task.hosts.binary_search(host).is_ok())
                    .take(SAMPLE),
            );
        }
        let is_new = hosts.is_empty();
        if is_new {
            let start = if applicant.habit == Habit::Fills && applicant.task.size == 1 {
                0
            } else {
                random % applicant.task.hosts.len()
            };
            let (last, first) = applicant.task.hosts.split_at(start);
            hosts.extend(first.iter().chain(last).copied().filter(has_room).take(SAMPLE));
        }

        let host = match applicant.habit {
            Habit::Fills => hosts.into_iter().min_by_key(room)?,
            _ if is_new && !(random >> 16).is_multiple_of(4) => {
                hosts.into_iter().max_by_key(room)?
            }
            _ => *hosts.get(random.checked_rem(hosts.len())?)?,
        };

        applicant.task.allocate(&mut self.free[host], 1);
        *self.replicas.entry((applicant.index, host)).or_default() += 1;
        if is_new && applicant.habit == Habit::JoinsServers {
            self.with_servers.push(host);
        }
        Some(())
    }
}
