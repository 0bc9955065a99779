//! Lets Kueue delete the pods of a dead host, so that their job restarts without a fence.
//!
//! Kueue knows only that the node is unreachable. A host that is merely cut off can go on writing,
//! unless its pod has no writable volume, or hangs without the other ranks.

use serde_json::Value;

use crate::generate::lower::object::Document;
use crate::language::design::{Addition, Design, Workload};
use crate::plan::addons::operators::kueue;
use crate::plan::simulate::failures::recovery::{RELEASE, pod_templates};
use crate::support::base::escape::pointer_segment;

pub(crate) const WORKLOADS: &str = "kubernetes/workloads/";

/// The volume sources that no other pod can see.
const PRIVATE: [&str; 6] = ["configMap", "downwardAPI", "emptyDir", "image", "projected", "secret"];

/// Annotates the pod templates of a job, after its `pod` blocks have been merged.
pub(super) fn mark(design: &Design, job: &Workload, document: &mut Document) {
    let is_wanted = job.queue.is_some()
        && !job.is_served()
        && job.restarts > 0
        && design.adds(Addition::ReleasedPods);
    if !is_wanted || !kueue::releases_pods(design) || !is_safe(design, job, &document.value) {
        return;
    }

    for pointer in pod_templates(&document.value) {
        if let Some(template) = document.value.pointer_mut(&pointer) {
            annotate(template);
        }
        document.reasons.push((
            annotation_pointer(&pointer),
            "Kueue deletes this pod if its node stays unreachable, so that the job can restart."
                .into(),
        ));
    }
}

fn annotate(template: &mut Value) {
    let Some(fields) = template.as_object_mut() else { return };
    if !fields.contains_key("metadata") {
        fields.shift_insert(0, "metadata".into(), Value::Null);
    }
    template["metadata"]["annotations"][RELEASE] = "true".into();
}

pub(crate) fn annotation_pointer(template: &str) -> String {
    format!("{template}/metadata/annotations/{}", pointer_segment(RELEASE))
}

pub(crate) fn is_safe(design: &Design, job: &Workload, object: &Value) -> bool {
    for pointer in pod_templates(object) {
        let Some(spec) = object.pointer(&format!("{pointer}/spec")) else { continue };
        for volume in spec["volumes"].as_array().into_iter().flatten() {
            if may_be_exclusive(design, volume) || job.nodes == 1 && is_writable(spec, volume) {
                return false;
            }
        }
    }
    true
}

/// The access mode of a claim outside the design is unknown.
fn may_be_exclusive(design: &Design, volume: &Value) -> bool {
    let Some(claim) = volume["persistentVolumeClaim"]["claimName"].as_str() else { return false };
    let declared = design.volumes.iter().find(|volume| volume.name == claim);
    declared.is_none_or(|it| !it.per_host && design.storages[it.storage].is_exclusive(it.access))
}

fn is_writable(spec: &Value, volume: &Value) -> bool {
    if PRIVATE.iter().any(|source| volume.get(source).is_some()) {
        return false;
    }

    let lists = ["initContainers", "containers"].map(|list| spec[list].as_array());
    let containers = lists.into_iter().flatten().flatten();
    let mut mounts = containers.filter_map(|it| it["volumeMounts"].as_array()).flatten();
    mounts.any(|mount| mount["name"] == volume["name"] && mount["readOnly"] != true)
}
