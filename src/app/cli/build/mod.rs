//! `aic build`.

mod guard;
mod nics;
mod only;
mod summary;

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use clap::{Args, ValueEnum};
use serde::Serialize;

use super::check::{exit_code, report, report_failure, verdict};
use super::options::check;
use super::{CompileArgs, lock, print_json, print_line, print_with, progress, upgrade, writing};
use crate::app::sites::allowance::{Allowance, split_allowed_impacts};
use crate::app::sites::places;
use crate::app::sites::previous::{Previous, require_readable};
use crate::app::sites::side::load_bundle;
use crate::app::sites::site::Site;
use crate::app::sites::upgrade::{Compared, Upgrade};
use crate::compare::report::text;
use crate::compare::{Side, compare};
use crate::generate::bundle::{Part, has_mode};
use crate::generate::lower::Artifacts;
use crate::generate::project::{self, Target};
use crate::generate::{Compilation, bundle, lower};
use crate::language::design::Design;
use crate::rules::{levels::Levels, pipeline::Stage};
use crate::support::disk;
use crate::support::transaction::Transaction;
use guard::Guard;
use summary::summary;

#[derive(Args, Clone)]
pub struct Arguments {
    #[command(flatten)]
    design: super::line::DesignFile,
    /// Output directory for the bundle.
    #[arg(short, long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the design or plan as JSON instead of writing the bundle.
    #[arg(long, value_enum)]
    emit: Option<Emit>,
    /// Check that the bundle is up to date without writing it. If it is not, show the differences
    /// and fail.
    #[arg(long, conflicts_with = "emit")]
    check: bool,
    /// Write only these directories and files of the bundle, such as
    /// `kubernetes/workloads,kubernetes/scheduling`, and leave the rest unchanged.
    #[arg(long, value_name = "PATHS", value_delimiter = ',', conflicts_with = "emit")]
    only: Vec<String>,
    /// Fail if the lock file needs an update, instead of updating it.
    #[arg(long)]
    locked: bool,

    #[command(flatten)]
    common: CompileArgs,
}

/// The design as versioned JSON.
#[derive(Serialize)]
struct Emitted<'a> {
    format: u32,
    #[serde(flatten)]
    design: &'a Design,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Emit {
    /// The evaluated design.
    Design,
    /// The contents of plan.json.
    Plan,
}

impl Arguments {
    fn is_writing(&self) -> bool {
        self.emit.is_none() && !self.check
    }
}

/// The files that the build changes, and what it prints after it has changed them.
struct Pending {
    transaction: Transaction,
    lines: Vec<String>,
}

/// Runs the command.
pub fn run(arguments: &Arguments) -> Result<i32, String> {
    let (allowed, common) = split_allowed_impacts(&arguments.common);
    let arguments = &Arguments { common: common.showing_advice(false), ..arguments.clone() };

    let targets = project::targets(arguments.design.path())?;
    let multi_site = targets.len() > 1;
    let dirs = Vec::from_iter(targets.iter().map(|it| output_dir(arguments, it, multi_site)));
    let transaction = if arguments.is_writing() {
        writing::begin(&targets, &Vec::from_iter(dirs.iter().map(PathBuf::as_path)))?
    } else {
        dirs.iter().try_for_each(|dir| require_readable(dir))?;
        Transaction::default()
    };
    if arguments.emit.is_none() {
        require_places(&targets, &dirs, arguments)?;
    }
    let mut pending = Pending { transaction, lines: Vec::new() };

    let sites = targets.into_iter().zip(&dirs);
    let checked = sites.map(|(target, dir)| check_target(target, dir, arguments, &mut pending));
    let (compilations, bundles): (Vec<_>, Vec<_>) = checked.collect::<Result<_, _>>()?;
    match arguments.emit {
        Some(emit) => print(emit, &compilations, &arguments.common),
        None => finish(compilations, bundles, &allowed, arguments, pending),
    }
}

/// Fails if a site would get a second bundle, or a bundle inside another.
fn require_places(
    targets: &[Target],
    dirs: &[PathBuf],
    arguments: &Arguments,
) -> Result<(), String> {
    for (target, dir) in targets.iter().zip(dirs) {
        let candidates = match &arguments.out {
            Some(out) => vec![out.clone(), out.join(&target.site)],
            None => target.possible_bundle_directories(),
        };
        places::require_place(target, &arguments.common, dir, candidates)?;
    }
    dirs.iter().try_for_each(|dir| places::require_not_nested(dir))
}

