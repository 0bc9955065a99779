//! Applies the `pod` blocks and patches of a workload, and reads the result like a manifest.

use std::sync::{Arc, OnceLock};

use serde_json::{Value, json};

use super::{Cluster, Template, blocks};
use crate::k8s::manifests::generated::Edits;
use crate::k8s::manifests::pods::Amounts;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, templates};
use crate::language::design::{Controller, GENERATED, HostId, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::nodes::admission::Applicant;
use crate::plan::nodes::pods::{Edited, Part, overhead};
use crate::plan::nodes::resources::by_claim;
use crate::plan::objects::merge;
use crate::plan::objects::object::Document;
use crate::plan::objects::patch::{Patches, patched};
use crate::support::base::compact::set_of;
use crate::support::base::{Span, Table};

/// The fields of a pod that decide which nodes admit it.
const NODE_CHOICE: [&str; 4] =
    ["/nodeSelector", "/affinity/nodeAffinity", "/tolerations", "/runtimeClassName"];

impl<'a> Cluster<'a> {
    /// The final pods of each part of each workload. A manifest has none.
    pub fn final_pods(self, patches: &Patches) -> Table<Workload, Vec<PodShape>> {
        self.design.workloads.map(|declared| {
            let parts = declared.parts();
            parts.iter().filter_map(|part| self.finish(Part { declared, part }, patches)).collect()
        })
    }

    /// The final controller of a part. `None` if a patch deletes it.
    pub fn controller<'s>(self, part: Part, shape: &'s PodShape) -> Option<&'s Object> {
        let build = || {
            let documents = self.template(part, shape)?.controller();
            read(shape.controller, &documents)
        };
        shape.object.get_or_init(build).as_ref()
    }

    /// `None` for an invalid declaration, whose fields have placeholder values.
    fn template(
        self,
        Part { declared, part }: Part<'a>,
        shape: &'a PodShape,
    ) -> Option<Template<'a>> {
        let pool = self.design.pool_of(declared)?;
        let is_sound = declared.sound && self.design.pools[pool].sound;
        is_sound.then(|| Template::new(self, declared, part, pool, shape))
    }

    /// A pod that nothing edits requests what it is built from. An editor compiles after every
    /// keystroke, so such a pod is built only when a rule asks for it.
    fn finish(self, part: Part, patches: &Patches) -> Option<PodShape> {
        let asked = part.asked(self.design, self.nodes)?;
        let may_be_edited = !patches.bodies.is_empty() || !part.part.pod_blocks().is_empty();
        let template = if may_be_edited { self.template(part, &asked) } else { None };
        let edited = template.and_then(|template| template.edited_shape(patches));
        Some(edited.unwrap_or(asked))
    }
}

fn read(controller: Controller, documents: &[Document]) -> Option<Object> {
    let roots = documents.iter().map(|document| Node::with_span(&document.value, GENERATED));
    Object::generated(&Vec::from_iter(roots), controller.kind())
}

fn pod_count(controller: Option<&Object>) -> i64 {
    controller.iter().flat_map(|object| &object.pods).map(|pods| pods.count).sum()
}

