use crate::language::design::{Design, Pool, PoolId, PoolRole};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0722",
    severity: Severity::Error,
    summary: "pool is in use, but has no hosts",
    check: Plain(check),
    in_yaml: Unwritable("hosts"),
    ..rule!("empty-pool")
};

/// A declaration whose pods run in a pool.
struct User<'a> {
    kind: &'static str,
    name: &'a str,
    at: Span,
}

fn check(cx: &Context, report: &mut Report) {
    if !cx.whole {
        return;
    }

    // An empty pool and its users are unsound, so `cx.pools()` and all other rules skip them.
    for (id, pool) in cx.design.pools.with_ids() {
        if pool.role == PoolRole::Declared
            && pool.hosts.is_empty()
            && let Some(user) = first_user(cx.design, id)
        {
            report.push(without_hosts(pool, &user));
        }
    }
}

fn first_user(design: &Design, pool: PoolId) -> Option<User<'_>> {
    let user = |kind, name, at| Some(User { kind, name, at });

    if let Some(queue) = design.queues.iter().find(|queue| queue.pools.contains(&pool)) {
        return user("queue", &queue.name, queue.at.field("pool"));
    }
    if let Some(workload) = design.workloads.iter().find(|workload| workload.pool == Some(pool)) {
        return user("workload", &workload.name, workload.at.field("pool"));
    }
    if let Some(gateway) = design.gateways.iter().find(|gateway| gateway.pool == Some(pool)) {
        return user("gateway", &gateway.name, gateway.at.field("pool"));
    }

    let addon = design.addons.iter().find(|addon| addon.enabled && addon.pool == Some(pool))?;
    user("add-on", &addon.name, addon.at.field("pool"))
}

fn without_hosts(pool: &Pool, user: &User) -> Diagnostic {
    let message =
        format!("pool `{}` has no hosts, but {} `{}` uses it", pool.name, user.kind, user.name);
    RULE.diagnostic(message)
        .at(pool.at.field("hosts"), "selects no host")
        .at(user.at, "used here")
        .why("no pod can run in the pool, and without a host, aic cannot check what would fit")
        .help("select at least one host, or use the pool only inside an `if` that tests the count")
}
