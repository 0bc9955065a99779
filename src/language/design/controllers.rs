//! The built-in and operator-defined Kubernetes kinds that create pods.

use super::{Design, Scheduler, TrainingForm, Workload, WorkloadKind};
use crate::support::versions::{self, Chart};

/// A Kubernetes kind that creates pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants are Kubernetes kinds")]
pub enum Controller {
    Pod,
    Deployment,
    StatefulSet,
    ReplicaSet,
    Job,
    CronJob,
    LeaderWorkerSet,
    JobSet,
    TrainJob,
    MpiJob,
    PytorchJob,
    RayJob,
    RayCluster,
    VolcanoJob,
    /// The API version and name of a kind that occurs only in user manifests.
    Other(&'static str, &'static str),
}

impl Controller {
    /// All variants except `Other`. Some are generated from workloads, and the rest occur only in
    /// user manifests.
    pub const ALL: [Self; 14] = [
        Self::Pod,
        Self::Deployment,
        Self::StatefulSet,
        Self::ReplicaSet,
        Self::Job,
        Self::CronJob,
        Self::LeaderWorkerSet,
        Self::JobSet,
        Self::TrainJob,
        Self::MpiJob,
        Self::PytorchJob,
        Self::RayJob,
        Self::RayCluster,
        Self::VolcanoJob,
    ];

    /// The kinds that only manifests have, and that the scripts and policies treat as workloads.
    const OTHERS: [Self; 6] = [
        Self::Other("apps/v1", "DaemonSet"),
        Self::Other("kubeflow.org/v1", "JAXJob"),
        Self::Other("kubeflow.org/v1", "PaddleJob"),
        Self::Other("kubeflow.org/v1", "TFJob"),
        Self::Other("kubeflow.org/v1", "XGBoostJob"),
        Self::Other("ray.io/v1", "RayService"),
    ];

