//! Loads a project from disk: its root directory, `aic.toml` and sites. Used by both the CLI and
//! the language server.
#![allow(clippy::disallowed_methods, reason = "a project's files are read here")]

mod config;
mod file_kind;
mod locks;
mod parameters;
mod positions;
mod sites;

use std::path::{Path, PathBuf};

use crate::language::syntax::LONGEST_FILE;
use crate::rules::levels::Levels;
use crate::support::base::Sources;

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use config::{ForManifests, for_manifests};
use config::{ProjectFile, check_version};
pub(crate) use file_kind::{FileKind, embedded_copies};
pub use locks::{lock, renamed_locks};
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use parameters::flatten;
pub(crate) use parameters::parse_parameters;
pub use sites::entries;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) use sites::{entries_in, position_in_sites, unmatched_sites};
pub(crate) use sites::{sites_in, target_in};

pub use crate::support::disk::Disk;
pub(crate) use positions::{Fault, blame_parameter_file, faults, setting_at, settings_in_test};

/// A project's files, with extra lines appended to the entry file in memory. Commands compile an
/// overlay to test a change, such as whether another manifest or job fits.
pub struct Overlay<'a> {
    /// The files of the project.
    pub disk: &'a Disk,
    /// The path of the entry file.
    pub entry: &'a str,
    /// The lines that are added at the end of the entry file.
    pub lines: String,
    /// An extra file, as (path, contents), that `lines` refers to. It is kept in memory because
    /// `disk` cannot read outside the project.
    pub file: Option<(String, String)>,
}

impl Sources for Overlay<'_> {
    fn bytes(&self, path: &str, limit: u64) -> Option<Vec<u8>> {
        self.disk.bytes(path, limit)
    }

    fn list(&self, directory: &str) -> Vec<String> {
        self.disk.list(directory)
    }

    fn read(&self, path: &str) -> Option<String> {
        if let Some((_, text)) = self.file.as_ref().filter(|(name, _)| name == path) {
            return Some(text.clone());
        }
        let text = self.disk.read(path)?;
        Some(if path == self.entry { format!("{text}\n{}", self.lines) } else { text })
    }

    fn fault(&self, path: &str) -> Option<String> {
        self.disk.fault(path)
    }
}

/// One design to compile.
#[derive(Clone, Debug)]
pub struct Target {
    /// Access to the project's files.
    pub disk: Disk,
    /// The entry file, relative to the project root.
    pub entry: String,
    /// The lock file, relative to the project root.
    pub lock: String,
    /// The default bundle directory.
    pub out: PathBuf,
    /// The site's name, which is unique in the project.
    pub site: String,
    /// The site's parameter file, relative to the project root.
    pub params: Option<String>,
    /// The rule levels that the project configures.
    pub levels: Levels,
}

/// Returns the designs to compile: `file` if given, otherwise all sites of the project in the
/// current directory. A directory as `file` means its `cluster.aic`, or else its project.
pub fn targets(file: Option<&Path>) -> Result<Vec<Target>, String> {
    let is_project =
        |dir: &&Path| dir.join("aic.toml").is_file() && !dir.join("cluster.aic").exists();
    if let Some(root) = file.filter(is_project) {
        return in_project(&std::path::absolute(root).map_err(|e| e.to_string())?, None);
    }
    let inside = file.map(|path| path.join("cluster.aic")).filter(|inside| inside.is_file());
    let file = inside.as_deref().or(file);
    let folder = folder_of(file)?;
    let absolute = absolute(&folder).map_err(|e| format!("{}: {e}", folder.display()))?;
    match absolute.ancestors().find(|dir| dir.join("aic.toml").is_file()) {
        Some(root) => in_project(root, file),
        None => Ok(vec![standalone_target(folder, file)?]),
    }
}

/// The absolute path without `..`, whose ancestors are the directories that contain it.
fn absolute(path: &Path) -> std::io::Result<PathBuf> {
    let mut out = PathBuf::new();
    for part in std::path::absolute(path)?.components() {
        match part {
            std::path::Component::ParentDir => _ = out.pop(),
            _ => out.push(part),
        }
    }
    Ok(out)
}

/// The parent directory of `file`, or the current directory.
fn folder_of(file: Option<&Path>) -> Result<PathBuf, String> {
    let Some(file) = file else { return Ok(PathBuf::from(".")) };
    if file.is_dir() {
        return Err(format!("directory `{}` has no cluster.aic; specify a file", file.display()));
    }
    if !file.is_file() {
        return Err(format!("file `{}` not found", file.display()));
    }
    let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
    Ok(folder.unwrap_or(Path::new(".")).to_owned())
}

/// The target for a design without an `aic.toml`.
fn standalone_target(folder: PathBuf, file: Option<&Path>) -> Result<Target, String> {
    let file = file.unwrap_or(Path::new("cluster.aic"));
    if !file.is_file() {
        return Err(format!(
            "`{}` not found in the current directory; specify a file, or create a design with `aic \
            new DIR`",
            file.display()
        ));
    }
    let entry = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
    ProjectFile::default().target(&folder, &entry, &[])
}

pub(crate) fn in_project(root: &Path, file: Option<&Path>) -> Result<Vec<Target>, String> {
    let project = ProjectFile::read(root)?;
    check_version(project.project.aic.as_deref())?;
    match file {
        Some(file) => Ok(vec![project.target(
            root,
            &entry(root, file)?,
            &project.entries(root).unwrap_or_default(),
        )?]),
        None => {
            let sites = project.entries(root)?;
            sites.iter().map(|entry| project.target(root, entry, &sites)).collect()
        }
    }
}

/// Returns the path of a file relative to the project root.
pub fn entry(root: &Path, file: &Path) -> Result<String, String> {
    let root = absolute(root).map_err(|e| e.to_string())?;
    let absolute = absolute(file).map_err(|e| e.to_string())?;
    let relative = absolute
        .strip_prefix(&root)
        .map_err(|_| format!("`{}` is outside the project", file.display()))?;
    Ok(relative.to_string_lossy().replace('\\', "/"))
}

impl Target {
    /// The same site under the aic.toml of another revision.
    pub fn as_of(&self, revision: &dyn Sources) -> Result<Self, String> {
        if let Some(reason) = revision.fault("aic.toml") {
            return Err(reason);
        }
        let project = ProjectFile::parse(&revision.read("aic.toml").unwrap_or_default())?;
        let mut sites = sites::entries_in(revision)?;
        sites.sort();
        sites.dedup();
        project.target(&self.disk.root, &self.entry, &sites)
    }

    /// Each directory in which a build without `-o` can have put this site's bundle.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn possible_bundle_directories(&self) -> Vec<PathBuf> {
        ProjectFile::read(&self.disk.root).unwrap_or_default().possible_bundle_directories(self)
    }

    /// Reads the site's parameter file.
    pub fn parameters(&self, sources: &dyn Sources) -> Result<Vec<(String, String)>, String> {
        let Some(path) = &self.params else { return Ok(Vec::new()) };
        let missing = || format!("aic.toml names the parameter file {path}, which does not exist");
        parse_parameters(
            Path::new(path),
            &sources.read(path).ok_or_else(|| sources.fault(path).unwrap_or_else(missing))?,
        )
    }
}

fn too_long(file: &Path, bytes: usize) -> String {
    format!(
        "{}: parameter files are limited to {} MiB, but this file is {} MiB",
        file.display(),
        LONGEST_FILE >> 20,
        bytes.div_ceil(1 << 20)
    )
}
