//! One side of a comparison: a design with the bundle that it generates, or a bundle on disk.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::accept::{self, Accepted};
use super::site::Site;
use crate::app::compiling::CompileArgs;
use crate::app::revision::Revision;
use crate::compare::{Side, has_facts};
use crate::generate::bundle::saved::SavedBundle;
use crate::generate::bundle::spool::Spool;
use crate::generate::project::{self, Target};
use crate::generate::{Compilation, bundle, lower};
use crate::language::design::{Design, Minor};
use crate::plan::lock::{is_recorded, merged, planned};
use crate::support::base::{Sources, parallel};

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

    /// A revision whose design has errors.
    pub(super) fn invalid(name: &str, revision: &Revision) -> Result<Self, String> {
        let acceptances = Some(acceptances(revision)?);
        Ok(Self { has_errors: true, acceptances, ..empty_side(name) })
    }

    /// This bundle as the side of the revision that contains it.
    pub(super) fn committed_in(
        self,
        revision: Revision,
        name: &str,
        design: (Target, Compilation),
    ) -> Result<Self, String> {
        Ok(Self {
            name: name.to_owned(),
            compiled: Some(design),
            acceptances: Some(acceptances(&revision)?),
            _revision: Some(revision),
            ..self
        })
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
pub(super) fn empty_side(name: &str) -> LoadedSide {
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

/// The complete bundle of a design, if a revision has it. It shows what was deployed, whichever
/// version of aic built it.
pub(super) fn committed_bundle(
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
        notify!(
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

pub(super) fn acceptances(sources: &dyn Sources) -> Result<String, String> {
    match sources.read(accept::FILE) {
        Some(text) => Ok(text),
        None => sources.fault(accept::FILE).map_or(Ok(String::new()), Err),
    }
}

/// A side whose bundle may not be generated yet.
pub(super) enum Pending {
    Built(Box<LoadedSide>),
    /// The display name, the design and the text of `aic.accept`.
    Compiled(String, Box<(Target, Compilation)>, String),
}

impl Pending {
    fn design(&self) -> Option<&Design> {
        if let Self::Compiled(_, compiled, _) = self { Some(&compiled.1.design) } else { None }
    }

    /// Generates the bundle, which retains the PVCs of the `old` side.
    pub(super) fn build(self, old: Option<&LoadedSide>) -> Result<LoadedSide, String> {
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
pub(super) fn pair(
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
        notify!(
            "warning: {} was not checked for edits, because its checksums are missing or \
            incomplete; an edited file can hide a loss",
            old.name
        );
    }

    let Some(new) = new? else { return Ok(None) };
    let new = new.build(Some(&old))?.without_plan();
    Ok(Some((old, new)))
}
