//! Loads the two sides of a comparison. Each side is a design, a bundle on disk or a Git revision.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use clap::Args;

use super::CompileArgs;
use super::accept::{self, Accepted};
use super::annotations::{Finding, sarif_with_losses};
use super::causes::Trials;
use super::edits::{self, Version};
use super::lock::Site;
use super::options::compile_revision;
use super::previous::Previous;
use crate::app::revision::Revision;
use crate::compare::Comparison;
use crate::compare::{Impact, Side, has_facts};
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::bundle::spool::Spool;
use crate::generate::project::{self, Target};
use crate::generate::{Compilation, bundle, lower};
use crate::language::design::{Design, Minor};
use crate::plan::lock::{is_recorded, merged, planned};
use crate::support::base::bundle_path::PLAN;
use crate::support::base::compact::set_of;
use crate::support::base::{Sources, parallel};

#[derive(Args)]
pub struct Sides {
    /// Old version: a design, a bundle directory or a Git revision [default: HEAD]
    old: Option<String>,
    /// New version: a design, a bundle directory or a Git revision [default: the working tree]
    new: Option<String>,
    /// Compare with the merge base of the current branch and REVISION, such as `origin/main`.
    #[arg(long, value_name = "REVISION", conflicts_with = "old")]
    base: Option<String>,
    /// Entry file of the design [default: cluster.aic, or all sites in aic.toml]
    #[arg(long, value_name = "FILE")]
    design: Option<PathBuf>,
    /// The designs with errors, which belong in the one SARIF document of the command.
    #[arg(skip)]
    invalid: Mutex<Vec<(Target, Compilation)>>,
}

/// One side of a comparison, with its bundle files.
pub struct LoadedSide {
    /// The display name, such as a path or revision.
    pub name: String,
    /// The design, if it was compiled.
    pub compiled: Option<(Target, Compilation)>,
    /// The version whose defaults the files have.
    version: Minor,
    /// The version in the lock file, if the files were generated with newer defaults.
    older_lock: Option<Minor>,
    /// The entry file of the design.
    entry: Option<String>,
    /// Whether the bundle was loaded from disk, and cannot be checked for edits.
    lacks_checksums: bool,
    /// Whether this is a revision whose design has errors. It has no files.
    pub has_errors: bool,
    lock: LockState,
    /// The text of `aic.accept` in this revision. A bundle has none.
    acceptances: Option<String>,
    paths: BTreeSet<String>,
    texts: Box<dyn Sources + Send + Sync>,
    /// The checkout that contains a committed bundle.
    _revision: Option<Revision>,
}

#[derive(Clone, Copy, PartialEq)]
enum LockState {
    /// The side is not a valid design.
    Unknown,
    Absent,
    /// The plan has assignments that the file lacks.
    Stale,
    Current,
}

impl LockState {
    fn of(c: &Compilation) -> Self {
        let lock = &c.design.lock;
        if c.has_errors() {
            return Self::Unknown;
        }
        if !lock.exists {
            return Self::Absent;
        }

        let is_recorded_version =
            |(key, version): (&_, &String)| lock.versions.get(key) == Some(version);
        if !lock.version().is_older()
            && !c.design.versions_to_lock().0.iter().all(is_recorded_version)
        {
            return Self::Stale;
        }

        // A lock file also keeps assignments that the plan no longer has.
        let plan = planned(&c.design, &c.topology);
        if is_recorded(lock, plan) || merged(lock, plan).things == lock.things {
            Self::Current
        } else {
            Self::Stale
        }
    }
}

