//! Renders diagnostics as CI annotations: SARIF for code scanning, and GitHub Actions workflow
//! commands.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::app::sites::changes::Changes;
use crate::app::sites::side::LoadedSide;
use crate::rules::{self, Rule};
use crate::support::base::source::Position;
use crate::support::base::{Diagnostic, Severity, SourceMap, Span};

/// A project's root directory, diagnostics and source files.
pub type ProjectReport<'a> = (&'a Path, &'a [Diagnostic], &'a SourceMap);

/// Resolves spans to file paths and positions.
#[derive(Clone, Copy)]
struct Locator<'a> {
    root: &'a Path,
    sources: &'a SourceMap,
}

impl Locator<'_> {
    /// Returns the file path with `/` separators, relative to the Git repository or else to the
    /// working directory.
    fn path(self, span: Span) -> String {
        let name = &self.sources.get(span.file).name;
        let file = self.root.join(name);
        if file.is_file() { in_repository(&file) } else { name.clone() }
    }

    /// Converts a span to a SARIF physical location.
    fn location(self, span: Span) -> Value {
        json!({ "artifactLocation": { "uri": uri(&self.path(span)) }, "region": self.region(span) })
    }

    fn positions(self, span: Span) -> [Position; 2] {
        [span.start, span.end].map(|at| self.sources.position(span.file, at))
    }

    fn region(self, span: Span) -> Value {
        let [start, end] = self.positions(span);
        json!({
            "startLine": start.line, "startColumn": start.column, "endLine": end.line,
            "endColumn": end.column
        })
    }

    /// Formats a span as workflow command properties.
    fn properties(self, span: Span) -> String {
        let [start, end] = self.positions(span);
        format!(
            "file={},line={},endLine={},col={},endColumn={},",
            property(&self.path(span)),
            start.line,
            end.line,
            start.column,
            end.column
        )
    }
}

/// Renders a SARIF 2.1.0 log with one run. Source: docs.oasis-open.org/sarif/sarif/v2.1.0.
pub fn sarif<'a>(parts: impl Iterator<Item = ProjectReport<'a>>) -> Value {
    let rules: Vec<&Rule> = rules::all().collect();
    let results = map_diagnostics(parts, |diagnostic, locator| result(diagnostic, locator, &rules));
    json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": driver(&rules) },
            "columnKind": "unicodeCodePoints",
            "results": results.collect::<Vec<_>>(),
        }],
    })
}

/// A loss, at the place in the repository that it comes from.
pub struct Finding {
    text: String,
    path: String,
    line: u32,
    is_accepted: bool,
}

impl Finding {
    /// The losses as annotations of the project's files.
    pub fn of_losses(changes: &Changes, new: &LoadedSide) -> Vec<Self> {
        let Some((target, _)) = &new.compiled else { return Vec::new() };
        changes.losses().map(|loss| Self::new(loss, target)).collect()
    }

    fn new(loss: &crate::compare::Loss, target: &crate::generate::project::Target) -> Self {
        let place = loss.line.as_deref().unwrap_or_default();
        let (file, line) = match Vec::from_iter(place.split(':'))[..] {
            [file, line, ..] => (file, line.parse().unwrap_or(1)),
            _ => (&*target.entry, 1),
        };

        let path = in_repository(&target.disk.root.join(file));
        Self { text: loss.text(), path, line, is_accepted: loss.accepted.is_some() }
    }

    pub fn github(&self) -> String {
        let level = if self.is_accepted { "notice" } else { "error" };
        let text = self.text.replace('%', "%25");
        format!("::{level} file={},line={},title=Lost::{text}", property(&self.path), self.line)
    }

    fn sarif(&self) -> Value {
        let region = json!({ "startLine": self.line });
        let location = json!({ "artifactLocation": { "uri": uri(&self.path) }, "region": region });
        json!({
            "ruleId": "loss",
            "level": if self.is_accepted { "note" } else { "error" },
            "message": { "text": self.text },
            "locations": [{ "physicalLocation": location }],
        })
    }
}

pub fn sarif_with_losses<'a>(
    parts: impl Iterator<Item = ProjectReport<'a>>,
    losses: impl IntoIterator<Item = &'a Finding>,
) -> Value {
    let mut log = sarif(parts);
    if let Some(results) = log["runs"][0]["results"].as_array_mut() {
        results.extend(losses.into_iter().map(Finding::sarif));
    }
    log
}

