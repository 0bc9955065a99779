//! Writes a bundle to disk. All changed files are written to temporary files and then renamed.
//! Stale files from earlier builds are removed, and unrelated files are left alone. If a build is
//! killed, the next build uses the index to clean up. An unchanged bundle causes no writes.
#![allow(clippy::disallowed_methods, reason = "this module writes the bundle to disk")]

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Component, Path};
use std::time::Duration;

use super::stage::{Staged, stage};
use super::state::{State, back_up};
use super::{File, Files, Part};
use crate::Compilation;
use crate::base::parallel;
use crate::disk::{exchange, temporary};

/// The index file, which lists the files that aic wrote.
pub const INDEX: &str = ".aic-files";

/// File counts from writing a bundle.
#[derive(Clone, Copy, Debug, Default)]
pub struct Written {
    /// Files that are new or changed.
    pub changed: usize,
    /// Files that were already up to date.
    pub unchanged: usize,
    /// Files of an earlier build that were removed.
    pub removed: usize,
}

/// Writes the files of a bundle into `dir`.
///
/// # Errors
/// Fails before writing if a path conflicts with a file that aic did not write, or if waiting for
/// another build times out. Also fails on I/O errors.
pub fn write(dir: &Path, files: &Files, c: &Compilation) -> Result<Written, String> {
    write_part(dir, files, &Part::default(), c)
}

/// Writes part of a bundle. All other files and their index entries are preserved.
///
/// # Errors
/// Fails in the same cases as writing a whole bundle.
pub fn write_part(
    dir: &Path,
    files: &Files,
    part: &Part,
    c: &Compilation,
) -> Result<Written, String> {
    write_and_warn(dir, files, part, c, |_| {}, |_| {})
}

/// Like [`write_part`]. Calls `before_replace` with the paths of the changed and stale files while
/// the previous bundle is still on disk. Calls `warn` if edited files had to be backed up.
pub(crate) fn write_and_warn(
    dir: &Path,
    files: &Files,
    part: &Part,
    c: &Compilation,
    before_replace: impl FnOnce(&[&str]),
    warn: impl Fn(String),
) -> Result<Written, String> {
    if dir.is_file() {
        return Err(format!(
            "{} is a file, but the output path must be a directory",
            dir.display()
        ));
    }
    std::fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
    let _lock = lock(dir)?;
    let index = std::fs::read_to_string(dir.join(INDEX)).unwrap_or_default();
    let owned: BTreeSet<&str> = index.lines().filter(|path| is_inside(path)).collect();
    let all_folders: BTreeSet<&str> = files.keys().flat_map(|path| folders(path)).collect();
    all_folders.iter().try_for_each(|folder| check_folder_conflict(&dir.join(folder)))?;
    check_file_conflicts(dir, files, &owned, c)?;
    let is_stale = |path: &&str| part.has(path) && !files.contains_key(*path) && *path != INDEX;
    let stale: Vec<&str> = owned.iter().copied().filter(is_stale).collect();

    // Write the index first, so that the next build can identify our files after a crash.
    let mut indexed: BTreeSet<&str> =
        files.keys().map(String::as_str).chain(owned.clone()).collect();
    let index = write_index(dir, &indexed, &index)?;
    remove_temporaries(dir, indexed.iter().copied());
    let mut state = State::read(dir);
    let replace = || {
        for folder in all_folders.iter().map(|folder| dir.join(folder)) {
            std::fs::create_dir_all(&folder).map_err(|e| path_error(&folder, &e))?;
        }
        let staged = stage_all(dir, files, c)?;
        let changed = staged.iter().filter(|(_, file)| file.is_changed).map(|(path, _)| *path);
        let changed: Vec<&str> = changed.collect();
        let replaced = [&changed[..], &stale].concat();
        before_replace(&replaced);
        let previous = replaced.into_iter().filter(|path| owned.contains(path));
        back_up_edited(dir, &state, previous, &staged)?.into_iter().for_each(warn);
        for target in changed.iter().map(|path| dir.join(path)) {
            std::fs::rename(temporary(&target), &target).map_err(|e| path_error(&target, &e))?;
        }
        Ok::<_, String>((changed.len(), staged))
    };
    let (changed, staged) =
        replace().inspect_err(|_| remove_temporaries(dir, files.keys().map(String::as_str)))?;
    let (mut removed, mut failure) = (0, None);
    for path in &stale {
        match remove(dir, path) {
            Ok(existed) => (removed, _) = (removed + usize::from(existed), indexed.remove(path)),
            // The file stays in the index, so that the next build removes it.
            Err(e) => failure = Some(format!("cannot remove {}", path_error(&dir.join(path), &e))),
        }
    }
    write_index(dir, &indexed, &index)?;
    state.record(dir, &staged, c);
    state.write(dir).map_err(|e| path_error(dir, &e))?;
    failure.map_or(Ok(Written { changed, unchanged: files.len() - changed, removed }), Err)
}

