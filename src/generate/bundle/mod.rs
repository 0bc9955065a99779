//! Renders artifacts as YAML, records their provenance and writes the bundle in one transaction.

pub(crate) mod backup;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod claims;
mod conflicts;
pub(crate) mod local;
pub(crate) mod map;
mod part;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod saved;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod spool;
mod stage;
pub(crate) mod state;
pub(crate) mod write;

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::Arc;

use serde_json::Value;

use crate::generate::Compilation;
use crate::generate::lower::object::Document;
use crate::generate::lower::{Artifacts, Content, Stream, yaml};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::{IntoMap as _, Order as _};
use crate::support::base::parallel;

pub use part::Part;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use part::owner;
use write::INDEX;
pub use write::{Written, has_mode, write};

/// The contents of a bundle file.
pub enum File {
    /// Contents that are already in memory.
    Text(String),
    /// A function that generates the contents during writing.
    Stream(Stream),
}

impl File {
    fn write_to(&self, c: &Compilation, out: &mut dyn Write) -> io::Result<()> {
        match self {
            Self::Text(text) => out.write_all(text.as_bytes()),
            Self::Stream(stream) => stream(c, out),
        }
    }
}

/// The files of a bundle, by path.
pub type Files = BTreeMap<String, File>;

/// Renders the bundle's files, including the provenance map. Strings are moved without copying, and
/// large files are generated during writing.
pub fn render(artifacts: Artifacts, c: &Compilation) -> Files {
    render_and_keep(artifacts, c, |_| false).0
}

/// The documents of YAML files, by path.
pub(crate) type Values = BTreeMap<String, Vec<Arc<Value>>>;

/// Like [`render`], but also returns the documents of some files, so that no one has to parse them.
pub(crate) fn render_and_keep(
    artifacts: Artifacts,
    c: &Compilation,
    is_kept: fn(BundlePath) -> bool,
) -> (Files, Values) {
    let map = map::text(&artifacts, c);
    let rendered = parallel::consume(Vec::from_iter(artifacts.files), |(path, content)| {
        let (file, values) = file(content, is_kept(BundlePath(&path)));
        (path, file, values)
    });

    let (mut files, mut kept) = (vec![(local::MAP.to_owned(), File::Text(map))], Values::new());
    for (path, file, values) in rendered {
        if !values.is_empty() {
            kept.insert(path.clone(), values);
        }
        files.push((path, file));
    }
    (files.into_iter().into_map(), kept)
}

/// Orders files for parallel generation. Streams take longest, so they must not start last.
fn slowest_first(files: &Files) -> Vec<(&str, &File)> {
    let mut order: Vec<(&str, &File)> = files.iter().map(|(path, file)| (&**path, file)).collect();
    order.order_by_key(|(path, file)| {
        (matches!(file, File::Text(_)), BundlePath(path).is_switch_configuration())
    });
    order
}

fn file(content: Content, is_kept: bool) -> (File, Vec<Arc<Value>>) {
    match content {
        Content::Text(text) => (File::Text(text), Vec::new()),
        Content::Stream(stream) => (File::Stream(stream), Vec::new()),
        Content::Documents(documents) if is_kept => {
            let text = parallel::each(&documents, BATCH, yaml::document).join("---\n");
            (File::Text(text), documents.into_iter().map(|it| Arc::new(it.value)).collect())
        }
        Content::Documents(documents) => (File::Text(yaml_of(documents)), Vec::new()),
    }
}

/// The number of documents that one thread renders at a time.
const BATCH: usize = 250;

/// Renders a multi-document YAML file. Each document is freed while it is still in the CPU's cache.
fn yaml_of(documents: Vec<Document>) -> String {
    let count = documents.len().div_ceil(BATCH);
    let mut rest = documents.into_iter();
    let batches = Vec::from_iter((0..count).map(|_| Vec::from_iter(rest.by_ref().take(BATCH))));

    let render = |batch: Vec<Document>| {
        Vec::from_iter(batch.into_iter().map(|document| yaml::document(&document))).join("---\n")
    };
    parallel::consume(batches, render).join("---\n")
}

/// Renders all files to strings for comparison.
pub fn texts(files: Files, c: &Compilation) -> BTreeMap<String, String> {
    let texts = parallel::consume(Vec::from_iter(files), |(path, file)| (path, text(file, c)));
    texts.into_iter().into_map()
}

fn text(file: File, c: &Compilation) -> String {
    match file {
        File::Text(text) => text,
        File::Stream(stream) => {
            let mut out = Vec::new();
            // Writing to memory does not fail.
            let _ = stream(c, &mut out);
            String::from_utf8(out).unwrap_or_else(|e| String::from_utf8_lossy(e.as_bytes()).into())
        }
    }
}
