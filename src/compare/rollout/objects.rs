//! Applies the objects of `kubernetes/` and the add-ons.

use std::collections::BTreeSet;

use super::claims::ClaimUser;
use super::gpus::restarts_driver;
use super::operation::{Deletion, Operation, ReadyScope, Target};
use crate::compare::{Change, ChangeKind, Impact};

use crate::compare::impact::storage::RETAINED;
use crate::language::design::Capability;
use crate::language::design::devices::AMD_PARTITIONING;

use super::stages::Stage;
use super::{
    Action, Drainer, Event, Rollout, Task, any_in, batches, by_hand, select, services, subject,
};

use crate::k8s::manifests::kinds;
use crate::support::base::bundle_path::{Area, PLAN};
use crate::support::base::compact::{map_of, set_of};
use crate::support::base::folder::Folder;

const NOTE_VOLUMES: &str = "copy the data, or note the PersistentVolume that keeps it, for:";
const SAVE_DATA: &str = "copy the data that you want to keep, because it can be deleted with:";

/// The deletion of an object, if this design owns it. Other documents are only files.
pub(super) fn deletion(change: &Change) -> Option<Deletion> {
    if change.is_released {
        return None;
    }
    Some(Deletion::new(Target::object(change.deployed_id()?)))
}

pub(super) fn delete(change: &Change) -> Option<Action> {
    deletion(change).map(|deletion| Action::Run(Operation::Delete(deletion)))
}

pub(super) fn is_renamed(change: &Change) -> bool {
    matches!(change.what, ChangeKind::Fields { renamed_from: Some(_), .. })
}

/// Asks for a copy of the data that changes destroy or release.
pub(super) fn save_data(changes: &[&Change]) -> Vec<Action> {
    let mut actions = Vec::new();
    for (text, is_retained) in [(SAVE_DATA, false), (NOTE_VOLUMES, true)] {
        let lost = select(changes.to_vec(), |change| {
            change.impact == Impact::DataLoss && change.follows(RETAINED) == is_retained
        });
        if !lost.is_empty() {
            let names = lost.into_iter().map(super::effects::title).collect();
            actions.push(Action::Do(text.into(), names).precondition());
        }
    }
    actions
}

/// Whether an operator restarts nodes as soon as the change is applied.
fn is_sudden(change: &Change) -> bool {
    matches!(change.impact, Impact::Drain | Impact::Reboot)
        && !change.is(kinds::NODE)
        && change.file != crate::compare::differences::machines::MIG_LAYOUTS
        && change.file != crate::compare::impact::gpu_values::FILE
        && !restarts_driver(change)
}

const EMPTY_CLAIMS: &str = "new claims can start empty. If their pods need the old data, stop \
    the old pods and copy it now, with a pod that mounts the new claim:";

const OLD_VOLUMES: &str = "existing volumes keep the old server and parameters of these classes. \
    To change a volume, stop its pods, copy its data, set its reclaim policy to Retain, and \
    create its PersistentVolume again with the new values:";

impl<'a> Rollout<'a> {
    pub(super) fn apply(&self, directory: &str) -> Action {
        match self.comparison.controller {
            "none" => {
                let is_storage = directory == "kubernetes/storage";
                let forces = is_storage && self.forces(Folder::Storage);
                Action::Run(Operation::Apply { unit: directory.into(), forces })
            }
            name => Action::instruction(format!(
                "push {directory}, and wait until {name} has applied it"
            )),
        }
    }

    fn forces(&self, folder: Folder) -> bool {
        let has_ceph = self.after.ceph().is_some();
        !crate::plan::objects::owners::options_for_folder(folder, has_ceph).is_empty()
    }

    pub(super) fn has_maintenance(&self) -> bool {
        self.after.hosts.iter().any(|host| host.maintenance)
    }

    /// A DaemonSet is never ready while one of its hosts is off.
    pub(super) fn ready(&self, scope: ReadyScope) -> Action {
        if self.has_maintenance() {
            return Action::Note(
                "add-ons and gateways are not checked, because hosts are in maintenance".into(),
            );
        }
        self.run_ready(scope)
    }

    pub(super) fn run_ready(&self, scope: ReadyScope) -> Action {
        Action::Run(Operation::AwaitReady { changed: self.with_changed_devices(), scope })
    }

