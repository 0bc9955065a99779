//! Checks the plan against the cluster, moves the owner's marks, and releases what becomes
//! `existing`.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::is_renamed;
use super::stages::Stage;
use super::{Action, Rollout, Task, select};
use crate::compare::differences::subject::Setting;
use crate::compare::reading::releases::releases;
use crate::compare::{Change, ChangeKind, Comparison, Impact, Side};
use crate::k8s::manifests::identity::ObjectId;
use crate::plan::addons::operators;
use crate::support::base::bundle_path::Area;
use crate::support::base::compact::Order as _;
use crate::support::base::escape::shell_word;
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

    fn key(&self, name: &str) -> Option<String> {
        Some(format!("release/{}/{name}", self.all.get(name)?))
    }

    /// The keys of the removed releases that some changes belong to.
    pub(super) fn removed_by(&self, changes: &[&Change]) -> Vec<String> {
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
        names.into_iter().filter_map(|name| self.key(name)).collect()
    }
}

/// The name by which the scripts know an object, such as `deployment/shop/api`.
pub(super) fn key(id: &ObjectId) -> String {
    match &id.namespace {
        Some(namespace) => format!("{}/{namespace}/{}", id.resource(), id.name),
        None => format!("{}/{}", id.resource(), id.name),
    }
}

impl Action {
    /// Calls a command of `install/owned.sh`, which first checks the owner.
    pub(super) fn owned<T: AsRef<str>>(command: &str, words: impl IntoIterator<Item = T>) -> Self {
        let mut line = format!("sh install/owned.sh {command}");
        for word in words {
            line += &format!(" {}", shell_word(word.as_ref()));
        }
        Self::Run(line)
    }

    /// The key of the object that the action deletes.
    pub(super) fn deleted(&self) -> Option<&str> {
        match self {
            Self::Precondition(action) => action.deleted(),
            Self::Run(line) => line.strip_prefix("sh install/owned.sh delete ")?.split(' ').next(),
            _ => None,
        }
    }
}

const PLAN_COMMAND: &str = "sh install/plan.sh";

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

        let mut command = self.plan_command() + " --mark";
        if let Some(change) = marks.first() {
            let [old_name, _] = super::platforms::values(change);
            if !old_name.is_empty() {
                command += &format!(" --renamed-from {}", shell_word(old_name));
            }
            let mut keys = self.deployed_without_mark(&changes);
            keys.extend(
                self.former_root().map(|root| format!("application.argoproj.io/argocd/{root}")),
            );
            for key in keys {
                command += &format!(" --earlier {}", shell_word(&key));
            }
        }
        task.run(command);
        task
    }

    /// Skips the checks that would fail only until a step of this rollout has run.
    pub(super) fn plan_command(&self) -> String {
        let mut command = PLAN_COMMAND.to_owned();
        let frees_names = [Folder::Network, Folder::Workloads]
            .into_iter()
            .any(|folder| !self.displaced(folder).is_empty());

        if frees_names || !self.changes(&[Stage::Upgrade]).is_empty() {
            command += " --skip dry-run";
        }
        if self.after.hosts.len() > self.before.hosts.len() || !self.joining.is_empty() {
            command += " --skip nodes";
        }

        for change in self.changes(&[Stage::Objects, Stage::Workloads]) {
            if matches!(change.disruption(), Impact::Recreate | Impact::JobRestart)
                && !is_renamed(change)
                && let Some(id) = change.id()
            {
                command += &format!(" --recreate {}", shell_word(&key(id)));
            }
        }
        for release in
            self.comparison.work.old_releases.removed_by(&self.changes(&[Stage::Removal]))
        {
            command += &format!(" --remove {}", shell_word(&release));
        }
        command
    }

    /// What the plan cannot find or recognize in the new bundle.
    fn deployed_without_mark(&self, changes: &[&Change]) -> BTreeSet<String> {
        let old_releases = &self.comparison.work.old_releases;
        let mut keys = BTreeSet::new();

        for change in
            changes.iter().filter(|change| !matches!(change.what, ChangeKind::Added { .. }))
        {
            let leaves = change.what == ChangeKind::Removed || is_renamed(change);
            let is_of_api_server = change.file == "control-plane/flowcontrol.yaml";
            if leaves || is_of_api_server || change.path().is_in(Folder::Workloads) {
                keys.extend(change.deployed_id().map(key));
            }

            match change.setting() {
                Some(Setting::Release(name)) => keys.extend(old_releases.key(name)),
                _ => keys.extend(change.path().release().and_then(|name| old_releases.key(name))),
            }
        }
        keys
    }

    fn release_command(&self) -> Option<Action> {
        let changes = select(&self.comparison.changes, |change| change.is_released);

        let mut keys =
            Vec::from_iter(changes.iter().filter_map(|change| change.deployed_id()).map(key));
        keys.extend(self.comparison.work.old_releases.removed_by(&changes));
        (!keys.is_empty()).then(|| Action::owned("release", keys))
    }

    pub(super) fn release(&self) -> Task {
        let changes = self.changes(&[Stage::Release]);
        let when = if self.has_gitops() { ", before you merge" } else { "" };

        let mut task = Task::new(format!("Release what stays in the cluster{when}"), &changes);
        task.impact = Impact::None;
        task.back = "revert the design, and run install/install.sh with `--adopt` for each object";
        task.actions.extend(self.release_command());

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
        let mut words = vec![format!("namespace/{name}")];

        if self.closed_namespaces().contains(name) {
            let revoked = self.revoked_bindings();
            for change in select(&self.comparison.changes, Change::is_gone) {
                let is_gone = revoked.iter().any(|binding| std::ptr::eq(*binding, change));
                if change.deployed_namespace() == Some(name) && !is_gone && !change.is_released {
                    words.extend(change.deployed_id().map(key));
                }
            }
        }
        Action::owned("delete", words)
    }

    /// Argo CD's root Application has the design's name, and only `connect.sh` applies it.
    pub(super) fn rename_root(&self) -> Task {
        let mut task = Task::new("Rename the root Application before you merge", &[]);
        task.back = "roll out the old name";
        if let Some(root) = self.former_root() {
            task.run(format!("sh install/argocd/connect.sh --replace {}", shell_word(&root)));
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
        let Action::Run(command) = action else { continue };

        if let Some(arguments) = command.strip_prefix("sh install/owned.sh apply ") {
            applied.extend(shlex::split(arguments).unwrap_or_default().into_iter().take(1));
        } else if command.starts_with("sh install/install.sh ") {
            applied.insert("infrastructure".to_owned());
        } else if command.starts_with(PLAN_COMMAND) {
            if applied.is_empty() {
                *command += " --applies nothing";
            }
            for path in &applied {
                *command += &format!(" --applies {}", shell_word(path));
            }
        }
    }
}
