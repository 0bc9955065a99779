//! Starts new servers before traffic moves to them, and announces the outages that remain.

use serde_json::Value;

use super::super::plan::{Plan, Workload};
use super::super::{Change, ChangeKind, Impact, Side};
use super::objects::{is_renamed, old_name};
use super::stages::Stage;
use super::{Action, Rollout, Task};
use crate::base::escape::shell_word;
use crate::base::folder::Folder;
use crate::manifests::kinds;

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

/// Converts `Kind namespace/name` to the arguments of kubectl.
fn arguments(object: &str) -> Option<String> {
    let (kind, rest) = object.split_once(' ')?;
    let (namespace, name) = rest.split_once('/')?;
    Some(format!("{}/{} -n {}", kind.to_lowercase(), shell_word(name), shell_word(namespace)))
}

/// The commands that wait for the pods of the changed servers.
pub(super) fn await_pods(changes: &[&Change]) -> Vec<Action> {
    let mut actions = Vec::new();
    for change in changes.iter().filter(|change| is_server(change)) {
        let Some(object) = change.object.as_deref().and_then(arguments) else { continue };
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
            _ => new_object(change, new)
                .is_some_and(|object| replaces_all_pods(&object, least_replicas(change, new))),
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

fn new_object(change: &Change, new: &Side) -> Option<Value> {
    let (kind, path) = change.object.as_deref()?.split_once(' ')?;
    let name = path.rsplit('/').next()?;

    let text = new.read(&change.file)?;
    let mut objects =
        text.split("\n---\n").filter_map(|document| serde_saphyr::from_str::<Value>(document).ok());
    objects.find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
}

/// The minimum of the autoscaler, which is in the file of a generated server.
fn least_replicas(change: &Change, new: &Side) -> Option<u64> {
    let name = change.name().rsplit('/').next()?;
    for document in new.read(&change.file)?.split("\n---\n") {
        let spec = serde_saphyr::from_str::<Value>(document)
            .unwrap_or_default()
            .get("spec")
            .cloned()
            .unwrap_or_default();
        if spec["scaleTargetRef"]["name"] == name {
            return spec["minReplicas"].as_u64().or(spec["minReplicaCount"].as_u64());
        }
    }
    None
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
    fn replaced_servers(&self) -> Vec<&'a String> {
        let mut servers = self.changes(&[Stage::Workloads, Stage::Removal]);
        servers.retain(|change| is_server(change));
        if !servers.iter().any(|change| is_new(change)) {
            return Vec::new();
        }

        servers.retain(|change| change.what == ChangeKind::Removed || is_renamed(change));
        servers.into_iter().filter_map(old_name).collect()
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
        changes.retain(|change| change.file.starts_with(GATEWAYS));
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
        for object in self.replaced_servers().into_iter().filter_map(|server| arguments(server)) {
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
