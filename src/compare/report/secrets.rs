//! Hides what can be a credential in reports, which are often posted to pull requests.

use serde_json::Value;

use super::programs::Words;

use crate::compare::differences::fields::{Field, Path, Step};
use crate::compare::{Change, ChangeKind};
use crate::support::base::bundle_path::Area;
use crate::support::base::redact;

/// The annotation in which `kubectl apply` stores a copy of the object.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

pub(crate) fn hide_in_change(change: &mut Change) {
    let kind = change.subject.kind();
    let is_of_release = change.path().is_under(Area::Install);
    let is_chart = change.path().is_local_chart();
    let is_of_workload = change.file.starts_with("kubernetes/workloads/");
    let is_opaque = is_chart || change.has_user_values || change.path().is_rendered();

    match &mut change.what {
        ChangeKind::Added { value } if is_opaque || is_of_release => {
            hide_unknown(&[], value, "new")
        }
        ChangeKind::Added { value } => hide(kind, &Path::default(), Some(value), "new"),
        ChangeKind::Fields { fields, .. } | ChangeKind::Lines { rows: fields, .. } => {
            for field in fields {
                hide_in_field(kind, field, is_opaque);
                if change.has_user_values {
                    hide_list_keys(&mut field.path);
                }
            }
        }
        ChangeKind::Removed | ChangeKind::Derived => {}
    }

    // A template is not YAML, and a hunk does not show whether it is in a Secret.
    if let ChangeKind::Lines { pieces, .. } = &mut change.what {
        for piece in pieces {
            for (text, side) in [(&mut piece.old, "old"), (&mut piece.new, "new")] {
                *text = match is_chart {
                    true => format!("({side} value hidden)\n").repeat(text.lines().count()),
                    false => redact::urls_in_report(text),
                };
                if is_of_workload {
                    Words::new(side, None).hide_lines(text);
                }
            }
        }
    }
}

fn hide_in_field(kind: &str, field: &mut Field, is_opaque: bool) {
    let pointer = field.path.pointer();
    let keys = Vec::from_iter(pointer.split('/'));

    // Hidden items say nothing, so only those that differ are listed.
    if is_opaque
        && let (Some(Value::Array(old)), Some(Value::Array(new))) = (&mut field.old, &mut field.new)
    {
        let common = Vec::from_iter(old.iter().filter(|item| new.contains(item)).cloned());
        if common.len() < old.len().max(new.len()) {
            old.retain(|item| !common.contains(item));
            new.retain(|item| !common.contains(item));
        }
    }
    let words = [Words::new("old", field.new.as_ref()), Words::new("new", field.old.as_ref())];
    let sides = [(&mut field.old, "old"), (&mut field.new, "new")];
    for ((value, side), words) in sides.into_iter().zip(words) {
        hide_with(&words, kind, &field.path, value.as_mut(), side);
        if is_opaque && let Some(value) = value {
            hide_unknown(&keys, value, side);
        }
    }
}

/// A path names a list element by one of its values, which can be a credential too.
fn hide_list_keys(path: &mut Path) {
    for step in &mut path.0 {
        if let Step::Element(_, _, index) = step {
            *step = Step::Place(*index);
        }
    }
}

/// Any value of a chart can be a credential, unless its type or its key rules that out.
fn hide_unknown(keys: &[&str], value: &mut Value, side: &str) {
    let is_amount = crate::compare::impact::amount(value).is_some();
    match (&mut *value, keys) {
        (Value::Object(map), _) => map
            .iter_mut()
            .for_each(|(key, inner)| hide_unknown(&[keys, &[key]].concat(), inner, side)),
        (Value::Array(items), _) => {
            items.iter_mut().for_each(|item| hide_unknown(keys, item, side))
        }
        (Value::Null | Value::Bool(_), _) => {}
        (
            _,
            ["kind"]
            | [.., "image"]
            | [.., "labels", "helm.sh~1chart" | "app.kubernetes.io~1version"]
            | [.., "image", "tag"]
            | [.., "chart", "spec", "version"]
            | [.., "source", "targetRevision"],
        ) => {}
        (
            _,
            [.., "requests" | "limits", _]
            | [.., "replicas" | "replicaCount" | "size" | "port" | "targetPort" | "containerPort"],
        ) if is_amount => {}
        _ => *value = format!("({side} value hidden)").into(),
    }
}

