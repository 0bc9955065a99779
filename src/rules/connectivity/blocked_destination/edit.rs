//! The entries to add to a workload's `reaches` block.

use std::collections::{BTreeMap, BTreeSet};

use crate::language::design::Origin;
use crate::support::base::Span;

/// A list of the `reaches` block.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum List {
    Addons,
    Names,
    Networks,
    Workloads,
}

impl List {
    fn field(self) -> &'static str {
        match self {
            Self::Addons => "addons",
            Self::Names => "names",
            Self::Networks => "networks",
            Self::Workloads => "workloads",
        }
    }

    /// Whether the declaration sets this list.
    fn is_written(self, at: &Origin) -> bool {
        self.value(at).is_some()
    }

    fn value(self, at: &Origin) -> Option<Span> {
        at.set(&format!("reaches.{}=", self.field()))
    }

    /// The position before the first item. A computed list has none: its items have its own span.
    fn start(self, at: &Origin) -> Option<Span> {
        let first = at.set(&format!("reaches.{}=[0]", self.field()))?;
        (Some(first) != self.value(at)).then_some(Span { end: first.start, ..first })
    }
}

/// New source text, and where it goes.
pub(super) struct Insertion {
    pub at: Span,
    pub text: String,
}

/// The source text of the new entries of each list.
#[derive(Default)]
pub(super) struct ReachesEdit(BTreeMap<List, BTreeSet<String>>);

impl ReachesEdit {
    pub fn add(&mut self, list: List, entry: String) {
        self.0.entry(list).or_default().insert(entry);
    }

    /// A block with only the new entries, or `None` if there are none.
    pub fn block(&self) -> Option<String> {
        let fields = Vec::from_iter(self.0.keys().map(|list| self.assignment(*list)));
        (!fields.is_empty()).then(|| format!("reaches {{ {} }}", fields.join(", ")))
    }

    fn entries(&self, list: List) -> String {
        Vec::from_iter(self.0[&list].iter().map(String::as_str)).join(", ")
    }

    fn assignment(&self, list: List) -> String {
        format!("{} = [{}]", list.field(), self.entries(list))
    }

    /// The insertions into the declaration. `None` if one of them has no place in the source.
    pub fn insertions(&self, at: &Origin) -> Option<Vec<Insertion>> {
        if at.set("reaches").is_none() {
            let text = format!("\n  {}", self.block().unwrap_or_default());
            return Some(vec![Insertion { at: after_last_field(at, "")?, text }]);
        }

        let mut insertions = Vec::new();
        let mut new_fields = String::new();
        for list in self.0.keys().copied() {
            if list.is_written(at) {
                let text = format!("{}, ", self.entries(list));
                insertions.push(Insertion { at: list.start(at)?, text });
            } else {
                new_fields += &format!(", {}", self.assignment(list));
            }
        }

        // All new lists go to one position, so they must be one insertion.
        if !new_fields.is_empty() {
            insertions.push(Insertion { at: after_last_field(at, "reaches.")?, text: new_fields });
        }
        Some(insertions)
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
