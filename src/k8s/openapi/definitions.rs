//! Resolves `$ref` in schemas and looks up fields with their defaults.

use serde_json::{Map, Value};

/// A set of named schemas. CRDs have none, so they use `()`.
pub trait Definitions {
    /// Looks up a schema by name.
    fn definition(&self, name: &str) -> Option<&Value>;

    /// Follows `$ref` until it reaches a concrete schema.
    fn resolved<'a>(&'a self, mut schema: &'a Value) -> &'a Value {
        while let Some(named) =
            schema.get("$ref").and_then(Value::as_str).and_then(|name| self.definition(name))
        {
            schema = named;
        }
        schema
    }

    /// The schema of a field, from `properties` or else `additionalProperties`.
    fn field<'a>(&'a self, schema: &'a Value, name: &str) -> Option<&'a Value> {
        let schema = schema
            .get("properties")
            .and_then(|p| p.get(name))
            .or_else(|| schema.get("additionalProperties").filter(|s| s.is_object()))?;
        Some(self.resolved(schema))
    }

    /// The value of a field after the API server has pruned disallowed nulls and applied defaults.
    fn value<'a>(
        &'a self,
        schema: &'a Value,
        map: &'a Map<String, Value>,
        name: &str,
    ) -> Option<&'a Value> {
        let field = self.field(schema, name);
        let dropped =
            |value: &&Value| value.is_null() && field.is_some_and(|field| !is_nullable(field));
        map.get(name)
            .filter(|value| !dropped(value))
            .or_else(|| field.and_then(|field| field.get("default")))
    }
}

/// Whether a schema allows null, through OpenAPI's `nullable` or JSON Schema's `null` type.
pub(super) fn is_nullable(schema: &Value) -> bool {
    schema["nullable"] == true
        || schema["type"].as_array().is_some_and(|types| types.iter().any(|ty| ty == "null"))
}

/// A JSON Schema resolves references such as `#/$defs/name` within itself.
impl Definitions for Value {
    fn definition(&self, name: &str) -> Option<&Value> {
        self.pointer(name.strip_prefix('#')?)
    }
}

impl Definitions for () {
    fn definition(&self, _: &str) -> Option<&Value> {
        None
    }
}
