//! Counts what has passed, what has failed and what was not checked.

use super::{Coverage, Subject, Verifier};
use crate::language::design::HostId;
use crate::observe::evidence::facts::Fact;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Severity, Span};

/// The result of one item, such as a cable. A later variant overrides an earlier one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Outcome {
    #[default]
    NotChecked,
    Passed,
    Failed,
}

impl Outcome {
    pub fn passed_if(condition: bool) -> Self {
        if condition { Self::Passed } else { Self::Failed }
    }

    pub fn is_checked(self) -> bool {
        self != Self::NotChecked
    }

    /// Adds another result for the same item. A failure is never replaced.
    pub fn record(&mut self, other: Self) {
        *self = other.max(*self);
    }

    /// Adds what a fact shows. An output that was not fully understood cannot pass.
    pub fn record_fact(&mut self, fact: &Fact, other: Self) {
        if other == Self::Failed || !fact.is_partial {
            self.record(other);
        }
    }
}

/// The evidence that was not judged for one reason.
pub struct Unjudged {
    first: Span,
    count: usize,
}

impl Verifier<'_> {
    /// Adds a row to the coverage table, unless `outcomes` is empty. With `options.complete`, also
    /// reports an error if any item is not checked.
    pub(super) fn cover(&mut self, subject: Subject, outcomes: impl IntoIterator<Item = Outcome>) {
        let (name, evidence) = (subject.name(), subject.evidence());
        let mut row = Coverage { subject: name, evidence, ..Coverage::default() };
        for outcome in outcomes {
            match outcome {
                Outcome::Passed => row.passed += 1,
                Outcome::Failed => row.failed += 1,
                Outcome::NotChecked => row.not_checked += 1,
            }
        }

        if self.options.complete && row.not_checked > 0 {
            let message =
                format!("{name}: no usable evidence for {}", count_of(row.not_checked, "item"));
            let error = Diagnostic::error("AIC2012", message)
                .at(self.c.design.cluster.at.head, "in this cluster")
                .help(format!("pass the output of {evidence}"));
            self.report(error, []);
        }

        if row.passed + row.failed + row.not_checked > 0 {
            self.coverage.insert(subject, row);
        }
    }

    /// Like [`Self::cover`], for items that belong to hosts.
    pub(super) fn cover_hosts(
        &mut self,
        subject: Subject,
        items: impl IntoIterator<Item = (HostId, Outcome)>,
    ) {
        let mut outcomes = Vec::new();
        for (host, outcome) in items {
            if !outcome.is_checked() {
                self.out.open_hosts.insert(host);
            }
            outcomes.push(outcome);
        }
        self.cover(subject, outcomes);
    }

    /// Records why evidence was not judged.
    pub(super) fn skip(&mut self, at: Span, reason: impl Into<String>) {
        self.unjudged.entry(reason.into()).or_insert(Unjudged { first: at, count: 0 }).count += 1;
    }

    pub(super) fn report_unjudged(&mut self) {
        let severity = if self.options.complete { Severity::Error } else { Severity::Warning };

        for (reason, Unjudged { first, count }) in std::mem::take(&mut self.unjudged) {
            let mut diagnostic = Diagnostic::error("AIC2001", format!("not checked: {reason}"))
                .with_severity(severity)
                .at(first, "here");
            if count > 1 {
                let others = count_of(count - 1, "other place");
                diagnostic = diagnostic.note(format!("this also applies to {others}"));
            }
            self.report(diagnostic, []);
        }
    }
}
