//! Evaluates CEL validation rules as the API server does.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::{Arc, LazyLock};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use cel::extractors::This;
use cel::{Context, Env, Program, extensions};
use serde_json::{Map, Number, Value};

use super::definitions::Definitions;
use super::fault::Outcome;
use super::patterns::Patterns;

/// Evaluates rules with the CEL standard library and the strings extension.
pub(super) struct Evaluator(Arc<Env>);

const UNREADABLE: &str = "a duration, time or base64 value has an unsupported form";

type Compiled = Result<Arc<Program>, String>;

impl Default for Evaluator {
    fn default() -> Self {
        static ENV: LazyLock<Arc<Env>> = LazyLock::new(|| {
            let mut env = Env::stdlib();
            // The extension does not conflict with the standard library, so this cannot fail.
            let _ = env.add_extension(extensions::strings);
            Arc::new(env)
        });
        Self(ENV.clone())
    }
}

impl Evaluator {
    /// Evaluates a rule on a value. Returns `None` if the rule passes.
    pub(super) fn evaluate(
        &self,
        definitions: &dyn Definitions,
        rule: &str,
        message: Option<&str>,
        schema: &Value,
        value: &Value,
    ) -> Option<Outcome> {
        Some(match self.execute(rule, || to_cel(definitions, schema, value)) {
            Ok(cel::Value::Bool(true)) => return None,
            Ok(cel::Value::Bool(false)) => Outcome::Refused(failure_message(rule, message)),
            Ok(other) => {
                Outcome::Unknown(format!("the rule returned {other:?} instead of a boolean"))
            }
            Err(reason) => Outcome::Unknown(reason),
        })
    }

    /// Runs a rule with `self` bound to the value.
    fn execute(
        &self,
        rule: &str,
        value: impl FnOnce() -> Option<cel::Value>,
    ) -> Result<cel::Value, String> {
        let program = self.compile_cached(rule)?;
        let mut context = Context::with_env(self.0.clone());
        context.add_variable_from_value("self", value().ok_or(UNREADABLE)?);
        add_library(&mut context);
        match program.execute(&context) {
            // The API server rejects an object if a rule reads a missing field.
            Err(cel::ExecutionError::NoSuchKey(_)) => Ok(false.into()),
            other => other.map_err(|e| e.to_string()),
        }
    }

    /// Evaluates an expression of an admission policy. Each entry of `inputs` is a variable.
    pub(super) fn evaluate_json(
        &self,
        expression: &str,
        inputs: &Map<String, Value>,
    ) -> Result<Value, String> {
        let program = self.compile_cached(expression)?;
        let mut context = Context::with_env(self.0.clone());
        for (name, value) in inputs {
            let value = to_cel(&(), &Value::Null, value).ok_or(UNREADABLE)?;
            context.add_variable_from_value(name.as_str(), value);
        }
        add_library(&mut context);

        to_json(&program.execute(&context).map_err(|error| error.to_string())?)
    }

    /// Caches compiled rules, because compiling is much slower than evaluating.
    fn compile_cached(&self, rule: &str) -> Compiled {
        thread_local!(static KNOWN: RefCell<HashMap<String, Compiled>> = RefCell::default());
        let compile = || {
            // The library's own `matches` reads Rust's syntax of patterns, and not Go's.
            let source = rule.replace(".matches(", ".matchesInGo(");
            self.0.compile(&source).map(Arc::new).map_err(|error| error.to_string())
        };
        KNOWN.with_borrow_mut(|cache| cache.entry(rule.to_owned()).or_insert_with(compile).clone())
    }
}

fn failure_message(rule: &str, message: Option<&str>) -> String {
    message.map_or_else(|| format!("failed the validation rule `{rule}`"), str::to_owned)
}

/// Adds the Kubernetes CEL functions that CRDs use. Quantities are integers in thousandths, and
/// durations in nanoseconds.
fn add_library(context: &mut Context) {
    let _ = context.add_function("quantity", |text: Arc<String>| {
        require_number(
            crate::support::base::k8s_quantity::quantity(&text)
                .and_then(|millis| millis.try_into().ok()),
        )
    });
    let _ = context.add_function("matchesInGo", matches_in_go);
    let _ = context.add_function("isLessThan", |This(a): This<i64>, b: i64| a < b);
    let _ = context.add_function("isGreaterThan", |This(a): This<i64>, b: i64| a > b);
    let _ =
        context.add_function("duration", |text: Arc<String>| require_number(nanoseconds(&text)));
    let _ = context.add_function("timestamp", |text: Arc<String>| {
        let time = instant(&text).map(Arc::new);
        time.ok_or_else(|| cel::ExecutionError::function_error("timestamp", "not a time"))
    });
    let _ = context.add_function("getSeconds", |This(nanos): This<i64>| nanos / 1_000_000_000);
    let _ = context.add_function("getMilliseconds", |This(nanos): This<i64>| nanos / 1_000_000);
    let _ =
        context.add_function("isIP", |text: Arc<String>| text.parse::<std::net::IpAddr>().is_ok());
}