impl LoadedSide {
    pub fn lock_problem(&self, old: &Self) -> Option<String> {
        let problem = match (old.lock, self.lock) {
            (LockState::Current | LockState::Stale, LockState::Absent) => {
                "was deleted, so later changes can renumber the cluster; restore it from Git"
            }
            (_, LockState::Stale) => "lacks new assignments; run `aic lock` and commit the file",
            _ => return None,
        };
        Some(format!("the lock file of {} {problem}", self.name))
    }
    /// Returns the view that the comparison reads.
    pub fn side(&self) -> Side<'_> {
        Side { paths: self.paths.clone(), texts: &*self.texts }
    }

    /// The lines of `aic.accept` that this side adds. For a bundle, the last commit has the old
    /// lines.
    pub fn accepted_since(&self, old: &Self) -> Accepted {
        let site = self.entry.as_deref().unwrap_or("cluster.aic");
        let is_upgrade = self.is_upgrade_of(old);

        // After the build, the rollout compares two bundles.
        let of_project = || project::targets(None).ok()?.first()?.disk.read(accept::FILE);
        let text = self.acceptances.clone().or_else(|| is_upgrade.then(of_project).flatten());
        let Some(new) = text.filter(|text| !text.is_empty()) else {
            return Accepted::new(site, "", "", |_| false);
        };

        let committed = || match &self.compiled {
            Some((target, _)) => Revision::open(&target.disk.root, "HEAD").ok()?.read(accept::FILE),
            None => Some(new.clone()),
        };
        let known = old.acceptances.clone().or_else(committed).unwrap_or_default();
        let sites = project::targets(None).unwrap_or_default();

        let mut accepted =
            Accepted::new(site, &known, &new, |name| sites.iter().any(|other| other.entry == name));
        if is_upgrade {
            accepted.add_committed(&new);
        }
        accepted
    }

    pub fn is_upgrade_of(&self, old: &Self) -> bool {
        old.version < self.version
    }

    /// Says that this side does not show what is deployed, if an older `aic` has built that.
    pub fn unchecked_upgrade(&self) -> Option<String> {
        let (version, (target, _)) = self.older_lock.zip(self.compiled.as_ref())?;
        let here = std::env::current_dir().unwrap_or_default();
        let out = target.out.strip_prefix(here).unwrap_or(&target.out).to_string_lossy();

        Some(format!(
            "the upgrade from aic {version} is not checked, because {} has a lock file of that \
             version and no committed bundle; compare with the deployed bundle, as in `aic rollout \
             {}`, or with its copy in {out}.backup after the build",
            self.name,
            crate::support::base::escape::shell_word(&out),
        ))
    }

    /// Frees the design and its plan. A comparison needs only the files and the diagnostics.
    fn without_plan(mut self) -> Self {
        if let Some((_, c)) = &mut self.compiled {
            self.lock = LockState::of(c);
            (c.design, c.topology, c.nodes) = Default::default();
        }
        self
    }
}

/// Loads the bundle in `folder`, if there is one.
pub fn load_bundle(folder: &Path) -> Option<LoadedSide> {
    let bundle = SavedBundle::open(folder)?;
    Some(LoadedSide {
        // The comparison reports a plan that cannot be read.
        version: bundle.version().ok().flatten().unwrap_or(Minor::CURRENT),
        entry: bundle.design().map(str::to_owned),
        lacks_checksums: bundle.lacks_checksums(),
        paths: bundle.paths.clone(),
        texts: Box::new(bundle),
        ..empty_side(&folder.display().to_string())
    })
}

/// The two sides of `aic diff BUNDLE` for a valid design.
pub fn beside_bundle(folder: &Path, site: &Site) -> Result<(LoadedSide, LoadedSide), String> {
    let missing = || format!("{} does not contain a bundle", folder.display());
    let old = Pending::Built(load_bundle(folder).ok_or_else(missing)?.into());

    let design = (site.target.clone(), site.compile_beside(folder)?);
    let accepted = acceptances(&site.target.disk)?;
    let new = Pending::Compiled(site.target.entry.clone(), design.into(), accepted);
    pair(Some(old), || Ok(Some(new)))?.ok_or_else(missing)
}

/// Returns the empty side for a design that was added or removed.
fn empty_side(name: &str) -> LoadedSide {
    LoadedSide {
        name: name.to_owned(),
        compiled: None,
        version: Minor::CURRENT,
        older_lock: None,
        entry: None,
        lacks_checksums: false,
        has_errors: false,
        lock: LockState::Unknown,
        acceptances: None,
        _revision: None,
        paths: BTreeSet::new(),
        texts: Box::new(BTreeMap::new()),
    }
}

