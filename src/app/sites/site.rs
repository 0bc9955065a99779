//! A design together with its lock file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::places;
use super::previous::Previous;
use crate::app::compiling::CompileArgs;
use crate::app::compiling::options::{compile_from, lock_of, require_lock};
use crate::compare::Side;
use crate::generate::Compilation;
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::project::Target;
use crate::language::design::locked_versions::LockedVersions;
use crate::language::design::{Lock, Minor};
use crate::plan::lock::{header, merged, migrate, planned, versions, write};
use crate::support::base::escape::shell_word;
use crate::support::base::{Changed, Sources, redact};
use crate::support::disk;
use crate::support::transaction::Transaction;

/// A design and the path of its lock file.
pub struct Site<'a> {
    pub target: &'a Target,
    pub common: &'a CompileArgs,
    pub path: String,
}

impl<'a> Site<'a> {
    /// Creates a site that uses the lock file set by the project or by `--lock`.
    pub fn new(target: &'a Target, common: &'a CompileArgs) -> Result<Self, String> {
        Ok(Self { target, common, path: lock_of(target, common)? })
    }

    /// Whether a directory has this site's own past.
    pub fn previous<'d>(&self, directory: &'d Path) -> Result<Previous<'d>, String> {
        Previous::open(self.target, self.common, directory)
    }

    /// Compiles the design with `lock` instead of the lock file on disk.
    pub fn with_lock(&self, lock: &Lock) -> Result<Compilation, String> {
        let texts = [(self.path.clone(), write(lock))].into();
        compile_from(&Changed { rest: &self.target.disk, texts }, self.target, self.common)
    }

    /// Returns whether parameters are overridden without `--lock`. Such one-off builds must not
    /// change the default lock file.
    pub fn has_overrides(&self) -> bool {
        let CompileArgs { lock, set, params, .. } = self.common;
        lock.is_none() && !(set.is_empty() && params.is_empty())
    }

    /// Adds the lock file to a transaction.
    pub fn stage(&self, transaction: &mut Transaction, lock: &Lock) -> Result<(), String> {
        if self.has_overrides() {
            let path = &self.path;
            return Err(format!(
                "`--set` and `--params` require an explicit lock file; pass `--lock {path}` or \
                another path"
            ));
        }
        let old = self.target.disk.read_text(&self.path).transpose()?;
        if old.is_some_and(|text| !crate::plan::lock::is_replaceable(&text)) {
            return Err(format!(
                "{} is not a lock file that this version can read, so it was not replaced; \
                 choose another name, or delete the file",
                self.path
            ));
        }

        transaction.replace(&self.target.disk.root.join(&self.path), &write(lock))
    }

    /// Fails if the design has no lock file.
    pub fn must_exist(&self, c: &Compilation) -> Result<(), String> {
        require_lock(&self.path, c)
    }

    /// Compiles the design as the next build would.
    pub fn compile(&self) -> Result<Compilation, String> {
        self.compile_beside(&self.bundle_directory()?)
    }

    /// Where the site's bundle is, even if a build would ask to move it.
    pub fn bundle_directory(&self) -> Result<PathBuf, String> {
        places::current_directory(self.target, self.common)
    }

    pub fn compile_beside(&self, bundle: &Path) -> Result<Compilation, String> {
        compile_from(&self.sources(bundle)?, self.target, self.common)
    }

    /// The project's files. An older lock file gets the entries that it lacks from the bundle.
    pub fn sources(&self, bundle: &Path) -> Result<Changed<'a>, String> {
        // The header is the first line, and the file can have many megabytes.
        let file = self.target.disk.root.join(&self.path);
        let start = disk::read_start(&file, 64).unwrap_or_default();
        let is_current = start.starts_with(header(Minor::CURRENT).as_bytes());

        let mut texts = BTreeMap::new();
        if !is_current
            && let Some(text) = self.target.disk.read(&self.path)
            && migrate::is_older(&text)
            && let Some(disk) = self.previous(bundle)?.disk()
        {
            let completed = migrate::completed(&text, &disk, &deployed_versions(bundle));
            let completed = completed.map_err(|error| format!("{}/{error}", bundle.display()))?;
            texts.insert(self.path.clone(), completed);
        }
        Ok(Changed { rest: &self.target.disk, texts })
    }

    /// The files of an earlier revision. If its lock file is older, it gets the versions of the
    /// working tree. With the newest ones, the upgrade would seem to lower them.
    pub fn sources_of_revision<'r>(&self, files: &'r dyn Sources) -> Result<Changed<'r>, String> {
        let mut texts = BTreeMap::new();
        if let Some(text) = files.read(&self.path).filter(|text| migrate::is_older(text)) {
            let current =
                self.sources(&self.bundle_directory()?)?.read(&self.path).unwrap_or_default();
            let lines = versions::missing_lines(&text, &versions::in_text(&current));
            texts.insert(self.path.clone(), format!("{}\n{lines}", text.trim_end()));
        }
        Ok(Changed { rest: files, texts })
    }

    /// The directory of the deployed bundle, for a build into `out`. A build that converts the
    /// lock file must not avoid the comparison by writing elsewhere.
    pub fn deployed_bundle<'p>(&'p self, out: &'p Path, has_older_lock: bool) -> &'p Path {
        let CompileArgs { lock, set, params, .. } = self.common;
        let is_default = lock.is_none() && set.is_empty() && params.is_empty();
        if has_older_lock && is_default && !is_bundle(out) { &self.target.out } else { out }
    }

    /// Why a build cannot convert an older lock file. `how` says what to do instead.
    pub fn older_lock(&self, c: &Compilation, how: &str) -> String {
        let version = c.design.lock.version();
        format!("{} has the defaults of aic {version}, so nothing was written. {how}", self.path)
    }

    /// The command that writes this lock file, with some further arguments.
    pub fn lock_command(&self, arguments: &[&str]) -> String {
        let words = ["aic", "lock"].iter().chain(arguments);
        let mut words = Vec::from_iter(words.map(|word| shell_word(word).into_owned()));
        words.extend(self.options());

        let (entry, here) = (
            self.target.disk.root.join(&self.target.entry),
            std::env::current_dir().unwrap_or_default(),
        );
        let entry = entry.strip_prefix(here).or(entry.strip_prefix(".")).unwrap_or(&entry);
        words.push(shell_word(&entry.to_string_lossy()).into());
        words.join(" ")
    }

    /// The options that select this environment, as shell words.
    pub fn options(&self) -> Vec<String> {
        let mut words = Vec::new();
        let mut option =
            |name: &str, value: &str| words.extend([name.into(), shell_word(value).into()]);

        let CompileArgs { lock, set, params, .. } = self.common;
        params.iter().for_each(|file| option("--params", &file.to_string_lossy()));
        for pair in set {
            // A message must not repeat a string, which can be a credential.
            match pair.split_once('=') {
                Some((name, value)) if !redact::is_amount(value) => {
                    option("--set", &format!("{name}=VALUE"))
                }
                _ => option("--set", pair),
            }
        }
        if lock.is_some() || self.has_overrides() {
            option("--lock", &self.path);
        }
        words
    }

    /// Returns the lock with new entries added, or `None` if the lock file is up to date or absent.
    fn updated_lock(&self, c: &Compilation) -> Option<Lock> {
        let lock = c.design.lock.exists.then(|| next_entries(c))?;

        (self.target.disk.read(&self.path) != Some(write(&lock))).then_some(lock)
    }

    /// Adds new entries to the lock file during a build, which has checked any upgrade.
    pub fn update(&self, transaction: &mut Transaction, c: &Compilation) -> Result<(), String> {
        if self.has_overrides() {
            return Ok(());
        }

        self.updated_lock(c).map_or(Ok(()), |lock| self.stage(transaction, &lock))
    }

    /// Returns whether the lock file is up to date, and prints a message if it is not.
    pub fn is_current(&self, c: &Compilation) -> Result<bool, String> {
        self.must_exist(c)?;
        let is_outdated = self.updated_lock(c).is_some_and(|mut lock| {
            // A new job has no deployed name to keep.
            lock.jobs.0.retain(|name, _| c.design.lock.jobs.0.contains_key(name));

            let text = self.target.disk.read(&self.path).unwrap_or_default();
            text.lines().map(str::trim).filter(|line| !line.is_empty()).ne(write(&lock).lines())
        });
        if is_outdated {
            notify!("{} is out of date; run `aic build` to update it", self.path);
        }
        Ok(!is_outdated)
    }
}

