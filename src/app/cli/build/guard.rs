//! The one guard for what is deployed: it compares the previous bundle with the new plan.
//!
//! If a lock file was meant to prevent a difference, the build stops. Otherwise, it warns.

use std::path::Path;

use crate::app::sites::site::{Site, deployed_versions, lacks_versions};
use crate::generate::bundle::backup::Backups;
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::bundle::state::State;
use crate::generate::{Compilation, bundle, lower};
use crate::plan::lock::deployed::Differences;
use crate::plan::lock::{Price, is_recorded, planned};
use crate::support::base::Sources;
use crate::support::base::bundle_path::{BundlePath, PLAN};
use crate::support::base::escape::shell_word;
use crate::support::base::names::{count_of, some_of};
use crate::support::disk::Disk;

const TABLES: [&str; 2] = ["network/cables.csv", "network/addresses.csv"];

pub(super) struct Guard<'a> {
    pub site: Site<'a>,
    /// The directory of the previous bundle.
    pub dir: &'a Path,
    pub c: &'a Compilation,
}

/// The previous bundle. Its tables can have hundreds of megabytes, so unchanged ones are left out.
struct Previous {
    disk: Disk,
    /// The files that a build has written.
    written: Vec<String>,
    has_same_tables: bool,
}

impl Previous {
    fn is_left_out(&self, path: &str) -> bool {
        self.has_same_tables && TABLES.contains(&path)
    }
}

impl Sources for Previous {
    fn read(&self, path: &str) -> Option<String> {
        if self.is_left_out(path) { None } else { self.disk.read(path) }
    }

    fn fault(&self, path: &str) -> Option<String> {
        let is_missing = self.written.iter().any(|written| written == path);
        let fault = || {
            self.disk
                .fault(path)
                .or_else(|| is_missing.then(|| format!("{path}: the file is missing")))
        };
        if self.is_left_out(path) { None } else { fault() }
    }
}