fn matches_in_go(
    This(text): This<Arc<String>>,
    pattern: Arc<String>,
) -> Result<bool, cel::ExecutionError> {
    static PATTERNS: LazyLock<Patterns> = LazyLock::new(Patterns::default);
    let result = PATTERNS.matches(&pattern, &text);
    result.map_err(|reason| cel::ExecutionError::function_error("matches", reason))
}

fn require_number(number: Option<i64>) -> Result<i64, cel::ExecutionError> {
    number.ok_or_else(|| {
        cel::ExecutionError::function_error("conversion", "not a valid quantity or duration")
    })
}

/// Parses a duration such as `1h30m`.
fn nanoseconds(text: &str) -> Option<i64> {
    // Only zero needs no unit.
    let text = if text == "0" { "0s" } else { text };
    text.parse::<jiff::SignedDuration>().ok()?.as_nanos().try_into().ok()
}

/// A time as text of a fixed width in UTC, so that comparisons follow the clock.
fn instant(text: &str) -> Option<String> {
    Some(format!("{:.9}", text.parse::<jiff::Timestamp>().ok()?))
}

/// Some formats give a string another type.
fn string(schema: &Value, text: &str) -> Option<cel::Value> {
    match schema["format"].as_str() {
        Some("duration") => nanoseconds(text).map(cel::Value::Int),
        Some("date-time") => instant(text).map(cel::Value::from),
        Some("date") => instant(&format!("{text}T00:00:00Z")).map(cel::Value::from),
        Some("byte") => BASE64_STANDARD.decode(text).ok().map(cel::Value::from),
        _ => Some(text.into()),
    }
}

/// Converts a value to CEL, using the schema's types and escaped property names.
fn to_cel(definitions: &dyn Definitions, schema: &Value, value: &Value) -> Option<cel::Value> {
    let schema = definitions.resolved(schema);
    match value {
        Value::Null => Some(cel::Value::Null),
        Value::Bool(b) => Some(cel::Value::Bool(*b)),
        Value::Number(n) => Some(number(schema, n)),
        Value::String(text) => string(schema, text),
        Value::Array(elements) => list(definitions, &schema["items"], elements),
        Value::Object(map) => object(definitions, schema, map),
    }
}

fn to_json(value: &cel::Value) -> Result<Value, String> {
    Ok(match value {
        cel::Value::Null => Value::Null,
        cel::Value::Bool(flag) => (*flag).into(),
        cel::Value::Int(number) => (*number).into(),
        cel::Value::Float(number) => (*number).into(),
        cel::Value::String(text) => text.as_str().into(),
        cel::Value::List(items) => items.iter().map(to_json).collect::<Result<_, _>>()?,
        cel::Value::Map(entries) => {
            let mut object = Map::new();
            for (key, value) in entries.map.iter() {
                object.insert(key.to_string(), to_json(value)?);
            }
            object.into()
        }
        other => return Err(format!("{other:?} is not a JSON value")),
    })
}

/// A `number` field is a double even if its value is written as `1`.
fn number(schema: &Value, number: &Number) -> cel::Value {
    match number.as_i64() {
        Some(integer) if schema["type"] != "number" => cel::Value::Int(integer),
        _ => cel::Value::Float(number.as_f64().unwrap_or_default()),
    }
}

fn list(definitions: &dyn Definitions, items: &Value, elements: &[Value]) -> Option<cel::Value> {
    let elements = elements.iter().map(|element| to_cel(definitions, items, element));
    Some(elements.collect::<Option<Vec<_>>>()?.into())
}

