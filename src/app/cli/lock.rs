//! `aic lock`: records deployed hardware in the lock file.

mod update;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::Args;

use super::check::{report, verdict};
use super::options::compile;
use super::{CompileArgs, print_line, upgrade, writing};
use crate::app::sites::allowance::split_allowed_impacts;
use crate::app::sites::places::require_default_place;
use crate::app::sites::previous::require_readable;
use crate::app::sites::site::{
    Site, deployed_versions, is_bundle, lacks_versions, next_entries, planned_lock,
    with_planned_versions,
};
use crate::app::sites::upgrade::Upgrade;
use crate::generate::Compilation;
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::bundle::state::State;
use crate::generate::project::{Disk, Target, targets};
use crate::language::design::{Lock, LockedDevice, Minor, Remedy};
use crate::plan::lock::{
    merged, migrate, moves, of_bundle, pruned, read_backwards, without_gone, without_gone_networks,
};
use crate::rules;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::folder::Folder;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Severity, Sources};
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
    match &arguments.from {
        Some(bundle) => require_readable(bundle)?,
        None => targets.iter().try_for_each(|it| require_default_place(it, &arguments.common))?,
    }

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
            None => (site.compile()?, site.previous(&target.out)?.directory()),
        };
        let Some(lock) = next_lock(&site, &c, bundle, arguments)? else {
            return report_errors(&site, c);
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
            return report_errors(&site, c);
        }
        if !c.design.lock.version().is_older() {
            print_line(&format!("{} already uses the latest defaults", site.path))?;
            continue;
        }

        if let Upgrade::Compared(compared) = Upgrade::of(&site, &c, &target.out, allowed)? {
            upgrade::print_impact(&compared, common)?;
            passes &= upgrade::passes(&compared);
        } else {
            migrate::keep_pod_network(&c.design)?;
            notify!("not checked: {} has no bundle, so nothing was compared", target.entry);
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
    notify!(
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
        notify!("warning: {name} has no checksums, so it was not checked for edits");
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

/// Prints the errors that prevent writing the lock file.
pub fn report_errors(site: &Site, c: Compilation) -> Result<i32, String> {
    let verdict = verdict(&c);
    report(&[(site.target.clone(), c)], site.common)?;
    notify!("{}: {verdict}; {} was not written", site.target.entry, site.path);
    Ok(1)
}
