//! Plays the tasks of a rollout against the pods of both plans. It finds the drains and updates
//! that cannot finish, the changes that make room for them, and the workloads that stop.

mod apply;
mod cluster;
mod drains;
mod servers;
mod writing;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::json;

pub(crate) use servers::Servers;

use super::{Action, Rollout, Task, names};
use crate::compare::reading::plan::Workload;
use crate::support::base::compact::{map_of, set_of};
use crate::support::base::names::count_of;
use cluster::{Cluster, Running};
use drains::{Drain, Eviction};
use servers::Budget;

/// What a task does to the hosts and their pods.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Event {
    /// The hosts are drained together, and return.
    Drain(Vec<String>),
    /// The host is drained, and stays away.
    Leave(String),
    Join(Vec<String>),
    /// The new workloads are applied.
    Apply,
    /// The removed workloads are deleted.
    Remove,
}

/// The commands that remove an obstacle.
#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "a rollout has only a few")]
pub(super) enum Remedy {
    /// It lasts until the drains are over.
    ForDrains {
        make: Action,
        undo: Action,
    },
    BeforeApply(Vec<Action>),
    /// The apply would undo it.
    AfterApply(Vec<Action>),
    /// It stops other servers, so the user runs it only if the obstacle really arises.
    IfPending(Vec<Action>),
}

/// A drain or an update that cannot finish without its remedy.
#[derive(Debug)]
pub(super) struct Obstacle {
    /// The index of the first task that meets it.
    pub task: usize,
    /// What would happen, and what the rollout does about it.
    pub text: String,
    pub remedy: Remedy,
}

/// Why a workload stops.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Cause {
    Drain,
    Update,
    Removal,
}

/// A workload that loses all its pods.
#[derive(Debug)]
pub(super) struct Stop<'a> {
    pub workload: &'a Workload,
    pub cause: Cause,
    /// Otherwise, it depends on where the pods run.
    pub is_certain: bool,
    /// The index of the first task that can stop it.
    pub task: usize,
    pub replicas: usize,
}

/// A server whose lower number of replicas makes room for the drains.
#[derive(Debug)]
pub(super) struct Reduction<'a> {
    pub workload: &'a Workload,
    pub replicas: u64,
}

#[derive(Debug, Default)]
pub(super) struct Outcome<'a> {
    pub reductions: Vec<Reduction<'a>>,
    pub obstacles: Vec<Obstacle>,
    pub stops: Vec<Stop<'a>>,
}

struct Player<'r, 'a> {
    rollout: &'r Rollout<'a>,
    cluster: Cluster<'a>,
    outcome: Outcome<'a>,
    task: usize,
    /// The hosts that a later task removes.
    leaving: BTreeSet<usize>,
    /// The kinds of batches that have been played since the hosts or the pods last changed.
    played: BTreeSet<Vec<Vec<i64>>>,
    drained: BTreeSet<usize>,
    /// The pods of each entry in the outcome's stops that any drain would stop.
    exposed: BTreeMap<String, Running<'a>>,
    relaxed: BTreeSet<String>,
    /// The workloads that could run on a host that has left.
    displaced: BTreeSet<String>,
}

impl Event {
    pub fn drained(&self) -> &[String] {
        match self {
            Self::Drain(hosts) => hosts,
            Self::Leave(host) => std::slice::from_ref(host),
            Self::Join(_) | Self::Apply | Self::Remove => &[],
        }
    }
}

impl<'a> Rollout<'a> {
    pub(super) fn play(&self, tasks: &[Task]) -> Outcome<'a> {
        if self.before.workloads.is_empty() || tasks.iter().all(|task| task.events.is_empty()) {
            return Outcome::default();
        }

        let mut player = Player::new(self, tasks);
        player.reduce_first(tasks);
        for (index, task) in tasks.iter().enumerate() {
            player.task = index;
            task.events.iter().for_each(|event| player.play(event));
        }
        player.resettle();
        player.finish()
    }
}

impl<'r, 'a> Player<'r, 'a> {
    fn new(rollout: &'r Rollout<'a>, tasks: &[Task]) -> Self {
        let Rollout { before, after, comparison, .. } = *rollout;
        let mut cluster = Cluster::new([before, after]);

        // An old pod can move to a new host of its pool.
        let present = names(&Vec::from_iter(before.hosts.iter().filter(|host| !host.maintenance)));
        let successors = map_of(after.workloads.iter().map(|new| (new.title(), new)));
        cluster.running = cluster.pods_of(before, &comparison.servers[0], |old| {
            let Some(new) = successors.get(&old.title()) else { return Vec::new() };
            let (kept, added): (Vec<_>, _) =
                new.candidates().into_iter().partition(|host| present.contains(host));
            let old = old.candidates();
            if kept.iter().all(|host| old.contains(host)) { added } else { Vec::new() }
        });

        let events = tasks.iter().flat_map(|task| &task.events);
        let leaving = events
            .filter_map(|event| if let Event::Leave(host) = event { Some(host) } else { None });
        Self {
            leaving: set_of(cluster.indices_of(leaving)),
            rollout,
            cluster,
            outcome: Outcome::default(),
            task: 0,
            played: BTreeSet::new(),
            drained: BTreeSet::new(),
            exposed: BTreeMap::new(),
            relaxed: BTreeSet::new(),
            displaced: BTreeSet::new(),
        }
    }

