//! Loads the two sides of a comparison. Each side is a design, a bundle on disk or a Git revision.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use clap::Args;

use super::accept::Accepted;
use super::causes::Trials;
use super::edits::{self, Version};
use super::places;
use super::side::{
    LoadedSide, Pending, acceptances, committed_bundle, empty_side, load_bundle, pair,
};
use super::site::Site;
use crate::app::compiling::CompileArgs;
use crate::app::compiling::options::compile_revision;
use crate::app::revision::Revision;
use crate::compare::Comparison;
use crate::generate::bundle::write::has_bundle;
use crate::generate::project::{self, Target};
use crate::generate::{Compilation, bundle};
use crate::support::base::Sources;
use crate::support::base::bundle_path::PLAN;
use crate::support::base::compact::set_of;

/// A side that cannot be compared, because its design has errors.
pub struct InvalidSide {
    pub name: String,
    pub design: (Target, Compilation),
    /// The comparison goes on without an old revision, so that a repair can pass.
    pub is_old_revision: bool,
}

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
    #[arg(skip)]
    invalid: Mutex<Vec<InvalidSide>>,
}

impl Sides {
    /// The working tree and its merge base with `base`, for one design or the whole project.
    pub fn since(base: &str, design: Option<PathBuf>) -> Self {
        Self { old: None, new: None, base: Some(base.into()), design, invalid: Mutex::default() }
    }

    /// Loads both sides for each design in the project. A design with errors is `None`.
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
        for target in self.selected_sites(common)? {
            out.push(pair(self.before(&target, common)?, || self.after(&target, common))?);
        }
        Ok(out)
    }

    /// The bundle of one site is compared only with that site.
    fn selected_sites(&self, common: &CompileArgs) -> Result<Vec<Target>, String> {
        let targets = project::targets(self.entry())?;
        let Some(bundle) = self.old.as_deref().map(Path::new) else { return Ok(targets) };
        let has_site_inside = |target: &Target| has_bundle(&bundle.join(&target.site));
        if targets.len() == 1 || !has_bundle(bundle) || targets.iter().any(has_site_inside) {
            return Ok(targets);
        }

        for target in targets {
            if places::has_own_bundle(&target, common, bundle)? {
                return Ok(vec![target]);
            }
        }
        Err(format!(
            "{} is not the bundle of a site of this project; select a site with `--design`",
            bundle.display()
        ))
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

    /// Hands over the sides with errors that were found since the last call.
    pub fn take_invalid(&self) -> Vec<InvalidSide> {
        self.invalid.lock().map(|mut all| std::mem::take(&mut *all)).unwrap_or_default()
    }

    fn add_invalid(&self, side: InvalidSide) {
        if let Ok(mut all) = self.invalid.lock() {
            all.push(side);
        }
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

    /// Loads the designs in the working tree. A design with errors is `None`.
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
        if let Some(mut directory) = bundle_in(path, target) {
            if let Some(target) = target
                && !has_bundle(&directory)
            {
                directory = places::find_renamed(target, common, &directory)?.unwrap_or(directory);
            }
            let side = load_bundle(&directory).unwrap_or_else(|| empty_side(arg));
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
                let site = Site::new(target, common)?;
                let old = self.old.as_deref().and_then(|old| bundle_in(old.as_ref(), Some(target)));
                match old {
                    Some(old) if old.join(PLAN).is_file() => site.compile_beside(&old)?,
                    _ => site.compile()?,
                }
            }
        };
        let is_old_revision = revision.is_some() && self.new.as_deref() != Some(name);
        if is_old_revision
            && let Some(bundle) =
                revision.and_then(|it| committed_bundle(it, target, &compilation, common))
            && let Some(revision) = checkout
        {
            let side = bundle.committed_in(revision, name, (target.clone(), compilation))?;
            return Ok(Some(Pending::Built(side.into())));
        }

        let revision = checkout.as_ref();
        if compilation.has_errors() {
            let design = (target.clone(), compilation);
            self.add_invalid(InvalidSide { name: name.to_owned(), design, is_old_revision });
            return match revision {
                Some(revision) if is_old_revision => {
                    Ok(Some(Pending::Built(LoadedSide::invalid(name, revision)?.into())))
                }
                _ => Ok(None),
            };
        }
        let site = Site::new(target, common)?;
        if let Some(previous) = site.previous(&site.bundle_directory()?)?.disk() {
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

/// The site's place in a directory that is a bundle, or that has one for each of several sites. A
/// new site has no bundle there yet.
fn bundle_in(directory: &Path, target: Option<&Target>) -> Option<PathBuf> {
    let of_site = target.map(|target| directory.join(&target.site));
    if of_site.as_deref().is_some_and(has_bundle) {
        return of_site;
    }
    if has_bundle(directory) {
        return Some(directory.to_owned());
    }

    // A project's own directory also has a bundle below it.
    let is_project = ["cluster.aic", "aic.toml"].iter().any(|name| directory.join(name).exists());
    if is_project || places::nested_bundles(directory).is_empty() { None } else { of_site }
}

/// Resolves an entry file, or a directory that contains `cluster.aic`.
fn design_at(path: &Path) -> Result<Target, String> {
    let file = if path.is_dir() { path.join("cluster.aic") } else { path.to_owned() };
    Ok(project::targets(Some(&file))?.pop().ok_or("no design")?)
}
