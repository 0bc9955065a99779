//! `aic lock`: records deployed hardware in the lock file. Also handles lock updates for `aic
//! build`.

mod update;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::Args;

use super::check::{report, verdict};
use super::options::{compile, compile_from, lock_of};
use super::previous::Previous;
use super::sides::split_allowed_impacts;
use super::upgrade::Upgrade;
use super::{CompileArgs, print_line, writing};
use crate::compare::Side;
use crate::generate::Compilation;
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::bundle::state::State;
use crate::generate::project::{Disk, Target, targets};
use crate::language::design::locked_versions::LockedVersions;
use crate::language::design::{Lock, LockedDevice, Minor, Remedy};
use crate::plan::lock::{
    header, merged, migrate, moves, of_bundle, planned, pruned, read_backwards, versions,
    without_gone, without_gone_networks, write,
};
use crate::rules;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::escape::shell_word;
use crate::support::base::folder::Folder;
use crate::support::base::names::count_of;
use crate::support::base::redact;
use crate::support::base::{Changed, Diagnostic, Severity, Sources};
use crate::support::disk;
use crate::support::transaction::Transaction;
use crate::support::versions::Pin;
pub(super) use update::available_updates;

#[derive(Args)]
pub struct Arguments {
    #[command(flatten)]
    design: super::line::DesignFile,
    /// Bundle that the cluster was installed from [default: the bundle in the output directory, if
    /// any]
    #[arg(long, value_name = "BUNDLE")]
    from: Option<PathBuf>,
    /// Release the names, addresses, rack units and ports of hardware that was removed from the
    /// design, and the addresses of removed networks.
    #[arg(long, conflicts_with = "from")]
    prune: bool,
    /// Convert the lock file of an older version without building. Compares with the bundle, if
    /// there is one.
    #[arg(long, group = "change", conflicts_with_all = ["from", "prune"])]
    defaults: bool,
    /// Raise the locked versions of these programs to the newest that aic knows, and show which
    /// nodes that drains [default: all programs]
    #[arg(long, value_name = "NAME", num_args = 0.., value_delimiter = ',', group = "change",
        value_parser = update::pin_parser(), conflicts_with_all = ["from", "prune"])]
    update: Option<Vec<Pin>>,
    /// Show the changes from `--defaults` or `--update` without writing the lock file.
    #[arg(long, requires = "change")]
    dry_run: bool,
    #[command(flatten)]
    common: CompileArgs,
}

/// A lock file in which one site would overwrite the assignments of another.
fn shared_lock(targets: &[Target]) -> Option<&str> {
    let mut seen = BTreeSet::new();
    targets.iter().map(|target| target.lock.as_str()).find(|path| !seen.insert(*path))
}

/// Writes the lock file of each design.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let targets = targets(arguments.design.path())?;
    if targets.len() > 1 && (arguments.from.is_some() || arguments.common.lock.is_some()) {
        return Err("the project has several designs; specify the entry file to lock".into());
    }
    if let Some(path) = shared_lock(&targets) {
        return Err(format!(
            "several sites have the lock file `{path}`; write `{{site}}` in `build.lock`"
        ));
    }

    let mut transaction = match arguments.dry_run {
        true => Transaction::default(),
        false => writing::begin(&targets, Vec::from_iter(arguments.from.as_deref()).as_slice())?,
    };
    arguments.from.as_deref().map_or(Ok(()), super::previous::require_readable)?;

    let mut lines = Vec::new();
    let code = if let Some(pins) = &arguments.update {
        update::raise_versions(&targets, pins, arguments, &mut transaction, &mut lines)?
    } else if arguments.defaults {
        upgrade_defaults(&targets, arguments, &mut transaction, &mut lines)?
    } else {
        lock_all(&targets, arguments, &mut transaction, &mut lines)?
    };

    if code == 0 {
        writing::commit(transaction, &targets[0].disk.root)?;
        lines.iter().try_for_each(|line| print_line(line).map(drop))?;
    }
    Ok(code)
}

