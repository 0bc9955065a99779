use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1706",
    severity: Severity::Warning,
    summary: "locked version lacks a security fix",
    check: Plain(check),
    in_yaml: Unwritable("host"),
    ..rule!("insecure-locked-version")
};

fn check(cx: &Context, report: &mut Report) {
    for pinned in cx.design.pinned_versions() {
        let (pin, version) = (pinned.key.pin, &pinned.version);
        let Some(update) = &pinned.update else { continue };
        let Some(fix) = pin.security_fix(version, update) else { continue };

        let message = format!(
            "the lock file keeps {} {version}, which lacks the security fixes of {}",
            pinned.key, fix.version
        );
        report.push(
            super::at_locked_version(RULE.diagnostic(message), cx.design, &pinned.key)
                .why(format!("{} fixes {}", fix.version, fix.advisories)),
        );
    }
}
