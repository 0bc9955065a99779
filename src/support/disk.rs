//! Reads and writes user files. Reads are confined to the project.
//! Writes are atomic, follow symlinks, and preserve the file's mode and line endings.
#![allow(clippy::disallowed_methods, reason = "this module implements I/O for user files")]

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read as _, Write as _};
use std::path::{Component, Path, PathBuf};
use std::sync::Mutex;

use tempfile::{NamedTempFile, TempPath};
use xxhash_rust::xxh3::xxh3_64;

use crate::support::base::Sources;
use crate::support::base::limits::Kind;
use crate::support::base::text::{self, Form};
use crate::support::base::workbook;

/// The real path of each file that this process has read.
static INPUTS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

fn note_input(path: &Path) {
    if let (Ok(real), Ok(mut inputs)) = (std::fs::canonicalize(path), INPUTS.lock()) {
        inputs.insert(real);
    }
}

/// Whether this process has read a file, under any name.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn is_input(path: &Path) -> bool {
    let Ok(real) = std::fs::canonicalize(path) else { return false };
    INPUTS.lock().is_ok_and(|inputs| inputs.contains(&real))
}

/// A file's checksum, or `None` if it does not exist.
pub(crate) type Fingerprint = Option<u64>;

/// What each file was when a writing command first read it, by real path. Other commands keep none.
static FIRST_READS: Mutex<Option<BTreeMap<PathBuf, Fingerprint>>> = Mutex::new(None);

/// From now on, remembers what is read, so that a file that is saved later is not replaced.
pub(crate) fn remember_reads() {
    if let Ok(mut reads) = FIRST_READS.lock() {
        *reads = Some(BTreeMap::new());
    }
}

/// `bytes` is `None` for a missing file.
fn note_read(path: &Path, bytes: Option<&[u8]>) {
    if !FIRST_READS.lock().is_ok_and(|reads| reads.is_some()) {
        return;
    }

    let (real, fingerprint) = (real_name(path), bytes.map(xxh3_64));
    if let (Some(real), Ok(Some(reads))) = (real, FIRST_READS.lock().as_deref_mut()) {
        reads.entry(real).or_insert(fingerprint);
    }
}

/// The path without links, also of a file that does not exist.
fn real_name(path: &Path) -> Option<PathBuf> {
    if let Ok(real) = path.canonicalize() {
        return Some(real);
    }
    let absolute = std::path::absolute(path).ok()?;
    Some(absolute.parent()?.canonicalize().ok()?.join(absolute.file_name()?))
}

/// What the command has seen of a file, if it has looked at it.
pub(crate) fn first_read(path: &Path) -> Option<Fingerprint> {
    let real = real_name(path)?;
    FIRST_READS.lock().ok()?.as_ref()?.get(&real).copied()
}

pub(crate) fn saved_meanwhile(path: &Path) -> String {
    format!("{} was changed while the command ran, so it was not replaced", path.display())
}

/// Writes a file or a directory's entries to the disk. Some file systems cannot do so for a
/// directory, and Windows needs write access for it.
pub(crate) fn sync(path: &Path) -> io::Result<()> {
    let result = std::fs::File::open(path).and_then(|file| file.sync_all());
    if cfg!(unix) && path.is_file() { result } else { Ok(()) }
}

pub(crate) fn read_bytes(path: &Path, kind: Kind) -> io::Result<Vec<u8>> {
    note_input(path);
    peek_whole(path, kind)
}

/// Like [`read_bytes`], but the file does not become an input.
pub(crate) fn peek_whole(path: &Path, kind: Kind) -> io::Result<Vec<u8>> {
    let file = std::fs::File::open(path)?;
    let length = file.metadata()?.len();

    let is_in_bundle = || path.ancestors().skip(1).any(|dir| dir.join(".aic-files").is_file());
    let kind = match kind {
        _ if length <= kind.bytes() || !is_in_bundle() => kind,
        Kind::Manifest if path.extension().is_some_and(|it| it != "json") => Kind::BundleYaml,
        Kind::Manifest | Kind::Other | Kind::Table => Kind::Bundle,
        _ => kind,
    };
    if length > kind.bytes() {
        return Err(io::Error::other(kind.refusal()));
    }
    let bytes = read_limited(file, length, kind)?;
    note_read(path, Some(&bytes));
    Ok(bytes)
}

/// Standard input has no length. A buffer that doubles would need twice the limit.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn read_standard_input(kind: Kind) -> Result<Vec<u8>, String> {
    let bytes = read_limited(io::stdin(), kind.bytes() + 1, kind);
    let mut bytes = bytes.map_err(|error| format!("standard input: {error}"))?;
    bytes.shrink_to_fit();
    Ok(bytes)
}

