//! Source files and spans. A span is a file ID and byte offsets. Lines and columns are computed
//! only for display.

use std::sync::{Arc, OnceLock};

use super::text::boundary;
use crate::support::base::compact::Order as _;

/// The index of a file in the [`SourceMap`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct FileId(pub u32);

/// A range of bytes in one file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Span {
    /// The file.
    pub file: FileId,
    /// First byte.
    pub start: u32,
    /// One past the last byte.
    pub end: u32,
}

impl Span {
    /// The span from the start of `self` to the end of `other`; both are in one file.
    pub fn to(self, other: Span) -> Span {
        Span { end: other.end.max(self.end), ..self }
    }

    /// Returns whether the span contains byte `offset` of `file`. The end is inclusive, because an
    /// editor cursor can be there.
    pub fn touches(&self, file: FileId, offset: u32) -> bool {
        self.file == file && self.start <= offset && offset <= self.end
    }
}

/// A 1-based line and column. The column counts characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position {
    /// Line, from 1.
    pub line: usize,
    /// Column in characters, from 1.
    pub column: usize,
}

/// A source file.
#[derive(Debug)]
pub struct Source {
    /// The name shown in messages: a path inside the project, or `std/…`.
    pub name: String,
    /// The file contents.
    pub text: Arc<str>,
    /// The first byte of each line.
    pub line_starts: Arc<[u32]>,
}

impl Source {
    fn new(name: String, text: Arc<str>) -> Self {
        let ends = text.match_indices('\n').map(|(index, _)| index as u32 + 1);
        Self { line_starts: std::iter::once(0).chain(ends).collect(), name, text }
    }
}

/// All source files that one compilation has read.
#[derive(Debug, Default)]
pub struct SourceMap {
    files: Vec<Source>,
    /// The written values that are not literals.
    pub(crate) expressions: std::collections::BTreeSet<Span>,
    /// Strings that source excerpts must not show.
    pub(crate) credentials: Vec<String>,
    /// The parameters that were set to a valid value without any string.
    pub(crate) settings_without_text: std::collections::BTreeSet<String>,
    /// The texts without `credentials`, once they were needed.
    shown: OnceLock<Vec<OnceLock<Arc<str>>>>,
}

impl SourceMap {
    /// Hides the cells of a table that are outside `visible` from all later output.
    pub(crate) fn mask(&mut self, file: FileId, visible: &[Span]) {
        let source = &mut self.files[file.0 as usize];
        source.text = super::sheet::masked(&source.text, visible).into();
    }

