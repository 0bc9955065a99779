use crate::language::design::Scheduler::{Kai, Kube, Kueue, Volcano};
use crate::language::design::TrainingForm::Pytorchjob;
use crate::language::design::{
    Allocation, Cluster, Level, Origin, PoolId, Preemption, Queue, QueueId, Reclaim, Scheduler,
    Workload, WorkloadKind, WorkloadWord,
};
use crate::plan::nodes::queues::quotas::default_priority;
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, Rule};
use crate::support::base::compact::set_of;
use crate::support::base::{Diagnostic, Report, Severity};
use crate::support::versions::Feature;

pub static RULE: Rule = Rule {
    code: "AIC1108",
    severity: Severity::Error,
    summary: "scheduler does not support a queue or job setting",
    check: Plain(check),
    ..rule!("queue-feature")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.manifest_pods().filter_map(|group| foreign_annotation(cx, &group)));
    let cluster = &cx.design.cluster;
    for (_, queue) in cx.queues() {
        report.extend(reserved_name(cx, queue));
        report.extend(unshared_quota(cx, queue));

        let found = QUEUE_SETTINGS.iter().filter(|row| row.applies(cx, queue));
        report.extend(
            found.map(|row| row.diagnostic(cluster, &format!("queue `{}`", queue.name), &queue.at)),
        );
    }
    for workload in cx.design.workloads.iter().filter(|workload| workload.sound) {
        let found = WORKLOAD_SETTINGS.iter().filter(|row| row.applies(cx, workload));
        report.extend(found.map(|row| {
            row.diagnostic(cluster, &format!("workload `{}`", workload.name), &workload.at)
        }));
    }
}

/// The scheduler creates these queues, and its webhook can refuse changes to them.
fn reserved_name(cx: &Context, queue: &Queue) -> Option<Diagnostic> {
    let (cluster, name) = (&cx.design.cluster, queue.name.as_str());
    cx.design.scheduler().reserved_queues.contains(&name).then(|| {
        let scheduler = cluster.scheduler;
        RULE.diagnostic(format!("scheduler `{scheduler}` creates its own queue `{name}`"))
            .at(queue.at.head, "has the same name")
            .at(cluster.at.field("scheduler"), format!("scheduler = {scheduler}"))
            .help("rename the queue")
    })
}

/// Without a scheduler's queue, each namespace would get the whole quota.
fn unshared_quota(cx: &Context, queue: &Queue) -> Option<Diagnostic> {
    let (cluster, count) = (&cx.design.cluster, queue.namespaces.len());
    if cluster.scheduler != Kube || count < 2 {
        return None;
    }

    let message = format!(
        "scheduler `kube` cannot share the quota of queue `{}` among {count} namespaces",
        queue.name
    );
    Some(
        RULE.diagnostic(message)
            .at(queue.at.field("namespace"), "listed here")
            .at(cluster.at.field("scheduler"), "scheduler = kube")
            .why("its quota is a ResourceQuota, which covers one namespace")
            .help("set `scheduler = kueue`, or declare one queue for each namespace"),
    )
}

/// A setting that some schedulers cannot apply. docs/reference/schedulers.md lists what they all
/// generate.
struct Unsupported<T> {
    field: &'static str,
    by: &'static [Scheduler],
    when: fn(&Context, &T) -> bool,
    /// What happens instead.
    effect: &'static str,
    severity: Severity,
}

const fn warn<T>(
    field: &'static str,
    by: &'static [Scheduler],
    when: fn(&Context, &T) -> bool,
    effect: &'static str,
) -> Unsupported<T> {
    Unsupported { field, by, when, effect, severity: Severity::Warning }
}

const fn error<T>(
    field: &'static str,
    by: &'static [Scheduler],
    when: fn(&Context, &T) -> bool,
) -> Unsupported<T> {
    Unsupported { field, by, when, effect: IGNORED, severity: Severity::Error }
}

const IGNORED: &str = "the scheduler ignores this setting";
const KAI_EVICTS: &str = "KAI evicts by priority and quota; with `never`, \
    it can still shrink a batch Job";
const OTHERS: &[Scheduler] = &[Volcano, Kai, Kube];
const ALL: &[Scheduler] = &[Kueue, Volcano, Kai, Kube];

