//! Stops Kueue from deleting the pods that a patch has made unsafe to delete.

use serde_json::Value;

use super::patches::Change;
use crate::generate::Compilation;
use crate::generate::lower::kubernetes::workloads::release::{WORKLOADS, obstacle, writes};
use crate::generate::lower::{Artifacts, Content};
use crate::k8s::manifests::templates;
use crate::plan::simulate::failures::recovery::{RELEASE, is_annotated};

/// Removes the annotation from the jobs to which a patch has added an unsafe volume, and from the
/// writers whose pods it has resized, because those may now fit on one host.
pub(in crate::generate::lower) fn withdraw(
    c: &Compilation,
    changes: &[Change],
    artifacts: &mut Artifacts,
) {
    for change in changes.iter().filter(|change| is_annotated(&change.before.value)) {
        let before = &change.before.value;
        let job = c.design.workloads.iter().find(|job| before["metadata"]["name"] == *job.name);
        let Some(job) = job else { continue };

        let directory = format!("{WORKLOADS}{}/", job.name);
        for (_, content) in artifacts.files.iter_mut().filter(|it| it.0.starts_with(&directory)) {
            let Content::Documents(documents) = content else { continue };
            for object in documents.iter_mut().map(|document| &mut document.value) {
                let is_resized = object["kind"] == before["kind"] && sizes(object) != sizes(before);
                if obstacle(c, job, object).is_some() || is_resized && writes(object) {
                    remove_annotations(object);
                }
            }
        }
    }
}

fn remove_annotations(object: &mut Value) {
    for pointer in templates::pointers(object) {
        let annotations = object.pointer_mut(&format!("{pointer}/metadata/annotations"));
        if let Some(annotations) = annotations.and_then(Value::as_object_mut) {
            annotations.shift_remove(RELEASE);
        }
    }
}

/// The values that decide how many hosts the pods of an object need.
fn sizes(value: &Value) -> Vec<&Value> {
    let mut all = Vec::new();
    for (key, child) in value.as_object().into_iter().flatten() {
        match key.as_str() {
            "resources" | "replicas" | "parallelism" | "numNodes" => all.push(child),
            _ => all.extend(sizes(child)),
        }
    }
    all.extend(value.as_array().into_iter().flatten().flat_map(sizes));
    all
}
