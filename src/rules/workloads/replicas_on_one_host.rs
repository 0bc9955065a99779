use crate::language::design::Workload;
use crate::plan::nodes::PodShape;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1037",
    severity: Severity::Advice,
    summary: "all replicas of a server share one host",
    check: Plain(check),
    in_yaml: Open("replicas that a queue or a pod affinity puts on one node"),
    ..rule!("replicas-on-one-host")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, workload, pool) in cx.workloads().filter(|(_, workload, _)| workload.is_served()) {
        for shape in &cx.nodes.pods[id] {
            let Some(host) = shape.shared_host() else { continue };
            let message = format!(
                "all {} replicas of `{}` can be on one host, such as `{}`",
                shape.placed.len(),
                shape.name,
                cx.design.hosts[host].name
            );

            let (why, help) = cause(cx, workload, shape);
            report.push(
                RULE.diagnostic(message)
                    .at(workload.at.field("replicas"), "down until they restart, if that host dies")
                    .at(pool.at.field("hosts"), "has other hosts")
                    .why(why)
                    .help(help),
            );
        }
    }
}

/// Why the replicas share a host, and what separates them.
fn cause(cx: &Context, workload: &Workload, shape: &PodShape) -> (String, &'static str) {
    if cx.design.is_gang_scheduled(workload) {
        return ("its queue fills one host after another".into(), "run the server outside a queue");
    }
    if workload.place.within.or(workload.place.prefer).is_some() {
        return ("`place` keeps the replicas together".into(), "remove `place`");
    }

    match cx.nodes.packed(&shape.name) {
        Some(packed) => (
            format!(
                "a second host for the server would leave no room for {}",
                packed.reason.describe(cx.design)
            ),
            "add a host to the pool, or set `place { spread = host }` to take the room anyway",
        ),
        None => (
            "the other pods of the pool leave no room for a replica on each host".into(),
            "add hosts, or give the server a pool of its own",
        ),
    }
}
