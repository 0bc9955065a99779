//! Makes the next pod of a manifest's Deployment wait until the old writer of its PVC is gone.

use serde_json::{Value, json};

use super::editor::{Editor, Mapping, Spelled};
use crate::k8s::manifests::writers::Fence;

const TERMS: [&str; 4] =
    ["spec", "affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution"];

/// `template` is the mapping with the pod's `metadata` and `spec`.
pub(super) fn add(fences: &[Fence], template: &Mapping, editor: &mut Editor) {
    if fences.is_empty() {
        return;
    }

    let labels = Value::from_iter(fences.iter().map(|it| (it.key.clone(), it.value.clone())));
    merge_at(&["metadata", "labels"], labels, template, editor);

    let terms = Value::from_iter(fences.iter().map(|fence| json!(fence.term())));
    merge_at(&TERMS, terms, template, editor);
}

/// Adds `value` at a path, whose mappings need not exist.
fn merge_at(path: &[&str], value: Value, map: &Mapping, editor: &mut Editor) {
    let [key, rest @ ..] = path else { return };

    let existing = map.node.get(key).filter(|node| !rest.is_empty() && !node.pairs().is_empty());
    if let Some(node) = existing {
        let inner = Mapping { object: map.object, pointer: format!("{}/{key}", map.pointer), node };
        return merge_at(rest, value, &inner, editor);
    }

    let value = rest.iter().rev().fold(value, |inner, key| json!({ *key: inner }));
    editor.merge(map, key, Spelled { text: value.to_string(), value });
}
