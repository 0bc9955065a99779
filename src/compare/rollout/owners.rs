//! Checks the plan against the cluster, moves the owner's marks, and releases what becomes
//! `existing`.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::is_renamed;
use super::operation::{Deletion, Operation, OwnerCheck, Target};
use super::stages::Stage;
use super::{Action, Rollout, Task, select};
use crate::compare::differences::subject::Setting;
use crate::compare::reading::releases::releases;
use crate::compare::{Change, ChangeKind, Comparison, Impact, Side};
use crate::plan::addons::operators;
use crate::support::base::bundle_path::Area;
use crate::support::base::compact::Order as _;
use crate::support::base::folder::Folder;

/// The Helm releases of the old bundle that the rollout's commands name.
#[derive(Clone, Debug, Default)]
pub(crate) struct OldReleases {
    /// The namespace of each release.
    all: BTreeMap<String, String>,
    /// The releases that the new bundle lacks.
    removed: BTreeSet<String>,
}

impl OldReleases {
    pub fn between(comparison: &Comparison, sides: [&Side; 2]) -> Self {
        if !comparison.changes.iter().any(|change| change.path().is_under(Area::Install)) {
            return Self::default();
        }

        let [old, new] = sides.map(releases);
        let mut found = Self::default();
        // A chart that Helm only renders has no namespace.
        for (name, release) in old.into_iter().filter(|(_, release)| !release.namespace.is_empty())
        {
            if !new.contains_key(&name) {
                found.removed.insert(name.clone());
            }
            found.all.insert(name, release.namespace);
        }
        found
    }

    fn target(&self, name: &str) -> Option<Target> {
        Some(Target::release(self.all.get(name)?, name))
    }

    /// The removed releases that some changes belong to.
    pub(super) fn removed_by(&self, changes: &[&Change]) -> Vec<Target> {
        let is_changed = |name: &&String| {
            changes.iter().any(|change| {
                change.path().release() == Some(name)
                    || change.path().is_under(Area::Install)
                        && change.id().is_some_and(|id| id.name == **name)
            })
        };

        // Later add-ons depend on earlier ones.
        let mut names = Vec::from_iter(self.removed.iter().filter(is_changed));
        names.order_by_key(|name| std::cmp::Reverse(operators::position(name)));
        names.into_iter().filter_map(|name| self.target(name)).collect()
    }
}

impl Action {
    /// The object that the action deletes.
    pub(super) fn deleted(&self) -> Option<&Target> {
        match self.operation()? {
            Operation::Delete(deletion) => Some(&deletion.target),
            _ => None,
        }
    }
}

const ON_THE_CLUSTER: [Stage; 7] = [
    Stage::Marks,
    Stage::HandOver,
    Stage::Release,
    Stage::Operators,
    Stage::Objects,
    Stage::Workloads,
    Stage::Removal,
];

