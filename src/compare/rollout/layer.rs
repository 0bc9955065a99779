//! The rollout of a layer, which has no scripts. It keeps the order of the tasks, and says what
//! each applies, drains and deletes.

use std::collections::{BTreeMap, BTreeSet};

use super::play::Event;
use super::stages::Stage;
use super::{Action, Purpose, Rollout, Task, subject};
use crate::compare::differences::machines::MIG_LABEL;
use crate::compare::impact::gpu_values;
use crate::compare::{Change, ChangeKind, Impact};
use crate::support::base::bundle_path::Area;
use crate::support::base::folder::Folder;

impl Rollout<'_> {
    pub(super) fn without_commands(&self, tasks: Vec<Task>) -> Vec<Task> {
        // Several tasks can name a change, and the first one applies it.
        let mut pending: BTreeMap<String, Vec<(Stage, &Change)>> = BTreeMap::new();
        for &(stage, change) in &self.stages {
            pending.entry(subject(change)).or_default().push((stage, change));
        }

        let mut listed = Vec::new();
        for mut task in tasks {
            let first_named = task.changes.iter().filter_map(|name| pending.remove(name));
            let changes = Vec::from_iter(first_named.flatten());

            // The work of the commands stays between the instructions that surround them.
            let mut actions = std::mem::take(&mut task.actions);
            let first_command = actions.iter().position(is_command).unwrap_or(actions.len());
            let later = actions.split_off(first_command);
            task.actions.extend(actions.into_iter().filter_map(for_person));
            task.checks.clear();

            if changes.iter().any(|(stage, _)| *stage == Stage::Workloads) {
                let writers =
                    self.old_writers().into_iter().map(|it| it.deployed_name().to_owned());
                task.ask_for("delete these servers, and wait until their pods are gone:", writers);
            }
            add_changes(&mut task, &changes);
            self.add_drains(&mut task);
            task.actions.extend(later.into_iter().filter_map(for_person));
            self.add_adoption(&mut task, &changes);
            if task.has_work() {
                listed.push(task);
            }
        }
        listed
    }

    /// The first task of a bundle that takes over from a layer, whose objects have no owner.
    pub(super) fn end_of_layer(&self) -> Option<Task> {
        if !self.before.is_layer || self.after.is_layer {
            return None;
        }

        let mut task = Task::new("Hand the charts over to the scripts", &[]);
        task.ask(
            "list each chart that you keep managing in `existing`, and build again. The next \
            steps stop at the others, until you pass the `--adopt` that they print",
        );
        let mut changes = self.comparison.changes.iter();
        if changes.any(|change| change.file == gpu_values::FILE && !change.is_released) {
            task.ask(
                "annotate the ClusterPolicy, and the ConfigMaps that it names, with \
                `helm.sh/resource-policy=keep`. Otherwise, the upgrade of the chart deletes them",
            );
        }
        Some(task)
    }

    /// The earlier bundle has applied the objects that the chart of a layer creates.
    fn add_adoption(&self, task: &mut Task, changes: &[(Stage, &Change)]) {
        let has_gpu_values = changes.iter().any(|(_, change)| change.file == gpu_values::FILE);
        if has_gpu_values && self.after.becomes_layer(self.before) {
            task.note(
                "Add `--take-ownership` for the GPU Operator, whose chart now creates the \
                ClusterPolicy and its ConfigMaps. If you keep the release \
                `node-feature-discovery`, first list `node_feature_discovery` in `existing`.",
            );
        }
    }

    fn add_drains(&self, task: &mut Task) {
        let mut batches = Vec::new();
        let (mut leaving, mut resting) = (Vec::new(), Vec::new());
        let removed = super::names(&self.leaving);
        for event in &task.events {
            match event {
                Event::Drain(hosts) => batches.push(hosts.join(" ")),
                Event::Leave(host) if removed.contains(&**host) => leaving.push(host.clone()),
                Event::Leave(host) => resting.push(host.clone()),
                Event::Join(_) | Event::Apply | Event::Remove => {}
            }
        }
        task.ask_for("one at a time, drain these hosts, and delete their Nodes:", leaving);
        task.ask_for("one at a time, drain these hosts, and leave them cordoned:", resting);

        let work = match task.purpose {
            Purpose::Partitions => format!(
                "set a changed label {MIG_LABEL} or else delete their MIG manager pods, and \
                uncordon them after {MIG_LABEL}.state is `success`"
            ),
            Purpose::Driver if self.comparison.installs_driver => {
                "delete their driver pods, and uncordon them after the new pods are ready".into()
            }
            _ if task.impact == Impact::Reboot => "change, reboot and uncordon them".into(),
            _ => "change them, and uncordon those that stay in service".into(),
        };
        task.ask_for(&format!("one line at a time, drain these hosts, {work}:"), batches);
    }
}

