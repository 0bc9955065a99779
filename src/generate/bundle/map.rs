//! Generates `aic.map.json`, which maps generated objects to source lines. Manifests contain only
//! declaration names, so moving a comment in the source does not change any manifest.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::generate::lower::object::Document;
use crate::generate::lower::{Artifacts, Content};
use crate::k8s::manifests::tree::{At as _, Tree as _};
use crate::support::base::compact::IntoMap as _;
use crate::support::base::{SourceMap, Span};

#[derive(Serialize)]
struct Entry {
    /// The kind and name, such as `Node train-0-h100-0`. For an array, the first and last name.
    object: String,
    /// The number of consecutive documents generated from the declaration.
    documents: usize,
    source: String,
    place: Option<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    fields: BTreeMap<String, String>,
    /// The declaration's head.
    #[serde(skip)]
    span: Span,
}

#[derive(Serialize)]
struct Map {
    format: u32,
    /// The version that wrote the bundle.
    aic: &'static str,
    /// The paths of hosts and switches whose names differ from their paths.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    renamed: BTreeMap<String, String>,
    /// The locations in `fields` that are a `patch` or the `values` of an add-on.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    overrides: BTreeMap<String, &'static str>,
    files: BTreeMap<String, Vec<Entry>>,
}

/// Renders the bundle's `aic.map.json`.
pub fn text(artifacts: &Artifacts, c: &crate::generate::Compilation) -> String {
    let mut files = BTreeMap::new();
    for (path, content) in &artifacts.files {
        if let Content::Documents(documents) = content {
            files.insert(path.clone(), entries(documents, &c.sources));
        }
    }

    let renamed = crate::plan::lock::renamed_things(&c.design, &c.topology);
    let patches = c.design.patches.iter().flat_map(|patch| {
        ["merge", "json", "file"]
            .into_iter()
            .filter_map(|field| Some((patch.at.set(field)?, "patch")))
    });

    let is_pool =
        |span: Span| c.design.addons.iter().any(|addon| addon.at.set("pool") == Some(span));
    let values = c.addons.releases.iter().flat_map(|release| &release.fields);
    let values = values.filter(|(_, span)| !is_pool(*span)).map(|(_, span)| (*span, "values"));
    let overrides = values.chain(patches).map(|(span, kind)| (c.sources.location(span), kind));

    let map = Map {
        format: 1,
        renamed,
        overrides: overrides.into_map(),
        aic: env!("CARGO_PKG_VERSION"),
        files,
    };
    serde_json::to_string_pretty(&map).unwrap_or_default() + "\n"
}

/// Returns the entries for one file. Elements of the same array are merged into a range.
fn entries(documents: &[Document], sources: &SourceMap) -> Vec<Entry> {
    let mut entries: Vec<Entry> = Vec::new();
    for document in documents {
        let object = name_of(document);
        match entries.last_mut().filter(|last| last.is_same_array(&object, document)) {
            Some(last) => last.extend(&object),
            None => entries.push(Entry::new(object, document, sources)),
        }
    }
    entries
}

/// Returns the kind and name, such as `Node train-0-h100-0`.
fn name_of(Document { value, kind, .. }: &Document) -> String {
    let name = value.at("metadata").string_of("name");
    format!("{kind} {name}").trim().to_owned()
}

impl Entry {
    fn new(object: String, document: &Document, sources: &SourceMap) -> Self {
        let Document { source, span, fields, .. } = document;
        let locate = |(pointer, span): &(String, Span)| (pointer.clone(), sources.location(*span));
        Self {
            object,
            documents: 1,
            source: source.clone(),
            place: (*span != Span::default()).then(|| sources.location(*span)),
            fields: fields.iter().map(locate).into_map(),
            span: *span,
        }
    }

    /// Whether a document is the next element of the same array.
    fn is_same_array(&self, object: &str, document: &Document) -> bool {
        self.span == document.span
            && document.fields.is_empty()
            && self.fields.is_empty()
            && self.object.split(' ').next() == object.split(' ').next()
    }

    /// Extends the range to end at `object`.
    fn extend(&mut self, object: &str) {
        self.documents += 1;
        let first = self.object.split(" … ").next().unwrap_or("");
        self.object = format!("{first} … {}", object.split(' ').nth(1).unwrap_or(""));
    }
}