fn object(
    definitions: &dyn Definitions,
    schema: &Value,
    map: &Map<String, Value>,
) -> Option<cel::Value> {
    let mut fields: HashMap<String, cel::Value> = map
        .iter()
        .map(|(name, inner)| match schema["properties"].get(name) {
            Some(property) => Some((escape_name(name), to_cel(definitions, property, inner)?)),
            None => {
                Some((name.clone(), to_cel(definitions, &schema["additionalProperties"], inner)?))
            }
        })
        .collect::<Option<_>>()?;
    // Since Kubernetes 1.31, rules can also use reserved words without escaping.
    if let Some(namespace) = fields.get("__namespace__").cloned() {
        fields.insert("namespace".into(), namespace);
    }
    Some(fields.into())
}

/// Escapes a property name as Kubernetes does (CRD documentation, "Validation rules").
fn escape_name(name: &str) -> String {
    const RESERVED: &[&str] = &[
        "true",
        "false",
        "null",
        "in",
        "as",
        "break",
        "const",
        "continue",
        "else",
        "for",
        "function",
        "if",
        "import",
        "let",
        "loop",
        "package",
        "namespace",
        "return",
        "var",
        "void",
        "while",
    ];
    if RESERVED.contains(&name) {
        return format!("__{name}__");
    }
    name.replace("__", "__underscores__")
        .replace('.', "__dot__")
        .replace('-', "__dash__")
        .replace('/', "__slash__")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::Fault;
    use super::super::rules::validate;
    use super::*;

    fn errors_for(rule: &str, object: &Value) -> Vec<Fault> {
        let schema = json!({
            "x-kubernetes-validations": [{ "rule": rule, "message": "no" }],
            "properties": {
                "a": { "type": "integer", "default": 2 }, "namespace": { "type": "string" },
                "ratio": { "type": "number" }
            },
        });
        let mut out = Vec::new();
        validate(&(), &schema, object, &mut out);
        out
    }

    #[test]
    fn a_format_gives_a_string_its_type() {
        for (format, a, b, rule) in [
            ("duration", "30s", "10m", "self.a < self.b && self.b == duration('600s')"),
            ("date-time", "2027-01-08T10:00:00+02:00", "2027-01-08T09:00:00.5Z", "self.a < self.b"),
            ("date", "2027-01-08", "2027-01-09", "self.a < timestamp('2027-01-08T00:00:01Z')"),
            ("duration", "100us", "0.2ms", "self.a < self.b && self.a > duration('0')"),
            ("duration", "-1h30m", "-1h", "self.a < self.b"),
            ("byte", "aGk=", "aGk=", "size(self.a) == 2"),
        ] {
            let faults = |rule: &str| {
                let field = json!({ "type": "string", "format": format });
                let schema = json!({
                    "x-kubernetes-validations": [{ "rule": rule }],
                    "properties": { "a": field, "b": field },
                });
                let mut out = Vec::new();
                validate(&(), &schema, &json!({ "a": a, "b": b }), &mut out);
                out
            };
            assert_eq!(faults(rule), [], "{rule}");
            assert!(matches!(faults(&format!("!({rule})"))[..], [Fault::Refused(..)]), "{rule}");
        }
    }

    #[test]
    fn an_unsupported_duration_is_not_judged() {
        let schema = json!({
            "x-kubernetes-validations": [{ "rule": "self.a == duration('24h')" }],
            "properties": { "a": { "type": "string", "format": "duration" } },
        });
        let mut out = Vec::new();
        validate(&(), &schema, &json!({ "a": "1d" }), &mut out);
        assert!(matches!(out[..], [Fault::NotEvaluated(..)]), "{out:?}");
    }

    #[test]
    fn rules_pass_fail_or_report_not_evaluated() {
        assert_eq!(errors_for("self.a == 2", &json!({})), []);
        assert_eq!(
            errors_for("self.a > 2", &json!({})),
            [Fault::Refused(String::new(), "no".into())]
        );
        assert_eq!(
            errors_for(
                "!has(self.__namespace__) || self.ratio < 1.5",
                &json!({ "namespace": "x", "ratio": 1 })
            ),
            []
        );
        assert_eq!(errors_for("self.a == oldSelf.a", &json!({})), []);
        assert_eq!(errors_for("quantity('1Ki').isGreaterThan(quantity('1k'))", &json!({})), []);
        assert_eq!(errors_for("duration('1m30s').getSeconds() == 90", &json!({})), []);
        assert_eq!(errors_for("'a,b'.split(',').size() == 2", &json!({})), []);
        assert!(matches!(
            &errors_for("isURL(self.b)", &json!({ "b": "2" }))[..],
            [Fault::NotEvaluated(..)]
        ));
    }
}
