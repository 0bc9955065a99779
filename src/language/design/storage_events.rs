//! How the volumes of a storage driver behave when a host reboots, dies or is drained. The Helm
//! values, the kubelet's settings and the failure analysis all read these facts.

use super::{Access, Component, Design, Storage, StorageKind, Volume, Workload};

pub(crate) struct Lifecycle {
    /// The priority of the pods through which the data of a mounted volume passes, unless it is a
    /// system priority. At a shutdown, they must stop after their users.
    pub data_path_priority: Option<i64>,
    /// `attachRequired`. A ReadWriteOnce volume then stays with the pod of a dead host.
    pub attaches: bool,
    /// Whether the driver can take such a volume from its old writer, and delete that pod.
    pub fences: bool,
}

impl Lifecycle {
    /// Sources: the CSIDriver objects of TopoLVM, NFS, SMB, Lustre and BeeGFS.
    pub const MOUNTED: Self = Self { data_path_priority: None, attaches: false, fences: false };

    /// Sources: the CSIDriver objects of Ceph, WEKA and VAST. Ceph fences only after a manual
    /// taint: rook/rook, block-storage.md, "Node Loss". An unknown driver may attach, too.
    pub const ATTACHED: Self = Self { attaches: true, ..Self::MOUNTED };

    /// Source: awslabs/mountpoint-s3-csi-driver, mount-s3-priority.yaml.
    pub const MOUNTPOINT: Self = Self { data_path_priority: Some(1_000_000_000), ..Self::MOUNTED };

    /// Detaching stops the replicas that the old engine writes to. Sources in longhorn-manager
    /// 1.12.1: `handlePodDeletionIfNodeDown` and `closeVolumeDependentResources`. The chart's
    /// `longhorn-critical` has the priority.
    pub const LONGHORN: Self =
        Self { data_path_priority: Some(1_000_000_000), attaches: true, fences: true };
}

impl Storage {
    /// Whether no other pod can mount a volume while the pod of a dead host has it.
    pub(crate) fn is_exclusive(&self, access: Access) -> bool {
        access == Access::ReadWriteOncePod
            || access == Access::ReadWriteOnce && self.driver().lifecycle.attaches
    }
}

impl Design {
    /// The lowest priority of the pods that serve mounted volumes.
    pub(crate) fn data_path_priority(&self) -> Option<i64> {
        self.storages
            .iter()
            .filter_map(|storage| storage.driver().lifecycle.data_path_priority)
            .min()
    }

    /// NFS caches a directory for up to a minute, so the ranks of a job would not see a checkpoint
    /// that another host has just written. Source: nfs(5).
    pub(crate) fn shorten_nfs_caches(&mut self) {
        let jobs = self.workloads.iter().filter(|job| job.sound && job.nodes > 1);
        let volumes = jobs.filter_map(|job| Some(job.checkpoint()?.volume));

        for storage in Vec::from_iter(volumes.map(|volume| self.volumes[volume].storage)) {
            let StorageKind::Nfs(server) = &mut self.storages[storage].kind else { continue };
            let mut stated = server.options.iter().flat_map(|text| text.split(','));
            if !stated.any(|option| option.starts_with("ac") && option != "acl" || option == "noac")
            {
                server.options.push("actimeo=1".into());
            }
        }
    }

    /// Whether the pod of a service must be gone before its successor starts. Kubernetes itself
    /// ensures that only across nodes, and only for volumes that are attached.
    pub(crate) fn is_single_writer(&self, workload: &Workload) -> bool {
        workload.is_served()
            && workload.most_pods() <= 1
            && self.guarded_volumes(workload).next().is_some()
    }

    /// The ReadWriteOnce volumes that a workload can write to, and that outlive its pods.
    pub(crate) fn guarded_volumes<'a>(
        &'a self,
        workload: &'a Workload,
    ) -> impl Iterator<Item = &'a Volume> {
        let volumes = self.written_volumes(workload);
        volumes.filter(|volume| volume.access == Access::ReadWriteOnce && !volume.per_host)
    }

    /// The first Longhorn storage, if Prometheus reads the state of its volumes.
    pub(crate) fn monitored_longhorn(&self) -> Option<&Storage> {
        let is_monitored = self.cluster.observability
            && self.cluster.supplier(Component::StorageDrivers).is_bundle();
        self.storages.iter().find(|storage| is_monitored && storage.longhorn().is_some())
    }

    /// A drain moves the last replica of a volume, which needs a second host. Source:
    /// longhorn-manager 1.12.1, `shouldEvictReplica` and `canDeleteInstanceManagerPDB`.
    pub(super) fn longhorn_drain_policy(&self) -> &'static str {
        if self
            .storages
            .iter()
            .filter_map(Storage::longhorn)
            .any(|longhorn| longhorn.hosts.len() > 1)
        {
            "block-for-eviction-if-contains-last-replica"
        } else {
            "allow-if-replica-is-stopped"
        }
    }
}
