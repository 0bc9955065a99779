//! Converts typed objects to YAML documents that record their source declaration and field
//! comments.

use compact_str::CompactString;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use k8s_openapi::{ClusterResourceScope, Metadata, NamespaceResourceScope, Resource};
use serde::Serialize;
use serde_json::{Map, Value};

use super::kinds::{Configuration, StringMap, string_map};
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{self, Design};
use crate::support::base::Span;

/// A document of a YAML file and the declaration it comes from.
#[derive(Clone, Debug)]
pub struct Document {
    /// The object.
    pub value: Value,
    /// The `kind` of `value`, which never changes. Passes skip objects by it, without reading them.
    pub(crate) kind: CompactString,
    /// The path of the declaration, such as `pool.training`.
    pub source: String,
    /// The span of the declaration's header.
    pub span: Span,
    /// The JSON pointer and source span of each field that the user set.
    pub fields: Vec<(String, Span)>,
    /// Comments, keyed by the JSON pointer of the field below them. An empty pointer means the
    /// whole document. A pointer can select a list element by name or by index.
    pub reasons: Vec<(String, String)>,
}

/// The declaration, or a part of it, that an object comes from.
#[derive(Clone, Copy)]
pub struct FieldOrigin<'a> {
    at: &'a design::Origin,
    part: &'a str,
}

impl<'a> From<&'a design::Origin> for FieldOrigin<'a> {
    fn from(at: &'a design::Origin) -> Self {
        Self { at, part: "" }
    }
}

impl<'a> From<(&'a design::Origin, &'a str)> for FieldOrigin<'a> {
    fn from((at, part): (&'a design::Origin, &'a str)) -> Self {
        Self { at, part }
    }
}

impl FieldOrigin<'_> {
    fn source(&self) -> String {
        if self.part.is_empty() {
            self.at.source.to_string()
        } else {
            format!("{}.{}", self.at.source, self.part)
        }
    }

    fn span(&self) -> Span {
        if self.part.is_empty() { self.at.head } else { self.at.field(self.part) }
    }
}

/// Builds the objects of a design. Each gets the `managed-by` label and a source annotation.
#[derive(Clone, Copy)]
pub struct ObjectBuilder<'a> {
    /// The design.
    pub design: &'a Design,
}

impl ObjectBuilder<'_> {
    /// Builds a cluster-scoped object.
    pub fn cluster<'o, K>(
        &self,
        origin: impl Into<FieldOrigin<'o>>,
        name: &str,
        object: K,
    ) -> Document
    where
        K: Resource<Scope = ClusterResourceScope> + Metadata<Ty = ObjectMeta> + Serialize,
    {
        self.object(origin.into(), None, name, object)
    }

    /// Builds a namespaced object.
    pub fn namespaced<'o, K>(
        &self,
        origin: impl Into<FieldOrigin<'o>>,
        namespace: &str,
        name: &str,
        object: K,
    ) -> Document
    where
        K: Resource<Scope = NamespaceResourceScope> + Metadata<Ty = ObjectMeta> + Serialize,
    {
        self.object(origin.into(), Some(namespace), name, object)
    }

    fn object<K: Resource + Metadata<Ty = ObjectMeta> + Serialize>(
        &self,
        origin: FieldOrigin,
        namespace: Option<&str>,
        name: &str,
        mut object: K,
    ) -> Document {
        *object.metadata_mut() = self.metadata(origin, namespace, name);
        Document::new(&object, K::API_VERSION, K::KIND, origin.source(), origin.span())
    }

    fn metadata(&self, origin: FieldOrigin, namespace: Option<&str>, name: &str) -> ObjectMeta {
        ObjectMeta {
            name: Some(name.to_owned()),
            namespace: namespace.map(str::to_owned),
            labels: Some(string_map([("app.kubernetes.io/managed-by", "aic")])),
            annotations: Some(self.annotations(origin)),
            ..Default::default()
        }
    }

    /// Returns annotations with the declaration's path and doc comment.
    pub fn annotations<'o>(&self, origin: impl Into<FieldOrigin<'o>>) -> StringMap {
        let origin = origin.into();
        let domain = &self.design.cluster.label_domain;
        let mut out = string_map([(format!("{domain}/source"), origin.source())]);
        if !origin.at.docs.is_empty() && origin.part.is_empty() {
            out.insert(format!("{domain}/description"), origin.at.docs.join(" "));
        }
        out
    }
}

