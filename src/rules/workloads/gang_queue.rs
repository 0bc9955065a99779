use std::collections::BTreeSet;

use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::language::design::{Controller, Scheduler, WorkloadKind, WorkloadWord};
use crate::plan::nodes::queues::Share;
use crate::plan::nodes::queues::ledger::{Ledger, Shortfall, format_thousandths};
use crate::plan::nodes::queues::quotas::Quota;
use crate::plan::nodes::queues::requests::Request;
use crate::rules::manifest_query::{ManifestPods, has_stages};
use crate::rules::programs::{gpus, is_gpu};
use crate::rules::queues::guaranteed_gpus;
use crate::rules::{Check::Plain, Context, OnManifests::Standalone, Rule};
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1005",
    severity: Severity::Error,
    summary: "gang needs more resources than its queue allows",
    check: Plain(check),
    on_manifests: &[Standalone],
    ..rule!("gang-queue")
};

fn check(cx: &Context, report: &mut Report) {
    let mut reported = BTreeSet::new();
    for groups in cx.pods_by_object() {
        if let Some(diagnostic) = check_manifest(cx, &groups) {
            reported.insert(&groups[0].workload.name);
            report.push(diagnostic);
        }
    }
    for (request, quota, short) in refused(cx) {
        if reported.insert(&cx.design.workloads[request.workload].name) {
            report.push(exceeds_quota(cx, request, quota, &short));
        }
    }
}

/// The requests that exceed their quota even if nothing else runs.
pub(super) fn refused<'a>(
    cx: &Context<'a>,
) -> impl Iterator<Item = (&'a Request, &'a Quota, Shortfall)> + use<'a> {
    let (design, nodes, quotas) = (cx.design, cx.nodes, &*cx.nodes.admission.quotas);
    let empty = Ledger::new(quotas);
    let waiting = nodes.admission.requests.iter().filter(|request| request.obstacle.is_some());
    waiting.filter_map(move |request| {
        let charge = request.charge(nodes);
        let all = request.quotas(design, nodes, quotas).into_iter().map(|quota| {
            Some((request, quota, empty.shortfall(quotas, request.queue, quota, &charge)?))
        });
        all.collect::<Option<Vec<_>>>()?.pop()
    })
}

fn exceeds_quota(cx: &Context, request: &Request, quota: &Quota, short: &Shortfall) -> Diagnostic {
    let (workload, queue) =
        (&cx.design.workloads[request.workload], &cx.design.queues[request.queue]);
    let (quotas, shape) = (&cx.nodes.admission.quotas, &request.pods(cx.nodes)[0]);
    let (is_gpu, pods) = (quotas.counts_gpus(&short.resource), request.fewest(shape) as i128);
    let [needed, most] = match is_gpu {
        true => [short.needed, short.available].map(|amount| grouped(amount / 1000)),
        false => short.amounts(),
    };
    let unit = if is_gpu { "GPUs" } else { &short.resource };
    let is_batch = matches!(workload.kind, WorkloadKind::Batch { .. });
    let (field, noun) = match shape.controller {
        Controller::StatefulSet => ("replicas", "pod"),
        _ if is_batch && request.at_least.is_some() => ("at_least", "pod"),
        _ if is_batch => ("parallelism", "pod"),
        _ => ("nodes", "node"),
    };
    let each = short.needed / pods.max(1);
    let Share { pool, gpus, borrow, .. } = quota.share;
    let mut diagnostic = RULE
        .diagnostic(format!(
            "workload `{}` needs {needed} {unit} at once, but queue `{}` allows at most {most}",
            shape.name, queue.name
        ))
        .at(
            workload.at.field(field),
            format!(
                "{} × {} {unit}",
                count_of(pods as usize, noun),
                format_thousandths(&short.resource, each)
            )
            .replace(" 1 GPUs", " 1 GPU"),
        );
    diagnostic = match is_gpu {
        true => diagnostic.at(
            queue.quota_field(pool, "gpus"),
            format!("quota of {gpus}, plus up to {borrow} borrowed"),
        ),
        false => diagnostic.at(queue.at.field("resources"), "limited here"),
    };
    let is_divided = queue.quotas.is_empty() && quotas.of_queue[request.queue].len() > 1;
    if is_divided {
        let name = &cx.design.pools[pool].name;
        let label =
            format!("the quota is divided among these pools, and this is the part of `{name}`");
        diagnostic = diagnostic.at(queue.at.field("pool"), label);
    }
    let remedy = match is_divided {
        true => "state the quota of each pool in a `quota` block".to_owned(),
        false => format!("increase the quota to {needed} {unit}"),
    };
    diagnostic = match short.available / each.max(1) {
        fewer if fewer > 0 && workload.word() != WorkloadWord::Manifest => {
            diagnostic.help(format!("set `{field} = {fewer}`, or {remedy}"))
        }
        _ => diagnostic.help(format!("request less, or {remedy}")),
    };

    diagnostic.why("the workload is never admitted")
}

