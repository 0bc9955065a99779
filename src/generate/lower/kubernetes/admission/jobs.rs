//! The validations that keep a user's jobs within their queue.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use k8s_openapi::api::admissionregistration::v1::Validation;

use super::{allowed, validation, with_choices};
use crate::language::design::{Controller, Scheduler};
use crate::plan::pods::queues::{PRIORITY_LABEL, QUEUE_LABEL, TIME_LIMIT_LABEL};

/// Pods, and the kinds that a queue's users can be allowed to submit, by API group.
pub fn resources() -> impl Iterator<Item = (&'static str, Vec<&'static str>)> {
    static BY_GROUP: LazyLock<BTreeMap<&str, BTreeSet<String>>> = LazyLock::new(|| {
        let queued = Controller::known().filter(|controller| controller.is_queued());
        let mut all = Vec::from_iter(queued.map(|kind| (kind.group(), kind.resource())));

        // These also put containers into pods.
        all.push(("", "pods/ephemeralcontainers".into()));
        all.push((Controller::TrainJob.group(), "trainingruntimes".into()));

        let mut by_group: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (group, resource) in all {
            by_group.entry(group).or_default().insert(resource);
        }
        by_group
    });
    BY_GROUP.iter().map(|(group, names)| (*group, names.iter().map(String::as_str).collect()))
}

/// The annotations with which Multus adds an interface that no NetworkPolicy covers.
pub const NETWORK_ANNOTATIONS: [&str; 2] =
    ["k8s.v1.cni.cncf.io/networks", "v1.multus-cni.io/default-network"];

/// The expression for the pod templates of an object. Those of a TrainJob are in its runtime.
pub fn templates() -> String {
    let lines = [
        "object == null ? [] : request.kind.kind == 'Pod' ? [dyn(object)] :",
        "[dyn(object).spec].map(s,",
        "  request.kind.kind == 'TrainingRuntime' ? s.?template.spec.orValue({}) : s).map(s, [",
        "  ?s.?template, ?s.?jobTemplate.spec.template,",
        "  ?s.?leaderWorkerTemplate.leaderTemplate, \
            ?s.?leaderWorkerTemplate.workerTemplate,",
        "  ?s.?headGroupSpec.template, ?s.?rayClusterSpec.headGroupSpec.template, \
            ?s.?submitterPodTemplate",
        "] +",
        "s.?replicatedJobs.orValue([]).map(job, job.template.spec.template) +",
        "(s.?tasks.orValue([]) + s.?workerGroupSpecs.orValue([]) +",
        "  s.?rayClusterSpec.workerGroupSpecs.orValue([])).map(group, group.template) +",
        "s.filter(key, key.endsWith('ReplicaSpecs'))",
        "  .map(key, s[key].map(role, s[key][role].template))[?0].orValue([])",
        ")[0]",
    ];
    lines.join("\n")
}

/// A test of the object `job` that a user submits or changes.
fn of_job(test: &str) -> String {
    format!("variables.submitted.all(job,\n  {test})")
}

/// A test of each template `pod` that a user submits to a queue's namespace.
fn of_pods(test: &str) -> String {
    of_queued(&format!("variables.pods.all(pod,\n  {test})"))
}

fn of_queued(test: &str) -> String {
    format!("!('pools' in variables.allowed) || {}", of_job(test))
}

/// The value of a label. A CronJob has the labels of its jobs in their template.
fn label(key: &str) -> String {
    format!("job.spec.?jobTemplate.orValue(job).?metadata.labels[?'{key}'].orValue('')")
}

/// Only a job has labels for Kueue, and a TrainingRuntime is only a part of one.
fn unless_runtime(test: &str) -> String {
    format!("request.kind.kind == 'TrainingRuntime' || {test}")
}

pub fn removed_namespace() -> Validation {
    validation(
        of_job("size(variables.allowed) > 0"),
        "this namespace is no longer in the cluster's design; ask your administrator",
    )
}

pub fn validations(scheduler: Scheduler) -> Vec<Validation> {
    let mut all = vec![
        validation(
            of_queued(
                "!has(job.metadata.ownerReferences) &&\n  (oldObject == null || \
            !has(oldObject.metadata.ownerReferences))",
            ),
            "remove metadata.ownerReferences, or change the owner instead of this object",
        ),
        validation(
            of_pods(
                "pod.?spec.nodeName.orValue('') == '' || request.kind.kind == 'Pod' && \
            oldObject != null",
            ),
            "remove nodeName, and let the scheduler choose the node",
        ),
        pod_choice("priorityClassName"),
        pod_choice("schedulerName"),
        sandbox(),
        networks(),
        limits(),
        grace_period(),
        finalizers(),
        deletion(),
    ];
    match scheduler {
        Scheduler::Kueue => all.extend(for_kueue()),
        Scheduler::Volcano | Scheduler::Kai | Scheduler::Kube => all.push(pools()),
    }
    all
}

fn pod_choice(field: &str) -> Validation {
    let choices = allowed(field);
    with_choices(
        of_pods(&format!("pod.?spec.{field}.orValue('') in [''] + {choices}")),
        &format!("remove or change {field}"),
        &choices,
    )
}

fn sandbox() -> Validation {
    let classes = allowed("sandboxes");
    let test =
        format!("size({classes}) == 0 ||\n  pod.?spec.runtimeClassName.orValue('') in {classes}");
    with_choices(
        of_pods(&test),
        "set runtimeClassName, because the pods of this queue run in a sandbox",
        &classes,
    )
}

fn networks() -> Validation {
    let test = format!(
        "{NETWORK_ANNOTATIONS:?}.all(key,\n  !(key in \
        pod.?metadata.annotations.orValue({{}})) || key in {})",
        allowed("annotations")
    );
    validation(
        of_pods(&test),
        "remove the Multus annotation, because this queue has no secondary networks",
    )
}

