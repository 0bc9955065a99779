//! Validates an object against its structural schema, as the API server does on creation. Unknown
//! fields are rejected, disallowed nulls are pruned, and defaults are applied. Source: Kubernetes,
//! "Extend the Kubernetes API with CustomResourceDefinitions", and k8s.io/apiextensions-apiserver,
//! pkg/apiserver/schema.

use std::sync::LazyLock;

use serde_json::{Map, Value, json};

use super::Fault;
use super::definitions::{Definitions, is_nullable};
use super::fault::push_segment;
use super::fault::{Cause, Violation};
use super::patterns::Patterns;
use super::values::{find_duplicate, type_error, value_error};
use crate::support::base::names::nearest;

/// Returns the schema violations of an object.
pub(super) fn validate(
    definitions: &dyn Definitions,
    patterns: &Patterns,
    schema: &Value,
    object: &Value,
) -> Vec<Violation> {
    let mut validator =
        Validator { definitions, patterns, pointer: String::new(), out: Vec::new() };
    validator.value(schema, object);
    validator.out
}

/// The schema of the fields common to all objects. Source: Kubernetes API, `ObjectMeta`.
static OBJECT: LazyLock<Value> = LazyLock::new(|| {
    let (string, string_map) = (
        json!({ "type": "string" }),
        json!({ "type": "object", "additionalProperties": { "type": "string" } }),
    );
    let (integer, boolean) = (json!({ "type": "integer" }), json!({ "type": "boolean" }));
    let owner = json!({ "type": "object", "required": [
        "apiVersion", "kind", "name", "uid"
    ], "properties": {
        "apiVersion": string, "kind": string, "name": string, "uid": string, "controller": boolean,
        "blockOwnerDeletion": boolean,
    } });
    let manager = json!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true });
    let metadata = json!({ "type": "object", "properties": {
        "name": string, "generateName": string, "namespace": string, "labels": string_map,
        "annotations": string_map,
        "ownerReferences": { "type": "array", "items": owner },
        "finalizers": { "type": "array", "items": string },
        "uid": string, "resourceVersion": string, "generation": integer, "selfLink": string,
        "managedFields": { "type": "array", "items": manager },
        "creationTimestamp": string, "deletionTimestamp": string,
        "deletionGracePeriodSeconds": integer,
    } });
    json!({
        "required": ["apiVersion", "kind"],
        "properties": { "apiVersion": string, "kind": string, "metadata": metadata }
    })
});

/// The maximum number of errors reported per object.
const MAX_ERRORS: usize = 100;

struct Validator<'a> {
    definitions: &'a dyn Definitions,
    patterns: &'a Patterns,
    pointer: String,
    out: Vec<Violation>,
}

impl<'a> Validator<'a> {
    /// Validates a value recursively.
    fn value(&mut self, schema: &'a Value, value: &'a Value) {
        let schema = self.definitions.resolved(schema);
        if value.is_null() && is_nullable(schema) {
            return;
        }
        if let Some(reason) = type_error(schema, value) {
            return self.reject(Cause::from_value(value), reason);
        }
        let before = self.rejection_count();
        match value {
            Value::Object(map) => self.fields(schema, map),
            Value::Array(list) => {
                self.elements(list, |validator, element| validator.value(&schema["items"], element))
            }
            _ => {}
        }
        // Check constraints on the whole value only if its children are valid, so that one mistake
        // produces one error.
        if self.rejection_count() == before {
            self.check_constraints(schema, schema, value);
        }
    }

    fn fields(&mut self, schema: &'a Value, map: &'a Map<String, Value>) {
        let envelope =
            if schema["x-kubernetes-embedded-resource"] == true { &*OBJECT } else { &Value::Null };
        let schemas = [envelope, schema];
        let mut suggestions = Vec::new();
        for (name, value) in map {
            if self.out.len() >= MAX_ERRORS {
                return;
            }
            suggestions.extend(self.field(schemas, map, name, value));
        }
        for name in schemas.into_iter().flat_map(|schema| names(&schema["required"])) {
            // Do not also report a misspelled field as missing.
            if !suggestions.contains(&name) {
                self.require(schema, map, name);
            }
        }
    }

