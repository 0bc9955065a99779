//! Decides which losses and gated changes a pull request has accepted.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::allowance::{Allowance, is_allowed};
use crate::compare::{Change, Comparison, Impact, Topic};

/// Each line of this file is `SITE: SUBJECT [EXTENT] # REASON`.
pub const FILE: &str = "aic.accept";

const PLACEHOLDER: &str = "REASON";

/// The reason of a loss that `--allow` accepts.
pub const BY_OPTION: &str = "--allow";

/// The lines that a change adds for one site. An older line counts only in an upgrade of `aic`.
pub struct Accepted {
    pub site: String,
    lines: Vec<Line>,
    /// What still needs a line, as `SUBJECT [EXTENT]`.
    missing: Vec<String>,
}

struct Line {
    number: usize,
    subject: String,
    /// A line without it, as version 0.5 printed them, accepts any loss of the subject.
    extent: Option<String>,
    reason: String,
    /// Why the line has accepted nothing so far.
    problem: Option<&'static str>,
    is_committed: bool,
}

impl Line {
    /// `text` follows the site.
    fn parse(number: usize, text: &str) -> Self {
        static WITH_EXTENT: LazyLock<Regex> = LazyLock::new(|| {
            crate::support::base::text::regex(r"^(.*?) \[([0-9a-f]{8})\] ?(#.*|)$")
        });

        let (subject, extent, reason) = match WITH_EXTENT.captures(text).map(|all| all.extract().1)
        {
            Some([subject, extent, reason]) => (subject, Some(extent.into()), reason),
            None => {
                let end = text.find(" # ").or(text.find(" #")).unwrap_or(text.len());
                (&text[..end], None, &text[end..])
            }
        };

        let reason = reason.trim_start().trim_start_matches("# ").to_owned();
        let problem = Some("this change has no such loss");
        Self { number, subject: subject.into(), extent, reason, problem, is_committed: false }
    }
}

impl Accepted {
    /// `is_site` says whether a name is that of another site, whose own review reads its lines.
    pub fn new(site: &str, old: &str, new: &str, is_site: impl Fn(&str) -> bool) -> Self {
        let mut known = Vec::from_iter(old.lines().map(words));
        let mut lines = Vec::new();
        for (line, number) in new.lines().map(words).zip(1..) {
            if let Some(index) = known.iter().position(|old| *old == line) {
                known.swap_remove(index);
                continue;
            }

            match line.split_once(": ") {
                _ if line.is_empty() || line.starts_with('#') => {}
                Some((name, rest)) if name == site => lines.push(Line::parse(number, rest)),
                Some((name, rest)) if is_site(name) || rest.starts_with(WHOLE_SITE) => {}
                _ => {
                    let problem = Some("it does not start with a design's file name and `: `");
                    lines.push(Line { problem, ..Line::parse(number, "") });
                }
            }
        }
        Self { site: site.into(), lines, missing: Vec::new() }
    }

    /// Adds the older lines that have an extent. An upgrade takes several commands and commits.
    pub fn add_committed(&mut self, text: &str) {
        let mut all = Self::new(&self.site, "", text, |_| true).lines;
        all.retain(|line| {
            line.extent.is_some() && self.lines.iter().all(|new| new.number != line.number)
        });
        self.lines.extend(all.into_iter().map(|line| Line { is_committed: true, ..line }));
    }

    /// Returns the reason for which something is accepted, or records that it needs a line.
    pub fn require(&mut self, subject: &str, extent: Option<&str>) -> Option<String> {
        let mut reason = None;
        for line in self.lines.iter_mut().filter(|line| line.subject == words(subject)) {
            if ["", "#", PLACEHOLDER].contains(&&*line.reason) {
                line.problem = Some("it needs your reason after `#`");
            } else if line.extent.is_some() && line.extent.as_deref() != extent {
                line.problem =
                    line.problem.and(Some("the loss has changed since the line was printed"));
            } else {
                line.problem = None;
                reason = Some(line.reason.clone());
            }
        }

        if reason.is_none() {
            self.missing
                .push(extent.map_or(subject.into(), |extent| format!("{subject} [{extent}]")));
        }
        reason
    }

    /// Marks the accepted losses, and records what still fails.
    pub fn settle(&mut self, comparison: &mut Comparison, allowed: &[Allowance]) {
        let is_permitted = |change: &Change| {
            let mut names = [change.name()].into_iter().chain(change.alias.name.as_deref());
            names.any(|name| is_allowed(allowed, change.impact, [name, &change.file]))
        };
        let mut covered = BTreeSet::new();
        let mut namespaces = BTreeSet::new();

        for loss in comparison.losses.iter_mut().filter(|loss| loss.accepted.is_none()) {
            covered.extend(loss.change);
            if loss.change.is_some_and(|index| is_permitted(&comparison.changes[index])) {
                loss.accepted = Some(BY_OPTION.into());
                continue;
            }

            // The line for a namespace also accepts the removal of its objects.
            if let Topic::Namespace(name) = &loss.topic {
                namespaces.insert(name.clone());
            }
            loss.accepted = self.require(&loss.subject, Some(&loss.extent));
        }

        for (index, change) in comparison.changes.iter().enumerate() {
            let namespace = change.deployed_id().and_then(|id| id.namespace.as_ref());
            let is_covered =
                covered.contains(&index) || namespace.is_some_and(|name| namespaces.contains(name));
            if change.fails() && !is_covered && !is_permitted(change) {
                let subject = format!("{}:{}", change.impact.as_str(), change.name());
                self.update_lines(change, &subject);
                self.require(&subject, Some(&change.extent));
            }
        }
    }

    /// Reads the lines that name a change as version 0.6 did.
    fn update_lines(&mut self, change: &Change, subject: &str) {
        let earlier =
            change.alias.name.as_ref().map(|name| format!("{}:{name}", change.impact.as_str()));
        for line in &mut self.lines {
            if Some(&line.subject) == earlier.as_ref() {
                line.subject = words(subject);
            }
            if line.extent.is_some() && line.extent == change.alias.extent {
                line.extent = Some(change.extent.clone());
            }
        }
    }

    /// The lines that would accept the rest.
    pub fn needed_lines(&self) -> Vec<String> {
        self.missing.iter().map(|loss| format!("{}: {loss} # {PLACEHOLDER}", self.site)).collect()
    }

    /// Says how to accept the rest. Empty if the change passes.
    pub fn instructions(&self) -> Vec<String> {
        let mut lines = self.needed_lines();
        if !lines.is_empty() {
            lines.insert(
                0,
                format!("To accept this, add these lines to {FILE}, each with your reason:"),
            );
        }
        lines
    }

    pub fn unused_lines(&self) -> impl Iterator<Item = String> {
        self.lines.iter().filter(|line| !line.is_committed).filter_map(|line| {
            Some(format!("{FILE}:{} accepts nothing, because {}", line.number, line.problem?))
        })
    }
}

/// The subject of the loss of a site.
pub const WHOLE_SITE: &str = "the whole site";

/// Why the removal of a site fails the gate, unless it is allowed.
pub fn refused_removal(removed: &mut Accepted, allowed: &[Allowance]) -> Option<String> {
    let is_accepted = is_allowed(allowed, Impact::DataLoss, [&removed.site, ""])
        || removed.require(WHOLE_SITE, None).is_some();
    (!is_accepted).then(|| removed.instructions().join("\n"))
}

/// A change of white space does not make a line new.
fn words(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}
