//! Runs the rules on one version of the generated objects, and decides which warnings about the
//! declared pods a patch or a `pod` block has corrected.

use std::collections::BTreeSet;
use std::mem::replace;
use std::sync::Arc;

use super::{Input, Origins, against_installed};
use crate::generate::Compilation;
use crate::generate::bundle_rules::{pod_security, references};
use crate::rules::OnManifests::{Pending, Rejection};
use crate::rules::{self, consequences, has, pipeline};
use crate::support::base::compact::set_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

#[derive(Default)]
pub(super) struct Verdict {
    /// Without those that another one explains.
    pub diagnostics: Vec<Diagnostic>,
    /// Each rule that has a finding, with the workload of the object.
    failed: BTreeSet<(&'static str, Span)>,
    /// The workloads whose pods never start, so that the rules about pods skip them.
    not_started: BTreeSet<Span>,
    /// The rule and the subject of each calculation that had all its facts.
    calculated: BTreeSet<(&'static str, String)>,
}

impl Verdict {
    /// Runs the rules with the generated objects in place of their workloads.
    pub fn of(c: &mut Compilation, input: Input, origins: &Origins) -> Self {
        let mut design = (*c.design).clone();
        let Some(holder) = design.holder.take() else { return Self::default() };
        design.workloads.push(holder);
        c.manifests.push(origins.manifest.clone());
        let nodes = c.nodes.placed_again(&design, &c.manifests);

        let design = replace(&mut c.design, Arc::new(design));
        let nodes = replace(&mut c.nodes, nodes);
        let verdict = Self::of_current(c, input, origins);

        (c.design, c.nodes) = (design, nodes);
        c.manifests.pop();
        verdict
    }

    fn of_current(c: &Compilation, input: Input, origins: &Origins) -> Self {
        let (cx, mut report) = (c.context(), Report::default());
        rules::run_on_objects(&cx, &mut report);

        let mut verdict = Self { calculated: calculated(c), ..Self::default() };
        verdict.record(c, origins, &report.diagnostics);

        let is_allowed = |diagnostic: &Diagnostic| {
            let placed = origins.attribute(diagnostic.clone());
            pipeline::is_allowed(&c.allowed, Some(input.levels), &placed)
        };
        consequences::remove(&cx, None, &is_allowed, &mut report.diagnostics);

        let of_rules = report.diagnostics.len();
        report.extend(references::examine(c, input.bundle));
        report.extend(pod_security::examine(c, input.bundle));
        report.extend(against_installed(c, input.bundle));
        verdict.record(c, origins, &report.diagnostics[of_rules..]);

        Self { diagnostics: report.diagnostics, ..verdict }
    }

    fn record(&mut self, c: &Compilation, origins: &Origins, diagnostics: &[Diagnostic]) {
        for diagnostic in diagnostics {
            let Some((code, workload)) = origins.subject(c, diagnostic) else { continue };
            self.failed.insert((code, workload));
            if has(diagnostic, Pending) || has(diagnostic, Rejection) {
                self.not_started.insert(workload);
            }
        }
    }

    /// Removes a warning about declared pods if its rule has run on the final pods, and passed.
    pub fn withdraw_corrected(&self, c: &mut Compilation, before: &Self) {
        for (code, at) in before.failed.difference(&self.failed) {
            let workload = c.design.workloads.iter().find(|workload| workload.at.whole == *at);
            let name = workload.map_or(String::new(), |workload| format!("`{}", workload.name));
            let mut lost = before.calculated.difference(&self.calculated);
            if self.not_started.contains(at) || lost.any(|it| it.0 == *code && it.1.contains(&name))
            {
                continue;
            }

            c.diagnostics.retain(|diagnostic| {
                let is_inside = diagnostic.span().is_some_and(|it| at.touches(it.file, it.start));
                diagnostic.code != *code || !is_inside || diagnostic.severity == Severity::Error
            });
        }
    }
}

/// Only the rules that have reported the design can lose a warning.
fn calculated(c: &Compilation) -> BTreeSet<(&'static str, String)> {
    let mut complete = BTreeSet::new();
    for code in set_of(c.diagnostics.iter().map(|diagnostic| diagnostic.code)) {
        for calculation in rules::find(code).and_then(|rule| c.why(rule)).unwrap_or_default() {
            if !calculation.steps.iter().any(|step| step.starts_with("not checked")) {
                complete.insert((code, calculation.subject));
            }
        }
    }
    complete
}
