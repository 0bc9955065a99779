//! Gives the table of guarantees the objects that patches, `pod` blocks and manifests change.

use std::collections::BTreeMap;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::object::Document;
use crate::generate::lower::passes::patches::Change;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::tree::{At as _, Tree as _};
use crate::rules::guarantees::{self, Scope, Versions};
use crate::support::base::Diagnostic;

pub(crate) fn examine(c: &Compilation, bundle: &Artifacts, changes: &[Change]) -> Vec<Diagnostic> {
    let written = openings_in_manifests(c);
    if changes.is_empty() && written.is_empty() {
        return Vec::new();
    }

    let mut objects = BTreeMap::<_, Versions>::new();
    for directory in ["users/", "kubernetes/"] {
        for (_, document) in bundle.documents_under(directory) {
            if document.kind != "Node" {
                objects.entry(identity(document)).or_default().last = Some(document);
            }
        }
    }

    for change in changes {
        let versions = objects.entry(identity(&change.before)).or_default();
        versions.before.push((Some(&change.before), change.patch));
    }
    for document in &written {
        let versions = objects.entry(identity(document)).or_default();
        versions.before.push((versions.last.replace(document), document.span));
    }

    let mut by_scope = BTreeMap::<_, Vec<_>>::new();
    for ([namespace, kind, name], versions) in objects {
        let scope = match (namespace, kind) {
            ("", "Namespace") => Scope::Namespace(name),
            ("", "ClusterQueue" | "Queue") => Scope::Queue(name),
            ("", _) => Scope::Cluster,
            _ => Scope::Namespace(namespace),
        };
        by_scope.entry(scope).or_default().push(versions);
    }
    guarantees::check_objects(&c.context(), &by_scope)
}

fn identity(Document { value, kind, .. }: &Document) -> [&str; 3] {
    let metadata = value.at("metadata");
    [metadata.string_of("namespace"), kind, metadata.string_of("name")]
}

/// The user's objects that can lift a restriction of the network.
fn openings_in_manifests(c: &Compilation) -> Vec<Document> {
    let mut documents = Vec::new();
    for object in c.manifests.iter().flat_map(|manifest| &manifest.objects) {
        let is_on_host = object.pods.iter().any(|pods| pods.node.is_on("spec.hostNetwork"));
        if !is_on_host && !object.is(kinds::NETWORK_POLICY) {
            continue;
        }

        let mut value = object.root.json();
        value["metadata"] = serde_json::json!({ "name": object.name, "namespace": object.home });
        let span = object.root.span_at("metadata.name");
        documents.push(Document::of(value, String::new(), span));
    }
    documents
}
