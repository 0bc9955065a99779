//! Converts YAML to JSON as kubectl does, using YAML 1.1 scalar rules.

use std::sync::Arc;

use serde_json::{Number, Value as Json};

use super::yaml::{Node, Value};
use crate::support::base::Span;

/// The maximum nesting depth of an object. CRDs reach about 40 levels.
const MAX_DEPTH: usize = 128;

impl Node {
    /// Whether Kubernetes parses this node as a number or boolean instead of a string.
    pub fn is_number_or_bool(&self) -> bool {
        let Value::Scalar(text, true) = &self.value else { return false };
        parse_plain_scalar(text).is_some()
    }

    /// The JSON that the API server receives.
    pub fn json(&self) -> Json {
        match &self.value {
            Value::Scalar(..) if self.is_null() => Json::Null,
            Value::Scalar(text, plain) => plain
                .then(|| parse_plain_scalar(text))
                .flatten()
                .unwrap_or_else(|| text.as_str().into()),
            Value::List(list) => list.iter().map(|element| element.json()).collect(),
            Value::Map(entries, _) => {
                entries.iter().map(|(key, value)| (key.as_str(), value.json())).collect()
            }
        }
    }

    /// Converts generated JSON. Each node gets the next offset of `cursor`, because rules tell
    /// nodes apart by their spans.
    pub(crate) fn from_json(json: &Json, cursor: &mut Span) -> Arc<Self> {
        Self::convert(json, &mut || advance(cursor))
    }

    /// Converts generated JSON whose nodes all have one span.
    pub(crate) fn with_span(json: &Json, span: Span) -> Arc<Self> {
        Self::convert(json, &mut || span)
    }

    fn convert(json: &Json, next_span: &mut dyn FnMut() -> Span) -> Arc<Self> {
        let span = next_span();
        let value = match json {
            Json::String(text) => Value::Scalar(text.clone(), false),
            Json::Array(items) => {
                Value::List(items.iter().map(|item| Self::convert(item, next_span)).collect())
            }
            Json::Object(fields) => {
                let mut entries = Vec::with_capacity(fields.len());
                for (key, value) in fields {
                    let key = Self { span: next_span(), value: Value::Scalar(key.clone(), false) };
                    entries.push((Arc::new(key), Self::convert(value, next_span)));
                }
                Value::Map(entries, false)
            }
            plain => Value::Scalar(plain.to_string(), true),
        };
        Arc::new(Self { span, value })
    }

    /// Subtracts the node's size, with aliases expanded, from `budget`. Returns `None` if the node
    /// is too large or too deep.
    pub(crate) fn charge_size(&self, budget: &mut usize, depth: usize) -> Option<()> {
        if depth >= MAX_DEPTH {
            return None;
        }

        let keys: usize = self.pairs().iter().map(|(key, _)| key.as_str().len()).sum();
        *budget = budget.checked_sub(self.as_str().len() + keys + 3)?;
        self.children().try_for_each(|child| child.charge_size(budget, depth + 1))
    }
}

fn advance(cursor: &mut Span) -> Span {
    *cursor = Span { start: cursor.end, end: cursor.end + 1, ..*cursor };
    *cursor
}

/// Parses an unquoted scalar as a boolean or number.
pub(super) fn parse_plain_scalar(text: &str) -> Option<Json> {
    parse_bool(text).map(Json::Bool).or_else(|| parse_number(text).map(Json::Number))
}

pub(super) fn parse_bool(text: &str) -> Option<bool> {
    match text {
        "true" | "True" | "TRUE" | "yes" | "Yes" | "YES" | "on" | "On" | "ON" | "y" | "Y" => {
            Some(true)
        }
        "false" | "False" | "FALSE" | "no" | "No" | "NO" | "off" | "Off" | "OFF" | "n" | "N" => {
            Some(false)
        }
        _ => None,
    }
}

/// Source: go-yaml, `resolve`, which reads integers with Go's `ParseInt`.
fn parse_number(text: &str) -> Option<Number> {
    let digits =
        text.starts_with(|c: char| "+-.0123456789".contains(c)).then(|| text.replace('_', ""))?;
    let unsigned = digits.strip_prefix(['+', '-']).unwrap_or(&digits).to_ascii_lowercase();
    let sign = if digits.starts_with('-') { -1 } else { 1 };

    let in_base = |(prefix, base)| {
        let rest = unsigned.strip_prefix(prefix).filter(|rest| !rest.starts_with(['+', '-']))?;
        Some(sign * i64::from_str_radix(rest, base).ok()?)
    };
    let integer = [("0x", 16), ("0o", 8), ("0b", 2), ("0", 8)].into_iter().find_map(in_base);
    integer
        .or(digits.parse().ok())
        .map(Number::from)
        .or_else(|| Number::from_f64(digits.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use crate::k8s::manifests::yaml::parse;
    use crate::support::base::FileId;

    #[test]
    fn only_an_unquoted_key_merges() {
        let (read, _) = parse(FileId(0), r#"[{"<<": {a: 1}}, {<<: {a: 1}}]"#);
        assert_eq!(read[0].json().to_string(), r#"[{"<<":{"a":1}},{"a":1}]"#);
    }

    #[test]
    fn signs_prefixes_and_tags_are_read_as_helm_reads_them() {
        let text = r#"[-010, 0X1F, -0x1F, 0B11, --1, !!int "3", !!bool "no", ! 12, !!binary aGk=]"#;
        let (read, _) = parse(FileId(0), text);
        assert_eq!(read[0].json().to_string(), r#"[-8,31,-31,3,"--1",3,false,"12","hi"]"#);
    }

    #[test]
    fn scalars_follow_yaml_1_1() {
        let (read, _) =
            parse(FileId(0), "[0644, 0x10, 1_000, 1e3, no, 'no', !!str 8, ~, 0-3, 1.2.3, 8Gi]");
        assert_eq!(
            read[0].json().to_string(),
            r#"[420,16,1000,1000.0,false,"no","8",null,"0-3","1.2.3","8Gi"]"#
        );
    }
}
