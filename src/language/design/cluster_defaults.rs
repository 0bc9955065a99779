//! What the cluster adds to objects that say nothing: a StorageClass and a GPU toleration.

use super::Capability;
use super::{
    Component, Design, PartKind, Provisioner, Storage, StorageId, StorageKind, StorageWord,
};

/// Source: k3s-io/k3s, the default of `--default-local-storage-path`.
pub(crate) const K3S_VOLUMES: &str = "/var/lib/rancher/k3s/storage";

/// This list replaces that of kubeadm, k3s and RKE2, so it repeats their plugin.
const ADMISSION_PLUGINS: &str = "NodeRestriction,ExtendedResourceToleration";

impl Storage {
    /// The StorageClass of the bundle that creates a volume for an ordinary PVC.
    pub(crate) fn dynamic_class(&self) -> Option<String> {
        let part = |kind| self.parts().iter().position(|part| part.kind == kind);
        match &self.kind {
            StorageKind::Ceph(_) => {
                Some(self.class(Some(part(PartKind::Block).or(part(PartKind::Filesystem))?)))
            }
            StorageKind::LocalNvme(local) if local.provisioner == Provisioner::Static => None,
            StorageKind::Lustre(_)
            | StorageKind::S3 { .. }
            | StorageKind::Mounted { .. }
            | StorageKind::External { .. } => None,
            _ => Some(self.class(None)),
        }
    }
}

impl Design {
    /// Whether the bundle installs Kubernetes, so that nobody else has chosen its defaults.
    pub(crate) fn installs_cluster(&self) -> bool {
        self.cluster.supplier(Component::Hosts).is_bundle()
    }

    /// Whether Multus attaches some pods to another network than the pod network.
    pub(crate) fn has_secondary_networks(&self) -> bool {
        self.pools.iter().any(|pool| pool.rdma.is_some())
            || self.workloads.iter().any(|workload| workload.interface.is_some())
    }

    /// The directories on the hosts that hold volumes.
    pub(crate) fn host_directories(&self) -> std::collections::BTreeSet<String> {
        let of_volumes = self.volumes.iter().filter_map(|it| it.host.and(it.existing.clone()));
        let of_storages = self.storages.iter().filter_map(|storage| storage.folder());
        crate::support::base::compact::set_of(of_storages.chain(of_volumes))
    }

    /// The class in which jobs claim their scratch space. Only a class that the bundle generates,
    /// and that creates volumes, needs such a twin, because it keeps the data of deleted PVCs.
    pub(crate) fn scratch_class(&self, id: StorageId, part: Option<usize>) -> Option<String> {
        let storage = &self.storages[id];
        let is_class_of_k3s = matches!(storage.kind, StorageKind::LocalPath(_))
            && self.cluster.distribution.packages_driver(storage.word())
            && storage.name == super::distributions::K3S_CLASS
            && !self.replaces_local_path();
        let creates_volumes = self.created_ebs_class(storage).is_some()
            || storage.ceph().is_some()
            || storage.dynamic_class().is_some();

        (creates_volumes && !is_class_of_k3s).then(|| storage.class(part) + super::SCRATCH_SUFFIX)
    }

    /// The hosts upload backups themselves, so a bucket without volumes needs no driver.
    pub(crate) fn needs_driver(&self, storage: &Storage) -> bool {
        let is_own = |id: StorageId| self.storages[id].name == storage.name;
        let backup = self.control_plane.as_ref().and_then(|plane| plane.backup.as_ref());

        let has_only_backups = backup.is_some_and(|backup| is_own(backup.storage))
            && storage.dynamic_class().is_none()
            && !self.volumes.iter().any(|volume| volume.sound && is_own(volume.storage));
        !has_only_backups
    }

    /// The storages that can be the default.
    pub(crate) fn default_storage_candidates(&self) -> Vec<&Storage> {
        if !self.installs_cluster() {
            return Vec::new();
        }

        let is_candidate = |storage: &&Storage| {
            storage.sound
                && storage.is_default != Some(false)
                && storage.dynamic_class().is_some()
                && !self.has_only_existing_data(storage)
        };
        self.storages.iter().filter(is_candidate).collect()
    }

    pub(crate) fn default_storage(&self) -> Option<&Storage> {
        let candidates = self.default_storage_candidates();
        if let Some(chosen) = candidates.iter().find(|storage| storage.is_default == Some(true)) {
            return Some(chosen);
        }

        // A driver that someone else installs can bring a default class.
        let has_other_classes = self.cluster.supplier(Component::StorageDrivers).is_owner()
            || self
                .storages
                .iter()
                .any(|storage| matches!(storage.kind, StorageKind::External { .. }));
        let is_implied = !has_other_classes;
        if is_implied && candidates.len() == 1 { Some(candidates[0]) } else { None }
    }

    /// The class of the PVCs that name none, as far as the design knows it.
    pub(crate) fn default_class(&self) -> Option<String> {
        let packaged = self.cluster.distribution.local_class().map(str::to_owned);
        self.default_storage().and_then(Storage::dynamic_class).or(packaged)
    }

    /// At each start, k3s marks its class `local-path` as the default, and as one that deletes
    /// volumes. This is the storage for which the bundle provides that class and its provisioner.
    pub(crate) fn local_path_replacement(&self) -> Option<&Storage> {
        let packaged = self.cluster.distribution.local_class()?;
        let is_declared = |storage: &&Storage| {
            storage.name == packaged && storage.word() == StorageWord::LocalPath
        };

        let declared = self.storages.iter().find(is_declared);
        if declared.is_some() && self.installs_cluster() {
            declared
        } else {
            self.default_storage()
        }
    }

    pub(crate) fn replaces_local_path(&self) -> bool {
        self.local_path_replacement().is_some()
    }

    /// The API server's `enable-admission-plugins`, if the bundle sets it.
    pub(crate) fn admission_plugins(&self) -> Option<&'static str> {
        let is_configured =
            self.installs_cluster() && !self.cluster.distribution.has(Capability::OwnInstaller);
        is_configured.then_some(ADMISSION_PLUGINS)
    }

    /// Whether a pod tolerates the `NoSchedule` taint of each extended resource that it requests.
    /// Sources for EKS, GKE and AKS: the providers' lists of admission controllers.
    pub(crate) fn tolerates_requested_resources(&self) -> bool {
        self.cluster.supplier(Component::ControlPlane).is_distribution()
            || self.admission_plugins().is_some()
    }
}
