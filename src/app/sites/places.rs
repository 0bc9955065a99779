//! Keeps each site's bundle in one directory. A second copy would go stale, and it would lack what
//! only the first one knows, such as kept PVCs and typed MAC addresses.
//!
//! Nothing here moves a bundle, because a GitOps controller can read its path.

use std::path::{Path, PathBuf};

use super::previous::Previous;
use crate::app::compiling::CompileArgs;
use crate::generate::bundle::state::State;
use crate::generate::bundle::write::has_bundle;
use crate::generate::project::Target;
use crate::support::base::escape::shell_word;

/// Whether a directory has the bundle of this site, and not that of another one.
pub fn has_own_bundle(
    target: &Target,
    common: &CompileArgs,
    directory: &Path,
) -> Result<bool, String> {
    if !has_bundle(directory) {
        return Ok(false);
    }

    // Two sites can have one cluster name, so the name decides only if the design is gone.
    let is_other_design =
        |file: String| file != target.entry && target.disk.root.join(file).is_file();
    if State::read(directory).design.is_some_and(is_other_design) {
        return Ok(false);
    }
    Ok(Previous::open(target, common, directory)?.directory().is_some())
}

/// The first of the `candidates` that has the site's bundle, apart from its right `place`.
fn find_misplaced(
    target: &Target,
    common: &CompileArgs,
    place: &Path,
    mut candidates: Vec<PathBuf>,
) -> Result<Option<PathBuf>, String> {
    if !has_bundle(place) {
        candidates.extend(bundles_of_renamed_designs(target, place));
    }
    for candidate in candidates {
        if has_own_bundle(target, common, &candidate)? && real(&candidate) != real(place) {
            return Ok(Some(candidate));
        }
    }
    Ok(None)
}

/// A site's directory has the name of its design, so that of a renamed one is among the others.
fn bundles_of_renamed_designs(target: &Target, place: &Path) -> Vec<PathBuf> {
    let mut bundles = nested_bundles(place);
    if place.ends_with(&target.site) {
        bundles.extend(place.parent().map(nested_bundles).unwrap_or_default());
    }

    let is_gone = |design: String| !target.disk.root.join(design).exists();
    bundles.retain(|bundle| State::read(bundle).design.is_some_and(is_gone));
    bundles
}

/// The bundle that the site had under an earlier name, near the `place` of its present name.
pub fn find_renamed(
    target: &Target,
    common: &CompileArgs,
    place: &Path,
) -> Result<Option<PathBuf>, String> {
    find_misplaced(target, common, place, Vec::new())
}

/// The directory that has the site's bundle now. Until it is moved, that is not its default one.
pub fn current_directory(target: &Target, common: &CompileArgs) -> Result<PathBuf, String> {
    if has_own_bundle(target, common, &target.out)? {
        return Ok(target.out.clone());
    }
    let found = find_misplaced(target, common, &target.out, target.possible_bundle_directories())?;
    Ok(found.unwrap_or_else(|| target.out.clone()))
}

/// Fails if the site's bundle is not in its default directory.
pub fn require_default_place(target: &Target, common: &CompileArgs) -> Result<(), String> {
    require_place(target, common, &target.out, target.possible_bundle_directories())
}

/// Fails, with the commands that move it, if one of the `candidates` has the site's bundle.
pub fn require_place(
    target: &Target,
    common: &CompileArgs,
    place: &Path,
    candidates: Vec<PathBuf>,
) -> Result<(), String> {
    let Some(found) = find_misplaced(target, common, place, candidates)? else { return Ok(()) };
    let (entry, [from, to]) = (&target.entry, [found.as_path(), place].map(real));
    let shell = Shell::around(&from, &to);
    let [shown_from, shown_to] = [&from, &to].map(|path| shell.word(path));

    if has_own_bundle(target, common, place)? {
        return Err(format!(
            "{entry} has two bundles, in {shown_from} and in {shown_to}, so nothing was written. \
            Builds use the second. If the first is not the deployed one, set it aside:\n\n  {}",
            shell.set_aside(&from)
        ));
    }

    let mut remark = String::new();
    if from.starts_with(&to) {
        let aside = shell.word(&unused_name(&to));
        remark = format!(" No build reads what then remains in {aside}, so do not commit it.");
    }
    Err(format!(
        "the bundle of {entry} is in {shown_from}, but it belongs in {shown_to}, so nothing was \
        written.{remark} Move the bundle, and change the path in any GitOps controller or script \
        that reads it:\n\n  {}",
        shell.move_bundle(&from, &to)
    ))
}

