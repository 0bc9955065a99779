//! Reads generated objects into the model of user manifests.

use std::sync::Arc;

use serde_json::Value as Json;

use super::tree::Tree as _;
use super::yaml::{Node, Value};
use super::{Manifest, Object, Reader, analyze_objects, controllers, parse_object};
use crate::language::design::{Design, GENERATED};
use crate::support::base::escape::pointer_segment;
use crate::support::base::{Id, Span};

impl Manifest {
    /// The manifest belongs to [`Design::holder`], once that follows the declared workloads. Each
    /// object must have a kind and a name. Only the changed ones are compared with their schemas.
    pub(crate) fn generated<'a>(
        design: &Design,
        objects: impl Iterator<Item = &'a Json>,
        is_changed: &(dyn Fn(&Object) -> bool + Sync),
    ) -> Self {
        let mut reader = Reader::new(Id::new(design.workloads.len()), "", GENERATED);
        let mut cursor = Span { end: 1, ..GENERATED };
        for object in objects {
            reader.add(&Node::from_json(object, &mut cursor));
        }

        let mut manifest = reader.manifest;
        for object in &mut manifest.objects {
            object.home = object.namespace.clone().unwrap_or_default();
        }
        analyze_objects(
            std::slice::from_mut(&mut manifest),
            &[],
            design.cluster.minor(),
            is_changed,
        );
        manifest.complete_index();
        manifest
    }
}

impl Object {
    /// The controller of `kind` among some generated objects, which can refer to each other.
    pub(crate) fn generated(roots: &[Arc<Node>], kind: &str) -> Option<Self> {
        let objects = Vec::from_iter(roots.iter().filter_map(|root| parse_object("", root).ok()));
        let key = |object: &Object| (object.kind.clone(), object.name.clone());
        let index = objects.iter().map(|object| (key(object), object.root.clone())).collect();

        let mut controller = objects.into_iter().find(|object| object.kind == kind)?;
        controller.home = controller.namespace.clone().unwrap_or_default();
        controller.pods = controllers::find(&controller, &index);
        Some(controller)
    }
}

/// Where a user has changed a generated object.
pub(crate) struct Edits<'a> {
    /// The JSON pointer of each value that a block or a patch sets. A later entry wins.
    pub places: &'a [(String, Span)],
    /// The place of an edit that has no entry, such as a removal.
    pub otherwise: Span,
}

impl Edits<'_> {
    /// Converts an edited object. Each value that is as in `generated` gets the span [`GENERATED`].
    pub fn read(&self, edited: &Json, generated: &Json) -> Arc<Node> {
        self.node(edited, generated, "")
    }

    fn node(&self, edited: &Json, generated: &Json, pointer: &str) -> Arc<Node> {
        if edited == generated {
            return Node::with_span(edited, GENERATED);
        }

        let span = self.place(pointer);
        let value = match edited {
            Json::Object(fields) => {
                let mut entries = Vec::new();
                for (key, field) in fields {
                    let pointer = format!("{pointer}/{}", pointer_segment(key));
                    let value = self.node(field, &generated[key], &pointer);
                    entries.push((value.as_text(key), value));
                }
                Value::Map(entries, false)
            }
            Json::Array(items) => {
                let mut elements = Vec::new();
                for (index, item) in items.iter().enumerate() {
                    let former = counterpart(item, index, generated);
                    elements.push(self.node(item, former, &format!("{pointer}/{index}")));
                }
                Value::List(elements)
            }
            scalar => return Node::with_span(scalar, span),
        };
        Arc::new(Node { span, value })
    }

    /// The edit that sets the value or one around it, or else the first one inside it.
    pub fn place(&self, pointer: &str) -> Span {
        let around = self.places.iter().filter(|(outer, _)| contains(outer, pointer));
        let innermost = around.max_by_key(|(outer, _)| outer.len());
        let inside = || self.places.iter().find(|(inner, _)| contains(pointer, inner));
        innermost.or_else(inside).map_or(self.otherwise, |(_, span)| *span)
    }
}

fn contains(outer: &str, inner: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// A merge patch moves the items that it names to the start of their list.
fn counterpart<'a>(item: &Json, index: usize, generated: &'a Json) -> &'a Json {
    match item.field("name") {
        Some(name) => generated.items().find(|old| old["name"] == *name).unwrap_or(&Json::Null),
        None => &generated[index],
    }
}