/// Writes the bundles or, with `--check`, compares them with the bundles on disk.
fn finish(
    mut compilations: Vec<(Target, Compilation)>,
    bundles: Vec<Option<Artifacts>>,
    allowed: &[Allowance],
    arguments: &Arguments,
    mut pending: Pending,
) -> Result<i32, String> {
    let common = &arguments.common;
    let artifacts = lower_all(&mut compilations, bundles, arguments)?;
    let code = exit_code(&compilations, common);
    if code != 0 || artifacts.len() != compilations.len() {
        report(&compilations, common)?;
        print_failures(&compilations, common);
        return Ok(code.max(1));
    }

    // No site is written unless the upgrades of all sites pass.
    let sites = Vec::from_iter(
        compilations
            .iter()
            .map(|(target, c)| (target, c, output_dir(arguments, target, compilations.len() > 1))),
    );
    let upgrades =
        sites.iter().map(|(target, c, dir)| compare_upgrade(target, c, dir, allowed, arguments));
    let upgrades = upgrades.collect::<Result<Vec<_>, _>>()?;
    if upgrades.iter().flatten().filter(|compared| !upgrade::passes(compared)).count() > 0 {
        return Ok(1);
    }

    // A refused upgrade must not print a report without errors.
    report(&compilations, common)?;

    let mut stale = false;
    for (((target, c, dir), artifacts), upgrade) in sites.iter().zip(artifacts).zip(upgrades) {
        let files = files_for(dir, artifacts, c, arguments)?;
        if let Some(upgrade) = upgrade {
            upgrade::print_impact(&upgrade, common)?;
            upgrade::print_rollout(&upgrade, dir);
        }
        stale |= !(update_lock(target, c, arguments, &mut pending.transaction)?
            && stage_or_check(target, dir, files, c, arguments, &mut pending)?);
    }

    if let Some((target, _, dir)) = sites.first()
        && arguments.is_writing()
        && !stale
    {
        // A build that changes only its bundle also works in a read-only project.
        let place = if pending.transaction.is_within(dir) { dir } else { &target.disk.root };
        writing::commit(pending.transaction, place)?;
        if common.shows_status() {
            pending.lines.iter().try_for_each(|line| print_line(line).map(drop))?;
        }
    }

    // The process ends here, and freeing a large plan takes time.
    std::mem::forget(compilations);
    Ok(i32::from(stale))
}

/// Compares a site with the bundle of an older version. Fails if this build cannot upgrade it.
fn compare_upgrade(
    target: &Target,
    c: &Compilation,
    dir: &Path,
    allowed: &[Allowance],
    arguments: &Arguments,
) -> Result<Option<Box<Compared>>, String> {
    let site = Site::new(target, &arguments.common)?;
    if c.design.lock.version().is_older() && (arguments.locked || !arguments.only.is_empty()) {
        let option = if arguments.locked { "--locked" } else { "--only" };
        let command = site.lock_command(&["--defaults"]);
        let how = format!("To upgrade it, run `aic build` without `{option}`, or `{command}`");
        return Err(site.older_lock(c, &how));
    }
    if arguments.check {
        return Ok(None);
    }

    match Upgrade::of(&site, c, dir, allowed)? {
        Upgrade::None => Ok(None),
        Upgrade::Compared(compared) => Ok(Some(compared)),
        Upgrade::Blind => {
            let how = format!(
                "The upgrade must be compared with the deployed bundle, but {} has none. Restore \
                 that bundle, or build the deployed commit with the old aic. If nothing is \
                 deployed, run `{}`",
                dir.display(),
                site.lock_command(&["--defaults"])
            );
            Err(site.older_lock(c, &how))
        }
    }
}

/// Adds new entries to the lock file, if allowed. Returns whether the build can continue.
fn update_lock(
    target: &Target,
    c: &Compilation,
    arguments: &Arguments,
    transaction: &mut Transaction,
) -> Result<bool, String> {
    let site = Site::new(target, &arguments.common)?;
    if arguments.locked {
        return site.is_current(c);
    }
    if !arguments.check {
        site.update(transaction, c)?;
    }
    Ok(true)
}

/// Checks a design. Also returns the bundle if the check generated it.
fn check_target(
    target: Target,
    dir: &Path,
    arguments: &Arguments,
    pending: &mut Pending,
) -> Result<((Target, Compilation), Option<Artifacts>), String> {
    let common = &arguments.common;
    let site = Site::new(&target, common)?;
    let previous = site.previous(dir)?;

    let mut sources = site.sources(site.deployed_bundle(dir, true))?;
    if arguments.is_writing()
        && let Some(dir) = previous.directory()
        && let Some(table) = nics::import_macs(&target, dir, common)?
    {
        pending.transaction.replace(&target.disk.root.join(&table.name), &table.text)?;
        pending.lines.push(table.message);
        sources.texts.insert(table.name, table.text);
    }
    let mut checked = check(&sources, &target, common)?;

    // An invalid design can lack the name by which its bundle is known.
    let c = &mut checked.compilation;
    if c.has_errors() || arguments.emit.is_some() {
        return Ok(((target, checked.compilation), checked.bundle));
    }

    if let Previous::Foreign(reason) = previous {
        return Err(reason);
    }
    if !arguments.check {
        Guard { site, dir, c }.check()?;
    }

    // The checked bundle lacks the PVCs that the previous one adds.
    if bundle::claims::retain(c, &disk::Disk { root: dir.to_owned() }) {
        checked.bundle = None;
    }
    note_kept_claims(c);
    Ok(((target, checked.compilation), checked.bundle))
}

