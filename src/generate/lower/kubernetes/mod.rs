//! Generates `kubernetes/`, which contains the objects that are applied to the API server.

pub(crate) mod admission;
pub(crate) mod constraints;
mod dashboards;
mod dra;
pub mod gateways;
pub mod gpu;
pub(crate) mod namespaces;
pub(crate) mod node_selection;
pub(super) mod nodes;
mod observability;
mod pods;
mod policy;
mod rdma;
pub(super) mod scheduling;
pub mod storage;
pub(crate) mod workloads;

pub(crate) use rdma::gke::PLUGIN_HOST_PATH as GKE_PLUGIN;
pub use scheduling::QUEUE_LABEL;
pub use workloads::incomplete;

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Toleration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::{Metadata, NamespaceResourceScope, Resource};
use serde::Serialize;

use super::kinds::{Kustomization, KustomizePatch, StringMap, non_empty, tolerations};
use super::object::{Document, ObjectBuilder};
use super::{Artifacts, FolderSettings};
use crate::generate::Compilation;
use crate::language::design::{
    Component, ControlPlane, Design, Origin, Pool, PoolId, Supplier, Workload,
};
use crate::plan::nodes::NodeTaint;
use crate::plan::nodes::privileges::DevicePrivileges;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::Order as _;
use crate::support::base::folder::Folder;

pub use rdma::drained_at_once;
pub(crate) use rdma::planned_attachments;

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
    pub(super) fn new(compilation: &'a Compilation) -> Self {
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
    fn workload_object(&self, workload: &Workload, object: impl Namespaced) -> Document {
        self.maker.namespaced(&workload.at, &workload.namespace, &workload.name, object)
    }

    /// A monitoring object whose source is the cluster's `observability` block.
    fn monitoring_object(&self, name: &str, object: impl Namespaced) -> Document {
        self.for_prometheus((&self.design().cluster.at, "observability"), name, object)
    }

    /// An object that Prometheus reads. For an existing Prometheus, the object gets the labels that
    /// Prometheus selects, and an `aic-` prefix to avoid name conflicts.
    fn for_prometheus(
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

    fn device_privileges(&self) -> &'a BTreeMap<String, DevicePrivileges> {
        self.compilation.device_privileges()
    }

    fn supplier(&self, component: Component) -> Supplier {
        self.design().cluster.supplier(component)
    }

    /// The control plane, unless a provider manages it.
    fn self_managed_control_plane(&self) -> Option<&'a ControlPlane> {
        self.design().control_plane.as_ref().filter(|plane| !plane.managed)
    }

    /// A node selector that matches exactly the nodes of a pool.
    fn selector(&self, pool: &Pool) -> StringMap {
        crate::plan::nodes::selector(self.design(), pool)
    }

    fn taints(&self, pool: PoolId) -> &'a [NodeTaint] {
        &self.compilation.nodes.taints[pool]
    }

    /// The tolerations that pods need to run in a pool.
    fn tolerations(&self, pool: PoolId) -> Vec<Toleration> {
        tolerations(self.taints(pool))
    }

    /// The tolerations of the pods that must also run on a host with a failed GPU.
    fn agent_tolerations(&self, pool: PoolId) -> Vec<Toleration> {
        tolerations(&self.compilation.nodes.agent_taints[pool])
    }
}

/// Any namespaced Kubernetes object.
trait Namespaced:
    Resource<Scope = NamespaceResourceScope> + Metadata<Ty = ObjectMeta> + Serialize
{
}

impl<K> Namespaced for K where
    K: Resource<Scope = NamespaceResourceScope> + Metadata<Ty = ObjectMeta> + Serialize
{
}

/// Adds a comment to the first document only, to avoid repeating it throughout the file.
fn explain_first(mut documents: Vec<Document>, pointer: &str, reason: &str) -> Vec<Document> {
    if let Some(first) = documents.first_mut() {
        first.reasons.push((pointer.to_owned(), reason.to_owned()));
    }
    documents
}

/// Generates `kubernetes/`.
pub fn lower(compilation: &Compilation, artifacts: &mut Artifacts) {
    let input = Input::new(compilation);
    namespaces::lower(&input, artifacts);
    gpu::lower(&input, artifacts);
    rdma::lower(&input, artifacts);
    use_images_of_other_versions(compilation, artifacts);
    storage::lower(&input, artifacts);
    policy::lower(&input, artifacts);
    constraints::lower(compilation, artifacts);
    observability::lower(&input, artifacts);
    dashboards::lower(&input, artifacts);
    gateways::lower(&input, artifacts);
    workloads::lower(&input, artifacts);
    // This step follows all pods, because it generates the PriorityClasses that they name.
    scheduling::lower(&input, artifacts);
    admission::lower(&input, artifacts);
    nodes::lower(&input, artifacts);
    kustomizations(artifacts);
}

/// Adds a `kustomization.yaml` to each directory.
fn kustomizations(artifacts: &mut Artifacts) {
    for (folder, names) in folders(artifacts) {
        let settings = artifacts.folders.remove(&folder).unwrap_or_default();
        let kustomization = kustomization(names, settings);
        let document = Document::configuration(&kustomization, "cluster", Default::default());
        artifacts.objects(format!("{folder}/kustomization.yaml"), vec![document]);
    }
}

/// The entries of each directory. The root kustomization excludes nodes/, because a Node that is
/// applied before its host joins loses its taints.
fn folders(artifacts: &Artifacts) -> BTreeMap<String, BTreeSet<String>> {
    let mut folders: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let applied = artifacts.files.keys().filter(|path| BundlePath(path).holds_objects());
    for (parent, name) in applied.flat_map(|path| ancestors(path)) {
        folders.entry(parent.to_owned()).or_default().insert(name.to_owned());
    }
    folders
}

/// The (directory, entry) pairs from a file up to the root. Stops early at nodes/.
fn ancestors(path: &str) -> impl Iterator<Item = (&str, &str)> {
    std::iter::successors(path.rsplit_once('/'), |(parent, _)| parent.rsplit_once('/'))
        .take_while(|step| *step != ("kubernetes", Folder::Nodes.name()))
}

fn kustomization(names: BTreeSet<String>, settings: FolderSettings) -> Kustomization {
    Kustomization {
        namespace: settings.namespace,
        resources: in_order(applied(names, &settings.patches)),
        transformers: None,
        patches: non_empty(settings.patches),
    }
}

/// The entries of a directory, except patch files.
fn applied(names: BTreeSet<String>, patches: &[KustomizePatch]) -> Vec<String> {
    let is_patch = |name: &String| patches.iter().any(|patch| patch.path == *name);
    names.into_iter().filter(|name| !is_patch(name)).collect()
}

/// Kustomize keeps the order of resources for objects that it does not sort.
fn in_order(mut resources: Vec<String>) -> Vec<String> {
    resources.order_by_key(|name| apply_order(name));
    resources
}

/// The position of a directory in the apply order. Files follow all directories.
fn apply_order(name: &str) -> usize {
    Folder::ALL.iter().position(|f| f.name() == name).unwrap_or(Folder::ALL.len())
}

fn use_images_of_other_versions(compilation: &Compilation, artifacts: &mut Artifacts) {
    for release in
        compilation.addons.releases.iter().filter(|release| release.other_version().is_some())
    {
        for content in artifacts.files.values_mut() {
            let super::Content::Documents(documents) = content else { continue };
            for document in documents {
                release.adapt_object(&mut document.value);
            }
        }
    }
}
