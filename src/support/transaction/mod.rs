//! Changes several files, or none.
//!
//! A command stages each new file under a temporary name. It then records the pending renames and
//! removals in one file, and performs them. A failure before that record changes nothing, and the
//! next writing command completes a record that it finds. A target that was saved after the command
//! had read it is never replaced.
#![allow(clippy::disallowed_methods, reason = "this module implements I/O for user files")]

mod locks;
mod record;

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use tempfile::{TempDir, TempPath};

use super::base::limits::Kind;
use super::disk::{self, is_temporary, path_error};
use locks::Locks;
use record::{Record, Step, fingerprint};

/// The pending changes of one command. Dropping it deletes whatever is only staged.
#[derive(Default)]
pub struct Transaction {
    /// By target.
    renames: BTreeMap<PathBuf, Staged>,
    removals: Vec<PathBuf>,
    /// The targets that are renamed before anything else changes.
    backups: Vec<PathBuf>,
    /// The symlink through which a target was reached, by that target.
    links: BTreeMap<PathBuf, PathBuf>,
    /// Directories that contain staged files or directories.
    workspaces: Vec<TempDir>,
    /// Directories that exist only for the staged files.
    created: Vec<PathBuf>,
    /// What the user learns if the changes are made.
    notes: Vec<String>,
    /// What the user learns about the interrupted commands that it has completed.
    completion_notes: Vec<String>,
    locks: Locks,
}

/// The new content of a target.
pub(crate) enum Staged {
    /// `checksum` is known if the file can equal its target, apart from its mode.
    File {
        path: TempPath,
        checksum: Option<u64>,
    },
    Directory(TempDir),
    /// A file or directory in one of the workspaces.
    InWorkspace(PathBuf),
}

impl Staged {
    fn path(&self) -> &Path {
        match self {
            Self::File { path, .. } => path,
            Self::Directory(directory) => directory.path(),
            Self::InWorkspace(path) => path,
        }
    }

    /// After the record exists, the next command needs the staged files.
    fn keep(&mut self) {
        match self {
            Self::File { path, .. } => path.disable_cleanup(true),
            Self::Directory(directory) => directory.disable_cleanup(true),
            Self::InWorkspace(_) => {}
        }
    }
}

impl Transaction {
    /// Waits until no other command writes to the project or its outputs, and completes what an
    /// interrupted one has recorded there. Must precede the reading of any file that will change.
    ///
    /// # Errors
    /// Fails if the wait times out, or if a record cannot be completed.
    pub fn begin(project: &Path, outputs: &[&Path]) -> Result<Self, String> {
        let mut transaction = Self::default();
        let places = Vec::from_iter([project].into_iter().chain(outputs.iter().copied()));
        for place in places.iter().filter(|place| place.is_dir()) {
            transaction.locks.acquire(place)?;
        }

        let mut allowed = vec![project.to_owned()];
        for output in outputs {
            allowed.extend([output.to_path_buf(), backups(output), backup_workspace(output)]);
        }
        for place in &places {
            if let Some(record) = Record::read(place)? {
                let notes = record.complete(&allowed)?;
                let done =
                    format!("note: completed the changes in {}", record::path(place).display());
                transaction.completion_notes.extend([done].into_iter().chain(notes));
            }
        }

        places.iter().for_each(|place| remove_temporaries(place));
        for output in outputs {
            let _ = std::fs::remove_dir_all(backup_workspace(output));
        }
        disk::remember_reads();
        Ok(transaction)
    }

    /// Creates an output directory if necessary, and locks it.
    pub(crate) fn open_directory(&mut self, directory: &Path) -> Result<(), String> {
        self.create_directory(directory)?;
        self.locks.acquire(directory)
    }

    fn create_directory(&mut self, directory: &Path) -> Result<(), String> {
        let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.exists();
        self.created.extend(directory.ancestors().take_while(is_missing).map(Path::to_owned));
        std::fs::create_dir_all(directory).map_err(|error| path_error(directory, &error))
    }