/// Builds a valid design's bundle for a comparison.
pub fn build_side(
    name: &str,
    target: Target,
    compilation: Compilation,
) -> Result<LoadedSide, String> {
    let artifacts = lower::lower(&compilation);
    let (files, values) = bundle::render_and_keep(artifacts, &compilation, has_facts);
    let texts = Spool::new(&files, values, &compilation).map_err(|error| {
        let directory = std::env::temp_dir();
        format!("cannot write a temporary file in {}: {error}", directory.display())
    })?;
    Ok(LoadedSide {
        older_lock: Some(compilation.design.lock.version()).filter(|version| version.is_older()),
        entry: Some(target.entry.clone()),
        compiled: Some((target, compilation)),
        paths: files.into_keys().collect(),
        texts: Box::new(texts),
        ..empty_side(name)
    })
}

impl Sides {
    /// The working tree and its merge base with `base`, for one design or the whole project.
    pub fn since(base: &str, design: Option<PathBuf>) -> Self {
        Self { old: None, new: None, base: Some(base.into()), design, invalid: Mutex::default() }
    }

    /// Loads both sides for each design in the project. If a side has errors, prints them and skips
    /// the design.
    pub fn read(
        &self,
        common: &CompileArgs,
    ) -> Result<Vec<Option<(LoadedSide, LoadedSide)>>, String> {
        if let Some((old, new)) = self.on_disk() {
            let site =
                Some(Path::new(new)).filter(|path| path.is_file()).map(design_at).transpose()?;
            let old = self.load(old, site.as_ref(), common)?;
            return Ok(vec![pair(old, || self.load(new, None, common))?]);
        }
        let mut out = Vec::new();
        let mut targets = project::targets(self.entry())?;
        // The bundle of one site is compared only with that site.
        let is_named = |target: &Target| {
            self.old
                .as_ref()
                .is_some_and(|old| Path::new(old).is_dir() && target.out.ends_with(old))
        };
        if targets.iter().any(is_named) {
            targets.retain(is_named);
        }
        for target in targets {
            out.push(pair(self.before(&target, common)?, || self.after(&target, common))?);
        }
        Ok(out)
    }

    /// The edits that lead from one side to the other. Also gives the comparison their causes. A
    /// bundle has no design to compare.
    pub fn edits(
        &self,
        [old, new]: [&LoadedSide; 2],
        comparison: &mut Comparison,
        common: &CompileArgs,
    ) -> Result<Vec<String>, String> {
        let (Some((before, _)), Some((after, c))) = (&old.compiled, &new.compiled) else {
            return Ok(Vec::new());
        };

        let root = &after.disk.root;
        let open = |name: Option<&str>| {
            let revision = name.filter(|name| !Path::new(name).exists());
            revision.map(|name| Revision::open(root, name)).transpose()
        };
        let base = match &self.base {
            Some(base) => Some(Revision::parted_from(root, base)?),
            None => open(self.old.as_deref().or(Some("HEAD")))?,
        };

        let versions = &[
            Version { revision: base, target: before },
            Version { revision: open(self.new.as_deref())?, target: after },
        ];
        let edits = edits::of_site(versions, c, common)?;

        let results = comparison.results();
        if !results.is_empty() {
            let mut files =
                set_of(c.sources.iter().map(|(_, source)| &source.name).chain(&after.params));
            files.remove(&after.lock);
            let hosts = comparison.before.hosts.len();
            let has_new_versions = edits.has_new_versions;
            comparison.causes =
                Trials { versions, deployed: old, common, files, hosts, has_new_versions }
                    .causes(&edits.written, results)?;
        }
        Ok(edits.all)
    }

    /// Prints the SARIF or GitHub annotations of `designs` and of the designs with errors.
    pub fn annotate(
        &self,
        mut designs: Vec<(Target, Compilation)>,
        losses: &[Finding],
        common: &CompileArgs,
    ) -> Result<(), String> {
        designs.extend(
            self.invalid.lock().map(|mut all| std::mem::take(&mut *all)).unwrap_or_default(),
        );
        if designs.is_empty() {
            return Ok(());
        }
        if common.format == super::Format::Sarif {
            return super::print_json(&sarif_with_losses(super::check::parts(&designs), losses))
                .map(drop);
        }

        super::check::report(&designs, common)?;
        losses.iter().try_for_each(|loss| super::print_line(&loss.github()).map(drop))
    }