    /// Validates a field against the common object schema and the kind's schema. Returns the
    /// suggested name if neither schema has the field.
    fn field(
        &mut self,
        [envelope, schema]: [&'a Value; 2],
        map: &Map<String, Value>,
        name: &str,
        value: &'a Value,
    ) -> Option<&'a str> {
        let declared = self.definitions.field(schema, name);
        if let Some(common) = envelope["properties"].get(name) {
            self.at(name, |validator| {
                validator.value(common, value);
                // A CRD can add constraints on names.
                declared
                    .into_iter()
                    .for_each(|declared| validator.subschema(declared, common, value));
            });
        } else if let Some(field) = declared {
            if !value.is_null() || is_nullable(field) {
                self.at(name, |validator| validator.value(field, value));
            }
        } else if !is_open(schema) {
            return self.reject_unknown([envelope, schema], map, name);
        }
        None
    }

    /// Reports an error if the field is missing.
    fn require(&mut self, schema: &'a Value, map: &'a Map<String, Value>, name: &str) {
        if self.definitions.value(schema, map, name).is_none() {
            self.at(name, |validator| validator.reject(Cause::Required, "is required"));
        }
    }

    /// Reports an unknown field and returns the most similar known name.
    fn reject_unknown(
        &mut self,
        schemas: [&'a Value; 2],
        map: &Map<String, Value>,
        name: &str,
    ) -> Option<&'a str> {
        let known = fields(schemas).filter(|known| !map.contains_key(*known));
        let other_case = fields(schemas).find(|known| known.eq_ignore_ascii_case(name));
        let suggestion = other_case.or_else(|| nearest(name, known));
        let hint = suggestion
            .map(|suggestion| format!("; did you mean \"{suggestion}\"?"))
            .unwrap_or_default();
        let cause = Cause::UnknownField(suggestion.map(str::to_owned));
        self.at(name, |validator| {
            validator.reject(cause, format!("unknown field \"{name}\"{hint}"))
        });
        suggestion
    }

    /// Checks all constraints except field names and types, which `structure` defines.
    fn check_constraints(&mut self, schema: &'a Value, structure: &'a Value, value: &'a Value) {
        if let Some(reason) = self.direct_error(schema, value) {
            return self.reject(Cause::from_value(value), reason);
        }
        if let Some(list) = value.as_array() {
            self.check_unique(schema, list);
        }
        list(&schema["allOf"]).for_each(|part| self.subschema(part, structure, value));
        self.any_of(&schema["anyOf"], structure, value);
        self.one_of(&schema["oneOf"], structure, value);
        self.check_not(schema, structure, value);
    }

    /// Reports a list element that duplicates an earlier element.
    fn check_unique(&mut self, schema: &Value, list: &[Value]) {
        if let Some((i, reason)) = find_duplicate(self.definitions, schema, list) {
            self.at(&i.to_string(), |validator| validator.reject(Cause::Duplicate, reason));
        }
    }

    /// Reports a value that matches the `not` schema.
    fn check_not(&mut self, schema: &'a Value, structure: &'a Value, value: &'a Value) {
        if let Some(not) = schema.get("not")
            && self.try_branch(not, structure, value).is_empty()
        {
            self.reject(Cause::Other, excluded_message(not));
        }
    }

    /// Validates the value itself, ignoring its children.
    fn direct_error(&mut self, schema: &Value, value: &Value) -> Option<String> {
        value_error(self.patterns, schema, value).unwrap_or_else(|(pattern, reason)| {
            self.add((Fault::NotEvaluated(self.pointer.clone(), pattern, reason), Cause::Other));
            None
        })
    }

