//! What the bundle grants to a pod: an account, devices and privileges. They are decided before a
//! generated pod is built, or a manifest is completed.

mod written;

use std::collections::BTreeMap;

use super::privileges::{DevicePrivileges, Privileges};
use super::resources::is_gpu;
use super::{Nodes, PodShape, Resources};
use crate::k8s::manifests::Manifest;
use crate::language::design::devices::{Division, Gpus};
use crate::language::design::{Addition, Capability, Design, Pool, PoolId, Workload, WorkloadWord};
pub(crate) use written::Written;

pub(crate) struct Grants {
    pub namespace: String,
    pub account: Account,
    /// The pool of the first node that can run the pod.
    pub pool: Option<PoolId>,
    pub gpus: PodGpus,
    pub rails: Rails,
    /// The requests that the bundle adds to a manifest's pod.
    pub added: Resources,
    pub privileges: Privileges,
}

#[derive(PartialEq, Eq)]
pub(crate) enum Account {
    /// The namespace's `default`, which other pods use too.
    Shared,
    Named(String),
    /// The bundle creates it for a manifest's pod, to grant it privileges.
    Added(String),
}

impl Account {
    fn of_generated(design: &Design, part: &Workload, privileges: &Privileges) -> Self {
        if let Some(name) = &part.service_account {
            return Self::Named(name.clone());
        }

        // A grant to the namespace's `default` account would also reach other people's pods.
        let receives_grant = privileges.need_constraint()
            && design.cluster.distribution.has(Capability::PodConstraints);
        if receives_grant || design.adds(Addition::OwnAccounts) {
            return Self::Named(part.name.clone());
        }
        Self::Shared
    }

    pub fn name(&self) -> Option<&str> {
        match self {
            Self::Shared => None,
            Self::Named(name) | Self::Added(name) => Some(name),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct PodGpus {
    pub count: i128,
    pub kind: GpuKind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum GpuKind {
    Whole,
    MigInstance,
    Partition,
    TimeSlice,
    MpsShare,
}

/// How a pod gets the RDMA ports of its pool.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rails {
    None,
    /// The bundle adds them.
    Added,
    /// Its manifest requests them.
    Requested,
    /// It says that it uses RDMA, but gets its devices in another way, such as by a patch.
    Prepared,
}

/// The GPUs or MIG instances of each pod of a workload that has no roles, or of one role.
pub(crate) fn requested_gpus(part: &Workload) -> i64 {
    part.slice.as_ref().map_or(part.gpus, |(_, count)| *count)
}

/// The most that any pod of a workload requests.
pub(crate) fn most_gpus(workload: &Workload) -> i64 {
    match (&workload.slice, workload.roles()) {
        (Some(_), _) | (None, []) => requested_gpus(workload),
        (None, roles) => roles.iter().map(|role| role.gpus).max().unwrap_or(0),
    }
}

impl PodGpus {
    /// `pool` is `None` if no node is known to run the pod.
    pub fn of(design: &Design, pool: Option<&Pool>, shape: &PodShape) -> Self {
        let requests = shape.requests.iter().filter(|(name, _)| is_gpu(name));
        let count = requests.map(|(_, count)| count).sum();

        let kind = match pool.and_then(|pool| Gpus::of(design, pool)) {
            Some(gpus) => GpuKind::of(gpus),
            None if shape.requests.keys().any(|name| name.contains("/mig-")) => {
                GpuKind::MigInstance
            }
            None => GpuKind::Whole,
        };
        Self { count, kind }
    }
}

impl GpuKind {
    pub fn of(gpus: Gpus) -> Self {
        match gpus.division {
            _ if gpus.uses_mps() => Self::MpsShare,
            Division::Mig(_) => Self::MigInstance,
            _ if gpus.sharing.is_some() => Self::TimeSlice,
            Division::Partitions(2..) => Self::Partition,
            Division::Whole | Division::Partitions(_) => Self::Whole,
        }
    }
}

impl Grants {
    /// The pod of a workload, of one of its roles, or of one of its jobs.
    pub fn generated(design: &Design, id: PoolId, part: &Workload, shape: &PodShape) -> Self {
        let pool = &design.pools[id];
        let gpus = PodGpus::of(design, Some(pool), shape.asked());
        let rails = match (part.rdma, pool.offers_rdma()) {
            (true, true) => Rails::Added,
            (true, false) => Rails::Prepared,
            (false, _) => Rails::None,
        };

        let devices = DevicePrivileges {
            locks_memory: rails != Rails::None,
            shares_ipc: gpus.count > 0 && DevicePrivileges::of_pool(design, pool).shares_ipc,
        };
        let privileges = Privileges { devices, ..Privileges::stated(design, part) };

        Self {
            namespace: part.namespace.clone(),
            account: Account::of_generated(design, part, &privileges),
            pool: Some(id),
            gpus,
            rails,
            added: Resources::new(),
            privileges,
        }
    }
}

impl Nodes {
    /// The grants of every pod that the bundle declares, with its workload.
    pub(crate) fn grants<'a>(
        &self,
        design: &'a Design,
        manifests: &[Manifest],
    ) -> Vec<(&'a Workload, Grants)> {
        let mut all = Vec::new();
        for (id, workload) in design.workloads.with_ids() {
            let Some(pool) = design.pool_of(workload) else { continue };
            if workload.word() == WorkloadWord::Manifest {
                continue;
            }
            for (part, shape) in workload.parts().iter().zip(&self.pods[id]) {
                all.push((workload, Grants::generated(design, pool, part, shape)));
            }
        }

        // A file that is only checked must run in the cluster as it is without that file.
        for manifest in manifests.iter().filter(|manifest| manifest.survey.is_none()) {
            for ((object, pods), shape) in manifest.started().zip(&self.pods[manifest.workload]) {
                let written = Written { manifests, manifest, object, pods };
                let pod = Grants::written(design, self, written, shape);
                all.push((&design.workloads[manifest.workload], pod));
            }
        }
        all
    }

    /// The namespaces in which declared pods, or the users of a queue, need device privileges.
    pub(crate) fn device_privileges(
        &self,
        design: &Design,
        manifests: &[Manifest],
    ) -> BTreeMap<String, DevicePrivileges> {
        let mut all = BTreeMap::<String, DevicePrivileges>::new();
        for queue in &design.queues {
            for name in &queue.namespaces {
                let privileges = all.entry(name.clone()).or_default();
                for pool in &queue.pools {
                    privileges.add(DevicePrivileges::of_pool(design, &design.pools[*pool]));
                }
            }
        }
        for (_, pod) in self.grants(design, manifests) {
            all.entry(pod.namespace).or_default().add(pod.privileges.devices);
        }

        all.retain(|_, privileges| privileges.are_needed());
        all
    }
}
