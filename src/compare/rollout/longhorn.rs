//! The changes that Longhorn does not take from its StorageClass or from node labels.

use super::operation::{NodeStep, StorageStep};
use super::{Action, Rollout, Stage, Task, names};
use crate::compare::{Change, ChangeKind, Impact};
use crate::k8s::manifests::kinds;
use crate::language::design::HostRole;

/// Source: longhorn.io/docs, "Uninstall Longhorn".
pub(super) const ALLOW_UNINSTALL: &str = "when no volume is needed any more, set Longhorn's \
    setting `deleting-confirmation-flag` to `true`, or its uninstallation fails";

/// The old and the new number of replicas of a StorageClass.
pub(super) fn changed_replicas(change: &Change) -> Option<(u32, u32)> {
    let ChangeKind::Fields { fields, .. } = &change.what else { return None };
    let field =
        fields.iter().find(|field| field.path.to_string() == "parameters.numberOfReplicas")?;

    let [old, new] =
        [&field.old, &field.new].map(|count| count.as_ref()?.as_str()?.parse::<u32>().ok());
    if change.is(kinds::STORAGE_CLASS) { old.zip(new) } else { None }
}

impl Rollout<'_> {
    /// An evacuated node stays closed, whatever its labels say. Source: longhorn-manager 1.12.1,
    /// `syncDefaultDisks`.
    pub(super) fn new_storage_hosts(&self) -> Task {
        let old = self.before.hosts_with(HostRole::Storage).map(|index| &self.before.hosts[index]);
        let old = names(&Vec::from_iter(old));
        let has_longhorn = self.before.storage.iter().any(|storage| storage.kind == "longhorn");

        let mut hosts = self.staying.clone();
        hosts.retain(|host| {
            has_longhorn
                && !old.contains(&*host.name)
                && self.after.has_role(host, HostRole::Storage)
        });

        let mut task = Task::of_hosts("Let Longhorn use the hosts", Impact::None, &hosts);
        if !hosts.is_empty() {
            task.actions.push(Action::on_nodes(NodeStep::AdmitToLonghorn, &hosts));
        }
        task
    }

    /// Longhorn stores new tolerations at once, but gives them to its pods only while no volume is
    /// attached. Source: longhorn-manager 1.12.1, `updateTaintToleration`.
    pub(super) fn new_storage_tolerations(&self) -> Task {
        let mut changes = self.changes(&[Stage::Objects, Stage::Operators]);
        changes.retain(|change| {
            let mut paths =
                super::platforms::fields(change).iter().map(|field| field.path.to_string());
            change.file == "install/longhorn/values.yaml"
                && paths.any(|path| path == "defaultSettings.taintToleration")
        });

        let mut task = Task::new("Let Longhorn apply its tolerations", &changes);
        if changes.is_empty() {
            return task;
        }

        task.ask("stop all pods that use Longhorn volumes, including Prometheus");
        task.run_verbatim(
            "kubectl -n longhorn-system wait settings.longhorn.io/taint-toleration \
            --for=jsonpath='{.status.applied}'=true --timeout=70m",
        );
        task.ask("start those pods again");
        task
    }

    /// A volume reads its class only once. Source: longhorn-manager 1.12.1, `UpdateReplicaCount`.
    pub(super) fn more_replicas(&self) -> Task {
        let mut task = Task::new("Change the replicas of the existing volumes", &[]);
        for change in self.changes(&[Stage::Objects]) {
            let Some(((old, count), class)) = changed_replicas(change).zip(change.deployed_id())
            else {
                continue;
            };
            let class = &class.name;
            if count > old {
                let class = class.clone();
                task.actions.push(Action::storage(StorageStep::RaiseReplicas { class, count }));
                continue;
            }

            task.ask(format!(
                "to free the space, set `spec.numberOfReplicas` of each Longhorn volume of class \
                 {class} to {count}, and delete its extra replicas"
            ));
        }
        task
    }
}
