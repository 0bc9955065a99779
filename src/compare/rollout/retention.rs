//! The steps that make existing volumes as safe as new ones.

use super::operation::StorageStep;
use super::platforms::fields;
use super::{Action, Rollout, Stage, Task, select};
use crate::compare::{Change, ChangeKind};
use crate::k8s::manifests::kinds;
use crate::language::design::drivers::export_of_share;

/// Whether a changed StorageClass still describes where its existing volumes are.
pub(super) fn keeps_location(class: &Change) -> bool {
    fields(class).iter().all(|field| match &*field.path.to_string() {
        "reclaimPolicy" | "parameters.mountPermissions" | "mountOptions" => true,
        "parameters.share" => {
            let [old, new] = [&field.old, &field.new].map(|share| share.as_ref()?.as_str());
            old.map(export_of_share) == new.map(export_of_share)
        }
        path => path.starts_with("metadata"),
    })
}

impl Rollout<'_> {
    /// A PersistentVolume copies the reclaim policy of its class only once.
    pub(super) fn retain_volumes(&self) -> Task {
        let mut task = Task::new("Keep the existing volumes if their PVCs are deleted", &[]);
        for change in self.changes(&[Stage::Objects]) {
            let Some(class) = change.name_if(kinds::STORAGE_CLASS) else { continue };

            let is_newly_retained = match &change.what {
                ChangeKind::Added { .. } => self.before.cluster.local_class() == Some(class),
                _ => fields(change).iter().any(|field| {
                    field.path.to_string() == "reclaimPolicy" && field.new == Some("Retain".into())
                }),
            };
            if is_newly_retained {
                task.actions.push(Action::storage(StorageStep::Retain { class: class.into() }));
            }
        }
        task
    }

    /// Some bundles left a shared directory to Rook. It keeps such an object while the directory
    /// has files, and removes an empty directory, so the Job that replaces it must run afterward.
    pub(super) fn take_over_directories(&self) -> Task {
        let groups = select(self.changes(&[Stage::Removal]), |change| {
            change.subject.kind() == "CephFilesystemSubVolumeGroup"
        });
        let jobs = select(self.changes(&[Stage::Objects]), |change| {
            change.is(kinds::JOB) && groups.iter().any(|group| group.file == change.file)
        });

        let mut task = Task::new("Keep the shared CephFS directories writable", &[]);
        if jobs.is_empty() {
            return task;
        }

        for group in groups.iter().filter(|group| jobs.iter().any(|job| job.file == group.file)) {
            let Some(id) = group.deployed_id() else { continue };
            task.actions
                .push(Action::storage(StorageStep::KeepCephGroup { name: id.name.clone() }));
            task.actions.extend(super::objects::delete(group));
        }

        task.actions.extend(jobs.into_iter().filter_map(super::objects::delete));
        if self.has_gitops() {
            let controller = self.comparison.controller;
            task.ask(format!("wait until {controller} has created the deleted Jobs again"));
        } else {
            task.actions.push(self.apply("kubernetes/storage"));
        }
        task
    }
}