    /// The sites of the old revision that the project no longer has, each with its new lines in
    /// `aic.accept`.
    pub fn removed_sites(&self) -> Result<Vec<Accepted>, String> {
        let is_path = self.old.iter().chain(&self.new).any(|side| Path::new(side).exists());
        if self.entry().is_some() || is_path {
            return Ok(Vec::new());
        }

        let targets = project::targets(None)?;
        let Some(root) = targets.first().map(|target| &target.disk.root) else {
            return Ok(Vec::new());
        };

        let revision = match &self.base {
            Some(base) => Revision::parted_from(root, base)?,
            None => Revision::open(root, self.old.as_deref().unwrap_or("HEAD"))?,
        };

        let later = self.new.as_ref().map(|new| Revision::open(root, new)).transpose()?;
        let later: &dyn Sources = later.as_ref().map_or(&targets[0].disk, |revision| revision);
        let entries = match self.new {
            Some(_) => project::entries_in(later)?,
            None => {
                targets.iter().map(|target| target.entry.trim_start_matches("./").into()).collect()
            }
        };

        let mut kept = BTreeSet::new();
        for entry in entries {
            kept.extend(revision.former_name(&entry));
            kept.insert(entry);
        }

        let mut sites = project::entries_in(&revision)?;
        sites.retain(|site| !kept.contains(site));
        let (old, new) = (acceptances(&revision)?, acceptances(later)?);
        Ok(sites.iter().map(|site| Accepted::new(site, &old, &new, |_| true)).collect())
    }

    /// Returns both arguments if they are existing paths, which can be compared without a project.
    fn on_disk(&self) -> Option<(&String, &String)> {
        let pair = self.old.as_ref().zip(self.new.as_ref());
        pair.filter(|(old, new)| [old, new].iter().all(|arg| Path::new(arg).exists()))
    }

    /// Returns the entry file from `--design`, or else from a side that is a file.
    fn entry(&self) -> Option<&Path> {
        let mut sides = self.new.iter().chain(&self.old).map(Path::new);
        self.design.as_deref().or_else(|| sides.find(|side| side.is_file()))
    }

    fn before(&self, target: &Target, common: &CompileArgs) -> Result<Option<Pending>, String> {
        let Some(base) = &self.base else {
            return self.load(self.old.as_deref().unwrap_or("HEAD"), Some(target), common);
        };
        let merge_base = Revision::parted_from(&target.disk.root, base)?;
        self.compiled(&format!("{base} (merge base)"), Some(merge_base), target, common)
    }

    fn after(&self, target: &Target, common: &CompileArgs) -> Result<Option<Pending>, String> {
        match &self.new {
            Some(new) => self.load(new, Some(target), common),
            None => self.compiled(&target.entry, None, target, common),
        }
    }

    /// Loads the designs in the working tree. If a design has errors, prints them and skips it.
    pub fn designs(&self, common: &CompileArgs) -> Result<Vec<Option<LoadedSide>>, String> {
        let mut out = Vec::new();
        for target in project::targets(self.design.as_deref())? {
            let side = self.compiled(&target.entry, None, &target, common)?;
            out.push(side.map(|side| side.build(None)).transpose()?);
        }
        Ok(out)
    }

    fn load(
        &self,
        arg: &str,
        target: Option<&Target>,
        common: &CompileArgs,
    ) -> Result<Option<Pending>, String> {
        let path = Path::new(arg);
        super::previous::require_readable(path)?;
        // With several sites, the output directory has one bundle for each.
        if let Some(side) = load_bundle(path).or_else(|| load_bundle(&path.join(&target?.site))) {
            return Ok(Some(Pending::Built(side.into())));
        }
        if path.exists() {
            let target = design_at(path)?;
            return self.compiled(arg, None, &target, common);
        }
        let target = target.ok_or_else(|| format!("{arg} does not exist"))?;
        self.compiled(arg, Some(Revision::open(&target.disk.root, arg)?), target, common)
    }