fn note_kept_claims(c: &Compilation) {
    for volume in &c.design.volumes {
        // Namespaces that the design does not state come from the previous bundle.
        if !volume.namespaces.is_empty() && volume.at.set("namespaces").is_none() {
            notify!(
                "note: no workload mounts volume `{}`, so its PVC is kept from the previous \
                bundle; add `namespaces = {:?}` to the volume to record this in the design",
                volume.name,
                volume.namespaces
            );
        }
    }
}

/// Generates artifacts if all designs are valid, and validates them against the `--schemas` CRDs.
fn lower_all(
    compilations: &mut [(Target, Compilation)],
    bundles: Vec<Option<Artifacts>>,
    arguments: &Arguments,
) -> Result<Vec<Artifacts>, String> {
    let crds = arguments.common.schemas.as_deref().map(super::options::read_crds).transpose()?;
    if exit_code(compilations, &arguments.common) != 0 {
        return Ok(Vec::new());
    }
    let both = compilations.iter_mut().zip(bundles);
    let artifacts = both.map(|((target, c), bundle)| {
        artifacts_of(
            c,
            bundle,
            crds.as_deref(),
            &super::options::levels(target, &arguments.common)?,
        )
    });
    artifacts.collect()
}

fn artifacts_of(
    c: &mut Compilation,
    bundle: Option<Artifacts>,
    crds: Option<&[(String, String)]>,
    levels: &Levels,
) -> Result<Artifacts, String> {
    let bundle = bundle.unwrap_or_else(|| lower::prepared(c));
    let artifacts = lower::mirrored(c, bundle);
    if let Some(crds) = crds {
        c.report(Stage::Command, crate::generate::check::against_crds(&artifacts, crds)?, levels);
    }
    Ok(artifacts)
}

fn print_failures(compilations: &[(Target, Compilation)], common: &CompileArgs) {
    if common.shows_status() {
        for (target, compilation) in compilations {
            notify!("{}: {}; no files were written", target.entry, verdict(compilation));
        }
    }
}

/// Renders the files that `--only` selects.
fn files_for(
    dir: &Path,
    artifacts: Artifacts,
    c: &Compilation,
    arguments: &Arguments,
) -> Result<bundle::Files, String> {
    if arguments.common.timings {
        print_size(&artifacts);
    }
    if !arguments.only.is_empty() && arguments.common.shows_status() {
        only::print_missing(&artifacts, &Part::new(&arguments.only));
    }
    let (all, old) = (bundle::render(artifacts, c), disk::Disk { root: dir.to_owned() });
    Part::new(&arguments.only).of(all, &c.design.cluster.name, &old).map_err(super::path_error(dir))
}

/// Stages or checks a bundle. Returns whether the bundle on disk will be up to date.
fn stage_or_check(
    target: &Target,
    dir: &Path,
    files: bundle::Files,
    compilation: &Compilation,
    arguments: &Arguments,
    pending: &mut Pending,
) -> Result<bool, String> {
    let part = Part::new(&arguments.only);
    if arguments.check {
        let stale = staleness(dir, files, &part, compilation, Detail::Differences)?;
        print_line(&stale.clone().unwrap_or_else(|| format!("{} is up to date", dir.display())))?;
        return Ok(stale.is_none());
    }
    let progress = progress::begin("writing the bundle");
    let guard = Guard { site: Site::new(target, &arguments.common)?, dir, c: compilation };
    let written = bundle::write::stage_bundle(
        &mut pending.transaction,
        dir,
        &files,
        &part,
        compilation,
        &target.disk.root,
        |replaced, backups| guard.before_replacing(replaced, backups),
    )?;
    drop(progress);

    let is_default =
        dir.ends_with("build") || dir.parent().is_some_and(|parent| parent.ends_with("build"));
    if compilation.design.cluster.gitops.controlled()
        && is_default
        && super::new::ignores_bundle(&target.disk.root)
    {
        notify!("warning: GitOps needs the bundle in Git; remove `/build/` from .gitignore");
    }
    if arguments.common.shows_status() {
        pending.lines.push(summary(compilation, dir, written, files.len()));
        pending.lines.extend(lock::available_updates(&guard.site, compilation));
    }
    Ok(true)
}

