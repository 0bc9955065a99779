use crate::rules::{Check, Coverage::*, Rule};
use crate::support::base::Severity;

pub static RULE: Rule = Rule {
    code: "AIC1420",
    severity: Severity::Error,
    summary: "Prometheus has no persistent volume",
    check: Check::Addons,
    in_yaml: Unwritable("addon"),
    ..rule!("ephemeral-metrics")
};
