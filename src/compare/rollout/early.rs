//! The deletions that cannot wait for the last step: those whose operator leaves, and those whose
//! name a new object needs.

use super::objects::is_renamed;
use super::operation::{Deletion, NodeStep, Operation, Target};
use std::collections::BTreeSet;

use serde_json::Value;

use super::effect::{Effect, Rank};
use super::objects::delete;
use super::stages::Stage;
use super::{Action, Drainer, Rollout, Task, select};
use crate::compare::differences::rail_policies;
use crate::compare::{Change, ChangeKind, Comparison, Impact, Plan, Side};
use crate::k8s::manifests::identity::ObjectId;
use crate::language::design::Controller;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::{IntoSet as _, Order as _, set_of};
use crate::support::base::folder::Folder;

const SRIOV: &str = "sriovnetwork.openshift.io";
const ATTACHMENT: &str = "NetworkAttachmentDefinition";

/// What the operators of `kubernetes/network` must undo.
#[derive(Debug, Default)]
pub(crate) struct RailAgents {
    /// The API groups whose last object is removed, and with it their operator.
    leaving_groups: BTreeSet<String>,
    /// The remaining hosts that lose their virtual functions.
    reset_hosts: BTreeSet<String>,
    /// The remaining hosts that get their first virtual functions. Their old plugin then fails.
    converted_hosts: BTreeSet<String>,
}

impl RailAgents {
    pub fn between(comparison: &Comparison, sides: [&Side; 2]) -> Self {
        let Comparison { before, after, changes, .. } = comparison;
        if !changes.iter().any(|change| change.path().is_in(Folder::Network)) {
            return Self::default();
        }

        let [old, new] = sides.map(|side| objects_in(side, Folder::Network));
        let (had, have) =
            (with_functions(&old, before, after), with_functions(&new, after, before));
        Self {
            leaving_groups: &groups(&old) - &groups(&new),
            reset_hosts: &had - &have,
            converted_hosts: &have - &had,
        }
    }
}

/// The old Gateways and address pools that have an address of a new one.
pub(crate) fn address_holders(sides: [&Side; 2]) -> Vec<ObjectId> {
    let addresses = |object: &Value| {
        let list = object["spec"].get("addresses").unwrap_or(&object["spec"]["blocks"]);
        list.as_array().cloned().unwrap_or_default()
    };

    let [mut old, new] = sides.map(|side| objects_in(side, Folder::Gateways));
    let needed = Vec::from_iter(new.iter().flat_map(addresses));
    old.retain(|object| addresses(object).iter().any(|address| needed.contains(address)));
    old.iter().filter_map(ObjectId::of).collect()
}

fn objects_in(side: &Side, folder: Folder) -> Vec<Value> {
    let paths = side.paths.iter().filter(|path| BundlePath(path).is_in(folder));
    paths.flat_map(|path| side.objects(path)).map(|object| Value::clone(&object.value)).collect()
}

fn groups(objects: &[Value]) -> BTreeSet<String> {
    let groups = objects.iter().filter_map(|object| object["apiVersion"].as_str()?.split_once('/'));
    groups.map(|(group, _)| group.to_owned()).into_set()
}

fn with_functions(objects: &[Value], plan: &Plan, other: &Plan) -> BTreeSet<String> {
    let policies = objects.iter().filter(|object| object["kind"] == "SriovNetworkNodePolicy");
    let hosts = policies.filter_map(|policy| rail_policies::selected(policy, plan, other));
    hosts.flatten().map(str::to_owned).into_set()
}

/// The kind, namespace and name of an object, or of those that its controller names after it.
fn occupied<'a>(change: &Change, id: Option<&'a ObjectId>) -> Vec<[&'a str; 3]> {
    let Some(ObjectId { kind, namespace, name, .. }) = id else { return Vec::new() };
    let named = |kind| [kind, namespace.as_deref().unwrap_or_default(), name];

    if let Some(controller) = Controller::named(change.group(), kind) {
        let namesakes = controller.job_kind().namesakes;
        if !namesakes.is_empty() {
            return namesakes.iter().copied().map(named).collect();
        }
    }

    // The attachment is in another namespace than its network.
    if change.path().is_in(Folder::Network) && (kind.ends_with("Network") || kind == ATTACHMENT) {
        return vec![[ATTACHMENT, "", name]];
    }
    vec![named(kind)]
}

impl<'a> Rollout<'a> {
    /// The deployed objects of a directory that go, and whose names other objects need.
    pub(super) fn displaced(&self, folder: Folder) -> Vec<&'a Change> {
        let mut needed = Vec::new();
        for change in &self.comparison.changes {
            if matches!(change.what, ChangeKind::Added { .. }) || is_renamed(change) {
                needed.extend(occupied(change, change.id()));
            }
        }
        let needed = set_of(needed);

