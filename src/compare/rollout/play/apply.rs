//! Plays the step that applies the new workloads: removals, additional pods and updates.

use std::collections::BTreeSet;

use serde_json::json;

use super::cluster::Running;
use super::drains::Drain;
use super::{Cause, Player, Remedy};
use crate::compare::reading::plan::Workload;
use crate::compare::rollout::room::target;
use crate::compare::rollout::stages::Stage;
use crate::compare::rollout::{Action, Rollout};
use crate::compare::{Change, ChangeKind, Impact};
use crate::k8s::manifests::availability::Update;
use crate::plan::nodes::placement::room::{self, Room};
use crate::support::base::compact::{map_of, set_of};

impl<'a> Player<'_, 'a> {
    pub(super) fn apply(&mut self) {
        let Rollout { after, comparison, .. } = *self.rollout;
        self.cluster.adopt_hosts(after, &self.leaving);
        self.relaxed.clear();

        let new = self.cluster.pods_of(after, &comparison.servers[1], |_| Vec::new());
        let kept = set_of(after.workloads.iter().map(Workload::title));
        let mut removed = std::mem::replace(&mut self.cluster.running, new);
        self.grow(&removed);
        let old = removed.clone();

        // A GitOps controller deletes the removed workloads at the same push.
        removed.retain(|running| {
            !kept.contains(&running.workload.title()) && !self.rollout.has_gitops()
        });
        self.clear_removed(removed);
        self.update(&old);
    }

    /// Finds the additional or larger pods for which the gaps between other pods can be too small.
    fn grow(&mut self, old: &[Running<'a>]) {
        let old = map_of(old.iter().map(|running| (running.workload.title(), &running.pods[0])));
        let is_growing = |new: &Running| match old.get(&new.workload.title()) {
            Some(old) => old.count < new.count() || old.needs != new.pods[0].needs,
            None => true,
        };
        let growing = self.cluster.running.iter().filter(|running| is_growing(running));
        self.find_places(&set_of(growing.map(|running| running.workload.title())));
    }

    /// The pods of the hosts that have left need such gaps too, once all servers have their sizes.
    pub(super) fn resettle(&mut self) {
        let Rollout { after, comparison, .. } = *self.rollout;
        let displaced = std::mem::take(&mut self.displaced);
        if displaced.is_empty() {
            return;
        }

        self.cluster.adopt_hosts(after, &self.leaving);
        self.cluster.running = self.cluster.pods_of(after, &comparison.servers[1], |_| Vec::new());
        self.find_places(&displaced);
    }

    fn find_places(&mut self, servers: &BTreeSet<String>) {
        if servers.is_empty() {
            return;
        }
        self.displaced.retain(|title| !servers.contains(title));

        let hosts = Drain::new(&self.cluster, &[]);
        let mut found = Vec::new();
        for (index, running) in self.cluster.running.iter().enumerate() {
            let Some(server) = running.server else { continue };
            if !servers.contains(&running.workload.title())
                || hosts.room(index, &running.pods[0], server) == running.count()
            {
                continue;
            }

            let text = format!(
                "New pods of `{}` may find no room, depending on where the other pods run. The \
                rollout lists commands for that case.",
                running.workload.name
            );
            found.push((text, self.restart_of_neighbors(running)));
        }

        for (text, actions) in found {
            self.obstruct(text, Remedy::IfPending(actions));
        }
    }

    /// Stops the other servers on the hosts of a server, until its pods have their places.
    fn restart_of_neighbors(&self, running: &Running) -> Vec<Action> {
        let name = &running.workload.name;
        let hosts = &running.pods[0].hosts;
        let [mut stop, mut start] = [Vec::new(), Vec::new()];

        // Large and few pods start first, because the others can leave no gap for them.
        let mut others = Vec::from_iter(&self.cluster.running);
        others.retain(|other| other.server.is_some());
        others.sort_by_key(|other| {
            let pods = &other.pods[0];
            (pods.hosts.first().map(|host| pods.slots(&self.cluster.empty[*host])), pods.count)
        });

        for other in others {
            let Some(replicas) = other.server.and_then(|server| server.replicas) else { continue };
            let is_near = other.pods[0].hosts.iter().any(|host| hosts.binary_search(host).is_ok());
            if is_near && !std::ptr::eq(other.workload, running.workload) {
                stop.push(Action::scale(other.workload, 0));
                start.push(Action::scale(other.workload, replicas));
            }
        }

        let intro = format!("If pods of `{name}` stay pending, let them take their places first:");
        let wait = Action::Note(format!("  Wait until each pod of `{name}` has a node."));
        let as_advice = |action: Action| Action::Note(format!("  {}", action.lines().concat()));

        let mut actions = vec![Action::Note(intro)];
        actions.extend(stop.into_iter().map(as_advice));
        actions.push(wait);
        actions.extend(start.into_iter().map(as_advice));
        actions
    }

    /// The removed workloads keep running until the last step, unless the new pods need their room.
    fn clear_removed(&mut self, removed: Vec<Running<'a>>) {
        if removed.is_empty() {
            return;
        }

        let free = self.cluster.without(&[]);
        let most_waiting = |trials: Vec<Room>| trials.iter().map(|trial| trial.waiting).max();
        let alone = most_waiting(self.cluster.trials(&free, None));
        for running in removed {
            self.cluster.running.push(running.clone());
            if most_waiting(self.cluster.trials(&free, None)) <= alone {
                continue;
            }
            self.cluster.running.pop();

            let workload = running.workload;
            let text = format!(
                "The new pods may find no room beside the removed `{}`. The rollout stops it \
                before they start.",
                workload.name
            );
            let actions = match running.server {
                Some(_) => vec![Action::scale(workload, 0)],
                None => self.rollout.early_deletion(workload),
            };
            self.obstruct(text, Remedy::BeforeApply(actions));
            self.outcome.stops.push(self.stop_of(&running, Cause::Removal));
        }
    }

    /// The placements when the updates begin, while the servers' pods still have their old sizes.
    fn trials_at_start(&mut self, old: &[Running<'a>]) -> Vec<Room> {
        let old = map_of(old.iter().map(|running| (running.workload.title(), &running.pods[0])));
        let new = self.cluster.running.clone();
        for running in self.cluster.running.iter_mut().filter(|running| running.server.is_some()) {
            let pods = &mut running.pods[0];
            if let Some(former) = old.get(&running.workload.title())
                && former.hosts == pods.hosts
            {
                pods.needs.clone_from(&former.needs);
                pods.count = pods.count.min(former.count);
            }
        }

        let trials = self.cluster.trials(&self.cluster.without(&[]), None);
        self.cluster.running = new;
        trials
    }

    /// Finds the updates that wait for an extra pod, for which no host has room.
    fn update(&mut self, old: &[Running<'a>]) {
        let replaces_pods = |change: &&Change| {
            change.disruption() == Impact::RollingRestart
                && matches!(change.what, ChangeKind::Fields { renamed_from: None, .. })
        };
        let changes = self.rollout.changes(&[Stage::Workloads]);
        let updated = changes.into_iter().filter(replaces_pods).filter_map(Change::id);
        let updated = set_of(updated.map(ToString::to_string));
        if updated.is_empty() {
            return;
        }

        let mut trials = self.cluster.trials(&self.cluster.without(&[]), None);
        trials.extend(self.trials_at_start(old));
        for running in self.cluster.running.clone() {
            let Some(server) = running.server else { continue };
            let workload = running.workload;
            let waits = server.update == Update::NeedsSurge && workload.object == "Deployment";
            if !waits
                || !updated.contains(&workload.title())
                || room::admits_surge(&trials, &running.pods[0])
            {
                continue;
            }

            let outage =
                if running.count() == 1 { ", so the server is down meanwhile" } else { "" };
            let text = format!(
                "The update of `{}` cannot finish by itself: it starts an extra pod first, for \
                which no host may have room. The rollout lets an old pod stop first{outage}.",
                workload.name
            );
            let [make, undo] = [&json!(1), &server.max_unavailable].map(|pods| {
                let strategy = json!({ "rollingUpdate": { "maxUnavailable": pods } });
                Action::set(&target(workload), &json!({ "strategy": strategy }))
            });
            let actions = vec![make, Action::await_update(workload), undo];
            self.obstruct(text, Remedy::AfterApply(actions));
            if running.count() == 1 {
                self.outcome.stops.push(self.stop_of(&running, Cause::Update));
            }
        }
    }
}
