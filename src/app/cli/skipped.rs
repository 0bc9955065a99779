//! Counts and lists the checks that lack a fact.

use crate::generate::Compilation;
use crate::rules::{self, skipped::Skipped};
use crate::support::base::names::some_of;

/// The diagnostic of an assert or a patch that was not checked.
const ANNOUNCED: [&str; 2] = ["AIC0122", "AIC1414"];

pub(super) fn all(c: &Compilation) -> Vec<Skipped> {
    // The errors of such a design already say that it has not passed.
    if c.has_errors()
        || !c.topology.is_complete()
        || c.manifests.iter().any(|manifest| manifest.has_no_design())
    {
        return Vec::new();
    }

    let mut all = rules::skipped::find(&c.context(), &c.addons.uncounted(&c.nodes.addon_pods));
    for advice in &c.diagnostics {
        let reason = match advice.message.strip_prefix("not checked: ") {
            Some(reason) => reason,
            None if ANNOUNCED.contains(&advice.code) => &advice.message,
            None => continue,
        };

        let subjects = Vec::from_iter(advice.span().map(|at| c.sources.location(at)));
        all.push(Skipped { code: advice.code, subjects, reason: reason.into() });
    }
    all
}

/// The end of a summary line. Empty if nothing was skipped.
pub(super) fn summary(c: &Compilation) -> String {
    match all(c).len() {
        0 => String::new(),
        count => format!("; {count} not checked (see `aic check --list-skipped`)"),
    }
}

pub(super) fn lines(c: &Compilation) -> Vec<String> {
    let mut lines = Vec::new();
    for Skipped { code, subjects, reason } in all(c) {
        let name = rules::find(code).map(|rule| format!(" ({})", rule.name)).unwrap_or_default();
        lines.push(
            format!("not checked: {code}{name} for {}: {reason}", some_of(&subjects))
                .replace(char::is_control, " "),
        );
    }
    lines
}