/// Backs up the files among `paths` that were edited. Returns a warning if there are any.
fn back_up_edited<'a>(
    dir: &Path,
    state: &State,
    paths: impl Iterator<Item = &'a str>,
    staged: &BTreeMap<&str, Staged>,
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
    let backup = back_up(dir, &edited)
        .map_err(|error| format!("cannot back up edited files of {}: {error}", dir.display()))?;
    let reason = if state.files.is_empty() {
        "may have been edited (the bundle has no checksums)"
    } else {
        "were edited"
    };
    Ok(Some(format!(
        "replacing generated files that {reason}: {}; copies are in {}",
        crate::base::names::some_of(&edited),
        backup.display()
    )))
}

/// Returns whether an index entry is inside the bundle. Anyone can edit the index, so paths outside
/// the bundle must be ignored.
pub(super) fn is_inside(path: &str) -> bool {
    !path.is_empty()
        && Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}

/// Removes temporary files left by a killed or failed build.
fn remove_temporaries<'a>(dir: &Path, paths: impl Iterator<Item = &'a str>) {
    for path in
        paths.map(|path| temporary(&dir.join(path))).filter(|path| path.symlink_metadata().is_ok())
    {
        let _ = std::fs::remove_file(path);
    }
}

/// Locks the directory until the result is dropped, so that concurrent builds do not mix their
/// files. Waits for a running build to finish.
fn lock(dir: &Path) -> Result<std::fs::File, String> {
    let file = lock_file(dir).map_err(|e| path_error(dir, &e))?;
    for _ in 0..1200 {
        match file.try_lock() {
            Err(std::fs::TryLockError::WouldBlock) => {
                std::thread::sleep(Duration::from_millis(100))
            }
            // Some network file systems do not support locks.
            Ok(()) | Err(std::fs::TryLockError::Error(_)) => return Ok(file),
        }
    }
    Err(format!(
        "another `aic build` has been writing to {} for two minutes; stop it, or choose another \
        directory with `-o`",
        dir.display()
    ))
}

/// Opens the handle to lock. Only Unix can open the directory itself.
fn lock_file(dir: &Path) -> io::Result<std::fs::File> {
    if cfg!(unix) { std::fs::File::open(dir) } else { std::fs::File::create(dir.join(".aic-lock")) }
}

/// Returns the parent directories of a bundle path, outermost first.
pub fn folders(path: &str) -> impl Iterator<Item = &str> + Clone {
    path.match_indices('/').map(|(end, _)| &path[..end])
}

/// Fails if a bundle directory already exists as a file or symlink. Following a symlink could
/// overwrite files outside the bundle.
fn check_folder_conflict(folder: &Path) -> Result<(), String> {
    let Ok(metadata) = folder.symlink_metadata() else { return Ok(()) };
    if metadata.is_symlink() {
        let target = std::fs::read_link(folder).unwrap_or_default();
        return Err(format!(
            "{} is a symlink to {}, but the bundle needs a real directory; remove the symlink, or \
            choose another directory with `-o`",
            folder.display(),
            target.display()
        ));
    }
    if !metadata.is_dir() {
        return Err(format!(
            "{} is a file, but the bundle needs a directory at this path; move the file, or choose \
            another directory with `-o`",
            folder.display()
        ));
    }
    Ok(())
}

/// Fails if the bundle would overwrite a file that aic did not write.
fn check_file_conflicts(
    dir: &Path,
    files: &Files,
    owned: &BTreeSet<&str>,
    c: &Compilation,
) -> Result<(), String> {
    for (path, file) in files {
        let target = dir.join(path);
        let Ok(metadata) = target.symlink_metadata() else { continue };
        if metadata.is_symlink() {
            return Err(format!(
                "{} is a symlink, but the bundle needs a regular file; remove the symlink, or \
                choose another directory with `-o`",
                target.display()
            ));
        }
        if !owned.contains(path.as_str())
            && !has_content(&target, file, c).map_err(|e| path_error(&target, &e))?
        {
            return Err(foreign_file_error(dir, &target));
        }
    }
    Ok(())
}

fn foreign_file_error(dir: &Path, target: &Path) -> String {
    if dir.join("aic.map.json").exists() && !dir.join(INDEX).exists() {
        let dir = dir.display();
        return format!(
            "the bundle in {dir} is missing {INDEX}, which lists the files that aic may overwrite; \
            copy that file too (use `cp -r` on the directory), or choose another directory with \
            `-o`"
        );
    }
    format!(
        "{} exists and was not written by aic; move the file, or choose another directory with \
        `-o`",
        target.display()
    )
}