/// A quota counts only requests, so a container could otherwise use the whole node.
fn limits() -> Validation {
    let lines = [
        "(pod.?spec.containers.orValue([]) + pod.?spec.initContainers.orValue([])).all(c,",
        &format!("{}.all(name,", allowed("limited")),
        "[quantity(string(c.?resources.limits[?name].orValue('0')))].all(limit,",
        "limit.isGreaterThan(quantity('0')) &&",
        "c.?resources.requests[?name].optMap(r, \
        !quantity(string(r)).isLessThan(limit)).orValue(true))))",
    ];
    let message = format!(
        "'in every container, set resources.limits for ' + {}.join(' and ') + ', and \
        request no less'",
        allowed("limited")
    );
    Validation {
        message_expression: Some(message),
        ..validation(of_pods(&lines.join("\n  ")), "set resources.limits in every container")
    }
}

/// A deleted pod keeps its devices during its grace period.
fn grace_period() -> Validation {
    let most = allowed("graceSeconds");
    let test = format!(
        "{most}.exists(most, pod.?spec.terminationGracePeriodSeconds.orValue(0) <= \
        int(most))"
    );
    with_choices(of_pods(&test), "reduce terminationGracePeriodSeconds", &most)
}

/// Kueue frees the quota of a deleted job at once, but a finalizer would keep its pods running.
fn finalizers() -> Validation {
    let lines = [
        "job.metadata.?finalizers.orValue([]).all(name,",
        "oldObject != null && name in oldObject.metadata.?finalizers.orValue([])) &&",
        "(job.spec.?replicatedJobs.orValue([]) + \
        job.spec.?template.spec.replicatedJobs.orValue([]))",
        "  .all(part, size(part.?template.metadata.finalizers.orValue([])) == 0) &&",
        "(request.kind.kind == 'Pod' ||",
        "variables.pods.all(pod, size(pod.?metadata.finalizers.orValue([])) == 0))",
    ];
    validation(of_queued(&lines.join("\n  ")), "remove metadata.finalizers")
}

/// Orphaned pods run without quota. The API orphans the pods of a Job unless the request says
/// otherwise.
fn deletion() -> Validation {
    let lines = [
        "object != null || !variables.hasUsers ||",
        "request.kind.kind == 'TrainingRuntime' ||",
        "dyn(request.options).?propagationPolicy.optMap(policy, policy != 'Orphan').orValue(",
        "  request.kind.group != 'batch' && !has(dyn(request.options).orphanDependents) &&",
        "  !('orphan' in oldObject.metadata.?finalizers.orValue([])))",
    ];
    validation(
        lines.join("\n"),
        "delete the pods together with their job: use --cascade=background, or \
        propagationPolicy Background",
    )
}

/// Kueue adds the selector of a pool itself. With the other schedulers, the pod must have one.
fn pools() -> Validation {
    let pools = allowed("pools");
    let lines = [
        "!(pod.?spec.runtimeClassName.orValue('') in ['', 'nvidia']) ||",
        &format!("{pools}.exists(pool, pool.split(',').all(label,"),
        "pod.?spec.nodeSelector[?label.split('=')[0]] == optional.of(label.split('=')[1])))",
    ];
    with_choices(
        of_pods(&lines.join("\n  ")),
        "select a pool of the queue with nodeSelector",
        &pools,
    )
}

fn for_kueue() -> [Validation; 6] {
    let priorities = allowed("priorities");
    let limit = allowed("timeLimitSeconds");
    let seconds = label(TIME_LIMIT_LABEL);
    let is_suspended =
        |job: &str| format!("{job}.spec.?runPolicy.orValue({job}.spec).?suspend.orValue(false)");
    let (was_suspended, is_suspended) = (is_suspended("dyn(oldObject)"), is_suspended("job"));

    [
        validation(
            of_queued(&unless_runtime(&format!("{} != ''", label(QUEUE_LABEL)))),
            format!("add the label {QUEUE_LABEL} with the name of your queue"),
        ),
        with_choices(
            of_queued(&format!("{} in ['', 'default'] + {priorities}", label(PRIORITY_LABEL))),
            &format!("remove or change the label {PRIORITY_LABEL}"),
            &priorities,
        ),
        validation(
            of_queued(&format!("{} == ''", label("kueue.x-k8s.io/prebuilt-workload-name"))),
            "remove the label kueue.x-k8s.io/prebuilt-workload-name",
        ),
        // Kueue undoes both changes, but only after the pods have started.
        validation(
            of_queued(&unless_runtime(&format!(
                "oldObject == null || request.kind.kind == 'CronJob' || {is_suspended} ||\n  \
            !{was_suspended} &&\n  job.spec.?parallelism.orValue(0) <= \
            dyn(oldObject).spec.?parallelism.orValue(0)"
            ))),
            "only Kueue resumes or enlarges a job; wait for it, or submit a new job",
        ),
        with_choices(
            of_job(&unless_runtime(&format!(
                "{limit}.all(most, [{seconds}].all(seconds,\n  \
            seconds.matches('^[1-9][0-9]{{0,9}}$') && int(seconds) <= int(most)))"
            ))),
            &format!(
                "add the label {TIME_LIMIT_LABEL} with at most the queue's time limit in seconds"
            ),
            &limit,
        ),
        validation(
            of_job(&format!(
                "size({limit}) == 0 || !(request.kind.group in ['apps', \
            'leaderworkerset.x-k8s.io'])"
            )),
            "submit a Job, because a server cannot keep the queue's time limit",
        ),
    ]
}