/// Stages the lock file of each site. `lines` get what to print after they are written.
fn lock_all(
    targets: &[Target],
    arguments: &Arguments,
    transaction: &mut Transaction,
    lines: &mut Vec<String>,
) -> Result<i32, String> {
    for target in targets {
        let site = Site::new(target, &arguments.common)?;
        let (c, bundle) = match &arguments.from {
            Some(folder) => (compile(target, &arguments.common)?, Some(folder.as_path())),
            None => (site.compile()?, Previous::open(&site, &target.out)?.directory()),
        };
        let Some(lock) = next_lock(&site, &c, bundle, arguments)? else {
            return site.report_errors(c);
        };
        site.stage(transaction, &lock)?;

        if let Some(bundle) = bundle {
            let mut state = State::read(bundle);
            if !state.files.is_empty() || state.has_local_checksums() {
                state.locked = true;
                state.stage(transaction, bundle)?;
            }
        }

        if arguments.common.shows_status() {
            if arguments.prune {
                for network in networks(&c.design.lock).difference(&networks(&lock)) {
                    lines.push(format!("released the addresses of network `{network}`"));
                }
            }
            lines.push(format!("{} records {}", site.path, device_summary(&lock)));
        }
    }
    Ok(0)
}

/// Checks all sites before it converts any lock file.
fn upgrade_defaults(
    targets: &[Target],
    arguments: &Arguments,
    transaction: &mut Transaction,
    lines: &mut Vec<String>,
) -> Result<i32, String> {
    let (allowed, common) = &split_allowed_impacts(&arguments.common);
    let mut converted = Vec::new();
    let mut passes = true;

    for target in targets {
        let site = Site::new(target, common)?;
        let c = site.compile()?;
        site.must_exist(&c)?;
        if c.has_errors() {
            return site.report_errors(c);
        }
        if !c.design.lock.version().is_older() {
            print_line(&format!("{} already uses the latest defaults", site.path))?;
            continue;
        }

        if let Upgrade::Compared(upgrade) = Upgrade::of(&site, &c, &target.out, allowed)? {
            upgrade.print_impact(common)?;
            passes &= upgrade.passes();
        } else {
            migrate::keep_pod_network(&c.design)?;
            eprintln!("not checked: {} has no bundle, so nothing was compared", target.entry);
        }
        converted.push((site, next_entries(&c)));
    }

    if !passes || arguments.dry_run {
        return Ok(i32::from(!passes));
    }

    for (site, lock) in &converted {
        site.stage(transaction, lock)?;
        lines.push(format!("{} now has the defaults of aic {}", site.path, Minor::CURRENT));
    }
    Ok(0)
}

/// The lock with the new entries of the plan, and with this version.
pub(super) fn next_entries(c: &Compilation) -> Lock {
    let lock = Lock { accepted: Some(Minor::CURRENT), ..merged(&c.design.lock, &planned_lock(c)) };
    with_planned_versions(lock, c)
}

/// An older lock file gets its versions only from its bundle, until an upgrade has compared them.
fn with_planned_versions(mut lock: Lock, c: &Compilation) -> Lock {
    if !lock.version().is_older() {
        lock.versions = c.design.versions_to_lock();
    }
    lock
}

/// The versions that the bundle in a directory installs. There are none without a bundle.
pub(super) fn deployed_versions(folder: &Path) -> LockedVersions {
    let Some(bundle) = SavedBundle::open(folder) else { return LockedVersions::default() };
    Side { paths: bundle.paths.clone(), texts: &bundle }.deployed_versions()
}

/// Whether the bundle names a version for which the lock file has no entry.
pub(super) fn lacks_versions(c: &Compilation) -> bool {
    let planned = c.design.versions_to_lock();
    planned.0.keys().any(|key| c.design.lock.versions.get(key).is_none())
}

