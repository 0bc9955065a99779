//! Renders diagnostics as human-readable text, using miette, or as JSON.

use std::ops::Range;
use std::sync::Arc;

use miette::{GraphicalReportHandler, GraphicalTheme, LabeledSpan};
use serde::Serialize;

use crate::language::syntax::lines;
use crate::support::base::source::Position;
use crate::support::base::text::boundary;
use crate::support::base::{Diagnostic, FileId, Fix, Label, Severity, SourceMap, Span};

/// A diagnostic in miette's form.
#[derive(Debug)]
struct Rendered {
    code: Option<String>,
    message: String,
    severity: miette::Severity,
    help: Option<String>,
    labels: Vec<LabeledSpan>,
    source: JoinedFiles,
}

impl std::fmt::Display for Rendered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Rendered {}

impl miette::Diagnostic for Rendered {
    fn code<'a>(&'a self) -> Option<Box<dyn std::fmt::Display + 'a>> {
        self.code.as_ref().map(|c| Box::new(c) as Box<dyn std::fmt::Display>)
    }

    fn severity(&self) -> Option<miette::Severity> {
        Some(self.severity)
    }

    fn help<'a>(&'a self) -> Option<Box<dyn std::fmt::Display + 'a>> {
        self.help.as_ref().map(|h| Box::new(h) as Box<dyn std::fmt::Display>)
    }

    fn source_code(&self) -> Option<&dyn miette::SourceCode> {
        (!self.source.0.is_empty()).then_some(&self.source as &dyn miette::SourceCode)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        Some(Box::new(self.labels.iter().cloned()))
    }
}

/// The files that a diagnostic's labels point to. miette accepts only one source per diagnostic, so
/// the files are treated as one concatenated text, and labels use offsets into that text.
#[derive(Debug)]
struct JoinedFiles(Vec<JoinedFile>);

#[derive(Debug)]
struct JoinedFile {
    file: FileId,
    /// Where the file begins in the joined text.
    base: usize,
    name: String,
    text: Arc<str>,
    line_starts: Arc<[u32]>,
}

impl JoinedFiles {
    /// Returns a file's offset in the joined text, appending the file on first use.
    fn base_of(&mut self, file: FileId, sources: &SourceMap) -> usize {
        if let Some(part) = self.0.iter().find(|part| part.file == file) {
            return part.base;
        }
        let base = self.0.last().map_or(0, |part| part.base + part.text.len() + 1);
        let source = sources.get(file);
        self.0.push(JoinedFile {
            file,
            base,
            name: source.name.clone(),
            text: sources.shown(file),
            line_starts: source.line_starts.clone(),
        });
        base
    }
}

/// The number of bytes shown on each side of a label. Some lines are megabytes long.
const CONTEXT_BYTES: usize = 150;
/// The maximum distance in bytes from the primary label on the same line. More distant labels are
/// omitted, because all text between the labels would be shown.
const MAX_LABEL_DISTANCE: usize = 1000;

/// Shows only the labelled lines, without context lines.
impl miette::SourceCode for JoinedFiles {
    fn read_span<'a>(
        &'a self,
        span: &miette::SourceSpan,
        _: usize,
        _: usize,
    ) -> Result<Box<dyn miette::SpanContents<'a> + 'a>, miette::MietteError> {
        // Labels of two files never share a snippet.
        let part = self.0.iter().find(|part| part.contains(span));
        let part = part.ok_or(miette::MietteError::OutOfBounds)?;
        let start = span.offset() - part.base;
        Ok(Box::new(part.contents(part.lines_around(start..start + span.len()))))
    }
}

impl JoinedFile {
    fn contains(&self, span: &miette::SourceSpan) -> bool {
        let end = self.base + self.text.len();
        self.base <= span.offset() && span.offset() + span.len() <= end
    }

