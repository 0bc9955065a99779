//! The entries to add to a workload's `reaches` block.

use std::collections::{BTreeMap, BTreeSet};

use crate::language::design::Origin;
use crate::support::base::Span;

/// The source text of new list entries, by field.
#[derive(Default)]
pub(super) struct ReachesEdit(BTreeMap<&'static str, BTreeSet<String>>);

impl ReachesEdit {
    pub fn add(&mut self, field: &'static str, entry: String) {
        self.0.entry(field).or_default().insert(entry);
    }

    /// A block with only the new entries, or `None` if there are none.
    pub fn block(&self) -> Option<String> {
        let fields = Vec::from_iter(self.0.keys().map(|field| self.assignment(field)));
        (!fields.is_empty()).then(|| format!("reaches {{ {} }}", fields.join(", ")))
    }

    fn entries(&self, field: &str) -> String {
        Vec::from_iter(self.0[field].iter().map(String::as_str)).join(", ")
    }

    fn assignment(&self, field: &str) -> String {
        format!("{field} = [{}]", self.entries(field))
    }

    /// The insertions into the declaration. A span is `None` if the source has no suitable place,
    /// as for a list that is computed.
    pub fn insertions(&self, at: &Origin) -> Vec<(Option<Span>, String)> {
        if at.set("reaches").is_none() {
            let block = self.block().unwrap_or_default();
            return vec![(after_last_field(at, ""), format!("\n  {block}"))];
        }

        let mut insertions = Vec::new();
        let mut new_fields = String::new();
        for field in self.0.keys() {
            let Some(value) = at.set(&format!("reaches.{field}=")) else {
                new_fields += &format!(", {}", self.assignment(field));
                continue;
            };
            let first = at.set(&format!("reaches.{field}=[0]")).filter(|first| *first != value);
            let start = first.map(|first| Span { end: first.start, ..first });
            insertions.push((start, format!("{}, ", self.entries(field))));
        }

        if !new_fields.is_empty() {
            insertions.push((after_last_field(at, "reaches."), new_fields));
        }
        insertions
    }
}

/// The position after the last field that is directly in the block with the given path prefix.
fn after_last_field(at: &Origin, prefix: &str) -> Option<Span> {
    let mut end = None;
    for (path, value) in at.fields.iter() {
        let Some(name) = path.strip_prefix(prefix) else { continue };
        if name.ends_with('=') && !name.contains('.') && at.whole.touches(value.file, value.end) {
            end = end.max(Some(value.end));
        }
    }
    end.map(|end| Span { start: end, end, ..at.whole })
}
