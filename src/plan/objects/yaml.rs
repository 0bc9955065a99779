//! Serializes documents to YAML. kubectl reads YAML 1.1, so serde-saphyr quotes strings that YAML
//! 1.1 would parse as booleans or numbers.

use serde::ser::{Serialize, SerializeMap as _, Serializer};
use serde_json::Value;

use super::object::Document;
use crate::k8s::manifests::tree::Tree as _;

/// The prefix of placeholder keys that are later replaced by comments. No API uses such a key.
const MARK: &str = "aic-reason-";

/// Renders a document, with each reason as a comment above its field.
pub fn document(Document { value, reasons, .. }: &Document) -> String {
    let about = reasons.iter().filter(|(pointer, _)| pointer.is_empty());
    let about: String = about.map(|(_, reason)| comment(reason, "")).collect();

    let marks = marks(value, reasons);
    let text = text(&Marked { value, marks: &marks });
    if marks.is_empty() {
        return about + &text;
    }
    about + &replace_marks(&text, reasons)
}

/// Replaces placeholder keys with comments. If a placeholder starts a list element, its dash moves
/// to the next line.
fn replace_marks(text: &str, reasons: &[(String, String)]) -> String {
    let mut out = String::with_capacity(text.len());
    let mut dash = false;
    for line in text.lines() {
        let content = line.trim_start_matches([' ', '-']);
        let indent = line.len() - content.len();
        let opens = line[..indent].contains('-');
        match reason(content, reasons) {
            Some(reason) => {
                let indent = if opens || dash { indent - 2 } else { indent };
                out += &comment(reason, &" ".repeat(indent));
                dash |= opens;
            }
            None if dash => {
                out += &format!("{}- {content}\n", &line[..indent - 2]);
                dash = false;
            }
            None => out.extend([line, "\n"]),
        }
    }
    out
}

/// The place of a comment.
struct Mark<'a> {
    map: &'a Value,
    /// The position of the field below the comment.
    field: usize,
    reason: usize,
}

/// The places of the reasons whose fields exist. The comment of a list element comes before that of
/// its first field.
fn marks<'a>(value: &'a Value, reasons: &[(String, String)]) -> Vec<Mark<'a>> {
    let mut marks = Vec::new();
    for (reason, (pointer, _)) in reasons.iter().enumerate() {
        let Some((path, last)) = pointer.rsplit_once('/') else { continue };
        let Some(parent) = path.split('/').skip(1).try_fold(value, child) else { continue };

        if let Value::Object(map) = parent {
            let key = last.replace("~1", "/");
            let field = map.keys().position(|known| *known == key);
            marks.extend(field.map(|field| Mark { map: parent, field, reason }));
        } else if let Some(map) = child(parent, last) {
            marks.insert(0, Mark { map, field: 0, reason });
        }
    }
    marks
}

/// A value with a placeholder before each field that has a comment.
struct Marked<'a> {
    value: &'a Value,
    marks: &'a [Mark<'a>],
}

impl Serialize for Marked<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let inner = |value| Marked { value, marks: self.marks };
        let fields = match self.value {
            Value::Object(fields) => fields,
            Value::Array(items) => return serializer.collect_seq(items.iter().map(inner)),
            // Kustomize fails on a block scalar that starts with a tab.
            Value::String(text) if text.trim_start_matches('\n').starts_with('\t') => {
                return serde_saphyr::DoubleQuoted(text).serialize(serializer);
            }
            scalar => return scalar.serialize(serializer),
        };

        let marks = self.marks.iter().filter(|mark| std::ptr::eq(mark.map, self.value));
        let mut map = serializer.serialize_map(Some(fields.len()))?;
        for (field, (key, value)) in fields.iter().enumerate() {
            for mark in marks.clone().filter(|mark| mark.field == field) {
                map.serialize_entry(&format!("{MARK}{}", mark.reason), &())?;
            }
            map.serialize_entry(key, &inner(value))?;
        }
        map.end()
    }
}

/// Returns the comment for a line that contains only a placeholder.
fn reason<'a>(line: &str, reasons: &'a [(String, String)]) -> Option<&'a str> {
    let number = line.strip_prefix(MARK)?.strip_suffix(": null")?;
    reasons.get(number.parse::<usize>().ok()?).map(|(_, reason)| reason.as_str())
}