    /// Every list of workload kinds derives from this one.
    pub(crate) fn known() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().chain(Self::OTHERS)
    }

    /// The known kind of this name in an API group.
    pub(crate) fn named(group: &str, kind: &str) -> Option<Self> {
        Self::known().find(|known| known.group() == group && known.kind() == kind)
    }

    /// The kind generated for a workload or role, or `None` for a `manifest` workload.
    pub fn of(design: &Design, part: &Workload) -> Option<Self> {
        let per_pod_volumes =
            || part.mounts.iter().any(|mount| design.volumes[mount.volume].per_host);
        Some(match &part.kind {
            WorkloadKind::Training(training) => match training.form {
                TrainingForm::Jobset => Self::JobSet,
                TrainingForm::Trainjob => Self::TrainJob,
                TrainingForm::Mpijob => Self::MpiJob,
                TrainingForm::Pytorchjob => Self::PytorchJob,
                TrainingForm::Rayjob => Self::RayJob,
                TrainingForm::Volcano => Self::VolcanoJob,
            },
            WorkloadKind::Batch { .. } => Self::Job,
            WorkloadKind::Inference(_) | WorkloadKind::Service(_) if part.nodes > 1 => {
                Self::LeaderWorkerSet
            }
            // A StatefulSet lets each pod keep its volume.
            WorkloadKind::Inference(_) | WorkloadKind::Service(_) if per_pod_volumes() => {
                Self::StatefulSet
            }
            WorkloadKind::Inference(_) | WorkloadKind::Service(_) => Self::Deployment,
            WorkloadKind::Manifest { .. } => return None,
        })
    }

    /// The object's `apiVersion`.
    pub fn api_version(self) -> &'static str {
        self.job_kind().api_version
    }

    /// The API group.
    pub fn group(self) -> &'static str {
        self.api_version().split_once('/').map_or("", |(group, _)| group)
    }

    /// The plural resource name, as used in API paths and RBAC rules.
    pub fn resource(self) -> String {
        format!("{}s", self.kind().to_lowercase())
    }

    /// Whether Kueue controls the admission of this kind's pods.
    pub fn is_queued(self) -> bool {
        !matches!(self, Self::Other(..)) || self.kind().ends_with("Job")
    }

    /// The object's `kind`.
    pub fn kind(self) -> &'static str {
        self.job_kind().kind
    }

    /// The names of a gang's leader pod template, if it has one, and worker pod template. A single
    /// unnamed template uses the controller's name.
    pub fn templates(self) -> (Option<&'static str>, Option<&'static str>) {
        (self.job_kind().leader, self.job_kind().worker)
    }

    pub(crate) fn job_kind(self) -> JobKind {
        let new = |api_version, kind| JobKind { api_version, kind, ..JobKind::default() };
        let gang = |api, kind, leader| JobKind { leader, worker: Some("worker"), ..new(api, kind) };
        const POD: (&str, &str) = ("pod", "Pod");
        const JOBSET_NAME: &str = "jobset.sigs.k8s.io/jobset-name";
        const KUBEFLOW_MINIMUM: &[&str] =
            &["spec", "runPolicy", "schedulingPolicy", "minAvailable"];
        const KUBEFLOW_LIMIT: &str = "/spec/runPolicy/backoffLimit";
        const OF_TRAINING_OPERATOR: DeadPod =
            DeadPod::Retried { limit: KUBEFLOW_LIMIT, least: 2, by_default: true };
        match self {
            Self::Pod => JobKind { kueue: &[POD], dead_pod: DeadPod::Lost, ..new("v1", "Pod") },
            Self::ReplicaSet => JobKind {
                kueue: &[POD],
                dead_pod: DeadPod::Replaced,
                ..new("apps/v1", "ReplicaSet")
            },
            Self::Deployment => JobKind {
                kueue: &[POD, ("deployment", "Deployment")],
                dead_pod: DeadPod::Replaced,
                ..new("apps/v1", "Deployment")
            },
            Self::StatefulSet => JobKind {
                kueue: &[POD, ("statefulset", "StatefulSet")],
                revision_label: Some("controller-revision-hash"),
                dead_pod: DeadPod::Awaited,
                ..new("apps/v1", "StatefulSet")
            },
            Self::Job => JobKind {
                ignores_evictions: true,
                runs_once: true,
                dead_pod: DeadPod::AsJob("/spec"),
                ..new("batch/v1", "Job")
            },
            Self::CronJob => JobKind {
                dead_pod: DeadPod::AsJob("/spec/jobTemplate/spec"),
                ..new("batch/v1", "CronJob")
            },
            Self::LeaderWorkerSet => JobKind {
                operators: &[&versions::LWS],
                kueue: &[POD, ("leaderworkerset.x-k8s.io/leaderworkerset", "LeaderWorkerSet")],
                slices: Some(Scheduler::Kai),
                revision_label: Some("leaderworkerset.sigs.k8s.io/template-revision-hash"),
                gang_label: Some("leaderworkerset.sigs.k8s.io/group-index"),
                namesakes: &["Service", "StatefulSet"],
                dead_pod: DeadPod::Awaited,
                ..gang("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", Some("leader"))
            },
            Self::JobSet => JobKind {
                operators: &[&versions::JOBSET],
                kueue: &[("jobset.x-k8s.io/jobset", "JobSet")],
                gang_label: Some(JOBSET_NAME),
                ignores_evictions: true,
                runs_once: true,
                namesakes: &["Service"],
                dead_pod: DeadPod::AsJobSet,
                ..gang("jobset.x-k8s.io/v1alpha2", "JobSet", None)
            },
            Self::TrainJob => JobKind {
                operators: &[&versions::JOBSET, &versions::TRAINER],
                kueue: &[("trainer.kubeflow.org/trainjob", "TrainJob")],
                worker: Some("node"),
                gang_label: Some(JOBSET_NAME),
                ignores_evictions: true,
                runs_once: true,
                namesakes: &["Service"],
                dead_pod: DeadPod::AsRuntime,
                ..new("trainer.kubeflow.org/v1alpha1", "TrainJob")
            },
            Self::MpiJob => JobKind {
                operators: &[&versions::MPI_OPERATOR],
                kueue: &[("kubeflow.org/mpijob", "MPIJob")],
                min_available: Some(KUBEFLOW_MINIMUM),
                gang_label: Some("training.kubeflow.org/job-name"),
                runs_once: true,
                namesakes: &["Service"],
                dead_pod: DeadPod::Retried { limit: KUBEFLOW_LIMIT, least: 1, by_default: true },
                ..gang("kubeflow.org/v2beta1", "MPIJob", Some("launcher"))
            },
            Self::PytorchJob => JobKind {
                operators: &[&versions::TRAINING_OPERATOR],
                kueue: &[("kubeflow.org/pytorchjob", "PyTorchJob")],
                slices: Some(Scheduler::Kai),
                min_available: Some(KUBEFLOW_MINIMUM),
                gang_label: Some("training.kubeflow.org/job-name"),
                runs_once: true,
                dead_pod: OF_TRAINING_OPERATOR,
                ..gang("kubeflow.org/v1", "PyTorchJob", Some("master"))
            },
            Self::RayJob => JobKind {
                operators: &[&versions::KUBERAY],
                kueue: &[("ray.io/rayjob", "RayJob")],
                gang_label: Some("ray.io/cluster"),
                runs_once: true,
                dead_pod: DeadPod::Retried {
                    limit: "/spec/backoffLimit",
                    least: 1,
                    by_default: false,
                },
                fails_without_leader: true,
                ..gang("ray.io/v1", "RayJob", Some("head"))
            },
            Self::RayCluster => JobKind {
                kind: "RayCluster",
                kueue: &[("ray.io/raycluster", "RayCluster")],
                runs_once: false,
                dead_pod: DeadPod::Awaited,
                fails_without_leader: false,
                ..Self::RayJob.job_kind()
            },
            Self::VolcanoJob => JobKind {
                slices: Some(Scheduler::Volcano),
                min_available: Some(&["spec", "minAvailable"]),
                runs_once: true,
                dead_pod: DeadPod::Retried { limit: "/spec/maxRetry", least: 2, by_default: true },
                ..gang("batch.volcano.sh/v1alpha1", "Job", None)
            },
            Self::Other(api, kind) => {
                let kueue: &[_] = match kind {
                    "TFJob" => &[("kubeflow.org/tfjob", "TFJob")],
                    "XGBoostJob" => &[("kubeflow.org/xgboostjob", "XGBoostJob")],
                    "PaddleJob" => &[("kubeflow.org/paddlejob", "PaddleJob")],
                    "JAXJob" => &[("kubeflow.org/jaxjob", "JaxJob")],
                    _ => &[],
                };
                let dead_pod = match kind {
                    "RayService" => DeadPod::Awaited,
                    _ if kueue.is_empty() => DeadPod::Unknown,
                    _ => OF_TRAINING_OPERATOR,
                };
                JobKind { kueue, dead_pod, runs_once: !kueue.is_empty(), ..new(api, kind) }
            }
        }
    }
}

