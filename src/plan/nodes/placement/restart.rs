//! Restarts the pods of failed hosts elsewhere. Running pods do not move, and nothing is preempted.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::{FxHashMap, FxHashSet};

use super::addons::DAEMON_SET;
use super::search::Task;
use super::{ascending, model, needs};
use crate::language::design::{Design, Host, HostId, WorkloadId};
use crate::plan::nodes::Nodes;
use crate::support::base::Table;
use crate::support::base::compact::{IntoMap as _, Order as _};

/// The owner of a set of equal pods, with the index of their shape.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Owner {
    Workload(WorkloadId, usize),
    Addon(usize),
}

/// The placed pods, and the resources that they leave.
pub(crate) struct Restarts {
    pub owners: Vec<Owner>,
    tasks: Vec<Task>,
    placed: Vec<Vec<HostId>>,
    is_job: Vec<bool>,
    free: Free,
    free_without_jobs: Free,
    /// The task and the gang of each pod on a host.
    on_host: Table<Host, Vec<(usize, usize)>>,
}

type Free = Table<Host, Vec<i64>>;

/// What happens to the gangs of one owner that have lost a host.
#[derive(Clone, Copy)]
pub(crate) struct Moved {
    /// An index into [`Restarts::owners`].
    pub task: usize,
    /// The number of gangs before the failure.
    pub running: usize,
    pub displaced: usize,
    pub restarted: usize,
    /// Whether the other gangs can start when jobs have finished.
    pub fits_later: bool,
}

/// The free resources, with the changes of one simulation.
struct Overlay<'a> {
    free: &'a Free,
    changed: FxHashMap<HostId, Vec<i64>>,
}

impl Overlay<'_> {
    fn add(&mut self, host: HostId, task: &Task, pods: i64) {
        let free = self.changed.entry(host).or_insert_with(|| self.free[host].clone());
        task.needs.iter().for_each(|(resource, amount)| free[*resource] += amount * pods);
    }

    /// The hosts for as many whole gangs as fit, up to `gangs`, and their number.
    fn find(
        &self,
        task: &Task,
        gangs: usize,
        is_usable: impl Fn(HostId) -> bool,
    ) -> (Vec<HostId>, usize) {
        let domains = task.required_domains();
        let slice = domains.map_or(1, |_| task.slice.max(1));
        let per_gang = task.size.next_multiple_of(slice);
        let (mut chosen, mut open) = (Vec::new(), FxHashMap::<_, Vec<HostId>>::default());
        for (index, host) in task.hosts.iter().enumerate() {
            let missing = (gangs * per_gang).saturating_sub(chosen.len());
            if missing == 0 {
                break;
            }
            let room = task.room(self.changed.get(host).unwrap_or(&self.free[*host])).min(missing);
            if room > 0 && is_usable(*host) {
                let open = open.entry(domains.map(|domains| domains[index])).or_default();
                open.extend(std::iter::repeat_n(*host, room));
                chosen.extend(open.drain(..open.len() / slice * slice));
            }
        }
        let gangs = gangs.min(chosen.len() / per_gang);
        chosen.truncate(gangs * per_gang);
        (chosen, gangs)
    }
}

impl Restarts {
    pub fn new(design: &Design, nodes: &Nodes, is_job: impl Fn(Owner) -> bool) -> Self {
        let model = model(design, nodes, &nodes.pods);
        let index = model.resources.iter().map(String::as_str).zip(0..).into_map();
        let shapes = model.owners.iter();
        let mut restarts = Self {
            owners: shapes.clone().map(|(id, shape)| Owner::Workload(*id, *shape)).collect(),
            placed: shapes.map(|(id, shape)| nodes.pods[*id][*shape].placed.clone()).collect(),
            tasks: model.problem.tasks,
            is_job: Vec::new(),
            free: model.problem.free,
            free_without_jobs: Table::default(),
            on_host: design.hosts.map(|_| Vec::new()),
        };

        for (position, pod) in nodes.addon_pods.iter().enumerate() {
            let needs = needs(pod, &index);
            if pod.controller == DAEMON_SET {
                pod.placed.iter().for_each(|host| reserve(&mut restarts.free[*host], &needs));
            } else {
                restarts.owners.push(Owner::Addon(position));
                restarts.placed.push(pod.placed.clone());
                restarts.tasks.push(Task::independent(
                    pod.count,
                    needs,
                    ascending(&pod.candidates),
                ));
            }
        }

        restarts.is_job = restarts.owners.iter().map(|owner| is_job(*owner)).collect();
        restarts.run(false);
        restarts.free_without_jobs = restarts.free.clone();
        restarts.run(true);
        restarts
    }

