//! Checks the manifests that belong to no design, as `aic check` does.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::programs::name_in;
use super::{Program, Server};
use crate::app::inputs;
use crate::generate::check::check_for;
use crate::generate::check::files::{DEFAULT_KUBERNETES, WithFiles};
use crate::generate::project;
use crate::k8s::manifests::files::Skipped;
use crate::observe::pending;
use crate::support::base::Sources;
use crate::support::base::compact::{IntoMap as _, map_of};
use crate::support::base::source::{CheckedFile, CheckedFiles, Selected};

impl Server {
    /// Checks each open folder that has no design, and the other open manifests.
    pub(super) fn check_manifests(&mut self) {
        let is_plain = |folder: &&PathBuf| self.entries(&folder.join("aic.toml")).1.is_empty();
        let plain = Vec::from_iter(self.folders.iter().filter(is_plain));

        let mut files: BTreeMap<PathBuf, BTreeSet<PathBuf>> =
            plain.iter().map(|folder| ((*folder).clone(), BTreeSet::new())).into_map();
        for file in self.open.keys().filter(|file| inputs::is_manifest(file)) {
            let folder = plain.iter().find(|folder| file.starts_with(folder));
            let root = folder.map_or_else(|| self.entries(file).0, |folder| (*folder).clone());
            files.entry(root).or_default().insert(file.clone());
        }

        files
            .retain(|root, _| !self.programs.iter().any(|p| p.root == *root && p.entry.is_empty()));

        let mut checked = Vec::new();
        for (root, mut files) in files {
            if plain.contains(&&root) {
                let all = inputs::walk(&root, inputs::Purpose::Manifests).unwrap_or_default();
                files.extend(all.files);
            }
            files.retain(|file| !self.has_owner(file));
            if !files.is_empty() {
                checked.push(self.check_files(&root, &files));
            }
        }
        self.programs.extend(checked);
    }

    /// Whether a design reads the file, or has generated it.
    fn has_owner(&self, file: &Path) -> bool {
        self.programs
            .iter()
            .any(|program| !program.entry.is_empty() && program.file(file).is_some())
            || self.open.contains_key(file)
                && file.ancestors().any(|dir| dir.join(".aic-files").is_file())
    }

    fn check_files(&self, root: &Path, paths: &BTreeSet<PathBuf>) -> Program {
        let project = self.overlay(root);
        let read = |path: &PathBuf| {
            for directory in path.ancestors().skip(1).take_while(|dir| dir.starts_with(root)) {
                project.watch(directory);
            }
            let text = project.read(&name_in(root, path)).unwrap_or_default().into();
            CheckedFile {
                name: path.to_string_lossy().into(),
                text,
                selected: Selected::InDirectory,
            }
        };
        let mut files = Vec::from_iter(paths.iter().map(read));
        let _ = inputs::add_kustomizations(&mut files);

        // With several sites, it is not known which cluster gets a manifest.
        let sites = self.entries(&root.join("aic.toml")).1;
        let entry = if let [only] = &sites[..] { only } else { "cluster.aic" };
        let target = project::target_in(root, &project, entry);
        let empty = map_of([(entry.to_owned(), String::new())]);
        let (design, version): (&dyn Sources, _) = match sites.len() {
            1 => (&project, None),
            _ => (&empty, Some(DEFAULT_KUBERNETES)),
        };

        let sources =
            WithFiles { design, files: CheckedFiles { files, has_design: version.is_none() } };
        let options = self.options(design, &target);
        let mut c = check_for(version, &sources, entry, options, &target.levels, pending::explain)
            .compilation;

        let survey =
            c.manifests.iter().find_map(|manifest| manifest.survey.clone()).unwrap_or_default();
        c.diagnostics.retain(|d| {
            let file = d.span().and_then(|span| survey.files.get(&span.file));
            file.is_some_and(|file| file.skipped != Some(Skipped::Unrelated))
        });

        Program::of_manifests(target, c, project.inputs.take())
    }
}
