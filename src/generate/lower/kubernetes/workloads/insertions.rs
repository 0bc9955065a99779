//! Inserts fields into the text of a YAML or JSON file, and leaves all other bytes unchanged.

use serde_json::json;

use crate::k8s::manifests::yaml::{self, Node};

/// A byte offset and the string to insert there.
pub(super) type Insertion = (usize, String);

pub(super) fn with_insertions(text: &str, mut insertions: Vec<Insertion>) -> String {
    // A template that is shared through a YAML anchor must be edited only once.
    insertions.sort();
    insertions.dedup();

    let mut out = text.to_owned();
    for (at, new) in insertions.into_iter().rev() {
        out.insert_str(at, &new);
    }
    out
}

/// kubectl reads one JSON value after another, but Kustomize needs separators.
pub(super) fn separators(text: &str) -> Vec<Insertion> {
    yaml::json_starts(text)[1..].iter().map(|at| (*at, "\n---\n".into())).collect()
}

/// Inserts an entry at the start of a mapping.
pub(super) fn entry(text: &str, map: &Node, key: &str, value: &str) -> Insertion {
    let at = map.span.start as usize;
    // A JSON file stays valid JSON.
    if map.in_braces() && text.trim_start().starts_with('{') && text[at..].starts_with('"') {
        let json = match yaml::parse(map.span.file, value).0.first() {
            Some(parsed) if value.starts_with(['{', '[', '"']) => parsed.json(),
            _ => json!(value),
        };
        return (at, format!("{}: {json}, ", json!(key)));
    }
    if map.in_braces() {
        return (at, format!("{key}: {value}, "));
    }
    let column = at - text[..at].rfind('\n').map_or(0, |line| line + 1);
    (at, format!("{key}: {value}\n{}", " ".repeat(column)))
}