/// The properties of a [`Controller`].
#[derive(Default)]
pub(crate) struct JobKind {
    api_version: &'static str,
    kind: &'static str,
    leader: Option<&'static str>,
    worker: Option<&'static str>,
    /// The releases that must be installed.
    pub operators: &'static [&'static Chart],
    /// The Kueue integrations besides `batch/job`, as named by Kueue and by its OpenShift operator.
    pub kueue: &'static [(&'static str, &'static str)],
    /// The scheduler, besides Kueue, that can place the pods in slices.
    pub slices: Option<Scheduler>,
    /// The path of the minimum gang size.
    pub min_available: Option<&'static [&'static str]>,
    /// The label with a pod's revision, if it is not `pod-template-hash`.
    pub revision_label: Option<&'static str>,
    /// The label with which the controller tells one run or replica from another.
    pub gang_label: Option<&'static str>,
    /// Whether the job's retry limit can exclude the pods that were evicted.
    pub ignores_evictions: bool,
    /// Whether an object is submitted once and then ends, so that an edit needs a new object.
    pub runs_once: bool,
    /// The kinds of the objects that the controller creates under the object's own name.
    pub namesakes: &'static [&'static str],
    pub dead_pod: DeadPod,
    /// Whether the controller gives up, without a retry, if the leader's host dies.
    pub fails_without_leader: bool,
}

/// What a controller does with a pod on a dead host. No kubelet confirms the deletion of such a
/// pod, so it stays Terminating.
#[derive(Clone, Copy, Default)]
pub(crate) enum DeadPod {
    /// It starts another pod beside the terminating one.
    Replaced,
    /// It starts another pod only after the old one is gone.
    Awaited,
    /// Like `Awaited`, but the job fails unless the number at the pointer `limit` is at least
    /// `least`. `by_default` says whether it is retried without that number.
    Retried { limit: &'static str, least: i64, by_default: bool },
    /// The JobSpec at this pointer decides.
    AsJob(&'static str),
    /// The Jobs and the failure policy decide.
    AsJobSet,
    /// The JobSet in its TrainingRuntime decides.
    AsRuntime,
    /// Nothing starts the pod again.
    Lost,
    #[default]
    Unknown,
}