    /// The hosts whose devices the rollout can change. `pool/NAME` stands for all hosts of a pool.
    fn with_changed_devices(&self) -> Vec<String> {
        let is_of_devices = |change: &Change| {
            change.impact >= Impact::Drain
                || matches!(change.path().folder(), Some(Folder::Gpu | Folder::Network))
        };
        let changes = select(
            self.changes(&[Stage::Hosts, Stage::Objects, Stage::Upgrade, Stage::Machine]),
            is_of_devices,
        );
        // The agents for RDMA have one configuration for all pools.
        let changes_agents = any_in(&changes, Folder::Network);
        let mut changed = super::names(&self.touched(changes));

        let before = map_of(self.before.hosts.iter().map(|host| (&host.name, host)));
        for host in &self.after.hosts {
            let is_same = before.get(&host.name).is_some_and(|old| {
                old.allocatable == host.allocatable && old.maintenance == host.maintenance
            });
            if !is_same
                || changes_agents && host.allocatable.keys().any(|name| name.contains("/rail"))
            {
                changed.insert(&host.name);
            }
        }

        let mut words = Vec::new();
        for pool in &self.after.pools {
            let hosts = select(&self.after.hosts, |host| {
                host.pool == pool.name && changed.contains(&*host.name)
            });
            if hosts.len() == pool.hosts
                || hosts
                    .iter()
                    .any(|host| host.unnamed || self.after.cluster.has(Capability::Cloud))
            {
                words.push(format!("pool/{}", pool.name));
            } else {
                words.extend(super::listed_names(&hosts));
            }
        }
        words
    }

    pub(super) fn push(&self) -> Action {
        Action::Push { wait: format!("wait until {} has applied it", self.comparison.controller) }
    }

    /// Applies the add-ons and objects, except workloads and the gateways of `switch_traffic`.
    pub(super) fn infrastructure(&self) -> Task {
        let late = self.late_gateway_changes();
        let mut changes = self.changes(&[Stage::Objects, Stage::Operators]);
        changes.retain(|change| late.iter().all(|other| other.file != change.file));

        // Without GitOps, a renamed volume keeps its data until `removal`.
        let immediate = select(changes.clone(), |change| {
            self.has_gitops() || !is_renamed(change) || change.impact != Impact::DataLoss
        });
        let mut task = Task::new("Add-ons, labels, storage, queues and policies", &immediate);
        task.changes = changes.iter().copied().map(subject).collect();
        if changes.is_empty() && !self.comparison.work.eks_steps.after_objects.is_empty() {
            self.add_taints(&mut task);
            task.actions.extend(self.comparison.work.eks_steps.after_objects.clone());
            return task;
        }
        if changes.is_empty() {
            let actions = self.settle_ceph(&[]);
            return Task { actions, ..Task::new("Ceph OSDs", &self.changes(&[Stage::Disks])) };
        }
        by_hand::before(&mut task, &changes);
        self.prepare_infrastructure(&mut task, &changes);
        self.detach_pods(&mut task, &changes);
        task.actions.extend(self.comparison.work.label_steps.actions());
        task.effects.extend(self.new_pool_labels());
        self.add_taints(&mut task);
        self.free_addresses(&mut task);
        self.apply_infrastructure(&mut task, &changes);
        task.actions.extend(self.addon_follow_ups());
        by_hand::after(&mut task, &changes);
        task.actions.extend(self.comparison.work.eks_steps.after_objects.clone());
        if changes.iter().any(|change| change.file == "kubernetes/gpu/partition-profiles.yaml") {
            task.ask(format!("on each AMD node whose profile changes, {AMD_PARTITIONING}"));
        }
        task.actions
            .extend(changes.iter().copied().filter_map(|it| self.restart_device_plugin(it)));
        if late.is_empty() {
            task.actions.extend(self.certificate_renewals());
        }
        self.attach_pods(&mut task, &changes);
        task.actions.extend(self.settle_ceph(&changes));

        // The ClusterPolicy is not ready while a driver pod is outdated. A late gateway can be
        // missing.
        if late.is_empty()
            && self.hosts_with_new_allocator().is_empty()
            && !changes.iter().copied().any(restarts_driver)
        {
            task.checks.push(self.ready(ReadyScope::Infrastructure));
            if self.has_maintenance() {
                task.checks.push(self.run_ready(ReadyScope::Devices));
            }
        }

        let classes = select(changes, |change| {
            change.is(kinds::STORAGE_CLASS)
                && is_recreated(change)
                && super::longhorn::changed_replicas(change).is_none()
                && !super::retention::keeps_location(change)
        });
        task.ask_for(OLD_VOLUMES, classes.into_iter().map(subject));
        task
    }

