use crate::language::design::{Cluster, Component, PoolId, PoolRole};
use crate::plan::nodes::placement::addons::DAEMON_SET;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1306",
    severity: Severity::Error,
    summary: "all pools are tainted, so operators cannot be scheduled",
    check: Plain(check),
    in_yaml: Unwritable("hosts"),
    opposite: By(&super::untainted_gpus::RULE),
    ..rule!("no-untainted-pool")
};

fn check(cx: &Context, report: &mut Report) {
    // A layer lists a node for the operators among its requirements.
    if cx.design.cluster.is_layer {
        return;
    }

    // The add-ons of an existing cluster already have their nodes.
    let is_existing = cx.design.cluster.supplier(Component::Kubernetes).is_owner();
    // The built-in DaemonSets tolerate the taints of their pools.
    let has_services = cx.nodes.addon_pods.iter().any(|pod| pod.controller != DAEMON_SET);
    if !cx.whole || is_existing && !has_services && cx.design.addons.is_empty() {
        return;
    }

    let declared = cx.pools().filter(|(_, pool)| pool.role == PoolRole::Declared);
    let mut tainted = declared.map(|(id, _)| is_tainted(cx, id)).peekable();
    if tainted.peek().is_some() && tainted.all(|tainted| tainted) && cx.design.cluster.sound {
        // An existing cluster can have nodes that the design does not describe.
        let severity = if is_existing { Severity::Warning } else { RULE.severity };
        report.push(all_pools_tainted(&cx.design.cluster).with_severity(severity));
    }
}

/// Whether pods need a toleration to run in the pool.
pub(super) fn is_tainted(cx: &Context, pool: PoolId) -> bool {
    cx.nodes.taints[pool].iter().any(|taint| taint.effect != "PreferNoSchedule")
}

fn all_pools_tainted(cluster: &Cluster) -> Diagnostic {
    RULE.diagnostic(
        "all pools are tainted, so operators, monitoring and the registry cannot be scheduled",
    )
    .at(cluster.at.head, "no untainted pool")
    .help(
        "remove `taints` from one pool and set `taint = false` there, or add a pool without \
        taints, such as `pool services { hosts = … }`",
    )
}