impl Rollout<'_> {
    /// Runs before the first change of an object.
    pub(super) fn plan(&self) -> Task {
        let marks = self.changes(&[Stage::Marks]);
        let mut task = Task::new("Check the plan against the cluster", &marks);
        task.back =
            "nothing is needed, unless the design has a new name; then roll out the old name";

        // A host that is down must not keep its own repair from starting.
        let changes = self.changes(&ON_THE_CLUSTER);
        if changes.iter().all(|change| change.path().is_in(Folder::Nodes)) {
            return task;
        }

        let mut check = OwnerCheck { marks: true, ..self.owner_check() };
        if let Some(change) = marks.first() {
            let [old_name, _] = super::platforms::values(change);
            check.former_name = (!old_name.is_empty()).then(|| old_name.to_owned());
            check.unmarked = self.deployed_without_mark(&changes);
        }
        task.run(Operation::CheckOwners(check));
        task
    }

    /// Skips the checks that would fail only until a step of this rollout has run.
    pub(super) fn owner_check(&self) -> OwnerCheck {
        let frees_names = [Folder::Network, Folder::Workloads]
            .into_iter()
            .any(|folder| !self.displaced(folder).is_empty());

        let mut recreated = Vec::new();
        for change in self.changes(&[Stage::Objects, Stage::Workloads]) {
            if matches!(change.disruption(), Impact::Recreate | Impact::JobRestart)
                && !is_renamed(change)
            {
                recreated.extend(change.id().map(Target::object));
            }
        }

        let removals = self.changes(&[Stage::Removal]);
        OwnerCheck {
            skips_dry_run: frees_names || !self.changes(&[Stage::Upgrade]).is_empty(),
            skips_nodes: self.after.hosts.len() > self.before.hosts.len()
                || !self.joining.is_empty(),
            recreated,
            removed: self.comparison.work.old_releases.removed_by(&removals),
            ..OwnerCheck::default()
        }
    }

    /// What the plan cannot find or recognize in the new bundle.
    fn deployed_without_mark(&self, changes: &[&Change]) -> Vec<Target> {
        let old_releases = &self.comparison.work.old_releases;
        let root = self.former_root();
        let root = root.map(|name| Target::namespaced("application.argoproj.io", "argocd", &name));
        let mut targets = Vec::from_iter(root);

        for change in
            changes.iter().filter(|change| !matches!(change.what, ChangeKind::Added { .. }))
        {
            let leaves = change.what == ChangeKind::Removed || is_renamed(change);
            let is_of_api_server = change.file == "control-plane/flowcontrol.yaml";
            if leaves || is_of_api_server || change.path().is_in(Folder::Workloads) {
                targets.extend(change.deployed_id().map(Target::object));
            }

            match change.setting() {
                Some(Setting::Release(name)) => targets.extend(old_releases.target(name)),
                _ => targets
                    .extend(change.path().release().and_then(|name| old_releases.target(name))),
            }
        }
        targets.order_by_key(Target::to_string);
        targets.dedup();
        targets
    }

    fn release_command(&self) -> Option<Action> {
        let changes = select(&self.comparison.changes, |change| change.is_released);

        let mut targets = Vec::from_iter(
            changes.iter().filter_map(|change| change.deployed_id()).map(Target::object),
        );
        targets.extend(self.comparison.work.old_releases.removed_by(&changes));
        (!targets.is_empty()).then_some(Action::Run(Operation::Release(targets)))
    }

    pub(super) fn release(&self) -> Task {
        let changes = self.changes(&[Stage::Release]);
        let when = if self.has_gitops() { ", before you merge" } else { "" };

        let mut task = Task::new(format!("Release what stays in the cluster{when}"), &changes);
        task.impact = Impact::None;
        task.back = match self.after.is_layer {
            true => "revert the design, and apply its bundle with `--adopt` for each object",
            false => "revert the design, and run install/install.sh with `--adopt` for each object",
        };
        task.actions.extend(self.release_command());
        task.actions.extend(self.pass_policy_to_chart());

        if changes.iter().any(|change| change.path().release() == Some("kueue")) {
            task.ask(
                "let Kueue's `managedJobsNamespaceSelector` select the namespaces of the queues by \
                 name, because they lose their label `queued`",
            );
        }
        task
    }

    /// Until the merge, the controller restores the marks.
    pub(super) fn release_again(&self) -> Task {
        let mut task = Task::new("Remove the marks that the GitOps controller has restored", &[]);
        if self.has_gitops()
            && let Some(command) = self.release_command()
        {
            task.actions.extend([self.push(), command]);
        }
        task
    }

    /// The deletion of a namespace, which names the deployed objects that only go with it.
    pub(super) fn delete_namespace(&self, name: &str) -> Action {
        let mut deletion = Deletion::new(Target::whole_namespace(name));

        if self.closed_namespaces().contains(name) {
            let revoked = self.revoked_bindings();
            for change in select(&self.comparison.changes, Change::is_gone) {
                let is_gone = revoked.iter().any(|binding| std::ptr::eq(*binding, change));
                if change.deployed_namespace() == Some(name) && !is_gone && !change.is_released {
                    deletion.contents.extend(change.deployed_id().map(Target::object));
                }
            }
        }
        Action::Run(Operation::Delete(deletion))
    }

    /// Argo CD's root Application has the design's name, and only `connect.sh` applies it.
    pub(super) fn rename_root(&self) -> Task {
        let mut task = Task::new("Rename the root Application before you merge", &[]);
        task.back = "roll out the old name";
        if let Some(root) = self.former_root() {
            task.run(Operation::ReplaceArgoRoot(root));
        }
        task
    }

    fn former_root(&self) -> Option<String> {
        let [old, new] = [self.before, self.after].map(|plan| plan.cluster.name.replace('_', "-"));
        let is_new_controller = |change: &Change| change.setting() == Some(&Setting::Gitops);
        let keeps_argo_cd = self.comparison.controller == "argocd"
            && !self.comparison.changes.iter().any(is_new_controller);

        (keeps_argo_cd && old != new).then_some(old)
    }
}

/// Tells each run of the plan what the later steps apply, because only there does a conflict fail.
pub(super) fn declare_applied(tasks: &mut [Task]) {
    let mut applied = BTreeSet::new();
    for mut action in tasks.iter_mut().flat_map(|task| &mut task.actions).rev() {
        while let Action::Precondition(inner) = action {
            action = inner;
        }
        match action {
            Action::Run(Operation::Apply { unit, .. }) => _ = applied.insert(unit.clone()),
            Action::Run(Operation::InstallCharts) => {
                _ = applied.insert("infrastructure".to_owned())
            }
            Action::Run(Operation::CheckOwners(check)) => check.applied.clone_from(&applied),
            _ => {}
        }
    }
}
