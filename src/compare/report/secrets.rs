//! Hides the strings that `aic` does not understand, because reports are posted to pull requests.
//!
//! Any such string can be a credential. A report names its key, and Git shows its text.

use serde_json::Value;

use super::free_text::{self, Author};
use super::programs::Words;
use crate::compare::differences::fields::{Field, Path, Step};
use crate::compare::differences::subject::Subject;
use crate::compare::reading::BACKUP;
use crate::compare::{Change, ChangeKind, Piece};
use crate::k8s::manifests::kinds;
use crate::support::base::bundle_path::{Area, BundlePath};
use crate::support::base::folder::Folder;
use crate::support::base::redact;

/// The object or file whose values are hidden.
#[derive(Clone, Copy)]
struct Owner<'a> {
    kind: &'a str,
    author: Author,
    /// Whether `aic` knows the meaning of none of its fields.
    is_opaque: bool,
}

impl<'a> Owner<'a> {
    fn of_object(path: BundlePath, group: &str, kind: &'a str, is_handwritten: bool) -> Self {
        // A workload's ConfigMap holds its `files`.
        let has_files = kind == "ConfigMap" && path.is_in(Folder::Workloads);
        let is_of_user = is_handwritten || has_files || path.is_rendered();
        Self {
            kind,
            author: if is_of_user { Author::User } else { Author::Aic },
            is_opaque: path.is_rendered() || is_handwritten && !kinds::is_understood(group, kind),
        }
    }

    fn of_change(change: &Change, kind: &'a str) -> Self {
        let path = change.path();
        let mut owner = match &change.subject {
            Subject::Object(id) => Self::of_object(path, &id.group, kind, change.is_handwritten),
            Subject::Document { .. } => Self {
                kind,
                author: Author::Aic,
                is_opaque: change.is_handwritten && kind != "KubeletConfiguration",
            },
            Subject::File | Subject::Setting(_) => {
                Self { kind, author: Author::Aic, is_opaque: is_users_text(path) }
            }
        };
        owner.is_opaque |= change.has_user_values;
        owner
    }
}

/// Whether the bundle only copies a file that has no objects.
fn is_users_text(path: BundlePath) -> bool {
    path.is_local_chart() || path.is_users_host_file() || path.workload().is_some()
}

pub(crate) fn hide_in_change(change: &mut Change) {
    let kind = change.subject.kind().to_owned();
    let owner = Owner::of_change(change, &kind);
    let path = BundlePath(&change.file);
    // The command of a workload is the user's, although `aic` writes its object.
    let is_ours = owner.author == Author::Aic && !owner.is_opaque && !path.is_in(Folder::Workloads);

    match &mut change.what {
        ChangeKind::Added { value } if owner.is_opaque || path.is_under(Area::Install) => {
            free_text::hide_unknown(&[], value, "new")
        }
        ChangeKind::Added { value } => {
            hide_in_value(&Words::new("new", None), owner, &Path::default(), value)
        }
        ChangeKind::Fields { fields, .. } | ChangeKind::Lines { rows: fields, .. } => {
            for field in fields {
                if is_ours && summarize_script(field) {
                    continue;
                }
                hide_in_field(owner, field);
                if path.is_switch_configuration() {
                    hide_switch_credentials(field);
                }
                if owner.is_opaque {
                    hide_list_keys(&mut field.path, change.has_user_values);
                }
            }
        }
        ChangeKind::Removed | ChangeKind::Derived => {}
    }

    if let ChangeKind::Lines { pieces, rows, .. } = &mut change.what {
        // The lines of a switch's JSON repeat its rows, and do not show which table they are in.
        let is_hidden = owner.is_opaque || path.is_switch_configuration() && !rows.is_empty();
        for piece in pieces {
            hide_in_lines(path, piece, is_hidden);
        }
    }
}

/// An argument with more words than this is a script.
const WORDS_OF_A_SCRIPT: usize = 12;

/// Replaces a changed script in a container's command. With its words hidden one by one, it would
/// fill a screen and say nothing. Returns whether the field is such a script.
fn summarize_script(field: &mut Field) -> bool {
    let has_script = |value: &Option<Value>| {
        let arguments = match value {
            Some(Value::Array(arguments)) => &arguments[..],
            other => other.as_slice(),
        };
        let mut texts = arguments.iter().filter_map(Value::as_str);
        texts.any(|text| text.split_whitespace().count() > WORDS_OF_A_SCRIPT)
    };

    let keys = keys_of(&field.path);
    let is_command = matches!(keys[..], [.., "command" | "args"] | [.., "command" | "args", ""]);
    let is_script = is_command && has_script(&field.old) && has_script(&field.new);
    if is_script {
        (field.old, field.new) = (Some("(script)".into()), Some("(changed script)".into()));
    }
    is_script
}