    /// Stages a user's file. It keeps its mode and line endings, and a symlink stays one.
    pub(crate) fn replace(&mut self, path: &Path, text: &str) -> Result<(), String> {
        // No later command could read the file.
        let kind = Kind::of(&path.to_string_lossy());
        if text.len() as u64 > kind.bytes() {
            return Err(format!("the new {} {}", path.display(), kind.refusal()));
        }

        let target = if path.is_symlink() { path.canonicalize().ok() } else { None };
        self.links.extend(target.clone().map(|target| (target, path.to_owned())));
        let target = target.unwrap_or_else(|| path.to_owned());

        let directory = parent(&target);
        self.create_directory(directory)?;
        // A directory with staged files has been cleaned already, and so has a locked one.
        let has_staged = self.renames.keys().any(|other| parent(other) == directory);
        if !has_staged && !self.locks.has(directory) {
            remove_temporaries(directory);
        }

        let staged = disk::prepare(&target, text).map_err(|error| path_error(path, &error))?;
        let checksum = fingerprint(&staged).map_err(|error| path_error(path, &error))?;
        self.rename(target, Staged::File { path: staged, checksum });
        Ok(())
    }

    /// Stages one of aic's own files, unless it has these bytes already.
    pub(crate) fn write(
        &mut self,
        target: &Path,
        bytes: &[u8],
        durability: Durability,
    ) -> Result<(), String> {
        if disk::peek(target, bytes.len() as u64 + 1).is_ok_and(|old| old == bytes) {
            return Ok(());
        }

        let stage = || -> io::Result<TempPath> {
            let mut file = disk::create_temporary(target)?;
            file.as_file_mut().write_all(bytes)?;
            if durability == Durability::Synced {
                file.as_file().sync_all()?;
            }
            Ok(file.into_temp_path())
        };
        let path = stage().map_err(|error| path_error(target, &error))?;
        self.rename(target.to_owned(), Staged::File { path, checksum: None });
        Ok(())
    }

    pub(crate) fn rename(&mut self, target: PathBuf, staged: Staged) {
        self.renames.insert(target, staged);
    }

    /// A backup is in place before any other step, so it survives a deleted record.
    pub(crate) fn back_up(&mut self, target: PathBuf, staged: Staged) {
        self.backups.push(target.clone());
        self.rename(target, staged);
    }

    /// Removes a file, and the directories that become empty. Removals precede the other renames.
    pub(crate) fn remove(&mut self, target: PathBuf) {
        self.removals.push(target);
    }

    pub(crate) fn add_workspace(&mut self, directory: TempDir) {
        self.workspaces.push(directory);
    }

    pub(crate) fn note(&mut self, text: String) {
        self.notes.push(text);
    }

    #[must_use]
    pub fn completion_notes(&self) -> &[String] {
        &self.completion_notes
    }

