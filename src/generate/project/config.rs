//! Reads `aic.toml`.

use std::path::{Path, PathBuf};

use super::Target;
use super::sites::{sites, stem};
use crate::rules::levels::{Level, Levels};
use crate::support::base::version::Version;
use crate::support::disk;
use crate::support::disk::Disk;

/// `aic.toml`.
#[derive(Clone, Debug, Default, serde::Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProjectFile {
    #[serde(default)]
    pub project: ProjectTable,
    #[serde(default)]
    build: BuildTable,
    #[serde(default)]
    lint: LintTable,
}

impl ProjectFile {
    pub(super) fn read(root: &Path) -> Result<Self, String> {
        Self::parse(&disk::read(&root.join("aic.toml"))?)
    }

    pub(super) fn parse(text: &str) -> Result<Self, String> {
        toml::from_str(text).map_err(|e| format!("aic.toml: {e}"))
    }

    pub(super) fn levels(&self) -> Result<Levels, String> {
        self.lint.levels()
    }

    /// The entry files of all sites.
    pub(super) fn entries(&self, root: &Path) -> Result<Vec<String>, String> {
        if self.project.sites.is_empty() {
            Ok(vec!["cluster.aic".to_owned()])
        } else {
            sites(root, &self.project.sites)
        }
    }

    /// The lock file path for an entry file. `sites` lists the entry files of all sites.
    pub(super) fn lock(&self, entry: &str, sites: &[String]) -> String {
        let site = site_name(entry, sites);
        let configured = self.build.lock.as_ref().map(|lock| lock.replace("{site}", site));
        configured.unwrap_or_else(|| crate::plan::lock::path(entry))
    }

    /// The settings of one entry file. `sites` lists the entry files of all sites.
    pub(super) fn target(
        &self,
        root: &Path,
        entry: &str,
        sites: &[String],
    ) -> Result<Target, String> {
        self.levels()?;
        let mut target = self.target_with(root, entry, sites);
        if is_current_directory_below(root) {
            target.out = root.join(&target.out);
        }
        Ok(target)
    }

    /// The directories that a site's bundle has with one site and with several, without their base.
    fn bundle_directories(&self, site: &str) -> [PathBuf; 2] {
        let pattern = self.build.out.as_deref().unwrap_or("build");
        let alone = PathBuf::from(pattern.replace("{site}", site));
        let among_others =
            if pattern.contains("{site}") { alone.clone() } else { alone.join(site) };
        [alone, among_others]
    }

    /// Each directory in which a build can have put a site's bundle, with any list of sites.
    #[cfg(not(target_arch = "wasm32"))]
    pub(super) fn possible_bundle_directories(&self, target: &Target) -> Vec<PathBuf> {
        let root = target.disk.root.as_path();
        // Before 0.14, a build in a subdirectory wrote its bundle there.
        let bases: &[&Path] = match self.build.out {
            Some(_) => &[root],
            None if is_current_directory_below(root) => &[root, Path::new("")],
            None => &[Path::new("")],
        };

        let mut directories = Vec::new();
        for base in bases {
            for site in [stem(&target.entry), target.entry.trim_end_matches(".aic")] {
                directories.extend(self.bundle_directories(site).map(|it| base.join(it)));
            }
        }

        // `build.out` can be new.
        if self.build.out.is_some() && !target.out.exists() {
            directories.extend(Self::default().possible_bundle_directories(target));
        }
        directories
    }

    pub(super) fn target_with(&self, root: &Path, entry: &str, sites: &[String]) -> Target {
        let site = site_name(entry, sites);
        let [alone, among_others] = self.bundle_directories(site);
        let out = if sites.len() > 1 { among_others } else { alone };
        Target {
            disk: Disk { root: root.to_owned() },
            out: if self.build.out.is_some() { root.join(out) } else { out },
            lock: self.lock(entry, sites),
            params: self.build.params.as_ref().map(|path| path.replace("{site}", site)),
            site: site.to_owned(),
            entry: entry.to_owned(),
            levels: self.levels().unwrap_or_default(),
        }
    }
}

