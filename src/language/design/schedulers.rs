//! How each scheduler treats queued workloads, with the settings that the bundle gives it.
//!
//! Quotas, failure policies, the rules and the placement read these records. `.ci/e2e controllers`
//! compares them with the real schedulers.

use super::{Controller, Design, Scheduler, Workload};

/// The properties of a [`Scheduler`].
pub(crate) struct Behavior {
    /// The `schedulerName` of queued pods.
    pub name: &'static str,
    pub waiting: Waiting,
    pub eviction: Eviction,
    /// Whether a pod goes to the fullest node that has room, instead of the emptiest.
    pub packs: bool,
    pub gangs: Gangs,
    pub lending: Lending,
    /// Whether the quota covers a GPU resource.
    pub counts: fn(&str) -> bool,
    /// The queues that the scheduler creates itself.
    pub reserved_queues: &'static [&'static str],
}

/// What exists of a job that waits for quota.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Waiting {
    /// The job is suspended, and has no pods.
    Suspended,
    /// All pods exist, so a ResourceQuota would count them. Their PodGroup names the queue.
    Pods(Membership),
    /// A ResourceQuota refuses the pods.
    Refused,
}

/// How a pod joins a queue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Membership {
    /// The API group of the scheduler's PodGroups.
    pub group: &'static str,
    /// `labels` or `annotations`.
    pub map: &'static str,
    /// The key in that map whose value is the queue's name.
    pub key: &'static str,
    /// Whether the same annotation on a Namespace gives a default.
    pub has_namespace_default: bool,
}

/// How a job loses GPUs that it has borrowed, or that a more urgent job needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Eviction {
    Never,
    /// The job is suspended, which its controller does not count as a failure.
    Suspends,
    /// The pods are deleted with the condition `DisruptionTarget`, as in a drain.
    DeletesPods,
}

/// Which pods start together or not at all.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gangs {
    None,
    /// Each run of a training job, each replica of a server, and a batch job that sets `within`.
    /// KAI would never start the last pods of such a batch job, so AIC1108 reports it instead.
    Declared,
    /// Also all pods of every Job or StatefulSet.
    WholeObjects,
}

/// Which GPUs a queue can use beyond its quota, up to its `borrow`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lending {
    /// Those that the queues of its cohort lend.
    Cohort,
    /// Every idle GPU, also if no queue owns it.
    Idle {
        /// Whether a queue keeps the GPUs that it does not lend.
        keeps_unlent: bool,
        /// Whether pods that the scheduler cannot evict may borrow.
        to_servers: bool,
    },
}

/// Source: kubernetes-sigs/kueue v0.19, pkg/scheduler and pkg/cache/scheduler.
const KUEUE: Behavior = Behavior {
    name: "default-scheduler",
    waiting: Waiting::Suspended,
    eviction: Eviction::Suspends,
    packs: true,
    gangs: Gangs::WholeObjects,
    lending: Lending::Cohort,
    counts: |_| true,
    reserved_queues: &[],
};

/// Source: volcano-sh/volcano v1.15, pkg/scheduler/plugins/capacity and pkg/controllers/podgroup.
const VOLCANO: Behavior = Behavior {
    name: "volcano",
    waiting: Waiting::Pods(Membership {
        group: "scheduling.volcano.sh",
        map: "annotations",
        key: "scheduling.volcano.sh/queue-name",
        has_namespace_default: true,
    }),
    eviction: Eviction::DeletesPods,
    packs: true,
    gangs: Gangs::Declared,
    lending: Lending::Idle { keeps_unlent: true, to_servers: true },
    counts: |_| true,
    reserved_queues: &["default", "root"],
};

/// Source: kai-scheduler/KAI-Scheduler v0.17, pkg/podgrouper and pkg/scheduler/plugins/proportion.
const KAI: Behavior = Behavior {
    name: "kai-scheduler",
    waiting: Waiting::Pods(Membership {
        group: "scheduling.run.ai",
        map: "labels",
        key: "kai.scheduler/queue",
        has_namespace_default: false,
    }),
    eviction: Eviction::DeletesPods,
    packs: true,
    gangs: Gangs::Declared,
    lending: Lending::Idle { keeps_unlent: false, to_servers: false },
    counts: |resource| resource.ends_with("/gpu"),
    reserved_queues: &[],
};

/// A queue is only a ResourceQuota. `borrow` raises it, so the cohort bounds what is safe.
const KUBE: Behavior = Behavior {
    name: "default-scheduler",
    waiting: Waiting::Refused,
    eviction: Eviction::Never,
    packs: false,
    gangs: Gangs::None,
    lending: Lending::Cohort,
    counts: |_| false,
    reserved_queues: &[],
};

impl Scheduler {
    pub(crate) fn behavior(self) -> &'static Behavior {
        match self {
            Self::Kueue => &KUEUE,
            Self::Volcano => &VOLCANO,
            Self::Kai => &KAI,
            Self::Kube => &KUBE,
        }
    }
}

impl Behavior {
    /// `None` unless the scheduler binds the pods itself.
    pub fn membership(&self) -> Option<Membership> {
        match self.waiting {
            Waiting::Pods(membership) => Some(membership),
            Waiting::Suspended | Waiting::Refused => None,
        }
    }
}

impl Design {
    pub(crate) fn scheduler(&self) -> &'static Behavior {
        self.cluster.scheduler.behavior()
    }

    /// Whether a scheduler starts and places the gangs of the workload.
    pub(crate) fn is_gang_scheduled(&self, workload: &Workload) -> bool {
        workload.queue.is_some() && self.scheduler().gangs != Gangs::None
    }

    /// Whether all pods of an object start together, although its controller does not require it.
    pub(crate) fn starts_whole(&self, workload: &Workload, controller: Controller) -> bool {
        match self.scheduler().gangs {
            Gangs::None => false,
            // Otherwise, the first pod could choose a domain that is too small for the others.
            Gangs::Declared => controller == Controller::Job && workload.place.within.is_some(),
            Gangs::WholeObjects => {
                matches!(
                    controller,
                    Controller::Job | Controller::CronJob | Controller::StatefulSet
                )
            }
        }
    }

    /// Whether a queued object keeps the number of pods with which it was created. Kueue makes one
    /// Workload for all pods of a StatefulSet, and leaves further pods gated.
    ///
    /// Source: kubernetes-sigs/kueue v0.19, pkg/controller/jobs/statefulset.
    pub(crate) fn has_fixed_size(&self, controller: Controller) -> bool {
        self.cluster.scheduler == Scheduler::Kueue && controller == Controller::StatefulSet
    }

    /// Whether a workload or role never gets a second replica. An autoscaled object is created
    /// without `replicas`, which means one.
    pub(crate) fn stays_at_one_replica(&self, part: &Workload) -> bool {
        part.queue.is_some()
            && !part.autoscale().is_empty()
            && Controller::of(self, part).is_some_and(|kind| self.has_fixed_size(kind))
    }

    /// Whether the scheduler can delete the workload's pods to make room for other pods.
    pub(crate) fn can_be_evicted(&self, workload: &Workload) -> bool {
        let Some(queue) = workload.queue.and_then(|queue| self.queues.get(queue)) else {
            return false;
        };
        let is_outranked =
            |other: &Workload| other.queue == workload.queue && other.priority > workload.priority;

        self.scheduler().eviction == Eviction::DeletesPods
            && (queue.borrow > 0 || self.workloads.iter().any(is_outranked))
    }
}
