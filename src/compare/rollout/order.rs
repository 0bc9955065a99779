//! Orders the tasks of a rollout by what each of them needs.

use super::Purpose;
use super::effect;
use super::markdown::EFFECT;
use super::operation::NodeStep;
use super::play::Outcome;
use std::cmp::Ordering;
use std::collections::BTreeSet;

use super::stages::Stage;
use super::{Action, Change, Event, Impact, Rollout, Task, names, select};
use crate::compare::reading::plan::Workload;
use crate::support::versions::minor;

/// Tasks that stay together. Without a dependency, the phases run in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Preparation,
    Maintenance,
    Upgrade,
    Network,
    Join,
    Leave,
    Hosts,
    Infrastructure,
    Devices,
    Workloads,
    Removal,
}

use Phase::*;

const PHASES: [Phase; 11] = [
    Preparation,
    Maintenance,
    Upgrade,
    Network,
    Join,
    Leave,
    Hosts,
    Infrastructure,
    Devices,
    Workloads,
    Removal,
];

impl Rollout<'_> {
    fn tasks_of(&self, phase: Phase) -> Vec<Task> {
        match phase {
            Preparation => vec![
                self.losses(),
                self.review(),
                self.fence_dead_hosts(),
                self.driver_before_workloads(),
                self.prerequisites(),
                self.mirror(),
                self.take_over_charts(),
                self.plan(),
                Task { purpose: Purpose::MakeRoom, ..Task::new("Make room", &[]) },
                self.release(),
                self.revoke_access(),
                self.tell_users(),
                self.admission(),
                self.required_objects(),
                self.autoscalers(),
                self.rename_root(),
                self.hand_over(),
                self.remove_taints(),
            ],
            Maintenance => vec![self.start_maintenance()],
            Upgrade => {
                vec![
                    self.disks(),
                    if self.defers_upgrade() {
                        Task::new("No upgrade", &[])
                    } else {
                        self.upgrade()
                    },
                    self.stop_gpu_pods(),
                    self.withdraw_mode_argument(),
                    self.release_rails(),
                ]
            }
            Network => vec![self.racks(), self.network()],
            Join => {
                let mut tasks = vec![self.end_maintenance(), self.machines()];
                tasks.push(match self.labels_before_partitions() {
                    true => self.partitions(),
                    false => self.layouts_of_new_nodes(),
                });
                tasks.extend([
                    self.replacement(),
                    self.join(),
                    self.resize_pools(Ordering::Greater),
                ]);
                tasks
            }
            Leave => vec![self.leave(), self.network_of_removed_hosts()],
            Hosts => {
                let mut tasks = Vec::from_iter(self.defers_upgrade().then(|| self.upgrade()));
                tasks.extend([self.host_networks(), self.rolled_platform(), self.host_settings()]);
                tasks.extend((!self.labels_before_partitions()).then(|| self.partitions()));
                tasks
            }
            Infrastructure => vec![self.infrastructure(), self.dns_records()],
            Devices => vec![
                self.retain_volumes(),
                self.take_over_directories(),
                self.new_storage_tolerations(),
                self.new_storage_hosts(),
                self.more_replicas(),
                self.evacuation(),
                self.driver(),
                self.verify_machines(),
            ],
            Workloads => {
                vec![self.awaited(), self.workloads(), self.switch_traffic(), self.user_files()]
            }
            Removal => {
                vec![
                    self.release_again(),
                    self.removal(),
                    self.resize_pools(Ordering::Less),
                    self.shrink_node_groups(),
                    self.withdrawals(),
                ]
            }
        }
    }

    /// The platform's operator drains the hosts.
    fn rolled_platform(&self) -> Task {
        let stops = |change: &Change| matches!(change.impact, Impact::Drain | Impact::Reboot);
        let mut task = self.platform();
        task.drains_each(&self.touched(select(self.changes(&[Stage::Platform]), stops)));
        task
    }

    pub(super) fn gains_nodes(&self) -> bool {
        !self.joining.is_empty() || self.resize_pools(Ordering::Greater).has_work()
    }

    /// A change of members labels all nodes, which would repartition busy GPUs without a drain.
    fn labels_before_partitions(&self) -> bool {
        let has_new_members = self.gains_nodes() || !self.leaving.is_empty();
        has_new_members && self.comparison.work.labels_nodes && self.changes_mig_labels()
    }

    /// A pod on a dead host blocks its replacement, so no check or wait may delay the fence.
    fn fence_dead_hosts(&self) -> Task {
        let mut hosts = [self.hosts_changed_to(true), self.removed()].concat();
        hosts.retain(|host| !self.is_unnamed(host));

        let mut task =
            Task::of_hosts("Release the pods of hosts that are down", Impact::None, &hosts);
        task.actions.extend(hosts.iter().map(|host| Action::on_nodes(NodeStep::Fence, &[host])));
        task
    }

    /// The phase that a phase must wait for in this rollout.
    fn awaited_by(&self, phase: Phase) -> Option<Phase> {
        // A sender must not use larger packets than its path carries.
        let shrinks_packets =
            || self.lowers_mtu() && self.joining.is_empty() && self.comparison.disks.is_empty();
        match phase {
            Network if shrinks_packets() => Some(Hosts),
            Hosts if shrinks_packets() => Some(Infrastructure),
            Hosts if self.awaits_rdma_mode() => Some(Infrastructure),
            Maintenance => self.frees(&names(&self.hosts_changed_to(true))),
            // A host with the old prefix cannot answer a host outside the old range.
            Join if !self.comparison.work.wider_subnets.is_empty() && !self.joining.is_empty() => {
                Some(Hosts)
            }
            Leave => self.frees(&names(&self.removed())).or(Some(Join)),
            _ => None,
        }
    }

    /// A deleted pool configuration is gone before the hosts change, so only other changes matter.
    fn awaits_rdma_mode(&self) -> bool {
        let is_config = |change: &&Change| change.subject.kind() == "SriovNetworkPoolConfig";
        self.comparison.work.mode_arguments.follow_operator()
            && self.changes(&[Stage::Objects]).iter().any(is_config)
    }

    /// upgrade.yml also applies the host settings, so it waits with them. The new add-ons can need
    /// a new minor version, but no new patch release.
    fn defers_upgrade(&self) -> bool {
        let [old, new] = [self.before, self.after].map(|plan| minor(&plan.cluster.kubernetes));
        old == new && self.is_upgraded_by_playbook() && self.awaits_rdma_mode()
    }

    /// The phase after which the pods on some hosts can be evicted. A server that the change moves
    /// or removes may have no other node, and its PodDisruptionBudget would block the drain.
    fn frees(&self, hosts: &BTreeSet<&str>) -> Option<Phase> {
        let joining = names(&self.joining);
        let staying = names(&self.staying);

        let mut last = None;
        for old in &self.before.workloads {
            let nodes = old.candidates();
            if nodes.is_disjoint(hosts) {
                continue;
            }

            let is_same = |new: &&Workload| new.name == old.name && new.namespace == old.namespace;
            match self.after.workloads.iter().find(is_same).map(Workload::candidates) {
                None if nodes.is_disjoint(&staying) => return Some(Removal),
                Some(new)
                    if nodes.is_disjoint(&new) && !new.is_empty()
                        || !(&new - &joining).is_subset(&nodes) =>
                {
                    last = Some(Workloads)
                }
                _ => {}
            }
        }
        last
    }

    /// The tasks that have work, with the commands that let their drains and updates finish.
    pub(super) fn played_tasks(&self) -> (Vec<Task>, Outcome<'_>) {
        let mut tasks = self.ordered_tasks();
        let mut outcome = self.play(&tasks);
        for stop in &mut outcome.stops {
            stop.is_certain &= tasks[stop.task].drainer != super::Drainer::Installer;
        }

        self.add_remedies(&mut tasks, &outcome);
        self.add_effects(&mut tasks, &outcome);
        self.surround_drains(&mut tasks, &outcome);

        push_once(&mut tasks);
        tasks.retain(Task::has_work);
        (tasks, outcome)
    }

    /// The tasks for printing. Each starts with its effects.
    pub(super) fn tasks(&self) -> Vec<Task> {
        let (mut tasks, _) = self.played_tasks();
        super::owners::declare_applied(&mut tasks);
        if self.after.is_layer {
            self.write_for_layer(&mut tasks);
        }
        tasks.splice(..0, self.end_of_layer());

        for task in &mut tasks {
            let effects = effect::merged(std::mem::take(&mut task.effects));
            task.announcements =
                effects.iter().map(|effect| format!("{}.", effect.sentence(self.before))).collect();
            let notes = task.announcements.iter().map(|it| Action::Note(format!("{EFFECT}{it}")));
            task.actions.splice(..0, notes);
        }
        tasks
    }

    /// The tasks up to the first that stops the rollout. One is left empty for `room`.
    fn ordered_tasks(&self) -> Vec<Task> {
        // An old plan without a cluster name means a first installation.
        if self.before.cluster.name.is_empty() && !self.after.cluster.name.is_empty() {
            return vec![self.installation()];
        }

        let mut waiting = Vec::from(PHASES.map(|phase| (phase, self.awaited_by(phase))));
        let mut tasks = Vec::new();
        while let Some(next) = waiting
            .iter()
            .position(|(_, awaited)| waiting.iter().all(|(other, _)| Some(*other) != *awaited))
        {
            tasks.extend(self.tasks_of(waiting.remove(next).0));
        }

        tasks.retain(|task| task.has_work() || task.purpose == Purpose::MakeRoom);
        apply_at_first_push(&mut tasks);
        if let Some(last) = tasks.iter().position(Task::stops) {
            tasks.truncate(last + 1);
        }
        tasks
    }
}