fn never_admitted(
    at: Span,
    subject: &str,
    needed: i128,
    (queue, max): (&str, i128),
) -> Option<Diagnostic> {
    let unit = if needed == 1 { "GPU" } else { "GPUs" };
    (needed > max).then(|| {
        RULE.diagnostic_at(
            at,
            format!("{subject} needs {needed} {unit} at once, but {queue} allows at most {max}"),
        )
        .why("the workload is never admitted")
        .help("reduce the pod count, or increase the quota")
    })
}

fn check_manifest(cx: &Context, groups: &[ManifestPods]) -> Option<Diagnostic> {
    let group = groups.iter().max_by_key(|role| role.gpus())?;
    let (queue, max) = limit(cx, group)?;
    if cx.has_design() && super::exceeds_cluster(cx, &RULE, groups).is_some() {
        return None;
    }

    let needed = match is_gang_admitted(cx, group) || group.pods.together && !group.may_wait() {
        true if has_stages(group.object) => group.gpus(),
        true => gpus_of_replica(group.object, groups),
        false => gpus(group.shape),
    };
    never_admitted(group.count_span(), &group.object.to_string(), needed, (&queue, max))
        .or_else(|| check_replicas(cx, group, &queue, max))
}

/// The pods of a server never end, so those beyond a ResourceQuota are never created.
fn check_replicas(
    cx: &Context,
    group: &ManifestPods,
    quota: &str,
    max: i128,
) -> Option<Diagnostic> {
    let is_queued = group.queue(cx).is_some() || group.object.queue().is_some();
    if is_queued || group.pods.end() || group.gpus() <= max {
        return None;
    }

    let message = format!(
        "the replicas of {} need {} GPUs, but {quota} allows at most {max}",
        group.object,
        group.gpus()
    );
    Some(
        RULE.diagnostic_at(group.count_span(), message)
            .help("reduce the pod count, or increase the quota"),
    )
}

fn is_gang_admitted(cx: &Context, group: &ManifestPods) -> bool {
    (group.object.queue().is_some() || group.workload.queue.is_some())
        && cx.design.cluster.scheduler == Scheduler::Kueue
        && is_rigid_job(group.object)
}

fn is_rigid_job(object: &Object) -> bool {
    object.kind.ends_with("Job")
        && object.root.annotation("kueue.x-k8s.io/job-min-parallelism").is_none()
}

fn gpus_of_replica(object: &Object, roles: &[ManifestPods]) -> i128 {
    let replicas = object.root.int("spec.replicas").unwrap_or(1).max(1);
    roles.iter().map(ManifestPods::gpus).sum::<i128>() / i128::from(replicas)
}

/// Returns the source and value of the pods' GPU limit. The source is a design queue, a manifest
/// queue that cannot borrow, or a ResourceQuota.
fn limit(cx: &Context, group: &ManifestPods) -> Option<(String, i128)> {
    if let Some(queue) = group.queue(cx) {
        return Some((format!("queue `{}`", queue.name), (queue.gpus? + queue.borrow).into()));
    }

    if let Some(queue) = group.cluster_queue(cx).filter(|queue| !may_borrow(queue)) {
        return Some((
            queue.to_string(),
            guaranteed_gpus(queue).map(|(gpus, _)| gpus).reduce(|a, b| a + b)?,
        ));
    }

    let object = volcano_queue(cx, group.object).or_else(|| resource_quota(cx, group.object))?;
    let bounds = object.root.get_path("spec.capability").or(object.root.get_path("spec.hard"))?;
    let (_, max) = bounds.entries().into_iter().find(|(name, _)| bounds_gpus_of(name, group))?;
    Some((object.to_string(), max.as_str().parse().ok()?))
}

fn may_borrow(queue: &Object) -> bool {
    queue.root.has("spec.cohortName") || queue.root.has("spec.cohort")
}

fn volcano_queue<'a>(cx: &Context<'a>, object: &Object) -> Option<&'a Object> {
    cx.resolve_ref(object, kinds::QUEUE, object.queue()?.as_str())
}

fn resource_quota<'a>(cx: &Context<'a>, object: &Object) -> Option<&'a Object> {
    cx.of_kind(&[kinds::RESOURCE_QUOTA])
        .find(|quota| quota.home == object.home && is_unscoped(quota) && counts_gpus(quota))
}

fn is_unscoped(quota: &Object) -> bool {
    !quota.root.has("spec.scopeSelector") && !quota.root.has("spec.scopes")
}

fn counts_gpus(quota: &Object) -> bool {
    quota.root.all("spec.hard").flat_map(|hard| hard.entries()).any(|(name, _)| is_gpu(name))
}

fn bounds_gpus_of(resource: &str, group: &ManifestPods) -> bool {
    is_gpu(resource) && group.shape.requests.contains_key(resource.trim_start_matches("requests."))
}
