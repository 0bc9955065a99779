//! `.aic-pending`, the renames and removals that a command is about to make.
#![allow(clippy::disallowed_methods, reason = "this module implements I/O for user files")]

use std::fs;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::{Xxh3Default, xxh3_64};

use super::{BACKUP_SUFFIX, parent};
use crate::support::base::names::some_of;
use crate::support::disk::{self, is_temporary, path_error};

const FILE: &str = ".aic-pending";
const FORMAT: u32 = 1;

pub(super) fn path(place: &Path) -> PathBuf {
    place.join(FILE)
}

pub(super) struct Record {
    /// The directory of the file.
    pub place: PathBuf,
    pub steps: Vec<Step>,
    /// What the user learns when the changes are made, such as the name of a backup.
    pub notes: Vec<String>,
}

/// In the file, a path is relative to the record if it is below the record's parent.
#[derive(Serialize, Deserialize)]
pub(super) struct Step {
    pub target: PathBuf,
    /// A symlink of the project that leads to the target.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<PathBuf>,
    /// `None` removes the target.
    pub staged: Option<PathBuf>,
    /// The [`fingerprint`] of the target before the change.
    pub old: Option<u64>,
    /// That of the staged file, if it can be the same.
    pub new: Option<u64>,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    format: u32,
    steps: Vec<Step>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
}

impl Record {
    pub fn read(place: &Path) -> Result<Option<Self>, String> {
        let file = path(place);
        if file.symlink_metadata().is_err() {
            return Ok(None);
        }

        let stored = serde_json::from_str::<Stored>(&disk::read(&file)?);
        let stored = stored.map_err(|error| refusal(place, &format!("it is damaged: {error}")))?;
        if stored.format != FORMAT {
            return Err(format!("{} is from a later version; upgrade aic", file.display()));
        }

        let mut steps = stored.steps;
        for step in &mut steps {
            step.target = place.join(&step.target);
            step.link = step.link.take().map(|link| place.join(link));
            step.staged = step.staged.take().map(|staged| place.join(staged));
        }

        // Anyone can have written the record, and the notes reach a terminal.
        let notes = stored.notes.iter().map(|note| note.replace(char::is_control, " ")).collect();
        Ok(Some(Self { place: place.to_owned(), steps, notes }))
    }

    pub fn write(&self) -> Result<(), String> {
        let file = path(&self.place);
        self.store(&file).map_err(|error| path_error(&file, &error))
    }

    fn store(&self, file: &Path) -> io::Result<()> {
        let base = self.place.canonicalize()?;
        let mut steps = Vec::new();
        for step in &self.steps {
            let [link, staged] = [&step.link, &step.staged]
                .map(|path| path.as_deref().map(|it| relative(it, &base)).transpose());
            let target = relative(&step.target, &base)?;
            steps.push(Step { target, link: link?, staged: staged?, ..*step });
        }

        let text =
            serde_json::to_vec(&Stored { format: FORMAT, steps, notes: self.notes.clone() })?;
        disk::exchange(file, |out| {
            out.write_all(&text)?;
            out.sync_all()
        })?;
        disk::sync(&self.place)
    }

    pub fn require_unchanged(&self) -> Result<(), String> {
        self.steps.iter().try_for_each(Step::require_unchanged)
    }

    /// Makes the changes that remain of an interrupted command. Anyone can have written the record,
    /// so it changes nothing unless every step is within `allowed` and over an unchanged file.
    /// Returns its notes.
    pub fn complete(mut self, allowed: &[PathBuf]) -> Result<Vec<String>, String> {
        let allowed = Vec::from_iter(allowed.iter().filter_map(|path| real(path).ok()));

        for step in &self.steps {
            step.check_paths(&allowed).map_err(|reason| refusal(&self.place, &reason))?;
        }

        let mut remains = Vec::new();
        for step in &self.steps {
            remains.push(step.remains().map_err(|reason| self.conflict(&reason))?);
        }

        let mut remains = remains.into_iter();
        self.steps.retain(|_step| remains.next() == Some(true));
        self.perform()?;
        Ok(self.notes)
    }

    /// Deleting the record would leave a mix, so the user must know which files are which.
    fn conflict(&self, reason: &str) -> String {
        let (mut old, mut new) = (Vec::new(), Vec::new());
        for step in &self.steps {
            let is_pending = step.staged.as_ref().unwrap_or(&step.target).exists();
            let name = step.target.strip_prefix(&self.place).unwrap_or(&step.target);
            if is_pending { &mut old } else { &mut new }.push(name.display().to_string());
        }

        let mut message =
            format!("{}. Undo that change, and try again", cause(&self.place, reason));
        if old.is_empty() || new.is_empty() {
            return message + ". To keep all files as they are now, delete that record";
        }
        message += &format!(
            ". The command has changed {}, but not {}. If you delete that record instead, first \
            make these files agree, because a build trusts them",
            some_of(&new),
            some_of(&old)
        );
        message
    }

    /// Makes all changes, and then deletes the record.
    pub fn perform(&self) -> Result<(), String> {
        for step in &self.steps {
            // Many renames take long enough for a save.
            step.require_unchanged()?;
            step.perform().map_err(|error| path_error(&step.target, &error))?;
        }
        self.delete()
    }

    pub fn delete(&self) -> Result<(), String> {
        let file = path(&self.place);
        match fs::remove_file(&file) {
            Err(error) if file.exists() => Err(path_error(&file, &error)),
            _ => Ok(()),
        }
    }
}

fn cause(place: &Path, reason: &str) -> String {
    format!(
        "cannot complete the interrupted changes in {}, because {reason}",
        path(place).display()
    )
}

