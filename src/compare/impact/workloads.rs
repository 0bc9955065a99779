//! Impact of changes to pods and workload controllers.

use super::Impact::{JobRestart, Recreate, RollingRestart};
use super::{Fact, Impact};

const DEPLOYMENT: &str = "https://kubernetes.io/docs/concepts/workloads/controllers/deployment/";
const JOBS: &[&str] = &[super::ANY_JOB, "PodGroup"];

const fn in_place(field: &'static str) -> Fact {
    Fact::new(
        &["Job"],
        field,
        Impact::None,
        "the new limit applies to the existing Job",
        "kubernetes/kubernetes: `ValidateJobSpecUpdate`",
    )
}

pub const FACTS: &[Fact] = &[
    Fact::new(
        &["Deployment", "DaemonSet"],
        "spec.selector",
        Recreate,
        "the selector of a Deployment or DaemonSet is immutable",
        DEPLOYMENT,
    ),
    Fact::new(
        &["Deployment", "DaemonSet"],
        "spec.template",
        RollingRestart,
        "every pod is replaced",
        DEPLOYMENT,
    ),
    Fact::new(
        &["StatefulSet"],
        "spec.template",
        RollingRestart,
        "every pod is replaced",
        "https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#update-strategies",
    ),
    Fact::new(
        &["StatefulSet"],
        "spec.replicas",
        Impact::None,
        "pods are added or removed",
        "https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/",
    ),
    Fact::new(
        &["StatefulSet"],
        "spec",
        Recreate,
        "only the replicas, template and strategies of a StatefulSet can be changed",
        "https://kubernetes.io/docs/reference/kubernetes-api/workload-resources/stateful-set-v1/",
    ),
    Fact::new(
        &["LeaderWorkerSet"],
        "spec.leaderWorkerTemplate",
        RollingRestart,
        "changing the template replaces the pod groups one at a time",
        "https://lws.sigs.k8s.io/docs/concepts/",
    ),
    Fact::new(
        &["RayService"],
        "spec.rayClusterConfig",
        RollingRestart,
        "a new Ray cluster takes over before the old cluster is deleted",
        "https://docs.ray.io/en/latest/cluster/kubernetes/user-guides/rayservice.html",
    ),
    Fact::new(
        JOBS,
        "spec.suspend",
        Impact::None,
        "the queue controls when the job is suspended and resumed",
        "https://kueue.sigs.k8s.io/docs/concepts/workload/",
    ),
    in_place("spec.backoffLimit"),
    in_place("spec.activeDeadlineSeconds"),
    in_place("spec.ttlSecondsAfterFinished"),
    Fact::new(
        JOBS,
        "spec",
        JobRestart,
        "a running job cannot take this change, so it is deleted and resubmitted",
        "https://kubernetes.io/docs/concepts/workloads/controllers/job/",
    ),
    Fact::new(
        JOBS,
        "",
        JobRestart,
        "deleting the job also deletes its pods",
        "https://kubernetes.io/docs/concepts/architecture/garbage-collection/",
    )
    .if_removed(),
    Fact::new(
        &["Deployment", "StatefulSet", "DaemonSet", "LeaderWorkerSet", "RayService", "Pod"],
        "",
        RollingRestart,
        "deleted with its pods",
        "https://kubernetes.io/docs/concepts/architecture/garbage-collection/",
    )
    .if_removed(),
    Fact::new(
        &["control-plane/kube-vip*.yaml"],
        "spec",
        RollingRestart,
        "kube-vip restarts, so the API's address may move to another host",
        "https://kubernetes.io/docs/tasks/configure-pod-container/static-pod/",
    ),
    Fact::new(
        &["Pod"],
        "spec",
        Recreate,
        "the Pod spec is immutable",
        "https://kubernetes.io/docs/concepts/workloads/pods/#pod-update-and-replacement",
    ),
    Fact::derived(
        &["Job"],
        "metadata.labels.aic_local/run-of",
        Impact::None,
        "only the scripts that wait for the job read this label",
    ),
    Fact::derived(
        JOBS,
        "metadata",
        JobRestart,
        "submit the job again to give it a different queue, priority or time limit",
    ),
];

const KUEUE: &str = "kubernetes-sigs/kueue v0.19: the webhooks of StatefulSet and LeaderWorkerSet";
const POD_GROUPS: &[&str] = &["StatefulSet", "LeaderWorkerSet"];

const fn refused(of: &'static [&'static str], field: &'static str, why: &'static str) -> Fact {
    Fact::new(of, field, Recreate, why, KUEUE)
}

macro_rules! pod_shape {
    ($($field:literal),*) => {
        &[$(
            refused(POD_GROUPS, concat!("spec.template.spec.", $field), SHAPE),
            refused(POD_GROUPS, concat!("spec.leaderWorkerTemplate.*.spec.", $field), SHAPE),
        )*]
    };
}
const SHAPE: &str = "Kueue refuses to change the requests, ports or placement of a pod group";

/// Facts about objects in a Kueue queue. They take precedence over the other facts.
pub const QUEUED: &[Fact] = &[
    refused(
        &["StatefulSet"],
        "spec.replicas",
        "Kueue lets a StatefulSet scale only to and from zero",
    ),
    refused(
        &["LeaderWorkerSet"],
        "spec.leaderWorkerTemplate.size",
        "Kueue refuses to change the size of a group",
    ),
    refused(
        &["Deployment", "StatefulSet", "LeaderWorkerSet"],
        "metadata.labels.kueue_x-k8s_io/queue-name",
        "Kueue refuses to move running pods to another queue",
    ),
    Fact::new(
        &["Deployment"],
        "metadata.labels.kueue_x-k8s_io/priority-class",
        RollingRestart,
        "Kueue copies the priority label into the pod template",
        KUEUE,
    ),
];

/// The fields from which Kueue derives the shape of a pod group.
pub const QUEUED_PODS: &[Fact] = pod_shape!(
    "containers.*.resources.requests",
    "containers.*.ports",
    "initContainers.*.resources.requests",
    "nodeSelector",
    "affinity",
    "tolerations",
    "runtimeClassName",
    "resourceClaims"
);
