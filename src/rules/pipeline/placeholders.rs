//! Finds the placeholders that explain a diagnostic in a file that is not yet filled in.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;

use super::files::Files;
use crate::k8s::manifests::yaml::Node;
use crate::rules::OnManifests::{FieldNames, Syntax};
use crate::rules::{self, Rule, has};
use crate::support::base::names::some_of;
use crate::support::base::text::regex;
use crate::support::base::{Diagnostic, FileId, SourceMap, Span};

/// The placeholder syntaxes of envsubst, Jinja, Helm, Kustomize variables and documentation.
static PLACEHOLDER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"\$\{[^}]*\}|\$\([\w-]+\)|\$[A-Za-z_]\w*|\{\{.*?\}\}|<[A-Za-z*][^<>]*>";
    regex(&format!(r"{pattern}|__[A-Z_]+__|\{{[A-Za-z_][A-Za-z_-]*\}}"))
});

/// Values that ask the reader to replace them, such as `REPLACE_ME` and `YOUR_TOKEN`.
static MARKER: LazyLock<Regex> = LazyLock::new(|| {
    let request = r"(?i:(replace|change)[-_ ]?(me|this|with|in_)|(enter|insert)[-_ ]?your)";
    regex(&format!(r#"^["']?({request}|YOUR[-_ ])"#))
});

/// Words in capitals that `sed` replaces, such as `PROJECT_ID`.
static CAPITALS: LazyLock<Regex> = LazyLock::new(|| regex(r"\b([A-Z]+(_[A-Z0-9]+)+|NAMESPACE)\b"));

/// The placeholders that have caused diagnostics, by file.
#[derive(Debug, Default)]
pub(crate) struct Placeholders(BTreeMap<FileId, InFile>);

#[derive(Debug)]
struct InFile {
    first: Span,
    names: BTreeSet<String>,
}

impl Placeholders {
    /// If placeholders explain the diagnostic, records them and returns true.
    pub(super) fn explain(&mut self, files: &Files, d: &Diagnostic) -> bool {
        let Some(at) = d.span() else { return false };
        if !rules::find(d.code).is_some_and(Rule::reads_fields) {
            return false;
        }
        let names = names(files, d, at);
        if names.is_empty() {
            return false;
        }

        let file = self.0.entry(at.file).or_insert(InFile { first: at, names: BTreeSet::new() });
        file.names.extend(names.into_iter().map(str::to_owned));
        true
    }

    pub fn notes(self) -> impl Iterator<Item = Diagnostic> {
        self.0.into_values().map(InFile::note)
    }
}

impl InFile {
    fn note(self) -> Diagnostic {
        let names = Vec::from_iter(self.names.iter().map(|name| format!("`{name}`")));
        let message =
            format!("objects with placeholders were not fully checked: {}", some_of(&names));
        Diagnostic::advice("AIC1601", message)
            .at(self.first, "placeholder")
            .help("replace the placeholders first, as in `envsubst < FILE | aic check -`")
    }
}

fn matches<'a>(pattern: &Regex, text: &'a str) -> Vec<&'a str> {
    pattern.find_iter(text).map(|found| found.as_str()).collect()
}

/// The placeholders that can be the cause of a diagnostic.
fn names<'a>(files: &Files<'a>, d: &Diagnostic, at: Span) -> Vec<&'a str> {
    let line = suspect_text(files.sources, d, at);
    let field = Field::at(files, at);
    let mut names = matches(&PLACEHOLDER, line);

    if has(d, Syntax) {
        if files.survey.syntax_errors.contains(&at) {
            names.retain(|name| can_break_syntax(line, name));
        }
        if names.is_empty() {
            names.extend(whole_previous_line(files.sources, at));
        }
    } else if names.is_empty()
        && d.code == SCHEMA
        && let Some(field) = &field
    {
        // A label on a mapping marks only its first key, but the schema judges its values.
        for value in flat_values(field.value) {
            names.extend(matches(&PLACEHOLDER, value));
        }
    }

    // People do name Secrets and ConfigMaps after variables by mistake.
    let is_name =
        d.code == NAMES || (d.code == SCHEMA && field.as_ref().is_some_and(Field::is_name));
    if is_name && !field.as_ref().is_some_and(Field::is_of_secret_or_config_map) {
        names.extend(matches(&CAPITALS, line));
    }

    // The value is not quoted, because it may be in a Secret.
    if MARKER.is_match(files.sources.text(at)) && !has(d, FieldNames) {
        names.push("sample text");
    }
    names
}