    fn compiled(
        &self,
        name: &str,
        checkout: Option<Revision>,
        target: &Target,
        common: &CompileArgs,
    ) -> Result<Option<Pending>, String> {
        let revision = checkout.as_ref();
        let entry = revision.and_then(|revision| revision.former_name(&target.entry));
        let target =
            &Target { entry: entry.unwrap_or_else(|| target.entry.clone()), ..target.clone() };
        if revision.is_some_and(|revision| {
            revision.read(&target.entry).or_else(|| revision.fault(&target.entry)).is_none()
        }) {
            return Ok(Some(Pending::Built(empty_side(name).into())));
        }
        let mut compilation = match revision {
            Some(revision) => {
                let sources = Site::new(target, common)?.sources_of_revision(revision)?;
                compile_revision(revision, &sources, target, common)?
            }
            None => {
                let old = self.old.as_deref().map(Path::new).filter(|old| old.join(PLAN).is_file());
                Site::new(target, common)?.compile_beside(old.unwrap_or(&target.out))?
            }
        };
        let old_revision = if self.new.as_deref() == Some(name) { None } else { revision };
        if let Some(revision) = old_revision
            && let Some(bundle) = committed_bundle(revision, target, &compilation, common)
        {
            let side = LoadedSide {
                name: name.to_owned(),
                compiled: Some((target.clone(), compilation)),
                acceptances: Some(acceptances(revision)?),
                _revision: checkout,
                ..bundle
            };
            return Ok(Some(Pending::Built(side.into())));
        }

        if compilation.has_errors() {
            eprintln!(
                "{name}: {}; a design with errors cannot be compared",
                super::check::verdict(&compilation)
            );
            // A repair or a revert must be able to pass.
            if let Some(revision) = old_revision {
                let human = CompileArgs { format: super::Format::Human, ..common.clone() };
                super::check::report(&[(target.clone(), compilation)], &human)?;

                let acceptances = Some(acceptances(revision)?);
                let side = LoadedSide { has_errors: true, acceptances, ..empty_side(name) };
                return Ok(Some(Pending::Built(side.into())));
            }

            match self.invalid.lock() {
                Ok(mut all) if common.format == super::Format::Sarif => {
                    all.push((target.clone(), compilation))
                }
                _ => super::check::report(&[(target.clone(), compilation)], common)?,
            }
            return Ok(None);
        }
        if let Some(previous) = Previous::open(&Site::new(target, common)?, &target.out)?.disk() {
            bundle::claims::retain(&mut compilation, &previous);
        }
        let sources: &dyn Sources = revision.map_or(&target.disk, |revision| revision);
        Ok(Some(Pending::Compiled(
            name.to_owned(),
            (target.clone(), compilation).into(),
            acceptances(sources)?,
        )))
    }
}

/// The complete bundle of a design, if a revision has it. It shows what was deployed, whichever
/// version of aic built it.
fn committed_bundle(
    revision: &Revision,
    target: &Target,
    c: &Compilation,
    common: &CompileArgs,
) -> Option<LoadedSide> {
    // These options select another environment, whose bundle is in an unknown directory.
    if !common.set.is_empty() || !common.params.is_empty() || common.lock.is_some() {
        return None;
    }

    let here = std::env::current_dir().ok()?;
    let out = here.join(target.as_of(revision).ok()?.out);
    let out = out.strip_prefix(here.join(&target.disk.root)).ok()?;
    revision.read(&out.join(bundle::write::INDEX).to_string_lossy())?;

    let folder = revision.disk.root.join(out);
    let saved = SavedBundle::open(&folder).filter(|bundle| bundle.is_of(&target.entry))?;
    if !saved.paths.contains("plan.json") || saved.missing().next().is_some() {
        eprintln!(
            "note: only a part of {} is committed, so the design is compared instead",
            out.display()
        );
        return None;
    }

    // The comparison names the declarations of removed objects, and Git has no map of them.
    let mut side = load_bundle(&folder)?;
    if !c.has_errors() && side.paths.insert(bundle::local::MAP.into()) {
        side.texts =
            Box::new(WithMap { bundle: saved, map: bundle::map::text(&lower::lower(c), c) });
    }
    side.lacks_checksums &= !bundle::state::State::read(&folder).has_local_checksums();
    Some(side)
}

