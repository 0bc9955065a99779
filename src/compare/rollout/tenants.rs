//! Changes the admission policy, and removes queues in an order that never lifts a limit first.

use std::collections::BTreeMap;

use std::collections::BTreeSet;

use super::effect::{Effect, Rank};
use super::objects::delete;
use super::operation::Operation;
use super::stages::Stage;
use super::{Action, Rollout, Task, select};
use crate::compare::differences::fields::Step;
use crate::compare::{Change, ChangeKind};
use crate::generate::lower::kubernetes::admission::POLICY_FILE;
use crate::generate::lower::kubernetes::admission::allowances_in;
use crate::k8s::manifests::kinds;
use crate::support::base::compact::{IntoSet as _, set_of};
use crate::support::base::folder::Folder;

impl<'a> Rollout<'a> {
    /// The RoleBindings of removed queues.
    pub(super) fn revoked_bindings(&self) -> Vec<&'a Change> {
        select(self.changes(&[Stage::Removal]), |change| {
            change.path().is_in(Folder::Policy) && change.is(kinds::ROLE_BINDING)
        })
    }

    pub(super) fn revoke_access(&self) -> Task {
        let bindings = self.revoked_bindings();
        let mut task = Task::new("Revoke access", &bindings);
        task.actions.extend(bindings.into_iter().filter_map(delete));

        // The controller prunes the quotas and NetworkPolicies with the first push.
        if self.has_gitops() {
            let removed = self.changes(&[Stage::Removal]);
            let closed = self.closed_namespaces();
            for change in removed {
                if change.namespace().is_some_and(|name| closed.contains(name)) {
                    task.actions.extend(self.last_checkpoint(change));
                }
            }
            task.actions.extend(self.stop_jobs());
        }
        task
    }

    /// The namespaces that are removed together with their queues.
    pub(super) fn closed_namespaces(&self) -> BTreeSet<&'a str> {
        let revoked = set_of(self.revoked_bindings().into_iter().filter_map(Change::namespace));
        let removed = self
            .changes(&[Stage::Removal])
            .into_iter()
            .filter_map(|change| change.name_if(kinds::NAMESPACE));
        removed.filter(|name| revoked.contains(name)).into_set()
    }

    /// Stops the jobs of removed queues, including those that their users have submitted.
    pub(super) fn stop_jobs(&self) -> Vec<Action> {
        let closed = self.closed_namespaces();
        let scheduler = self.scheduler_of_removed_queues();
        let stop = |namespace: &str, queue: &str, has_default| {
            let (namespace, queue) = (namespace.into(), queue.into());
            Action::Run(Operation::StopJobs { namespace, queue, has_default, scheduler })
        };

        let mut actions = Vec::new();
        for queue in &self.before.queues {
            for namespace in queue.namespaces().filter(|name| closed.contains(name)) {
                actions.push(stop(namespace, &queue.name, true));
            }
        }

        // Kueue keeps a queue until its jobs are gone.
        let removed = self.changes(&[Stage::Removal]);
        let defaults =
            select(removed.clone(), |change| change.name_if(kinds::LOCAL_QUEUE) == Some("default"));
        for change in removed {
            if let Some((namespace, queue)) =
                change.namespace().zip(change.name_if(kinds::LOCAL_QUEUE))
                && !closed.contains(namespace)
                && self.before.queues.iter().any(|old| old.name == queue)
                && self.after.queues.iter().all(|new| new.name != queue)
            {
                let has_default = defaults.iter().any(|other| other.namespace() == Some(namespace));
                actions.push(stop(namespace, queue, has_default));
            }
        }
        actions
    }

    /// A queue that stays in the design can still lose its objects, for example to a new scheduler.
    pub(super) fn empty_old_queues(&self, task: &mut Task) {
        let replaced = select(self.changes(&[Stage::Removal]), |change| {
            let is_declared = change
                .id()
                .is_some_and(|id| self.after.queues.iter().any(|queue| queue.name == id.name));
            is_declared && matches!(change.subject.kind(), "ClusterQueue" | "Queue")
        });
        task.ask_for(
            "wait for the users' jobs in these queues, or delete them and submit them again:",
            replaced.into_iter().map(super::subject),
        );
    }

    /// Each scheduler has its own key for the queue of a job.
    fn scheduler_of_removed_queues(&self) -> Option<&'static str> {
        self.changes(&[Stage::Removal]).into_iter().find_map(|change| match change.group() {
            "kueue.x-k8s.io" => Some("kueue"),
            "scheduling.run.ai" => Some("kai"),
            "scheduling.volcano.sh" => Some("volcano"),
            _ => None,
        })
    }

    /// Precedes the change of the queues.
    pub(super) fn tell_users(&self) -> Task {
        let guides = &self.comparison.work.addon_steps.guides_with_pools;
        let mut task = Task::new("Tell the users", &[]);
        task.remind(
            "ask the users of these queues to give their jobs a `nodeSelector`, as the new guides \
             describe:",
            guides.clone(),
        );

        let text = "The queue gets several pools, so a user's job may stay pending unless it has a \
                    `nodeSelector`";
        for queue in guides.iter().filter_map(|path| path.split('/').nth(1)) {
            task.effects.push(Effect::new(Rank::Risk, text, vec![format!("queue {queue}")]));
        }
        task
    }

    /// Hands out the new job files, and the changed ones that did not go with an admission policy.
    pub(super) fn user_files(&self) -> Task {
        let mut task = Task::new("Files for users", &[]);
        if self.has_new_issuer() {
            task.ask("run `sh users/login.sh QUEUE` for each queue, and hand out the new logins");
        }

        let steps = &self.comparison.work.addon_steps;
        let mut files = steps.new_user_files.clone();
        if !self.admission().has_work() {
            files.extend(steps.user_files.clone());
        }
        task.ask_for("give these files to their users, because they are new or changed:", files);
        task.remind("provide these:", steps.new_logins.clone());
        task
    }

    /// Lists the workloads that a new or changed policy would refuse, and then enforces it.
    pub(super) fn admission(&self) -> Task {
        let changes = select(self.changes(&[Stage::Objects]), |change| {
            change.file == POLICY_FILE && change.what != ChangeKind::Removed
        });
        let mut task = Task::new("Admission policy", &changes);
        if changes.is_empty() {
            return task;
        }

        if changes.iter().any(|change| has_other_rules(change)) {
            let text = "Other admission rules apply to what users submit; running pods stay";
            task.effects.push(Effect::new(Rank::Risk, text, Vec::new()));
        }

        task.actions.push(Action::Run(Operation::ListRefused));
        task.ask(match self.after.is_layer {
            true => {
                "check that the users' own workloads meet the new policy: running pods stay, \
                but a refused workload cannot create new ones"
            }
            false => {
                "check the list above: running pods stay, but a listed workload cannot \
                create new ones"
            }
        });
        if !self.has_gitops() {
            task.actions.push(Action::apply(POLICY_FILE));
        }

        task.ask_for(
            "give these files to their users, because they match the new policy:",
            self.comparison.work.addon_steps.user_files.clone(),
        );
        task
    }
}

/// Whether a change of the policy affects a namespace that stays. A policy that only learns the
/// name of another namespace refuses nothing that it admitted.
fn has_other_rules(change: &Change) -> bool {
    let ChangeKind::Fields { fields, .. } = &change.what else { return true };

    let mut lists = [BTreeMap::new(), BTreeMap::new()];
    for field in fields {
        let sides = [&field.old, &field.new].map(|value| value.as_ref().map(expression));
        let is_order = matches!(field.path.0.last(), Some(Step::Order(_)));
        if is_order || sides.iter().flatten().all(|text| text.starts_with("[variables.group")) {
            continue;
        }

        for (lists, text) in lists.iter_mut().zip(sides) {
            let Some(text) = text else { continue };
            let Some((namespaces, allowed)) = allowances_in(text) else { return true };
            lists.extend(namespaces.into_iter().map(|namespace| (namespace, allowed)));
        }
    }

    let [old, new] = lists;
    old.iter().any(|(namespace, allowed)| new.get(namespace).is_some_and(|now| now != allowed))
}

fn expression(variable: &serde_json::Value) -> &str {
    variable.get("expression").unwrap_or(variable).as_str().unwrap_or_default()
}
