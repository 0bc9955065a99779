//! Reads the YAML and the charts that `addon` and `patch` declarations refer to.

use serde_json::Value;

use super::helmignore::Rules;
use crate::k8s::manifests::yaml;
use crate::language::design::Patch;
use crate::language::lang::Lang;
use crate::support::base::{Diagnostic, Span};

pub type Result<T> = std::result::Result<T, Box<Diagnostic>>;

/// Reads project files and reports errors under one rule code.
pub struct Files<'a, 'l> {
    pub lang: &'a Lang<'l>,
    pub code: &'static str,
}

impl Files<'_, '_> {
    pub fn error(
        &self,
        at: Span,
        message: impl Into<String>,
        help: impl Into<String>,
    ) -> Box<Diagnostic> {
        Box::new(Diagnostic::error(self.code, message).at(at, "here").help(help))
    }

    /// Returns a record or list unchanged, and parses a string as YAML.
    pub fn inline(&self, value: &Value, at: Span) -> Result<Value> {
        let Value::String(text) = value else { return Ok(value.clone()) };
        parse(at.file, text).map_err(|(_, reason)| {
            self.error(at, format!("invalid YAML: {reason}"), "fix the YAML in this string")
        })
    }

    pub fn yaml(&self, path: &str, at: Span) -> Result<Value> {
        let (file, text) = self
            .lang
            .include(path.trim_start_matches("./"))
            .map_err(|missing| self.error(at, missing.why.clone(), missing.help()))?;
        parse(file, &text).map_err(|(span, reason)| {
            Box::new(
                self.error(
                    span,
                    format!("`{path}` is not valid YAML: {reason}"),
                    "fix the YAML at this position",
                )
                .at(at, "referenced here"),
            )
        })
    }

    /// The files that Helm loads from a chart directory, by relative path.
    pub fn chart(&self, directory: &str, at: Span) -> Result<Vec<(String, String)>> {
        let rules = self.lang.include(&format!("{directory}/.helmignore"));
        let rules = Rules::parse(rules.as_ref().map_or("", |(_, text)| text));
        let mut out = Vec::new();
        for path in self.lang.list_files(directory) {
            let name = path.strip_prefix(directory).unwrap_or(&path).trim_start_matches('/');
            if rules.ignore(name) {
                continue;
            }
            let help = "unpack the chart's dependencies, or list the file in `.helmignore`";
            let bytes = self.lang.include_bytes(&path, u64::MAX);
            let bytes = bytes.map_err(|missing| self.error(at, missing.why, help))?;
            let text = String::from_utf8(bytes).map_err(|_| {
                self.error(at, format!("{path} is not UTF-8 text, which a local chart needs"), help)
            })?;
            out.push((name.to_owned(), text));
        }
        Ok(out)
    }

    /// The content of a patch: a map for a merge patch, or a list for a JSON patch.
    pub fn patch(&self, patch: &Patch) -> Result<Value> {
        let at = |field| patch.at.field(field);
        let (field, body) = match (&patch.merge, &patch.json, &patch.file) {
            (Some(value), None, None) => ("merge", self.inline(value, at("merge"))?),
            (None, Some(value), None) => ("json", self.inline(value, at("json"))?),
            (None, None, Some(path)) => ("file", self.yaml(path, at("file"))?),
            _ => {
                return Err(self.error(
                    patch.at.head,
                    format!(
                        "patch `{}` must set exactly one of `merge`, `json` and `file`",
                        patch.name
                    ),
                    "use one declaration for each patch",
                ));
            }
        };
        if body.is_object() && field != "json" || body.is_array() && field != "merge" {
            return Ok(body);
        }
        Err(self.error(
            at(field),
            format!("`{field}` of patch `{}` has the wrong type", patch.name),
            "a merge patch is a map, and a JSON patch is a list of operations",
        ))
    }
}

pub(super) fn parse(
    file: crate::support::base::FileId,
    text: &str,
) -> std::result::Result<Value, yaml::Fault> {
    let (mut documents, error) = yaml::parse(file, text);
    documents.retain(|document| !document.is_null());
    match (error, &documents[..]) {
        (Some(error), _) => Err(error),
        (_, []) => Ok(Value::Null),
        (_, [root]) if root.charge_size(&mut (3 << 20), 0).is_some() => Ok(root.json()),
        (_, [root]) => Err((root.span, "it exceeds 3 MiB or 128 nesting levels".into())),
        (_, [_, second, ..]) => Err((second.span, "only one document is allowed".into())),
    }
}
