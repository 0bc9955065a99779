//! Stops Flux and Argo CD from deleting objects that contain data.
//!
//! Sources: <https://fluxcd.io/flux/components/kustomize/kustomizations/#prune> and
//! <https://argo-cd.readthedocs.io/en/latest/user-guide/sync-options/>.

use crate::generate::lower::object::Document;

/// The annotation that exempts an object from Flux garbage collection.
pub const FLUX: (&str, &str) = ("kustomize.toolkit.fluxcd.io/prune", "disabled");
/// The annotation that keeps an object when it leaves Git, or when its Application is deleted.
pub const ARGO_CD: (&str, &str) = ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false");
/// Both are always set, so that they are in place before the GitOps controller changes.
pub const ANNOTATIONS: [(&str, &str); 2] = [FLUX, ARGO_CD];

/// The kinds whose deletion deletes data.
pub const KINDS: [&str; 9] = [
    "Namespace",
    "CustomResourceDefinition",
    "PersistentVolumeClaim",
    "PersistentVolume",
    "CephCluster",
    "CephFilesystem",
    "CephFilesystemSubVolumeGroup",
    "CephObjectStore",
    "CephBlockPool",
];

/// The kinds that are never pruned. `aic` applies its own Nodes with a script, but a manifest of
/// the user can contain one.
pub(crate) fn kept_kinds() -> impl Iterator<Item = &'static str> {
    KINDS.into_iter().chain(["Node"])
}

/// Exempts one object from pruning.
pub fn protect(document: &mut Document) {
    for (key, value) in ANNOTATIONS {
        document.value["metadata"]["annotations"][key] = value.into();
    }
}