    /// Returns the range of the labelled lines, truncating long lines.
    fn lines_around(&self, label: Range<usize>) -> Range<usize> {
        let Range { start, end } = label;
        let (first, last) = (lines::start(&self.text, start), lines::end(&self.text, end));
        first.max(boundary(&self.text, start.saturating_sub(CONTEXT_BYTES)))
            ..last.min(boundary(&self.text, end + CONTEXT_BYTES))
    }

    fn contents(&self, shown: Range<usize>) -> miette::MietteSpanContents<'_> {
        let (line, column) = self.position(shown.start);
        let span = (shown.start + self.base, shown.len()).into();
        let text = &self.text[shown];
        let lines = text.matches('\n').count() + 1;
        let (name, bytes) = (self.name.clone(), text.as_bytes());
        miette::MietteSpanContents::new_named(name, bytes, span, line, column, lines)
    }

    /// Returns the 0-based line and column of a byte. miette would rescan the file from the start
    /// for each diagnostic.
    fn position(&self, at: usize) -> (usize, usize) {
        let line = self.line_starts.partition_point(|start| *start as usize <= at) - 1;
        let start = self.line_starts[line] as usize;
        (line, self.text[start..at].chars().count())
    }
}

/// Returns the range to underline, truncating very long single-line labels. Returns `None` if the
/// label is on the same line as `first` but too far from it.
fn underlined(sources: &SourceMap, label: &Label, first: Span) -> Option<Range<usize>> {
    let text = &sources.get(label.span.file).text;
    let Range { start, end } = sources.range(label.span);
    let is_far = label.span.file == first.file
        && start.abs_diff(first.start as usize) > MAX_LABEL_DISTANCE
        && is_one_line(text, start, sources.range(first).start);
    let is_long = end - start > 2 * CONTEXT_BYTES && is_one_line(text, start, end);
    let end = if is_long { boundary(text, start + CONTEXT_BYTES) } else { end };
    (!is_far).then_some(start..end)
}

fn is_one_line(text: &str, a: usize, b: usize) -> bool {
    !text[a.min(b)..a.max(b)].contains('\n')
}

impl Rendered {
    fn new(diagnostic: &Diagnostic, sources: &SourceMap) -> Self {
        let mut source = JoinedFiles(Vec::new());
        let labels = labels(diagnostic, sources, &mut source);
        Self {
            code: Some(format!("{}[{}]", diagnostic.severity.as_str(), diagnostic.code)),
            message: diagnostic.message.clone(),
            severity: severity(diagnostic.severity),
            help: help(diagnostic),
            labels,
            source,
        }
    }
}