fn hide_in_lines(path: BundlePath, piece: &mut Piece, is_hidden: bool) {
    for (text, side) in [(&mut piece.old, "old"), (&mut piece.new, "new")] {
        if is_hidden {
            *text = format!("{}\n", free_text::placeholder(side)).repeat(text.lines().count());
            continue;
        }

        *text = redact::urls_in_report(text);
        if path.is_under(Area::Hosts) {
            *text = free_text::host_settings(text, side);
        }
        if path.0 == BACKUP {
            *text = text.lines().map(|line| backup_setting(line, side) + "\n").collect();
        }
    }
}

fn backup_setting(line: &str, side: &str) -> String {
    match line.strip_prefix("options=") {
        Some(options) => format!("options={}", free_text::mount_options(options, side)),
        None => line.to_owned(),
    }
}

fn hide_in_field(owner: Owner, field: &mut Field) {
    keep_differing_items(owner, field);

    let words = [Words::new("old", field.new.as_ref()), Words::new("new", field.old.as_ref())];
    for (value, words) in [&mut field.old, &mut field.new].into_iter().zip(words) {
        if let Some(value) = value {
            hide_in_value(&words, owner, &field.path, value);
        }
    }
}

/// Hidden items say nothing, so only those that differ are listed.
fn keep_differing_items(owner: Owner, field: &mut Field) {
    let has_hidden_items = owner.is_opaque || keys_of(&field.path).ends_with(&["mountOptions"]);
    let (Some(Value::Array(old)), Some(Value::Array(new))) = (&mut field.old, &mut field.new)
    else {
        return;
    };

    let common = Vec::from_iter(old.iter().filter(|item| new.contains(item)).cloned());
    if has_hidden_items && common.len() < old.len().max(new.len()) {
        old.retain(|item| !common.contains(item));
        new.retain(|item| !common.contains(item));
    }
}

/// A path names a list element by one of its values, which can be a credential too. In a chart's
/// values, not even `name` is known to be a name.
fn hide_list_keys(path: &mut Path, is_of_chart: bool) {
    for step in &mut path.0 {
        if let Step::Element(keys, _, index) = step
            && (is_of_chart || *keys != ["name"])
        {
            *step = Step::Place(*index);
        }
    }
}

/// `aic` generates no credential for a switch, but a patch can add one to any table.
fn hide_switch_credentials(field: &mut Field) {
    let keys = keys_of(&field.path);
    for (value, side) in [(&mut field.old, "old"), (&mut field.new, "new")] {
        if let Some(value) = value {
            free_text::hide_below_credential_keys(&keys, value, side);
        }
    }
}

/// The keys of a path, with the names of its list elements.
fn keys_of(path: &Path) -> Vec<&str> {
    let mut keys = Vec::new();
    for step in &path.0 {
        keys.push(match step {
            Step::Key(key) | Step::Element(_, key, _) => key.as_str(),
            Step::Place(_) | Step::Order(_) => "",
        });
    }
    keys
}

/// Replaces the hidden strings in `value`, which is at `path` in an object of `file`.
pub(crate) fn hide(file: &str, object: &Value, path: &Path, value: &mut Value, side: &str) {
    let group = kinds::group_of(object["apiVersion"].as_str().unwrap_or_default());
    let kind = object["kind"].as_str().unwrap_or_default();

    let is_handwritten = crate::compare::objects::is_copied(file, object);
    let owner = Owner::of_object(BundlePath(file), group, kind, is_handwritten);
    hide_in_value(&Words::new(side, None), owner, path, value);
}

fn hide_in_value(words: &Words, owner: Owner, path: &Path, value: &mut Value) {
    let keys = keys_of(path);
    hide_programs(words, &keys, value);

    let name = match &path.0[..] {
        [.., Step::Element(_, name, _), Step::Key(_)] => name,
        [.., Step::Key(name)] => name,
        _ => "",
    };
    hide_credentials(name, value, words.side);

    free_text::hide(owner.kind, owner.author, &keys, value, words.side);
    if owner.is_opaque {
        free_text::hide_unknown(&keys, value, words.side);
    }
}

/// Hides the credentials that any object can have. `name` is that of the variable or the key.
fn hide_credentials(name: &str, value: &mut Value, side: &str) {
    match value {
        Value::String(text) if redact::is_private(name, text) => {
            *text = free_text::placeholder(side)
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

/// Hides the arguments and variables at or below `keys`, which has the names of list elements too.
fn hide_programs(words: &Words, keys: &[&str], value: &mut Value) {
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
        (_, Value::Object(map)) => {
            for (key, inner) in map {
                hide_programs(words, &[keys, &[key]].concat(), inner);
            }
        }
        (_, Value::Array(items)) => {
            for item in items {
                let name = item["name"].as_str().unwrap_or_default().to_owned();
                hide_programs(words, &[keys, &[&name]].concat(), item);
            }
        }
        ([.., "env", name], value) => words.hide_variable(name, value),
        _ => {}
    }
}
