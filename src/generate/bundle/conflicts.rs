//! Finds what stands in the way of a bundle, before anything is written.
#![allow(clippy::disallowed_methods, reason = "this module inspects the output directory")]

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use super::write::{INDEX, all_folders};
use super::{File, Files};
use crate::generate::Compilation;
use crate::support::base::Sources as _;
use crate::support::disk::{self, Disk, path_error};

/// Fails if writing `files` would harm anything except the `owned` files of earlier builds. The
/// `stale` ones among them are removed first, so they can make room for a path of another type.
pub(super) fn check(
    dir: &Path,
    files: &Files,
    owned: &BTreeSet<String>,
    stale: &BTreeSet<&str>,
    c: &Compilation,
) -> Result<(), String> {
    for folder in all_folders(files) {
        let path = dir.join(folder);
        if !stale.contains(folder) || path.is_symlink() {
            check_folder_conflict(&path)?;
        }
    }
    check_file_conflicts(dir, files, owned, stale, c)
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
    owned: &BTreeSet<String>,
    stale: &BTreeSet<&str>,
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
        if metadata.is_dir() {
            check_becomes_empty(dir, path, stale)?;
        } else if !owned.contains(path)
            && !has_content(&target, file, c).map_err(|e| path_error(&target, &e))?
        {
            return Err(foreign_file_error(dir, &target));
        }
    }
    Ok(())
}

/// Fails unless the removal of the stale files also removes a directory.
fn check_becomes_empty(dir: &Path, folder: &str, stale: &BTreeSet<&str>) -> Result<(), String> {
    let inside = Disk { root: dir.to_owned() }.list(folder);
    let foreign = match inside.iter().find(|path| !stale.contains(path.as_str())) {
        Some(path) => path,
        None if inside.is_empty() => folder,
        None => return Ok(()),
    };
    Err(foreign_file_error(dir, &dir.join(foreign)))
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

pub(super) fn has_content(target: &Path, file: &File, c: &Compilation) -> io::Result<bool> {
    let mut generated = Vec::new();
    file.write_to(c, &mut generated)?;
    Ok(disk::peek(target, generated.len() as u64 + 1)? == generated)
}
