//! Records what the last build wrote, so that the next build can detect and back up manual edits.
#![allow(clippy::disallowed_methods, reason = "the state describes files on disk")]

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use super::stage::Staged;
use crate::support::base::compact::IntoMap as _;

pub(super) const FILE: &str = ".aic-state";

/// The JSON content of `.aic-state`. It is empty for a bundle from before 0.3.0.
#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct State {
    format: u32,
    /// Whether a lock file has recorded the assignments of this bundle.
    pub locked: bool,
    /// The checksum of each file.
    pub files: BTreeMap<String, String>,
    /// The MAC addresses in `hosts/nics.csv`, by host and interface.
    pub macs: BTreeMap<String, BTreeMap<String, String>>,
}

impl State {
    /// A damaged file, such as one with merge conflicts, only keeps the `locked` flag.
    pub fn read(dir: &Path) -> Self {
        let text = std::fs::read_to_string(dir.join(FILE)).unwrap_or_default();
        serde_json::from_str(&text).unwrap_or_else(|_| Self {
            locked: text.contains("\"locked\": true"),
            ..Self::default()
        })
    }

    /// Whether the file that this state was read from exists, but is damaged.
    #[cfg(not(target_arch = "wasm32"))]
    pub(super) fn is_unreadable(&self, dir: &Path) -> bool {
        self.format == 0 && dir.join(FILE).exists()
    }

    pub fn write(mut self, dir: &Path) -> io::Result<()> {
        self.format = 1;
        if self == Self::read(dir) {
            return Ok(());
        }
        let text = serde_json::to_string_pretty(&self)? + "\n";
        crate::support::disk::exchange(&dir.join(FILE), |file| file.write_all(text.as_bytes()))
    }

    /// Whether a file exists and differs from both the last generated version and the `next`
    /// checksum. Git can convert line endings, which is not an edit.
    pub(crate) fn is_edited(&self, dir: &Path, path: &str, next: Option<u64>) -> bool {
        let Ok(bytes) = std::fs::read(dir.join(path)) else { return dir.join(path).is_file() };
        let (sum, is_last) = (xxh3_64(&bytes), |sum| self.files.get(path) == Some(&hex(sum)));
        !is_last(sum)
            && next != Some(sum)
            && !is_last(xxh3_64(String::from_utf8_lossy(&bytes).replace("\r\n", "\n").as_bytes()))
    }

    /// Records the files that a build has just written.
    pub(super) fn record(
        &mut self,
        dir: &Path,
        files: &BTreeMap<&str, Staged>,
        c: &crate::generate::Compilation,
    ) {
        self.files.retain(|path, _| files.contains_key(&**path) || dir.join(path).exists());
        self.files
            .extend(files.iter().map(|(path, file)| ((*path).to_owned(), hex(file.checksum))));
        if files.contains_key("hosts/nics.csv") {
            let hosts = c.design.hosts.iter().filter(|host| !host.macs.is_empty());
            self.macs = hosts.map(|host| (host.name.clone(), host.macs.clone())).into_map();
        }
        self.locked |= c.design.lock.exists;
    }
}

fn hex(checksum: u64) -> String {
    format!("{checksum:016x}")
}

/// Copies files of the bundle `dir` to a new numbered directory in `dir.backup`, and returns it.
pub(super) fn back_up(dir: &Path, paths: &[String]) -> io::Result<PathBuf> {
    let mut root = std::fs::canonicalize(dir)?.into_os_string();
    root.push(".backup");
    let root = PathBuf::from(root);
    std::fs::create_dir_all(&root)?;
    // An edited file can contain a secret.
    std::fs::write(root.join(".gitignore"), "*\n")?;
    let backup = (1..u32::MAX)
        .map(|number| root.join(number.to_string()))
        .find(|path| !path.exists())
        .ok_or(io::ErrorKind::AlreadyExists)?;
    for path in paths {
        let copy = backup.join(path);
        copy.parent().map_or(Ok(()), std::fs::create_dir_all)?;
        std::fs::copy(dir.join(path), copy)?;
    }
    Ok(backup)
}

/// Copies a whole bundle as [`back_up`] does. The result is relative if it is below this directory.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn save_bundle(
    dir: &Path,
    listed: &std::collections::BTreeSet<String>,
) -> io::Result<PathBuf> {
    // A running build has already added its new files to the index.
    let written = State::read(dir).files;
    let listed = Vec::from_iter(
        listed
            .iter()
            .filter(|path| written.contains_key(*path) || dir.join(path).is_file())
            .cloned(),
    );

    let mut paths = [&listed[..], &[FILE.to_owned()]].concat();
    paths.retain(|path| dir.join(path).is_file());
    let copy = back_up(dir, &paths)?;
    std::fs::write(copy.join(".aic-files"), listed.join("\n") + "\n")?;

    let here = std::fs::canonicalize(".")?;
    Ok(copy.strip_prefix(here).unwrap_or(&copy).to_owned())
}
