//! Schema validation errors.

use serde_json::Value;
/// A problem found while validating an object.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// No schema is available for the kind.
    Unknown,
    /// The API version is not served. Lists the served versions.
    NotServed(Vec<String>),
    /// The schema or a rule rejects a value. Contains the JSON pointer and the message.
    Refused(String, String),
    /// A rule could not be evaluated. Contains the JSON pointer, the rule and the reason.
    NotEvaluated(String, String, String),
}

/// Appends a segment to a JSON pointer and returns the pointer's previous length.
pub(super) fn push_segment(pointer: &mut String, name: &str) -> usize {
    let length = pointer.len();
    pointer.push('/');
    name.chars().for_each(|ch| push_escaped(pointer, ch));
    length
}

fn push_escaped(pointer: &mut String, ch: char) {
    match ch {
        '~' => pointer.push_str("~0"),
        '/' => pointer.push_str("~1"),
        _ => pointer.push(ch),
    }
}

/// The result of a rule that failed or could not be evaluated.
pub(super) enum Outcome {
    #[cfg_attr(
        not(feature = "cel"),
        allow(dead_code, reason = "only the CEL evaluator constructs this variant")
    )]
    Refused(String),
    Unknown(String),
}

/// The kind of schema violation, for code that treats some violations differently.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// A required field is missing.
    Required,
    /// The schema has no such field. Contains the most similar field name, if any.
    UnknownField(Option<String>),
    /// A list element repeats the key of an earlier element.
    Duplicate,
    /// The value is empty or contains a `{{…}}` placeholder, so a controller may fill it in.
    Incomplete,
    /// Any other violation.
    Other,
}

impl Cause {
    /// Classifies an invalid value.
    pub(super) fn from_value(value: &Value) -> Self {
        match value {
            Value::String(text) if text.is_empty() || text.contains("{{") => Self::Incomplete,
            Value::Array(list) if list.is_empty() => Self::Incomplete,
            _ => Self::Other,
        }
    }
}

/// A validation error and its cause.
pub(crate) type Violation = (Fault, Cause);

pub(super) fn without_causes(violations: Vec<Violation>) -> Vec<Fault> {
    violations.into_iter().map(|(error, _)| error).collect()
}
