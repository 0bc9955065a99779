//! Records a bundle as the lines in which it differs from bundles that are already recorded. A
//! change that all bundles share then appears only once. Only the bases record their pages and
//! pictures.

use std::path::Path;

use rustc_hash::{FxHashMap, FxHashSet};
use similar::{Algorithm, DiffTag};

use crate::common::{EXAMPLES, StringMap, bundle_of, digest, recorded};

const DIRECTORY: &str = "tests/data/bundles";

/// The examples to which the other records refer: small, on premises and in a cloud.
pub const BASES: [&str; 3] = ["starter", "atlas", "eks"];

/// A longer list of removed lines only repeats the other record, so it is replaced with its length.
const MOST_REMOVED: usize = 30;

/// A bundle and the name of its record.
#[derive(Clone, Copy)]
pub struct Record<'a> {
    pub name: &'a str,
    pub files: &'a StringMap,
}

/// A recorded file that can describe another.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    /// The name of its record, or its path if it is in the same record.
    origin: &'a str,
    text: &'a str,
}

impl<'a> Record<'a> {
    pub fn example(name: &'a str) -> Self {
        Self { name, files: bundle_of(name) }
    }

    /// Compares the bundle with its file in `tests/data/bundles`, which omits what equals the first
    /// of the `earlier` records.
    pub fn difference(self, earlier: &[Record]) -> Option<String> {
        let base = earlier[0];
        let mut out = format!("=== based on {}\n", base.name);

        // The first of the files whose paths differ only in numbers.
        let mut siblings = FxHashMap::<String, Candidate>::default();
        for (path, text) in self.files {
            if !self.includes(path) || base.files.get(path) == Some(text) {
                continue;
            }

            let mut candidates =
                Vec::from_iter(earlier.iter().filter_map(|record| record.candidate(path)));
            candidates.extend(siblings.get(&without_digits(path)));

            out += &describe(path, text, &candidates);
            siblings.entry(without_digits(path)).or_insert(Candidate { origin: path, text });
        }

        let absent =
            base.files.keys().filter(|path| self.includes(path) && !self.files.contains_key(*path));
        out.extend(absent.map(|path| format!("=== {path}: absent\n")));

        let path = Path::new(DIRECTORY).join(format!("{}.txt", self.name));
        recorded::difference(&path, &out, "UPDATE_BUNDLES")
    }

    fn includes(self, path: &str) -> bool {
        BASES.contains(&self.name) || !path.ends_with(".md") && !path.ends_with(".svg")
    }

    /// The file at `path`, or else the first with that name.
    fn candidate(self, path: &str) -> Option<Candidate<'a>> {
        let name = &path[path.rfind('/').unwrap_or(0)..];
        let similar = || self.files.iter().find(|(other, _)| other.ends_with(name));
        let (_, text) = self.files.get_key_value(path).or_else(similar)?;
        Some(Candidate { origin: self.name, text })
    }
}

/// Reports the records that belong neither to an example nor to one of the variants.
pub fn unused(variants: &[String]) -> Vec<String> {
    let mut reports = Vec::new();
    for entry in std::fs::read_dir(DIRECTORY).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_str().unwrap();
        if !EXAMPLES.contains(&name) && !variants.iter().any(|variant| variant == name) {
            reports.push(format!("{} has no design; delete it", path.display()));
        }
    }
    reports
}

/// Describes a file by the most similar candidate. The digest covers the lines that the record
/// leaves out, and their order.
fn describe(path: &str, text: &str, candidates: &[Candidate]) -> String {
    if let Some(same) = candidates.iter().find(|candidate| candidate.text == text) {
        return format!("=== {path}: as in {}\n", same.origin);
    }

    let header = |changes: &str| format!("=== {path} ({:08x})", digest(changes) >> 32);
    let Some(old) = nearest(text, candidates) else {
        return format!("{}\n{}", header(text), lines_beyond(text, "", '+'));
    };
    let header = header(&changes(old.text, text));

    let mut removed = lines_beyond(old.text, text, '-');
    if removed.lines().count() > MOST_REMOVED {
        removed = format!("- … {} lines\n", removed.lines().count());
    }
    format!("{header}: from {}\n{removed}{}", old.origin, lines_beyond(text, old.text, '+'))
}

/// The removed and the added lines, in order. They have no positions, so a line that both files
/// gain changes nothing.
fn changes(old: &str, new: &str) -> String {
    let [old, new] = [old, new].map(|text| Vec::from_iter(text.lines()));

    let (mut removed, mut added) = (String::new(), String::new());
    for operation in similar::capture_diff_slices(Algorithm::Patience, &old, &new) {
        if operation.tag() != DiffTag::Equal {
            removed.extend(old[operation.old_range()].iter().map(|line| format!("-{line}\n")));
            added.extend(new[operation.new_range()].iter().map(|line| format!("+{line}\n")));
        }
    }
    removed + &added
}

/// The candidate that saves the most lines, if any does.
fn nearest<'a>(text: &str, candidates: &[Candidate<'a>]) -> Option<Candidate<'a>> {
    let lines = FxHashSet::from_iter(text.lines());
    let (mut best, mut most) = (None, 0);

    // A file of a very different size is not worth reading.
    for candidate in candidates.iter().filter(|candidate| candidate.text.len() <= 2 * text.len()) {
        let others = FxHashSet::from_iter(candidate.text.lines());
        let saved = (2 * others.intersection(&lines).count()).saturating_sub(others.len());
        if saved > most {
            (best, most) = (Some(*candidate), saved);
        }
    }
    best
}

fn without_digits(text: &str) -> String {
    text.replace(|c: char| c.is_ascii_digit(), "")
}

/// The lines that `text` has more often than `other`. Tables and switches repeat a line with other
/// numbers many times, so only the first two such lines are kept.
fn lines_beyond(text: &str, other: &str, mark: char) -> String {
    let mut unmatched = FxHashMap::<&str, usize>::default();
    other.lines().for_each(|line| *unmatched.entry(line).or_default() += 1);

    let mut forms = FxHashMap::<String, usize>::default();
    let mut lines = String::new();
    for line in text.lines() {
        if let Some(count @ 1..) = unmatched.get_mut(line) {
            *count -= 1;
            continue;
        }

        let seen = forms.entry(without_digits(line)).or_default();
        *seen += 1;
        if *seen <= 2 {
            lines += &format!("{mark}{line}\n");
        }
    }
    lines
}

#[test]
fn a_record_changes_only_with_its_own_difference() {
    let record = |base: &str, text: &str| {
        describe("file", text, &[Candidate { origin: "base", text: base }])
    };
    let first = record("a\nb\nc\nd\n", "a\nb\nown\nc\nd\n");

    assert_eq!(first, record("a\nb\nshared\nc\nd\n", "a\nb\nshared\nown\nc\nd\n"));
    assert_ne!(first, record("a\nb\nc\nd\n", "a\nb\nother\nc\nd\n"));
    assert_ne!(first, record("a\nb\nc\nd\n", "a\nb\nown\nd\nc\n"));
}
