//! Writes a bundle to disk, in one transaction. Stale files from earlier builds are removed, and
//! unrelated files are left alone. An unchanged bundle causes no writes.
#![allow(clippy::disallowed_methods, reason = "this module writes the bundle to disk")]

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Component, Path, PathBuf};

use super::backup::Backups;
use super::stage::{NewFolders, Staged, stage};
use super::state::State;
use super::{Files, Part, conflicts};
use crate::generate::Compilation;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::parallel;
use crate::support::disk::{self, path_error};
use crate::support::transaction::{self, Durability, Transaction};

/// The index file, which lists the files that aic wrote.
pub const INDEX: &str = ".aic-files";

/// Whether a build has written to this directory.
pub fn has_bundle(directory: &Path) -> bool {
    directory.join(INDEX).is_file()
}

/// File counts from writing a bundle.
#[derive(Clone, Copy, Debug, Default)]
pub struct Written {
    /// Files that are new or changed.
    pub changed: usize,
    /// Files that were already up to date.
    pub unchanged: usize,
    /// Files of an earlier build that were removed.
    pub removed: usize,
    /// Whether the bundle has its first page, which `--only` can leave out.
    pub has_readme: bool,
}

/// Writes the files of a bundle into `dir`.
///
/// # Errors
/// Fails before writing if a path conflicts with a file that aic did not write, or if waiting for
/// another build times out. Also fails on I/O errors.
pub fn write(dir: &Path, files: &Files, c: &Compilation) -> Result<Written, String> {
    let mut transaction = Transaction::begin(dir, &[dir])?;
    let written =
        stage_bundle(&mut transaction, dir, files, &Part::default(), c, dir, |_, _| Ok(None))?;
    transaction.commit(dir)?;
    Ok(written)
}

/// Adds a part of a bundle to a transaction. All other files and their index entries are preserved.
///
/// `before_replace` gets the paths of the changed and stale files. It can back up the previous
/// bundle, and return a note for the user.
pub(crate) fn stage_bundle(
    transaction: &mut Transaction,
    dir: &Path,
    files: &Files,
    part: &Part,
    c: &Compilation,
    project: &Path,
    before_replace: impl FnOnce(&[&str], &mut Backups) -> Result<Option<String>, String>,
) -> Result<Written, String> {
    if dir.is_file() {
        let dir = dir.display();
        return Err(format!("{dir} is a file, but the output path must be a directory"));
    }
    transaction.open_directory(dir)?;

    let owned = read_index(dir)?;
    let is_stale = |path: &&str| part.has(path) && !files.contains_key(*path) && *path != INDEX;
    let stale = owned.iter().map(String::as_str).filter(is_stale).into_set();
    conflicts::check(dir, files, &owned, &stale, c)?;
    remove_temporaries(dir, files, &owned);

    let folder_error = |(folder, error): (PathBuf, io::Error)| path_error(&folder, &error);
    let new_folders = NewFolders::create(dir, all_folders(files)).map_err(folder_error)?;
    let mut staged = stage_all(dir, files, &new_folders, c)?;

    let mut replaced =
        Vec::from_iter(staged.keys().copied().filter(|path| staged[path].is_changed));
    let changed = replaced.len();
    replaced.extend(&stale);

    let (mut state, mut backups) = (State::read(dir), Backups::of(dir));
    let of_upgrade = before_replace(&replaced, &mut backups)?;
    let ours = replaced.into_iter().filter(|path| owned.contains(*path));
    let of_edits = back_up_edited(dir, &state, ours, &staged, &mut backups)?;
    backups.add_to(transaction);
    of_upgrade.into_iter().chain(of_edits).for_each(|note| transaction.note(note));

    let removed = stage_removals(transaction, dir, &stale);
    new_folders.add_to(transaction, dir);
    for (path, file) in &mut staged {
        let Some(temporary) = file.temporary.take() else { continue };
        let file = transaction::Staged::File { path: temporary, checksum: Some(file.checksum) };
        transaction.rename(dir.join(path), file);
    }

    let kept = owned.iter().filter(|path| !stale.contains(path.as_str()));
    stage_index(transaction, dir, kept.chain(files.keys()).into_set())?;
    state.record(dir, &staged, &stale, c);
    state.project = project_elsewhere(project, dir);
    state.stage(transaction, dir)?;

    let has_readme = files.contains_key("README.md") || owned.contains("README.md");
    Ok(Written { changed, unchanged: files.len() - changed, removed, has_readme })
}

/// Several projects can write to a directory outside them, and their entry files can have one name.
fn project_elsewhere(project: &Path, dir: &Path) -> Option<String> {
    let (project, dir) = (project.canonicalize().ok()?, dir.canonicalize().ok()?);
    (!dir.starts_with(&project)).then(|| project.to_string_lossy().into_owned())
}

