//! The pod template that all controllers share.

mod collectives;
mod container;
mod data;
mod devices;
mod picked;
mod reasons;
mod spec;
mod topology_file;
mod transfer;
mod volumes;

use std::cell::OnceCell;

pub(super) use container::hide_gpus;
pub(crate) use devices::{Devices, Mounted};
pub(super) use spec::preferred;

use super::rails::ports_of;
use super::{Cluster, storage};
use crate::language::design::{Addition, Pool, PoolId, Rdma, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::grants::{Grants, Rails};
use crate::plan::nodes::placement::packing::Packed;
use crate::plan::nodes::rack_nvlink::RackNvlink;
use crate::plan::nodes::resources::RailPort;

/// What placement has found for a server. It changes no request, and no host that admits a pod.
#[derive(Clone, Copy, Default)]
pub struct Room {
    /// Set if the replicas share hosts with other small servers.
    pub packed: Option<Packed>,
    /// Why a rollout cannot start a new pod beside the old ones.
    pub obstacle_to_surge: Option<&'static str>,
}

/// Builds the pod template of a workload or role.
pub struct Template<'a> {
    pub cluster: Cluster<'a>,
    pub workload: &'a Workload,
    /// It differs from `workload` only for a run of `aic job`, which has its own name, but keeps
    /// the label and the shared objects of the bundle.
    pub in_bundle: &'a Workload,
    /// The workload as declared in the design. For a role, this is the parent workload.
    pub declared: &'a Workload,
    pub pool_id: PoolId,
    pub pool: &'a Pool,
    /// What the fields ask for, before any `pod` block or patch.
    pub shape: &'a PodShape,
    pub room: Room,
    pub(super) grants: Grants,
    devices: OnceCell<Devices>,
}

impl<'a> Template<'a> {
    /// `workload` is a part of `declared`.
    pub fn new(
        cluster: Cluster<'a>,
        declared: &'a Workload,
        workload: &'a Workload,
        pool_id: PoolId,
        shape: &'a PodShape,
    ) -> Self {
        let (pool, shape) = (&cluster.design.pools[pool_id], shape.asked());
        let grants = Grants::generated(cluster.design, pool_id, workload, shape);
        let (in_bundle, devices) = (workload, OnceCell::new());
        let room = Room::default();
        Self { cluster, workload, in_bundle, declared, pool_id, pool, shape, room, grants, devices }
    }

    pub(super) fn adds(&self, addition: Addition) -> bool {
        self.cluster.design.adds(addition)
    }

    /// Whether the bundle creates a ServiceAccount for the pods.
    pub fn has_own_account(&self) -> bool {
        self.workload.service_account.is_none() && self.grants.account.name().is_some()
    }

    /// Whether the pod gets RDMA ports.
    pub(super) fn uses_rdma(&self) -> bool {
        self.grants.rails == Rails::Added
    }

    pub(super) fn rack_nvlink(&self) -> RackNvlink {
        let gpus = self.grants.gpus.count as i64;
        RackNvlink::of(self.cluster.design, self.pool, self.workload.nodes, gpus)
    }

    /// The pool's RDMA ports, in rail order.
    pub(super) fn ports(&self) -> Vec<RailPort> {
        ports_of(self.cluster.design, self.pool)
    }

    /// Whether the workload sets `variable` in `env`.
    pub(super) fn sets_env(&self, variable: &str) -> bool {
        self.workload.env.iter().any(|(name, _)| name == variable)
    }

    /// Whether the pod uses GPUDirect Storage.
    pub(super) fn uses_gds(&self) -> bool {
        storage::is_direct(self.cluster.design, self.workload)
    }

    /// Whether the pod uses the GKE RDMA networks, one per rail.
    pub(super) fn on_gke(&self) -> bool {
        self.workload.rdma && self.pool.rdma.as_ref().is_some_and(|r| r.mode == Rdma::Gke)
    }
}