    /// Whether no staged file is outside a directory.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn is_within(&self, directory: &Path) -> bool {
        self.renames.keys().all(|target| target.starts_with(directory))
    }

    /// Makes the changes, with the record in `place`. Returns the notes for the user.
    ///
    /// # Errors
    /// Fails on an I/O error, or if a target was saved since it was read. Either nothing has
    /// changed, or the message names the record.
    pub fn commit(mut self, place: &Path) -> Result<Vec<String>, String> {
        let record = self.record(place)?;

        // One rename needs no record, because it is atomic.
        let needs_record = record.steps.len() > 1;
        if needs_record {
            record.write()?;
        }
        if let Err(error) = record.require_unchanged() {
            record.delete()?;
            return Err(format!("{error}. Nothing was written; run the command again"));
        }

        if needs_record {
            self.keep_staged_files();
            record.perform().map_err(|error| {
                let name = record::path(place);
                format!(
                    "{error}; the remaining changes are recorded in {}, so run the command again",
                    name.display()
                )
            })?;
        } else {
            record.perform()?;
        }

        self.created.clear();
        for workspace in self.workspaces.drain(..) {
            let _ = std::fs::remove_dir_all(workspace.path());
        }
        Ok(std::mem::take(&mut self.notes))
    }

    fn record(&self, place: &Path) -> Result<Record, String> {
        let old = |target: &Path| match disk::first_read(target) {
            // A rename replaces the link, and not the file that was read through it.
            Some(seen) if !target.is_symlink() => Ok(seen),
            _ => fingerprint(target).map_err(|error| path_error(target, &error)),
        };

        let mut steps = Vec::new();
        for target in &self.removals {
            let (target, old) = (target.clone(), old(target)?);
            steps.push(Step { target, link: None, staged: None, old, new: None });
        }
        for (target, staged) in &self.renames {
            let new = if let Staged::File { checksum, .. } = staged { *checksum } else { None };
            let (link, staged) = (self.links.get(target).cloned(), Some(staged.path().to_owned()));
            steps.push(Step { target: target.clone(), link, staged, old: old(target)?, new });
        }

        let (mut steps, later): (Vec<_>, Vec<_>) =
            steps.into_iter().partition(|step| self.backups.contains(&step.target));
        steps.extend(later);
        Ok(Record { place: place.to_owned(), steps, notes: self.notes.clone() })
    }

    fn keep_staged_files(&mut self) {
        self.renames.values_mut().for_each(Staged::keep);
        self.workspaces.iter_mut().for_each(|workspace| workspace.disable_cleanup(true));
    }
}

impl Drop for Transaction {
    fn drop(&mut self) {
        self.renames.clear();
        self.workspaces.clear();
        for directory in &self.created {
            let _ = std::fs::remove_dir(directory);
        }
    }
}

/// Whether a file must survive a power failure. A build can generate most files again.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Durability {
    Synced,
    Cached,
}

/// Fails if an interrupted command has left a directory half changed.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn require_complete(place: &Path) -> Result<(), String> {
    let record = record::path(place);
    if !record.exists() {
        return Ok(());
    }

    // A running command also has a record, for a moment.
    Locks::default().acquire(place)?;
    if !record.exists() {
        return Ok(());
    }
    Err(format!(
        "an interrupted command has made only some of the changes in {}; run it again, with \
        the same options, to complete them",
        record.display()
    ))
}

const BACKUP_SUFFIX: &str = ".backup";

/// The directory with the backups of a bundle.
pub(crate) fn backups(output: &Path) -> PathBuf {
    beside(output, "", BACKUP_SUFFIX)
}

/// Where the backups are staged. Other projects can share its parent, so its name is not random.
pub(crate) fn backup_workspace(output: &Path) -> PathBuf {
    beside(output, ".", &format!("{BACKUP_SUFFIX}{}", disk::TEMPORARY_SUFFIX))
}

fn beside(directory: &Path, prefix: &str, suffix: &str) -> PathBuf {
    let real = directory.canonicalize().unwrap_or_else(|_| directory.to_owned());
    if !has_room_beside(&real) {
        return real.join(format!(".aic{suffix}"));
    }

    let mut name = std::ffi::OsString::from(prefix);
    name.push(real.file_name().unwrap_or_default());
    name.push(suffix);
    real.with_file_name(name)
}

/// The parent of a mount point is another file system, which is often read-only or temporary.
fn has_room_beside(directory: &Path) -> bool {
    let (Ok(inner), Ok(outer)) = (directory.metadata(), parent(directory).metadata()) else {
        return true;
    };
    #[cfg(unix)]
    let is_mount_point = {
        use std::os::unix::fs::MetadataExt as _;
        inner.dev() != outer.dev()
    };
    #[cfg(not(unix))]
    let is_mount_point = !inner.is_dir();
    !is_mount_point && !outer.permissions().readonly()
}

/// The parent of a bare name is the current directory.
fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Removes the temporary files and directories that a killed command has left in a directory.
pub(crate) fn remove_temporaries(directory: &Path) {
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        if is_temporary(&entry.file_name().to_string_lossy()) {
            let path = entry.path();
            let _ = std::fs::remove_file(&path).or_else(|_| std::fs::remove_dir_all(&path));
        }
    }
}