const QUEUE_SETTINGS: &[Unsupported<Queue>] = &[
    error("weight", &[Volcano, Kube], |_, q| q.weight != 1),
    error("time_limit", OTHERS, |_, q| q.time_limit.is_some()),
    error("checks", OTHERS, |_, q| !q.checks.is_empty()),
    warn(
        "quota",
        OTHERS,
        |_, q| q.quotas.len() > 1,
        "the scheduler limits only the sum over all pools",
    ),
    warn("resources", &[Kube], |_, q| !q.resources.is_empty(), IGNORED),
    warn(
        "resources",
        &[Kai],
        |_, q| q.resources.keys().any(|name| name != "cpu" && name != "memory"),
        "KAI limits only GPUs, CPUs and memory",
    ),
    warn(
        "cohort",
        &[Kube],
        |_, q| q.cohort.is_some(),
        "nothing returns borrowed GPUs to their owner",
    ),
    warn(
        "cohort",
        &[Volcano, Kai],
        borrows_elsewhere,
        "the queue can also borrow from queues outside its cohort",
    ),
    warn(
        "lend",
        &[Kai, Kube],
        |_, q| q.lend < q.gpus.unwrap_or(0),
        "other queues can use the whole quota while it is idle",
    ),
    warn("priority", &[Kube], |_, q| q.priority != 0, IGNORED),
    warn("priority", &[Volcano], |_, q| q.priority < 0, "Volcano has no negative queue priorities"),
    warn(
        "priority",
        &[Kueue],
        lacks_mutating_policies,
        "before Kubernetes 1.36, a job that a user submits without a priority label does not get \
        it",
    ),
    warn("preemption", &[Volcano, Kube], |_, q| q.preemption != Preemption::LowerPriority, IGNORED),
    warn("preemption", &[Kai], |_, q| q.preemption != Preemption::LowerPriority, KAI_EVICTS),
    warn("reclaim", &[Kai], |_, q| q.reclaim != Reclaim::Any, KAI_EVICTS),
    warn("reclaim", &[Kube], |_, q| q.reclaim != Reclaim::Any, IGNORED),
    warn(
        "reclaim",
        &[Volcano],
        reclaims_differently,
        "the scheduler supports `any`, and `never` if all lenders set it",
    ),
    warn(
        "gpus",
        &[Kai],
        |cx, q| gpu_resources(cx, q).any(|name| !(cx.design.scheduler().counts)(name)),
        "KAI does not count shared, passed-through or Gaudi devices, and counts MIG slices \
        as GPUs",
    ),
    warn(
        "gpus",
        &[Volcano],
        |cx, q| set_of(gpu_resources(cx, q)).len() > 1,
        "Volcano applies the quota to each GPU resource separately",
    ),
    warn(
        "borrow",
        &[Volcano],
        |cx, q| q.borrow > 0 && q.pools.iter().any(|pool| claims_gpus(cx, *pool)),
        "Volcano does not reclaim GPUs that pods claim through DRA",
    ),
];

const WORKLOAD_SETTINGS: &[Unsupported<Workload>] = &[
    warn(
        "place.within",
        &[Volcano],
        |_, w| w.queue.is_some() && w.place.within == Some(Level::Host),
        "Volcano has no topology tier for hosts",
    ),
    warn(
        "place.within",
        &[Kai],
        |_, w| w.queue.is_some() && w.place.within.is_some() && is_placed_batch(w),
        "KAI starts the pods of a batch job separately, so it can choose a domain that holds only \
        some of them",
    ),
    error("at_least", OTHERS, |_, w| is_partial(w)),
    error("at_least", &[Kueue], |_, w| is_partial(w) && w.queue.is_none()),
    warn(
        "priority",
        ALL,
        |_, w| w.priority != 0 && w.queue.is_none(),
        "a priority applies only to workloads in a queue",
    ),
    warn("priority", &[Kube], |_, w| w.priority != 0 && w.queue.is_some(), IGNORED),
    warn(
        "queue",
        &[Volcano, Kai],
        |_, w| w.queue.is_some() && w.word() == WorkloadWord::Manifest,
        "only the pool is added to the manifest, so it must name its scheduler and queue itself",
    ),
    warn(
        "place.slice",
        &[Kai],
        |_, w| w.place.slice > Some(1) && w.training().is_some_and(|job| job.form == Pytorchjob),
        "KAI slices only the workers of a PyTorchJob, so its first slice starts at rank 1",
    ),
    warn(
        "place",
        &[Kube],
        |_, w| is_placed_batch(w),
        "pod affinity keeps only multi-node workloads together",
    ),
    warn(
        "place",
        &[Kueue, Volcano, Kai],
        |_, w| is_placed_batch(w) && w.queue.is_none(),
        "without a queue, only multi-node workloads are kept together",
    ),
];

impl<T> Unsupported<T> {
    fn applies(&self, cx: &Context, subject: &T) -> bool {
        self.by.contains(&cx.design.cluster.scheduler) && (self.when)(cx, subject)
    }

