//! Splits hosts into batches. The simulated placement does not tell where pods really run, so any
//! host can be busy.

use std::collections::BTreeSet;

use super::operation::{NodeStep, Operation};
use super::{Action, Event, Part, Rollout, Task, listed_names, names};
use crate::compare::reading::plan::{Host, Workload};
use crate::language::design::HostRole;

/// The names of a batch must fit in one argument of a command.
const MAX_HOSTS: usize = 1000;

/// Hosts with the same reason for their batch size.
struct Group<'a> {
    batches: Vec<Vec<&'a Host>>,
    why: String,
}

fn singly<'a>(hosts: &[&'a Host], why: &str) -> Group<'a> {
    Group { batches: hosts.iter().map(|host| vec![*host]).collect(), why: why.into() }
}

impl<'a> Rollout<'a> {
    /// Adds the actions for each batch, after the wait for the checkpoints of its jobs. Also fills
    /// `task.parts`.
    pub(super) fn in_batches(
        &self,
        task: &mut Task,
        hosts: &[&'a Host],
        actions: impl Fn(&[&'a Host]) -> Vec<Action>,
    ) {
        let jobs = self.jobs();
        let mut all_batches = Vec::new();
        for Group { batches, why } in self.groups(hosts) {
            let Some(at_once) = batches.iter().map(Vec::len).max() else { continue };
            let hosts = batches.concat();
            task.parts.push(Part {
                hosts: listed_names(&hosts),
                at_once,
                wait_s: longest_wait(&jobs, &hosts),
                why,
            });
            all_batches.extend(batches);
        }

        for (batch, number) in all_batches.iter().zip(1..) {
            let range = super::markdown::host_range(&listed_names(batch));
            task.actions.push(Action::Batch(format!("{number} of {}: {range}", all_batches.len())));
            task.actions.push(Action::on_nodes(NodeStep::SkipDown, batch));
            if let Some(wait) = wait(&jobs, batch) {
                // A host can also fail during this long wait.
                task.actions.extend([wait, Action::on_nodes(NodeStep::SkipDown, batch)]);
            }
            task.actions.extend(actions(batch));
            task.events.push(Event::Drain(listed_names(batch)));
        }
    }

    pub(super) fn checkpoints(&self, hosts: &[&Host]) -> Option<Action> {
        wait(&self.jobs(), hosts)
    }

    /// The jobs that write checkpoints.
    fn jobs(&self) -> Vec<Job<'a>> {
        let mut jobs = Vec::new();
        for workload in &self.before.workloads {
            if let Some(wait_s) = seconds(workload) {
                jobs.push(Job { wait_s, hosts: workload.candidates() });
            }
        }
        jobs
    }

    /// The checks of the live cluster that must pass before some hosts stop.
    pub(super) fn guards(&self, hosts: &[&Host]) -> Vec<Action> {
        let mut guards = Vec::new();
        if hosts.iter().any(|host| self.is_member(host)) {
            guards.push(Action::on_nodes(NodeStep::CheckEtcd, hosts));
        }
        if hosts.iter().any(|host| self.has_role(host, HostRole::Storage)) {
            guards.push(Action::on_nodes(NodeStep::CheckStorage, hosts));
        }
        guards
    }

    fn is_member(&self, host: &Host) -> bool {
        self.has_role(host, HostRole::Etcd) || self.has_role(host, HostRole::ControlPlane)
    }

    fn has_role(&self, host: &Host, role: HostRole) -> bool {
        self.after.has_role(host, role) || self.before.has_role(host, role)
    }

    /// The control plane comes first, then the storage hosts, and then each pool.
    fn groups(&self, hosts: &[&'a Host]) -> Vec<Group<'a>> {
        let mut left = hosts.to_vec();
        let members = Vec::from_iter(left.extract_if(.., |host| self.is_member(host)));
        let why = match self.after.hosts_with(HostRole::ControlPlane).count() {
            0..=2 => "the control plane has no spare host",
            _ => "etcd must keep its quorum",
        };
        let mut groups = vec![singly(&members, why)];

        let storage =
            Vec::from_iter(left.extract_if(.., |host| self.has_role(host, HostRole::Storage)));
        groups.push(singly(&storage, "the other hosts must have a copy of all data"));

        while let Some(&first) = left.first() {
            let of_pool = Vec::from_iter(left.extract_if(.., |host| host.pool == first.pool));
            groups.extend(self.groups_of_pool(&first.pool, &of_pool));
        }
        groups
    }

    /// Batches `hosts`, which must not be empty. In a GPU pool that runs only jobs, larger batches
    /// follow one test host. Other pools have one host per batch.
    fn groups_of_pool(&self, pool: &str, hosts: &[&'a Host]) -> Vec<Group<'a>> {
        let host_names = names(hosts);
        let mut workloads = Vec::from_iter(&self.before.workloads);
        workloads.retain(|workload| !workload.candidates().is_disjoint(&host_names));

        // A pool without GPUs also runs the add-ons.
        let has_only_jobs =
            workloads.iter().all(|workload| matches!(&*workload.kind, "training" | "batch"));
        let pool_size = self.before.hosts.iter().filter(|host| host.pool == pool).count();
        if pool_size == 1 {
            return vec![singly(hosts, &format!("pool `{pool}` has no other host"))];
        }
        if !has_only_jobs || self.after.gpus(hosts[0]) == 0 {
            return vec![singly(hosts, &format!("services in pool `{pool}` need the other hosts"))];
        }

        let (first, rest) = hosts.split_at(1);
        let others = match workloads.into_iter().find(|job| fills_half(job, pool_size)) {
            Some(job) => together(rest, job),
            None => by_rack(rest, pool),
        };
        vec![singly(first, &format!("it tests the change for pool `{pool}`")), others]
    }
}

fn fills_half(job: &Workload, hosts: usize) -> bool {
    let pods: usize = job.pods.iter().map(|pods| pods.count).sum();
    job.kind == "training" && pods * 2 >= hosts
}

fn together<'a>(hosts: &[&'a Host], job: &Workload) -> Group<'a> {
    Group {
        batches: hosts.chunks(MAX_HOSTS).map(Vec::from).collect(),
        why: format!("job `{}` uses much of the pool, and each batch would stop it", job.name),
    }
}

fn by_rack<'a>(hosts: &[&'a Host], pool: &str) -> Group<'a> {
    let racks = hosts.chunk_by(|a, b| a.rack.is_some() && a.rack == b.rack);
    Group {
        batches: racks.map(Vec::from).collect(),
        why: format!("only jobs run in pool `{pool}`, so a whole rack can stop"),
    }
}

struct Job<'a> {
    /// The longest wait for its next checkpoint.
    wait_s: u64,
    /// The hosts that can run it.
    hosts: BTreeSet<&'a str>,
}

/// The longest time until a job has written its next checkpoint. The margin covers a late start,
/// and the time in which the files must stay unchanged.
pub(super) fn seconds(workload: &Workload) -> Option<u64> {
    let checkpoint = workload.checkpoint.as_ref()?;
    let planned = checkpoint.every_s.unwrap_or(0).saturating_add(checkpoint.write_s.unwrap_or(0));
    Some(planned.saturating_add(300))
}

fn longest_wait(jobs: &[Job], hosts: &[&Host]) -> Option<u64> {
    let is_near = |job: &&Job| hosts.iter().any(|host| job.hosts.contains(&*host.name));
    jobs.iter().filter(is_near).map(|job| job.wait_s).max()
}

fn wait(jobs: &[Job], hosts: &[&Host]) -> Option<Action> {
    let seconds = longest_wait(jobs, hosts)?;
    Some(Action::Run(Operation::AwaitCheckpoints { seconds, places: listed_names(hosts) }))
}