/// Joins a diagnostic's help, notes and check name.
fn help(diagnostic: &Diagnostic) -> Option<String> {
    let check = diagnostic.check.map(|name| format!("check: {name}"));
    let lines: Vec<&str> =
        diagnostic.help.iter().chain(&diagnostic.notes).chain(&check).map(String::as_str).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// Converts labels for miette and adds their source files to `files`.
fn labels(
    diagnostic: &Diagnostic,
    sources: &SourceMap,
    files: &mut JoinedFiles,
) -> Vec<LabeledSpan> {
    let mut out = Vec::new();
    for label in &diagnostic.labels {
        let base = files.base_of(label.span.file, sources);
        if let Some(range) = underlined(sources, label, diagnostic.labels[0].span) {
            let text = Some(label.text.clone());
            out.push(LabeledSpan::new(text, base + range.start, range.len()));
        }
    }
    out
}

fn severity(severity: Severity) -> miette::Severity {
    match severity {
        Severity::Error => miette::Severity::Error,
        Severity::Warning => miette::Severity::Warning,
        Severity::Advice => miette::Severity::Advice,
    }
}

fn theme(color: bool, unicode: bool) -> GraphicalTheme {
    match (color, unicode) {
        (true, _) => GraphicalTheme::unicode(),
        (false, true) => GraphicalTheme::unicode_nocolor(),
        (false, false) => GraphicalTheme::none(),
    }
}

/// Renders one diagnostic as text.
pub fn human(diagnostic: &Diagnostic, sources: &SourceMap, color: bool, unicode: bool) -> String {
    let mut out = String::new();
    let rendered = Rendered::new(diagnostic, sources);
    if handler(theme(color, unicode)).render_report(&mut out, &rendered).is_err() {
        let Diagnostic { code, severity, message, .. } = diagnostic;
        out += &format!("{}[{code}]: {message}", severity.as_str());
    }
    out
}

fn handler(theme: GraphicalTheme) -> GraphicalReportHandler {
    let handler = GraphicalReportHandler::new_themed(theme);
    handler.with_width(120).with_context_lines(0).with_links(false)
}

/// The JSON output: `{"diagnostics": […], "summary": {…}}`.
#[derive(Default, Serialize)]
pub struct JsonReport {
    diagnostics: Vec<JsonDiagnostic>,
    summary: JsonSummary,
}

#[derive(Default, Serialize)]
struct JsonSummary {
    errors: usize,
    warnings: usize,
}

impl JsonSummary {
    fn count(&mut self, severity: Severity) {
        match severity {
            Severity::Error => self.errors += 1,
            Severity::Warning => self.warnings += 1,
            Severity::Advice => {}
        }
    }
}

#[derive(Serialize)]
struct JsonDiagnostic {
    code: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<&'static str>,
    severity: &'static str,
    message: String,
    help: Option<String>,
    labels: Vec<JsonLabel>,
    notes: Vec<String>,
    fixes: Vec<JsonFix>,
}

#[derive(Serialize)]
struct JsonLocation {
    file: String,
    start: JsonPosition,
    end: JsonPosition,
}

#[derive(Serialize)]
struct JsonLabel {
    #[serde(flatten)]
    place: JsonLocation,
    message: String,
}

#[derive(Serialize)]
struct JsonPosition {
    line: usize,
    column: usize,
}

#[derive(Serialize)]
struct JsonFix {
    title: String,
    edits: Vec<JsonEdit>,
}

#[derive(Serialize)]
struct JsonEdit {
    #[serde(flatten)]
    place: JsonLocation,
    text: String,
}

impl From<Position> for JsonPosition {
    fn from(Position { line, column }: Position) -> Self {
        Self { line, column }
    }
}

impl JsonLocation {
    fn new(span: Span, sources: &SourceMap) -> Self {
        let position = |offset| sources.position(span.file, offset).into();
        let (start, end) = (position(span.start), position(span.end));
        Self { file: sources.get(span.file).name.clone(), start, end }
    }
}

impl JsonFix {
    fn new(fix: &Fix, sources: &SourceMap) -> Self {
        let edits = fix.edits.iter().map(|edit| JsonEdit::new(edit, sources)).collect();
        Self { title: fix.title.clone(), edits }
    }
}

impl JsonEdit {
    fn new((span, text): &(Span, String), sources: &SourceMap) -> Self {
        Self { place: JsonLocation::new(*span, sources), text: text.clone() }
    }
}

impl JsonLabel {
    fn new(label: &Label, sources: &SourceMap) -> Self {
        Self { place: JsonLocation::new(label.span, sources), message: label.text.clone() }
    }
}

impl JsonDiagnostic {
    fn new(d: &Diagnostic, sources: &SourceMap) -> Self {
        Self {
            code: d.code,
            check: d.check,
            severity: d.severity.as_str(),
            message: d.message.clone(),
            help: d.help.clone(),
            labels: d.labels.iter().map(|label| JsonLabel::new(label, sources)).collect(),
            notes: d.notes.clone(),
            fixes: d.fixes.iter().map(|fix| JsonFix::new(fix, sources)).collect(),
        }
    }
}

/// The diagnostics of all compiled designs as one JSON report.
pub fn json<'a>(parts: impl IntoIterator<Item = (&'a [Diagnostic], &'a SourceMap)>) -> JsonReport {
    let mut out = JsonReport::default();
    for (diagnostics, sources) in parts {
        for diagnostic in diagnostics {
            out.summary.count(diagnostic.severity);
            out.diagnostics.push(JsonDiagnostic::new(diagnostic, sources));
        }
    }
    out
}
