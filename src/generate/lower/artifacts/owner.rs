//! The label that gives each applied object the name of its design.

use serde_json::Value;

use crate::language::design::Design;
use crate::support::base::names::shortened;

/// The key ignores `label_domain`, because every design must recognize the marks of all others.
pub(crate) const MARK: &str = "aic.local/design";

/// The value of the mark. A label has at most 63 characters.
pub(crate) fn name(design: &Design) -> String {
    shortened(&design.cluster.name, 63)
}

/// The design that an object names as its owner.
pub(crate) fn of(object: &Value) -> Option<&str> {
    object["metadata"]["labels"][MARK].as_str()
}

/// Removes the mark from an object, or from the kustomization that adds it.
pub(crate) fn unmark(object: &mut Value) {
    if object["labels"][0]["pairs"][MARK].is_string()
        && let Some(kustomization) = object.as_object_mut()
    {
        kustomization.shift_remove("labels");
    }

    let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) else { return };
    let Some(labels) = metadata.get_mut("labels").and_then(Value::as_object_mut) else { return };
    if labels.shift_remove(MARK).is_some() && labels.is_empty() {
        metadata.shift_remove("labels");
    }
}
