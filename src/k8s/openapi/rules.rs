//! Applies the `x-kubernetes-validations` CEL rules at every level of a schema, as the API server
//! does when it creates an object.

use serde_json::{Map, Value};

use super::Fault;
use super::definitions::Definitions;
#[cfg(feature = "cel")]
use super::expressions::Evaluator;
use super::fault::Outcome;
use super::fault::push_segment;

/// A build without CEL reports each rule as not evaluated.
#[cfg(not(feature = "cel"))]
#[derive(Default)]
struct Evaluator {}

#[cfg(not(feature = "cel"))]
impl Evaluator {
    #[allow(clippy::unused_self, reason = "matches the signature of the CEL evaluator")]
    fn evaluate(
        &self,
        _: &dyn Definitions,
        _: &str,
        _: Option<&str>,
        _: &Value,
        _: &Value,
    ) -> Option<Outcome> {
        Some(Outcome::Unknown("this aic binary was built without CEL support".into()))
    }
}

/// Reports failed rules. Each rule that cannot be evaluated is reported once.
pub(super) fn validate(
    definitions: &dyn Definitions,
    schema: &Value,
    object: &Value,
    out: &mut Vec<Fault>,
) {
    let mut object = object.clone();
    // The API server applies defaults before it evaluates rules.
    apply_defaults(definitions, schema, &mut object);
    RuleVisitor { definitions, evaluator: Evaluator::default(), pointer: String::new(), out }
        .value(schema, &object);
}

pub(super) fn apply_defaults(definitions: &dyn Definitions, schema: &Value, value: &mut Value) {
    let schema = definitions.resolved(schema);
    match value {
        Value::Object(map) => {
            map.retain(|_, inner| !inner.is_null());
            add_missing(definitions, schema, map);
            for (name, inner) in map.iter_mut() {
                if let Some(field) = definitions.field(schema, name) {
                    apply_defaults(definitions, field, inner);
                }
            }
        }
        Value::Array(list) => list
            .iter_mut()
            .for_each(|element| apply_defaults(definitions, &schema["items"], element)),
        _ => {}
    }
}

/// Adds the default of each missing field.
fn add_missing(definitions: &dyn Definitions, schema: &Value, map: &mut Map<String, Value>) {
    for name in schema["properties"].as_object().into_iter().flat_map(Map::keys) {
        if !map.contains_key(name)
            && let Some(field) = definitions.field(schema, name)
            && let Some(preset) = field.get("default")
        {
            map.insert(name.clone(), preset.clone());
        }
    }
}

struct RuleVisitor<'a> {
    definitions: &'a dyn Definitions,
    evaluator: Evaluator,
    pointer: String,
    out: &'a mut Vec<Fault>,
}

impl RuleVisitor<'_> {
    fn value(&mut self, schema: &Value, value: &Value) {
        let schema = self.definitions.resolved(schema);
        for validation in schema["x-kubernetes-validations"].as_array().into_iter().flatten() {
            self.validate(validation, schema, value);
        }
        match value {
            Value::Object(map) => self.fields(schema, map),
            Value::Array(list) => self.elements(&schema["items"], list),
            _ => {}
        }
    }

    fn fields(&mut self, schema: &Value, map: &Map<String, Value>) {
        for (name, value) in map {
            if let Some(field) = self.definitions.field(schema, name) {
                self.descend(name, field, value);
            }
        }
    }

    fn elements(&mut self, items: &Value, list: &[Value]) {
        let elements = list.iter().enumerate();
        elements.for_each(|(i, element)| self.descend(&i.to_string(), items, element));
    }

    fn validate(&mut self, validation: &Value, schema: &Value, value: &Value) {
        let rule = validation["rule"].as_str().unwrap_or("");
        // A rule that uses `oldSelf` applies only to updates, unless it tests whether `oldSelf`
        // exists.
        let rule = rule.strip_prefix("oldSelf.hasValue() || ").unwrap_or(rule);
        if rule.contains("oldSelf") {
            return;
        }
        let message = validation["message"].as_str();
        let outcome = self.evaluator.evaluate(self.definitions, rule, message, schema, value);
        outcome.into_iter().for_each(|outcome| self.report(rule, outcome));
    }

    fn descend(&mut self, name: &str, schema: &Value, value: &Value) {
        let length = push_segment(&mut self.pointer, name);
        self.value(schema, value);
        self.pointer.truncate(length);
    }

    fn report(&mut self, rule: &str, outcome: Outcome) {
        match outcome {
            Outcome::Refused(reason) => self.out.push(Fault::Refused(self.pointer.clone(), reason)),
            Outcome::Unknown(_) if self.is_reported(rule) => {}
            Outcome::Unknown(reason) => {
                self.out.push(Fault::NotEvaluated(self.pointer.clone(), rule.to_owned(), reason))
            }
        }
    }

    /// Whether the rule was already reported as not evaluated.
    fn is_reported(&self, rule: &str) -> bool {
        let matches_rule = |error: &Fault| {
            matches!(error, Fault::NotEvaluated(_, reported, _)
            if reported == rule)
        };
        self.out.iter().any(matches_rule)
    }
}
