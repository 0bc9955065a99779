use std::collections::BTreeMap;

use crate::language::design::{
    Component, Design, HostId, Level, Pool, Scheduler, Suggest as _, TrainingForm, Workload,
};
use crate::plan::nodes::resources::is_gpu;
use crate::plan::nodes::{PodShape, Resources, levels, resources};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, workloads};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1105",
    severity: Severity::Warning,
    summary: "multi-node workload has no gang scheduling",
    check: Plain(check),
    in_yaml: By(&workloads::insufficient_capacity::RULE),
    ..rule!("missing-gang-scheduling")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, workload, pool) in cx.workloads() {
        if cx.design.is_gang_scheduled(workload) || has_existing_gangs(workload) {
            continue;
        }

        let mut parts = workload.parts().into_iter().zip(&cx.nodes.pods[id]);
        let found = parts.find_map(|(part, shape)| Some((deadlock(cx, &part, shape, pool)?, part)));
        if let Some((why, part)) = found {
            let (nodes, name) =
                (part.nodes, if part.is_served() { &part.name } else { &workload.name });
            let message = format!("the {nodes} pods of workload `{name}` are not gang-scheduled");
            let gpus = gpus_of(&cx.nodes.pods[id]);
            report.push(with_cause(RULE.diagnostic(message), cx.design, workload, gpus).why(why));
        }
    }
}

/// The quota that all pods of a workload need.
fn gpus_of(shapes: &[PodShape]) -> i128 {
    let mut total = 0;
    for shape in shapes {
        let gpus = shape.requests.iter().filter(|(name, _)| resources::is_gpu(name));
        total += gpus.map(|(_, amount)| amount * shape.count as i128).sum::<i128>();
    }
    total
}

/// Kueue and KAI find the gang of a job themselves. Volcano knows only that of its own kind.
fn has_existing_gangs(workload: &Workload) -> bool {
    let is_volcano_job = workload.training().is_some_and(|job| job.form == TrainingForm::Volcano);
    workload
        .existing_queue()
        .is_some_and(|queue| queue.scheduler != Scheduler::Volcano || is_volcano_job)
}

/// Explains how a part can be left with only some of its pods.
fn deadlock(cx: &Context, part: &Workload, shape: &PodShape, pool: &Pool) -> Option<&'static str> {
    if part.nodes < 2 {
        return None;
    }

    // Replicas that all fit never wait for each other, unless each must stay in one domain.
    if part.is_training() || part.autoscale().iter().any(|scale| scale.max > part.replicas) {
        return Some(
            "two jobs can deadlock if each starts half of its pods and waits for the GPUs of the \
            other",
        );
    }
    can_lose_domain(cx, shape, pool, part.place.within?).then_some(
        "the first pod of a replica chooses the domain for `within`, and other pods can fill that \
        domain before the rest of the replica starts",
    )
}

/// Whether the pods of the pool can fill the smallest of several domains.
fn can_lose_domain(cx: &Context, shape: &PodShape, pool: &Pool, level: Level) -> bool {
    let key = levels::key(cx.design, level);
    let mut domains = BTreeMap::<_, Vec<HostId>>::new();
    for host in shape.candidates.iter() {
        domains.entry(cx.nodes.labels[*host].get(&key)).or_default().push(*host);
    }
    if domains.len() < 2 {
        return false;
    }

    // Counts each pod as the number of these pods that it can displace.
    let needs = shape.needs();
    let mut demand = 0;
    for (id, other, _) in cx.workloads().filter(|(_, _, other_pool)| other_pool.name == pool.name) {
        let parts = other.parts();
        for (index, pods) in cx.nodes.pods[id].iter().enumerate() {
            let count = parts.get(index).map_or(0, |part| part.most_pods()).max(pods.count as i64);
            demand += count * displaced(&needs, &pods.needs());
        }
    }
    domains.values().any(|hosts| cx.nodes.capacity(hosts, &needs) < demand)
}

