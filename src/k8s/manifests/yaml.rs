//! Parses YAML into a tree with source spans. Anchors and merge keys are resolved as in Kubernetes.

use std::borrow::Cow;
use std::sync::{Arc, LazyLock};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use granit_parser::{Event, Marker, Parser, ScalarStyle, ScanError, StructureStyle, Tag};
use regex::Regex;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::language::syntax::mistyped;
use crate::support::base::text::regex;
use crate::support::base::{FileId, Span};

/// A YAML value and its source span.
#[derive(Debug)]
pub struct Node {
    /// The source span. For a mapping, this is the span of its first key.
    pub span: Span,
    /// The value.
    pub value: Value,
}

/// The contents of a node.
#[derive(Debug)]
pub enum Value {
    /// A scalar's text, and whether it is unquoted. Unquoted, `8` is a number and `true` is a
    /// boolean.
    Scalar(String, bool),
    /// A list.
    List(Vec<Arc<Node>>),
    /// A mapping's entries, and whether it uses flow style (braces).
    Map(Vec<(Arc<Node>, Arc<Node>)>, bool),
}

/// The span and message of a syntax error.
pub type Fault = (Span, String);

impl Node {
    /// The entries of a mapping. Merged entries follow the explicit entries.
    pub fn entries(&self) -> Vec<(&str, &Arc<Node>)> {
        self.pairs().iter().filter_map(|(key, value)| Some((key.text()?, value))).collect()
    }

    /// The key and value nodes of a mapping.
    pub fn pairs(&self) -> &[Entry] {
        if let Value::Map(entries, _) = &self.value { entries } else { &[] }
    }

    /// The value of a key.
    pub fn get(&self, key: &str) -> Option<&Arc<Node>> {
        self.pairs().iter().find(|(name, _)| name.text() == Some(key)).map(|(_, value)| value)
    }

    /// The value at the end of a path of keys.
    pub fn at(&self, path: &[&str]) -> Option<&Arc<Node>> {
        let (first, rest) = path.split_first()?;
        let value = self.get(first)?;
        if rest.is_empty() { Some(value) } else { value.at(rest) }
    }

    /// The elements of a list.
    pub fn elements(&self) -> &[Arc<Node>] {
        if let Value::List(list) = &self.value { list } else { &[] }
    }

    /// The elements of the list at a path.
    pub fn list(&self, path: &[&str]) -> &[Arc<Node>] {
        self.at(path).map_or(&[], |node| node.elements())
    }

    /// The text of a scalar.
    pub fn text(&self) -> Option<&str> {
        if let Value::Scalar(text, _) = &self.value { Some(text) } else { None }
    }

    /// For kubectl, a quoted `"<<"` is an ordinary key.
    fn is_merge_key(&self) -> bool {
        matches!(&self.value, Value::Scalar(text, true) if text == "<<")
    }

    /// The text at a path.
    pub fn text_at(&self, path: &[&str]) -> Option<&str> {
        self.at(path).and_then(|node| node.text())
    }

    /// The integer at a path.
    pub fn int_at(&self, path: &[&str]) -> Option<i64> {
        self.text_at(path)?.parse().ok()
    }

    /// Whether the node is null.
    pub fn is_null(&self) -> bool {
        matches!(
            &self.value,
            Value::Scalar(text, true) if matches!(&**text, "" | "~" | "null" | "Null" | "NULL")
        )
    }

    /// Whether the node is a flow-style mapping.
    pub fn in_braces(&self) -> bool {
        matches!(self.value, Value::Map(_, true))
    }
}

/// The maximum number of objects per file. Kubernetes supports 150,000 pods per cluster.
pub const MOST_DOCUMENTS: usize = 250_000;

/// Parses a file, stopping at the first error or after the first document over the limit.
pub fn parse(file: FileId, text: &str) -> (Vec<Arc<Node>>, Option<Fault>) {
    Tree::new(file, keep_all).parse(text, 0)
}

/// Like [`parse`], but drops `status` and `managedFields`, which are most of a `kubectl get` dump.
pub(crate) fn parse_without_status(file: FileId, text: &str) -> (Vec<Arc<Node>>, Option<Fault>) {
    Tree::new(file, drop_status).parse(text, 0)
}

/// Like [`parse`], for a part of the file.
pub(crate) fn parse_range(
    file: FileId,
    text: &str,
    range: std::ops::Range<usize>,
    prune: Prune,
) -> (Vec<Arc<Node>>, Option<Fault>) {
    Tree::new(file, prune).parse(&text[..range.end], range.start)
}