/// The part of a line that a diagnostic is about. Other values on the line explain nothing.
fn suspect_text<'a>(sources: &'a SourceMap, d: &Diagnostic, at: Span) -> &'a str {
    let text = &sources.get(at.file).text;
    let range = sources.range(at);
    let (before, rest) = text.split_at(range.start);

    let part = if has(d, Syntax) {
        &text[sources.line_start(at.file, at.start) as usize..]
    } else if before.ends_with('{') && !rest.starts_with('{') {
        // The span of `{NAME}`, which YAML reads as a mapping, starts after the brace.
        &text[range.start - 1..]
    } else if text[range.end..].starts_with(':') && !has(d, FieldNames) {
        // The label is on the key of the value.
        rest
    } else {
        sources.text(at)
    };

    let line = part.lines().next().filter(|line| line.len() < 500).unwrap_or("");
    line.split_once(" #").map_or(line, |(code, _comment)| code)
}

/// Templates were recognized before, and a variable inside a value is valid YAML.
fn can_break_syntax(line: &str, name: &str) -> bool {
    let opens_mapping =
        line.contains(&format!(": {name}")) && name.starts_with('{') && !name.starts_with("{{");
    line.trim_start().starts_with(name) || line.contains(['[', ']']) || opens_mapping
}

/// A placeholder for whole lines breaks the syntax of a later line.
fn whole_previous_line(sources: &SourceMap, at: Span) -> Option<&str> {
    let before = &sources.get(at.file).text[..sources.line_start(at.file, at.start) as usize];
    let line = before.trim_end().lines().next_back()?.trim();
    (PLACEHOLDER.find(line)?.as_str() == line && !line.starts_with("{{")).then_some(line)
}

/// The rules that report an invalid value, and an invalid name.
const SCHEMA: &str = "AIC1602";
const NAMES: &str = "AIC1618";

/// The field of an object that a diagnostic points at.
struct Field<'a> {
    kind: &'a str,
    /// The keys from the field up to the root.
    keys: Vec<&'a str>,
    value: &'a Node,
}

impl<'a> Field<'a> {
    fn at(files: &Files<'a>, at: Span) -> Option<Self> {
        let object = files.manifest.object_at(at)?;
        Self::below(&object.kind, &object.root, at)
    }

    fn below(kind: &'a str, node: &'a Node, at: Span) -> Option<Self> {
        if node.span == at {
            return Some(Self { kind, keys: Vec::new(), value: node });
        }

        for (key, value) in node.pairs() {
            let wanted = if key.span == at { value.span } else { at };
            if let Some(mut field) = Self::below(kind, value, wanted) {
                field.keys.push(key.as_str());
                return Some(field);
            }
        }
        node.elements().iter().find_map(|element| Self::below(kind, element, at))
    }

    fn is_name(&self) -> bool {
        let Some(key) = self.keys.first() else { return false };
        let key = key.to_lowercase();
        (key.ends_with("name") || key.ends_with("namespace")) && !self.keys.contains(&"env")
    }

    fn is_of_secret_or_config_map(&self) -> bool {
        match self.keys[..] {
            ["name", "metadata"] => matches!(self.kind, "Secret" | "ConfigMap"),
            _ => self
                .keys
                .iter()
                .map(|key| key.to_lowercase())
                .any(|key| key.contains("secret") || key.contains("configmap")),
        }
    }
}

/// The values of a mapping that has only scalars.
fn flat_values(node: &Node) -> Vec<&str> {
    node.pairs().iter().map(|(_, value)| value.text()).collect::<Option<_>>().unwrap_or_default()
}