fn print_size(artifacts: &Artifacts) {
    let (documents, files) = (artifacts.documents(), artifacts.files.len());
    notify!("emitted {documents} documents in {files} files");
}

fn output_dir(arguments: &Arguments, target: &Target, multi_site: bool) -> PathBuf {
    match arguments.out.as_deref().map(without_detours) {
        Some(out) if multi_site => out.join(&target.site),
        Some(out) => out,
        None => target.out.clone(),
    }
}

/// Drops a final `.`, and each `name/..` whose directory does not exist, so that nothing creates
/// it. An existing one can be a link, whose parent is elsewhere.
fn without_detours(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir && plain.file_name().is_some() && !plain.exists() {
            plain.pop();
        } else {
            plain.push(part);
        }
    }
    if plain.as_os_str().is_empty() { ".".into() } else { plain }
}

/// Describes how the bundle of a valid design differs from the one in its default directory.
pub fn outdated_bundle(site: &Site, c: &mut Compilation) -> Result<Option<String>, String> {
    let target = site.target;
    places::require_default_place(target, site.common)?;
    if let Previous::Foreign(reason) = site.previous(&target.out)? {
        return Err(reason);
    }

    bundle::claims::retain(c, &disk::Disk { root: target.out.clone() });
    staleness(&target.out, bundle::render(lower::lower(c), c), &Part::default(), c, Detail::Summary)
}

/// A review has the differences in another step.
enum Detail {
    Summary,
    Differences,
}

/// Describes how the bundle on disk differs from `files`.
fn staleness(
    dir: &Path,
    files: bundle::Files,
    part: &Part,
    compilation: &Compilation,
    detail: Detail,
) -> Result<Option<String>, String> {
    let new = bundle::texts(files, compilation);
    let old = load_bundle(dir).ok_or_else(|| {
        format!("{} does not contain a bundle; run `aic build` to generate it", dir.display())
    })?;
    let mut old = old.side();
    old.paths.retain(|path| part.has(path) || new.contains_key(path));

    let non_executable = non_executable_scripts(dir, &old, &new);
    let differ = count_differing(&old, &new, &non_executable);
    if differ == 0 {
        return Ok(None);
    }

    // A bundle that is too damaged to compare is also out of date.
    let details = match detail {
        Detail::Summary => String::new(),
        Detail::Differences => {
            let new_side = Side { paths: new.keys().cloned().collect(), texts: &new };
            match compare(&old, &new_side) {
                Ok(comparison) => text::text(&comparison, false),
                Err(fault) => fault,
            }
        }
    };

    let modes: String =
        non_executable.iter().map(|path| format!("{path} is not executable\n")).collect();
    Ok(Some(format!(
        "{}: {differ} of {} files are out of date; run `aic build` to update them\n{modes}\
        {details}",
        dir.display(),
        new.len(),
    )))
}

fn non_executable_scripts<'a>(
    dir: &Path,
    old: &Side,
    new: &'a BTreeMap<String, String>,
) -> Vec<&'a String> {
    let lacks_mode = |path: &&String| old.paths.contains(*path) && !has_mode(&dir.join(path));
    new.keys().filter(lacks_mode).collect()
}

/// Counts added, removed and changed files. Scripts in `non_executable` count as changed.
fn count_differing(
    old: &Side,
    new: &BTreeMap<String, String>,
    non_executable: &[&String],
) -> usize {
    let removed = old.paths.iter().filter(|path| !new.contains_key(*path));
    count_changed(old, new, non_executable) + removed.count()
}

fn count_changed(old: &Side, new: &BTreeMap<String, String>, non_executable: &[&String]) -> usize {
    let is_changed = |path: &&String| {
        non_executable.contains(path) || old.texts.read(path).as_ref() != new.get(*path)
    };
    new.keys().filter(|path| *path != bundle::local::MAP).filter(is_changed).count()
}

/// Prints designs or plans as JSON.
fn print(
    emit: Emit,
    compilations: &[(Target, Compilation)],
    common: &CompileArgs,
) -> Result<i32, String> {
    if let Some(code) = report_failure(compilations, common)? {
        return Ok(code);
    }
    for (_, compilation) in compilations {
        match emit {
            Emit::Design => print_json(&Emitted { format: 1, design: &compilation.design })?,
            Emit::Plan => print_with(|out| lower::plan::write(compilation, out))?,
        };
    }
    Ok(0)
}
