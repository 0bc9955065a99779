//! Edits a manifest's text, and checks that the result has the intended objects.
//!
//! An insertion keeps the user's comments and layout. Through an anchor, it can also reach other
//! fields, so each edit is made a second time on the parsed objects.

use serde_json::Value;

use super::insertions::{Insertion, default, merged, separators, with_insertions};
use crate::generate::lower::yaml::text as yaml_text;
use crate::k8s::manifests::yaml::{self, Node};
use crate::k8s::manifests::{Manifest, flatten_list};
use crate::support::base::FileId;

/// A mapping of the manifest.
pub(super) struct Mapping<'a> {
    /// The position of its object.
    pub object: usize,
    pub pointer: String,
    pub node: &'a Node,
}

/// A value, and the YAML that is inserted for it.
pub(super) struct Spelled {
    pub text: String,
    pub value: Value,
}

impl Spelled {
    pub fn plain(text: &str) -> Self {
        Self { text: text.into(), value: text.into() }
    }
}

pub(super) struct Editor<'a> {
    manifest: &'a Manifest,
    insertions: Vec<Insertion>,
    intended: Vec<Value>,
}

impl<'a> Editor<'a> {
    pub fn new(manifest: &'a Manifest) -> Self {
        let intended = manifest.objects.iter().map(|object| object.root.json()).collect();
        Self { manifest, insertions: separators(&manifest.text), intended }
    }

    /// Sets a key, unless it has a value other than null.
    pub fn default(&mut self, map: &Mapping, key: &str, new: Spelled) {
        self.insertions.extend(default(&self.manifest.text, map.node, key, &new.text));
        if let Some(old @ Value::Null) = self.field(map, key) {
            *old = new.value;
        }
    }

    /// Gives a key the entries or elements that it lacks.
    pub fn merge(&mut self, map: &Mapping, key: &str, new: Spelled) {
        self.insertions.extend(merged(&self.manifest.text, map.node, key, &new.text));

        match (self.field(map, key), new.value) {
            (Some(Value::Object(old)), Value::Object(entries)) => {
                for (key, value) in entries {
                    old.entry(key).or_insert(value);
                }
            }
            (Some(Value::Array(old)), Value::Array(mut elements)) => {
                elements.retain(|element| !old.contains(element));
                old.splice(..0, elements);
            }
            (Some(old), value) => *old = value,
            (None, _) => {}
        }
    }

    fn field(&mut self, map: &Mapping, key: &str) -> Option<&mut Value> {
        let entries = self.intended[map.object].pointer_mut(&map.pointer)?.as_object_mut()?;
        Some(entries.entry(key).or_insert(Value::Null))
    }

    /// The edited text, or else the intended objects without the user's comments.
    pub fn finish(self) -> String {
        let text = with_insertions(&self.manifest.text, self.insertions);
        if objects_of(&text).as_ref() == Some(&self.intended) {
            return text;
        }

        let documents = Vec::from_iter(self.intended.iter().map(yaml_text));
        format!(
            "# aic wrote these objects again, because its additions do not fit the layout of \
            the original.\n{}",
            documents.join("---\n")
        )
    }
}

fn objects_of(text: &str) -> Option<Vec<Value>> {
    let (documents, None) = yaml::parse(FileId(0), text) else { return None };
    let roots = documents.iter().flat_map(flatten_list);
    Some(roots.filter(|root| !root.pairs().is_empty()).map(|root| root.json()).collect())
}