impl Template<'_> {
    /// `None` if no block and no patch applies to the controller.
    fn edited_shape(&self, patches: &Patches) -> Option<PodShape> {
        let last_block = self.workload.pod_blocks().last().map(|block| block.span(""));
        if last_block.is_none() && !self.is_patched(patches) {
            return None;
        }

        let generated = self.controller_without_blocks();
        let mut documents = generated.clone();
        let mut last_edit = last_block;
        for document in &mut documents {
            // Only the places of edits matter here.
            document.fields.clear();
            blocks::merge(self, self.workload, document);
            last_edit = self.apply_patches(patches, document).or(last_edit);
        }
        let at = last_edit?;

        let mut roots = Vec::new();
        for (edited, generated) in documents.iter().zip(&generated) {
            let edits = Edits { places: &edited.fields, otherwise: at };
            roots.push(edits.read(&edited.value, &generated.value));
        }
        let object = Object::generated(&roots, self.shape.controller.kind());

        let mut shape = self.shape_of(object.as_ref(), &generated);
        let has_other_nodes = node_choice(&generated) != node_choice(&documents);
        let hosts = if has_other_nodes { self.other_hosts(object.as_ref()) } else { None };
        shape.edited = Some(Arc::new(Edited { asked: self.shape.clone(), at, hosts }));
        shape.object = Arc::new(OnceLock::from(object));
        Some(shape)
    }

    fn patched_path(&self) -> String {
        if self.workload.is_template() { self.path_for_users() } else { self.path() }
    }

    /// Tells from the names alone, so that a patch of another object builds no pod.
    fn is_patched(&self, patches: &Patches) -> bool {
        let (controller, path) = (self.shape.controller.kind(), self.patched_path());
        let runtime = (controller == "TrainJob").then_some("TrainingRuntime");
        let metadata = json!({ "name": self.workload.name, "namespace": self.workload.namespace });

        std::iter::once(controller).chain(runtime).any(|kind| {
            let head = json!({ "kind": kind, "metadata": metadata });
            !patches.selecting(self.cluster.design, &path, &head).is_empty()
        })
    }

    /// Returns the place of the last patch that has changed the document.
    fn apply_patches(&self, patches: &Patches, document: &mut Document) -> Option<Span> {
        let (design, mut last) = (self.cluster.design, None);
        for position in patches.selecting(design, &self.patched_path(), &document.value) {
            let (patch, body) = (&design.patches[position], &patches.bodies[position]);
            if body.is_null() || document.value.is_null() {
                continue;
            }
            // The bundle's pass applies the patch to the written object, and reports a failure.
            let Ok(value) = patched(design, document, patch, body) else { continue };

            let at = patch.body_span().unwrap_or(patch.at.head);
            let changes = merge::changes(&document.value, &value);
            document
                .fields
                .retain(|(pointer, _)| value.pointer(pointer) == document.value.pointer(pointer));
            document.fields.extend(changes.into_iter().map(|pointer| (pointer, at)));
            (document.value, last) = (value, Some(at));
        }
        last
    }

    /// The pods of the final controller. `generated` is that controller before any edit.
    fn shape_of(&self, object: Option<&Object>, generated: &[Document]) -> PodShape {
        let (design, asked) = (self.cluster.design, self.shape);

        // The leader and the workers of a gang get the same room.
        let mut amounts = Amounts::new();
        for pods in object.iter().flat_map(|object| &object.pods) {
            for (name, amount) in pods.requests() {
                let largest = amounts.entry(name).or_default();
                *largest = amount.max(*largest);
            }
        }

        // A template names only the claims, and not their devices.
        for (name, count) in &asked.requests {
            if by_claim(design, self.pool, name) {
                *amounts.entry(name.clone()).or_default() += count * 1000;
            }
        }

        // An object has no `replicas` if an autoscaler sets them, so only their change is taken.
        let more = pod_count(object) - pod_count(read(asked.controller, generated).as_ref());
        let runs = object.is_some() && !self.workload.is_template();
        let count = if runs { asked.count.saturating_add_signed(more as isize) } else { 0 };
        let gang = if count.is_multiple_of(asked.gang) { asked.gang } else { count };

        let mut shape =
            PodShape::with_amounts(asked.controller, &asked.name, (count, gang), amounts);
        shape.overhead = overhead(design, self.pool);
        shape
    }

    /// The hosts that admit the final pods, unless these are all hosts of the pool.
    fn other_hosts(&self, object: Option<&Object>) -> Option<Arc<[HostId]>> {
        let (Cluster { design, nodes, .. }, object) = (self.cluster, object?);

        // The object already has the selector and the tolerations of its pool.
        let holder = Workload { pool: None, queue: None, ..self.declared.clone() };
        let applicant = Applicant::new(design, &holder, object, object.pods.last()?);
        let admits = |host: &HostId| applicant.refusal(nodes, *host).is_none();
        let hosts = Vec::from_iter(applicant.hosts(nodes).filter(admits));

        (set_of(&hosts) != set_of(&self.pool.hosts)).then(|| hosts.into())
    }
}

fn node_choice(documents: &[Document]) -> Vec<Option<&Value>> {
    let mut values = Vec::new();
    for template in documents.iter().flat_map(|document| templates::all(&document.value)) {
        values.extend(NODE_CHOICE.map(|field| template["spec"].pointer(field)));
    }
    values
}
