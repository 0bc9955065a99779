//! Applies a `patch` declaration to one document, and validates the result.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::Value;

use crate::generate::Compilation;
use crate::k8s::manifests::templates;
use crate::k8s::manifests::tree::{At as _, Tree as _};
use crate::k8s::openapi::{Fault, table};
use crate::language::design::Patch;
use crate::language::design::Workload;
use crate::plan::objects::merge;
use crate::plan::objects::object::Document;
use crate::support::base::Span;
use crate::support::base::bundle_path::KUBELET_DROP_IN;
use crate::support::base::bundle_path::{Area, BundlePath};
use crate::support::base::folder::Folder;

/// Fields of pods, controllers and the kubelet that affect placement.
const SCHEDULING_FIELDS: &[&str] = &[
    "resources",
    "replicas",
    "instances",
    "parallelism",
    "numNodes",
    "size",
    "nodeSelector",
    "nodeName",
    "affinity",
    "tolerations",
    "topologySpreadConstraints",
    "runtimeClassName",
    "priorityClassName",
    "schedulerName",
    "hostPort",
    "hostNetwork",
    "overhead",
    "taints",
    "registerWithTaints",
    "node-taint",
    "unschedulable",
    "maxPods",
    "kubeReserved",
    "systemReserved",
    "reservedSystemCPUs",
    "evictionHard",
    "hard",
    "deserved",
    "capability",
];

/// Whether the bundle applies a document to the cluster. The manifest rules check such objects.
pub(crate) fn is_applied(path: &str, value: &Value) -> bool {
    BundlePath(path).is_under(Area::Kubernetes)
        && [value.at("apiVersion"), value.at("kind"), value.at("metadata").at("name")]
            .iter()
            .all(|field| field.is_string())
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

/// The positions of the patches that select a document, in order.
pub(crate) fn selecting(c: &Compilation, path: &str, object: &Value) -> BTreeSet<usize> {
    let mut found = BTreeSet::new();
    if c.design.patches.is_empty() {
        return found;
    }

    for name in names(path, object) {
        for position in c.addons.patch_targets.matching(&name) {
            let patch = &c.design.patches[position];
            let names_file = [".yaml", KUBELET_DROP_IN].iter().any(|it| patch.target.ends_with(it));
            if (name != path || names_file)
                && patch.kind.as_ref().is_none_or(|kind| object["kind"] == *kind)
            {
                found.insert(position);
            }
        }
    }
    found
}

/// A document as the pass of the patches will leave it. That pass also reports a faulty patch.
pub(crate) fn preview<'a>(c: &Compilation, path: &str, document: &'a Document) -> Cow<'a, Value> {
    if !selecting(c, path, &document.value).is_empty() {
        let mut copy = document.clone();
        if apply_to_copy(c, path, &document.value, &mut copy).is_ok() {
            return Cow::Owned(copy.value);
        }
    }
    Cow::Borrowed(&document.value)
}

/// Applies the patches that select the bundle's object `original` to a renamed copy of it.
pub(crate) fn apply_to_copy(
    c: &Compilation,
    path: &str,
    original: &Value,
    copy: &mut Document,
) -> Result<(), String> {
    for position in selecting(c, path, original) {
        let (patch, body) = (&c.design.patches[position], &c.addons.patches[position]);
        if !copy.value.is_null() {
            patch_document(c, path, copy, patch, body, patch.at.head).map_err(|reason| {
                format!("patch `{}` cannot be applied to this run: {reason}", patch.name)
            })?;
        }
    }
    Ok(())
}

/// Returns what could not be checked, or why the patch is invalid.
pub(crate) fn patch_document(
    c: &Compilation,
    path: &str,
    document: &mut Document,
    patch: &Patch,
    body: &Value,
    at: Span,
) -> Result<Option<String>, String> {
    let (old, new) = (&document.value, patched(c, document, patch, body)?);
    let changes = merge::changes(old, &new);
    let unchecked = if new.is_null() {
        Some("the checks assume that the deleted object exists".into())
    } else {
        let no_schema = validate(old, &new, c.design.cluster.minor(), is_applied(path, old))?;
        if body.is_object() {
            require_images(old, &new)?;
        }

        let field = ignored_by_placement(path, old, &new);
        field.map(|field| format!("placement ignores its change to `{field}`")).or(no_schema)
    };
    let is_kept =
        |pointer: &String| pointer.is_empty() || old.pointer(pointer) == new.pointer(pointer);
    document.reasons.retain(|(pointer, _)| is_kept(pointer));
    document.fields.retain(|(pointer, _)| is_kept(pointer));
    document.fields.extend(changes.into_iter().map(|pointer| (pointer, at)));
    document.value = new;
    Ok(unchecked)
}

/// A changed field that placement has counted with its declared value. The pods of workloads are
/// placed again.
pub(crate) fn ignored_by_placement(path: &str, old: &Value, new: &Value) -> Option<&'static str> {
    let is_placed = BundlePath(path).is_in(Folder::Workloads) && !templates::all(old).is_empty();
    if is_placed || !old["rules"].is_null() {
        return None;
    }
    SCHEDULING_FIELDS.iter().copied().find(|field| find_all(old, field) != find_all(new, field))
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
fn is_nameless_template(c: &Compilation, document: &Document) -> bool {
    let object = &document.value;
    let is_template =
        |workload: &Workload| workload.replicas == 0 && *workload.at.source == *document.source;

    // The ranks of a job find the first pod by a DNS name that has the job's name.
    let first_pod = format!("-0.{}", object["metadata"]["name"].as_str().unwrap_or_default());
    super::is_job(object.string_of("apiVersion"), object.string_of("kind"))
        && c.design.workloads.iter().any(is_template)
        && !has_text(&object["spec"], &first_pod)
}

/// A host name can be part of any variable or argument.
fn has_text(value: &Value, text: &str) -> bool {
    let mut children = value.fields().map(|(_, child)| child).chain(value.items());
    value.string().contains(text) || children.any(|child| has_text(child, text))
}

fn patched(
    c: &Compilation,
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
    let is_unnamed = has_prefix && is_nameless_template(c, document);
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

fn validate(
    old: &Value,
    new: &Value,
    minor: u32,
    has_rules: bool,
) -> Result<Option<String>, String> {
    let known = table().validate(old, minor);
    for fault in table().validate(new, minor) {
        match &fault {
            Fault::Refused(field, reason) if !has_rules && !known.contains(&fault) => {
                return Err(format!("`{field}` {reason}"));
            }
            Fault::Unknown | Fault::NotServed(_) => {
                return Ok(Some("aic has no schema for its target".into()));
            }
            _ => {}
        }
    }
    Ok(None)
}

/// A merge adds a container if its name is misspelled.
fn require_images(old: &Value, new: &Value) -> Result<(), String> {
    let mut containers =
        templates::all(new).into_iter().flat_map(|pod| templates::containers(&pod["spec"]));
    match containers.find(|container| {
        container["image"].is_null() && !find_all(old, "name").contains(&&container["name"])
    }) {
        Some(container) => Err(format!(
            "it adds container {} without an image; use the name of an existing container to \
            change it",
            container["name"]
        )),
        None => Ok(()),
    }
}

/// The values of all fields with a name, at any depth.
fn find_all<'a>(value: &'a Value, field: &str) -> Vec<&'a Value> {
    match value {
        Value::Object(map) => map
            .get(field)
            .into_iter()
            .chain(map.values().flat_map(|inner| find_all(inner, field)))
            .collect(),
        Value::Array(list) => list.iter().flat_map(|inner| find_all(inner, field)).collect(),
        _ => Vec::new(),
    }
}
