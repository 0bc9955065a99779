//! The files of a bundle before they are written, and what every stage knows about them.

#[cfg(not(target_arch = "wasm32"))]
mod dependencies;
pub(crate) mod operations;
pub(crate) mod owner;
pub(crate) mod patch;
pub(crate) mod protect;
pub(crate) mod references;
pub(crate) mod waits;

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::Serialize;

use crate::generate::Compilation;
use crate::k8s::manifests::kinds::group_of;
use crate::language::design::effects::{Effect, Risk, Subject};
use crate::language::design::{Controller, Pool};
use crate::plan::objects::kinds;
use crate::plan::objects::object::Document;

/// Generates text directly into a writer, so that large files are never buffered in memory.
pub type Stream = Box<dyn Fn(&Compilation, &mut dyn Write) -> io::Result<()> + Send + Sync>;

/// The content of a bundle file.
pub enum Content {
    /// YAML documents.
    Documents(Vec<Document>),
    /// Text that is written unchanged.
    Text(String),
    /// Text that is generated when the file is written.
    Stream(Stream),
}

/// All files of a bundle, by path.
#[derive(Default)]
pub struct Artifacts {
    /// The content of each file, keyed by path.
    pub files: BTreeMap<String, Content>,
    /// Additional kustomization settings, keyed by directory.
    pub folders: BTreeMap<String, FolderSettings>,
    /// What the host files and steps change, by the name of the pool.
    pub(crate) effects: BTreeMap<String, Vec<&'static Effect>>,
    pub(crate) waits: waits::Waits,
}

/// The settings for a directory's `kustomization.yaml`.
#[derive(Default)]
pub struct FolderSettings {
    /// The namespace for objects that do not set one.
    pub namespace: Option<String>,
    /// The patch files and their targets.
    pub patches: Vec<kinds::KustomizePatch>,
}

impl Artifacts {
    /// The total number of YAML documents.
    pub fn documents(&self) -> usize {
        self.files
            .values()
            .map(
                |content| {
                    if let Content::Documents(documents) = content { documents.len() } else { 0 }
                },
            )
            .sum()
    }

    /// Records what the bundle changes on the hosts of a pool.
    pub(crate) fn declare(&mut self, pool: &Pool, effects: &[&'static Effect]) {
        self.effects.entry(pool.name.clone()).or_default().extend(effects);
    }

    /// Whether the path of any file starts with `prefix`.
    pub(crate) fn has_path(&self, prefix: &str) -> bool {
        let first = self.files.range(prefix.to_owned()..).next();
        first.is_some_and(|(path, _)| path.starts_with(prefix))
    }

    /// Adds a text file.
    pub fn text(&mut self, path: impl Into<String>, text: impl Into<String>) {
        self.files.insert(path.into(), Content::Text(text.into()));
    }

    /// Adds a file whose content is generated when the file is written.
    pub fn stream(
        &mut self,
        path: impl Into<String>,
        make: impl Fn(&Compilation, &mut dyn Write) -> io::Result<()> + Send + Sync + 'static,
    ) {
        self.files.insert(path.into(), Content::Stream(Box::new(make)));
    }

    /// Adds a YAML file, unless `documents` is empty.
    pub fn objects(&mut self, path: impl Into<String>, documents: Vec<Document>) {
        if !documents.is_empty() {
            self.files.insert(path.into(), Content::Documents(documents));
        }
    }
}

/// An effect, with the pools in which the same field has asked for it.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct HostEffect {
    #[serde(rename = "name")]
    pub effect: &'static Effect,
    pub changes: &'static [Subject],
    pub text: &'static str,
    pub risk: Option<Risk>,
    pub asked_by: Option<&'static str>,
    pub only_if: Option<&'static str>,
    /// Whether an operator causes it, and not a step or a file.
    pub by_operator: bool,
    pub pools: Vec<String>,
}

/// Whether the objects of a kind run once. The name alone does not tell: a ScaledJob or a
/// RecurringJob starts other jobs, and must receive later edits.
pub(crate) fn is_job(api_version: &str, kind: &str) -> bool {
    let controller = Controller::named(group_of(api_version), kind);
    controller.is_some_and(|controller| controller.job_kind().runs_once)
}
