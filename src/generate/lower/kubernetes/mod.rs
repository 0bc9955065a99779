//! Generates `kubernetes/`, which contains the objects that are applied to the API server.
//! tests/repository/layers.rs has the order in which these modules may import each other.

pub(crate) mod admission;
pub(crate) mod constraints;
mod dashboards;
pub mod gateways;
pub mod gpu;
mod input;
pub(crate) mod namespaces;
pub(crate) mod node_selection;
pub(crate) mod nodes;
mod observability;
mod pods;
mod policy;
mod policy_objects;
mod rdma;
pub(super) mod scheduling;
pub mod storage;
mod tenants;
pub(crate) mod workloads;

pub(crate) use input::API_POLICY;
pub use input::Input;
use input::explain_first;
pub use workloads::incomplete;

use std::collections::{BTreeMap, BTreeSet};

use super::kinds::{Kustomization, KustomizePatch, non_empty};
use super::object::{Document, Namespaced};
use super::{Artifacts, FolderSettings};
use crate::generate::Compilation;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::Order as _;
use crate::support::base::folder::Folder;

pub use rdma::drained_at_once;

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
