//! Copies files of a bundle to numbered directories in `BUNDLE.backup`, before a build replaces
//! them. The copies are staged, so a backup is complete or absent.
#![allow(clippy::disallowed_methods, reason = "the backups are on disk")]

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::support::disk;
use crate::support::transaction::{Staged, Transaction, backup_workspace, backups};

/// An edited file can contain a secret.
const IGNORE: &str = ".gitignore";

pub(crate) struct Backups<'a> {
    bundle: &'a Path,
    /// It has the layout of `BUNDLE.backup`.
    workspace: Option<TempDir>,
    numbers: Vec<u32>,
}

impl<'a> Backups<'a> {
    pub(super) fn of(bundle: &'a Path) -> Self {
        Self { bundle, workspace: None, numbers: Vec::new() }
    }

    /// Stages a copy of these files, and returns the directory that will have it.
    pub(super) fn add(&mut self, paths: &[String]) -> io::Result<PathBuf> {
        let root = backups(self.bundle);
        let is_free = |it: &u32| !self.numbers.contains(it) && !root.join(it.to_string()).exists();
        let number = (1..u32::MAX).find(is_free).ok_or(io::ErrorKind::AlreadyExists)?;

        let workspace = self.workspace()?;
        let staged = workspace.join(number.to_string());
        let mut written = BTreeSet::new();
        for path in paths {
            let copy = staged.join(path);
            copy.parent().map_or(Ok(()), std::fs::create_dir_all)?;
            std::fs::copy(self.bundle.join(path), &copy)?;
            written.extend(
                copy.ancestors().take_while(|it| it.starts_with(&workspace)).map(Path::to_owned),
            );
        }

        // Once the original is replaced, this is the only copy of an edit.
        written.iter().try_for_each(|path| disk::sync(path))?;
        self.numbers.push(number);
        Ok(root.join(number.to_string()))
    }

    /// Stages a copy of the whole bundle. The result is relative if it is below this directory.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn add_bundle(&mut self, listed: &BTreeSet<String>) -> io::Result<PathBuf> {
        use super::{local::CHECKSUMS, state, write};

        let mut paths = Vec::from_iter(listed.iter().filter(|it| write::is_inside(it)).cloned());
        paths.extend([write::INDEX, state::FILE, CHECKSUMS].map(str::to_owned));
        paths.retain(|path| self.bundle.join(path).is_file());
        let copy = self.add(&paths)?;

        let here = std::fs::canonicalize(".")?;
        Ok(copy.strip_prefix(here).unwrap_or(&copy).to_owned())
    }

    fn workspace(&mut self) -> io::Result<PathBuf> {
        let path = backup_workspace(self.bundle);
        if self.workspace.is_none() {
            let (name, parent) = (path.file_name().unwrap_or_default(), path.with_file_name(""));
            self.workspace =
                Some(tempfile::Builder::new().prefix(name).rand_bytes(0).tempdir_in(parent)?);
            std::fs::write(path.join(IGNORE), "*\n")?;
        }
        Ok(path)
    }

    pub(super) fn add_to(self, transaction: &mut Transaction) {
        let Some(workspace) = self.workspace else { return };
        let root = backups(self.bundle);
        if !root.exists() {
            return transaction.back_up(root, Staged::Directory(workspace));
        }

        let ignore = (!root.join(IGNORE).exists()).then(|| IGNORE.to_owned());
        for name in self.numbers.iter().map(u32::to_string).chain(ignore) {
            transaction.back_up(root.join(&name), Staged::InWorkspace(workspace.path().join(name)));
        }
        transaction.add_workspace(workspace);
    }
}