        let mut leaving = self.changes(&[Stage::Removal]);
        leaving.extend(select(self.changes(&[Stage::Objects, Stage::Workloads]), is_renamed));
        select(leaving, |old| {
            let names = occupied(old, old.deployed_id());
            old.path().is_in(folder) && names.iter().any(|name| needed.contains(name))
        })
    }

    /// The network objects that [`Self::release_rails`] deletes, in that order.
    pub(super) fn released_rails(&self) -> Vec<&'a Change> {
        let agents = &self.comparison.work.rail_agents;
        let displaced = self.displaced(Folder::Network);
        let mut changes = select(self.changes(&[Stage::Removal]), |old| {
            let needs_operator = agents.leaving_groups.contains(old.group())
                || old.group() == SRIOV && !agents.reset_hosts.is_empty()
                || old.group() != SRIOV && !agents.converted_hosts.is_empty();
            let is_displaced = displaced.iter().any(|other| std::ptr::eq(*other, old));
            old.path().is_in(Folder::Network) && needs_operator && !is_displaced
        });
        changes.extend(displaced);

        // The pool configuration limits how many nodes the other deletions drain at once.
        changes.order_by_key(|change| {
            let is_network =
                occupied(change, change.id()).iter().any(|[kind, ..]| *kind == ATTACHMENT);
            (!is_network, change.subject.kind() == "SriovNetworkPoolConfig")
        });
        changes
    }

    pub(super) fn release_rails(&self) -> Task {
        let changes = self.released_rails();
        let agents = &self.comparison.work.rail_agents;
        let mut task =
            Task::new("Remove the old rail networks while their operator runs", &changes);
        if changes.is_empty() {
            return task;
        }
        task.actions.extend(self.suspend_gitops());

        let [reset, converted] = [&agents.reset_hosts, &agents.converted_hosts]
            .map(|names| select(self.staying.iter().copied(), |host| names.contains(&host.name)));
        let hosts = [&reset[..], &converted].concat();
        if !hosts.is_empty() {
            task.impact = if reset.is_empty() { Impact::Drain } else { Impact::Reboot };
            task.actions.push(Action::on_nodes(NodeStep::SkipDown, &hosts));
            task.actions.extend(self.checkpoints(&hosts));
            task.actions.push(Action::on_nodes(NodeStep::DetachRails, &hosts));

            let (text, names) = ("Pods on the rails are deleted", super::listed_names(&hosts));
            task.effects.extend(Effect::of_hosts(Rank::LostProgress, text, names));
        }
        task.actions.extend(changes.iter().copied().filter_map(delete));

        let mut of_sriov = changes.iter().copied().filter(|change| change.group() == SRIOV);
        let namespace = of_sriov.find_map(Change::namespace);
        if let Some(namespace) = namespace
            && !reset.is_empty()
        {
            task.note("Only the SR-IOV operator can undo its host settings. It reboots the nodes.");
            task.drainer = Drainer::Operator;
            task.drains_each(&reset);
            task.actions
                .push(Action::on_nodes(NodeStep::AwaitNoFunctions(namespace.into()), &reset));
        }
        if !hosts.is_empty() {
            task.actions.push(Action::on_nodes(NodeStep::Uncordon, &hosts));
        }

        if let Some(namespace) = namespace
            && agents.leaving_groups.contains(SRIOV)
            && !self.changes(&[Stage::Operators]).is_empty()
        {
            // This object of the chart has a finalizer too.
            task.run(Operation::DeleteParts {
                release: Target::release(
                    namespace,
                    crate::support::versions::NETWORK_OPERATOR.name,
                ),
                resource: format!("sriovoperatorconfig.{SRIOV}"),
                awaits_dependents: false,
            });
        }
        task
    }

    /// The removed objects of a gateway whose successors need their addresses.
    pub(super) fn address_holders(&self) -> Vec<&'a Change> {
        select(self.changes(&[Stage::Objects, Stage::Removal]), |change| {
            let holds = change
                .deployed_id()
                .is_some_and(|id| self.comparison.work.address_holders.contains(id));
            holds && change.is_gone() && !change.is_released && !self.has_gitops()
        })
    }

    /// Cilium disables an address pool that overlaps an older one, and MetalLB refuses it.
    pub(super) fn free_addresses(&self, task: &mut Task) {
        for change in self.address_holders() {
            task.actions.extend(delete(change));
            if change.subject.kind() == "Gateway" {
                let text = "Its routes are unavailable until its successor has the address";
                task.effects.push(Effect::new(
                    Rank::Outage,
                    text,
                    vec![change.deployed_name().into()],
                ));
            }
        }
    }

    /// A GitOps controller would restore an object that is deleted before the push.
    pub(super) fn suspend_gitops(&self) -> Option<Action> {
        let controller = self.comparison.controller;
        let text = format!("suspend {controller}, and resume it right after you push the bundle");
        self.has_gitops().then(|| Action::instruction(text))
    }

    /// Deletes the workloads' objects whose names are needed again, with their dependents.
    pub(super) fn free_names(&self) -> Vec<Action> {
        let mut actions = Vec::new();
        for change in self.displaced(Folder::Workloads) {
            let Some(deletion) = super::objects::deletion(change) else { continue };
            actions.extend(self.suspend_gitops());
            actions.push(Action::Note(format!(
                "Outage: {} is deleted first, because its name is needed.",
                change.deployed_name()
            )));
            actions.extend(self.last_checkpoint(change));
            let deletion = Deletion { awaits_dependents: true, ..deletion };
            actions.push(Action::Run(Operation::Delete(deletion)));
        }
        actions.into_iter().map(Action::precondition).collect()
    }
}
