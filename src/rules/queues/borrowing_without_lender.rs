use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::language::design::Component;
use crate::language::design::schedulers::Lending;
use crate::language::design::{PoolId, PoolQuota, Queue, QueueId};
use crate::plan::nodes::resources::gpus_of_pool;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, at_most, report_all};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1102",
    severity: Severity::Error,
    summary: "queue borrows more GPUs than its cohort lends",
    check: Plain(check),
    opposite: Yes,
    ..rule!("borrowing-without-lender")
};

fn check(cx: &Context, report: &mut Report) {
    report
        .extend(cx.of_kind(&[kinds::CLUSTER_QUEUE]).filter_map(|queue| check_manifest(cx, queue)));

    let borrowing = cx.queues().filter(|(_, queue)| queue.borrow > 0);
    report_all(report, borrowing.map(|(id, queue)| borrows_too_much(cx, id, queue)));

    for (_, queue) in cx.queues().filter(|(_, queue)| queue.lend > nominal_quota(queue)) {
        report.push(lends_too_much(queue));
    }
}

fn borrows_too_much(cx: &Context, id: QueueId, queue: &Queue) -> Option<Diagnostic> {
    match queue.cohort {
        None => Some(no_cohort(queue)),
        Some(_) if cx.design.scheduler().lending != Lending::Cohort => {
            lent_too_little(cx, id, queue).and_then(|_| too_few_idle(cx, id, queue))
        }
        Some(_) if queue.quotas.is_empty() => lent_too_little(cx, id, queue),
        Some(_) => queue.quotas.iter().find_map(|quota| lent_too_little_in(cx, id, quota)),
    }
}

/// The scheduler also lends the GPUs of other cohorts, and those that no queue owns.
fn too_few_idle(cx: &Context, id: QueueId, queue: &Queue) -> Option<Diagnostic> {
    let gpus = |pool: &PoolId| gpus_of_pool(cx.design, &cx.design.pools[*pool]);
    let mut idle = queue.pools.iter().map(gpus).sum::<i64>() - nominal_quota(queue);

    let quotas = &cx.nodes.admission.quotas;
    for (other, lender) in cx.queues().filter(|(other, _)| *other != id) {
        if lender.pools.iter().all(|pool| queue.pools.contains(pool)) {
            idle -= quotas.kept_gpus(other);
        }
    }

    let idle = idle.max(0);
    (idle < queue.borrow).then(|| {
        RULE.diagnostic(format!(
            "queue `{}` borrows up to {}, but its pools have only {idle} to lend",
            queue.name,
            count_of(queue.borrow as usize, "GPU")
        ))
        .at(queue.at.field("borrow"), "borrowed here")
        .help(format!("set `borrow = {idle}`"))
    })
}

fn lent_too_little_in(cx: &Context, id: QueueId, stated: &PoolQuota) -> Option<Diagnostic> {
    let (queue, quotas) = (&cx.design.queues[id], &cx.nodes.admission.quotas);
    let others = cx.queues().filter(|(other, lender)| *other != id && lender.shares_with(queue));
    let shares = others.filter_map(|(other, _)| quotas.in_pool(other, stated.pool));
    let lent = total_below(stated.borrow, shares.map(|quota| quota.share.lend))?;
    cx.whole.then(|| {
        RULE.diagnostic(format!(
            "queue `{}` borrows up to {} in pool `{}`, but its cohort lends {lent} there",
            queue.name,
            count_of(stated.borrow as usize, "GPU"),
            cx.design.pools[stated.pool].name
        ))
        .at(queue.quota_field(stated.pool, "borrow"), "borrowed here")
        .help(format!("set `borrow = {lent}`, or let another queue lend more in this pool"))
    })
}

/// The sum, unless it reaches `limit`. In a large cohort, the first few lenders do that.
fn total_below(limit: i64, mut amounts: impl Iterator<Item = i64>) -> Option<i64> {
    let below = |total: i64| (total < limit).then_some(total);
    amounts.try_fold(below(0)?, |total, amount| below(total + amount))
}

fn nominal_quota(queue: &Queue) -> i64 {
    queue.gpus.unwrap_or(0)
}

