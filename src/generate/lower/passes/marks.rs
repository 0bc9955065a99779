//! Marks the objects that contain data, and gives each applied object its owner.

use serde_json::{Value, json};

use crate::generate::lower::artifacts::owner::{self, MARK};
use crate::generate::lower::artifacts::protect::{KINDS, protect};
use crate::generate::lower::object::Document;
use crate::generate::lower::{Artifacts, Content};
use crate::k8s::manifests::tree::At as _;
use crate::language::design::Design;
use crate::support::base::bundle_path::{Area, BundlePath, KUSTOMIZATION};

/// Exempts every generated object that contains data.
pub(crate) fn protect_data(artifacts: &mut Artifacts) {
    for content in artifacts.files.values_mut() {
        let Content::Documents(documents) = content else { continue };
        documents.iter_mut().filter(|document| KINDS.contains(&&*document.kind)).for_each(protect);
        documents.iter_mut().for_each(add_rook_finalizer);
    }
}

/// Rook rewrites the spec of an object when it adds its finalizer. The next apply would revert
/// that, and restart the OSDs. Source: rook, pkg/operator/ceph/controller/finalizer.go.
fn add_rook_finalizer(document: &mut Document) {
    let kind = &*document.kind;
    if ["CephCluster", "CephFilesystem", "CephBlockPool", "CephObjectStore"].contains(&kind) {
        let finalizer = format!("{}.ceph.rook.io", kind.to_lowercase());
        document.value["metadata"]["finalizers"] = serde_json::json!([finalizer]);
    }
}

/// Only the metadata of an object gets the mark, because a new label in a pod template would
/// restart its pods. Must run after the patches, which can replace the labels.
pub(crate) fn mark_owner(design: &Design, artifacts: &mut Artifacts) {
    let owner = owner::name(design);

    let mut manifests = Vec::new();
    for (path, content) in &mut artifacts.files {
        let path = BundlePath(path);
        match content {
            Content::Documents(documents) if is_applied_with_kubectl(path) => {
                for document in documents {
                    mark_object(&mut document.value, &owner);
                }
            }
            Content::Text(_) if path.workload().is_some() && path.holds_objects() => {
                manifests.push(path.sibling(KUSTOMIZATION));
            }
            _ => {}
        }
    }

    // A user's manifest stays as it was written.
    for path in manifests {
        if let Some(Content::Documents(documents)) = artifacts.files.get_mut(&path) {
            for document in documents {
                document.value["labels"] = json!([{ "pairs": { MARK: owner } }]);
            }
        }
    }
}

fn is_applied_with_kubectl(path: BundlePath) -> bool {
    match path.area() {
        Area::Kubernetes => true,
        Area::Install => matches!(path.release(), Some("flux" | "argocd" | "argocd-waves" | "olm")),
        Area::ControlPlane => path.file_name() == "flowcontrol.yaml",
        _ => path.0.starts_with("acceptance/"),
    }
}

fn mark_object(object: &mut Value, owner: &str) {
    if !object.at("kind").is_string() || !object.at("metadata").at("name").is_string() {
        return;
    }

    // A patch can leave a value of the wrong type, which a rule reports.
    let labels = &mut object["metadata"]["labels"];
    if labels.is_object() || labels.is_null() {
        labels[MARK] = owner.into();
    }
}
