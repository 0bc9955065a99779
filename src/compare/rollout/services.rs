//! Starts new servers before traffic moves to them, and announces the outages that remain.

use serde_json::Value;

use super::super::plan::{Plan, Workload};
use super::super::{Change, ChangeKind, Impact, Side};
use super::objects::is_renamed;
use super::stages::Stage;
use super::{Action, Rollout, Task};
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::kinds;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;

const GATEWAYS: &str = "kubernetes/gateways";

fn is_controller(change: &Change) -> bool {
    [kinds::DEPLOYMENT, kinds::STATEFUL_SET, kinds::LEADER_WORKER_SET]
        .into_iter()
        .any(|kind| change.is(kind))
}

fn is_server(change: &Change) -> bool {
    is_controller(change) && change.path().is_in(Folder::Workloads)
}

fn is_new(change: &Change) -> bool {
    matches!(change.what, ChangeKind::Added { .. }) || is_renamed(change)
}

/// The arguments that select a server for kubectl.
fn arguments(id: &ObjectId) -> Option<String> {
    let namespace = shell_word(id.namespace.as_ref()?);
    Some(format!("{}/{} -n {namespace}", id.kind.to_lowercase(), shell_word(&id.name)))
}

/// The commands that wait for the pods of the changed servers.
pub(super) fn await_pods(changes: &[&Change]) -> Vec<Action> {
    let mut actions = Vec::new();
    for change in changes.iter().filter(|change| is_server(change)) {
        let Some(object) = change.id().and_then(arguments) else { continue };
        actions.push(Action::Run(if change.is(kinds::LEADER_WORKER_SET) {
            format!("kubectl wait {object} --for=condition=Available --timeout=30m")
        } else {
            format!("kubectl rollout status {object} --timeout=30m")
        }));
    }
    actions
}

/// The changed servers that stop all old pods before a new pod is ready.
pub(in crate::compare) fn interrupted_servers(changes: &[Change], new: &Side) -> Vec<String> {
    let mut servers = Vec::new();
    let is_of_chart = |change: &Change| is_controller(change) && change.path().is_rendered();
    for change in changes
        .iter()
        .filter(|change| (is_server(change) || is_of_chart(change)) && !is_new(change))
    {
        let is_interrupted = match change.impact {
            _ if change.what == ChangeKind::Removed => false,
            Impact::None => false,
            Impact::Recreate => true,
            _ if has_only_metadata(change) => false,
            _ => stops_all_pods(change, new),
        };
        if is_interrupted {
            servers.extend(change.object.clone());
        }
    }
    servers
}

fn has_only_metadata(change: &Change) -> bool {
    let ChangeKind::Fields { fields, .. } = &change.what else { return false };
    fields.iter().all(|field| field.path.pointer().starts_with("/metadata/"))
}

fn stops_all_pods(change: &Change, new: &Side) -> bool {
    let objects = new.objects(&change.file);
    let Some(server) = objects.iter().find(|own| own.id().as_ref() == change.id()) else {
        return false;
    };

    // The autoscaler is in the file of its server.
    let mut specs = objects.iter().map(|own| own.spec());
    let scaler = specs.find(|spec| spec["scaleTargetRef"]["name"] == server.name());
    let minimum =
        scaler.and_then(|spec| spec["minReplicas"].as_u64().or(spec["minReplicaCount"].as_u64()));
    replaces_all_pods(&server.value, minimum)
}

fn replaces_all_pods(object: &Value, minimum: Option<u64>) -> bool {
    let spec = &object["spec"];
    // An autoscaled object has no `replicas`, and can be at its minimum.
    let replicas = spec["replicas"].as_u64().unwrap_or(minimum.unwrap_or(1).max(1));
    if object["kind"] != "Deployment" {
        let surge = spec["rolloutStrategy"]["rollingUpdateConfiguration"]["maxSurge"].as_u64();
        return replicas == 1 && surge.is_none_or(|pods| pods == 0);
    }

    let unavailable = spec["strategy"]["rollingUpdate"]["maxUnavailable"].as_u64();
    replicas > 0
        && (spec["strategy"]["type"] == "Recreate"
            || unavailable.is_some_and(|pods| pods >= replicas))
}