    fn any_of(&mut self, branches: &'a Value, structure: &'a Value, value: &'a Value) {
        let errors = self.try_branches(branches, structure, value);
        if !errors.iter().any(Vec::is_empty) {
            self.reject_no_match(errors);
        }
    }

    fn one_of(&mut self, branches: &'a Value, structure: &'a Value, value: &'a Value) {
        let errors = self.try_branches(branches, structure, value);
        match &matching_branches(branches, &errors)[..] {
            [] => self.reject_no_match(errors),
            [_] => {}
            several => self.reject(Cause::Other, multiple_match_message(several)),
        }
    }

    /// Validates against a branch of `allOf`, `anyOf`, `oneOf` or `not`. A branch constrains fields
    /// of `structure` but declares no new fields.
    fn subschema(&mut self, schema: &'a Value, structure: &'a Value, value: &'a Value) {
        let (definitions, schema) = (self.definitions, self.definitions.resolved(schema));
        if let Some(reason) = type_error(schema, value) {
            return self.reject(Cause::from_value(value), reason);
        }
        match value {
            Value::Object(map) => self.subschema_fields(schema, structure, map),
            Value::Array(list) if schema.get("items").is_some() => {
                let items = definitions.resolved(&structure["items"]);
                self.elements(list, |validator, element| {
                    validator.subschema(&schema["items"], items, element)
                });
            }
            _ => {}
        }
        self.check_constraints(schema, structure, value);
    }

    fn subschema_fields(
        &mut self,
        schema: &'a Value,
        structure: &'a Value,
        map: &'a Map<String, Value>,
    ) {
        let definitions = self.definitions;
        names(&schema["required"]).for_each(|name| self.require(structure, map, name));
        for (name, part) in schema["properties"].as_object().into_iter().flatten() {
            if let Some(value) = definitions.value(structure, map, name) {
                let field = definitions.field(structure, name).unwrap_or(part);
                self.at(name, |validator| validator.subschema(part, field, value));
            }
        }
    }

    /// Returns the violations of a branch without reporting them.
    fn try_branch(
        &mut self,
        part: &'a Value,
        structure: &'a Value,
        value: &'a Value,
    ) -> Vec<Violation> {
        let before = std::mem::take(&mut self.out);
        self.subschema(part, structure, value);
        let (rejections, unevaluated): (_, Vec<Violation>) =
            std::mem::replace(&mut self.out, before).into_iter().partition(is_rejection);
        unevaluated.into_iter().for_each(|error| self.add(error));
        rejections
    }

    /// Returns the violations of each branch.
    fn try_branches(
        &mut self,
        branches: &'a Value,
        structure: &'a Value,
        value: &'a Value,
    ) -> Vec<Vec<Violation>> {
        list(branches).map(|branch| self.try_branch(branch, structure, value)).collect()
    }

    /// Reports that no branch matches, using the first error of each branch.
    fn reject_no_match(&mut self, branches: Vec<Vec<Violation>>) {
        match &first_reasons(branches)[..] {
            [] => {}
            [(pointer, reason, cause)] => {
                self.out.push((Fault::Refused(pointer.clone(), reason.clone()), cause.clone()))
            }
            several => {
                let (cause, reason) = alternatives(&self.pointer, several);
                self.reject(cause, reason);
            }
        }
    }

    fn elements(&mut self, list: &'a [Value], mut check: impl FnMut(&mut Self, &'a Value)) {
        list.iter().enumerate().for_each(|(i, element)| {
            self.at(&i.to_string(), |validator| check(validator, element))
        });
    }

    /// Runs `check` with `name` appended to the current pointer.
    fn at(&mut self, name: &str, check: impl FnOnce(&mut Self)) {
        let length = push_segment(&mut self.pointer, name);
        check(self);
        self.pointer.truncate(length);
    }

    fn reject(&mut self, cause: Cause, reason: impl Into<String>) {
        self.add((Fault::Refused(self.pointer.clone(), reason.into()), cause));
    }

    /// Adds an error unless it is a duplicate. Generated CRDs often repeat constraints and
    /// patterns.
    fn add(&mut self, error: Violation) {
        if self.out.len() < MAX_ERRORS && !self.out.iter().any(|seen| is_same(&seen.0, &error.0)) {
            self.out.push(error);
        }
    }

    fn rejection_count(&self) -> usize {
        self.out.iter().filter(|error| is_rejection(error)).count()
    }
}

