//! Reads the files, directories and standard input that a command receives.
#![allow(clippy::disallowed_methods, reason = "this module reads the user's files")]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::generate::bundle::write::has_bundle;
use crate::k8s::manifests::kustomize::{self, KUSTOMIZATIONS};
use crate::k8s::manifests::yaml;
use crate::support::base::compact::{IntoSet as _, set_of};
use crate::support::base::limits::Kind;
use crate::support::base::names::list_of;
use crate::support::base::source::{CheckedFile, Selected};
use crate::support::base::{FileId, parallel, text, workbook};
use crate::support::disk;

pub fn is_stdin(path: &Path) -> bool {
    path == Path::new("-") || path == Path::new("/dev/stdin")
}

/// What a command reads.
#[derive(Clone, Copy, PartialEq)]
pub enum Purpose {
    /// The manifests of a project. Git's ignored files, vendored code and test fixtures are not.
    Manifests,
    /// Every file, because a tool's output can have any name.
    Evidence,
}

impl Purpose {
    fn wants(self, file: &Path) -> bool {
        self == Self::Evidence || is_manifest(file)
    }

    fn limit(self) -> Kind {
        match self {
            Self::Manifests => Kind::Manifest,
            Self::Evidence => Kind::Evidence,
        }
    }
}

/// Reads the files that [`find`] has found.
pub fn read(found: &[(PathBuf, Selected)], purpose: Purpose) -> Result<Vec<CheckedFile>, String> {
    let read = |(path, selected): &(PathBuf, Selected)| {
        let can_be_excluded =
            purpose == Purpose::Manifests && matches!(selected, Selected::InDirectory);
        file(path, *selected, purpose).map_err(|error| match can_be_excluded {
            true => format!("{error}. If it is no manifest, add it to `lint.exclude` in aic.toml"),
            false => error,
        })
    };
    parallel::each(found, 64, read).into_iter().collect()
}

/// The named files, and the files in the named directories. It names what it skips there.
pub fn find(paths: &[PathBuf], purpose: Purpose) -> Result<Vec<(PathBuf, Selected)>, String> {
    let (mut found, mut skipped) = (Vec::new(), Vec::new());
    for path in paths {
        if path.is_dir() {
            let walked = walk(path, purpose)?;
            found.extend(walked.files.into_iter().map(|file| (file, Selected::InDirectory)));
            skipped.extend(walked.skipped);
        } else {
            found.push((path.clone(), Selected::ByName));
        }
    }
    let mut seen = BTreeSet::new();
    found.retain(|(path, _)| seen.insert(name(path)));

    let is_named = |skipped: &PathBuf| paths.iter().any(|path| name(path) == name(skipped));
    skipped.retain(|path| !is_named(path));
    if !skipped.is_empty() {
        let names = Vec::from_iter(skipped.iter().map(|path| name(path)));
        notify!("note: skipped {}; to read one, name it", list_of(&names, "and"));
    }
    Ok(found)
}

pub fn file(path: &Path, selected: Selected, purpose: Purpose) -> Result<CheckedFile, String> {
    Ok(CheckedFile { name: name(path), text: contents(path, purpose)?.into(), selected })
}

pub fn contents(path: &Path, purpose: Purpose) -> Result<String, String> {
    if is_stdin(path) { stdin(purpose.limit()) } else { disk::read_as(path, purpose.limit()) }
}

/// One note for each workbook with sheets that none of the files selects.
pub fn skipped_sheets(files: &[CheckedFile]) -> Vec<String> {
    let selected = Vec::from_iter(files.iter().map(|file| workbook::split(&file.name)));
    let mut notes = Vec::new();
    for path in set_of(selected.iter().map(|(path, _)| *path)) {
        if !path.to_lowercase().ends_with(".xlsx") {
            continue;
        }

        let mut sheets =
            workbook::sheets(&disk::read_bytes(path.as_ref(), Kind::Table).unwrap_or_default());
        if selected.contains(&(path, None)) && !sheets.is_empty() {
            sheets.remove(0);
        }
        sheets.retain(|sheet| !selected.contains(&(path, Some(sheet))));

        if let Some(first) = sheets.first() {
            let (names, example) = (sheets.join("`, `"), format!("{path}#{first}"));
            let example = crate::support::base::escape::shell_word(&example);
            notes.push(format!(
                "{path}: skipped sheets: `{names}`; to read one, also pass {example}"
            ));
        }
    }
    notes
}

pub fn name(path: &Path) -> String {
    match is_stdin(path) {
        true => "<stdin>".into(),
        false => path.to_string_lossy().replace('\\', "/").trim_start_matches("./").into(),
    }
}

fn stdin(kind: Kind) -> Result<String, String> {
    let bytes = disk::read_standard_input(kind)?;
    let (text, _) = text::decode(&bytes).map_err(|error| format!("standard input: {error}"))?;
    match text.trim().is_empty() {
        true => Err("standard input is empty; check the command before the pipe".into()),
        false => Ok(text),
    }
}

/// The contents of a directory, in order.
#[derive(Default)]
pub struct Walked {
    pub files: Vec<PathBuf>,
    /// The outermost directories and the files that could have had wanted contents.
    pub skipped: Vec<PathBuf>,
}