/// The files that earlier builds wrote.
fn read_index(dir: &Path) -> Result<BTreeSet<String>, String> {
    let file = dir.join(INDEX);
    let text = if file.exists() { disk::read(&file)? } else { String::new() };
    Ok(text.lines().filter(|path| is_inside(path)).map(str::to_owned).collect())
}

fn stage_index(
    transaction: &mut Transaction,
    dir: &Path,
    paths: BTreeSet<&String>,
) -> Result<(), String> {
    // The index is the only record of which files are ours.
    transaction.write(&dir.join(INDEX), index_text(paths).as_bytes(), Durability::Synced)
}

pub(super) fn index_text(paths: BTreeSet<&String>) -> String {
    Vec::from_iter(paths.into_iter().map(String::as_str)).join("\n") + "\n"
}

/// Returns how many of the files exist.
fn stage_removals(transaction: &mut Transaction, dir: &Path, stale: &BTreeSet<&str>) -> usize {
    let mut removed = 0;
    for path in stale {
        // Behind a link, the file is somebody else's.
        if folders(path).any(|folder| dir.join(folder).is_symlink()) {
            continue;
        }

        let target = dir.join(path);
        removed += usize::from(target.symlink_metadata().is_ok_and(|entry| !entry.is_dir()));
        transaction.remove(target);
    }
    removed
}

/// Backs up the files among `paths` that were edited. Returns a warning if there are any.
fn back_up_edited<'a>(
    dir: &Path,
    state: &State,
    paths: impl Iterator<Item = &'a str>,
    staged: &BTreeMap<&str, Staged>,
    backups: &mut Backups,
) -> Result<Option<String>, String> {
    let has_link = |path: &str| folders(path).chain([path]).any(|path| dir.join(path).is_symlink());
    let is_edited = |path: &&str| {
        !has_link(path) && state.is_edited(dir, path, staged.get(path).map(|file| file.checksum))
    };
    let mut edited: Vec<String> = paths.filter(is_edited).map(str::to_owned).collect();
    if edited.is_empty() {
        return Ok(None);
    }

    edited.sort();
    let backup = backups
        .add(&edited)
        .map_err(|error| format!("cannot back up edited files of {}: {error}", dir.display()))?;

    let reason = if state.files.is_empty() {
        "may have been edited (the bundle has no checksums)"
    } else {
        "were edited"
    };
    Ok(Some(format!(
        "warning: replacing generated files that {reason}: {}; copies are in {}",
        crate::support::base::names::some_of(&edited),
        backup.display()
    )))
}

/// Returns whether an index entry is inside the bundle. Anyone can edit the index, so paths outside
/// the bundle must be ignored.
pub(super) fn is_inside(path: &str) -> bool {
    !path.is_empty()
        && Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}

/// Removes what a killed build has staged below the top of the bundle.
fn remove_temporaries(dir: &Path, files: &Files, owned: &BTreeSet<String>) {
    let all = files.keys().chain(owned).flat_map(|path| folders(path)).into_set();
    for folder in all {
        if !folders(folder).chain([folder]).any(|path| dir.join(path).is_symlink()) {
            transaction::remove_temporaries(&dir.join(folder));
        }
    }
}

/// Returns the parent directories of a bundle path, outermost first.
pub fn folders(path: &str) -> impl Iterator<Item = &str> + Clone {
    path.match_indices('/').map(|(end, _)| &path[..end])
}

/// Returns the directories of a bundle, outermost first.
pub(super) fn all_folders(files: &Files) -> BTreeSet<&str> {
    files.keys().flat_map(|path| folders(path)).into_set()
}

/// Generates all files, using one thread per CPU.
fn stage_all<'a>(
    dir: &Path,
    files: &'a Files,
    new_folders: &NewFolders,
    c: &Compilation,
) -> Result<BTreeMap<&'a str, Staged>, String> {
    let staged = parallel::each(&super::slowest_first(files), 2, |(path, file)| {
        let target = dir.join(path);
        Ok((
            *path,
            stage(&target, new_folders.place_of(path), file, c)
                .map_err(|e| path_error(&target, &e))?,
        ))
    });
    staged.into_iter().collect()
}

/// Returns false if `target` is a script that is not executable.
pub fn has_mode(target: &Path) -> bool {
    #[cfg(unix)]
    if is_script(target) {
        use std::os::unix::fs::PermissionsExt as _;
        return target
            .metadata()
            .is_ok_and(|metadata| metadata.permissions().mode() & 0o111 == 0o111);
    }
    let _ = target;
    true
}

#[cfg(unix)]
fn is_script(target: &Path) -> bool {
    target.extension().is_some_and(|extension| extension == "sh")
}