/// The start offsets of concatenated JSON values, as `jq` prints them. YAML has one part.
pub(crate) fn json_starts(text: &str) -> Vec<usize> {
    let mut starts = vec![0];
    if text.trim_start().starts_with('{') {
        let mut values =
            serde_json::Deserializer::from_str(text).into_iter::<serde::de::IgnoredAny>();
        while let Some(Ok(_)) = values.next() {
            let end = values.byte_offset();
            starts.extend(text[end..].trim_start().starts_with('{').then_some(end));
        }
    }
    starts
}

/// Kubernetes reads `*name:` as an alias that is a key, but YAML 1.2 needs a space before the
/// colon. Returns the text with these spaces, and their offsets in it. Source: go-yaml,
/// `yaml_parser_scan_anchor`.
fn space_alias_keys(text: &str) -> (Cow<'_, str>, Vec<usize>) {
    static KEY: LazyLock<Regex> = LazyLock::new(|| regex(r"(?m-u)^[ -]*\*([\w-]+):(\s|$)"));
    static ANCHOR: LazyLock<Regex> = LazyLock::new(|| regex(r"(?-u)&([\w-]+)\s"));
    if !text.contains('*') || !text.contains('&') || !KEY.is_match(text) {
        return (text.into(), Vec::new());
    }
    let names = |pattern: &'static Regex| pattern.captures_iter(text).filter_map(|all| all.get(1));
    let anchors = FxHashSet::from_iter(names(&ANCHOR).map(|name| name.as_str()));
    let (mut out, mut spaces, mut copied) = (String::new(), Vec::new(), 0);
    for name in names(&KEY).filter(|name| anchors.contains(name.as_str())) {
        out += &text[std::mem::replace(&mut copied, name.end())..name.end()];
        spaces.push(out.len());
        out.push(' ');
    }
    ((out + &text[copied..]).into(), spaces)
}

/// A key and its value.
type Entry = (Arc<Node>, Arc<Node>);

/// A collection that is still being parsed.
enum Open {
    List(Span, usize, Vec<Arc<Node>>),
    Map(Span, usize, bool, Keys, Option<Arc<Node>>),
}

/// Mappings with up to this many keys use a linear search.
const LINEAR_SCAN_KEYS: usize = 16;

/// The key limit. The largest allowed object cannot contain this many keys.
const MAX_KEYS: usize = 250_000;

/// The entries of a mapping, plus a hash set of the keys after the first `LINEAR_SCAN_KEYS`.
#[derive(Default)]
struct Keys {
    entries: Vec<Entry>,
    known: FxHashSet<String>,
}

impl Keys {
    /// Adds an entry and returns whether its key is new. Non-scalar keys always count as new.
    fn insert(&mut self, entry: Entry) -> bool {
        let new = !self.has(&entry.0);
        if self.entries.len() >= LINEAR_SCAN_KEYS {
            self.known.extend(entry.0.text().map(str::to_owned));
        }
        self.entries.push(entry);
        new
    }

    fn has(&self, key: &Node) -> bool {
        let mut first = self.entries.iter().take(LINEAR_SCAN_KEYS);
        key.text().is_some_and(|text| {
            first.any(|(existing, _)| existing.text() == Some(text)) || self.known.contains(text)
        })
    }

    /// Returns the entries, followed by those from `<<` merges. Merged mappings were flattened when
    /// they closed, so no entry is visited twice.
    fn merged(mut self) -> Vec<Entry> {
        let merges = |(key, value): &mut Entry| key.is_merge_key() && value.text().is_none();
        for (_, merged) in self.entries.extract_if(.., merges).collect::<Vec<_>>() {
            match &merged.value {
                Value::List(sources) => sources.iter().for_each(|source| self.merge(source)),
                _ => self.merge(&merged),
            }
        }
        self.entries
    }

    /// Copies the entries of `source` whose keys are not present yet.
    fn merge(&mut self, source: &Node) {
        let new: Vec<Entry> =
            source.pairs().iter().filter(|(key, _)| !self.has(key)).cloned().collect();
        for entry in new {
            self.insert(entry);
        }
    }
}

/// Removes entries from a mapping at the given depth, as soon as it is parsed.
pub(crate) type Prune = fn(&mut Vec<Entry>, usize);

