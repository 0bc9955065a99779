//! Matches the YAML documents of two bundles by kind and name, regardless of their files.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};
use serde_json::Value;

use super::blocks;
use super::subject::Subject;
use crate::compare::reading::host_of;
use crate::k8s::manifests::bundled::{self, Object};
use crate::k8s::manifests::identity::ObjectId;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::parallel;

/// Returns a name such as `Deployment chat/chat`. Returns `None` for YAML that is not a Kubernetes
/// object, such as Helm values.
pub fn name_of(value: &Value) -> Option<String> {
    let (kind, name) = (value["kind"].as_str()?, value["metadata"]["name"].as_str().unwrap_or(""));
    let name = value["metadata"]["namespace"]
        .as_str()
        .map_or_else(|| name.to_owned(), |namespace| format!("{namespace}/{name}"));
    Some(format!("{kind} {name}").trim().to_owned())
}

/// Parses the documents in `text` that have no identical copy in `other`. This avoids parsing
/// thousands of unchanged host documents.
pub fn read(file: &str, text: &str, other: &str) -> Result<Vec<Document>, String> {
    /// The minimum number of documents for parallel parsing.
    const PARALLEL_THRESHOLD: usize = 200;
    let [documents, others] = [text, other].map(bundled::generated_documents);
    let by_host = others.iter().filter_map(|document| Some((host_of(document)?, *document)));
    let file = File { name: file, by_host: by_host.collect(), documents, others };
    let parts = parallel::each(&file.changed(), PARALLEL_THRESHOLD, |(index, document)| {
        file.read(*index, document)
    });

    let mut documents = Vec::new();
    for part in parts {
        documents.extend(part?);
    }
    Ok(documents)
}

/// A file's documents on both sides of the comparison.
struct File<'a> {
    name: &'a str,
    documents: Vec<&'a str>,
    others: Vec<&'a str>,
    /// The other side's per-host documents, by host name.
    by_host: FxHashMap<&'a str, &'a str>,
}

impl<'a> File<'a> {
    /// Returns the new or changed documents with their indexes.
    fn changed(&self) -> Vec<(usize, &'a str)> {
        let known: FxHashSet<&str> = self.others.iter().copied().collect();
        let documents = self.documents.iter().copied().enumerate();
        documents
            .filter(|(index, text)| !text.trim().is_empty() && !self.is_known(*index, text, &known))
            .collect()
    }

    /// Returns whether the other side has an identical document. An unnamed document must match its
    /// counterpart.
    fn is_known(&self, index: usize, document: &str, known: &FxHashSet<&str>) -> bool {
        if is_named(document) {
            known.contains(document)
        } else {
            self.counterpart(index, document) == Some(document)
        }
    }

    /// Finds an unnamed document's counterpart on the other side, by host name or else by index.
    fn counterpart(&self, index: usize, document: &str) -> Option<&'a str> {
        match host_of(document) {
            Some(host) => self.by_host.get(host).copied(),
            None => self.others.get(index).copied(),
        }
    }

    fn read(&self, index: usize, document: &str) -> Result<Vec<Document>, String> {
        let objects = bundled::parse(self.name, &self.differing(index, document))?;
        let mut values = Vec::from_iter(objects.into_iter().map(|object| object.value));
        // The document exists even if only the other side has fields that differ.
        if values.is_empty() {
            values.push(Arc::default());
        }

        let read = |value| {
            let object = Object { file: self.name.into(), index, value, written_id: None };
            Document::new(object, self.location(index, document), host_of(document))
        };
        Ok(values.into_iter().map(read).collect())
    }

    /// Returns an identifier for an unnamed document.
    fn location(&self, index: usize, document: &str) -> String {
        if let Some(host) = host_of(document) {
            format!("{} of {host}", self.name)
        } else if self.documents.len() > 1 {
            format!("{} ({})", self.name, index + 1)
        } else {
            self.name.to_owned()
        }
    }

    /// Returns the part of a document that must be parsed. If both sides have a document that is
    /// not a Kubernetes object, only its changed fields are needed.
    fn differing<'d>(&self, index: usize, document: &'d str) -> Cow<'d, str> {
        let alike = (self.documents.len() > 1) == (self.others.len() > 1);
        match self.counterpart(index, document).filter(|other| alike && !other.trim().is_empty()) {
            Some(other) if !is_object(document) && !is_object(other) => {
                Cow::Owned(blocks::strip_common(document, other))
            }
            _ => Cow::Borrowed(document),
        }
    }
}

fn is_named(document: &str) -> bool {
    document.contains("\nmetadata:\n")
}

fn is_object(document: &str) -> bool {
    is_named(document) || document.lines().any(|line| line.starts_with("kind:"))
}