/// A pipe or a device has no length, so the limit also applies during the reading.
fn read_limited(from: impl io::Read, capacity: u64, kind: Kind) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(capacity as usize);
    from.take(kind.bytes() + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > kind.bytes() {
        return Err(io::Error::other(kind.refusal()));
    }
    Ok(bytes)
}

/// Reads and decodes a text file, whose name gives its limit.
///
/// # Errors
/// Fails if the file cannot be read or decoded, or is too long. The message starts with the path.
pub fn read(path: &Path) -> Result<String, String> {
    read_as(path, Kind::of(workbook::split(&path.to_string_lossy()).0))
}

pub(crate) fn read_as(path: &Path, kind: Kind) -> Result<String, String> {
    let with_path = |reason: String| format!("{}: {reason}", path.display());
    let file = path.to_str().map_or(path, |name| Path::new(workbook::split(name).0));
    let bytes = read_bytes(file, kind).map_err(|e| with_path(e.to_string()))?;
    text::decode_file(&path.to_string_lossy(), &bytes).map(|(text, _)| text).map_err(with_path)
}

/// Reads at most `limit` bytes.
pub(crate) fn read_start(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    note_input(path);
    peek(path, limit)
}

/// Like [`read_start`], but the file does not become an input.
pub(crate) fn peek(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    let (file, mut bytes) = (std::fs::File::open(path)?, Vec::new());
    bytes.reserve(file.metadata()?.len().min(limit).min(1 << 30) as usize);
    file.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Replaces a file atomically, even if power is lost. Preserves the file's mode and line endings.
///
/// # Errors
/// Fails on an I/O error and leaves the file unchanged.
pub fn replace(path: &Path, text: &str) -> Result<(), String> {
    // Write to the target so that a symlink is preserved.
    let target = std::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    if let Some(folder) = target.parent() {
        std::fs::create_dir_all(folder).map_err(|e| format!("{}: {e}", folder.display()))?;
    }

    let persist = |staged: TempPath| Ok(staged.persist(&target)?);
    prepare(&target, text).and_then(persist).map_err(|error| path_error(path, &error))
}

/// Like [`replace`], but fails if the file was saved since the command has read `old` from it.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn edit(path: &Path, old: &str, new: &str) -> Result<(), String> {
    let target = path.canonicalize().map_err(|error| path_error(path, &error))?;
    let staged = prepare(&target, new).map_err(|error| path_error(path, &error))?;
    if read(path)? != old {
        return Err(saved_meanwhile(path));
    }
    staged.persist(&target).map_err(|error| path_error(path, &error.error))
}

/// Writes the next version of a file beside it, with the file's mode and line endings.
pub(crate) fn prepare(target: &Path, text: &str) -> io::Result<TempPath> {
    let mut file = create_temporary(target)?;
    if let Ok(old) = std::fs::metadata(target) {
        file.as_file().set_permissions(old.permissions())?;
    }
    file.as_file_mut().write_all(&form_of(target).encode(text))?;
    file.as_file().sync_all()?;
    Ok(file.into_temp_path())
}

pub(crate) fn path_error(path: &Path, error: &io::Error) -> String {
    format!("{}: {error}", path.display())
}

/// The form of a file, or the default for a new file.
pub(crate) fn form_of(path: &Path) -> Form {
    let old = peek_whole(path, Kind::of(&path.to_string_lossy()))
        .ok()
        .and_then(|bytes| text::decode_file(&path.to_string_lossy(), &bytes).ok());
    old.map(|(_, form)| form).unwrap_or_default()
}

/// The end of the name of each temporary file.
pub(crate) const TEMPORARY_SUFFIX: &str = ".aic-new";

/// Whether the name is that of a temporary file or directory.
pub(crate) fn is_temporary(name: &str) -> bool {
    name.starts_with('.') && name.ends_with(TEMPORARY_SUFFIX)
}

/// Creates a file with a unique name next to `target`. It is removed when it is dropped.
pub(crate) fn create_temporary(target: &Path) -> io::Result<NamedTempFile> {
    // The library's own way to open the file would hide it from other users.
    tempfile::Builder::new()
        .prefix(".")
        .suffix(TEMPORARY_SUFFIX)
        .make_in(target.parent().unwrap_or(target), |path| std::fs::File::create_new(path))
}

/// Writes a temporary file next to `target` and renames it to `target`.
///
/// # Errors
/// Fails on an I/O error. The target is unchanged and the temporary file is removed.
pub fn exchange(
    target: &Path,
    write: impl FnOnce(&mut std::fs::File) -> io::Result<()>,
) -> io::Result<()> {
    let mut temporary = create_temporary(target)?;
    write(temporary.as_file_mut())?;
    Ok(temporary.into_temp_path().persist(target)?)
}

