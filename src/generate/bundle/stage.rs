//! Generates a bundle file and compares it with the file on disk in one pass. Only a file that
//! differs is written, to a temporary path.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, BufWriter, Read as _, Seek as _, Write};
use std::path::{Path, PathBuf};

use tempfile::{TempDir, TempPath};
use xxhash_rust::xxh3::Xxh3Default;

use super::File;
use super::write::{folders, has_mode, set_mode};
use crate::generate::Compilation;
use crate::support::disk::{TEMPORARY_SUFFIX, create_temporary};
use crate::support::transaction::{self, Transaction};

const CHUNK: usize = 1 << 16;

/// A generated file.
pub(super) struct Staged {
    pub checksum: u64,
    pub is_changed: bool,
    /// The new content of a changed file, until it replaces the target.
    pub temporary: Option<TempPath>,
}

/// The outermost directories that the previous bundle lacks. Each is filled under a temporary name,
/// so that one rename moves all its files into place.
#[derive(Default)]
pub(super) struct NewFolders<'a>(BTreeMap<&'a str, TempDir>);

impl<'a> NewFolders<'a> {
    /// Creates those of the directories that `dir` lacks. An error has the path of one.
    pub fn create(dir: &Path, all: BTreeSet<&'a str>) -> Result<Self, (PathBuf, io::Error)> {
        let mut new = Self::default();
        for folder in all {
            let target = dir.join(folder);
            new.add(folder, &target).map_err(|error| (target, error))?;
        }
        Ok(new)
    }

    fn add(&mut self, folder: &'a str, target: &Path) -> io::Result<()> {
        if let Some(place) = self.place_of(folder) {
            return fs::create_dir(place);
        }

        if !target.is_dir() {
            let mut builder = tempfile::Builder::new();
            builder.prefix(".").suffix(TEMPORARY_SUFFIX);
            self.0.insert(folder, builder.tempdir_in(target.parent().unwrap_or(target))?);
        }
        Ok(())
    }

    /// Where a path of the bundle is for now, if it is inside one of these directories.
    pub fn place_of(&self, path: &str) -> Option<PathBuf> {
        let (folder, temporary) = folders(path).find_map(|folder| self.0.get_key_value(folder))?;
        Some(temporary.path().join(&path[folder.len() + 1..]))
    }

    pub fn add_to(self, transaction: &mut Transaction, dir: &Path) {
        for (folder, temporary) in self.0 {
            transaction.rename(dir.join(folder), transaction::Staged::Directory(temporary));
        }
    }
}

/// `place` is where the file goes if its directory is new.
pub(super) fn stage(
    target: &Path,
    place: Option<PathBuf>,
    file: &File,
    c: &Compilation,
) -> io::Result<Staged> {
    let (hasher, buffer) = (Xxh3Default::new(), Vec::new());
    let mut out =
        Stager { target, old: None, matched: 0, new: None, temporary: None, hasher, buffer };
    match place {
        Some(place) => set_mode(out.new.insert(fs::File::create_new(place)?), target)?,
        None if has_mode(target) => out.old = fs::File::open(target).ok(),
        None => {}
    }
    match file {
        File::Text(text) => out.write_all(text.as_bytes())?,
        File::Stream(stream) => {
            let mut buffered = BufWriter::with_capacity(CHUNK, &mut out);
            stream(c, &mut buffered)?;
            buffered.flush()?;
        }
    }
    let is_complete = out.old.as_mut().is_some_and(|old| matches!(old.read(&mut [0]), Ok(0)));
    if !is_complete {
        out.new_file()?;
    }

    let (checksum, is_changed) = (out.hasher.digest(), out.new.is_some());
    Ok(Staged { checksum, is_changed, temporary: out.temporary })
}

struct Stager<'a> {
    target: &'a Path,
    /// The file on disk, until the first difference.
    old: Option<fs::File>,
    /// The number of leading bytes that equal those of `old`.
    matched: u64,
    /// The file with the new content, after the first difference.
    new: Option<fs::File>,
    temporary: Option<TempPath>,
    hasher: Xxh3Default,
    buffer: Vec<u8>,
}

impl Stager<'_> {
    /// Whether the file on disk continues with these bytes.
    fn continues_with(&mut self, bytes: &[u8]) -> bool {
        let Some(old) = &mut self.old else { return false };
        bytes.chunks(CHUNK).all(|chunk| {
            self.buffer.resize(chunk.len(), 0);
            old.read_exact(&mut self.buffer).is_ok() && self.buffer == chunk
        })
    }

    /// Creates the temporary file on first use, and copies the matching bytes into it.
    fn new_file(&mut self) -> io::Result<&mut fs::File> {
        if let Some(new) = self.new.take() {
            return Ok(self.new.insert(new));
        }

        let (mut new, path) = create_temporary(self.target)?.into_parts();
        self.temporary = Some(path);
        set_mode(&new, self.target)?;
        if let Some(mut old) = self.old.take()
            && self.matched > 0
        {
            old.rewind()?;
            if io::copy(&mut old.take(self.matched), &mut new)? < self.matched {
                return Err(io::Error::other("another program changed the file during the build"));
            }
        }
        Ok(self.new.insert(new))
    }
}

impl Write for Stager<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.hasher.update(bytes);
        if self.continues_with(bytes) {
            self.matched += bytes.len() as u64;
        } else {
            self.new_file()?.write_all(bytes)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
