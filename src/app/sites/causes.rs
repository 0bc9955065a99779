//! Tries each edit of a change by itself, to learn which losses and effects it causes.

mod split;

use std::collections::{BTreeMap, BTreeSet};

use super::edits::{self, Version};
use super::side::{LoadedSide, build_side};
use crate::app::compiling::{CompileArgs, options};
use crate::compare::report::causes::Cause;
use crate::compare::{Piece, compare, patched, pieces};
use crate::generate::bundle;
use crate::language::lang::outline::Outline;
use crate::support::base::source::Changed;
use split::{by_declaration, separate};

/// Each trial builds a bundle, so these limits keep a review quick.
const MAX_HUNKS: usize = 16;
const MAX_TRIED_HOSTS: usize = 10_000;

/// Adjacent edited lines of a file.
struct Hunk {
    file: String,
    /// The first line in the new file.
    line: usize,
    piece: Piece,
}

pub struct Trials<'a> {
    pub versions: &'a [Version<'a>; 2],
    pub deployed: &'a LoadedSide,
    pub common: &'a CompileArgs,
    /// The new project's input files, without the lock file.
    pub files: BTreeSet<&'a String>,
    pub hosts: usize,
    /// Whether the lock file changes a version, which can be a cause besides the edits.
    pub has_new_versions: bool,
}

impl Trials<'_> {
    /// `edits` describes the whole change, which has the `results`.
    pub fn causes(
        &self,
        edits: &[String],
        results: BTreeSet<String>,
    ) -> Result<Vec<Cause>, String> {
        let mut hunks = self.hunks(by_declaration);
        if !self.can_try(&hunks) {
            hunks = self.hunks(|piece| vec![piece]);
        }
        if let [only] = &hunks[..]
            && !self.has_new_versions
        {
            return Ok(Vec::from_iter(cause(only, edits, results)));
        }
        if !self.can_try(&hunks) {
            return Ok(Vec::new());
        }

        let outline = self.versions[0].outline(self.common)?;
        let mut causes = Vec::new();
        for hunk in &hunks {
            if let Some((lines, results)) = self.try_hunk(hunk, &outline) {
                causes.extend(cause(hunk, &lines, results));
            }
        }
        Ok(causes)
    }

    fn can_try(&self, hunks: &[Hunk]) -> bool {
        hunks.len() <= MAX_HUNKS && hunks.len() * self.hosts <= MAX_TRIED_HOSTS
    }

    /// `split` divides the pieces of a design further.
    fn hunks(&self, split: fn(Piece) -> Vec<Piece>) -> Vec<Hunk> {
        let mut hunks = Vec::new();
        for &file in &self.files {
            let [Some(old), Some(new)] = self.versions.each_ref().map(|side| side.read(file))
            else {
                continue;
            };
            let all = pieces(&old, &new).unwrap_or_else(|| vec![Piece { line: 1, old, new }]);

            let mut all = Vec::from_iter(all.into_iter().flat_map(separate));
            if file.ends_with(".aic") {
                all = all.into_iter().flat_map(split).collect();
            }

            let (mut added, mut removed) = (0, 0);
            for piece in all {
                let line = piece.line + added - removed;
                added += piece.new.lines().count();
                removed += piece.old.lines().count();
                hunks.push(Hunk { file: file.clone(), line, piece });
            }
        }
        hunks
    }

    /// The old project with one edit, and with all new files.
    fn edited(&self, hunk: &Hunk) -> Changed<'_> {
        let [old, new] = self.versions;

        let mut texts = BTreeMap::new();
        for &file in &self.files {
            let Some(mut text) = old.read(file).or_else(|| new.read(file)) else { continue };
            if hunk.file == *file {
                text = patched(&text, std::slice::from_ref(&hunk.piece));
            }
            texts.insert(file.clone(), text);
        }
        Changed { rest: old.sources(), texts }
    }

    /// The descriptions and the results of an edit. `None` if it does not compile alone.
    fn try_hunk(&self, hunk: &Hunk, old: &Outline) -> Option<(Vec<String>, BTreeSet<String>)> {
        let target = self.versions[0].target;
        let sources = self.edited(hunk);
        let (mut compilation, outline) = options::try_edit(&sources, target, self.common).ok()?;
        if compilation.has_errors() {
            return None;
        }

        let deployed = self.deployed.side();
        bundle::claims::retain(&mut compilation, deployed.texts);
        let built = build_side("", target.clone(), compilation).ok()?;
        let results = compare(&deployed, &built.side()).ok()?.results();

        let mut lines = edits::between(old, &outline).written;
        if lines.is_empty() && !results.is_empty() {
            lines.push(edits::of_file(&hunk.file));
        }
        Some((lines, results))
    }
}

fn cause(hunk: &Hunk, edits: &[String], results: BTreeSet<String>) -> Option<Cause> {
    // The trial does not show which of several changes in one place is the cause.
    let text = match edits {
        [] => return None,
        [only] => only.clone(),
        _ => common_subject(edits).unwrap_or("the edit").to_owned(),
    };

    let is_code = |line: &str| !line.trim().is_empty() && !line.trim_start().starts_with("//");
    let line = hunk.line + hunk.piece.new.lines().position(is_code).unwrap_or(0);
    Some(Cause { text, line: format!("{}:{line}", hunk.file), results })
}

/// The declaration that all lines describe, which stands before their colon.
fn common_subject(edits: &[String]) -> Option<&str> {
    let (subject, _) = edits.first()?.split_once(": ")?;
    edits.iter().all(|edit| edit.starts_with(subject)).then_some(subject)
}