struct WithMap {
    bundle: SavedBundle,
    map: String,
}

impl Sources for WithMap {
    fn read(&self, path: &str) -> Option<String> {
        if path == bundle::local::MAP { Some(self.map.clone()) } else { self.bundle.read(path) }
    }

    fn fault(&self, path: &str) -> Option<String> {
        self.bundle.fault(path)
    }

    fn altered(&self) -> Vec<String> {
        self.bundle.altered()
    }
}

fn acceptances(sources: &dyn Sources) -> Result<String, String> {
    match sources.read(accept::FILE) {
        Some(text) => Ok(text),
        None => sources.fault(accept::FILE).map_or(Ok(String::new()), Err),
    }
}

/// Resolves an entry file, or a directory that contains `cluster.aic`.
fn design_at(path: &Path) -> Result<Target, String> {
    let file = if path.is_dir() { path.join("cluster.aic") } else { path.to_owned() };
    Ok(project::targets(Some(&file))?.pop().ok_or("no design")?)
}

/// An accepted impact, and the only object or file for which it is accepted.
pub type Allowance = (Impact, Option<String>);

/// Extracts the impact names from `--allow` and returns them with the remaining options.
pub fn split_allowed_impacts(common: &CompileArgs) -> (Vec<Allowance>, CompileArgs) {
    let named = |arg: &String| {
        let (impact, object) = arg.split_once(':').map_or((&**arg, None), |(a, b)| (a, Some(b)));
        Some((Impact::named(impact)?, object.map(str::to_owned)))
    };
    let rules = common.allow.iter().filter(|arg| named(arg).is_none()).cloned().collect();
    let impacts = common.allow.iter().filter_map(named).collect();
    (impacts, CompileArgs { allow: rules, ..common.clone() })
}

/// A side whose bundle may not be generated yet.
enum Pending {
    Built(Box<LoadedSide>),
    /// The display name, the design and the text of `aic.accept`.
    Compiled(String, Box<(Target, Compilation)>, String),
}

impl Pending {
    fn design(&self) -> Option<&Design> {
        if let Self::Compiled(_, compiled, _) = self { Some(&compiled.1.design) } else { None }
    }

    /// Generates the bundle, which retains the PVCs of the `old` side.
    fn build(self, old: Option<&LoadedSide>) -> Result<LoadedSide, String> {
        match self {
            Self::Built(side) => Ok(*side),
            Self::Compiled(name, compiled, acceptances) => {
                let (target, mut compilation) = *compiled;
                if let Some(old) = old {
                    bundle::claims::retain(&mut compilation, &*old.texts);
                }
                Ok(LoadedSide {
                    acceptances: Some(acceptances),
                    ..build_side(&name, target, compilation)?
                })
            }
        }
    }

    /// Generates the bundle now, unless it depends on the old side.
    fn build_early(self) -> Result<Self, String> {
        if self.design().is_some_and(|design| !bundle::claims::unmounted(design).is_empty()) {
            return Ok(self);
        }
        Ok(Self::Built(self.build(None)?.into()))
    }
}

/// The maximum number of hosts for generating both bundles at once, which needs twice the memory.
const MAX_PARALLEL_HOSTS: usize = 30_000;

/// Generates both sides. The new side is loaded even if the old side has errors, to report its own.
fn pair(
    old: Option<Pending>,
    new: impl FnOnce() -> Result<Option<Pending>, String>,
) -> Result<Option<(LoadedSide, LoadedSide)>, String> {
    let Some(old) = old else { return new().map(|_| None) };
    let (old, new) = parallel::join(
        old.design().is_some_and(|design| design.hosts.len() <= MAX_PARALLEL_HOSTS),
        || old.build(None).map(LoadedSide::without_plan),
        || new()?.map(Pending::build_early).transpose(),
    );
    let old = old?;
    if old.lacks_checksums {
        eprintln!(
            "warning: {} was not checked for edits, because its checksums are missing or \
            incomplete; an edited file can hide a loss",
            old.name
        );
    }

    let Some(new) = new? else { return Ok(None) };
    let new = new.build(Some(&old))?.without_plan();
    Ok(Some((old, new)))
}
