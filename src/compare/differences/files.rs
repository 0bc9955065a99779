//! Finds the difference between the two versions of each file.

use super::fields::{self, Field};
use super::objects::{self, Document};
use super::scripts;
use super::tables::Table;
use crate::compare::{ChangeKind, Plan, Side, pieces};
use crate::support::base::bundle_path::{BundlePath, PLAN};
use crate::support::base::parallel;

/// Bundle metadata, which is excluded from the comparison.
const METADATA_FILES: [&str; 2] = ["aic.map.json", ".aic-files"];

/// These files have hundreds of megabytes in the largest clusters, so they are read one at a time.
const LARGE: [&str; 3] = ["network/cables.csv", "network/ports.csv", PLAN];

pub(crate) struct File<'a> {
    pub path: &'a str,
    pub difference: Difference,
    /// Whether the old bundle lists the file, but does not contain it.
    pub is_missing: bool,
}

/// The difference between two versions of a file.
pub(crate) enum Difference {
    None,
    /// The YAML documents that differ.
    Documents {
        old: Vec<Document>,
        new: Vec<Document>,
    },
    Text(ChangeKind),
}

/// Compares each file that is in either bundle.
pub(crate) fn compare<'a>(
    [old, new]: [&'a Side; 2],
    plans: [&Plan; 2],
) -> Result<Vec<File<'a>>, String> {
    let mut paths = Vec::from_iter(old.paths.union(&new.paths).map(String::as_str));
    paths.retain(|path| !METADATA_FILES.contains(path));

    let sides = [(old, "old"), (new, "new")];
    let compare_file = |path: &'a str, [before, after]: [Result<Option<String>, String>; 2]| {
        let before = before?;
        let is_missing = before.is_none() && old.paths.contains(path);

        let place = BundlePath(path);
        let difference = if place.workload().is_some() && place.holds_objects() {
            applied_objects(path, old, new)?
        } else {
            difference(path, [before, after?], plans)?
        };
        Ok::<_, String>(File { path, difference, is_missing })
    };

    let small = parallel::each(&paths, 2, |&path| {
        let is_small = !LARGE.contains(&path);
        is_small.then(|| compare_file(path, sides.map(|(side, age)| read(side, age, path))))
    });

    let mut files = Vec::new();
    for (path, compared) in paths.into_iter().zip(small) {
        let read_both = || parallel::both(&sides, |(side, age)| read(side, age, path));
        files.push(compared.unwrap_or_else(|| compare_file(path, read_both()))?);
    }
    Ok(files)
}

/// Reads a file of the "old" or "new" bundle. A table must be valid.
fn read(side: &Side, age: &str, path: &str) -> Result<Option<String>, String> {
    let text = side.try_read(path)?;
    if let (Some(table), Some(text)) = (Table::of(path), &text) {
        table.validate(text).map_err(|fault| format!("{path} in the {age} bundle: {fault}"))?;
    }
    Ok(text)
}

fn difference(
    path: &str,
    [old, new]: [Option<String>; 2],
    plans: [&Plan; 2],
) -> Result<Difference, String> {
    if old == new {
        return Ok(Difference::None);
    }
    if BundlePath(path).has_documents() {
        return documents(path, &old.unwrap_or_default(), &new.unwrap_or_default());
    }
    Ok(Difference::Text(match (old, new) {
        (_, None) => ChangeKind::Removed,
        (None, Some(text)) => ChangeKind::Added { value: text.into() },
        (Some(old), Some(text))
            if BundlePath(path).is_derived() || scripts::have_same_task(path, &old, &text) =>
        {
            ChangeKind::Derived
        }
        (Some(old), Some(text)) => lines(path, &old, &text, plans),
    }))
}

/// A workload's file can be the user's, in any spelling, and a kustomization can change it.
fn applied_objects(path: &str, old: &Side, new: &Side) -> Result<Difference, String> {
    let (old, new) = (old.source(path)?, new.source(path)?);
    if old == new {
        return Ok(Difference::None);
    }

    let [old, new] = [old.objects()?, new.objects()?]
        .map(|all| all.into_iter().map(Document::applied).collect());
    Ok(Difference::Documents { old, new })
}

fn documents(path: &str, old: &str, new: &str) -> Result<Difference, String> {
    let (before, after) = (objects::read(path, old, new)?, objects::read(path, new, old)?);
    Ok(Difference::Documents { old: before, new: after })
}

fn lines(path: &str, old: &str, text: &str, plans: [&Plan; 2]) -> ChangeKind {
    let table = Table::of(path);
    let rows = table.map_or_else(
        || json_diff(path, old, text).unwrap_or_default(),
        |table| table.compare(old, text, plans),
    );
    if table.is_some() && rows.is_empty() {
        // The cables were only renumbered.
        return ChangeKind::Derived;
    }
    match pieces(old, text) {
        Some(pieces) => ChangeKind::Lines { rows, pieces, is_too_long: false },
        None => ChangeKind::Lines { rows, pieces: Vec::new(), is_too_long: true },
    }
}

/// Compares two JSON files field by field.
fn json_diff(path: &str, old: &str, new: &str) -> Option<Vec<Field>> {
    let read = |text| serde_json::from_str(text).ok();
    path.ends_with(".json").then(|| Some(fields::compare(&read(old)?, &read(new)?)))?
}

/// Whether two versions of a configuration file differ only in comments.
pub(crate) fn differs_in_comments(path: &str, [old, new]: [&str; 2]) -> bool {
    let markers: &[&str] = match path.rsplit('.').next() {
        Some("csv" | "json") => &[],
        Some("cfg") => &["! "],
        Some("xml") => &["<!-- "],
        _ => &["# "],
    };
    let is_setting = |line: &&str| {
        !line.trim().is_empty()
            && !markers.iter().any(|marker| line.trim_start().starts_with(marker))
    };
    old.lines().filter(is_setting).eq(new.lines().filter(is_setting))
}