fn is_rejection((error, _): &Violation) -> bool {
    matches!(error, Fault::Refused(..))
}

/// Whether two errors are duplicates. Unevaluated rules are compared without their location.
fn is_same(a: &Fault, b: &Fault) -> bool {
    match (a, b) {
        (Fault::NotEvaluated(_, a, _), Fault::NotEvaluated(_, b, _)) => a == b,
        _ => a == b,
    }
}

/// The property names that the schemas declare.
fn fields(schemas: [&Value; 2]) -> impl Iterator<Item = &str> {
    let fields = schemas.into_iter().filter_map(|schema| schema["properties"].as_object());
    fields.flat_map(Map::keys).map(String::as_str)
}

/// The branches that produced no errors.
fn matching_branches<'a>(branches: &'a Value, errors: &[Vec<Violation>]) -> Vec<&'a Value> {
    let matching = list(branches).zip(errors).filter(|(_, errors)| errors.is_empty());
    matching.map(|(branch, _)| branch).collect()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn names(value: &Value) -> impl Iterator<Item = &str> {
    list(value).filter_map(Value::as_str)
}

/// Whether a schema allows unknown fields.
fn is_open(schema: &Value) -> bool {
    schema["x-kubernetes-preserve-unknown-fields"] == true
        || schema["additionalProperties"] == true
        || schema.get("type").is_none()
}

/// The pointer, message and cause of each branch's first error, without duplicates.
fn first_reasons(branches: Vec<Vec<Violation>>) -> Vec<(String, String, Cause)> {
    let mut reasons = Vec::new();
    for (error, cause) in branches.into_iter().filter_map(|errors| errors.into_iter().next()) {
        if let Fault::Refused(pointer, reason) = error
            && !reasons.contains(&(pointer.clone(), reason.clone(), cause.clone()))
        {
            reasons.push((pointer, reason, cause));
        }
    }
    reasons
}

/// Explains why a value matches none of several alternative schemas.
fn alternatives(value: &str, reasons: &[(String, String, Cause)]) -> (Cause, String) {
    let all_are = |wanted: Cause| reasons.iter().all(|(.., cause)| *cause == wanted);
    if all_are(Cause::Required) {
        let fields: Vec<String> = reasons.iter().map(|(field, ..)| path(value, field)).collect();
        return (Cause::Required, format!("one of {} is required", fields.join(", ")));
    }
    let cause = if all_are(Cause::Incomplete) { Cause::Incomplete } else { Cause::Other };
    let texts = reasons.iter().map(|(field, reason, _)| format!("{} {reason}", path(value, field)));
    (cause, texts.map(|reason| reason.trim().to_owned()).collect::<Vec<_>>().join("; or "))
}

/// The path from a value to a field in it, both given as JSON pointers.
fn path(value: &str, field: &str) -> String {
    field[value.len()..].trim_start_matches('/').replace('/', ".")
}

/// The message for a value that matches more than one `oneOf` branch.
fn multiple_match_message(branches: &[&Value]) -> String {
    let fields: Vec<&str> = branches.iter().flat_map(|branch| names(&branch["required"])).collect();
    if fields.is_empty() {
        format!("matches {} `oneOf` alternatives, but must match exactly one", branches.len())
    } else {
        format!("only one of {} may be set", fields.join(", "))
    }
}