/// Makes a script executable. Runs before the rename, so the final path always has the right mode.
pub(super) fn set_mode(file: &std::fs::File, target: &Path) -> io::Result<()> {
    #[cfg(unix)]
    if is_script(target) {
        use std::os::unix::fs::PermissionsExt as _;
        file.set_permissions(std::fs::Permissions::from_mode(0o755))?;
    }
    let _ = (file, target);
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::generate::bundle::File;
    use crate::generate::bundle::conflicts::has_content;

    fn files(texts: &[(&str, &str)]) -> Files {
        texts
            .iter()
            .map(|(path, text)| ((*path).to_owned(), File::Text((*text).to_owned())))
            .collect()
    }

    fn empty_compilation() -> Compilation {
        crate::generate::compile(
            &BTreeMap::<String, String>::new(),
            "none.aic",
            crate::language::lang::Options::default(),
        )
    }

    #[test]
    fn keeps_foreign_files_and_removes_stale_files() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("mine.txt"), "mine").unwrap();
        let c = empty_compilation();
        assert_eq!(
            write(dir.path(), &files(&[("a/old.yaml", "1"), ("same.yaml", "2")]), &c)
                .unwrap()
                .changed,
            2
        );
        let written = write(dir.path(), &files(&[("same.yaml", "2")]), &c).unwrap();
        assert_eq!((written.changed, written.unchanged, written.removed), (0, 1, 1));
        assert!(!dir.path().join("a").exists(), "empty directories are removed");
        assert_eq!(std::fs::read_to_string(dir.path().join("mine.txt")).unwrap(), "mine");
        assert!(write(dir.path(), &files(&[("mine.txt", "ours"), ("new.yaml", "3")]), &c).is_err());
        assert!(!dir.path().join("new.yaml").exists(), "a failed build writes nothing");
    }

    #[test]
    fn index_paths_outside_bundle_are_ignored() {
        let dir = tempfile::tempdir().unwrap();
        let bundle = dir.path().join("bundle");
        std::fs::create_dir(&bundle).unwrap();
        std::fs::write(dir.path().join("outside"), "x").unwrap();
        std::fs::write(bundle.join(INDEX), "../outside\n").unwrap();
        write(&bundle, &files(&[("a", "1")]), &empty_compilation()).unwrap();
        assert!(dir.path().join("outside").exists());
    }

    #[test]
    #[cfg(unix)]
    fn symlinks_are_reported_and_not_followed() {
        let dir = tempfile::tempdir().unwrap();
        let (bundle, other) = (dir.path().join("bundle"), dir.path().join("other"));
        std::fs::create_dir_all(&other).unwrap();
        std::fs::write(other.join("x.yaml"), "theirs").unwrap();
        write(&bundle, &files(&[("hosts/x.yaml", "1")]), &empty_compilation()).unwrap();
        std::fs::remove_dir_all(bundle.join("hosts")).unwrap();
        std::os::unix::fs::symlink("../other", bundle.join("hosts")).unwrap();
        assert!(
            write(&bundle, &files(&[("hosts/x.yaml", "2")]), &empty_compilation())
                .unwrap_err()
                .contains("is a symlink to ../other")
        );
        // The old index lists `hosts/x.yaml`, which must not be removed through the symlink.
        write(&bundle, &files(&[("a.yaml", "2")]), &empty_compilation()).unwrap();
        assert_eq!(std::fs::read_to_string(other.join("x.yaml")).unwrap(), "theirs");
    }

    #[test]
    #[cfg(unix)]
    fn cleans_up_after_killed_build() {
        use std::os::unix::fs::PermissionsExt as _;
        let dir = tempfile::tempdir().unwrap();
        let both = files(&[("a/run.sh", "1"), ("b.yaml", "2")]);
        write(dir.path(), &both, &empty_compilation()).unwrap();
        std::fs::write(dir.path().join("a/.run.sh.aic-new"), "ha").unwrap();
        std::fs::create_dir_all(dir.path().join("a/.x7Qp2L.aic-new/b")).unwrap();
        std::fs::set_permissions(
            dir.path().join("a/run.sh"),
            std::fs::Permissions::from_mode(0o644),
        )
        .unwrap();
        assert_eq!(write(dir.path(), &both, &empty_compilation()).unwrap().changed, 1);
        assert!(has_mode(&dir.path().join("a/run.sh")));
        assert_eq!(std::fs::read_dir(dir.path().join("a")).unwrap().count(), 1);

        std::fs::create_dir(dir.path().join("mine.aic-new")).unwrap();
        write(dir.path(), &both, &empty_compilation()).unwrap();
        assert!(dir.path().join("mine.aic-new").exists(), "a temporary name starts with a dot");
    }

    #[test]
    #[cfg(unix)]
    fn new_directories_have_the_usual_mode() {
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), &files(&[("a/b/run.sh", "1")]), &empty_compilation()).unwrap();
        std::fs::create_dir(dir.path().join("usual")).unwrap();

        let mode = |path| dir.path().join(path).metadata().unwrap().permissions();
        assert_eq!([mode("a"), mode("a/b")], [mode("usual"), mode("usual")]);
        assert!(has_mode(&dir.path().join("a/b/run.sh")));
    }

    #[test]
    fn failed_file_leaves_the_previous_bundle_unchanged() {
        let (dir, c) = (tempfile::tempdir().unwrap(), empty_compilation());
        write(dir.path(), &files(&[("a", "1"), ("b", "1")]), &c).unwrap();
        let mut next = files(&[("a", "2"), ("new/inner/c", "2")]);
        next.insert("b".into(), File::Stream(Box::new(|_, _| Err(io::Error::other("disk full")))));
        assert!(write(dir.path(), &next, &c).unwrap_err().ends_with("b: disk full"));
        assert_eq!(std::fs::read_to_string(dir.path().join("a")).unwrap(), "1");
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 6, "no temporary file remains");
    }

    #[test]
    fn file_that_differs_after_a_long_prefix_is_complete() {
        let (dir, c) = (tempfile::tempdir().unwrap(), empty_compilation());
        for (lines, last) in [(50_000, "a"), (50_000, "b"), (40_000, ""), (60_000, "")] {
            let stream: crate::generate::lower::Stream = Box::new(move |_, out| {
                (0..lines).try_for_each(|n| writeln!(out, "{n}"))?;
                out.write_all(last.as_bytes())
            });
            let files = Files::from([("a".to_owned(), File::Stream(stream))]);
            assert_eq!(write(dir.path(), &files, &c).unwrap().changed, 1);
            assert!(has_content(&dir.path().join("a"), &files["a"], &c).unwrap());
        }
    }

    #[test]
    fn concurrent_build_waits_for_lock() {
        let dir = tempfile::tempdir().unwrap();
        let held = Transaction::begin(dir.path(), &[]).unwrap();
        std::thread::scope(|scope| {
            let second = scope
                .spawn(|| write(dir.path(), &files(&[("a", "1")]), &empty_compilation()).unwrap());
            std::thread::sleep(Duration::from_millis(50));
            assert!(!dir.path().join("a").exists());
            drop(held);
            assert_eq!(second.join().unwrap().changed, 1);
        });
    }

    #[test]
    fn conflicts_are_reported_before_writing() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("hosts"), "a file").unwrap();
        let error = |dir: &Path| {
            write(dir, &files(&[("a", "1"), ("hosts/b", "1")]), &empty_compilation()).unwrap_err()
        };
        assert!(error(dir.path()).contains("hosts is a file, but"));
        assert!(!dir.path().join("a").exists());
        assert!(error(&dir.path().join("hosts")).contains("must be a directory"));
    }

    #[test]
    fn a_directory_can_become_a_file_and_the_reverse() {
        let (dir, c) = (tempfile::tempdir().unwrap(), empty_compilation());
        let (nested, flat) = (files(&[("a/b/c/d", "1"), ("a/b/e", "1")]), files(&[("a/b", "2")]));
        for (bundle, path) in [(&nested, "a/b/c/d"), (&flat, "a/b"), (&nested, "a/b/e")] {
            write(dir.path(), bundle, &c).unwrap();
            assert!(dir.path().join(path).is_file());
        }

        std::fs::write(dir.path().join("a/b/c/mine"), "mine").unwrap();
        assert!(write(dir.path(), &flat, &c).unwrap_err().contains("was not written by aic"));
        assert!(dir.path().join("a/b/e").is_file());
    }

    #[test]
    fn streamed_file_is_written_only_if_changed() {
        let dir = tempfile::tempdir().unwrap();
        let c = empty_compilation();
        let stream = |text: &'static str| -> Files {
            let make: crate::generate::lower::Stream = Box::new(move |_, out| {
                text.split_inclusive(',').try_for_each(|part| out.write_all(part.as_bytes()))
            });
            Files::from([("a.csv".to_owned(), File::Stream(make))])
        };
        let changed = |text| write(dir.path(), &stream(text), &c).unwrap().changed;
        assert_eq!(
            [changed("a,b,c"), changed("a,b,c"), changed("a,b"), changed("a,x"), changed("a,x,c")],
            [1, 0, 1, 1, 1]
        );
        assert_eq!(std::fs::read_to_string(dir.path().join("a.csv")).unwrap(), "a,x,c");
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 5, "no temporary file remains");
        std::fs::remove_file(dir.path().join(INDEX)).unwrap();
        assert!(write(dir.path(), &stream("other"), &c).is_err(), "a foreign file");
        assert!(
            write(dir.path(), &stream("a,x,c"), &c).is_ok(),
            "an identical file does not conflict"
        );
    }
}