/// Computes the new lock. Returns `None` if errors in the design or lock file prevent this.
fn next_lock(
    site: &Site,
    c: &Compilation,
    bundle: Option<&Path>,
    arguments: &Arguments,
) -> Result<Option<Lock>, String> {
    let lock = &c.design.lock;
    let has =
        |predicate: fn(&Remedy) -> bool| lock.faults.iter().any(|error| predicate(&error.mend));
    let is_damaged = has(|fix| !matches!(fix, Remedy::Replan(_)));
    let needs_edit = has(|fix| matches!(fix, Remedy::ByHand(_))) && arguments.from.is_none();
    if !is_complete(c) || needs_edit || arguments.prune && is_damaged {
        return Ok(None);
    }

    let locked = match &arguments.from {
        Some(folder) if !is_bundle(folder) => {
            return Err(format!("{} does not contain a bundle", folder.display()));
        }
        Some(folder) => {
            let name = &c.design.cluster.name;
            let owner = crate::generate::bundle::owner(&Disk { root: folder.clone() });
            if let Some(owner) = owner.filter(|owner| owner != name) {
                return Err(format!(
                    "{} is the bundle of cluster `{owner}`, but the design is cluster `{name}`",
                    folder.display()
                ));
            }
            recover(c, folder)?
        }
        None if arguments.prune => return prune(site, c).map(Some),
        None if lock.exists && !has(|fix| *fix == Remedy::Rewrite) => {
            let mut lock = resolve_duplicates(site, c)?;
            if let Some(bundle) = bundle
                && lacks_versions(c)
            {
                lock.versions.complete_from(&deployed_versions(bundle));
            }
            lock
        }
        None => {
            let deployed = bundle.map_or(Ok(Lock::of([])), |bundle| recover(c, bundle))?;
            merged(&resolve_duplicates(site, c)?, &deployed)
        }
    };

    // Record the deployed hardware even if the design still conflicts with it.
    let planned = site.with_lock(&locked)?;
    if !planned.has_errors() {
        let lock = merged(&locked, &planned_lock(&planned));
        return Ok(Some(with_planned_versions(lock, &planned)));
    }
    if locked.things.is_empty() {
        return Ok(None);
    }

    if let (Some(bundle), None) = (bundle, &arguments.from)
        && !lock.exists
        && !c.has_errors()
    {
        return Err(outdated_bundle(site, bundle));
    }

    let problem =
        if c.has_errors() { "has errors" } else { "conflicts with the locked assignments" };
    eprintln!(
        "warning: {} {problem}, so only the deployed hardware is recorded; run `aic check`",
        site.target.entry
    );
    Ok(Some(locked))
}

/// Only the user knows whether the bundle is installed, or only an earlier draft.
fn outdated_bundle(site: &Site, bundle: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let bundle = bundle.strip_prefix(here).or(bundle.strip_prefix(".")).unwrap_or(bundle);
    let bundle = bundle.to_string_lossy();
    format!(
        "{} has changed since {bundle} was built, and conflicts with the hardware in that bundle, \
        so nothing was locked. If the bundle is installed, run `{}`. Otherwise, run `aic build` \
        first",
        site.target.entry,
        site.lock_command(&["--from", &bundle])
    )
}

/// Resolves duplicate lock entries by keeping the entry that causes fewer moves.
fn resolve_duplicates(site: &Site, c: &Compilation) -> Result<Lock, String> {
    let mut first = Lock::clone(&c.design.lock);
    if first.faults.iter().any(|error| error.mend == Remedy::Choose) {
        let last = read_backwards(&site.target.disk.read(&site.path).unwrap_or_default());
        let mut extra_moves: BTreeMap<String, i64> = BTreeMap::new();
        moves(&first, &planned_lock(c))
            .into_iter()
            .for_each(|moved| *extra_moves.entry(moved.path).or_default() += 1);
        moves(&last, &planned_lock(&site.with_lock(&last)?))
            .into_iter()
            .for_each(|moved| *extra_moves.entry(moved.path).or_default() -= 1);
        first
            .things
            .extend(last.things.into_iter().filter(|(path, _)| extra_moves.get(path) > Some(&0)));

        if first.rails != last.rails {
            let other = Lock { rails: last.rails, ..first.clone() };
            let errors = |lock| {
                site.with_lock(lock)
                    .map(|c| [Severity::Error, Severity::Warning].map(|severity| c.count(severity)))
            };
            if errors(&other)? < errors(&first)? {
                return Ok(other);
            }
        }
    }
    Ok(first)
}

fn is_bundle(folder: &Path) -> bool {
    folder.join("plan.json").is_file()
}

