//! Rule levels from `aic.toml` and the command line. A level makes a rule an error or a warning, or
//! suppresses it.

use super::{Rule, SUBJECTS, all, find};
use crate::language::lang::codes::{CORRECTED_VALUE, LANGUAGE};
use crate::support::base::names::nearest;
use crate::support::base::version::Version;
use crate::support::base::{Diagnostic, Severity};

/// How a diagnostic is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Suppress the diagnostic.
    Allow,
    /// Report a warning.
    Warn,
    /// Report an error.
    Deny,
}

impl Level {
    /// The severity for this level. `None` if the diagnostic is suppressed.
    fn severity(self) -> Option<Severity> {
        match self {
            Level::Allow => None,
            Level::Warn => Some(Severity::Warning),
            Level::Deny => Some(Severity::Error),
        }
    }
}

/// The version assumed for projects that set no minimum `aic` version.
const FIRST_RELEASE: &str = "0.1.0";

/// The first version whose warnings fail no test of an older project. Older warnings have always
/// failed tests, which can rely on that.
const FIRST_EXCUSED: &str = "0.8.0";

/// Levels in the order in which they were set. The last match wins.
#[derive(Clone, Debug, Default)]
pub struct Levels {
    set: Vec<(Level, String)>,
    /// The minimum `aic` version that the project requires. Newer rules only warn, so upgrading
    /// `aic` does not break a build.
    min_version: Option<String>,
}

impl Levels {
    /// Sets the level for a code (`AIC1305`), a rule name (`etcd-disk`), a group (`storage`), or
    /// all `warnings` or `advice`. Fails if the selector is unknown.
    pub fn set(&mut self, level: Level, rules: &str) -> Result<(), String> {
        let rules = if rules == "ways" { "connectivity" } else { rules };
        if !known().any(|known| known == rules) {
            return Err(unknown(rules));
        }
        self.set.push((level, rules.to_owned()));
        Ok(())
    }

    /// Sets the project's minimum `aic` version, in `aic.toml` syntax.
    #[must_use]
    pub fn asking(mut self, version: Option<&str>) -> Self {
        self.min_version =
            version.map(|version| version.trim_start_matches([' ', '>', '=']).to_owned());
        self
    }

    /// Whether `since` is newer than the project's minimum version.
    fn is_newer(&self, since: &str) -> bool {
        Version::parse(since)
            > Version::minimum_of(self.min_version.as_deref().unwrap_or(FIRST_RELEASE))
    }

    /// Whether the project needs this version of `aic`, or a later one.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn requires(&self, version: &str) -> bool {
        !self.is_newer(version)
    }

    /// Whether a diagnostic is a warning that the project's version of `aic` did not report yet. A
    /// denied warning has become an error by then.
    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn excuses(&self, diagnostic: &Diagnostic) -> bool {
        let of_rule = find(diagnostic.code).map(|rule| rule.since);
        let is_new = |since: &str| {
            self.is_newer(since) && Version::parse(since) >= Version::parse(FIRST_EXCUSED)
        };
        diagnostic.severity == Severity::Warning
            && [diagnostic.since, of_rule].into_iter().flatten().any(is_new)
    }

    /// Appends levels that override the existing levels.
    pub fn extend(&mut self, others: &Levels) {
        self.set.extend(others.set.iter().cloned());
    }

    /// Applies the levels to the diagnostics. Language errors cannot be downgraded.
    pub fn apply(&self, diagnostics: &mut Vec<Diagnostic>) {
        diagnostics.retain_mut(|diagnostic| {
            if diagnostic.code == CORRECTED_VALUE && !self.is_newer("0.7.0") {
                return false;
            }

            let rule = find(diagnostic.code);
            self.downgrade_if_new(diagnostic, rule);
            rule.is_none() && diagnostic.severity == Severity::Error || self.apply_level(diagnostic)
        });
    }

    /// Downgrades an error to a warning if its check is newer than the project's minimum version.
    fn downgrade_if_new(&self, diagnostic: &mut Diagnostic, rule: Option<&Rule>) {
        let is_error = diagnostic.severity == Severity::Error;
        let rule_since = rule.filter(|rule| !rule.always_enforced).map(|rule| rule.since);
        if let Some(since) =
            diagnostic.since.or(rule_since).filter(|since| is_error && self.is_newer(since))
        {
            // A rule with the level `warn` stays a warning in every version.
            if self.level_of(diagnostic) != Some(Level::Warn) {
                diagnostic.notes.push(new_rule_note(since));
            }
            diagnostic.severity = Severity::Warning;
        }
    }

    /// Applies the matching level. Returns `false` if the diagnostic is suppressed.
    fn apply_level(&self, diagnostic: &mut Diagnostic) -> bool {
        let Some(level) = self.level_of(diagnostic) else { return true };
        diagnostic.severity = level.severity().unwrap_or(diagnostic.severity);
        level != Level::Allow
    }

    pub(crate) fn allows(&self, diagnostic: &Diagnostic) -> bool {
        self.level_of(diagnostic) == Some(Level::Allow)
    }

    fn level_of(&self, diagnostic: &Diagnostic) -> Option<Level> {
        let fits = |rules: &str| {
            super::selects(rules, diagnostic)
                || subject(diagnostic.code) == Some(rules)
                || selects_severity(rules, diagnostic.severity)
        };
        self.set.iter().rev().find(|(_, rules)| fits(rules)).map(|(level, _)| *level)
    }
}