    fn run(&mut self, jobs: bool) {
        for (id, task) in self.tasks.iter().enumerate().filter(|(id, _)| self.is_job[*id] == jobs) {
            for (pod, host) in self.placed[id].iter().enumerate() {
                reserve(&mut self.free[*host], &task.needs);
                self.on_host[*host].push((id, pod / task.size));
            }
        }
    }

    /// The task of each pod on a host.
    pub fn tasks_on(&self, host: HostId) -> impl Iterator<Item = usize> {
        self.on_host[host].iter().map(|(task, _)| *task)
    }

    /// Numbers that are equal for two hosts if they are interchangeable in every restart.
    pub fn traits(&self) -> Table<Host, Vec<usize>> {
        let mut traits = self.on_host.map(|pods| {
            let gang = |(task, gang): &(usize, usize)| {
                [*task, if self.tasks[*task].size > 1 { *gang } else { 0 }]
            };
            [pods.len()].into_iter().chain(pods.iter().flat_map(gang)).collect::<Vec<_>>()
        });
        let mut seen = FxHashSet::default();
        for (id, task) in self.tasks.iter().enumerate() {
            let domains = task.required_domains();
            if seen.insert((task.hosts.as_ptr(), domains)) {
                for (index, host) in task.hosts.iter().enumerate() {
                    traits[*host].extend([id, domains.map_or(0, |domains| domains[index])]);
                }
            }
        }
        traits
    }

    /// Restarts the gangs that have a pod on one of the `touched` hosts that it can no longer use.
    pub fn restart(
        &self,
        touched: &[HostId],
        is_usable: impl Fn(usize, HostId) -> bool,
    ) -> Vec<Moved> {
        let mut displaced: BTreeMap<usize, BTreeSet<usize>> = BTreeMap::new();
        for host in touched {
            for (task, gang) in
                self.on_host[*host].iter().filter(|(task, _)| !is_usable(*task, *host))
            {
                displaced.entry(*task).or_default().insert(*gang);
            }
        }

        let mut order = Vec::from_iter(displaced);
        order.order_by_key(|(id, _)| (self.is_job[*id], std::cmp::Reverse(self.tasks[*id].size)));

        // A job that does not fit alone does not fit beside others either, and is quicker to try.
        let has_only_jobs = order.iter().all(|(id, _)| self.is_job[*id]);
        let alone = has_only_jobs.then(|| self.refill(&order, false, &is_usable));
        let now = match &alone {
            Some(counts) if counts.iter().all(|count| *count == 0) => counts.clone(),
            _ => self.refill(&order, true, &is_usable),
        };

        let is_short = order.iter().zip(&now).any(|((_, gangs), count)| *count < gangs.len());
        let later = match is_short {
            true => alone.unwrap_or_else(|| self.refill(&order, false, &is_usable)),
            false => now.clone(),
        };

        let mut moved = Vec::with_capacity(order.len());
        for (index, (task, gangs)) in order.iter().enumerate() {
            moved.push(Moved {
                task: *task,
                running: self.placed[*task].len() / self.tasks[*task].size,
                displaced: gangs.len(),
                restarted: now[index],
                fits_later: later[index] == gangs.len() || self.is_job[*task] && later[index] > 0,
            });
        }
        moved
    }

    /// Counts the gangs that start again. Without `jobs_run`, each job has the hosts to itself.
    fn refill(
        &self,
        displaced: &[(usize, BTreeSet<usize>)],
        jobs_run: bool,
        is_usable: &impl Fn(usize, HostId) -> bool,
    ) -> Vec<usize> {
        let free = if jobs_run { &self.free } else { &self.free_without_jobs };
        let mut overlay = Overlay { free, changed: FxHashMap::default() };
        let holds = |id: usize| jobs_run || !self.is_job[id];

        for (id, gangs) in displaced.iter().filter(|(id, _)| holds(*id)) {
            let task = &self.tasks[*id];
            let pods =
                gangs.iter().filter_map(|gang| self.placed[*id].chunks(task.size).nth(*gang));
            pods.flatten().for_each(|host| overlay.add(*host, task, 1));
        }

        let mut restarted = Vec::with_capacity(displaced.len());
        for (id, gangs) in displaced {
            let task = &self.tasks[*id];
            let (hosts, count) = overlay.find(task, gangs.len(), |host| is_usable(*id, host));
            if holds(*id) {
                for host in hosts {
                    overlay.add(host, task, -1);
                }
            }
            restarted.push(count);
        }
        restarted
    }
}

fn reserve(free: &mut [i64], needs: &[(usize, i64)]) {
    needs.iter().for_each(|(resource, amount)| free[*resource] -= amount);
}