fn is_push(action: &Action) -> bool {
    matches!(action, Action::Push { .. })
}

fn apply_at_first_push(tasks: &mut [Task]) {
    let pushing = tasks.iter().position(|task| task.actions.iter().any(is_push));
    let applying = tasks.iter().position(|task| task.events.contains(&Event::Apply));

    if let Some((pushing, applying)) = pushing.zip(applying) {
        tasks[applying].events.retain(|event| *event != Event::Apply);
        tasks[pushing].events.push(Event::Apply);
    }
}

/// A GitOps controller applies the whole bundle at the first push. This moves the preconditions of
/// all later actions before it, and leaves only the wait of each later push.
fn push_once(tasks: &mut [Task]) {
    let Some(first) = tasks.iter().position(|task| task.actions.iter().any(is_push)) else {
        return;
    };
    let position = tasks[first].actions.iter().take_while(|action| !is_push(action)).count();

    // The step is as disruptive as all objects that it applies.
    let pushed = tasks.iter().filter(|task| task.actions.iter().any(is_push));
    tasks[first].impact = pushed.map(|task| task.impact).max().unwrap_or_default();

    let pushed = tasks.iter_mut().filter(|task| task.actions.iter().any(is_push));
    tasks[first].effects = pushed.flat_map(|task| std::mem::take(&mut task.effects)).collect();

    let first_push = tasks[first].actions[position].clone();
    let mut preconditions = Vec::new();
    for (index, task) in tasks.iter_mut().enumerate().skip(first) {
        let later = task.actions.split_off(if index == first { position + 1 } else { 0 });
        for action in later {
            match action {
                Action::Precondition(_) if preconditions.contains(&action) => {}
                Action::Precondition(_) => preconditions.push(action),
                Action::Push { .. } if task.checks.is_empty() && action == first_push => {}
                Action::Push { wait } => task.ask(format!("you have pushed the bundle; {wait}")),
                _ => task.actions.push(action),
            }
        }
    }

    tasks[first].actions.splice(position..position, preconditions);
}
