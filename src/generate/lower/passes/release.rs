//! Stops Kueue from deleting the pods to which a patch has added an unsafe volume.

use serde_json::Value;

use super::patches::Change;
use crate::generate::lower::kubernetes::workloads::release::{WORKLOADS, is_safe};
use crate::generate::lower::{Artifacts, Content};
use crate::language::design::Design;
use crate::plan::simulate::failures::recovery::{RELEASE, is_annotated, pod_templates};

/// Removes the annotation from the jobs to which a patch has added an unsafe volume.
pub(in crate::generate::lower) fn withdraw(
    design: &Design,
    changes: &[Change],
    artifacts: &mut Artifacts,
) {
    for change in changes.iter().filter(|change| is_annotated(&change.before.value)) {
        let before = &change.before.value;
        let job = design.workloads.iter().find(|job| before["metadata"]["name"] == *job.name);
        let Some(job) = job else { continue };

        let directory = format!("{WORKLOADS}{}/", job.name);
        for (_, content) in artifacts.files.iter_mut().filter(|it| it.0.starts_with(&directory)) {
            let Content::Documents(documents) = content else { continue };
            for document in documents.iter_mut().filter(|it| !is_safe(design, job, &it.value)) {
                remove_annotations(&mut document.value);
            }
        }
    }
}

fn remove_annotations(object: &mut Value) {
    for pointer in pod_templates(object) {
        let annotations = object.pointer_mut(&format!("{pointer}/metadata/annotations"));
        if let Some(annotations) = annotations.and_then(Value::as_object_mut) {
            annotations.shift_remove(RELEASE);
        }
    }
}
