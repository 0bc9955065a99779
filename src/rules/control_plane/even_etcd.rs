use crate::language::design::ControlPlane;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1302",
    severity: Severity::Error,
    summary: "etcd has an even number of members",
    since: "0.1.0",
    check: Plain(check),
    in_yaml: Unwritable("etcd"),
    explains: &[&super::shared_failure_domain::RULE],
    ..rule!("even-etcd")
};

fn check(cx: &Context, report: &mut Report) {
    if let Some(plane) = cx.hosted_control_plane() {
        let members = plane.etcd_hosts.len();
        if members > 0 && members.is_multiple_of(2) {
            report.push(cx.about_control_plane(even_members(plane, members)));
        }
    }
}

fn even_members(plane: &ControlPlane, members: usize) -> Diagnostic {
    RULE.diagnostic(message(members))
        .at(members_span(plane), format!("{members} hosts"))
        .help("use 3 members to tolerate one failure, or 5 to tolerate two")
}

fn message(members: usize) -> String {
    match members {
        2 => "etcd has 2 members, so it loses quorum if either fails".to_owned(),
        n => format!(
            "etcd has {n} members, but tolerates no more failures ({}) than with {} members",
            (n - 1) / 2,
            n - 1
        ),
    }
}

/// The span of `etcd.hosts`, which defaults to the control plane's `hosts`.
fn members_span(plane: &ControlPlane) -> Span {
    plane.at.set("etcd.hosts").unwrap_or_else(|| plane.at.field("hosts"))
}