/// The message for a value that matches a `not` schema.
fn excluded_message(branch: &Value) -> String {
    let fields: Vec<&str> = names(&branch["required"]).collect();
    match fields[..] {
        [] => "has a value that the schema's `not` constraint forbids".into(),
        [field] => format!("{field} must not be set"),
        _ => format!("{} must not be set together", fields.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Validates a value as field `a`. Formats errors as `pointer: reason`, without the `/a`
    /// prefix.
    fn errors_for(schema: Value, value: Value) -> Vec<String> {
        let schema = json!({ "type": "object", "properties": { "a": schema } });
        let describe = |error| match error {
            Fault::Refused(pointer, reason) => {
                format!("{}: {reason}", pointer.strip_prefix("/a").unwrap_or(&pointer))
                    .trim_start_matches(": ")
                    .to_owned()
            }
            other => format!("{other:?}"),
        };
        super::super::fault::without_causes(validate(
            &(),
            &Patterns::default(),
            &schema,
            &json!({ "a": value }),
        ))
        .into_iter()
        .map(describe)
        .collect()
    }

    #[test]
    fn each_keyword_accepts_valid_and_rejects_invalid() {
        let string_list = |ty: &str| {
            json!({
                "type": "array", "items": { "type": "string" }, "x-kubernetes-list-type": ty
            })
        };
        let ports = json!({
            "type": "array",
            "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["port", "protocol"],
            "items": {
                "type": "object",
                "required": ["port", "protocol"],
                "properties": {
                    "port": { "type": "integer" },
                    "protocol": { "type": "string", "default": "TCP" }
                }
            }
        });
        let either = |keyword: &str| {
            json!({
                "type": "object",
                "properties": { "b": { "type": "string" }, "c": { "type": "string" } },
                keyword: [{ "required": ["b"] }, { "required": ["c"] }]
            })
        };
        let without = |not: Value| {
            json!({
                "type": "object",
                "properties": { "b": { "type": "string" }, "c": { "type": "string" } }, "not": not
            })
        };
        let cases = [
            (json!({ "type": "string" }), json!("8"), json!(8), "is 8, expected a string"),
            (json!({ "type": "integer" }), json!(8.0), json!("8"), "is \"8\", expected an integer"),
            (json!({ "type": "integer" }), json!(8), json!(8.5), "is 8.5, expected an integer"),
            (json!({ "type": "number" }), json!(8.5), json!({}), "is a map, expected a number"),
            (
                json!({ "type": "boolean" }),
                json!(true),
                json!("yes"),
                "is \"yes\", expected true or false",
            ),
            (
                json!({ "type": "array", "items": { "type": "string" } }),
                json!(["x"]),
                json!(["x", null]),
                "/1: is null, expected a string",
            ),
            (
                json!({ "type": "object", "additionalProperties": { "type": "string" } }),
                json!({ "x": "y" }),
                json!({ "x/~": 1 }),
                "/x~1~0: is 1, expected a string",
            ),
            (
                json!({ "type": "object", "additionalProperties": true }),
                json!({ "x": 1 }),
                json!(1),
                "is 1, expected a map",
            ),
            (
                json!({ "type": "object", "properties": { "name": { "type": "string" } } }),
                json!({ "name": null }),
                json!({ "nmae": "x" }),
                "/nmae: unknown field \"nmae\"; did you mean \"name\"?",
            ),
            (
                json!({
                    "type": "object", "properties": {}, "x-kubernetes-preserve-unknown-fields": true
                }),
                json!({ "x": [1] }),
                json!([]),
                "is a list, expected a map",
            ),
            (
                json!({
                    "type": "object", "required": ["b"], "properties": { "b": { "type": "string" } }
                }),
                json!({ "b": "" }),
                json!({ "b": null }),
                "/b: is required",
            ),
            (
                json!({ "type": "string", "enum": ["Always", "Never"] }),
                json!("Never"),
                json!("never"),
                "must be one of Always, Never",
            ),
            (
                json!({ "type": "string", "enum": ["Always"] }),
                json!("Always"),
                json!(""),
                "must be Always",
            ),
            (
                json!({ "type": "string", "nullable": true }),
                json!(null),
                json!(1),
                "is 1, expected a string",
            ),
            (
                json!({ "type": "string", "pattern": "^a+$" }),
                json!("aa"),
                json!("b"),
                "is \"b\", must match ^a+$",
            ),
            (
                json!({ "type": "string", "format": "ipv4" }),
                json!("10.0.0.1"),
                json!("x"),
                "is \"x\", expected an IPv4 address",
            ),
            (
                json!({ "type": "integer", "minimum": 1 }),
                json!(1),
                json!(0),
                "is 0, must be at least 1",
            ),
            (
                json!({ "type": "integer", "minimum": 1, "exclusiveMinimum": true }),
                json!(2),
                json!(1),
                "is 1, must be more than 1",
            ),
            (
                json!({ "type": "integer", "maximum": 9 }),
                json!(9),
                json!(10),
                "is 10, must be at most 9",
            ),
            (
                json!({ "type": "number", "maximum": 1, "exclusiveMaximum": true }),
                json!(0.5),
                json!(1),
                "is 1, must be less than 1",
            ),
            (
                json!({ "type": "number", "multipleOf": 0.1 }),
                json!(0.3),
                json!(0.35),
                "is 0.35, must be a multiple of 0.1",
            ),
            (
                json!({ "type": "string", "minLength": 2 }),
                json!("ää"),
                json!("ä"),
                "has 1 character, but the minimum is 2",
            ),
            (
                json!({ "type": "string", "maxLength": 2 }),
                json!("ää"),
                json!("äää"),
                "has 3 characters, but the maximum is 2",
            ),
            (
                json!({ "type": "array", "items": {}, "minItems": 1 }),
                json!([1]),
                json!([]),
                "has 0 elements, but the minimum is 1",
            ),
            (
                json!({ "type": "array", "items": {}, "maxItems": 1 }),
                json!([1]),
                json!([1, 2]),
                "has 2 elements, but the maximum is 1",
            ),
            (
                json!({ "type": "array", "items": {}, "uniqueItems": true }),
                json!([1, 2]),
                json!([1, 1]),
                "/1: duplicate value 1: already used by element 0",
            ),
            (
                json!({ "type": "object", "additionalProperties": {}, "minProperties": 1 }),
                json!({ "x": 1 }),
                json!({}),
                "has 0 fields, but the minimum is 1",
            ),
            (
                json!({ "type": "object", "additionalProperties": {}, "maxProperties": 0 }),
                json!({}),
                json!({ "x": 1 }),
                "has 1 field, but the maximum is 0",
            ),
            (
                string_list("set"),
                json!(["x", "y"]),
                json!(["x", "y", "x"]),
                "/2: duplicate value \"x\": already used by element 0",
            ),
            (string_list("atomic"), json!(["x", "x"]), json!("x"), "is \"x\", expected a list"),
            (
                ports.clone(),
                json!([{ "port": 1 }, { "port": 1, "protocol": "UDP" }]),
                json!([{ "port": 1 }, { "port": 1, "protocol": "TCP" }]),
                "/1: duplicate port 1, protocol \"TCP\": already used by element 0",
            ),
            (ports, json!([]), json!([{ "protocol": "TCP" }]), "/0/port: is required"),
            (
                json!({
                    "x-kubernetes-int-or-string": true,
                    "anyOf": [{ "type": "integer" }, { "type": "string" }]
                }),
                json!("8"),
                json!(0.5),
                "is 0.5, expected an integer or a string",
            ),
            (
                json!({ "type": "integer", "allOf": [{ "minimum": 1 }, { "maximum": 3 }] }),
                json!(2),
                json!(4),
                "is 4, must be at most 3",
            ),
            (either("anyOf"), json!({ "b": "", "c": "" }), json!({}), "one of b, c is required"),
            (either("oneOf"), json!({ "c": "" }), json!({}), "one of b, c is required"),
            (
                either("oneOf"),
                json!({ "b": "" }),
                json!({ "b": "", "c": "" }),
                "only one of b, c may be set",
            ),
            (
                without(json!({ "required": ["b"] })),
                json!({ "c": "" }),
                json!({ "b": "" }),
                "b must not be set",
            ),
            (
                without(json!({ "required": ["b", "c"] })),
                json!({ "c": "" }),
                json!({ "b": "", "c": "" }),
                "b, c must not be set together",
            ),
        ];
        for (schema, valid, invalid, reason) in cases {
            assert_eq!(
                errors_for(schema.clone(), valid.clone()),
                Vec::<String>::new(),
                "{schema} {valid}"
            );
            assert_eq!(errors_for(schema.clone(), invalid.clone()), [reason], "{schema} {invalid}");
        }
    }

    #[test]
    fn single_mistake_reports_single_error() {
        let schema = json!({
            "type": "object", "required": ["name"], "properties": { "name": { "type": "string" } },
            "anyOf": [{ "required": ["name"] }]
        });
        assert_eq!(
            errors_for(schema, json!({ "nmae": "x" })),
            ["/nmae: unknown field \"nmae\"; did you mean \"name\"?"]
        );
        assert_eq!(
            errors_for(
                json!({ "type": "string", "allOf": [{ "enum": ["a"] }, { "enum": ["a"] }] }),
                json!("b")
            ),
            ["must be a"]
        );
        let both = json!({
            "type": "object", "properties": { "b": {}, "c": {} }, "allOf": [{ "required": ["b"] }],
            "oneOf": [{ "required": ["b"] }, { "required": ["c"] }]
        });
        assert_eq!(errors_for(both, json!({ "c": 1 })), ["/b: is required"]);
        let unevaluated = errors_for(
            json!({ "type": "array", "items": { "type": "string", "pattern": "a(?!b)" } }),
            json!(["x", "y"]),
        );
        assert!(
            unevaluated.len() == 1
                && unevaluated[0].starts_with("NotEvaluated(\"/a/0\", \"a(?!b)\""),
            "{unevaluated:?}"
        );
    }

    #[test]
    fn defaults_apply_before_validation() {
        let kinds = json!({ "type": "object", "required": ["kind"], "properties": {
            "kind": { "type": "string", "default": "a" }, "b": { "type": "string" }
        },
            "oneOf": [
                { "properties": { "kind": { "enum": ["a"] } } }, {
                    "properties": { "kind": { "enum": ["b"] } }, "required": ["b"]
                }
            ] });
        assert_eq!(errors_for(kinds.clone(), json!({})), Vec::<String>::new());
        assert_eq!(errors_for(kinds.clone(), json!({ "kind": null })), Vec::<String>::new());
        assert_eq!(errors_for(kinds, json!({ "kind": "b" })), ["kind must be a; or b is required"]);
    }

    #[test]
    fn embedded_objects_have_a_kind_and_metadata() {
        let schema = json!({
            "type": "object",
            "x-kubernetes-embedded-resource": true,
            "properties": { "metadata": {
                "type": "object",
                "properties": { "name": { "type": "string", "maxLength": 1 } }
            } }
        });
        assert_eq!(
            errors_for(
                schema.clone(),
                json!({
                    "apiVersion": "v1", "kind": "A",
                    "metadata": { "name": "a", "labels": { "b": "c" } }
                })
            ),
            Vec::<String>::new()
        );
        let wrong = json!({ "kind": "A", "metadata": { "name": "ab", "labels": { "b": true } } });
        assert_eq!(
            errors_for(schema, wrong),
            [
                "/metadata/labels/b: is true, expected a string",
                "/metadata/name: has 2 characters, but the maximum is 1",
                "/apiVersion: is required"
            ]
        );
    }
}
