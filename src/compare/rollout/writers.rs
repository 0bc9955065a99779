//! Stops the old writer of a volume before a server of another name starts to write to it.

use std::collections::BTreeSet;

use super::effect::{Effect, Rank};
use super::objects::{delete, is_renamed};
use super::services::is_server;
use super::stages::Stage;
use super::{Action, Rollout};
use crate::compare::{Change, ChangeKind};
use crate::support::base::escape::shell_word;

/// A PVC, by its namespace and its name.
type Claim<'a> = [&'a str; 2];

impl<'a> Rollout<'a> {
    /// The removed or renamed servers that mount a PVC which a new or changed server guards.
    pub(super) fn old_writers(&self) -> Vec<&'a Change> {
        let mut servers = self.changes(&[Stage::Workloads, Stage::Removal]);
        servers.retain(|change| is_server(change));
        let [old, new] = &self.comparison.servers;

        let mut guarded = BTreeSet::<Claim>::new();
        for id in servers.iter().filter_map(|change| change.id()) {
            let Some(server) = new.get(&id.to_string()).filter(|it| it.is_fenced) else { continue };
            let namespace = id.namespace.as_deref().unwrap_or_default();
            guarded.extend(server.claims.iter().map(|claim| [namespace, claim.as_str()]));
        }

        servers.retain(|change| {
            let is_leaving = change.what == ChangeKind::Removed || is_renamed(change);
            let Some(id) = change.deployed_id() else { return false };
            let namespace = id.namespace.as_deref().unwrap_or_default();
            let mut claims = old.get(&id.to_string()).into_iter().flat_map(|it| &it.claims);
            is_leaving && claims.any(|claim| guarded.contains(&[namespace, claim.as_str()]))
        });
        servers
    }

    /// The pods of an earlier release lack the label that the new pod waits for.
    pub(super) fn stop_old_writers(&self) -> Vec<Action> {
        let mut actions = Vec::new();
        for change in self.old_writers() {
            let Some(id) = change.deployed_id() else { continue };
            let Some(server) = self.comparison.servers[0].get(&id.to_string()) else { continue };

            actions.extend(delete(change));
            actions.push(Action::Run(format!(
                "kubectl wait pod -n {} --selector {} --for=delete --timeout=30m",
                shell_word(id.namespace.as_deref().unwrap_or_default()),
                shell_word(&server.selector)
            )));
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
