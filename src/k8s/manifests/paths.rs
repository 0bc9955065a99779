//! Looks up YAML values by path, such as `spec.rules.*.host`. `*` matches every list element or map
//! value, and a number selects one list element.

use std::sync::Arc;

use super::pods::quantity;
use super::yaml::{Node, Value};
use crate::support::base::Span;
use crate::support::base::text::split_at_byte;

impl Node {
    /// The value for a key or index. A null counts as missing.
    fn child(&self, step: &str) -> Option<&Arc<Node>> {
        let element = || self.elements().get(step.parse::<usize>().ok()?);
        self.get(step).or_else(element).filter(|child| !child.is_null())
    }

    /// The elements of a list, or the values of a mapping.
    pub fn children(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.elements().iter().chain(self.pairs().iter().map(|(_, value)| value))
    }

    /// The value at a path.
    pub fn get_path(&self, path: &str) -> Option<&Arc<Node>> {
        let mut steps = path.split('.');
        let first = self.child(steps.next()?)?;
        steps.try_fold(first, |node, step| node.child(step))
    }

    /// All values at a path.
    pub fn all<'a>(&'a self, path: &str) -> std::vec::IntoIter<&'a Arc<Node>> {
        let mut out = Vec::new();
        self.gather(path, &mut out);
        out.into_iter()
    }

    fn gather<'a>(&'a self, path: &str, out: &mut Vec<&'a Arc<Node>>) {
        let (step, rest) = split_at_byte(path, b'.').unwrap_or((path, ""));
        let take = |child: &'a Arc<Node>| {
            if rest.is_empty() { out.push(child) } else { child.gather(rest, out) }
        };
        match step {
            "*" => self.children().for_each(take),
            _ => self.child(step).into_iter().for_each(take),
        }
    }

    /// The values of a key at any depth.
    pub fn everywhere<'a>(&'a self, key: &str) -> Vec<&'a Arc<Node>> {
        let mut found = Vec::new();
        self.gather_everywhere(key, &mut found);
        found
    }

    fn gather_everywhere<'a>(&'a self, key: &str, found: &mut Vec<&'a Arc<Node>>) {
        found.extend(self.get(key));
        self.children().for_each(|child| child.gather_everywhere(key, found));
    }

    /// Whether a value exists at the path.
    pub fn has(&self, path: &str) -> bool {
        self.all(path).next().is_some()
    }

    /// The scalar's text, or an empty string for null and collections.
    pub fn as_str(&self) -> &str {
        if self.is_null() { "" } else { self.text().unwrap_or("") }
    }

    /// The string at a path, or an empty string if there is none.
    pub fn str(&self, path: &str) -> &str {
        self.get_path(path).map_or("", |node| node.as_str())
    }

    /// Whether any value at the path equals `text`.
    pub fn has_value(&self, path: &str, text: &str) -> bool {
        self.all(path).any(|node| node.as_str() == text)
    }

    /// Whether the value at a path is true.
    pub fn is_on(&self, path: &str) -> bool {
        super::json::parse_bool(self.str(path)) == Some(true)
    }

    /// The integer at a path, if it fits in a Kubernetes `int32`.
    pub fn int(&self, path: &str) -> Option<i64> {
        self.str(path).parse::<i32>().ok().map(i64::from)
    }

    /// The quantity at a path, in thousandths.
    pub fn amount(&self, path: &str) -> Option<i128> {
        quantity(self.str(path))
    }

    /// The element with the given `name` in the list at `path`.
    pub fn named(&self, path: &str, name: &str) -> Option<&Arc<Node>> {
        self.get_path(path)?.elements().iter().find(|element| element.str("name") == name)
    }

    /// Looks up a label of an object or template.
    pub fn label(&self, key: &str) -> Option<&Arc<Node>> {
        self.at(&["metadata", "labels", key])
    }

    /// Looks up an annotation of an object or template.
    pub fn annotation(&self, key: &str) -> Option<&Arc<Node>> {
        self.at(&["metadata", "annotations", key])
    }

    /// The span of the value at a path, or of its nearest existing ancestor.
    pub fn span_at(&self, path: &str) -> Span {
        self.spans_at(path.split('.').map(str::to_owned)).1
    }

    /// The key and value spans of the last existing step in a path. For a list or mapping, both are
    /// the key's span.
    pub fn spans_at(&self, steps: impl Iterator<Item = String>) -> (Span, Span) {
        let (mut node, mut key) = (self, self.span);
        for step in steps {
            let entry = node.pairs().iter().find(|(name, _)| name.text() == Some(&step));
            let entry = entry.map(|(name, value)| (name.span, value));
            match entry.or_else(|| node.child(&step).map(|element| (element.span, element))) {
                Some((name, value)) => (node, key) = (value, name),
                None => break,
            }
        }
        (key, if node.as_str().is_empty() { key } else { node.span })
    }

    /// Creates a string node with this node's span.
    pub(super) fn as_text(&self, text: impl Into<String>) -> Arc<Node> {
        Arc::new(Node { span: self.span, value: Value::Scalar(text.into(), false) })
    }

    /// Creates a list node with this node's span.
    pub(super) fn as_list(&self, elements: impl IntoIterator<Item = Arc<Node>>) -> Arc<Node> {
        Arc::new(Node { span: self.span, value: Value::List(elements.into_iter().collect()) })
    }

    /// Creates a mapping node with this node's span. If a key is repeated, the first entry wins.
    pub(super) fn as_map<'a>(
        &self,
        entries: impl IntoIterator<Item = (&'a str, Arc<Node>)>,
    ) -> Arc<Node> {
        let mut known = rustc_hash::FxHashSet::default();
        let entries = entries.into_iter().filter(|(key, _)| known.insert(*key));
        let entries = entries.map(|(key, value)| (value.as_text(key), value)).collect();
        Arc::new(Node { span: self.span, value: Value::Map(entries, false) })
    }

    /// The entries for a space-separated list of keys.
    pub(super) fn pick(
        &self,
        keys: &'static str,
    ) -> impl Iterator<Item = (&'static str, Arc<Node>)> {
        keys.split(' ').filter_map(|key| Some((key, self.child(key)?.clone())))
    }
}
