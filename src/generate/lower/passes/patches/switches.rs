//! Applies a patch to NVUE and SONiC files. They are generated as text, because a large fabric has
//! thousands, so only the files that a patch selects are parsed.

use std::fmt::Write as _;

use serde_json::Value;

use super::no_match;
use crate::generate::Compilation;
use crate::generate::lower::{Artifacts, Content};
use crate::language::design::Patch;
use crate::plan::objects::patch::apply_operations;
use crate::support::base::names::matches;
use crate::support::base::{Diagnostic, Severity, Span};

const DIRECTORY: &str = "network/switches/";
const NVUE: &str = ".nvue.yaml";
const SONIC: &str = ".config_db.json";

pub(super) fn is_target(patch: &Patch) -> bool {
    patch.target.starts_with(DIRECTORY)
}

/// Returns an error, or else the advice that the result is not checked.
pub(super) fn apply(
    c: &Compilation,
    patch: &Patch,
    body: &Value,
    artifacts: &mut Artifacts,
    at: Span,
) -> Diagnostic {
    let files = artifacts.files.keys().filter(|path| path.starts_with(DIRECTORY));
    let all = Vec::from_iter(files.cloned());
    let selected = Vec::from_iter(all.iter().filter(|path| matches(&patch.target, path)));
    let Some(first) = selected.first() else { return no_match(patch, &all) };

    let refusal = |path: &str, reason: &str| {
        let message = format!("patch `{}` cannot be applied to `{path}`: {reason}", patch.name);
        Diagnostic::error("AIC1413", message).at(at, "this patch")
    };

    let can_patch = |path: &&String| path.ends_with(NVUE) || path.ends_with(SONIC);
    let paths = Vec::from_iter(selected.iter().copied().filter(can_patch));
    if paths.is_empty() {
        return refusal(first, "only NVUE and SONiC files have a structure to patch")
            .help("keep further commands in a file of your own, and load it afterwards");
    }
    if patch.kind.is_some() {
        return refusal(first, "a switch file has no `kind`").help("remove `kind`");
    }

    for path in paths {
        match rendered(c, &artifacts.files[path]).and_then(|text| patched(path, &text, body)) {
            Ok(text) => artifacts.text(path, text),
            Err(reason) => {
                let help = format!("compare the patch with `{path}` in the bundle");
                return refusal(path, &reason).help(help);
            }
        }
    }

    let message =
        format!("patch `{}` is not fully checked: aic has no schema for its target", patch.name);
    Diagnostic::warning("AIC1414", message)
        .with_severity(Severity::Advice)
        .at(at, "this patch")
        .help("test the result on one switch")
}

fn rendered(c: &Compilation, content: &Content) -> Result<String, String> {
    let mut bytes = Vec::new();
    match content {
        Content::Text(text) => return Ok(text.clone()),
        Content::Stream(write) => write(c, &mut bytes).map_err(|error| error.to_string())?,
        Content::Documents(_) => {}
    }
    String::from_utf8(bytes).map_err(|error| error.to_string())
}

fn patched(path: &str, text: &str, body: &Value) -> Result<String, String> {
    let is_nvue = path.ends_with(NVUE);
    let mut tree: Value = match is_nvue {
        true => serde_saphyr::from_str(text).map_err(|error| error.to_string())?,
        false => serde_json::from_str(text).map_err(|error| error.to_string())?,
    };

    match (body.is_array(), is_nvue) {
        (true, _) => apply_operations(&mut tree, body)?,
        (false, true) => json_patch::merge(&mut tree[0], body),
        (false, false) => json_patch::merge(&mut tree, body),
    }

    if is_nvue { nvue_text(text, &tree) } else { sonic_text(&tree) }
}

/// Writes one key per line, as `load-switch.py` expects, below the comments of the `original`.
fn nvue_text(original: &str, tree: &Value) -> Result<String, String> {
    let settings = match tree.as_array().map(Vec::as_slice) {
        Some([Value::Object(only)]) if only.len() == 1 => {
            only.get("set").and_then(Value::as_object)
        }
        _ => None,
    };
    let settings = settings.ok_or("all settings must be in the one map below `set`")?;

    let mut out = String::new();
    for comment in original.lines().take_while(|line| line.starts_with('#')) {
        let _ = writeln!(out, "{comment}");
    }
    out.push_str("- set:\n");
    write_map(settings, 2, &mut out)?;
    Ok(out)
}

fn write_map(
    map: &serde_json::Map<String, Value>,
    depth: usize,
    out: &mut String,
) -> Result<(), String> {
    for (key, value) in map {
        if key.is_empty()
            || key.contains(": ")
            || key.contains(|c: char| c == '\'' || c.is_control())
        {
            return Err(format!("{key:?} is not a valid key"));
        }

        let quote = if is_plain(key) { "" } else { "'" };
        let _ = write!(out, "{:width$}{quote}{key}{quote}:", "", width = 2 * depth);
        match value {
            Value::Object(inner) if !inner.is_empty() => {
                out.push('\n');
                write_map(inner, depth + 1, out)?;
            }
            Value::String(text) if is_plain(text) => _ = writeln!(out, " {text}"),
            // JSON is valid YAML.
            other => _ = writeln!(out, " {other}"),
        }
    }
    Ok(())
}

/// Whether every version of YAML reads the text as a string without quotes.
fn is_plain(text: &str) -> bool {
    const KEYWORDS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

    let is_word = text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c))
        && !KEYWORDS.contains(&&*text.to_ascii_lowercase());
    let is_address =
        text.parse::<std::net::Ipv4Addr>().is_ok() || text.parse::<ipnet::Ipv4Net>().is_ok();
    is_word || is_address
}

/// The configuration database has tables of rows, whose fields are strings or lists of strings.
fn sonic_text(tree: &Value) -> Result<String, String> {
    let is_field = |value: &Value| match value {
        Value::Array(items) => items.iter().all(Value::is_string),
        other => other.is_string(),
    };

    for (table, rows) in tree.as_object().ok_or("the result is not a map")? {
        for (key, row) in rows.as_object().ok_or(format!("table `{table}` is not a map of rows"))? {
            let fields = row.as_object().ok_or(format!("row `{key}` of `{table}` is not a map"))?;
            if let Some((name, _)) = fields.iter().find(|(_, value)| !is_field(value)) {
                return Err(format!("field `{name}` of `{table}` must be a string, in quotes"));
            }
        }
    }
    Ok(format!("{tree:#}\n"))
}