/// Leaves out hidden files, nested bundles, archives and images, and what [`Purpose`] excludes.
pub fn walk(directory: &Path, purpose: Purpose) -> Result<Walked, String> {
    let is_project = purpose == Purpose::Manifests;
    if is_project {
        let absolute = std::path::absolute(directory).unwrap_or_default();
        absolute.ancestors().try_for_each(check_ignore_files)?;
    }

    let mut walker = ignore::WalkBuilder::new(directory);
    walker.standard_filters(is_project).hidden(true);
    walker.require_git(false).git_global(false).sort_by_file_name(Ord::cmp);
    walker.filter_entry(move |entry| {
        if !entry.file_type().is_some_and(|kind| kind.is_dir()) {
            return true;
        }

        let foreign = ["vendor", "node_modules", "testdata"];
        let is_foreign = is_project && foreign.iter().any(|name| entry.file_name() == *name);
        let is_unreadable = is_project && check_ignore_files(entry.path()).is_err();
        !is_foreign && !is_unreadable && !has_bundle(entry.path())
    });

    let mut walked = Walked::default();
    let (mut entered, mut visited) = (Vec::new(), BTreeSet::new());
    for entry in walker.build() {
        let entry = entry.map_err(|error| error.to_string())?;
        let is_entered = entry.depth() == 0 || entry.file_type().is_some_and(|it| it.is_dir());
        let path = entry.into_path();

        if is_entered {
            entered.push(path.clone());
        } else if purpose.wants(&path) && path.is_file() && !is_binary(&path) {
            walked.files.push(path.clone());
        } else {
            continue;
        }
        visited.insert(path);
    }

    for entry in entered.iter().flat_map(std::fs::read_dir).flatten().flatten() {
        let path = entry.path();
        if !visited.contains(&path) && may_have_inputs(&path, purpose) {
            walked.skipped.push(path);
        }
    }
    walked.skipped.sort();
    Ok(walked)
}

/// The walker reads these files without a limit.
fn check_ignore_files(directory: &Path) -> Result<(), String> {
    for file in [".gitignore", ".ignore"].map(|name| directory.join(name)) {
        if file.metadata().is_ok_and(|metadata| metadata.len() > Kind::Patterns.bytes()) {
            return Err(format!("{}: {}", file.display(), Kind::Patterns.refusal()));
        }
    }
    Ok(())
}

/// What Git and aic themselves have written is no input.
fn may_have_inputs(path: &Path, purpose: Purpose) -> bool {
    if path.is_dir() { !path.ends_with(".git") && !has_bundle(path) } else { purpose.wants(path) }
}

/// Every other file is read, so that a log with one wrong byte is refused instead of ignored.
fn is_binary(file: &Path) -> bool {
    const EXTENSIONS: [&str; 20] = [
        "7z", "bin", "bz2", "docx", "gif", "gz", "iso", "jpeg", "jpg", "ods", "pcap", "pdf", "png",
        "pptx", "tar", "tgz", "xls", "xz", "zip", "zst",
    ];
    let extension = file.extension().unwrap_or_default();
    // Excel creates such a file beside an open workbook.
    let is_owner_file =
        file.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"~$"));
    is_owner_file || EXTENSIONS.iter().any(|known| extension.eq_ignore_ascii_case(known))
}

pub fn is_manifest(file: &Path) -> bool {
    let extension = file.extension().unwrap_or_default();
    ["yaml", "yml", "json"].iter().any(|yaml| extension.eq_ignore_ascii_case(yaml))
        || file.ends_with("Kustomization")
}

/// Adds the kustomizations next to and above the files, because they show which files are patches.
pub fn add_kustomizations(files: &mut Vec<CheckedFile>) -> Result<(), String> {
    let known: BTreeSet<&Path> = files.iter().map(|file| Path::new(&file.name)).into_set();
    let on_disk = known.iter().filter(|path| **path != Path::new("<stdin>"));
    let directories: BTreeSet<&Path> =
        on_disk.flat_map(|path| path.ancestors().skip(1).take(2)).into_set();

    let candidates = directories.iter().flat_map(|dir| KUSTOMIZATIONS.map(|name| dir.join(name)));
    let added: Vec<PathBuf> =
        candidates.filter(|path| !known.contains(path.as_path()) && path.is_file()).collect();
    for path in added {
        files.push(file(&path, Selected::AsContext, Purpose::Manifests)?);
    }

    add_references(files)
}

/// Adds the kustomizations that others refer to, and the names of their other files.
fn add_references(files: &mut Vec<CheckedFile>) -> Result<(), String> {
    let mut known = set_of(files.iter().map(|file| kustomize::join("", &file.name)));
    let mut open = files.clone();
    while let Some(CheckedFile { name, text, .. }) = open.pop() {
        if !kustomize::is_kustomization(&name) {
            continue;
        }

        let (roots, _) = yaml::parse(FileId(0), &text);
        for (_, path, _) in roots.iter().flat_map(|root| kustomize::references(root)) {
            let path = kustomize::join(kustomize::parent(&name), path);
            let inner = KUSTOMIZATIONS.iter().map(|name| kustomize::join(&path, name));
            let found = inner.chain([path.clone()]).find(|path| Path::new(path).is_file());
            let Some(name) = found else { continue };
            if !known.insert(name.clone()) {
                continue;
            }

            let added = match kustomize::is_kustomization(&name) {
                true => file(Path::new(&name), Selected::AsContext, Purpose::Manifests)?,
                false => CheckedFile { name, text: "".into(), selected: Selected::AsContext },
            };
            open.push(added.clone());
            files.push(added);
        }
    }
    Ok(())
}
