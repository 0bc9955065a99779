use crate::rules::{Check, Coverage::*, Rule};
use crate::support::base::Severity;

pub static RULE: Rule = Rule {
    code: "AIC1410",
    severity: Severity::Error,
    summary: "`addon` declaration cannot be installed",
    since: "0.3.0",
    check: Check::Addons,
    always_enforced: true,
    in_yaml: Unwritable("addon"),
    ..rule!("invalid-addon")
};
