//! Stops the old writer of a volume before a server of another name starts to write to it.

use std::collections::BTreeSet;

use super::effect::{Effect, Rank};
use super::objects::{delete, is_renamed};
use super::operation::KubectlStep;
use super::services::is_server;
use super::stages::Stage;
use super::{Action, Rollout};
use crate::compare::{Change, ChangeKind};

impl<'a> Rollout<'a> {
    /// The servers whose old pods would write to a single-node volume beside a new pod.
    pub(super) fn old_writers(&self) -> Vec<&'a Change> {
        let mut servers = self.changes(&[Stage::Workloads, Stage::Removal]);
        servers.retain(|change| is_server(change));
        let [old, new] = &self.comparison.servers;
        let successor = |change: &Change| new.get(&change.id()?.to_string());

        let mut guarded = BTreeSet::new();
        for server in servers.iter().filter_map(|change| successor(change)) {
            guarded.extend(&server.writing.data);
        }

        servers.retain(|change| {
            let deployed = change.deployed_id().and_then(|id| old.get(&id.to_string()));
            let Some(deployed) = deployed.map(|server| &server.writing) else { return false };

            if change.what == ChangeKind::Removed || is_renamed(change) {
                return deployed.data.iter().any(|data| guarded.contains(data));
            }
            successor(change).is_some_and(|server| server.writing.overlooks(deployed))
        });
        servers
    }

    /// No fence covers another namespace, a StatefulSet or the pods of an earlier release.
    pub(super) fn stop_old_writers(&self) -> Vec<Action> {
        let mut actions = Vec::new();
        for change in self.old_writers() {
            let Some(id) = change.deployed_id() else { continue };
            let Some(server) = self.comparison.servers[0].get(&id.to_string()) else { continue };

            actions.extend(delete(change));
            actions.push(Action::kubectl(KubectlStep::AwaitPodsGone {
                namespace: id.namespace.clone().unwrap_or_default(),
                selector: server.writing.selector(),
            }));
        }
        actions
    }

    pub(super) fn outage_of_old_writers(&self) -> Option<Effect> {
        let stopped = self.old_writers().into_iter().filter_map(Change::deployed_id);
        let names = Vec::from_iter(stopped.map(ToString::to_string));

        let text =
            "These servers stop before their successors start, because a volume has one writer";
        (!names.is_empty()).then(|| Effect::new(Rank::Outage, text, names))
    }
}