/// Writes the commands that move bundles. None of them deletes or overwrites a file.
struct Shell {
    /// The directory to which paths are relative. Without one, they are absolute.
    base: Option<PathBuf>,
}

impl Shell {
    /// Relative paths work only from a directory that stays where it is.
    fn around(first: &Path, second: &Path) -> Self {
        let here = real(Path::new("."));
        let is_below = |path: &Path| path != here && path.starts_with(&here);
        Self { base: (is_below(first) && is_below(second)).then_some(here) }
    }

    fn word(&self, path: &Path) -> String {
        let relative = self.base.as_ref().and_then(|base| path.strip_prefix(base).ok());
        shell_word(&relative.unwrap_or(path).to_string_lossy()).into_owned()
    }

    fn rename(&self, from: &Path, to: &Path) -> String {
        format!("mv {} {}", self.word(from), self.word(to))
    }

    fn rename_with_parents(&self, from: &Path, to: &Path) -> String {
        match to.parent() {
            Some(parent) if self.base.as_deref() != Some(parent) => {
                format!("mkdir -p {} && {}", self.word(parent), self.rename(from, to))
            }
            _ => self.rename(from, to),
        }
    }

    /// `mv` cannot move a directory into itself or over another, so that one steps aside first.
    fn move_bundle(&self, from: &Path, to: &Path) -> String {
        let obstacle = if to.starts_with(from) { from } else { to };
        if !obstacle.exists() {
            return self.rename_with_parents(from, to);
        }

        let aside = unused_name(obstacle);
        let source = match from.strip_prefix(obstacle) {
            Ok(inside) => aside.components().chain(inside.components()).collect(),
            Err(_) => from.to_owned(),
        };
        format!("{} && {}", self.rename(obstacle, &aside), self.rename_with_parents(&source, to))
    }

    /// The bundles of other sites stay where they are. The outdated one leaves every other bundle.
    fn set_aside(&self, bundle: &Path) -> String {
        let aside = unused_name(outer_bundle(bundle).unwrap_or(bundle));
        let mut commands = vec![self.rename(bundle, &aside)];
        for nested in nested_bundles(bundle) {
            let moved = aside.join(nested.file_name().unwrap_or_default());
            commands.push(self.rename_with_parents(&moved, &nested));
        }
        commands.join(" && ")
    }
}

fn outer_bundle(directory: &Path) -> Option<&Path> {
    directory.ancestors().skip(1).find(|ancestor| has_bundle(ancestor))
}

/// Fails if a bundle in this directory would be inside another one, or around one.
pub fn require_not_nested(directory: &Path) -> Result<(), String> {
    let place = real(directory);
    // A bundle that is there already can be updated.
    let inner = if has_bundle(&place) { None } else { nested_bundles(&place).pop() };

    let (relation, other) = match (outer_bundle(&place), &inner) {
        (Some(outer), _) => ("inside", outer),
        (None, Some(inner)) => ("around", inner.as_path()),
        (None, None) => return Ok(()),
    };
    let shell = Shell::around(&place, other);
    Err(format!(
        "the bundle {} would be {relation} the bundle {}, so nothing was written. If that \
        one is of another site, `aic build` for all sites prints its move. Otherwise, choose \
        another directory with `-o`",
        shell.word(&place),
        shell.word(other)
    ))
}

/// The bundles directly below a directory.
pub fn nested_bundles(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths = Vec::from_iter(entries.map(|entry| entry.path()));
    paths.retain(|path| has_bundle(path));
    paths.sort();
    paths
}

/// The absolute path without links, also if its end does not exist.
fn real(path: &Path) -> PathBuf {
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    for ancestor in absolute.ancestors() {
        if let (Ok(start), Ok(rest)) = (ancestor.canonicalize(), absolute.strip_prefix(ancestor)) {
            return start.components().chain(rest.components()).collect();
        }
    }
    absolute
}

fn unused_name(directory: &Path) -> PathBuf {
    let mut name = directory.as_os_str().to_owned();
    name.push(".old");
    let path = PathBuf::from(name);
    if path.exists() { unused_name(&path) } else { path }
}