    fn play(&mut self, event: &Event) {
        match event {
            Event::Drain(hosts) => return self.drain(hosts),
            Event::Leave(host) => {
                self.drain(std::slice::from_ref(host));
                for host in self.cluster.indices_of([host]) {
                    self.leave(host);
                }
            }
            Event::Join(hosts) => {
                for host in self.cluster.indices_of(hosts) {
                    self.cluster.is_in_service[host] = true;
                }
            }
            Event::Apply => self.apply(),
            Event::Remove => {
                let kept = set_of(self.rollout.after.workloads.iter().map(Workload::title));
                self.cluster.running.retain(|running| kept.contains(&running.workload.title()));
            }
        }
        self.played.clear();
    }

    fn leave(&mut self, host: usize) {
        self.cluster.is_in_service[host] = false;
        self.leaving.remove(&host);

        for running in &self.cluster.running {
            if running.pods.iter().any(|pods| pods.hosts.binary_search(&host).is_ok()) {
                self.displaced.insert(running.workload.title());
            }
        }
    }

    /// Lowers the replicas that the new bundle lowers, if a drain of their hosts would come first.
    fn reduce_first(&mut self, tasks: &[Task]) {
        let events = tasks.iter().flat_map(|task| &task.events);
        let early = events.take_while(|event| **event != Event::Apply).flat_map(Event::drained);
        let drained = set_of(self.cluster.indices_of(early));

        for running in &mut self.cluster.running {
            let new = self.rollout.comparison.servers[1].get(&running.workload.title());
            let [old, new] = [running.server, new].map(|server| server?.replicas);
            let Some((_, replicas)) = old.zip(new).filter(|(old, new)| new < old) else { continue };

            if running.pods[0].hosts.iter().any(|host| drained.contains(host)) {
                running.scale_down(replicas as usize);
                self.outcome.reductions.push(Reduction { workload: running.workload, replicas });
            }
        }
    }

    fn drain(&mut self, names: &[String]) {
        let mut hosts = self.cluster.indices_of(names);
        hosts.retain(|host| self.cluster.is_in_service[*host]);
        self.drained.extend(&hosts);

        let mut kind = Vec::from_iter(hosts.iter().map(|host| self.cluster.traits(*host)));
        kind.sort();
        if hosts.is_empty() || !self.played.insert(kind) {
            return;
        }

        let is_near = |running: &Running| {
            let is_among =
                |list: &[usize]| hosts.iter().any(|host| list.binary_search(host).is_ok());
            running.pods.iter().any(|pods| pods.count > 0 && is_among(&pods.hosts))
        };
        let near =
            (0..self.cluster.running.len()).filter(|index| is_near(&self.cluster.running[*index]));
        let mut near = Vec::from_iter(near);

        // A server that is scaled down makes room for the others, so the drain is played again.
        while !near.is_empty() {
            near = self.evict(&near, &hosts, &names[0]);
        }
    }

    /// Returns the controllers after the first one that had to be scaled down.
    fn evict(&mut self, near: &[usize], hosts: &[usize], host: &str) -> Vec<usize> {
        let drain = Drain::new(&self.cluster, hosts);
        let mut evictions = Vec::new();
        for &index in near {
            let running = &self.cluster.running[index];
            let eviction = running.server.map(|server| drain.eviction(index, server));
            evictions.push((index, eviction));

            if eviction.is_some_and(|eviction| self.blocking_budget(running, eviction).is_some()) {
                break;
            }
        }

        for &(index, eviction) in &evictions {
            match eviction {
                Some(eviction) => self.evict_server(index, eviction, host),
                None if self.cluster.running[index].workload.is_job() => self.stop(index, false),
                None => {}
            }
        }
        near[evictions.len()..].to_vec()
    }