impl Guard<'_> {
    fn differences(&self, has_same_tables: bool) -> Result<Differences, String> {
        let state = State::read(self.dir);
        let mut written = Vec::from_iter(state.files.keys().cloned());
        // A checkout can have removed a file since the last build here.
        written.retain(|path| {
            self.dir.join(path).exists() || !state.is_committed(self.dir, bundle::write::INDEX)
        });
        let previous = Previous { disk: Disk { root: self.dir.into() }, written, has_same_tables };
        Differences::between(&previous, &self.c.design, &self.c.topology)
            .map_err(|error| format!("{}/{error}", self.dir.display()))
    }

    /// Fails if the bundle was locked, and the lock file no longer keeps all that it deployed.
    pub fn check(&self) -> Result<(), String> {
        let (lock, disk) = (&self.c.design.lock, Disk { root: self.dir.into() });
        let was_locked = State::read(self.dir).locked;
        if !was_locked || lock.exists && self.site.has_overrides() {
            return Ok(());
        }
        if self.is_all_locked() {
            return self.check_versions();
        }

        let found =
            self.differences(lower::network::is_cabled_as(self.c, &disk)).map_err(|error| {
                format!(
                    "the bundle was built with a lock file, but its assignments cannot be checked: \
                {error}. Nothing was written. Restore the lock file from Git. If the cluster is \
                not deployed, delete the bundle instead"
                )
            })?;
        self.refusal(&found).map_or_else(|| self.check_versions(), Err)
    }

    /// Fails if a version changes only because its line in the lock file is lost.
    fn check_versions(&self) -> Result<(), String> {
        let design = &self.c.design;
        // An older lock file has already got what its bundle shows.
        if design.lock.version().is_older() || !lacks_versions(self.c) {
            return Ok(());
        }

        let deployed = deployed_versions(self.dir);
        let mut changes = Vec::new();
        for pinned in design.pinned_versions() {
            let is_intended = pinned.is_stated || design.lock.versions.get(&pinned.key).is_some();
            let old = deployed.get(&pinned.key).filter(|old| *old != pinned.version);
            if let Some(old) = old
                && !is_intended
            {
                changes.push(format!("{} changes from {old} to {}", pinned.key, pinned.version));
            }
        }

        if changes.is_empty() {
            return Ok(());
        }
        Err(self.refusal_text("lacks entries for versions", &changes))
    }

    /// Whether the lock file has every value of the plan, so that no difference is an accident.
    fn is_all_locked(&self) -> bool {
        let (lock, plan) = (&self.c.design.lock, planned(&self.c.design, &self.c.topology));
        lock.exists
            && is_recorded(lock, plan)
            && plan.rails.networks.keys().all(|path| lock.rails.networks.contains_key(path))
            && plan.rails.pools.keys().all(|name| lock.rails.pools.contains_key(name))
    }

    fn refusal(&self, found: &Differences) -> Option<String> {
        let effects = assignments(found);
        if effects.is_empty() {
            return None;
        }

        let gap = match found.moves.first() {
            Some(first) => format!("lacks entries for `{}`", first.path),
            None => "lacks entries for the rails".into(),
        };
        Some(self.refusal_text(&gap, &effects))
    }

    /// `gap` says what an existing lock file lacks.
    fn refusal_text(&self, gap: &str, effects: &[String]) -> String {
        let state = if self.c.design.lock.exists { gap } else { "is missing" };
        let (path, effects) = (&self.site.path, effects.join("; "));
        let dir = self.dir.to_string_lossy();
        let dir = shell_word(&dir);
        format!(
            "{dir} was built with a lock file, but {path} {state}: {effects}. Nothing was written. \
            Restore the lock file from Git, or run `{}`. If the cluster is not deployed, delete \
            {dir} instead",
            self.site.lock_command(&["--from", &self.dir.to_string_lossy()])
        )
    }

    /// Warns of the differences, and saves the previous bundle if this version cannot build it
    /// again. `replaced` has the files that are about to change. Returns a note about the copy.
    pub fn before_replacing(
        &self,
        replaced: &[&str],
        backups: &mut Backups,
    ) -> Result<Option<String>, String> {
        let is_first = !self.dir.join(PLAN).exists() && State::read(self.dir).files.is_empty();
        if replaced.is_empty() || is_first {
            return Ok(None);
        }

        // Comparing the cables of a large cluster takes as long as building it.
        let has_same_tables = !TABLES.iter().any(|table| replaced.contains(table));
        if !has_same_tables
            || replaced.contains(&PLAN)
            || replaced.iter().any(|path| BundlePath(path).holds_objects())
        {
            match self.differences(has_same_tables) {
                Ok(found) => self.warn(&found),
                Err(error) => {
                    notify!("warning: the previous assignments were not checked: {error}")
                }
            }
        }

        let Some(saved) = SavedBundle::open(self.dir) else { return Ok(None) };
        let version = match (&saved.written_by, saved.version()) {
            (Some(version), _) if version == env!("CARGO_PKG_VERSION") => return Ok(None),
            _ if !replaced.contains(&PLAN) && !replaced.contains(&"aic.map.json") => {
                return Ok(None);
            }
            (Some(version), _) => version.clone(),
            (None, Ok(Some(version))) if version.is_older() => version.to_string(),
            (None, _) => return Ok(None),
        };

        let copy = backups
            .add_bundle(&saved.paths)
            .map_err(|error| format!("cannot save the previous bundle: {error}"))?;
        let name = copy.to_string_lossy();
        Ok(Some(format!(
            "note: the bundle of aic {version} is saved in {name}; to plan the upgrade, run `aic \
             rollout {} {}`",
            shell_word(&name),
            shell_word(&self.dir.to_string_lossy())
        )))
    }

    fn warn(&self, found: &Differences) {
        let is_locked = self.c.design.lock.exists;
        let mut lines = Vec::new();
        if !found.renumbered.is_empty() {
            let hosts = count_of(found.renumbered.len(), "host");
            lines.push(format!(
                "this build changes the address of {hosts}: {}",
                some_of(&found.renumbered)
            ));
        }
        if !assignments(found).is_empty() && self.site.common.shows_status() {
            lines.push(format!(
                "this plan differs from the previous bundle in {}: {}",
                self.dir.display(),
                assignments(found).join("; ")
            ));
        }
        lines.iter().for_each(|line| notify!("warning: {line}"));

        if lines.is_empty() {
            return;
        }
        let remedy = if is_locked {
            "undo your edit of the design or the lock file, and run `aic build` again"
        } else {
            "undo your edit, run `aic build` and `aic lock`, and make the edit again"
        };
        notify!("  help: if the cluster is installed, {remedy}");
    }
}

/// The changed assignments of devices and rails, as clauses.
fn assignments(found: &Differences) -> Vec<String> {
    let mut clauses = Vec::new();
    if !found.moves.is_empty() {
        clauses.push(Price::of(&found.moves).to_string());
    }
    if !found.rails.is_empty() {
        clauses.push(format!("{} change", some_of(&found.rails)));
    }
    clauses
}
