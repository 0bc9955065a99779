//! Generates one run of a job, with the design's patches and registry mirrors.

use serde_json::Value;

use super::kubernetes::gpu::user_claims::UserClaim;
use crate::generate::Compilation;
use crate::generate::lower::artifacts::patch;
use crate::generate::lower::object::Document;
use crate::generate::lower::passes::images;
use crate::generate::lower::{Artifacts, Content, kubernetes};
use crate::language::design::WorkloadId;

/// The objects of the run `name`, and those that all runs of the workload share.
pub(crate) fn run(c: &Compilation, id: WorkloadId, name: &str) -> Result<Vec<Document>, String> {
    let mut artifacts = Artifacts::default();
    kubernetes::workloads::lower_run(c, id, name, &mut artifacts);

    for (path, content) in &mut artifacts.files {
        let Content::Documents(documents) = content else { continue };
        for document in documents.iter_mut() {
            let declared = as_declared(document, name, &c.design.workloads[id].name);
            patch::apply_to_copy(c, path, &declared, document)?;
        }
        documents.retain(|document| !document.value.is_null());
    }

    images::use_mirrors(&mut artifacts, &c.design.cluster.mirrors());
    Ok(documents(artifacts))
}

/// Replaces the run's ResourceClaimTemplate with an equal template of its queue. The workload's
/// template in the cluster can be for other parameters.
pub(crate) fn use_queue_template(c: &Compilation, id: WorkloadId, job: &mut Vec<Document>) {
    let workload = &c.design.workloads[id];
    let Some(queue) = workload.queue.map(|id| &c.design.queues[id]) else { return };

    let namespace = &workload.namespace;
    if !queue.namespaces.contains(namespace)
        || !kubernetes::gpu::user_claims::has_templates(&c.design, namespace)
    {
        return;
    }

    for template in UserClaim::all(&c.design, queue) {
        let shared = template.document(&kubernetes::Input::new(c), queue, namespace).value;
        let is_equal = |document: &Document| {
            document.value["spec"] == shared["spec"]
                && document.value["metadata"]["namespace"] == shared["metadata"]["namespace"]
        };
        let Some(index) = job.iter().position(is_equal) else { continue };

        let duplicate = job.remove(index);
        for document in job.iter_mut() {
            rename_template(
                &mut document.value,
                &duplicate.value["metadata"]["name"],
                &template.name,
            );
        }
    }
}

fn rename_template(value: &mut Value, old: &Value, new: &str) {
    if let Some(name) = value.get_mut("resourceClaimTemplateName").filter(|name| *name == old) {
        *name = new.into();
    }
    match value {
        Value::Object(all) => all.values_mut().for_each(|part| rename_template(part, old, new)),
        Value::Array(all) => all.iter_mut().for_each(|part| rename_template(part, old, new)),
        _ => {}
    }
}

/// The object under its name in the bundle, by which a patch selects it.
fn as_declared(document: &Document, run: &str, workload: &str) -> serde_json::Value {
    let mut object = document.value.clone();
    if !kubernetes::workloads::is_shared(document)
        && let Some(name) = document.value["metadata"]["name"].as_str()
        && let Some(suffix) = name.strip_prefix(run)
    {
        object["metadata"]["name"] = format!("{workload}{suffix}").into();
    }
    object
}

pub(crate) fn documents(artifacts: Artifacts) -> Vec<Document> {
    let mut all = Vec::new();
    for content in artifacts.files.into_values() {
        if let Content::Documents(documents) = content {
            all.extend(documents);
        }
    }
    all
}