fn refusal(place: &Path, reason: &str) -> String {
    cause(place, reason) + ". If no command of yours wrote that record, delete it"
}

impl Step {
    fn require_unchanged(&self) -> Result<(), String> {
        let now = fingerprint(&self.target).map_err(|error| path_error(&self.target, &error))?;
        // A removal can have made room for the file.
        if now.is_none() || now == self.old {
            return Ok(());
        }
        Err(disk::saved_meanwhile(&self.target))
    }

    fn perform(&self) -> io::Result<()> {
        let Some(staged) = &self.staged else { return remove(&self.target) };
        fs::rename(staged, &self.target)?;

        // A backup has its name on disk before any original is replaced.
        let directory = parent(&self.target);
        let is_backups = |path: &Path| path.to_string_lossy().ends_with(BACKUP_SUFFIX);
        if is_backups(&self.target) || is_backups(directory) {
            disk::sync(directory)?;
        }
        Ok(())
    }

    fn check_paths(&self, allowed: &[PathBuf]) -> Result<(), String> {
        let linked = self.linked_directory(allowed);
        let is_allowed = |path: &Path| {
            let Ok(real) = real_parent(path) else { return false };
            let mut below =
                allowed.iter().chain(&linked).filter_map(|base| real.strip_prefix(base).ok());
            // A hook there would run with the next Git command.
            below.any(|rest| rest.iter().all(|name| !name.eq_ignore_ascii_case(".git")))
        };
        if let Some(path) =
            [&self.target].into_iter().chain(&self.staged).find(|it| !is_allowed(it))
        {
            return Err(format!(
                "{} is outside the project and its output. If it is in a bundle, pass that \
                directory to `aic build -o`",
                path.display()
            ));
        }

        let is_staged = |path: &Path| {
            let names = [path, parent(path)].map(|it| it.file_name().unwrap_or_default());
            names.iter().any(|name| is_temporary(&name.to_string_lossy()))
        };
        match &self.staged {
            Some(path) if !is_staged(path) => Err(format!("{} is no staged file", path.display())),
            _ => Ok(()),
        }
    }

    /// The directory of the target, if a link of the project leads to it within its Git repository.
    fn linked_directory(&self, allowed: &[PathBuf]) -> Option<PathBuf> {
        let link = real_parent(self.link.as_ref()?).ok()?;
        let project = allowed.iter().find(|base| link.starts_with(base))?;
        let repository = project.ancestors().find(|folder| folder.join(".git").exists())?;

        let target = link.canonicalize().ok()?;
        let inside = target.strip_prefix(repository).ok()?;
        let is_git_file = inside.iter().any(|name| name.eq_ignore_ascii_case(".git"));
        let is_reached = !is_git_file && real_parent(&self.target).ok()? == target;
        is_reached.then(|| parent(&target).to_owned())
    }

    /// An error says why the step can no longer be made.
    fn remains(&self) -> Result<bool, String> {
        let now = fingerprint(&self.target).map_err(|error| path_error(&self.target, &error))?;
        let name = self.target.display();

        match &self.staged {
            Some(staged) if staged.symlink_metadata().is_err() => {
                let is_old = match now {
                    Some(_) => now == self.old && now != self.new,
                    None => self.old.is_none() && !self.target.exists(),
                };
                // Otherwise the rename was made, and a later edit of the file is no conflict.
                if is_old {
                    Err(format!("{name} was reverted, or its staged copy was deleted"))
                } else {
                    Ok(false)
                }
            }
            // A removal can have made room for the file.
            _ if now.is_none() || now == self.old => Ok(true),
            _ => Err(format!("{name} has changed since")),
        }
    }
}

/// The checksum of a file, or of a symlink's text. `None` if there is neither.
pub(super) fn fingerprint(path: &Path) -> io::Result<Option<u64>> {
    let Ok(metadata) = path.symlink_metadata() else { return Ok(None) };
    if metadata.is_symlink() {
        return Ok(Some(xxh3_64(fs::read_link(path)?.as_os_str().as_encoded_bytes())));
    }
    if !metadata.is_file() {
        return Ok(None);
    }

    let (mut file, mut hasher) = (fs::File::open(path)?, Xxh3Default::new());
    let mut buffer = vec![0; metadata.len().clamp(1, 1 << 16) as usize];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(Some(hasher.digest())),
            length => hasher.update(&buffer[..length]),
        }
    }
}

/// Also removes the directories that become empty. A directory in the file's place is a new one.
fn remove(path: &Path) -> io::Result<()> {
    if path.symlink_metadata().is_ok_and(|metadata| !metadata.is_dir()) {
        fs::remove_file(path)?;
    }
    for directory in path.ancestors().skip(1).filter(|directory| directory.is_dir()) {
        if fs::remove_dir(directory).is_err() {
            break;
        }
    }
    Ok(())
}

/// The path without links, also if its end does not exist.
fn real(path: &Path) -> io::Result<PathBuf> {
    path.canonicalize().or_else(|_| real_parent(path))
}

/// Like [`real`], but a link at the end is not followed, because a rename replaces the link.
fn real_parent(path: &Path) -> io::Result<PathBuf> {
    let name = path.file_name().ok_or(ErrorKind::InvalidInput)?;
    Ok(real(parent(path))?.join(name))
}

/// A copied or moved project still finds the files of its record.
fn relative(path: &Path, base: &Path) -> io::Result<PathBuf> {
    let real = real_parent(path)?;
    if let Ok(below) = real.strip_prefix(base) {
        return Ok(below.to_owned());
    }
    let beside = base.parent().and_then(|above| real.strip_prefix(above).ok());
    Ok(beside.map_or_else(|| real.clone(), |rest| Path::new("..").join(rest)))
}