    /// The budget that refuses an eviction for good.
    fn blocking_budget(&self, running: &Running<'a>, eviction: Eviction) -> Option<&'a Budget> {
        let server = running.server?;
        let budget = server.budget.as_ref()?;
        if self.relaxed.contains(&running.workload.title()) {
            return None;
        }

        // One pod without a host keeps its whole gang from being ready.
        let allowed = budget.allows(running.count());
        let unavailable = match server.gang {
            1 => eviction.waiting,
            gang if eviction.evicted > allowed => eviction.waiting * gang,
            _ => 0,
        };
        (eviction.evicted > 0 && (allowed == 0 || unavailable > allowed)).then_some(budget)
    }

    fn evict_server(&mut self, index: usize, eviction: Eviction, host: &str) {
        let running = self.cluster.running[index].clone();
        let Some(server) = running.server else { return };

        // Without a budget, this drain does not wait for the pods that an earlier one has evicted.
        if self.relaxed.contains(&running.workload.title()) && eviction.evicted > 0 {
            self.stop(index, false);
        }
        if let Some(budget) = self.blocking_budget(&running, eviction) {
            self.unblock(index, budget, eviction, host);
        }

        let is_relaxed = self.relaxed.contains(&running.workload.title());
        let pods = self.cluster.running[index].count();
        let allowed = match &server.budget {
            Some(budget) if !is_relaxed => budget.allows(pods),
            _ => pods,
        };

        // Each evicted pod can be of another gang.
        if eviction.evicted.min(allowed) * server.gang >= pods
            || eviction.waiting >= pods && is_relaxed
        {
            self.stop(index, pods > server.gang && eviction.is_cornered);
        }
    }

    /// Scales a Deployment down to what the other hosts hold, or else lifts the budget.
    fn unblock(&mut self, index: usize, budget: &Budget, eviction: Eviction, host: &str) {
        let running = &mut self.cluster.running[index];
        let (workload, pods) = (running.workload, running.count());
        let allowed = budget.allows(pods);
        let problem = match allowed {
            0 => "allows no eviction".to_owned(),
            _ => format!(
                "lets {} stop, but the other hosts may have room for only {} of {pods}",
                count_of(allowed, "pod"),
                eviction.room
            ),
        };
        let text = format!(
            "The drain of {host} cannot finish by itself: the PodDisruptionBudget of `{}` \
            {problem}.",
            workload.name
        );

        let can_scale = workload.object == "Deployment"
            && running.server.is_some_and(|server| server.replicas.is_some())
            && budget.max_unavailable.is_u64()
            && allowed > 0
            && eviction.room > 0;

        if can_scale {
            let replicas = eviction.room + allowed;
            running.scale_down(replicas);

            let [make, undo] = [replicas, pods].map(|count| Action::scale(workload, count as u64));
            let text = format!("{text} The rollout scales it down to {replicas} for the drains.");
            return self.obstruct(text, Remedy::ForDrains { make, undo });
        }

        // An equal drain now has another result.
        self.played.clear();
        self.relaxed.insert(workload.title());

        let lifted = json!({ "maxUnavailable": "100%", "minAvailable": null });
        let former = json!({
            "maxUnavailable": budget.max_unavailable, "minAvailable": budget.min_available
        });
        let [make, undo] = [lifted, former].map(|spec| Action::set(&budget.target, &spec));
        let text = format!("{text} The rollout lifts the budget for the drains.");
        self.obstruct(text, Remedy::ForDrains { make, undo });
    }

    fn obstruct(&mut self, text: String, remedy: Remedy) {
        self.outcome.obstacles.push(Obstacle { task: self.task, text, remedy });
    }

    fn stop(&mut self, index: usize, is_certain: bool) {
        let running = &self.cluster.running[index];
        let title = running.workload.title();
        if self.exposed.insert(title.clone(), running.clone()).is_some() {
            let mut known = self.outcome.stops.iter_mut();
            if is_certain && let Some(stop) = known.find(|stop| stop.workload.title() == title) {
                stop.is_certain = true;
            }
            return;
        }

        self.outcome.stops.push(Stop { is_certain, ..self.stop_of(running, Cause::Drain) });
    }

    fn stop_of(&self, running: &Running<'a>, cause: Cause) -> Stop<'a> {
        let replicas = running.count() / running.server.map_or(1, |server| server.gang);
        Stop { workload: running.workload, cause, is_certain: true, task: self.task, replicas }
    }

    /// A job or a single replica is sure to stop if too few of its hosts are spared.
    fn finish(mut self) -> Outcome<'a> {
        for stop in self
            .outcome
            .stops
            .iter_mut()
            .filter(|stop| stop.workload.is_job() || stop.replicas == 1)
        {
            let Some(running) = self.exposed.get(&stop.workload.title()) else { continue };
            let old = set_of(self.cluster.indices_of(stop.workload.candidates()));

            stop.is_certain |= running.pods.iter().any(|pods| {
                let spared = pods
                    .hosts
                    .iter()
                    .filter(|host| old.contains(host) && !self.drained.contains(host));
                spared.map(|host| pods.slots(&self.cluster.empty[*host])).sum::<usize>()
                    < pods.count
            });
        }
        self.outcome
    }
}