fn comment(reason: &str, indent: &str) -> String {
    reason.lines().map(|line| format!("{indent}# {line}\n")).collect()
}

/// Looks up a map field by key, or a list element by index or name.
fn child<'a>(value: &'a Value, step: &str) -> Option<&'a Value> {
    let key = step.replace("~1", "/");
    let Value::Array(list) = value else { return value.field(&key) };

    match key.parse::<usize>() {
        Ok(index) => list.get(index),
        Err(_) => list.iter().find(|element| element.string_of("name") == key),
    }
}

/// Renders a value as YAML with a trailing newline.
pub fn text(value: &impl Serialize) -> String {
    // Long strings stay on one line. Multi-line strings become block scalars.
    let options = serde_saphyr::ser_options! { folded_wrap_chars: 1_000_000 };
    let mut out = serde_saphyr::to_string_with_options(value, options)
        .unwrap_or_else(|error| format!("# not emitted: {error}\n"));
    if !out.ends_with('\n') {
        out.push('\n');
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_render_as_comments_above_fields() {
        let value = serde_json::json!({
            "kind": "A",
            "spec": {
                "list": [
                    { "name": "first", "count": 1 }, {
                        "name": "second", "inner": { "deep": ["x"] }
                    }
                ],
                "scalar": 1, "text": "a\n- b\n", "empty": {}
            },
        });
        let document = Document::of(value, "test".into(), Default::default())
            .because("", "two lines\nabove all")
            .because("/spec/list", "the list")
            .because("/spec/list/0", "the first element")
            .because("/spec/list/second", "an element by name")
            .because("/spec/list/second/inner", "a field that is not the first")
            .because("/spec/list/second/inner/deep", "a list inside")
            .because("/spec/scalar", "a number")
            .because("/spec/text", "a block")
            .because("/spec/empty", "nothing");
        insta::assert_snapshot!(super::document(&document), @r##"
        # two lines
        # above all
        kind: A
        spec:
          # the list
          list:
          # the first element
          - name: first
            count: 1
          # an element by name
          - name: second
            # a field that is not the first
            inner:
              # a list inside
              deep:
              - x
          # a number
          scalar: 1
          # a block
          text: |
            a
            - b
          # nothing
          empty: {}
        "##);
        assert_eq!(
            serde_saphyr::from_str::<Value>(&super::document(&document)).unwrap(),
            document.value
        );
    }

    #[test]
    fn text_that_starts_with_a_tab_is_quoted() {
        let value = serde_json::json!({ "text": "\ta\nb" });
        let text = document(&Document::of(value, "test".into(), Default::default()));
        assert_eq!(text, "text: \"\\ta\\nb\"\n");
    }

    #[test]
    fn ambiguous_yaml_1_1_scalars_stay_strings() {
        // Source: the YAML 1.1 types bool, int (sexagesimal), float, timestamp and null.
        let hazards = [
            "no",
            "yes",
            "on",
            "off",
            "y",
            "n",
            "Y",
            "N",
            "NO",
            "true",
            "null",
            "~",
            "1_000",
            "0o7",
            "0x1f",
            "12:30:45",
            "1:30",
            "2001-01-01",
            "1e3",
            ".5",
            "=",
            "<<",
            "-",
            "",
            " a",
            "a ",
            "a: b",
            "a #b",
            "@a",
            "`a",
            "*a",
            "&a",
            "!a",
            "%a",
            "{a",
            "[a",
            "1.36",
            "007",
            "Infinity",
            ".inf",
            "a\nb\n",
            "\ttab",
        ];
        for hazard in hazards {
            let value = serde_json::json!({ "key": hazard, hazard: "value" });
            let text = text(&value);
            let read: Value =
                serde_saphyr::from_str(&text).unwrap_or_else(|e| panic!("{hazard:?}: {e}\n{text}"));
            assert_eq!(read, value, "{text}");
            if matches!(
                hazard,
                "no" | "yes"
                    | "on"
                    | "off"
                    | "y"
                    | "n"
                    | "1_000"
                    | "12:30:45"
                    | "1:30"
                    | "2001-01-01"
            ) {
                assert!(
                    text.contains(&format!("\"{hazard}\""))
                        || text.contains(&format!("'{hazard}'")),
                    "{hazard} is not quoted:\n{text}"
                );
            }
        }
    }
}
