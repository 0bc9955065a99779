//! Which documents a `patch` declaration selects, and what it makes of them.

use std::collections::BTreeSet;

use serde_json::Value;

use super::merge;
use super::object::Document;
use crate::k8s::manifests::kinds::group_of;
use crate::k8s::manifests::tree::{At as _, Tree as _};
use crate::language::design::{Controller, Design, Patch, Workload};
use crate::support::base::bundle_path::KUBELET_DROP_IN;
use crate::support::base::patterns::Patterns;

/// The design's patches, read from their declarations and files.
#[derive(Default)]
pub(crate) struct Patches {
    /// In the order of the declarations. The body of a patch that cannot be read is null.
    pub bodies: Vec<Value>,
    targets: Patterns,
}

impl Patches {
    pub fn new(design: &Design, bodies: Vec<Value>) -> Self {
        Self { bodies, targets: Patterns::new(design.patches.iter().map(|patch| &*patch.target)) }
    }

    /// The positions of the patches that select a document, in order.
    pub fn selecting(&self, design: &Design, path: &str, object: &Value) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        if self.bodies.is_empty() {
            return found;
        }

        for name in names(path, object) {
            for position in self.targets.matching(&name) {
                let patch = &design.patches[position];
                // A pattern such as `*/*` is for objects, although it also matches some paths.
                let names_file =
                    [".yaml", KUBELET_DROP_IN].iter().any(|ending| patch.target.ends_with(ending));
                let has_kind = patch.kind.as_ref().is_none_or(|kind| object["kind"] == *kind);
                if (name != path || names_file) && has_kind {
                    found.insert(position);
                }
            }
        }
        found
    }
}

/// The names by which a target can select a document.
pub(crate) fn names(path: &str, value: &Value) -> Vec<String> {
    let (mut names, metadata) = (Vec::new(), value.at("metadata"));
    if let (Some(kind), Some(name)) = (value.at("kind").as_str(), metadata.at("name").as_str()) {
        names.push([kind, name].join("/"));
        names.extend(metadata.at("namespace").as_str().map(|home| [kind, home, name].join("/")));
    }
    names.push(path.into());
    names
}

/// Applies a JSON patch.
pub(crate) fn apply_operations(new: &mut Value, body: &Value) -> Result<(), String> {
    let operations: json_patch::Patch =
        serde_json::from_value(body.clone()).map_err(|error| error.to_string())?;
    // Only `copy` adds more than the patch contains.
    let mut copied = 0;
    for (index, operation) in operations.0.chunks(1).enumerate() {
        if let [json_patch::PatchOperation::Copy(copy)] = operation {
            copied += new.pointer(copy.from.as_str()).map_or(0, |from| from.to_string().len());
        }
        if copied > 3 << 20 {
            return Err("its `copy` operations exceed the object size limit of 3 MiB".into());
        }
        json_patch::patch(new, operation).map_err(|mut error| {
            error.operation = index;
            error.to_string()
        })?;
    }
    Ok(())
}

/// Whether each submission of the document can have another name.
fn is_nameless_template(design: &Design, document: &Document) -> bool {
    let object = &document.value;
    let is_template =
        |workload: &Workload| workload.replicas == 0 && *workload.at.source == *document.source;

    // The ranks of a job find the first pod by a DNS name that has the job's name.
    let first_pod = format!("-0.{}", object["metadata"]["name"].as_str().unwrap_or_default());
    let controller = Controller::named(group_of(object.string_of("apiVersion")), &document.kind);
    controller.is_some_and(|controller| controller.job_kind().runs_once)
        && design.workloads.iter().any(is_template)
        && !has_text(&object["spec"], &first_pod)
}

/// A host name can be part of any variable or argument.
fn has_text(value: &Value, text: &str) -> bool {
    let mut children = value.fields().map(|(_, child)| child).chain(value.items());
    value.string().contains(text) || children.any(|child| has_text(child, text))
}

/// The document after one patch. It is null if the patch deletes it.
pub(crate) fn patched(
    design: &Design,
    document: &Document,
    patch: &Patch,
    body: &Value,
) -> Result<Value, String> {
    let old = &document.value;
    let mut new = old.clone();
    if body.is_array() {
        apply_operations(&mut new, body)?;
    } else {
        merge::strategic(&mut new, body)?;
    }

    let has_prefix = new["metadata"]["generateName"].is_string();
    let is_unnamed = has_prefix && is_nameless_template(design, document);
    if is_unnamed && let Some(metadata) = new["metadata"].as_object_mut() {
        metadata.shift_remove("name");
    }

    // Kustomize requires a name in the file of a merge patch, and ignores it beside a target.
    let has_placeholders = body.is_object() && patch.file.is_some();
    for pointer in ["/apiVersion", "/kind", "/metadata/name", "/metadata/namespace"] {
        if is_unnamed && pointer == "/metadata/name" {
            continue;
        }
        let is_deleted = new.is_null();
        match (old.pointer(pointer), new.pointer_mut(pointer)) {
            (Some(old), Some(new)) if old == new || has_placeholders => *new = old.clone(),
            (Some(_), _) if !is_deleted => {
                return Err(format!(
                    "`{pointer}` cannot change, because other objects refer to it"
                ));
            }
            _ => {}
        }
    }
    if new.is_object() || new.is_null() { Ok(new) } else { Err("the result is not a map".into()) }
}
