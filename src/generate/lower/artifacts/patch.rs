//! Applies a `patch` declaration to one document, and validates the result.

use std::borrow::Cow;
use std::collections::BTreeSet;

use serde_json::Value;

use crate::generate::Compilation;
use crate::k8s::manifests::templates;
use crate::k8s::manifests::tree::At as _;
use crate::k8s::openapi::{Fault, table};
use crate::language::design::Patch;
use crate::plan::objects::merge;
use crate::plan::objects::object::Document;
use crate::plan::objects::patch::patched;
use crate::support::base::Span;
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

/// The positions of the patches that select a document, in order.
pub(crate) fn selecting(c: &Compilation, path: &str, object: &Value) -> BTreeSet<usize> {
    c.addons.patches.selecting(&c.design, path, object)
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
        let (patch, body) = (&c.design.patches[position], &c.addons.patches.bodies[position]);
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
    let (old, new) = (&document.value, patched(&c.design, document, patch, body)?);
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