pub(crate) fn keep_all(_: &mut Vec<Entry>, _: usize) {}

/// Removes what says nothing about the health of a Node.
pub(crate) fn keep_health(entries: &mut Vec<Entry>, _: usize) {
    let unused = ["labels", "annotations", "managedFields", "images", "nodeInfo", "message"];
    let is_error = entries.iter().any(|(key, _)| key.text() == Some("kind"));
    entries.retain(|(key, _)| is_error || !unused.contains(&key.as_str()));
}

/// Removes the fields that the API server maintains. Objects are at depth 0, or at depth 2 in a
/// list.
fn drop_status(entries: &mut Vec<Entry>, depth: usize) {
    let has = |name: &str| entries.iter().any(|(key, _)| key.text() == Some(name));
    let dropped = match depth {
        0 | 2 if has("metadata") => "status",
        1 | 3 if has("uid") => "managedFields",
        _ => return,
    };
    entries.retain(|(key, _)| key.text() != Some(dropped));
}

struct Tree {
    file: FileId,
    open: Vec<Open>,
    anchors: FxHashMap<usize, Arc<Node>>,
    documents: Vec<Arc<Node>>,
    error: Option<Fault>,
    prune: Prune,
}

impl Tree {
    fn new(file: FileId, prune: Prune) -> Self {
        Self {
            file,
            prune,
            open: Vec::new(),
            anchors: FxHashMap::default(),
            documents: Vec::new(),
            error: None,
        }
    }

    fn parse(mut self, text: &str, from: usize) -> (Vec<Arc<Node>>, Option<Fault>) {
        let starts = Vec::from_iter(json_starts(&text[from..]).iter().map(|start| from + start));
        for (index, start) in starts.iter().enumerate() {
            let end = starts.get(index + 1).copied().unwrap_or(text.len());
            self.parse_part(&text[..end], *start);
        }
        (self.documents, self.error)
    }

    fn parse_part(&mut self, text: &str, offset: usize) {
        let options = granit_parser::options! { emit_comments: false };
        let (part, spaces) = space_alias_keys(&text[offset..]);
        let position = |mark: &Marker| {
            let at = mark.byte_offset().unwrap_or(0);
            offset + at - spaces.partition_point(|space| *space < at)
        };
        for event in Parser::new_from_str_with_options(&part, options) {
            match event {
                Ok(_) if self.documents.len() > MOST_DOCUMENTS => break,
                Ok(_) if self.exceeds_key_limit() => break,
                Ok((event, span)) => {
                    let [start, end] = [span.start, span.end].map(|mark| position(&mark) as u32);
                    self.handle_event(event, Span { file: self.file, start, end: end.max(start) });
                }
                Err(error) => {
                    self.report_scan_error(text, position(error.marker()).min(text.len()), &error);
                    break;
                }
            }
        }
    }

    fn handle_event(&mut self, event: Event, span: Span) {
        match event {
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                let value = match tag {
                    Some(tag) => self.tagged(value.into_owned(), &tag, span),
                    None => Value::Scalar(value.into(), matches!(style, ScalarStyle::Plain { .. })),
                };
                self.add(Node { span, value }, anchor_id);
            }
            Event::SequenceStart { anchor_id, .. } => {
                self.open.push(Open::List(span, anchor_id, Vec::new()))
            }
            Event::MappingStart { style, anchor_id, .. } => {
                let braces = style == StructureStyle::Flow;
                self.open.push(Open::Map(span, anchor_id, braces, Keys::default(), None));
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => self.close(),
            Event::Alias { anchor_id, .. } => self.resolve_alias(anchor_id, span),
            Event::DocumentStart { .. } => self.anchors.clear(),
            _ => {}
        }
    }

    /// The tag decides the type, with or without quotes. Source: go-yaml, `decoder.scalar`.
    fn tagged(&mut self, text: String, tag: &Tag, span: Span) -> Value {
        match tag.suffix_in_namespace("tag:yaml.org,2002:").as_deref() {
            Some("int" | "float" | "bool" | "null" | "merge") => Value::Scalar(text, true),
            Some("binary") => {
                let bytes = BASE64_STANDARD.decode(text.replace(['\r', '\n'], ""));
                if bytes.is_err() {
                    self.error.get_or_insert((span, "this `!!binary` value is not base64".into()));
                }
                Value::Scalar(String::from_utf8_lossy(&bytes.unwrap_or_default()).into(), false)
            }
            _ => Value::Scalar(text, false),
        }
    }