/// Hides the credentials that any object can have. `name` is that of the variable or the key.
fn hide_credentials(name: &str, value: &mut Value, side: &str) {
    match value {
        Value::String(text) if name == LAST_APPLIED || redact::is_private(name, text) => {
            *text = format!("({side} value hidden)")
        }
        Value::String(text) => *text = redact::urls_in_report(text),
        Value::Array(items) => items.iter_mut().for_each(|item| hide_credentials(name, item, side)),
        Value::Object(map) => {
            let variable = map.get("name").and_then(Value::as_str).unwrap_or_default().to_owned();
            for (key, inner) in map {
                hide_credentials(if key == "value" { &variable } else { key }, inner, side);
            }
        }
        _ => {}
    }
}

/// Replaces the secret strings in `value`, which is at `path` in an object. Keys remain visible.
pub(crate) fn hide(kind: &str, path: &Path, value: Option<&mut Value>, side: &str) {
    hide_with(&Words::new(side, None), kind, path, value, side);
}

/// Hides the arguments and variables at or below `keys`, which has the names of list elements too.
fn hide_programs(words: &Words, kind: &str, keys: &[&str], value: &mut Value) {
    let is_variable = |name: &str| !name.contains(|c: char| c.is_lowercase());
    match (keys, value) {
        ([.., "command" | "args" | "arguments" | "extraArgs" | "entrypoint"], value)
            if !value.is_object() && !value[0].is_object() =>
        {
            words.hide_arguments(value)
        }
        ([.., "runtimeEnvYAML" | "serveConfigV2"] | [.., "rayStartParams", _], value)
            if value.is_string() =>
        {
            words.hide_variable(keys[keys.len() - 1], value)
        }
        ([.., "command" | "args", _], value) if value.is_string() => words.hide_arguments(value),
        ([.., "env" | "envVars" | "extraEnv" | "httpHeaders", name, "value"], value) => {
            words.hide_variable(name, value)
        }
        (["data", name], value) if kind == "ConfigMap" && is_variable(name) => {
            words.hide_variable(name, value)
        }
        (["data", _], Value::String(text)) if kind == "ConfigMap" => words.hide_lines(text),
        ([.., "volumeAttributes", name], value)
            if value.as_str().is_some_and(redact::may_hold_credential) =>
        {
            words.hide_variable(name, value)
        }
        (_, Value::Object(map)) => map
            .iter_mut()
            .for_each(|(key, inner)| hide_programs(words, kind, &[keys, &[key]].concat(), inner)),
        (_, Value::Array(items)) => {
            for item in items {
                let name = item["name"].as_str().unwrap_or_default().to_owned();
                hide_programs(words, kind, &[keys, &[&name]].concat(), item);
            }
        }
        ([.., "env", name], value) => words.hide_variable(name, value),
        _ => {}
    }
}

fn hide_with(words: &Words, kind: &str, path: &Path, value: Option<&mut Value>, side: &str) {
    let Some(value) = value else { return };
    let keys = path.0.iter().map(|step| match step {
        Step::Key(key) | Step::Element(_, key, _) => key.as_str(),
        Step::Place(_) | Step::Order(_) => "",
    });
    hide_programs(words, kind, &Vec::from_iter(keys), value);
    let name = match &path.0[..] {
        [.., Step::Element(_, name, _), Step::Key(_)] => name,
        [.., Step::Key(name)] => name,
        _ => "",
    };
    hide_credentials(name, value, side);

    if kind != "Secret" {
        return;
    }
    if let Value::Object(map) = value {
        for (key, inner) in map {
            let mut path = path.clone();
            path.0.push(Step::Key(key.clone()));
            hide(kind, &path, Some(inner), side);
        }
    } else if ["data", "stringData"].iter().any(|field| path.starts_with(field)) {
        *value = format!("({side} value hidden)").into();
    }
}
