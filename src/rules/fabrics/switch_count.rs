use super::unplanned;
use crate::language::design::{Fabric, Suggest as _};
use crate::plan::topology::Fault;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0505",
    severity: Severity::Error,
    summary: "fabric `topology` declares the wrong number of switches",
    since: "0.1.0",
    check: Plain(check),
    in_yaml: Unwritable("topology"),
    opposite: Yes,
    ..rule!("switch-count")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, fabric, error) in unplanned(cx, &RULE) {
        if let Fault::Count(tier, declared, needed) = error {
            report.push(
                count_mismatch(fabric, tier.plural(), *declared, *needed)
                    .suggest(super::two_tiers(cx, id)),
            );
        }
    }
}

fn count_mismatch(fabric: &Fabric, tier: &str, declared: i64, needed: i64) -> Diagnostic {
    let (name, field) = (&fabric.name, format!("topology.{tier}"));
    RULE.diagnostic(format!("fabric `{name}` sets `{tier} = {declared}` but needs {needed}"))
        .at(fabric.at.field("topology"), format!("{declared} {tier}"))
        .why(format!(
            "the attached ports need that many at an `oversubscription` of {}",
            fabric.oversubscription
        ))
        .suggest(fabric.at.edit(&field, needed))
        .suggest(fabric.at.removal(&field))
}
