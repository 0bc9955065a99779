//! Generates `workloads/<name>/`, with a controller such as a JobSet, Deployment, LeaderWorkerSet
//! or Job, and its Service, ServiceAccount and PodDisruptionBudget.

mod autoscale;
mod interface;
mod manifest;
pub(crate) mod release;
mod services;
pub(crate) mod test_pod;

use k8s_openapi::api::core::v1::ServiceAccount;

use super::super::{Artifacts, object::Document};
use super::Input;
use super::scheduling;
use crate::generate::Compilation;
use crate::language::design::{Controller, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::pods::template::Room;
use crate::plan::pods::{Template, blocks};
use crate::support::base::Span;

pub(crate) use manifest::completed_objects;
pub use manifest::incomplete;

/// Generates `workloads/`.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    let d = input.design();
    let manifests = input.compilation.manifests.iter();
    manifests.for_each(|manifest| manifest::lower(input, manifest, artifacts));
    for (id, declared) in d.workloads.with_ids() {
        let Some(pool_id) = d.pool_of(declared) else { continue };
        // Roles and pod shapes are in the same order.
        for (workload, shape) in declared.parts().iter().zip(&input.compilation.nodes.pods[id]) {
            let template =
                Template::new(input.compilation.cluster(), declared, workload, pool_id, shape);
            write(input, &with_room(template, shape), shape, artifacts);
        }
    }
}

/// The objects that a `pod` block changes, as they are without it. The rules judge the difference.
pub(in crate::generate::lower) fn pod_block_changes(c: &Compilation) -> Vec<PodBlockChange> {
    let mut changes = Vec::new();

    for (id, declared) in
        c.design.workloads.with_ids().filter(|(_, workload)| workload.has_pod_block())
    {
        let Some(pool_id) = c.design.pool_of(declared) else { continue };
        for (part, shape) in declared.parts().iter().zip(&c.nodes.pods[id]) {
            let Some(span) = part.pod_blocks().last().map(|block| block.span("")) else { continue };
            let plain = Workload { pod: None, as_role: None, ..Workload::clone(part) };
            let template =
                with_room(Template::new(c.cluster(), declared, &plain, pool_id, shape), shape);

            for before in template.controller_without_blocks() {
                let mut after = before.clone();
                blocks::merge(&template, part, &mut after);
                if after.value != before.value {
                    changes.push(PodBlockChange { before, after, span });
                }
            }
        }
    }
    changes
}

pub(in crate::generate::lower) struct PodBlockChange {
    pub before: Document,
    pub after: Document,
    pub span: Span,
}

/// Tells the template of a server what placement has found for its pods.
fn with_room<'a>(mut template: Template<'a>, placed: &PodShape) -> Template<'a> {
    // Only a Deployment starts a new pod beside an old one, and the search for room takes time.
    let can_surge = placed.controller == Controller::Deployment;
    template.room = Room {
        packed: template.cluster.nodes.packed(&placed.name),
        obstacle_to_surge: if can_surge { obstacle_to_surge(&template, placed) } else { None },
    };
    template
}

/// Why a rollout cannot start a new pod beside the old ones.
fn obstacle_to_surge(template: &Template, shape: &PodShape) -> Option<&'static str> {
    let (design, nodes) = (template.cluster.design, template.cluster.nodes);
    let queue = template.workload.queue;

    if !nodes.has_room_beside(shape, 0) || !nodes.admits_surge(design, shape) {
        Some("The nodes are full")
    } else if queue.is_some_and(|queue| !nodes.has_quota(queue, template.pool_id, shape)) {
        Some("The queue is full")
    } else if !nodes.has_room_beside(shape, nodes.unused_quota(design, template.pool_id, queue)) {
        Some("The jobs of a queue can take all free GPUs")
    } else {
        None
    }
}

/// Writes the controller and supporting objects of a workload or role.
fn write(input: &Input, template: &Template, placed: &PodShape, artifacts: &mut Artifacts) {
    let workload = template.workload;
    let mut documents = template.controller();
    // The objects of a manifest are written with their files.
    if documents.is_empty() {
        return;
    }
    for document in &mut documents {
        release::mark(input.compilation, workload, document);
    }

    if workload.is_served() {
        documents.extend(autoscale::lower(input, workload, placed.controller));
        documents.extend(services::service(template));
        documents.extend(services::disruption_budget(input, workload));
    }
    documents.extend(supporting_objects(input, template, placed));

    if workload.is_template() {
        let job = documents.extract_if(.., |document| !is_shared(document)).collect();
        artifacts.objects(template.path_for_users(), job);
    }
    artifacts.objects(template.path(), documents);
}

/// Whether all runs of a job use one such object, which the users of a queue cannot create.
pub(crate) fn is_shared(document: &Document) -> bool {
    let kinds =
        ["ServiceAccount", "ResourceClaimTemplate", "NetworkAttachmentDefinition", "ComputeDomain"];
    kinds.iter().any(|kind| document.value["kind"] == *kind)
}

pub(crate) fn own_account() -> ServiceAccount {
    ServiceAccount { automount_service_account_token: Some(false), ..Default::default() }
}

/// The objects that the pods refer to: ServiceAccount, claim templates, network and PodGroup.
fn supporting_objects(input: &Input, template: &Template, placed: &PodShape) -> Vec<Document> {
    let mut documents = Vec::new();
    if template.has_own_account() {
        documents.push(input.workload_object(template.in_bundle, own_account()));
    }
    documents.extend(template.files_config_map());
    documents.extend(template.devices().documents.iter().cloned());
    documents.extend(interface::attachment(template));
    documents.extend(scheduling::gang(input, template.workload, placed));
    documents
}

/// Generates a job under another name, at the paths that it has in the bundle.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn lower_run(
    c: &Compilation,
    id: crate::language::design::WorkloadId,
    name: &str,
    artifacts: &mut Artifacts,
) {
    let input = &Input::new(c);
    let declared = &c.design.workloads[id];
    let Some(pool_id) = c.design.pool_of(declared) else { return };

    for (in_bundle, shape) in declared.parts().iter().zip(&c.nodes.pods[id]) {
        let mut run = Workload::clone(in_bundle);
        run.name = name.into();
        let mut template = Template::new(c.cluster(), declared, in_bundle, pool_id, shape);
        template.workload = &run;
        write(input, &template, shape, artifacts);
    }
}