/// Writes the index unless its text equals `old`, and returns the text.
fn write_index(dir: &Path, paths: &BTreeSet<&str>, old: &str) -> Result<String, String> {
    let text = paths.iter().copied().collect::<Vec<_>>().join("\n") + "\n";
    if text != old {
        // The index is the only record of which files are ours, so it must survive a power failure.
        // The next build can regenerate all other files.
        let write = |file: &mut std::fs::File| {
            file.write_all(text.as_bytes()).and_then(|()| file.sync_all())
        };
        exchange(&dir.join(INDEX), write).map_err(|e| path_error(dir, &e))?;
    }
    Ok(text)
}

/// Removes a file and any parent directories that become empty. Returns whether the file existed.
fn remove(dir: &Path, path: &str) -> std::io::Result<bool> {
    if folders(path).any(|folder| dir.join(folder).is_symlink()) {
        return Ok(false);
    }
    let removed = dir.join(path).symlink_metadata().is_ok_and(|entry| !entry.is_dir());
    if removed {
        std::fs::remove_file(dir.join(path))?;
    }
    let mut folders: Vec<&str> = folders(path).collect();
    while folders.pop().is_some_and(|folder| std::fs::remove_dir(dir.join(folder)).is_ok()) {}
    Ok(removed)
}

/// Generates all files, using one thread per CPU.
fn stage_all<'a>(
    dir: &Path,
    files: &'a Files,
    c: &Compilation,
) -> Result<BTreeMap<&'a str, Staged>, String> {
    let staged = parallel::each(&super::slowest_first(files), 2, |(path, file)| {
        let target = dir.join(path);
        Ok((*path, stage(&target, file, c).map_err(|e| path_error(&target, &e))?))
    });
    staged.into_iter().collect()
}

fn path_error(path: &Path, error: &io::Error) -> String {
    format!("{}: {error}", path.display())
}

fn has_content(target: &Path, file: &File, c: &Compilation) -> io::Result<bool> {
    let mut generated = Vec::new();
    file.write_to(c, &mut generated)?;
    Ok(std::fs::read(target)? == generated)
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
    use super::*;

    fn files(texts: &[(&str, &str)]) -> Files {
        texts
            .iter()
            .map(|(path, text)| ((*path).to_owned(), File::Text((*text).to_owned())))
            .collect()
    }

    fn empty_compilation() -> Compilation {
        crate::compile(
            &BTreeMap::<String, String>::new(),
            "none.aic",
            crate::lang::Options::default(),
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
        std::fs::set_permissions(
            dir.path().join("a/run.sh"),
            std::fs::Permissions::from_mode(0o644),
        )
        .unwrap();
        assert_eq!(write(dir.path(), &both, &empty_compilation()).unwrap().changed, 1);
        assert!(has_mode(&dir.path().join("a/run.sh")));
        assert_eq!(std::fs::read_dir(dir.path().join("a")).unwrap().count(), 1);
    }

    #[test]
    fn failed_file_leaves_the_previous_bundle_unchanged() {
        let (dir, c) = (tempfile::tempdir().unwrap(), empty_compilation());
        write(dir.path(), &files(&[("a", "1"), ("b", "1")]), &c).unwrap();
        let mut next = files(&[("a", "2")]);
        next.insert("b".into(), File::Stream(Box::new(|_, _| Err(io::Error::other("disk full")))));
        assert!(write(dir.path(), &next, &c).unwrap_err().ends_with("b: disk full"));
        assert_eq!(std::fs::read_to_string(dir.path().join("a")).unwrap(), "1");
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 4, "no temporary file remains");
    }

    #[test]
    fn file_that_differs_after_a_long_prefix_is_complete() {
        let (dir, c) = (tempfile::tempdir().unwrap(), empty_compilation());
        for (lines, last) in [(50_000, "a"), (50_000, "b"), (40_000, ""), (60_000, "")] {
            let stream: crate::lower::Stream = Box::new(move |_, out| {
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
        let held = lock(dir.path()).unwrap();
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
    fn streamed_file_is_written_only_if_changed() {
        let dir = tempfile::tempdir().unwrap();
        let c = empty_compilation();
        let stream = |text: &'static str| -> Files {
            let make: crate::lower::Stream = Box::new(move |_, out| {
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
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 3, "no temporary file remains");
        std::fs::remove_file(dir.path().join(INDEX)).unwrap();
        assert!(write(dir.path(), &stream("other"), &c).is_err(), "a foreign file");
        assert!(
            write(dir.path(), &stream("a,x,c"), &c).is_ok(),
            "an identical file does not conflict"
        );
    }
}
