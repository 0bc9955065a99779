//! Deletes the removed objects, and uninstalls the removed add-ons.

use super::effect::{Effect, Rank};
use super::objects::{delete, is_renamed, save_data};
use super::stages::Stage;
use super::{Action, Event, Rollout, Task, select};
use crate::compare::Change;
use crate::generate::lower::kubernetes::admission::POLICY_FILE;
use crate::k8s::manifests::kinds;
use crate::support::base::bundle_path::Area;
use crate::support::base::compact::Order as _;
use crate::support::base::folder::Folder;

const KEPT_RELEASES: &str = "the GitOps controller does not uninstall an add-on that owns CRDs or \
    data; uninstall it yourself if nothing needs it any more:";

impl Rollout<'_> {
    /// Deletes removed objects and the old versions of renamed objects. Also uninstalls add-ons.
    pub(super) fn removal(&self) -> Task {
        let mut changes = self.changes(&[Stage::Removal]);
        changes.extend(select(self.changes(&[Stage::Objects, Stage::Workloads]), is_renamed));
        let deleted = [
            self.released_rails(),
            self.displaced(Folder::Workloads),
            self.replaced_autoscalers(),
            self.revoked_bindings(),
            self.address_holders(),
        ]
        .concat();
        changes.retain(|change| !deleted.iter().any(|other| std::ptr::eq(*other, *change)));
        changes.retain(|change| !change.is_released);
        // Pods go before their volumes, and namespaces go last.
        changes.order_by_key(|change| {
            (std::cmp::Reverse(change.path().folder()), change.file == POLICY_FILE)
        });
        let (objects, releases): (Vec<&Change>, Vec<&Change>) =
            changes.iter().partition(|change| {
                change.path().folder().is_some() || change.path().is_under(Area::ControlPlane)
            });

        // A queue's namespace is deleted as one object, so its limits outlive its pods.
        let closed = self.closed_namespaces();
        let (inside, mut objects): (Vec<&Change>, Vec<&Change>) =
            objects.into_iter().partition(|change| {
                change.deployed_namespace().is_some_and(|name| closed.contains(name))
            });
        objects.order_by_key(|change| {
            let namespace = change.deployed_id().and_then(|id| id.name_if(kinds::NAMESPACE));
            !namespace.is_some_and(|name| closed.contains(name))
        });

        let mut task = Task::new("Removed objects", &changes);
        task.changes = changes.iter().map(|change| change.deployed_name().to_owned()).collect();
        task.events.push(Event::Remove);
        for file in &self.comparison.work.addon_steps.withdrawn_files {
            let text = "Jobs from users' copies of these files fail if they need a deleted object";
            task.effects.push(Effect::new(Rank::Risk, text, vec![file.clone()]));
        }
        task.actions.extend(inside.into_iter().filter_map(|change| self.last_checkpoint(change)));
        task.actions.extend(self.stop_jobs());
        self.empty_old_queues(&mut task);
        task.actions.extend(save_data(&changes));
        if self.has_gitops() && !objects.is_empty() {
            task.actions = task.actions.into_iter().map(Action::precondition).collect();
            task.actions.push(self.push());
        }

        // The namespace of an add-on has the record that Helm needs to uninstall it.
        let of_addons = Vec::from_iter(objects.extract_if(.., |change| {
            let namespace = change.name_if(kinds::NAMESPACE);
            !releases.is_empty() && namespace.is_some_and(|name| !self.before.is_used(name))
        }));

        for change in objects {
            task.actions.extend(self.last_checkpoint(change));
            task.actions.extend(self.delete_with_contents(change));
        }
        if !releases.is_empty() {
            task.actions.extend(self.uninstall(&releases));
            task.ask_for(KEPT_RELEASES, kept_releases(&releases));
        }

        // k3s applies an unchanged manifest only when it starts. Source: k3s-io/k3s,
        // pkg/deploy/controller.go.
        if self.after.cluster.local_class().is_some_and(|class| {
            changes.iter().any(|change| change.name_if(kinds::STORAGE_CLASS) == Some(class))
        }) {
            task.ask(
                "run `sudo systemctl restart k3s` on one control plane host, so that k3s creates \
                 its own StorageClass again",
            );
        }

        // Under GitOps, an add-on that is still installed stops the deletion of its namespace.
        task.actions
            .extend(of_addons.into_iter().filter_map(|change| self.delete_with_contents(change)));
        task
    }

    fn delete_with_contents(&self, change: &Change) -> Option<Action> {
        match change.deployed_id()?.name_if(kinds::NAMESPACE) {
            Some(name) => Some(self.delete_namespace(name)),
            None => delete(change),
        }
    }

    fn uninstall(&self, changes: &[&Change]) -> Vec<Action> {
        if self.has_gitops() {
            return vec![self.push()];
        }

        // The operands of a catalog's operator go before its subscription.
        let of_catalog = changes.iter().filter(|change| change.path().release() == Some("olm"));
        let mut objects = Vec::from_iter(of_catalog.copied());
        objects.order_by_key(|change| change.file.contains("/subscriptions/"));

        let mut actions = Vec::from_iter(objects.into_iter().filter_map(delete));
        for release in self.comparison.work.old_releases.removed_by(changes) {
            if release.name == "longhorn" {
                actions.push(Action::instruction(super::longhorn::ALLOW_UNINSTALL));
            }
            actions.push(Action::delete(release));
        }
        actions
    }
}

fn kept_releases(removed: &[&Change]) -> Vec<String> {
    let mut names = Vec::new();
    for change in removed {
        let Some(id) = change.id() else { continue };
        let is_listed =
            change.file.ends_with("/releases.yaml") || change.file.ends_with("/applications.yaml");
        if is_listed && crate::generate::lower::install::is_kept(&id.name) {
            names.push(id.to_string());
        }
    }
    names
}