    fn diagnostic(&self, cluster: &Cluster, subject: &str, at: &Origin) -> Diagnostic {
        let (field, scheduler) = (self.field, cluster.scheduler);
        let help = match scheduler {
            Kueue if field == "priority" && at.source.starts_with("queue.") => {
                "use Kubernetes 1.36, or tell users to set the label \
                kueue.x-k8s.io/priority-class"
                    .to_owned()
            }
            Kueue => format!("set `queue`, or remove `{field}`"),
            _ => {
                format!("give the cluster `scheduler = kueue` and use a queue, or change `{field}`")
            }
        };
        RULE.diagnostic(format!(
            "{subject} sets `{field}`, which scheduler `{scheduler}` cannot apply here"
        ))
        .at(at.field(field), "set here")
        .at(cluster.at.field("scheduler"), format!("scheduler = {scheduler}"))
        .why(self.effect)
        .help(help)
        .with_severity(self.severity)
    }
}

/// Volcano keeps the quota of a queue without a cohort through its guarantee.
fn borrows_elsewhere(cx: &Context, queue: &Queue) -> bool {
    let lends = |other: &Queue| {
        other.gpus > Some(0) && (other.cohort.is_some() || cx.design.cluster.scheduler == Kai)
    };
    queue.borrow > 0
        && queue.cohort.is_some()
        && cx.queues().any(|(_, other)| lends(other) && !other.shares_with(queue))
}

fn lacks_mutating_policies(cx: &Context, queue: &Queue) -> bool {
    !Feature::MutatingPolicies.is_in(&cx.design.cluster.kubernetes)
        && queue.priority != default_priority(cx.design)
}

fn reclaims_differently(cx: &Context, queue: &Queue) -> bool {
    // `never` is a flag of the borrower, which is set if no other queue reclaims from it.
    let cohort = || cx.queues().filter(|(_, other)| other.shares_with(queue));
    let is_reclaimed = |id: QueueId| {
        cohort().any(|(other, lender)| other != id && lender.reclaim != Reclaim::Never)
    };
    match queue.reclaim {
        Reclaim::Any => false,
        Reclaim::LowerPriority => true,
        Reclaim::Never => cohort()
            .any(|(id, other)| other.borrow > 0 && other.name != queue.name && is_reclaimed(id)),
    }
}

fn gpu_resources<'a>(cx: &'a Context, queue: &'a Queue) -> impl Iterator<Item = &'a String> {
    let all =
        queue.pools.iter().filter_map(|pool| cx.nodes.pool_allocatable(&cx.design.pools[*pool]));
    all.flat_map(|all| all.keys()).filter(|name| crate::plan::nodes::resources::is_gpu(name))
}

fn claims_gpus(cx: &Context, pool: PoolId) -> bool {
    cx.design.pools[pool].gpu.as_ref().is_some_and(|gpu| gpu.allocation == Allocation::Dra)
}

/// Whether the workload can start with fewer pods than it requests.
fn is_partial(workload: &Workload) -> bool {
    matches!(workload.kind, WorkloadKind::Batch { at_least: Some(_), .. })
}

fn is_placed_batch(workload: &Workload) -> bool {
    matches!(workload.kind, WorkloadKind::Batch { parallelism: 2.., .. })
        && workload.place.within.or(workload.place.prefer).is_some()
}

/// The annotation prefixes of each scheduler.
const ANNOTATIONS: [(&str, Scheduler); 4] = [
    ("kueue.x-k8s.io/", Scheduler::Kueue),
    ("kai.scheduler/", Scheduler::Kai),
    ("gpu-fraction", Scheduler::Kai),
    ("scheduling.volcano.sh/", Scheduler::Volcano),
];

fn foreign_annotation(cx: &Context, group: &ManifestPods) -> Option<Diagnostic> {
    let (installed, parts) = (cx.design.cluster.scheduler, [&group.object.root, &group.pods.node]);
    parts
        .into_iter()
        .flat_map(|part| part.all("metadata.annotations"))
        .flat_map(|annotations| annotations.pairs())
        .find_map(|(key, _)| {
            let (_, reader) = ANNOTATIONS
                .iter()
                .find(|(start, reader)| key.as_str().starts_with(start) && *reader != installed)?;
            Some(
                RULE.diagnostic_at(
                    key.span,
                    format!(
                        "annotation `{}` on {} requires scheduler `{reader}`, but the cluster uses \
                        `{installed}`",
                        key.as_str(),
                        group.object
                    ),
                )
                .with_severity(Severity::Warning)
                .help("delete the annotation, or change `scheduler` in the design"),
            )
        })
}
