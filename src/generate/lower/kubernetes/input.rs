//! What the generator of each directory reads, and the objects that several of them build alike.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::Toleration;

use super::super::kinds::{StringMap, tolerations};
use super::super::object::{Document, Namespaced, ObjectBuilder};
use crate::generate::Compilation;
use crate::language::design::{
    Component, ControlPlane, Design, Origin, Pool, PoolId, Supplier, Workload,
};
use crate::plan::nodes::NodeTaint;
use crate::plan::nodes::privileges::DevicePrivileges;

/// The name of the policy that lets the pods of a namespace reach the API servers.
pub(crate) const API_POLICY: &str = "allow-kube-apiserver";

/// The shared input for generating each directory.
pub struct Input<'a> {
    /// The compiled design and its plan.
    pub compilation: &'a Compilation,
    /// Builds objects with the standard metadata.
    pub maker: ObjectBuilder<'a>,
}

impl<'a> Input<'a> {
    pub(in crate::generate::lower) fn new(compilation: &'a Compilation) -> Self {
        Self { compilation, maker: ObjectBuilder { design: &compilation.design } }
    }

    /// The design being lowered.
    pub fn design(&self) -> &'a Design {
        &self.compilation.design
    }

    /// The GPU pools that have hosts. A pool that several sites declare can be empty at one site.
    pub fn gpu_pools(&self) -> impl Iterator<Item = (PoolId, &'a Pool)> {
        self.design().pools.with_ids().filter(|(_, p)| p.gpu.is_some() && !p.hosts.is_empty())
    }

    /// The RDMA pools that have hosts.
    pub fn rdma_pools(&self) -> impl Iterator<Item = (PoolId, &'a Pool)> {
        self.design().pools.with_ids().filter(|(_, p)| p.rdma.is_some() && !p.hosts.is_empty())
    }

    /// An object with the workload's name and namespace.
    pub(super) fn workload_object(&self, workload: &Workload, object: impl Namespaced) -> Document {
        self.compilation.cluster().workload_object(workload, object)
    }

    /// A monitoring object whose source is the cluster's `observability` block.
    pub(super) fn monitoring_object(&self, name: &str, object: impl Namespaced) -> Document {
        self.for_prometheus((&self.design().cluster.at, "observability"), name, object)
    }

    /// An object that Prometheus reads. For an existing Prometheus, the object gets the labels that
    /// Prometheus selects, and an `aic-` prefix to avoid name conflicts.
    pub(super) fn for_prometheus(
        &self,
        origin: (&Origin, &str),
        name: &str,
        object: impl Namespaced,
    ) -> Document {
        let cluster = &self.design().cluster;
        if !cluster.supplier(Component::Prometheus).is_owner() {
            return self.maker.namespaced(origin, cluster.monitoring(), name, object);
        }
        let document =
            self.maker.namespaced(origin, cluster.monitoring(), &format!("aic-{name}"), object);
        cluster
            .names
            .monitor_labels
            .iter()
            .fold(document, |document, (key, value)| document.label(key, value))
    }

    pub(super) fn device_privileges(&self) -> &'a BTreeMap<String, DevicePrivileges> {
        self.compilation.device_privileges()
    }

    pub(super) fn supplier(&self, component: Component) -> Supplier {
        self.design().cluster.supplier(component)
    }

    /// The control plane, unless a provider manages it.
    pub(super) fn self_managed_control_plane(&self) -> Option<&'a ControlPlane> {
        self.design().control_plane.as_ref().filter(|plane| !plane.managed)
    }

    /// A node selector that matches exactly the nodes of a pool.
    pub(super) fn selector(&self, pool: &Pool) -> StringMap {
        crate::plan::nodes::selector(self.design(), pool)
    }

    pub(super) fn taints(&self, pool: PoolId) -> &'a [NodeTaint] {
        &self.compilation.nodes.taints[pool]
    }

    /// The tolerations that pods need to run in a pool.
    pub(super) fn tolerations(&self, pool: PoolId) -> Vec<Toleration> {
        tolerations(self.taints(pool))
    }

    /// The tolerations of the pods that must also run on a host with a failed GPU.
    pub(super) fn agent_tolerations(&self, pool: PoolId) -> Vec<Toleration> {
        tolerations(&self.compilation.nodes.agent_taints[pool])
    }
}

/// Adds a comment to the first document only, to avoid repeating it throughout the file.
pub(super) fn explain_first(
    mut documents: Vec<Document>,
    pointer: &str,
    reason: &str,
) -> Vec<Document> {
    if let Some(first) = documents.first_mut() {
        first.reasons.push((pointer.to_owned(), reason.to_owned()));
    }
    documents
}
