use crate::language::design::{Level, Scheduler, Workload, WorkloadId};
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule, report_all};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1107",
    severity: Severity::Error,
    summary: "scheduler cannot enforce a placement constraint",
    check: Plain(check),
    on_manifests: &[Standalone],
    ..rule!("unsupported-placement")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.manifest_pods().filter_map(|group| uneven_slices(&group)));
    for (id, workload, _) in cx.workloads() {
        report_all(report, [check_spread(cx, workload), check_slices(cx, id, workload)]);
    }
}

fn check_spread(cx: &Context, workload: &Workload) -> Option<Diagnostic> {
    let level = workload.place.spread?;
    if cx.design.is_gang_scheduled(workload) {
        return Some(cannot_spread(workload, level, PACKED));
    }
    (!workload.is_served()).then(|| cannot_spread(workload, level, TOGETHER))
}

/// The reason that a placement is unsupported, and the help text.
type Reason = (&'static str, &'static str);

const PACKED: Reason =
    ("the queue places the pods close together", "use `place { prefer = … }`, or remove `spread`");
const TOGETHER: Reason = ("the pods form a gang or run to completion", "remove `spread`");

fn cannot_spread(workload: &Workload, level: Level, (why, help): Reason) -> Diagnostic {
    let (name, level) = (&workload.name, level.as_str().replace('_', " "));
    RULE.diagnostic(format!("workload `{name}` cannot be spread by {level}"))
        .at(workload.at.field("place.spread"), "requested here")
        .why(why)
        .help(help)
}

fn check_slices(cx: &Context, id: WorkloadId, workload: &Workload) -> Option<Diagnostic> {
    let (why, help) = workload.place.slice.and_then(|_| slices_unsupported(cx, id))?;
    let diagnostic = RULE.diagnostic(format!(
        "the scheduler cannot keep each slice of workload `{}` together",
        workload.name
    ));
    let diagnostic =
        diagnostic.at(workload.at.field("place.slice"), "requested here").why(why).help(help);
    Some(diagnostic)
}

const POD_BY_POD: Reason = (
    "kube-scheduler binds each pod separately and supports only one topology level for all pods",
    "set `queue`, or use `within` without `slice`",
);
const NEEDS_EQUAL_PODS: Reason = (
    "Kueue slices each pod template separately, and refuses slices for the leader of this kind",
    "use a training job with `form = jobset` or `trainjob`, or remove `slice`",
);
const NEEDS_VOLCANO_JOB: Reason =
    ("Volcano supports slices only in Volcano Jobs", "set `form = volcano`");
const NEEDS_KAI_KIND: Reason =
    ("KAI supports slices only in PyTorchJobs and LeaderWorkerSets", "set `form = pytorchjob`");

/// Returns a reason and help text if the scheduler cannot place the workload's slices.
fn slices_unsupported(cx: &Context, id: WorkloadId) -> Option<Reason> {
    let (workload, pods) = (&cx.design.workloads[id], &cx.nodes.pods[id]);
    if workload.queue.is_none() {
        return Some(POD_BY_POD);
    }

    let scheduler = cx.design.cluster.scheduler;
    let has_wrong_kind = pods.iter().any(|pod| pod.controller.job_kind().slices != Some(scheduler));
    let has_leader = workload.place.slice > Some(1)
        && pods.iter().any(|pod| pod.controller.templates().0.is_some());

    match scheduler {
        Scheduler::Kueue => has_leader.then_some(NEEDS_EQUAL_PODS),
        Scheduler::Kube => Some(POD_BY_POD),
        Scheduler::Volcano => has_wrong_kind.then_some(NEEDS_VOLCANO_JOB),
        Scheduler::Kai => has_wrong_kind.then_some(NEEDS_KAI_KIND),
    }
}

fn uneven_slices(group: &ManifestPods) -> Option<Diagnostic> {
    let size = group.pods.node.annotation("kueue.x-k8s.io/podset-slice-size")?;
    (group.pods.count.checked_rem(size.as_str().parse().ok()?) != Some(0)).then(|| {
        RULE.diagnostic_at(
            size.span,
            format!(
                "the {} pods of {} cannot be divided into slices of {}",
                group.pods.count,
                group.object,
                size.as_str()
            ),
        )
        .help("use a slice size that divides the pod count")
    })
}