impl Document {
    /// Creates a document for an API object.
    pub fn new(object: &impl Serialize, api: &str, kind: &str, source: String, span: Span) -> Self {
        Self::of_value(to_ordered_value(object), [api, kind], source, span)
    }

    fn of_value(object: Value, [api, kind]: [&str; 2], source: String, span: Span) -> Self {
        let mut fields = if let Value::Object(fields) = object { fields } else { Map::new() };
        if !fields.keys().take(3).eq(["apiVersion", "kind", "metadata"]) {
            let mut rest = std::mem::take(&mut fields);
            fields.insert("apiVersion".into(), api.into());
            fields.insert("kind".into(), kind.into());
            fields.extend(rest.shift_remove_entry("metadata"));
            fields.extend(rest);
        }
        Self::of(Value::Object(fields), source, span)
    }

    /// Creates a document that has the fields in the given order.
    pub(crate) fn of(value: Value, source: String, span: Span) -> Self {
        let kind = value.string_of("kind").into();
        Self { value, kind, source, span, fields: Vec::new(), reasons: Vec::new() }
    }

    /// Creates a document for a component configuration file.
    pub fn configuration<C: Configuration>(object: &C, source: &str, span: Span) -> Self {
        Self::new(object, C::API_VERSION, C::KIND, source.to_owned(), span)
    }

    /// Creates a document that is not an API object, such as Helm values or netplan configuration.
    pub fn file(content: &impl Serialize, source: &str, span: Span) -> Self {
        Self::of(to_ordered_value(content), source.to_owned(), span)
    }

    /// Adds a label.
    #[must_use]
    pub fn label(mut self, key: &str, value: &str) -> Self {
        self.value["metadata"]["labels"][key] = value.into();
        self
    }

    /// Adds an annotation.
    #[must_use]
    pub fn annotation(mut self, key: &str, value: impl Into<String>) -> Self {
        self.value["metadata"]["annotations"][key] = Value::String(value.into());
        self
    }

    /// Records the source span of a field.
    #[must_use]
    pub fn from(mut self, pointer: &str, span: Option<Span>) -> Self {
        if let Some(span) = span {
            self.fields.push((pointer.to_owned(), span));
        }
        self
    }

    /// Adds a comment above a field, or above the document if `pointer` is empty.
    #[must_use]
    pub fn because(mut self, pointer: &str, reason: impl Into<String>) -> Self {
        self.reasons.push((pointer.to_owned(), reason.into()));
        self
    }

    /// Adds a comment only if the field exists.
    #[must_use]
    pub fn because_if_set(self, pointer: &str, reason: impl Into<String>) -> Self {
        if pointer.is_empty() || self.value.pointer(pointer).is_some() {
            self.because(pointer, reason)
        } else {
            self
        }
    }
}

/// Serializes an object with its name fields first. k8s-openapi orders fields alphabetically, but
/// readers look for the name first.
fn to_ordered_value(object: &impl Serialize) -> Value {
    let mut value = serde_json::to_value(object).unwrap_or_default();
    names_first(&mut value);
    value
}

fn names_first(value: &mut Value) {
    match value {
        Value::Object(map) => {
            for first in ["namespace", "name", "key"] {
                // Most maps are small, so a search is faster than hashing.
                let is_later = map.iter().skip(1).any(|(key, v)| key == first && v.is_string());
                if is_later && let Some((key, text)) = map.shift_remove_entry(first) {
                    map.shift_insert(0, key, text);
                }
            }
            map.values_mut().for_each(names_first);
        }
        Value::Array(list) => list.iter_mut().for_each(names_first),
        _ => {}
    }
}

/// Any namespaced Kubernetes object.
pub(crate) trait Namespaced:
    Resource<Scope = NamespaceResourceScope> + Metadata<Ty = ObjectMeta> + Serialize
{
}

impl<K> Namespaced for K where
    K: Resource<Scope = NamespaceResourceScope> + Metadata<Ty = ObjectMeta> + Serialize
{
}