fn displaced(needs: &Resources, other: &Resources) -> i64 {
    let has_gpus = needs.keys().any(|name| is_gpu(name));

    let mut most = 0;
    for (name, amount) in
        needs.iter().filter(|(name, amount)| **amount > 0 && is_gpu(name) == has_gpus)
    {
        most = most.max((other.get(name).unwrap_or(&0) + amount - 1) / amount);
    }
    most as i64
}

fn with_cause(
    diagnostic: Diagnostic,
    design: &Design,
    workload: &Workload,
    gpus: i128,
) -> Diagnostic {
    if workload.queue.is_none() {
        let (at, label) = match workload.at.set("pool") {
            Some(at) if design.queues.len() == 1 => {
                (at, "a job that names a pool has no default queue")
            }
            _ => (workload.at.head, "has no queue"),
        };
        let diagnostic = with_queues(diagnostic.at(at, label), design, workload, gpus);
        let has_own_queues = design.cluster.supplier(Component::Namespaces).is_bundle();
        if design.cluster.scheduler != Scheduler::Kube || !has_own_queues {
            return diagnostic;
        }
        return with_scheduler(diagnostic, design);
    }

    let cluster = &design.cluster;
    diagnostic
        .at(cluster.at.field("scheduler"), "schedules each pod separately")
        .at(workload.at.field("nodes"), format!("{} pods", workload.nodes))
        .suggest(cluster.at.edit("scheduler", "kueue"))
        .or("use `volcano` or `kai`")
}

/// A queue alone is not enough, so none of its edits remains.
fn with_scheduler(mut diagnostic: Diagnostic, design: &Design) -> Diagnostic {
    diagnostic.fixes.clear();
    let Some(join) = diagnostic.help.take() else { return diagnostic };
    diagnostic
        .at(design.cluster.at.field("scheduler"), "schedules each pod separately")
        .help(format!("set the cluster's `scheduler` to `kueue`, `volcano` or `kai`. Then {join}"))
}

/// Offers the queues that have quota in the workload's pool.
fn with_queues(
    diagnostic: Diagnostic,
    design: &Design,
    workload: &Workload,
    gpus: i128,
) -> Diagnostic {
    let pool = design.pool_of(workload);
    let private = super::private_in_queue::exposed_by_joining(design, workload);

    // Joining a queue of other people would share the workload's private things with them.
    let mut queues = Vec::from_iter(design.queues.iter());
    queues.retain(|queue| private.is_none() && pool.is_some_and(|id| queue.pools.contains(&id)));
    let mut diagnostic = diagnostic
        .suggest_any(queues.iter().map(|queue| workload.at.edit("queue", queue.at.path())));

    // Only the owner of the namespaces can add a queue.
    if diagnostic.help.is_none() && design.cluster.supplier(Component::Namespaces).is_owner() {
        return diagnostic.with_severity(Severity::Advice).help(
            "if the cluster has Kueue, name its queue in the label `kueue.x-k8s.io/queue-name`",
        );
    }

    if diagnostic.help.is_some() {
        return diagnostic;
    }
    diagnostic = diagnostic.help(new_queue(design, workload, gpus));
    match private {
        Some(subject) => diagnostic.note(format!("the members of its queue can use {subject}")),
        None => diagnostic,
    }
}

fn new_queue(design: &Design, workload: &Workload, gpus: i128) -> String {
    // A queue for all pools would also change how their servers are placed.
    let pool = design.pool_of(workload).map(|id| format!("pool = {}", design.pools[id].at.path()));
    // Only the sole queue of a design has a default quota.
    let quota = (!design.queues.is_empty()).then(|| format!("gpus = {gpus}"));

    let fields = Vec::from_iter(pool.into_iter().chain(quota)).join(", ");
    let body = if fields.is_empty() { fields } else { format!(" {{ {fields} }}") };
    let mut help = format!("declare `queue jobs{body}`, and set `queue = jobs` in this workload");

    if let [only] = &Vec::from_iter(design.queues.iter())[..] {
        help += &format!(
            ". Queue `{}` is then no default, so state its `gpus`, and the `queue` of its jobs",
            only.name
        );
    }
    help
}
