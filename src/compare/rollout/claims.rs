//! Stops the pods whose devices were allocated in a way that no longer applies.

use super::effect::{Effect, Rank};
use super::objects::{delete, is_renamed};
use super::operation::{KubectlStep, NodeStep, Operation, Target};
use super::stages::Stage;
use super::{Action, Rollout, Task, listed_names, names, select};
use crate::compare::differences::allocators;
use crate::compare::reading::plan::Host;
use crate::compare::{Change, Impact, Side};
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::{kinds, references};
use crate::support::base::folder::Folder;
use crate::support::versions::NVIDIA_DRA;

/// A controller whose ResourceClaimTemplate changes under the same name.
#[derive(Debug)]
pub(crate) struct ClaimUser {
    id: ObjectId,
}

impl ClaimUser {
    pub fn of_changed_templates(changes: &[Change], new: &Side) -> Vec<Self> {
        let mut users = Vec::new();
        for change in changes {
            let Some(template) = change.name_if(kinds::RESOURCE_CLAIM_TEMPLATE) else { continue };
            let is_replaced = change.impact == Impact::Recreate && !is_renamed(change);
            if !is_replaced || !change.path().is_in(Folder::Workloads) {
                continue;
            }

            let names_template = |object: &serde_json::Value| {
                let mut targets = references::find(object, None).into_iter();
                targets.any(|it| it.kind == "ResourceClaimTemplate" && *it.name == template)
            };

            // The pod template of a TrainJob is in its runtime.
            for object in new.objects(&change.file).iter().map(|object| &*object.value) {
                if object["kind"] == "TrainJob" || names_template(object) {
                    users.extend(Self::new(object));
                }
            }
        }
        users
    }

    fn new(object: &serde_json::Value) -> Option<Self> {
        let id =
            ObjectId::of(object).filter(|id| !id.group.is_empty() && id.namespace.is_some())?;
        Some(Self { id })
    }

    fn can_restart(&self) -> bool {
        self.id.group == "apps"
    }

    /// The command before the new template is applied.
    pub(super) fn deletion(&self) -> Option<Action> {
        (!self.can_restart()).then(|| Action::delete(Target::object(&self.id)))
    }

    /// The command after the new template is applied.
    pub(super) fn restart(&self) -> Option<Action> {
        let resource = format!("{}.{}", self.id.kind.to_lowercase(), self.id.group);
        let target = Target { resource, ..Target::object(&self.id) };
        self.can_restart().then(|| Action::kubectl(KubectlStep::Restart(target)))
    }
}

impl<'a> Rollout<'a> {
    pub(super) fn hosts_with_new_allocator(&self) -> Vec<&'a Host> {
        let switched = allocators::switched(self.before, self.after);
        let switched = names(&Vec::from_iter(switched.into_values().flatten()));
        select(self.staying.iter().copied(), |host| switched.contains(&*host.name))
    }

    /// The nodes stay cordoned until [`Self::resume_gpu_pods`].
    pub(super) fn stop_gpu_pods(&self) -> Task {
        let changes = self.changes(&[Stage::Allocation]);
        let mut task = Task::new("Stop the GPU pods before their allocator changes", &changes);
        let hosts = self.hosts_with_new_allocator();
        if hosts.is_empty() {
            return task;
        }

        let text = "These hosts run no GPU pod until the workloads are applied";
        task.effects.extend(Effect::of_hosts(Rank::Outage, text, listed_names(&hosts)));
        task.actions.push(Action::on_nodes(NodeStep::SkipDown, &hosts));
        task.actions.extend(self.checkpoints(&hosts));
        task.actions.push(Action::on_nodes(NodeStep::StopGpuPods, &hosts));

        // Its release is uninstalled last, and until then both allocators would offer the GPUs.
        if let Some(namespace) = &self.comparison.work.addon_steps.removed_dra_driver {
            task.run(Operation::DeleteParts {
                release: Target::release(namespace, NVIDIA_DRA.name),
                resource: "daemonset".into(),
                awaits_dependents: true,
            });
        }
        task
    }

    /// A rolling update would start pods of the old template when the nodes return.
    pub(super) fn delete_old_gpu_servers(&self) -> Vec<Action> {
        let hosts = names(&self.hosts_with_new_allocator());
        let is_stopped = |name: &String| {
            let mut workloads = self.before.workloads.iter();
            workloads.any(|workload| {
                workload.name == *name && !workload.candidates().is_disjoint(&hosts)
            })
        };

        let servers = select(self.changes(&[Stage::Workloads]), |change| {
            [kinds::DEPLOYMENT, kinds::STATEFUL_SET, kinds::LEADER_WORKER_SET]
                .into_iter()
                .any(|kind| change.is(kind))
                && change.touches.workloads.iter().any(is_stopped)
        });
        servers.into_iter().filter_map(delete).collect()
    }

    pub(super) fn resume_gpu_pods(&self, task: &mut Task) {
        let hosts = self.hosts_with_new_allocator();
        if hosts.is_empty() {
            return;
        }

        if !self.before.queues.is_empty() {
            let text = "delete the users' own jobs that still request GPUs in the old way for:";
            task.ask_for(text, listed_names(&hosts));
        }
        task.actions.push(Action::on_nodes(NodeStep::Uncordon, &hosts));
    }
}