/// Whether `queue` can borrow from `lender`. They must share a cohort and a pool.
fn lends_to(lender: &Queue, queue: &Queue) -> bool {
    lender.shares_with(queue) && lender.pools.iter().any(|pool| queue.pools.contains(pool))
}

fn no_cohort(queue: &Queue) -> Diagnostic {
    RULE.diagnostic(format!(
        "queue `{}` borrows up to {}, but it is not in a cohort",
        queue.name,
        count_of(queue.borrow as usize, "GPU")
    ))
    .at(queue.at.field("borrow"), "borrowed here")
    .help("set the same `cohort` on this queue and on the lending queue")
}

fn lent_too_little(cx: &Context, id: QueueId, queue: &Queue) -> Option<Diagnostic> {
    let others = || cx.queues().filter(|(other, _)| *other != id).map(|(_, other)| other);
    let lenders = || others().filter(|other| lends_to(other, queue));
    let lent = total_below(queue.borrow, lenders().map(|lender| lender.lend))?;
    cx.whole.then(|| too_little(queue, &Vec::from_iter(lenders()), lent))
}

fn too_little(queue: &Queue, lenders: &[&Queue], lent: i64) -> Diagnostic {
    let diagnostic = RULE.diagnostic(format!(
        "queue `{}` borrows up to {}, but its cohort lends {lent} in its pools",
        queue.name,
        count_of(queue.borrow as usize, "GPU")
    ));
    // With `borrow = 0`, the queue could not use the idle GPUs that it asks for.
    let help = match lenders {
        [] => format!(
            "declare a queue that owns the GPUs to lend, with the same `cohort` and pools as `{}`",
            queue.name
        ),
        _ if lent == 0 => "increase `gpus` or `lend` on another queue of its pools".into(),
        _ => format!("set `borrow = {lent}`, or increase `lend` on another queue of its pools"),
    };
    at_lenders(diagnostic.at(queue.at.field("borrow"), "borrowed here"), lenders).help(help)
}

fn at_lenders(diagnostic: Diagnostic, lenders: &[&Queue]) -> Diagnostic {
    lenders.iter().fold(diagnostic, |diagnostic, lender| {
        diagnostic.at(lender.at.field("lend"), format!("lends {}", lender.lend))
    })
}

fn lends_too_much(queue: &Queue) -> Diagnostic {
    let (name, lent, quota) = (&queue.name, queue.lend, nominal_quota(queue));
    let lent = count_of(lent as usize, "GPU");
    RULE.diagnostic(format!("queue `{name}` lends {lent}, but its quota is only {quota}"))
        .at(queue.at.field("lend"), "lent here")
        .at(queue.at.field("gpus"), format!("the quota is {quota}"))
        .help(at_most("lend", quota))
        .fix(queue.at.set("lend="), quota.to_string())
}

fn cohort(queue: &Object) -> Option<&str> {
    Some(queue.root.get_path("spec.cohortName").or(queue.root.get_path("spec.cohort"))?.as_str())
}

/// Reports a borrowing ClusterQueue that is the only member of its cohort.
fn check_manifest(cx: &Context, queue: &Object) -> Option<Diagnostic> {
    let limit =
        queue.root.everywhere("borrowingLimit").into_iter().find(|limit| limit.as_str() != "0")?;
    if !cx.design.cluster.supplier(Component::Scheduler).is_bundle() {
        return None;
    }

    let name = cohort(queue)?;
    let has_others =
        cx.of_kind(&[kinds::CLUSTER_QUEUE]).filter(|other| cohort(other) == Some(name)).count() > 1
            || cx.resolve_ref(queue, kinds::COHORT, name).is_some()
            || cx.queues().flat_map(|(_, other)| other.cohorts()).any(|entry| entry.0 == name);
    (!has_others).then(|| {
        RULE.diagnostic_at(
            limit.span,
            format!("{queue} sets `borrowingLimit`, but it is the only queue in cohort `{name}`"),
        )
        .with_severity(Severity::Warning)
        .help("move the queue to a cohort that has a lending queue")
    })
}
