//! Records a bundle as the lines in which it differs from bundles that are already recorded. A
//! change that all bundles share then appears only once.

use std::collections::BTreeSet;
use std::path::Path;

use rustc_hash::FxHashMap;

use crate::common::{StringMap, bundle_of, digest, recorded};

/// Compares a bundle with its record in `tests/data/bundles`. `bases` names examples.
pub fn difference(name: &str, files: &StringMap, bases: &[&str]) -> Option<String> {
    let mut text = String::new();
    for (path, content) in files {
        text += &record(path, content, bases);
    }

    let absent =
        BTreeSet::from_iter(bundle_of(bases[0]).keys().filter(|path| !files.contains_key(*path)));
    text.extend(absent.iter().map(|path| format!("=== {path}: absent\n")));

    let path = Path::new("tests/data/bundles").join(format!("{name}.txt"));
    recorded::difference(&path, &text, "UPDATE_BUNDLES")
}

/// Describes a file by the most similar file with its name. The digest covers the order of lines.
fn record(path: &str, text: &str, bases: &[&str]) -> String {
    let mut candidates = Vec::new();
    for base in bases {
        let files = bundle_of(base);
        let similar =
            || files.iter().find(|(other, _)| other.rsplit('/').next() == path.rsplit('/').next());
        candidates.extend(files.get_key_value(path).or_else(similar).map(|file| (base, file)));
    }

    if let Some((base, (other, _))) = candidates.iter().find(|(_, (_, old))| *old == text) {
        let is_implied = **base == bases[0] && *other == path;
        return if is_implied { String::new() } else { format!("=== {path}: as in {base}\n") };
    }

    let header = format!("=== {path} ({:08x})", digest(text) >> 32);
    let mut shortest = format!("{header}\n{}", lines_beyond(text, "", '+'));
    for (base, (_, old)) in candidates {
        let lines = lines_beyond(old, text, '-') + &lines_beyond(text, old, '+');
        if header.len() + lines.len() < shortest.len() {
            shortest = format!("{header}: from {base}\n{lines}");
        }
    }
    shortest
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

        let seen = forms.entry(line.replace(|c: char| c.is_ascii_digit(), "")).or_default();
        *seen += 1;
        if *seen <= 2 {
            lines += &format!("{mark}{line}\n");
        }
    }
    lines
}