/// Calls `render` on each diagnostic, with the locator for its project.
fn map_diagnostics<'a, T>(
    parts: impl Iterator<Item = ProjectReport<'a>>,
    render: impl Fn(&Diagnostic, Locator) -> T + Copy,
) -> impl Iterator<Item = T> {
    parts.flat_map(move |(root, diagnostics, sources)| {
        let locator = Locator { root, sources };
        diagnostics.iter().map(move |diagnostic| render(diagnostic, locator))
    })
}

fn driver(rules: &[&Rule]) -> Value {
    let descriptions: Vec<Value> = rules.iter().map(|rule| description(rule)).collect();
    json!({ "name": "aic", "version": env!("CARGO_PKG_VERSION"), "rules": descriptions })
}

fn level(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Advice => "note",
    }
}

fn description(rule: &Rule) -> Value {
    json!({
        "id": rule.code,
        "name": rule.name,
        "shortDescription": { "text": rule.summary },
        "help": { "text": rule.summary, "markdown": rule.explanation() },
        "defaultConfiguration": { "level": level(rule.severity) },
    })
}

fn result(diagnostic: &Diagnostic, locator: Locator, rules: &[&Rule]) -> Value {
    let mut result = json!({
        "ruleId": diagnostic.code,
        "level": level(diagnostic.severity),
        "message": { "text": message(diagnostic) },
        "locations": primary_location(diagnostic, locator),
    });
    if let Some(index) = rules.iter().position(|rule| rule.code == diagnostic.code) {
        result["ruleIndex"] = index.into();
    }
    if diagnostic.labels.len() > 1 {
        result["relatedLocations"] = related(diagnostic, locator);
    }
    result
}

/// Returns the primary location as a list, which may be empty.
fn primary_location(diagnostic: &Diagnostic, locator: Locator) -> Value {
    let first = diagnostic.labels.iter().take(1);
    first.map(|label| json!({ "physicalLocation": locator.location(label.span) })).collect()
}

/// Joins a diagnostic's message, help and notes.
fn message(diagnostic: &Diagnostic) -> String {
    let help = diagnostic.help.iter().map(|help| format!("\nhelp: {help}"));
    let notes = diagnostic.notes.iter().map(|note| format!("\n{note}"));
    std::iter::once(diagnostic.message.clone()).chain(help).chain(notes).collect()
}

/// Converts the secondary labels to SARIF related locations.
fn related(diagnostic: &Diagnostic, locator: Locator) -> Value {
    let others = diagnostic.labels.iter().skip(1).enumerate().map(|(id, label)| {
        json!({
            "id": id, "message": { "text": label.text },
            "physicalLocation": locator.location(label.span)
        })
    });
    others.collect()
}

/// Renders one workflow command per diagnostic. Source: docs.github.com, "Workflow commands for
/// GitHub Actions".
pub fn github<'a>(parts: impl Iterator<Item = ProjectReport<'a>>) -> String {
    map_diagnostics(parts, command).collect()
}

fn command(diagnostic: &Diagnostic, locator: Locator) -> String {
    let command = command_name(diagnostic.severity);
    let location = diagnostic.span().map_or(String::new(), |span| locator.properties(span));
    let help = diagnostic.help.as_ref().map_or(String::new(), |help| format!("\nhelp: {help}"));
    let text = escaped(&format!("{}{help}", diagnostic.message));
    format!("::{command} {location}title={}::{text}\n", diagnostic.code)
}

fn command_name(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Advice => "notice",
    }
}

fn escaped(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn property(value: &str) -> String {
    escaped(value).replace(':', "%3A").replace(',', "%2C")
}

/// The root of the Git repository that contains `path`.
pub fn repository_of(path: &Path) -> Option<PathBuf> {
    let path = std::fs::canonicalize(path).ok()?;
    path.ancestors().find(|dir| dir.join(".git").exists()).map(Path::to_owned)
}

/// A path relative to its Git repository, or else to the working directory.
pub fn in_repository(path: &Path) -> String {
    let base = repository_of(path).or_else(|| std::fs::canonicalize(".").ok()).unwrap_or_default();
    let absolute = std::fs::canonicalize(path).unwrap_or_default();
    absolute.strip_prefix(base).unwrap_or(path).to_string_lossy().replace('\\', "/")
}

/// SARIF locates a file with a relative URI.
fn uri(path: &str) -> String {
    use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

    const ESCAPED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_').remove(b'~');
    utf8_percent_encode(path, ESCAPED).to_string()
}