    /// Replaces a part of a file with asterisks in all later output. Its lines stay.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn conceal(&mut self, span: Span) {
        let source = &mut self.files[span.file.0 as usize];
        let mut bytes = source.text.as_bytes().to_vec();
        for byte in &mut bytes[span.start as usize..span.end as usize] {
            *byte = if *byte == b'\n' { b'\n' } else { b'*' };
        }
        source.text = String::from_utf8_lossy(&bytes).into();
    }

    /// The text of a file, with asterisks in place of credentials.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI shows excerpts"))]
    pub(crate) fn shown(&self, file: FileId) -> Arc<str> {
        // A lock file can have many megabytes, and is rarely shown.
        let all = self.shown.get_or_init(|| self.files.iter().map(|_| OnceLock::new()).collect());
        let text = &self.get(file).text;
        let Some(shown) = all.get(file.0 as usize) else { return self.without_credentials(text) };
        shown.get_or_init(|| self.without_credentials(text)).clone()
    }

    fn without_credentials(&self, text: &Arc<str>) -> Arc<str> {
        let mut hidden = super::redact::secret_ranges(text);
        if !self.credentials.is_empty() {
            let Ok(finder) = aho_corasick::AhoCorasick::new(&self.credentials) else {
                return "*".repeat(text.len()).into();
            };
            hidden.extend(finder.find_overlapping_iter(&**text).map(|found| found.range()));
        }

        // Two copies of the largest cabling list would not fit in 2 GiB of memory.
        if hidden.is_empty() {
            return text.clone();
        }

        let mut bytes = text.as_bytes().to_vec();
        for range in hidden {
            bytes[range].fill(b'*');
        }
        String::from_utf8_lossy(&bytes).into()
    }

    /// Adds a file and returns its ID.
    pub fn add(&mut self, name: impl Into<String>, text: impl Into<Arc<str>>) -> FileId {
        self.files.push(Source::new(name.into(), text.into()));
        FileId(self.files.len() as u32 - 1)
    }

    /// Adds a file of another map, without scanning its lines again.
    pub(crate) fn add_known(&mut self, Source { name, text, line_starts }: &Source) -> FileId {
        self.files.push(Source {
            name: name.clone(),
            text: text.clone(),
            line_starts: line_starts.clone(),
        });
        FileId(self.files.len() as u32 - 1)
    }

    /// Supplies the text of a file that was added without it.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn fill(&mut self, file: FileId, text: Arc<str>) {
        let source = &mut self.files[file.0 as usize];
        *source = Source::new(std::mem::take(&mut source.name), text);
    }

    /// Returns the file with the given ID.
    pub fn get(&self, file: FileId) -> &Source {
        &self.files[file.0 as usize]
    }

    /// The files, in the order in which they were read.
    pub fn iter(&self) -> impl Iterator<Item = (FileId, &Source)> {
        self.files.iter().enumerate().map(|(i, s)| (FileId(i as u32), s))
    }

    /// Returns the text that a span covers.
    pub fn text(&self, span: Span) -> &str {
        &self.get(span.file).text[self.range(span)]
    }

    /// Returns the byte range of a span, rounded down to character boundaries.
    pub fn range(&self, span: Span) -> std::ops::Range<usize> {
        let text = &self.get(span.file).text;
        let start = boundary(text, span.start as usize);
        start..boundary(text, span.end as usize).max(start)
    }

    /// Expands a span to character boundaries. Offsets can point inside a character if characters
    /// were substituted before parsing.
    pub fn whole(&self, span: Span) -> Span {
        let text = &self.get(span.file).text;
        let end = (span.end as usize..text.len())
            .find(|at| text.is_char_boundary(*at))
            .unwrap_or(text.len());
        Span { start: boundary(text, span.start as usize) as u32, end: end as u32, ..span }
    }

    /// Returns the range to delete when removing `span`: the whole line, if the line contains
    /// nothing else.
    pub fn with_line(&self, span: Span) -> Span {
        let text = &self.get(span.file).text;
        let std::ops::Range { start, end } = self.range(span);
        let first = text[..start].rfind('\n').map_or(0, |newline| newline + 1);
        let last = text[end..].find('\n').map_or(text.len(), |newline| end + newline + 1);
        let alone = text[first..start].trim().is_empty() && text[end..last].trim().is_empty();
        if alone { Span { start: first as u32, end: last as u32, ..span } } else { span }
    }

    /// Returns the line and column of a byte offset.
    pub fn position(&self, file: FileId, offset: u32) -> Position {
        let source = self.get(file);
        let line = source.line_starts.partition_point(|start| *start <= offset).max(1);
        let start = source.line_starts[line - 1];
        let column = self.text(Span { file, start, end: offset }).chars().count() + 1;
        Position { line, column }
    }

    /// Returns the start of the line that contains `offset`.
    pub fn line_start(&self, file: FileId, offset: u32) -> u32 {
        let starts = &self.get(file).line_starts;
        starts[starts.partition_point(|start| *start <= offset).max(1) - 1]
    }

    /// Formats the start of a span as `file:line`, for provenance output.
    pub fn location(&self, span: Span) -> String {
        format!("{}:{}", self.get(span.file).name, self.position(span.file, span.start).line)
    }
}

/// The reason why a file could not be loaded.
#[derive(Clone, Debug)]
pub struct Missing {
    /// The explanation shown to the user.
    pub why: String,
    /// True if the file does not exist, false if it exists but cannot be read.
    pub absent: bool,
}

impl Missing {
    pub(crate) fn help(&self) -> &'static str {
        if self.absent { "use a path relative to the project root" } else { "correct that file" }
    }
}

/// Provides source files from disk, editor buffers or a test. Paths are relative to the project
/// root and use `/`.
///
/// The compiler core reads files only through this trait, so the language server, `diff` and the
/// tests can call the same functions.
pub trait Sources {
    /// Returns the contents of `path`, or `None` if there is no such file.
    fn read(&self, path: &str) -> Option<String>;

    /// Returns the unchanged bytes of `path`. Those after the first `limit` may be missing.
    fn bytes(&self, path: &str, _limit: u64) -> Option<Vec<u8>> {
        self.read(path).map(String::into_bytes)
    }