/// A parsed document that has not been assigned a unique name yet.
#[derive(Debug)]
pub struct Document {
    /// The file path, with the host or index if the file has several documents.
    location: String,
    pub(crate) object: Object,
    pub(crate) subject: Subject,
    /// The name in the file itself, if the kustomization changes it.
    pub(crate) written_name: Option<String>,
}

impl Document {
    fn new(mut object: Object, location: String, host: Option<&str>) -> Self {
        // A new mark is one change of the whole bundle.
        crate::generate::lower::artifacts::owner::unmark(Arc::make_mut(&mut object.value));

        let subject = match ObjectId::of(&object.value) {
            Some(id) if host.is_none() => Subject::Object(id),
            _ => Subject::Document {
                kind: kind_of(&object.value).into(),
                host: host.map(str::to_owned),
            },
        };
        Self { location, object, subject, written_name: None }
    }

    pub(crate) fn applied(object: Object) -> Self {
        let location = format!("{} ({})", object.file, object.index + 1);
        let written_name = object.written_id.as_ref().map(ObjectId::to_string);
        Self { written_name, ..Self::new(object, location, None) }
    }

    /// Returns the document's name. An unnamed object, such as a KubeletConfiguration, uses its
    /// kind and file.
    fn name(&self) -> String {
        let value = &self.object.value;
        if value["metadata"]["name"].is_string() {
            name_of(value).unwrap_or_else(|| self.location.clone())
        } else {
            format!("{} {}", kind_of(value), self.location).trim_start().to_owned()
        }
    }
}

/// Documents by name. Unnamed documents and duplicates are distinguished by their location.
#[derive(Debug, Default, PartialEq)]
pub struct Objects(pub BTreeMap<String, Value>);

/// Names the documents of both bundles. Two get the same name only if they are the same object.
pub(crate) fn by_name(sides: [Vec<Document>; 2]) -> [BTreeMap<String, Document>; 2] {
    let mut groups = FxHashMap::default();
    sides.map(|documents| {
        let mut named = BTreeMap::new();
        for document in documents {
            let mut name = document.name();
            if let Some(id) = document.subject.id()
                && *groups.entry(name.clone()).or_insert_with(|| id.group.clone()) != id.group
            {
                name = format!("{name} ({})", id.resource());
            }
            if named.contains_key(&name) {
                name = format!("{name} in {}", document.location);
            }
            named.insert(name, document);
        }
        named
    })
}

/// The documents that `others` lacks, and that can have another name there. A document of one
/// host cannot, because another host is another machine.
pub(crate) fn unmatched<'a>(
    documents: &'a BTreeMap<String, Document>,
    others: &BTreeMap<String, Document>,
) -> Vec<(&'a String, &'a Object)> {
    let only = documents.iter().filter(|(name, document)| {
        !others.contains_key(*name) && document.subject.host().is_none()
    });
    only.map(|(name, document)| (name, &document.object)).collect()
}

impl Extend<Document> for Objects {
    fn extend<I: IntoIterator<Item = Document>>(&mut self, documents: I) {
        for document in documents {
            let mut name = document.name();
            if self.0.contains_key(&name) {
                name = format!("{name} in {}", document.location);
            }
            self.0.insert(name, Arc::unwrap_or_clone(document.object.value));
        }
    }
}

/// Returns an object's kind, or an empty string for other YAML.
pub fn kind_of(value: &Value) -> &str {
    value["kind"].as_str().unwrap_or("")
}

/// The declaration that has generated an object, such as `volume.home`.
pub(crate) fn source_of(object: &Value) -> Option<&str> {
    let mut annotations = object["metadata"]["annotations"].as_object()?.iter();
    annotations.find(|(key, _)| key.ends_with("/source"))?.1.as_str()
}

/// Whether a document is from a manifest of the user. Each generated one names its workload.
pub(crate) fn is_copied(file: &str, document: &Value) -> bool {
    let is_generated = source_of(document).is_some_and(|source| source.starts_with("workload."));
    BundlePath(file).workload().is_some() && !is_generated
}

/// Maps the new name of each renamed object to its old name. An object is renamed if it is the only
/// one of its kind that its declaration generates, both in `old` and in `new`.
pub(crate) fn renames(
    old: &[(&String, &Object)],
    new: &[(&String, &Object)],
) -> BTreeMap<String, String> {
    let [old, new] = [old, new].map(|objects| {
        let mut names = BTreeMap::<_, Vec<&String>>::new();
        for (name, object) in objects {
            if let Some((id, source)) = ObjectId::of(&object.value).zip(source_of(&object.value)) {
                names.entry((id.group, id.kind, source)).or_default().push(name);
            }
        }
        names
    });

    let mut renamed = BTreeMap::new();
    for (identity, names) in &new {
        if let ([name], Some([former])) = (&names[..], old.get(identity).map(Vec::as_slice)) {
            renamed.insert((*name).clone(), (*former).clone());
        }
    }
    renamed
}
