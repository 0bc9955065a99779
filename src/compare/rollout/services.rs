//! Starts new servers before traffic moves to them, and announces the outages that remain.

use super::commands::kubectl;
use super::effect::{Effect, Rank};
use super::operation::{KubectlStep, ReadyScope, Target};
use std::collections::BTreeSet;

use super::objects::is_renamed;
use super::stages::Stage;
use super::{Action, Rollout, Task};
use crate::compare::{Change, ChangeKind, Comparison, Impact};
use crate::k8s::manifests::availability::Update;
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::kinds;
use crate::support::base::folder::Folder;

const GATEWAYS: &str = "kubernetes/gateways";

fn is_controller(change: &Change) -> bool {
    [kinds::DEPLOYMENT, kinds::STATEFUL_SET, kinds::LEADER_WORKER_SET]
        .into_iter()
        .any(|kind| change.is(kind))
}

pub(super) fn is_server(change: &Change) -> bool {
    is_controller(change) && change.path().is_in(Folder::Workloads)
}

fn is_new(change: &Change) -> bool {
    matches!(change.what, ChangeKind::Added { .. }) || is_renamed(change)
}

fn server_target(id: &ObjectId) -> Option<Target> {
    Some(Target::namespaced(&id.kind.to_lowercase(), id.namespace.as_ref()?, &id.name))
}

/// The commands that wait for the pods of the changed servers.
pub(super) fn await_pods(changes: &[&Change]) -> Vec<Action> {
    let mut actions = Vec::new();
    for change in changes.iter().filter(|change| is_server(change)) {
        let Some(server) = change.id().and_then(server_target) else { continue };
        actions.push(Action::kubectl(match change.is(kinds::LEADER_WORKER_SET) {
            true => KubectlStep::AwaitAvailable(server),
            false => KubectlStep::AwaitRollout(server),
        }));
    }
    actions
}

/// The changed servers that stop all old pods before a new pod is ready.
pub(super) fn interrupted_servers(comparison: &Comparison) -> Vec<&ObjectId> {
    let is_of_chart = |change: &Change| is_controller(change) && change.path().is_rendered();

    let mut servers = Vec::new();
    for change in &comparison.changes {
        let is_kept = !is_new(change) && change.what != ChangeKind::Removed;
        let Some(id) = change.id() else { continue };
        if !is_kept || (!is_server(change) && !is_of_chart(change)) {
            continue;
        }

        let is_interrupted = match change.disruption() {
            Impact::None => false,
            Impact::Recreate => true,
            _ if has_only_metadata(change) => false,
            _ => {
                let server = comparison.servers[1].get(&id.to_string());
                server.is_some_and(|server| server.update == Update::StopsAll)
            }
        };
        servers.extend(is_interrupted.then_some(id));
    }
    servers
}

fn has_only_metadata(change: &Change) -> bool {
    let ChangeKind::Fields { fields, .. } = &change.what else { return false };
    fields.iter().all(|field| field.path.pointer().starts_with("/metadata/"))
}

impl<'a> Rollout<'a> {
    /// The servers that the new bundle removes or renames, if it also starts new servers.
    fn replaced_servers(&self) -> Vec<&'a ObjectId> {
        let mut servers = self.changes(&[Stage::Workloads, Stage::Removal]);
        servers.retain(|change| is_server(change));
        if !servers.iter().any(|change| is_new(change)) {
            return Vec::new();
        }

        servers.retain(|change| change.what == ChangeKind::Removed || is_renamed(change));
        servers.into_iter().filter_map(Change::deployed_id).collect()
    }

    /// The changes of gateways that wait for the new pods, because they can detach old routes. The
    /// installer and GitOps controllers apply all directories together, so they cannot wait.
    pub(super) fn late_gateway_changes(&self) -> Vec<&'a Change> {
        let applies_directories =
            self.comparison.controller == "none" && self.changes(&[Stage::Operators]).is_empty();
        if !applies_directories
            || self.replaced_servers().is_empty()
            || !self.address_holders().is_empty()
        {
            return Vec::new();
        }

        let mut changes = self.changes(&[Stage::Objects]);
        changes.retain(|change| change.path().is_in(Folder::Gateways));
        changes
    }

    /// Warns that a changed Gateway or NetworkPolicy can make the replaced servers unreachable.
    pub(super) fn lost_access(&self) -> Option<Effect> {
        let changes = self.changes(&[Stage::Objects]);
        let has_changed = |kind| changes.iter().any(|change| change.is(kind) && !is_new(change));

        let mut clients = Vec::new();
        if has_changed(kinds::GATEWAY) && self.late_gateway_changes().is_empty() {
            clients.push("the gateway");
        }
        if has_changed(kinds::NETWORK_POLICY) {
            clients.push("other pods");
        }
        let servers = Vec::from_iter(self.replaced_servers().iter().map(ToString::to_string));
        if clients.is_empty() || servers.is_empty() {
            return None;
        }

        let text = format!(
            "{} may lose access before the new pods are ready, unless you remove the old workload \
             in a later change",
            clients.join(" and ")
        );
        Some(Effect::new(Rank::Risk, &text, servers))
    }

    /// What to do if a new server needs the volume of one that it replaces, and that still runs.
    pub(super) fn announce_handover(&self, stopped: &BTreeSet<String>) -> Option<Action> {
        let mut servers = self.replaced_servers();
        let writers =
            Vec::from_iter(self.old_writers().into_iter().filter_map(Change::deployed_id));
        servers.retain(|id| !stopped.contains(&id.to_string()) && !writers.contains(id));

        let mut commands = Vec::new();
        for server in servers.into_iter().filter_map(server_target) {
            commands.push(format!("kubectl scale {} --replicas=0", kubectl::object(&server)));
        }
        (!commands.is_empty()).then(|| {
            Action::Note(format!(
                "The old pods keep running. If the new pods wait for their volumes, an outage is \
                unavoidable. In that case, run: {}",
                commands.join("; ")
            ))
        })
    }

    pub(super) fn switch_traffic(&self) -> Task {
        let changes = self.late_gateway_changes();
        let mut task = Task::new("Switch the gateways to the new pods", &changes);
        if !changes.is_empty() {
            super::by_hand::before(&mut task, &changes);
            task.actions.push(self.apply(GATEWAYS));
            task.actions.extend(self.certificate_renewals());
            task.checks.push(self.ready(ReadyScope::Everything));
        }
        task
    }
}
