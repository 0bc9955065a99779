//! `aic check --fix`: applies suggested fixes until none remain.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use similar::DiffableStr as _;
use similar::udiff::UnifiedHunkHeader;

use super::options::check;
use super::{CompileArgs, print_line};
use crate::generate::Compilation;
use crate::generate::project::Target;
use crate::support::base::diagnostic::edits_of;
use crate::support::base::{Changed, Fix, Sources as _};

/// Selects the fixes to apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Fixes {
    /// Apply only fixes that preserve meaning.
    Safe,
    /// Apply the first suggested fix of every diagnostic.
    All,
}

/// The maximum number of passes. One fix can reveal another problem.
const MAX_ROUNDS: usize = 20;

/// Applies fixes to a target, or prints a diff if `show` is set. Returns the number of edits.
pub fn apply(
    target: &Target,
    common: &CompileArgs,
    fixes: Fixes,
    show: bool,
) -> Result<usize, String> {
    let mut edited = Changed { rest: &target.disk, texts: BTreeMap::new() };
    let applied = apply_until_stable(&mut edited, target, common, fixes)?;
    for (name, text) in &edited.texts {
        if show {
            show_difference(name, &target.disk.read(name).unwrap_or_default(), text)?;
        } else {
            crate::support::disk::replace(&target.disk.root.join(name), text)?;
        }
    }
    Ok(applied)
}

/// Applies fixes until none remain, or a round solves nothing. Returns the number of edits.
fn apply_until_stable(
    edited: &mut Changed,
    target: &Target,
    common: &CompileArgs,
    fixes: Fixes,
) -> Result<usize, String> {
    let is_wanted = |fix: &Fix| fix.safe || fixes == Fixes::All;
    let mut applied = 0;
    let mut before = check(edited, target, common)?.compilation;
    let mut known = BTreeSet::from([problems(&before)]);

    for _ in 0..MAX_ROUNDS {
        let edits = edits_of(&before.diagnostics, is_wanted);
        if edits.is_empty() {
            break;
        }

        let (count, kept) = (edits.len(), edited.texts.clone());
        edited.edit(&before.sources, edits);
        let after = check(edited, target, common)?.compilation;

        // Two fixes can also undo each other.
        let left = problems(&after);
        let solves_one =
            problems(&before).iter().any(|(problem, count)| left.get(problem) < Some(count));
        if !solves_one || !known.insert(left) {
            edited.texts = kept;
            break;
        }
        applied += count;
        before = after;
    }
    Ok(applied)
}

/// Counts the diagnostics by their text and the source that they mark.
fn problems(c: &Compilation) -> BTreeMap<[String; 2], usize> {
    let mut counts = BTreeMap::new();
    for found in &c.diagnostics {
        let marked = String::from_iter(found.labels.iter().map(|label| c.sources.text(label.span)));
        *counts.entry([found.message.clone(), marked]).or_default() += 1;
    }
    counts
}

/// Prints a unified diff, like `diff -u`.
pub fn show_difference(name: &str, old: &str, new: &str) -> Result<i32, String> {
    let [old, new] = [old, new].map(|text| text.tokenize_lines());
    let hunks = similar::group_diff_ops(crate::support::base::diff::operations(&old, &new), 3);
    let mut diff = String::from_iter(hunks.first().map(|_| format!("--- {name}\n+++ {name}\n")));
    for hunk in hunks {
        diff += &format!("{}\n", UnifiedHunkHeader::new(&hunk));
        for change in hunk.iter().flat_map(|operation| operation.iter_changes(&old, &new)) {
            let end =
                if change.missing_newline() { "\n\\ No newline at end of file\n" } else { "" };
            diff += &format!("{}{}{end}", change.tag(), change.value());
        }
    }
    print_line(diff.trim_end())
}
