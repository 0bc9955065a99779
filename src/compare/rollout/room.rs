//! Adds the commands that let the drains and updates of a rollout finish.

use super::Purpose;
use super::operation::{KubectlStep, Operation, Target};
use serde_json::{Value, json};

use super::play::{Cause, Event, Outcome, Reduction, Remedy};
use super::stages::Stage;
use super::{Action, Rollout, Task, objects, services};
use crate::compare::reading::plan::Workload;
use crate::compare::{Change, ChangeKind, Impact};
use crate::support::base::compact::set_of;
use crate::support::base::folder::Folder;

/// The name of a server for `install/owned.sh`.
pub(super) fn target(server: &Workload) -> Target {
    let namespace = server.namespace.as_deref().unwrap_or_default();
    Target::namespaced(&server.object.to_lowercase(), namespace, &server.name)
}

impl Action {
    /// Changes a live object so that the next apply has no conflict.
    pub(super) fn set(target: &Target, spec: &Value) -> Self {
        Self::Run(Operation::SetSpec { target: target.clone(), spec: spec.clone() })
    }

    pub(super) fn scale(server: &Workload, replicas: u64) -> Self {
        Self::set(&target(server), &json!({ "replicas": replicas }))
    }

    pub(super) fn await_update(deployment: &Workload) -> Self {
        Self::kubectl(KubectlStep::AwaitRollout(target(deployment)))
    }
}

/// The commands around a series of drains.
#[derive(Default)]
struct Bracket {
    make: Vec<Action>,
    undo: Vec<Action>,
}

fn has_drain(task: &Task) -> bool {
    task.events.iter().any(|event| !event.drained().is_empty())
}

fn prepend(task: &mut Task, actions: Vec<Action>) {
    task.actions.splice(..0, actions);
}

impl<'a> Rollout<'a> {
    /// Adds the remedies for updates. `tasks` are those that gave the outcome.
    pub(super) fn add_remedies(&self, tasks: &mut [Task], outcome: &Outcome) {
        let Some(first) = tasks.iter().position(|task| task.purpose == Purpose::MakeRoom) else {
            return;
        };
        let texts = outcome.obstacles.iter().map(|obstacle| obstacle.text.clone());
        tasks[first]
            .ask_for("confirm that these workloads may stop, or run with fewer pods:", texts);

        if let Some(apply) = tasks.iter_mut().find(|task| task.events.contains(&Event::Apply)) {
            let removed = outcome.stops.iter().filter(|stop| stop.cause == Cause::Removal);
            let stopped = set_of(removed.map(|stop| stop.workload.title()));
            prepend(apply, Vec::from_iter(self.announce_handover(&stopped)));
        }

        for obstacle in &outcome.obstacles {
            let [task, later @ ..] = &mut tasks[obstacle.task..] else { continue };
            match &obstacle.remedy {
                Remedy::ForDrains { .. } => {}
                Remedy::BeforeApply(actions) => {
                    prepend(task, actions.clone());
                    for task in later {
                        task.actions.retain(|action| !actions.contains(action));
                    }
                }
                Remedy::IfPending(advice) => task.actions.extend(advice.clone()),
                Remedy::AfterApply(actions) => {
                    task.actions.extend(self.pause().into_iter().chain(actions.clone()));
                    task.actions.extend(self.resume());
                }
            }
        }
    }

    /// Adds the remedies for drains, and the tasks that undo them.
    pub(super) fn surround_drains(&self, tasks: &mut Vec<Task>, outcome: &Outcome) {
        let Some(first) = tasks.iter().position(|task| task.purpose == Purpose::MakeRoom) else {
            return;
        };

        // An apply undoes the remedies, so the drains before it and after it each have their own.
        let apply = tasks.iter().take_while(|task| !task.events.contains(&Event::Apply)).count();
        let [mut early, mut late] = [Bracket::default(), Bracket::default()];
        early.make =
            outcome.reductions.iter().flat_map(|reduction| self.reduce(reduction)).collect();
        for obstacle in &outcome.obstacles {
            let Remedy::ForDrains { make, undo } = &obstacle.remedy else { continue };
            let bracket = if obstacle.task <= apply { &mut early } else { &mut late };
            bracket.make.push(make.clone());
            bracket.undo.insert(0, undo.clone());
        }

        // The later bracket comes first, because its last task shifts the indices.
        let drains = Vec::from_iter((0..tasks.len()).filter(|index| has_drain(&tasks[*index])));
        let (before, after) = drains.split_at(drains.partition_point(|index| *index <= apply));
        if let Some((start, end)) = after.first().zip(after.last()) {
            self.surround(tasks, [*start, *end], late);
        }
        if let Some(end) = before.last() {
            self.surround(tasks, [first, *end], early);
        }
    }

    fn surround(&self, tasks: &mut Vec<Task>, [start, end]: [usize; 2], bracket: Bracket) {
        if bracket.make.is_empty() {
            return;
        }

        let make = Vec::from_iter(self.pause().into_iter().chain(bracket.make));
        if tasks[start].purpose == Purpose::MakeRoom {
            tasks[start].actions.extend(make);
            tasks[start].back = "run the commands of the step that restores the servers, or apply \
                the old bundle's workloads";
        } else {
            prepend(&mut tasks[start], make);
        }

        let mut restore = Task::new("Restore the servers", &[]);
        restore.actions.extend(bracket.undo.into_iter().chain(self.resume()));
        restore.back = "nothing is needed";
        tasks.insert(end + 1, restore);
    }

    /// A GitOps controller would undo a remedy.
    fn pause(&self) -> Option<Action> {
        let controller = self.comparison.controller;
        let text = format!("suspend the automatic sync of the workloads in {controller}");
        self.has_gitops().then(|| Action::instruction(text))
    }

    fn resume(&self) -> Option<Action> {
        let controller = self.comparison.controller;
        let text = format!("resume the automatic sync of the workloads in {controller}");
        self.has_gitops().then(|| Action::instruction(text))
    }

    fn change_of(&self, workload: &Workload) -> Option<&'a Change> {
        let title = workload.title();
        let mut changes = self.changes(&[Stage::Workloads, Stage::Removal]).into_iter();
        changes.find(|change| change.deployed_id().is_some_and(|id| id.to_string() == title))
    }

    /// Applies the server's new files, unless they have more than harmless edits of its objects.
    fn reduce(&self, Reduction { workload, replicas }: &Reduction) -> Vec<Action> {
        let directory = self.change_of(workload).and_then(|change| change.path().workload());
        let mut changes = self.changes(&[Stage::Workloads]);
        changes.retain(|change| change.path().workload() == directory);

        let is_harmless = |change: &&Change| {
            change.impact == Impact::None
                && matches!(change.what, ChangeKind::Fields { renamed_from: None, .. })
        };
        let is_alone = changes.iter().filter(|change| services::is_server(change)).count() == 1;
        if directory.is_some() && is_alone && changes.iter().all(is_harmless) && !self.has_gitops()
        {
            return self.apply_workloads(&changes);
        }
        vec![Action::scale(workload, *replicas)]
    }

    /// Deletes a removed job before the last step, unless that happens anyway to free its name.
    pub(super) fn early_deletion(&self, job: &Workload) -> Vec<Action> {
        let Some(change) = self.change_of(job) else { return Vec::new() };
        if self.displaced(Folder::Workloads).iter().any(|other| std::ptr::eq(*other, change)) {
            return Vec::new();
        }
        self.last_checkpoint(change).into_iter().chain(objects::delete(change)).collect()
    }
}