/// The whole GPUs that the placed pods of a server use in a pool.
fn gpus_in(plan: &Plan, workload: &Workload, pool: &str) -> usize {
    if !matches!(workload.kind.as_str(), "service" | "inference") {
        return 0;
    }
    let is_in_pool =
        |name: &&String| plan.hosts.iter().any(|host| host.name == **name && host.pool == pool);
    workload
        .pods
        .iter()
        .map(|pods| pods.gpus() * pods.placed.iter().filter(is_in_pool).count())
        .sum()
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
        if !applies_directories || self.replaced_servers().is_empty() {
            return Vec::new();
        }

        let mut changes = self.changes(&[Stage::Objects]);
        changes.retain(|change| change.path().is_in(Folder::Gateways));
        changes
    }

    /// Warns that a changed Gateway or NetworkPolicy can make the replaced servers unreachable.
    pub(super) fn announce_lost_access(&self) -> Vec<Action> {
        let changes = self.changes(&[Stage::Objects]);
        let has_changed = |kind| changes.iter().any(|change| change.is(kind) && !is_new(change));

        let mut clients = Vec::new();
        if has_changed(kinds::GATEWAY) && self.late_gateway_changes().is_empty() {
            clients.push("the gateway");
        }
        if has_changed(kinds::NETWORK_POLICY) {
            clients.push("other pods");
        }
        if clients.is_empty() {
            return Vec::new();
        }

        let clients = clients.join(" and ");
        let note = |server| {
            Action::Note(format!(
                "Outage: {clients} can lose access to {server} in this step, before the new pods \
                are ready. To avoid this, remove the old workload in a later change."
            ))
        };
        self.replaced_servers().into_iter().map(note).collect()
    }

    /// A pool whose GPUs cannot hold the servers of the new plan beside the replaced ones.
    fn full_pool(&self) -> Option<&str> {
        for pool in &self.after.pools {
            let mut replaced = 0;
            for old in &self.before.workloads {
                let is_same =
                    |new: &Workload| new.name == old.name && new.namespace == old.namespace;
                if !self.after.workloads.iter().any(is_same) {
                    replaced += gpus_in(self.before, old, &pool.name);
                }
            }

            let needed: usize =
                self.after.workloads.iter().map(|new| gpus_in(self.after, new, &pool.name)).sum();
            if needed <= pool.gpus && needed + replaced > pool.gpus {
                return Some(&pool.name);
            }
        }
        None
    }

    /// What the user must know or do before the workloads are applied.
    pub(super) fn announce_restarts(&self) -> Vec<Action> {
        let mut actions = Vec::new();
        for server in &self.comparison.interrupted_servers {
            actions.push(Action::Note(format!(
                "Outage: {server} stops its old pods before a new pod is ready."
            )));
        }

        let mut commands = Vec::new();
        for object in self.replaced_servers().into_iter().filter_map(arguments) {
            commands.push(format!("kubectl scale {object} --replicas=0"));
        }
        if commands.is_empty() {
            return actions;
        }

        actions.push(match self.full_pool() {
            Some(pool) => {
                let text = format!(
                    "announce an outage, because pool `{pool}` has too few GPUs for both the old \
                    and the new pods. Then stop the old pods:"
                );
                Action::Do(text, commands)
            }
            None => Action::Note(format!(
                "The old pods keep running. If the new pods wait for their volumes or resources, \
                an outage is unavoidable. In that case, run: {}",
                commands.join("; ")
            )),
        });
        actions
    }

    pub(super) fn switch_traffic(&self) -> Task {
        let changes = self.late_gateway_changes();
        let mut task = Task::new("Switch the gateways to the new pods", &changes);
        if !changes.is_empty() {
            task.actions.push(self.apply(GATEWAYS));
            task.actions.extend(self.certificate_renewals());
            task.checks.push(self.ready(""));
        }
        task
    }
}
