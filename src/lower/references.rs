//! Finds the objects that a generated object names.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::Value;

use super::object::Document;
use super::{Artifacts, Content};
use crate::manifests::references::{self, Target};
use crate::manifests::templates;
use crate::manifests::tree::Tree;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reference<'a> {
    pub kind: &'a str,
    /// `None` for a cluster-wide object.
    pub namespace: Option<&'a str>,
    pub name: &'a str,
}

impl<'a> Reference<'a> {
    /// The reference that names `object`.
    pub fn to(object: &'a Value) -> Option<Self> {
        let name = object["metadata"]["name"].as_str()?;

        // A network operator creates the attachment that pods name.
        if let Some(namespace) = object["spec"]["networkNamespace"].as_str() {
            return Some(Self { kind: ATTACHMENT, namespace: Some(namespace), name });
        }
        let namespace = object["metadata"]["namespace"].as_str();
        Some(Self { kind: object["kind"].as_str()?, namespace, name })
    }
}

impl fmt::Display for Reference<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.namespace {
            Some(namespace) => write!(f, "{} {namespace}/{}", self.kind, self.name),
            None => write!(f, "{} {}", self.kind, self.name),
        }
    }
}

const ATTACHMENT: &str = "NetworkAttachmentDefinition";

/// The references of an object, including its namespace.
pub(crate) fn of(object: &Value) -> BTreeSet<Reference<'_>> {
    let own = object["metadata"]["namespace"].as_str();
    let mut found =
        BTreeSet::from_iter(own.map(|name| Reference { kind: "Namespace", namespace: None, name }));

    for Target { kind, namespace, name, .. } in references::find(object, own) {
        found.insert(Reference { kind, namespace, name: name.string() });
    }
    for pod in templates::all(object) {
        let networks = pod["metadata"]["annotations"].string_of("k8s.v1.cni.cncf.io/networks");
        for (namespace, name) in networks.split(", ").filter_map(|entry| entry.split_once('/')) {
            found.insert(Reference { kind: ATTACHMENT, namespace: Some(namespace), name });
        }
    }
    found
}

impl Artifacts {
    /// The documents of all files whose path starts with `prefix`, each with its path.
    pub(crate) fn documents_under(&self, prefix: &str) -> Vec<(&str, &Document)> {
        let mut all = Vec::new();
        for (path, content) in &self.files {
            if let Content::Documents(documents) = content
                && path.starts_with(prefix)
            {
                all.extend(documents.iter().map(|document| (path.as_str(), document)));
            }
        }
        all
    }

    /// The names of the objects of a kind that any document refers to.
    pub(crate) fn referenced_names(&self, kind: &str) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for (_, document) in self.documents_under("") {
            for reference in of(&document.value) {
                if reference.kind == kind {
                    names.insert(reference.name.to_owned());
                }
            }
        }
        names
    }

    /// The objects that the selected files need from other files, also indirectly, by path.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only `aic build` selects files"))]
    pub(crate) fn needed_by(
        &self,
        is_selected: &dyn Fn(&str) -> bool,
    ) -> BTreeMap<&str, BTreeSet<Reference<'_>>> {
        let mut pending = Vec::new();
        let mut others = BTreeMap::new();
        for (path, document) in self.documents_under("") {
            if is_selected(path) {
                pending.push(document);
            } else if let Some(reference) = Reference::to(&document.value) {
                others.insert(reference, (path, document));
            }
        }

        let mut needed: BTreeMap<&str, BTreeSet<Reference>> = BTreeMap::new();
        while let Some(document) = pending.pop() {
            for reference in of(&document.value) {
                if let Some((path, document)) = others.remove(&reference) {
                    needed.entry(path).or_default().insert(reference);
                    pending.push(document);
                }
            }
        }
        needed
    }
}
