//! Copies user manifests into the bundle and inserts only the pool placement, the queue labels and
//! the fence of a volume's writer. `completion` puts other missing settings into separate Kustomize
//! patches.

mod completion;
mod editor;
mod fence;
mod insertions;

use std::sync::Arc;

use serde_json::{Map, Value, json};

use crate::generate::lower::kinds::StringMap;
use crate::generate::lower::kubernetes::Input;
use crate::generate::lower::{Artifacts, FolderSettings};
use crate::k8s::manifests::kustomize::KUSTOMIZATIONS;
use crate::k8s::manifests::writers::Writers;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object, Pods, kinds};
use crate::language::design::{Pool, PoolId, Scheduler, Workload};
use crate::plan::nodes::NodeTaint;
use crate::plan::nodes::admission::is_placed;
use crate::plan::nodes::queues::quotas::default_priority;
use crate::plan::nodes::queues::requests::priority;
use crate::plan::nodes::runtime::{lacked_class, stated_class};
use crate::plan::pods::queues;
use crate::support::base::bundle_path::has_manifest_extension;
use editor::{Editor, Mapping, Spelled};

pub(crate) use completion::completed_objects;
pub use completion::incomplete;

const CLASS: &str = "runtimeClassName";

/// Writes a workload's manifest and its patches.
pub(super) fn lower(input: &Input, manifest: &Manifest, artifacts: &mut Artifacts) {
    let workload = &input.design().workloads[manifest.workload];
    let dir = format!("kubernetes/workloads/{}", workload.name);
    artifacts
        .text(format!("{dir}/{}", file_name(manifest)), with_placement(input, workload, manifest));

    let is_kustomized = manifest.omits_namespace() && !writes_namespaces(workload, manifest);
    let settings = FolderSettings {
        namespace: is_kustomized.then(|| workload.namespace.clone()),
        patches: completion::lower(input, manifest, &dir, artifacts),
    };
    artifacts.folders.insert(dir, settings);
}

/// The user's name for the file, with an ending that gets it applied.
fn file_name(manifest: &Manifest) -> String {
    let name = manifest.path.rsplit('/').next().unwrap_or(&manifest.path);
    if has_manifest_extension(name) && !KUSTOMIZATIONS.contains(&name) {
        name.into()
    } else {
        format!("{name}.yaml")
    }
}

/// Whether each object gets its namespace, because a kustomization would replace the written ones.
fn writes_namespaces(workload: &Workload, manifest: &Manifest) -> bool {
    manifest.displaced_by(&workload.namespace).is_some()
}

/// Inserts the pool placement and the queue label into the manifest.
fn with_placement(input: &Input, workload: &Workload, manifest: &Manifest) -> String {
    let mut editor = Editor::new(manifest);
    let writers = Writers { design: input.design(), manifests: &input.compilation.manifests };
    let adds_namespaces = writes_namespaces(workload, manifest);

    for (index, object) in manifest.objects.iter().enumerate() {
        if let Some(node) = object.root.get("metadata") {
            let metadata = Mapping { object: index, pointer: "/metadata".into(), node };
            add_queue_labels(input, workload, object, &metadata, &mut editor);
            if adds_namespaces && !kinds::is_cluster_wide(&object.api_version, &object.kind) {
                let name =
                    Spelled { text: format!("{:?}", object.home), value: json!(object.home) };
                editor.default(&metadata, "namespace", name);
            }
        }

        for pods in &object.pods {
            let (Some(node), Some(template)) = (pods.spec(), &pods.pointer) else { continue };
            let spec = Mapping { object: index, pointer: format!("{template}/spec"), node };
            if let Some(pool) = input.design().pool_of(workload)
                && is_placed(pods)
            {
                add_placement(input, workload, pool, &spec, &mut editor);
            } else {
                add_gpu_runtime(input, object, pods, &spec, &mut editor);
            }

            let whole = Mapping { object: index, pointer: template.clone(), node: &pods.node };
            fence::add(&writers.fences_of_object(object), &whole, &mut editor);
        }
    }
    editor.finish()
}