    /// Closes the innermost collection.
    fn close(&mut self) {
        match self.open.pop() {
            Some(Open::List(span, anchor, list)) => {
                self.add(Node { span, value: Value::List(list) }, anchor)
            }
            Some(Open::Map(start, anchor, braces, keys, _)) => {
                let mut entries = keys.merged();
                (self.prune)(&mut entries, self.open.len());
                entries.shrink_to_fit();
                let span = entries.first().map_or(start, |(key, _)| key.span);
                self.add(Node { span, value: Value::Map(entries, braces) }, anchor);
            }
            None => {}
        }
    }

    /// Records an error and returns true if the innermost mapping has too many keys.
    fn exceeds_key_limit(&mut self) -> bool {
        let Some(Open::Map(span, _, _, keys, _)) = self.open.last() else { return false };
        let exceeded = keys.entries.len() > MAX_KEYS;
        if exceeded {
            self.error.get_or_insert((*span, format!("a mapping has more than {MAX_KEYS} keys")));
        }
        exceeded
    }

    fn add(&mut self, node: Node, anchor: usize) {
        let node = Arc::new(node);
        if anchor > 0 {
            self.anchors.insert(anchor, node.clone());
        }
        self.put(node);
    }

    /// Inserts the node that an alias refers to.
    fn resolve_alias(&mut self, anchor: usize, span: Span) {
        // The parser rejects an undefined anchor, so a missing node is still open.
        let node = self.anchors.get(&anchor).cloned().unwrap_or_else(|| {
            self.error.get_or_insert((span, "this alias is inside its own anchor".into()));
            Arc::new(Node { span, value: Value::Scalar(String::new(), true) })
        });
        self.put(node);
    }

    fn put(&mut self, node: Arc<Node>) {
        match self.open.last_mut() {
            None => self.documents.push(node),
            Some(Open::List(_, _, list)) => list.push(node),
            Some(Open::Map(_, _, _, keys, key)) => match key.take() {
                Some(key) => {
                    if !keys.insert((key.clone(), node)) && !key.is_merge_key() {
                        self.report_duplicate_key(&key);
                    }
                }
                None => *key = Some(node),
            },
        }
    }

    /// Records a syntax error. Parsing cannot continue after it.
    fn report_scan_error(&mut self, text: &str, start: usize, error: &ScanError) {
        let (at, message) = mistyped::named(text, start).unwrap_or_else(|| (start, error.info()));
        let span = Span { file: self.file, start: at as u32, end: at as u32 };
        self.error.get_or_insert((span, message));
    }

    fn report_duplicate_key(&mut self, key: &Node) {
        let message = format!("duplicate key `{}`", key.text().unwrap_or(""));
        self.error.get_or_insert((Span { file: self.file, ..key.span }, message));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alias_can_be_a_key() {
        let text = "a: &x web\nb:\n  *x:\n    *x: 1\nc: end\n";
        let (documents, error) = parse(FileId(0), text);
        assert_eq!((documents[0].int_at(&["b", "web", "web"]), error), (Some(1), None));
        let span = documents[0].get("c").unwrap().span;
        assert_eq!(&text[span.start as usize..span.end as usize], "end");
    }

    #[test]
    fn an_anchor_cannot_contain_itself() {
        let (span, message) = parse(FileId(0), "a: &x {b: *x}").1.unwrap();
        assert_eq!((span.start, &*message), (10, "this alias is inside its own anchor"));
    }

    #[test]
    fn parses_spans_anchors_and_merge_keys() {
        let text = "a: &x {b: 1, c: \"2\"}\nd:\n  <<: *x\n  b: 3\n---\n- é\n- *y\n";
        let (documents, error) = parse(FileId(0), text);
        let d = documents[0].get("d").unwrap();
        assert_eq!((d.int_at(&["b"]), d.text_at(&["c"])), (Some(3), Some("2")));
        assert!(documents[0].get("a").unwrap().in_braces() && !d.in_braces());
        let span = d.get("b").unwrap().span;
        assert_eq!(&text[span.start as usize..span.end as usize], "3");
        assert!(error.is_some(), "an undefined anchor must be an error");
        assert_eq!(parse(FileId(0), "a: 1\nb: 2\na: 3\n").1.map(|(span, _)| span.start), Some(10));
    }
}