/// The lock with the new entries of the plan, and with this version.
pub fn next_entries(c: &Compilation) -> Lock {
    let lock = Lock { accepted: Some(Minor::CURRENT), ..merged(&c.design.lock, &planned_lock(c)) };
    with_planned_versions(lock, c)
}

/// An older lock file gets its versions only from its bundle, until an upgrade has compared them.
pub fn with_planned_versions(mut lock: Lock, c: &Compilation) -> Lock {
    if !lock.version().is_older() {
        lock.versions = c.design.versions_to_lock();
    }
    lock
}

/// The versions that the bundle in a directory installs. There are none without a bundle.
pub fn deployed_versions(folder: &Path) -> LockedVersions {
    let Some(bundle) = SavedBundle::open(folder) else { return LockedVersions::default() };
    Side { paths: bundle.paths.clone(), texts: &bundle }.deployed_versions()
}

/// Whether the bundle names a version for which the lock file has no entry.
pub fn lacks_versions(c: &Compilation) -> bool {
    let planned = c.design.versions_to_lock();
    planned.0.keys().any(|key| c.design.lock.versions.get(key).is_none())
}

pub fn is_bundle(folder: &Path) -> bool {
    folder.join("plan.json").is_file()
}

/// Returns the lock entries for the current plan.
pub fn planned_lock(c: &Compilation) -> Lock {
    let flavors = c.nodes.admission.quotas.locked(&c.design);
    Lock {
        flavors,
        jobs: crate::generate::lower::locked_jobs(c),
        ..planned(&c.design, &c.topology).clone()
    }
}