/// Reads files only from within a root directory.
#[derive(Debug, Clone)]
pub struct Disk {
    /// The root directory.
    pub root: PathBuf,
}

impl Disk {
    /// Reads a project file. Returns `None` if it does not exist.
    pub(crate) fn read_text(&self, path: &str) -> Option<Result<String, String>> {
        let decode = |bytes: Vec<u8>| {
            text::decode_file(path, &bytes).map_err(|why| format!("{path}: {why}"))
        };
        Some(self.read_bytes(path, None)?.and_then(decode).map(|(text, _)| text))
    }

    /// With `start`, only that many bytes are read, of a file of any length.
    fn read_bytes(&self, path: &str, start: Option<u64>) -> Option<Result<Vec<u8>, String>> {
        let relative = Path::new(path);
        if relative.components().any(|c| !matches!(c, Component::Normal(_))) {
            return None;
        }
        let file = self.root.join(workbook::split(path).0);
        let Ok(resolved) = std::fs::canonicalize(&file) else {
            note_read(&file, None);
            return None;
        };
        if !resolved.starts_with(self.symlink_boundary()) {
            return Some(Err(format!(
                "{path} is a link to {}, which is outside the project and its Git repository",
                resolved.display()
            )));
        }

        let bytes = match start {
            Some(limit) => read_start(&file, limit),
            None => read_bytes(&file, Kind::of(workbook::split(path).0)),
        };
        Some(bytes.map_err(|reason| format!("{path}: {reason}")))
    }

    /// The directory that symlinks must stay within: the Git repository, or else the project.
    fn symlink_boundary(&self) -> PathBuf {
        let root = std::fs::canonicalize(&self.root).unwrap_or_else(|_| self.root.clone());
        root.ancestors()
            .find(|folder| folder.join(".git").exists())
            .map(Path::to_owned)
            .unwrap_or(root)
    }
}

impl Sources for Disk {
    fn bytes(&self, path: &str, limit: u64) -> Option<Vec<u8>> {
        self.read_bytes(path, (limit < u64::MAX).then_some(limit))?.ok()
    }

    fn list(&self, directory: &str) -> Vec<String> {
        let entries = std::fs::read_dir(self.root.join(directory)).into_iter().flatten().flatten();
        entries
            .flat_map(|entry| {
                let path = format!("{directory}/{}", entry.file_name().to_string_lossy());
                if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    self.list(&path)
                } else {
                    vec![path]
                }
            })
            .collect()
    }

    fn read(&self, path: &str) -> Option<String> {
        self.read_text(path)?.ok()
    }

    fn fault(&self, path: &str) -> Option<String> {
        self.read_text(path)?.err()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(unix)]
    fn replace_preserves_symlink_and_mode() {
        use std::os::unix::fs::{PermissionsExt as _, symlink};
        let dir = tempfile::tempdir().unwrap();
        let (real, link) = (dir.path().join("real.aic"), dir.path().join("link.aic"));
        std::fs::write(&real, "old\r\n").unwrap();
        std::fs::set_permissions(&real, std::fs::Permissions::from_mode(0o600)).unwrap();
        symlink("real.aic", &link).unwrap();
        replace(&link, "new\n").unwrap();
        assert!(link.is_symlink());
        assert_eq!(std::fs::read(&real).unwrap(), b"new\r\n");
        assert_eq!(std::fs::metadata(&real).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 2);
    }

    #[test]
    fn a_stalled_writer_does_not_disturb_another() {
        let dir = tempfile::tempdir().unwrap();
        let lock = dir.path().join("cluster.lock");
        let stalled = exchange(&lock, |file| {
            replace(&lock, "other").unwrap();
            assert_eq!(std::fs::read(&lock).unwrap(), b"other");
            file.write_all(b"stalled")
        });
        stalled.unwrap();
        assert_eq!(std::fs::read(&lock).unwrap(), b"stalled");
    }

    #[test]
    #[cfg(unix)]
    fn symlink_outside_project_is_rejected() {
        let dir = tempfile::tempdir().unwrap();
        let project = dir.path().join("project");
        std::fs::create_dir(&project).unwrap();
        std::fs::write(dir.path().join("secret"), "x").unwrap();
        std::os::unix::fs::symlink("../secret", project.join("a.aic")).unwrap();
        let disk = Disk { root: project.clone() };
        assert_eq!(disk.read("a.aic"), None);
        assert!(disk.fault("a.aic").unwrap().contains("is a link to"));
        assert_eq!((disk.read("../secret"), disk.fault("b.aic")), (None, None));
        // Symlinks within one repository are allowed.
        std::fs::create_dir(dir.path().join(".git")).unwrap();
        assert_eq!(disk.read("a.aic").unwrap(), "x");
    }
}