fn is_command(action: &Action) -> bool {
    matches!(action, Action::Run(_) | Action::Batch(_) | Action::Push { .. })
}

/// The action, unless it runs a command or belongs to one.
fn for_person(action: Action) -> Option<Action> {
    match action {
        Action::Precondition(inner) => for_person(*inner),
        Action::Do(..) | Action::Remind(..) | Action::Stop(..) | Action::Lose { .. } => {
            Some(action)
        }
        Action::Run(_) | Action::Note(_) | Action::Batch(_) | Action::Push { .. } => None,
    }
}

fn add_changes(task: &mut Task, changes: &[(Stage, &Change)]) {
    let [mut kept, mut deleted, mut uninstalled, mut recreated, mut charts, mut applied] =
        std::array::from_fn(|_| BTreeSet::<String>::new());

    for &(stage, change) in changes {
        let path = change.path();
        let release = path.release().filter(|name| *name != "olm").map(str::to_owned);
        let name = release.clone().unwrap_or_else(|| change.deployed_name().to_owned());
        match stage {
            Stage::Release => _ = kept.insert(name),
            Stage::Removal if release.is_some() => _ = uninstalled.insert(name),
            Stage::Removal => _ = deleted.insert(name),
            Stage::Operators if !path.is_under(Area::Install) || release.is_some() => {
                charts.insert(name);
            }
            // It only lists the directories.
            _ if change.file == "kubernetes/kustomization.yaml" => {}
            // The drain of each node comes before its new layout.
            Stage::Objects if path.is_in(Folder::Nodes) && task.purpose == Purpose::Partitions => {}
            Stage::Objects | Stage::Workloads | Stage::Operators | Stage::Platform => {
                let is_immutable =
                    matches!(change.disruption(), Impact::Recreate | Impact::JobRestart);
                if change.is_gone() {
                    deleted.insert(name);
                } else if is_immutable && change.id().is_some() && !is_new(change) {
                    recreated.insert(name);
                }
                applied.insert(unit(change));
            }
            _ => {}
        }
    }

    task.ask_for(
        "leave these as they are, and uninstall nothing. The bundle no longer has them:",
        kept,
    );
    task.ask_for(
        "install or upgrade these charts, with the version and the values in README.md:",
        charts,
    );
    task.ask_for("delete these objects, whose update the API server refuses:", recreated);
    task.ask_for("apply these, as README.md shows:", applied);
    task.ask_for("delete these objects:", deleted);
    task.ask_for("uninstall these charts, unless others use them:", uninstalled);
}

fn is_new(change: &Change) -> bool {
    matches!(change.what, ChangeKind::Added { .. })
}

/// The directory or the script that applies a change.
fn unit(change: &Change) -> String {
    let path = change.path();
    match (path.folder(), path.workload()) {
        (Some(Folder::Nodes), _) if change.object.is_some() => "kubernetes/nodes/apply.sh".into(),
        (Some(Folder::Nodes) | None, _) => change.file.clone(),
        (Some(folder), Some(workload)) => format!("kubernetes/{folder}/{workload}"),
        (Some(folder), None) => format!("kubernetes/{folder}"),
    }
}