fn add_queue_labels(
    input: &Input,
    workload: &Workload,
    object: &Object,
    metadata: &Mapping,
    editor: &mut Editor,
) {
    let design = input.design();
    let Some(queue) = workload.queue.map(|id| &design.queues[id]) else { return };
    let is_queued = object.pods.iter().any(|pods| pods.controller.is_queued());
    if design.cluster.scheduler != Scheduler::Kueue || !is_queued {
        return;
    }

    let mut labels = vec![(queues::QUEUE_LABEL, queue.name.clone())];
    // Kueue refuses a new priority label on a running object, so it is added only if needed.
    if workload.priority != 0 || queue.priority != default_priority(design) {
        let name = queues::priority_name(priority(design, workload));
        labels.push((queues::PRIORITY_LABEL, name));
    }

    let Some(node) = metadata.node.get("labels").filter(|stated| !stated.pairs().is_empty()) else {
        editor.merge(metadata, "labels", plain_map(&labels));
        return;
    };
    let existing = Mapping { object: metadata.object, pointer: "/metadata/labels".into(), node };
    for (key, value) in labels.iter().filter(|(key, _)| node.get(key).is_none()) {
        editor.default(&existing, key, Spelled::plain(value));
    }
}

/// A GPU pod needs the installed RuntimeClass even if it has no pool.
fn add_gpu_runtime(
    input: &Input,
    object: &Object,
    pods: &Pods,
    spec: &Mapping,
    editor: &mut Editor,
) {
    let design = input.design();
    if let Some(class) = lacked_class(design, pods) {
        editor.default(spec, CLASS, Spelled::plain(class));
        return;
    }

    // With `<<`, a pod without GPUs would inherit the class that another pod gets.
    let mut others = object.pods.iter().filter(|other| lacked_class(design, other).is_some());
    let inherits = others
        .any(|other| other.spec().is_some_and(|other_spec| has_merged(spec.node, other_spec)));
    if inherits && spec.node.get(CLASS).is_none() {
        editor.default(spec, CLASS, Spelled { text: "null".into(), value: Value::Null });
    }
}

/// Whether a mapping has entries of an earlier one, which only a merge key can cause.
fn has_merged(map: &Node, earlier: &Node) -> bool {
    let is_shared = |key| earlier.pairs().iter().any(|(other, _)| Arc::ptr_eq(key, other));
    earlier.span.start < map.span.start && map.pairs().iter().any(|(key, _)| is_shared(key))
}

fn add_placement(
    input: &Input,
    workload: &Workload,
    id: PoolId,
    spec: &Mapping,
    editor: &mut Editor,
) {
    let design = input.design();
    let queue = workload.queue.map(|queue| &design.queues[queue]);
    let placement = input.compilation.nodes.placement(design, id, queue, stated_class(spec.node));

    if let Some(labels) = placement.selector {
        editor.merge(spec, "nodeSelector", selector(&design.pools[id], labels));
    }
    if let Some(class) = &placement.class {
        editor.default(spec, CLASS, Spelled::plain(class));
    }

    let taints = placement.taints.unwrap_or_default();
    if !taints.is_empty() {
        editor.merge(spec, "tolerations", tolerations(taints));
    }
}

fn selector(pool: &Pool, labels: StringMap) -> Spelled {
    if pool.selector.is_empty() {
        return plain_map(&Vec::from_iter(
            labels.iter().map(|(key, value)| (&**key, value.clone())),
        ));
    }
    let value = json!(labels);
    Spelled { text: value.to_string(), value }
}

fn plain_map(entries: &[(&str, String)]) -> Spelled {
    let (mut texts, mut map) = (Vec::new(), Map::new());
    for (key, value) in entries {
        texts.push(format!("{key}: {value}"));
        map.insert((*key).into(), json!(value));
    }
    Spelled { text: format!("{{{}}}", texts.join(", ")), value: map.into() }
}

fn tolerations(taints: &[NodeTaint]) -> Spelled {
    let (mut texts, mut values) = (Vec::new(), Vec::new());
    for NodeTaint { key, value, effect } in taints {
        if let Some(value) = value {
            texts.push(format!("{{key: {key}, value: {value:?}, effect: {effect}}}"));
            values.push(json!({ "key": key, "value": value, "effect": effect }));
        } else {
            texts.push(format!("{{key: {key}, operator: Exists, effect: {effect}}}"));
            values.push(json!({ "key": key, "operator": "Exists", "effect": effect }));
        }
    }
    Spelled { text: format!("[{}]", texts.join(", ")), value: values.into() }
}
