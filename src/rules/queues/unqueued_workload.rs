use crate::language::design::schedulers::Waiting;
use crate::language::design::{Suggest as _, Workload, WorkloadId, WorkloadWord};
use crate::rules::{Check::Plain, Context, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1110",
    severity: Severity::Warning,
    summary: "workload uses GPUs of a queue's namespace or pool without the queue",
    check: Plain(check),

    ..rule!("unqueued-workload")
};

fn check(cx: &Context, report: &mut Report) {
    report
        .extend(cx.workloads().filter_map(|(id, workload, _)| leaves_only_queue(cx, id, workload)));

    let waiting = cx.design.scheduler().waiting;
    if waiting == Waiting::Refused {
        return;
    }

    let namespaces = cx.nodes.admission.namespaces.iter();
    for (name, namespace) in namespaces.filter(|(name, _)| cx.design.may_limit_namespace(name)) {
        let Some(queue) = namespace.queues.first().map(|id| &cx.design.queues[*id]) else {
            continue;
        };
        for workload in
            namespace.unqueued.iter().map(|id| &cx.design.workloads[*id]).filter(|w| w.sound)
        {
            let message = format!(
                "workload `{}` uses GPUs in namespace `{name}` without queue `{}`",
                workload.name, queue.name
            );
            let mut diagnostic = RULE
                .diagnostic(message)
                .at(workload.at.field("namespace"), "has no queue")
                .at(queue.at.head, "accepts workloads from this namespace")
                .why(
                    "the namespace must then allow GPU pods without a queue, so its users can \
                    exceed the quota",
                )
                .help(format!(
                    "set `queue = {}`, or use another namespace",
                    queue.name.replace('-', "_")
                ));

            if let Waiting::Pods(membership) = waiting {
                diagnostic = diagnostic.why(
                    "a ResourceQuota then limits the namespace, and waiting jobs can split it so \
                    that none starts",
                );
                if workload.word() == WorkloadWord::Manifest {
                    diagnostic = diagnostic.help(format!(
                        "in the pod template, set `schedulerName: {}` and add `{}: {}` to the {}",
                        cx.design.scheduler().name,
                        membership.key,
                        queue.name,
                        membership.map
                    ));
                }
            }
            report.push(diagnostic);
        }
    }
}

/// A job joins the only queue by default, unless it names a pool. AIC1105 reports a multi-node job.
fn leaves_only_queue(cx: &Context, id: WorkloadId, workload: &Workload) -> Option<Diagnostic> {
    let queue =
        cx.design.queues.first().filter(|queue| cx.design.queues.len() == 1 && queue.sound)?;
    let pool = workload.at.set("pool")?;

    let is_job = matches!(workload.word(), WorkloadWord::Training | WorkloadWord::Batch);
    let is_reported = workload.nodes > 1
        || cx
            .nodes
            .admission
            .namespaces
            .get(&workload.namespace)
            .is_some_and(|namespace| namespace.unqueued.contains(&id));
    if !is_job
        || is_reported
        || cx.requests_no_gpu(id)
        || workload.queue.is_some()
        || super::private_in_queue::is_kept_apart(cx.design, workload)
        || !queue.pools.contains(&workload.pool?)
    {
        return None;
    }

    let message =
        format!("`pool` takes workload `{}` out of queue `{}`", workload.name, queue.name);
    Some(
        RULE.diagnostic_at(pool, message)
            .at(queue.at.head, "the default for jobs that name no pool")
            .why("the job uses the queue's GPUs without its quota and time limit")
            .suggest(workload.at.edit("queue", queue.at.path())),
    )
}
