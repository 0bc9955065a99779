//! Validates an object against its schema and the schema's CEL rules.

use serde_json::Value;

use super::definitions::Definitions;
use super::fault::{Cause, Violation, without_causes};
use super::patterns::Patterns;
use super::{Fault, rules, structural};

/// Returns all schema and rule violations of an object.
pub(super) fn validate(
    definitions: &dyn Definitions,
    patterns: &Patterns,
    schema: &Value,
    object: &Value,
) -> Vec<Violation> {
    let mut out = structural::validate(definitions, patterns, schema, object);
    // CEL rules assume a structurally valid object. API groups without a dot have no rules.
    let may_have_rules = object["apiVersion"].as_str().is_some_and(|api| api.contains('.'));
    if may_have_rules && !out.iter().any(|(error, _)| matches!(error, Fault::Refused(..))) {
        let mut errors = without_causes(out);
        rules::validate(definitions, schema, object, &mut errors);
        out = errors.into_iter().map(|error| (error, Cause::Other)).collect();
    }
    out
}

/// Validates a value against a self-contained JSON Schema, such as the schema of `aic diff --format
/// json`.
pub fn refused(schema: &Value, value: &Value) -> Vec<Fault> {
    without_causes(structural::validate(schema, &Patterns::default(), schema, value))
}

/// Splits an `apiVersion` into group and version. The core group is the empty string.
pub(super) fn split_api_version(api: &str) -> (&str, &str) {
    api.split_once('/').unwrap_or(("", api))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn standalone_schema_resolves_defs() {
        let schema = json!({
            "type": "object",
            "required": ["a", "b"],
            "additionalProperties": false,
            "$defs": { "word": { "enum": ["x", "y"] } },
            "properties": { "a": { "$ref": "#/$defs/word" }, "b": { "type": ["integer", "null"] } }
        });
        let errors_for = |value: Value| refused(&schema, &value);
        assert_eq!(errors_for(json!({ "a": "x", "b": null })), []);
        assert_eq!(
            errors_for(json!({ "a": "z", "b": 1 })),
            [Fault::Refused("/a".into(), "must be one of x, y".into())]
        );
        assert_eq!(
            errors_for(json!({ "a": "x", "b": "1" })),
            [Fault::Refused("/b".into(), "is \"1\", expected an integer".into())]
        );
    }
}
