//! Stops the pods whose devices were allocated in a way that no longer applies.

use super::effect::{Effect, Rank};
use super::objects::{delete, is_renamed};
use super::stages::Stage;
use super::{Action, Rollout, Task, listed_names, names, select};
use crate::compare::differences::allocators;
use crate::compare::reading::plan::Host;
use crate::compare::{Change, Impact, Side};
use crate::k8s::manifests::identity::ObjectId;
use crate::k8s::manifests::{kinds, references};
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;
use crate::support::versions::NVIDIA_DRA;

/// A controller whose ResourceClaimTemplate changes under the same name.
#[derive(Debug)]
pub(crate) struct ClaimUser {
    /// Its name for kubectl.
    arguments: String,
    /// Its name for `owned.sh`.
    key: String,
    can_restart: bool,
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
        let (group, _) = object["apiVersion"].as_str()?.split_once('/')?;
        let kind = object["kind"].as_str()?.to_lowercase();
        let name = format!("{kind}.{group}/{}", object["metadata"]["name"].as_str()?);
        let namespace = shell_word(object["metadata"]["namespace"].as_str()?);

        let arguments = format!("{} -n {namespace}", shell_word(&name));
        let key = super::owners::key(&ObjectId::of(object)?);
        Some(Self { arguments, key, can_restart: group == "apps" })
    }

    /// The command before the new template is applied.
    pub(super) fn deletion(&self) -> Option<Action> {
        (!self.can_restart).then(|| Action::owned("delete", [&self.key]))
    }

    /// The command after the new template is applied.
    pub(super) fn restart(&self) -> Option<Action> {
        self.can_restart.then(|| Action::Run(format!("kubectl rollout restart {}", self.arguments)))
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
        task.actions.push(Action::operate("skip-down", &hosts));
        task.actions.extend(self.checkpoints(&hosts));
        task.actions.push(Action::operate("release-gpus", &hosts));

        // Its release is uninstalled last, and until then both allocators would offer the GPUs.
        if let Some(namespace) = &self.comparison.work.addon_steps.removed_dra_driver {
            let release = NVIDIA_DRA.name;
            let release = format!("release/{namespace}/{release}");
            let words = [&release, "daemonset", "--cascade=foreground"];
            task.actions.push(Action::owned("delete-parts", words));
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
        task.actions.push(Action::operate("uncordon", &hosts));
    }
}