    /// Warns of what is lost, and deletes the objects that cannot be updated.
    fn prepare_infrastructure(&self, task: &mut Task, changes: &[&Change]) {
        // The old version of a renamed object stays until the last step.
        let in_place = select(changes.to_vec(), |change| !is_renamed(change));
        task.effects.extend(self.lost_access());
        task.actions.extend(save_data(&in_place));

        let sudden = select(changes.to_vec(), is_sudden);
        let text = "an operator applies these changes to its nodes without batches; confirm that \
            their workloads can stop:";
        let hosts = self.touched(sudden.clone());
        task.drainer = Drainer::Operator;
        task.drains_each(&hosts);
        task.actions.extend(self.checkpoints(&hosts));
        task.ask_for(text, reasons(&sudden));

        if !self.has_gitops() {
            task.actions.extend(deletions_to_recreate(changes));
        }
    }

    /// A GitOps controller restores a deleted object from the commit that it has read. So the push
    /// comes before the deletions.
    fn push_and_delete(&self, deletions: Vec<Action>) -> Vec<Action> {
        if deletions.is_empty() {
            return vec![self.push()];
        }

        let controller = self.comparison.controller;
        let read = format!("wait until {controller} has read the commit");
        let wait = format!("wait until {controller} has created the deleted objects again");

        let mut actions = vec![Action::Push { wait: read }];
        actions.extend(deletions);
        actions.push(Action::instruction(wait));
        actions
    }

    pub(super) fn has_gitops(&self) -> bool {
        self.comparison.controller != "none"
    }

    fn apply_infrastructure(&self, task: &mut Task, changes: &[&Change]) {
        if changes.iter().any(|change| change.path().is_under(Area::ControlPlane)) {
            task.actions.push(Action::apply("control-plane/flowcontrol.yaml"));
        }

        if self.has_gitops() {
            if any_in(changes, Folder::Nodes) {
                task.actions.extend(self.label_nodes());
            }
            task.actions.extend(self.push_and_delete(deletions_to_recreate(changes)));
            return;
        }
        // The old quota would refuse a new or larger claim.
        if changes.iter().any(|change| change.is(kinds::PERSISTENT_VOLUME_CLAIM)) {
            let quotas = select(changes.to_vec(), |change| {
                change.is(kinds::RESOURCE_QUOTA)
                    && matches!(change.what, ChangeKind::Fields { renamed_from: None, .. })
            });
            for file in set_of(quotas.iter().map(|change| &change.file)) {
                task.actions.push(Action::apply(file));
            }
        }

        // Without a GitOps controller, a new chart version shows only as a change of its release.
        if changes.iter().any(|change| change.path().is_under(Area::Install) || change.file == PLAN)
        {
            task.run(Operation::InstallCharts);
            return;
        }

        for folder in Folder::ALL {
            if !any_in(changes, folder) {
                continue;
            }
            match folder {
                Folder::Nodes => task.actions.extend(self.label_nodes()),
                _ => {
                    let unit = format!("kubernetes/{folder}");
                    task.run(Operation::Apply { unit, forces: self.forces(folder) });
                }
            }
        }
    }