/// Whether a command runs in a subdirectory of its project. It then uses the project's bundle.
fn is_current_directory_below(root: &Path) -> bool {
    match (Path::new(".").canonicalize(), root.canonicalize()) {
        (Ok(here), Ok(root)) => here != root && here.starts_with(root),
        _ => false,
    }
}

/// The value of `{site}`. It includes the directory if another site has the same file name.
fn site_name<'a>(entry: &'a str, sites: &[String]) -> &'a str {
    let is_ambiguous = sites.iter().any(|other| other != entry && stem(other) == stem(entry));
    if is_ambiguous { entry.trim_end_matches(".aic") } else { stem(entry) }
}

#[derive(Clone, Debug, Default, serde::Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ProjectTable {
    #[allow(dead_code, reason = "the name is informational only")]
    name: Option<String>,
    pub aic: Option<String>,
    #[serde(default)]
    pub sites: Vec<String>,
}

#[derive(Clone, Debug, Default, serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct BuildTable {
    out: Option<String>,
    /// The parameter file of each site.
    params: Option<String>,
    /// The lock file path of each site, such as `locks/{site}.lock`.
    lock: Option<String>,
}

#[derive(Clone, Debug, Default, serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct LintTable {
    #[serde(default)]
    allow: Vec<String>,
    #[serde(default)]
    warn: Vec<String>,
    #[serde(default)]
    deny: Vec<String>,
    /// The manifests and directories that `aic check DIR` leaves out.
    #[serde(default)]
    #[cfg_attr(
        target_arch = "wasm32",
        allow(dead_code, reason = "only the CLI reads directories")
    )]
    exclude: Vec<String>,
}

/// The settings for checking manifests in a directory.
#[cfg(not(target_arch = "wasm32"))]
#[derive(Default)]
pub(crate) struct ForManifests {
    pub has_design: bool,
    pub levels: Levels,
    excluded: Option<ignore::gitignore::Gitignore>,
}

#[cfg(not(target_arch = "wasm32"))]
impl ForManifests {
    pub fn excludes(&self, file: &str) -> bool {
        let (Some(excluded), Ok(file)) = (&self.excluded, std::path::absolute(file)) else {
            return false;
        };
        file.starts_with(excluded.path())
            && excluded.matched_path_or_any_parents(file, false).is_ignore()
    }
}

#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn for_manifests(directory: &Path) -> Result<ForManifests, String> {
    let has_own = directory.join("cluster.aic").is_file();
    let Some(root) = directory.ancestors().find(|dir| dir.join("aic.toml").is_file()) else {
        return Ok(ForManifests { has_design: has_own, ..ForManifests::default() });
    };
    let (project, mut patterns) =
        (ProjectFile::read(root)?, ignore::gitignore::GitignoreBuilder::new(root));
    let invalid = |error| format!("aic.toml, [lint]: {error}");
    for pattern in &project.lint.exclude {
        patterns.add_line(None, pattern).map_err(invalid)?;
    }
    let has_sites = !project.project.sites.is_empty() || root.join("cluster.aic").is_file();
    let excluded = Some(patterns.build().map_err(invalid)?);
    Ok(ForManifests { has_design: has_own || has_sites, levels: project.levels()?, excluded })
}

impl LintTable {
    fn levels(&self) -> Result<Levels, String> {
        let mut levels = Levels::default();
        for (level, rules) in
            [(Level::Allow, &self.allow), (Level::Warn, &self.warn), (Level::Deny, &self.deny)]
        {
            rules
                .iter()
                .try_for_each(|rule| levels.set(level, rule))
                .map_err(|e| format!("aic.toml, [lint]: {e}"))?;
        }
        Ok(levels)
    }
}

pub(super) fn check_version(wanted: Option<&str>) -> Result<(), String> {
    let Some(wanted) = wanted else { return Ok(()) };
    let current = env!("CARGO_PKG_VERSION");
    let Some(minimum) = Version::minimum_of(wanted) else {
        return Err(format!("aic.toml: `{wanted}` is not a version; write `aic = \"{current}\"`"));
    };

    if Some(minimum) > Version::parse(current) {
        return Err(format!("aic.toml requires aic {wanted}, but this is version {current}"));
    }
    Ok(())
}
