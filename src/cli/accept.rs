//! Decides which losses and gated changes a pull request has accepted.

use std::collections::BTreeSet;

use super::diff::is_allowed;
use super::sides::Allowance;
use crate::compare::{Change, Comparison};

/// Each line of this file is `SITE: SUBJECT # REASON`.
pub const FILE: &str = "aic.accept";

const PLACEHOLDER: &str = "REASON";

/// The subjects of the lines that a change adds for one site. An older line accepts nothing.
pub struct Accepted {
    pub site: String,
    subjects: BTreeSet<String>,
}

impl Accepted {
    pub fn new(site: &str, old: &str, new: &str) -> Self {
        let mut known = Vec::from_iter(old.lines().map(words));
        let mut subjects = BTreeSet::new();
        for line in new.lines().map(words) {
            if let Some(index) = known.iter().position(|old| *old == line) {
                known.swap_remove(index);
            } else if let Some((subject, reason)) =
                line.strip_prefix(&format!("{site}: ")).and_then(|rest| rest.split_once(" # "))
                && reason != PLACEHOLDER
            {
                subjects.insert(subject.to_owned());
            }
        }
        Self { site: site.into(), subjects }
    }

    pub fn has(&self, subject: &str) -> bool {
        self.subjects.contains(&words(subject))
    }

    /// The subjects that still need a line.
    pub fn missing(&self, comparison: &Comparison, allowed: &[Allowance]) -> Vec<String> {
        let is_permitted =
            |change: &Change| is_allowed(allowed, change.impact, [change.name(), &change.file]);
        let mut missing = Vec::new();
        let mut covered = BTreeSet::new();
        let mut namespaces = BTreeSet::new();

        for loss in &comparison.losses {
            covered.extend(loss.change);
            if loss.change.is_some_and(|index| is_permitted(&comparison.changes[index])) {
                continue;
            }

            // The line for a namespace also accepts the removal of its objects.
            if let crate::compare::Topic::Namespace(name) = &loss.topic {
                namespaces.insert(name.as_str());
            }
            missing.push(loss.subject.clone());
        }

        for (index, change) in comparison.changes.iter().enumerate() {
            let namespace = change
                .object
                .as_deref()
                .and_then(|name| Some(name.split_once(' ')?.1.split_once('/')?.0));
            let is_covered =
                covered.contains(&index) || namespace.is_some_and(|name| namespaces.contains(name));
            if change.fails() && !is_covered && !is_permitted(change) {
                missing.push(format!("{}:{}", change.impact.as_str(), change.name()));
            }
        }

        missing.retain(|subject| !self.has(subject));
        missing
    }

    /// Says how to accept the subjects.
    pub fn instructions(&self, subjects: &[String]) -> Vec<String> {
        if subjects.is_empty() {
            return Vec::new();
        }
        let lines =
            subjects.iter().map(|subject| format!("{}: {subject} # {PLACEHOLDER}", self.site));
        [format!("To accept this, add these lines to {FILE}, each with your reason:")]
            .into_iter()
            .chain(lines)
            .collect()
    }
}

/// A change of white space does not make a line new.
fn words(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}