    /// Applies the changed workloads, after it deletes the objects that must be recreated.
    pub(super) fn workloads(&self) -> Task {
        let changes = self.changes(&[Stage::Workloads]);
        let mut task = Task::new("Workloads", &changes);
        task.events.push(Event::Apply);
        task.effects.extend(self.effects_of_waits());
        task.effects.extend(self.outage_of_old_writers());
        let displaced = self.displaced(Folder::Workloads);
        task.changes.extend(displaced.iter().map(|change| change.deployed_name().to_owned()));

        if !self.comparison.work.prerequisites.waits.has_rows() {
            task.actions.extend(self.second_plan());
        }
        let claims = select(self.changes(&[Stage::Objects]), |change| {
            change.is(kinds::PERSISTENT_VOLUME_CLAIM) && is_renamed(change)
        });
        let copies = claims
            .iter()
            .map(|claim| format!("from {} to {}", claim.deployed_name(), claim.name()));
        task.ask_for(EMPTY_CLAIMS, copies);

        task.actions.extend(self.free_names());

        let in_place = select(changes.clone(), |change| !is_renamed(change));
        task.actions.extend(save_data(&in_place));

        let claim_users = &self.comparison.work.claim_users;
        let mut deletions = self.delete_old_gpu_servers();
        deletions.extend(self.stop_old_writers());
        for change in in_place {
            if matches!(change.disruption(), Impact::Recreate | Impact::JobRestart) {
                deletions.extend(self.last_checkpoint(change));
                deletions.extend(delete(change));
            }
        }
        deletions.extend(claim_users.iter().filter_map(ClaimUser::deletion));

        if self.has_gitops() && !changes.is_empty() {
            task.actions.extend(self.push_and_delete(deletions));
        } else {
            task.actions.extend(deletions);
            task.actions.extend(self.apply_workloads(&changes));
        }

        task.actions.extend(claim_users.iter().filter_map(ClaimUser::restart));
        self.resume_gpu_pods(&mut task);

        // ready.sh also waits for the routes, which need the gateways.
        let has_gateways = self.late_gateway_changes().is_empty();
        if !has_gateways || self.has_maintenance() {
            task.checks.extend(services::await_pods(&changes));
        }
        if has_gateways {
            task.checks.push(self.ready(ReadyScope::Everything));
        }
        if self.has_maintenance() {
            task.checks.push(self.run_ready(ReadyScope::Devices));
        }
        task
    }

    /// The first plan could not try the pods that need the earlier steps.
    pub(super) fn second_plan(&self) -> Option<Action> {
        let has_new_basis = !self.changes(&[Stage::Objects, Stage::Operators]).is_empty();
        let has_workloads = !directories(&self.changes(&[Stage::Workloads])).is_empty();
        (has_new_basis && has_workloads && !self.has_gitops())
            .then(|| Action::Run(Operation::CheckOwners(self.owner_check())))
    }

    pub(super) fn apply_workloads(&self, changes: &[&Change]) -> Vec<Action> {
        directories(changes).into_iter().map(|path| self.apply(path)).collect()
    }

    /// Waits for the next checkpoint of a job that a change deletes.
    pub(super) fn last_checkpoint(&self, change: &Change) -> Option<Action> {
        let is_own = |w: &&crate::compare::reading::plan::Workload| {
            change.touches.workloads.contains(&w.name)
        };
        let job = self.before.workloads.iter().filter(is_own).find(|w| w.checkpoint.is_some())?;
        let pods = format!("{}/{}-", job.namespace.as_deref()?, job.name);
        let wait =
            Operation::AwaitCheckpoints { seconds: batches::seconds(job)?, places: vec![pods] };
        (change.impact == Impact::JobRestart).then(|| Action::Run(wait).precondition())
    }
}

pub(super) fn is_recreated(change: &Change) -> bool {
    change.disruption() == Impact::Recreate
        && change.path().is_under(Area::Kubernetes)
        && !change.is_gone()
}

/// Deletes the objects of `kubernetes/` that cannot be updated.
fn deletions_to_recreate(changes: &[&Change]) -> Vec<Action> {
    let mut actions = Vec::new();
    for change in changes.iter().filter(|change| is_recreated(change)) {
        actions.extend(change.name_if(kinds::PERSISTENT_VOLUME).map(|name| {
            Action::instruction(format!(
                "Kubernetes keeps PersistentVolume {name} while it is bound. Delete its PVC with \
                `--wait=false`, and then the pods that mount it"
            ))
        }));
        let deletion = deletion(change).map(|it| Deletion { is_created_again: true, ..it });
        actions.extend(deletion.map(|deletion| Action::Run(Operation::Delete(deletion))));
    }
    actions
}

/// Each change with the reason for its impact.
pub(super) fn reasons(changes: &[&Change]) -> Vec<String> {
    let line = |change: &&Change| {
        let name = change.object.as_ref().unwrap_or(&change.file);
        change.why.map_or(name.clone(), |why| format!("{name} ({why})"))
    };
    changes.iter().map(line).collect()
}

/// The directories of the changed workloads.
pub(super) fn directories<'c>(changes: &[&'c Change]) -> BTreeSet<&'c str> {
    let parents = changes.iter().filter_map(|change| Some(change.file.rsplit_once('/')?.0));
    // The whole directory would submit finished jobs again.
    parents.filter(|path| *path != "kubernetes/workloads").collect()
}
