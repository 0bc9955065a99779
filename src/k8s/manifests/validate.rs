//! Validates objects as the API server does. The project's CRDs take precedence over the embedded
//! schemas.

use serde_json::{Value, json};

use super::yaml::Node;
use super::{Object, Pods};
use crate::k8s::openapi::{Cause, Fault, Schemas, Violation, table};
use crate::support::base::Span;

/// Stable APIs and kinds, with the first Kubernetes minor version that serves each. Source: the
/// OpenAPI specification of each version.
const SINCE: [(&str, u32); 3] =
    [("resource.k8s.io/v1", 34), ("VolumeAttributesClass", 34), ("MutatingAdmissionPolicy", 36)];

/// The result of validating an object against its schema.
#[derive(Clone, Debug, Default)]
pub enum Verdict {
    /// No schema is available for the kind.
    #[default]
    Unread,
    /// The API version is not served. Lists the API versions that serve the kind.
    NotServed(Vec<String>),
    /// The object was validated.
    Read {
        /// The violations.
        refusals: Vec<Refusal>,
        /// The CEL rules and patterns that could not be evaluated.
        unevaluated: Vec<String>,
    },
}

/// A schema violation and its source location.
#[derive(Clone, Debug)]
pub struct Refusal {
    /// The path to the field.
    pub path: Vec<String>,
    /// The error message.
    pub why: String,
    /// The kind of violation.
    pub cause: Cause,
    /// The span of the field's key.
    pub key: Span,
    /// The span of the field's value.
    pub value: Span,
}

impl Refusal {
    /// Whether the field is unknown to the schema.
    pub fn is_unknown(&self) -> bool {
        matches!(self.cause, Cause::UnknownField(_))
    }

    /// The field path for messages, such as `spec.containers[0].name`.
    pub fn field(&self) -> String {
        let step = |segment: &String| {
            if segment.parse::<u32>().is_ok() {
                format!("[{segment}]")
            } else {
                format!(".{segment}")
            }
        };
        self.path.iter().map(step).collect::<String>().trim_start_matches('.').to_owned()
    }
}

/// Validates an object against the schemas of a Kubernetes minor version.
pub(super) fn validate_object(object: &Object, project_schemas: &Schemas, minor: u32) -> Verdict {
    let value = request_body(object);
    let from_project = Some(project_schemas.violations(&value))
        .filter(|violations| !matches!(violations[..], [(Fault::Unknown, _)]));
    let mut violations = from_project.unwrap_or_else(|| table().violations(&value, minor));
    violations.retain(|violation| !is_defaulted_by_webhook(object, violation));
    let is_early = SINCE.iter().any(|(name, first)| {
        minor < *first && (object.api_version == *name || object.kind.starts_with(name))
    });
    match &violations[..] {
        _ if is_early => Verdict::NotServed(Vec::new()),
        [(Fault::Unknown, _)] if object.is_built_in() => Verdict::NotServed(apis_of(&object.kind)),
        [(Fault::Unknown, _)] => Verdict::Unread,
        [(Fault::NotServed(versions), _)] => Verdict::NotServed(
            versions.iter().map(|version| full_api_version(object, version)).collect(),
        ),
        _ => Verdict::Read {
            unevaluated: violations.iter().filter_map(unevaluated_rule).collect(),
            refusals: locate_violations(&object.root, violations),
        },
    }
}

fn unevaluated_rule((fault, _): &Violation) -> Option<String> {
    let Fault::NotEvaluated(_, rule, _) = fault else { return None };
    Some(Vec::from_iter(rule.split_whitespace()).join(" "))
}

/// Whether a webhook sets the missing field before validation. The JobSet webhook names failure
/// policy rules.
fn is_defaulted_by_webhook(object: &Object, violation: &Violation) -> bool {
    let (Fault::Refused(at, _), Cause::Required) = violation else { return false };
    object.kind == "JobSet" && at.starts_with("/spec/failurePolicy/rules/") && at.ends_with("/name")
}

/// Merges the missing fields of one mapping into one violation.
fn merge_missing_fields(mut all: Vec<Refusal>) -> Vec<Refusal> {
    all.dedup_by(|next, first| {
        let Some(name) = next.path.last() else { return false };
        if next.value != first.value || next.cause != Cause::Required {
            return false;
        }

        first.why += &format!(", and so is `{name}`");
        true
    });
    all
}

/// The body of a create request: the object without `status`.
fn request_body(object: &Object) -> Value {
    let mut value = object.root.json();
    value.as_object_mut().map(|fields| fields.shift_remove("status"));
    if object.is_built_in() {
        fill_null_items(&mut value);
    }
    value
}

/// Go decodes a null list element as a zero value.
fn fill_null_items(value: &mut Value) {
    match value {
        Value::Array(list) if list.iter().any(Value::is_object) => {
            list.iter_mut().for_each(|item| {
                if item.is_null() { *item = json!({}) } else { fill_null_items(item) }
            });
        }
        Value::Array(list) => {
            list.iter_mut().filter(|item| item.is_null()).for_each(|item| *item = "".into())
        }
        Value::Object(map) => map.values_mut().for_each(fill_null_items),
        _ => {}
    }
}

/// The API versions that serve a kind.
pub fn apis_of(kind: &str) -> Vec<String> {
    let mut all: Vec<String> = table()
        .names()
        .filter_map(|name| Some(name.strip_suffix(kind)?.strip_suffix('/')?.to_owned()))
        .collect();
    all.dedup();
    all
}

fn full_api_version(object: &Object, version: &str) -> String {
    if version.contains('/') || object.group().is_empty() {
        version.to_owned()
    } else {
        format!("{}/{version}", object.group())
    }
}

/// Validates the pods that an operator creates from a template, which its CRD checks only partly or
/// not at all. Ignores missing fields and `{{…}}` placeholders, because the operator may fill them
/// in.
pub(super) fn validate_pods(pods: &Pods, minor: u32) -> Vec<Refusal> {
    let Some(spec) = pods.spec() else { return Vec::new() };
    if pods.are_built_in() {
        return Vec::new();
    }

    let mut pod = json!({ "apiVersion": "v1", "kind": "Pod", "spec": spec.json() });
    fill_null_items(&mut pod);
    let mut errors = locate_violations(&pods.node, table().violations(&pod, minor));
    errors.retain(|refusal| match refusal.cause {
        Cause::Required | Cause::Incomplete => false,
        Cause::Duplicate => pods.pointer.is_some(),
        _ => !refusal.path.iter().any(|key| key.contains("{{")),
    });
    errors
}

pub(super) fn locate_violations(root: &Node, violations: Vec<Violation>) -> Vec<Refusal> {
    let locate = |violation| {
        let (Fault::Refused(pointer, why), cause) = violation else { return None };
        let path: Vec<String> = pointer
            .split('/')
            .skip(1)
            .map(|step| step.replace("~1", "/").replace("~0", "~"))
            .collect();
        let (key, value) = root.spans_at(path.iter().cloned());
        Some(Refusal { path, why, cause, key, value })
    };
    merge_missing_fields(violations.into_iter().filter_map(locate).collect())
}