fn read_bundle(c: &Compilation, folder: &Path) -> Result<Lock, String> {
    let lock = of_bundle(&c.design, &Disk { root: folder.to_owned() });
    lock.map_err(|error| format!("{}/{error}", folder.display()))
}

/// Reads the bundle from which a lock file is written. A build must not refuse an edited bundle in
/// this way, because it is what repairs one.
fn recover(c: &Compilation, folder: &Path) -> Result<Lock, String> {
    let mut lock = read_bundle(c, folder)?;
    lock.versions = deployed_versions(folder);
    let name = folder.display();

    // A bundle does not show whether the existing switches have followed its numbering.
    let foreign = c.design.networks.iter().filter(|network| c.design.has_foreign_links(network));
    for network in foreign.map(|network| network.written_name()) {
        for device in lock.things.values_mut() {
            let addresses = &mut std::sync::Arc::make_mut(device).addresses;
            addresses.retain(|key, _| LockedDevice::network(key) != network);
        }
    }

    let has_assignments = |path: &str| {
        ["plan.json", "network/cables.csv", "network/addresses.csv"].contains(&path)
            || BundlePath(path).is_switch_configuration()
            || BundlePath(path).is_in(Folder::Rails)
    };

    let saved = SavedBundle::open(folder);
    if let Some(saved) = &saved {
        saved.require_intact(has_assignments).map_err(|error| format!("{name}/{error}"))?;
    }
    if is_bundle(folder) && saved.is_none_or(|saved| saved.lacks_checksums()) {
        eprintln!("warning: {name} has no checksums, so it was not checked for edits");
    }
    Ok(lock)
}

/// Removes stale entries before planning, because they can exhaust a network or leaf switch.
fn prune(site: &Site, c: &Compilation) -> Result<Lock, String> {
    site.must_exist(c)?;
    let with_old_networks = without_gone(&c.design, &c.topology);
    let lock = without_gone_networks(&c.design, &with_old_networks);

    // Addresses are released only if the hosts get a valid plan without them.
    let after = site.with_lock(&lock)?;
    if after.has_errors() {
        return Ok(with_old_networks);
    }
    let now = planned_lock(&after);
    Ok(merged(&pruned(&lock, &now), &now))
}

/// The networks that have an address in the lock.
fn networks(lock: &Lock) -> BTreeSet<&str> {
    let keys = lock.things.values().flat_map(|device| device.addresses.keys());
    keys.map(|key| LockedDevice::network(key)).into_set()
}

/// Returns whether the whole design was evaluated. If not, a declaration that appears to be removed
/// may just be invalid.
pub fn is_complete(c: &Compilation) -> bool {
    let is_from_rule = |d: &Diagnostic| rules::find(d.code).is_some() || d.code == "AIC0120";
    c.diagnostics.iter().all(|d| d.severity != Severity::Error || is_from_rule(d))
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

fn device_summary(lock: &Lock) -> String {
    let switches = lock.things.values().filter(|device| device.is_switch()).count();
    let hosts = lock.things.values().filter(|device| device.name.is_some() && !device.is_switch());
    let hosts = count_of(hosts.count(), "host");
    match switches {
        0 => hosts,
        1 => format!("{hosts} and 1 switch"),
        _ => format!("{hosts} and {switches} switches"),
    }
}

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
        super::options::require_lock(&self.path, c)
    }

    /// Compiles the design as the next build would.
    pub fn compile(&self) -> Result<Compilation, String> {
        self.compile_beside(&self.target.out)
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
            && let Some(disk) = Previous::open(self, bundle)?.disk()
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
            let current = self.sources(&self.target.out)?.read(&self.path).unwrap_or_default();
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

    /// Prints the errors that prevent writing the lock file.
    pub fn report_errors(&self, c: Compilation) -> Result<i32, String> {
        let verdict = verdict(&c);
        report(&[(self.target.clone(), c)], self.common)?;
        eprintln!("{}: {verdict}; {} was not written", self.target.entry, self.path);
        Ok(1)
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
            eprintln!("{} is out of date; run `aic build` to update it", self.path);
        }
        Ok(!is_outdated)
    }
}