    /// Returns the reason why an existing file cannot be read.
    fn fault(&self, _path: &str) -> Option<String> {
        None
    }

    /// Returns the paths of all files below a directory.
    fn list(&self, _directory: &str) -> Vec<String> {
        Vec::new()
    }

    /// Returns the files that `aic check` validates in addition to the design.
    #[doc(hidden)]
    fn checked(&self) -> Option<&CheckedFiles> {
        None
    }

    /// Returns the documents of a generated YAML file, if they are known without parsing it.
    #[doc(hidden)]
    fn documents(&self, _path: &str) -> Option<&[Arc<serde_json::Value>]> {
        None
    }

    /// Returns the files of a saved bundle that are no longer as `aic build` left them.
    #[doc(hidden)]
    fn altered(&self) -> Vec<String> {
        Vec::new()
    }
}

/// Manifests that are validated together, but are not part of the design.
#[derive(Clone, Debug, Default)]
pub struct CheckedFiles {
    /// The files.
    pub files: Vec<CheckedFile>,
    /// Whether a design describes the cluster. If not, only rules that need no design run.
    pub has_design: bool,
}

/// A file that may contain Kubernetes objects.
#[derive(Clone, Debug)]
pub struct CheckedFile {
    /// The path, with `/` as the separator.
    pub name: String,
    /// The contents.
    pub text: Arc<str>,
    /// Why the file was read.
    pub selected: Selected,
}

/// The reason why a file was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selected {
    /// The user named the file.
    ByName,
    /// The file is in a directory that the user named.
    InDirectory,
    /// The file is a kustomization that may refer to the other files.
    AsContext,
}

/// A project with in-memory changes, used to preview an edit or a rename.
pub struct Changed<'a> {
    /// The underlying project.
    pub rest: &'a dyn Sources,
    /// The contents of the changed files, by path.
    pub texts: std::collections::BTreeMap<String, String>,
}

impl Changed<'_> {
    /// Applies edits to the files in `sources`. The edits must not overlap or touch.
    pub fn edit(&mut self, sources: &SourceMap, mut edits: Vec<(Span, String)>) {
        // Apply edits in reverse order, so that earlier offsets stay valid.
        edits.order_by_key(|(span, _)| std::cmp::Reverse((span.file, span.start)));
        for (span, new) in edits {
            let source = sources.get(span.file);
            let text =
                self.texts.entry(source.name.clone()).or_insert_with(|| source.text.to_string());
            text.replace_range(
                boundary(text, span.start as usize)..boundary(text, span.end as usize),
                &new,
            );
        }
    }
}

impl Sources for Changed<'_> {
    fn bytes(&self, path: &str, limit: u64) -> Option<Vec<u8>> {
        self.texts.get(path).cloned().map(Vec::from).or_else(|| self.rest.bytes(path, limit))
    }

    fn list(&self, directory: &str) -> Vec<String> {
        self.rest.list(directory)
    }

    fn read(&self, path: &str) -> Option<String> {
        self.texts.get(path).cloned().or_else(|| self.rest.read(path))
    }

    fn fault(&self, path: &str) -> Option<String> {
        self.rest.fault(path)
    }
}

/// In-memory files, for tests and for tools that generate a design.
impl Sources for std::collections::BTreeMap<String, String> {
    fn list(&self, directory: &str) -> Vec<String> {
        self.keys().filter(|path| path.starts_with(&format!("{directory}/"))).cloned().collect()
    }

    fn read(&self, path: &str) -> Option<String> {
        self.get(path).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn with_line_expands_span_only_if_alone_on_line() {
        let mut map = SourceMap::default();
        let file = map.add("a", "x\n  yy \nz zz\n");
        let expand = |start, end| map.text(map.with_line(Span { file, start, end })).to_owned();
        assert_eq!((expand(4, 6), expand(8, 9)), ("  yy \n".to_owned(), "z".to_owned()));
    }

    #[test]
    fn positions_count_characters_from_one() {
        let mut sources = SourceMap::default();
        let file = sources.add("a.aic", "é = 1\nb = 2\n");
        assert_eq!(sources.position(file, 0), Position { line: 1, column: 1 });
        assert_eq!(sources.position(file, 3), Position { line: 1, column: 3 });
        assert_eq!(sources.position(file, 7), Position { line: 2, column: 1 });
        assert_eq!(sources.position(file, 13), Position { line: 3, column: 1 });
    }
}