/// All valid selectors.
fn known() -> impl Iterator<Item = &'static str> {
    let subjects = SUBJECTS.into_iter().map(|(name, _)| name);
    let rules =
        all().flat_map(|rule| rule.identifiers().chain(rule.checks.iter().map(|check| check.name)));
    let language = LANGUAGE.iter().chain(super::VERIFICATION).map(|(code, _)| *code);
    subjects.chain(rules).chain(language).chain(["warnings", "advice"])
}

fn unknown(rules: &str) -> String {
    let near = nearest(rules, known()).map(|near| format!(" (did you mean `{near}`?)"));
    format!(
        "unknown rule `{rules}`{}; run `aic explain` to list all rules",
        near.unwrap_or_default()
    )
}

/// The name of the group that contains a rule code.
fn subject(code: &str) -> Option<&'static str> {
    let rule = find(code)?;
    SUBJECTS.into_iter().find(|(_, rules)| rule.is_in(rules)).map(|(name, _)| name)
}

/// Whether `selector` matches all diagnostics of this severity.
fn selects_severity(selector: &str, severity: Severity) -> bool {
    match severity {
        Severity::Advice => selector == "advice",
        Severity::Warning => selector == "warnings",
        Severity::Error => false,
    }
}

const NEW_RULE: &str = "note: new in aic";

fn new_rule_note(version: &str) -> String {
    format!(
        "{NEW_RULE} {version}; this becomes an error if aic.toml sets `project.aic = \
        \">={version}\"`"
    )
}

/// Whether a warning would be an error in a project of this version.
pub(crate) fn is_downgraded(found: &Diagnostic) -> bool {
    found.severity == Severity::Warning && found.notes.iter().any(|note| note.starts_with(NEW_RULE))
}

/// Counts the warnings that would be errors in a project of this version, and gives the setting.
pub(crate) fn downgraded_summary(diagnostics: &[Diagnostic]) -> String {
    let subject = match diagnostics.iter().filter(|found| is_downgraded(found)).count() {
        0 => return String::new(),
        1 => "1 warning is an error".into(),
        count => format!("{count} warnings are errors"),
    };
    format!("; {subject} if aic.toml sets `project.aic = \">={}\"`", env!("CARGO_PKG_VERSION"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_errors_warn_until_project_requires_their_version() {
        for rule in all().filter(|rule| rule.severity == Severity::Error) {
            let severity_with = |levels: Levels| {
                let mut diagnostics = vec![Diagnostic::error(rule.code, "x")];
                levels.apply(&mut diagnostics);
                diagnostics[0].severity
            };
            let is_downgraded = rule.since != FIRST_RELEASE && !rule.always_enforced;
            assert_eq!(
                severity_with(Levels::default()),
                if is_downgraded { Severity::Warning } else { Severity::Error },
                "{}",
                rule.code
            );
            assert_eq!(
                severity_with(Levels::default().asking(Some(&format!(">={}", rule.since)))),
                Severity::Error,
                "{}",
                rule.code
            );
        }
    }
}
