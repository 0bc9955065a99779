//! Merges the `pod` blocks of a workload into the pod templates of its objects.

use k8s_openapi::api::core::v1::Container;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::Template;
use crate::k8s::manifests::tree::Tree as _;
use crate::k8s::manifests::{pod_block, templates};
use crate::language::design::Workload;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::objects::object::Document;

/// Each merged value gets the line of its block as its source.
pub fn merge(template: &Template, part: &Workload, document: &mut Document) {
    let blocks = part.pod_blocks();
    if blocks.is_empty() {
        return;
    }

    let before = document.value.clone();
    let specs = Vec::from_iter(templates::pointers(&before).into_iter().map(|it| it + "/spec"));
    for spec in &specs {
        for block in &blocks {
            let Some(value) = document.value.pointer_mut(spec) else { continue };
            for merged in pod_block::merge(value, block.value) {
                let pointer = format!("{spec}{}", merged.pointer);
                document.fields.push((pointer, block.span(&merged.written)));
            }
        }
    }

    for spec in &specs {
        if template.exposes_gpus()
            && let Some(after) = document.value.pointer_mut(spec)
            && let Some(before) = before.pointer(spec)
        {
            hide_gpus_from_added(after, before);
        }
    }

    // A comment explains the generated value, and not the stated one.
    let after = &document.value;
    document.reasons.retain(|(pointer, _)| {
        let is_inside_pod = specs.iter().any(|spec| pointer.starts_with(spec));
        !is_inside_pod || find(&before, pointer) == find(after, pointer)
    });
    document.fields.retain(|(pointer, _)| after.pointer(pointer).is_some());
}

/// A container of a block sees the node's GPUs only if it requests some, or sets the variable.
fn hide_gpus_from_added(spec: &mut Value, generated: &Value) {
    let variable = super::template::hide_gpus();
    for list in ["initContainers", "containers"] {
        let containers = spec.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        for container in containers.skip(generated[list].items().count()) {
            let has_gpus = container["resources"]["limits"].fields().any(|(name, _)| is_gpu(name));
            let mut env = Vec::from_iter(container["env"].items().cloned());

            if container.is_object()
                && !has_gpus
                && env.iter().all(|stated| stated["name"] != *variable.name)
            {
                env.push(json!(variable));
                container["env"] = env.into();
            }
        }
    }
}

/// The main container as the blocks leave it, for a command that must name its variables.
pub(super) fn merged_container(part: &Workload, container: Container) -> Container {
    let blocks = part.pod_blocks();
    if blocks.is_empty() {
        return container;
    }

    let mut spec = json!({ "containers": [&container] });
    for block in blocks {
        pod_block::merge(&mut spec, block.value);
    }

    // Other fields can have a number where the typed container expects a string.
    let merged = &spec["containers"][0];
    Container {
        env: Option::deserialize(&merged["env"]).unwrap_or_else(|_| container.env.clone()),
        env_from: Option::deserialize(&merged["envFrom"]).unwrap_or_default(),
        ..container
    }
}

/// The pointer of a comment can also select a list's item by its name.
fn find<'a>(object: &'a Value, pointer: &str) -> Option<&'a Value> {
    object.pointer(pointer).or_else(|| {
        let (list, name) = pointer.rsplit_once('/')?;
        object.pointer(list)?.items().find(|item| item["name"] == name)
    })
}
