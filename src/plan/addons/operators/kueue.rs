//! Kueue: queues, quotas and gang scheduling.

use serde_json::{Value, json};

use super::{Catalogued, Existing, Operator, Wave, for_scheduler, replicas};
use crate::language::design::{Capability, Design, Scheduler, WorkloadWord};
use crate::plan::addons::Context;
use crate::plan::nodes::queues::quotas::configures_kueue;
use crate::plan::nodes::resources::device_class;
use crate::plan::objects::kinds::openshift::{
    Admission, GangScheduling, Integrations, Kueue, KueueConfig, KueueSpec, WorkloadManagement,
};
use crate::plan::objects::object::{Document, ObjectBuilder};
use crate::plan::objects::yaml;
use crate::plan::simulate::{shutdown, startup};
use crate::support::base::compact::{Order as _, map_of, set_of};
use crate::support::base::folder::Folder;
use crate::support::versions::{self, packages};

/// The Kueue release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::KUEUE,
    wave: Wave::Queues,
    wanted: |c| for_scheduler(c, Scheduler::Kueue),
    values,
    reasons: |_| {
        &[
            (
                "/controllerManager/manager/image",
                "Pin the image, because the chart defaults to a staging tag.",
            ),
            (
                "/managerConfig",
                "waitForPodsReady evicts a job unless all its pods start. \
                With the pod integration, Kueue admits every pod in a queue's namespace.",
            ),
        ]
    },
    catalogued: Some(Catalogued { package: &packages::KUEUE, operands }),
    serves: &[Folder::Scheduling],
    existing: Some((Existing::Scheduler, "clusterqueues.kueue.x-k8s.io")),
    late_in_catalog: "ClusterQueue",
    generated_secrets: &["kueue-webhook-server-cert", "kueue-visibility-server-cert"],
    ..Operator::WITHOUT_EFFECTS
};

/// The value that has the Configuration.
pub(crate) const CONFIGURATION: &str = "/managerConfig/controllerManagerConfigYaml";

pub(crate) const RECOVERY_GATE: &str = "FailureRecoveryPolicy";

/// How often Kueue tries a job whose pods do not start. That takes about five days, so a job that
/// waits for a fence is still active after a weekend.
const REQUEUES: u32 = 100;

/// Whether the bundle makes Kueue delete annotated pods on unreachable nodes.
pub(crate) fn releases_pods(design: &Design) -> bool {
    configures_kueue(design)
}

/// How long the pods of a job may be unready: at its start, and after it has run.
pub(crate) fn ready_timeouts(release: &crate::plan::addons::Release) -> Option<[String; 2]> {
    /// Kueue 0.19 also applies this without the block (`apis/config/v1beta2/defaults.go`).
    const KUEUE_TIMEOUT: &str = "30m";

    let text = release.values.pointer(CONFIGURATION)?.as_str()?;
    let configuration: Value = serde_saphyr::from_str(text).ok()?;
    if configuration["featureGates"]["DisableWaitForPodsReady"] == true {
        return None;
    }

    let waiting = &configuration["waitForPodsReady"];
    let start = waiting["timeout"].as_str().unwrap_or(KUEUE_TIMEOUT);
    let recovery = waiting["recoveryTimeout"].as_str().unwrap_or(start);
    Some([start.to_owned(), recovery.to_owned()])
}

fn values(c: &Context) -> Value {
    let cluster = &c.design.cluster;
    let (cpu, memory) =
        if super::size(c) == super::Size::Small { ("500m", "512Mi") } else { ("1", "2Gi") };
    json!({
        "enablePrometheus": cluster.observability, "enableCertManager": false,
        "enableVisibilityAPF": true, "kubernetesClusterDomain": cluster.service_domain(),
        "controllerManager": {
            "replicas": replicas(c),
            "podDisruptionBudget": { "enabled": replicas(c) > 1, "minAvailable": 1 },
            "manager": {
                "image": {
                    "repository": versions::KUEUE_IMAGE.0, "tag": versions::KUEUE_IMAGE.1,
                    "pullPolicy": "IfNotPresent"
                },
                "resources": {
                    "requests": { "cpu": cpu, "memory": memory },
                    "limits": { "cpu": "2", "memory": "2Gi" }
                },
            },
        },
        "metrics": { "prometheusNamespace": c.design.cluster.monitoring() },
        "managerConfig": { "controllerManagerConfigYaml": yaml::text(&configuration(c)) },
    })
}

/// The Kueue Configuration, which the chart takes as a single string.
fn configuration(c: &Context) -> Value {
    let d = &c.design;
    let mut configuration = settings(c);
    if d.queues.iter().any(|queue| queue.weight != 1) {
        configuration["fairSharing"] = json!({
            "preemptionStrategies": ["LessThanOrEqualToFinalShare", "LessThanInitialShare"]
        });
    }

    if releases_pods(d) {
        configuration["featureGates"][RECOVERY_GATE] = true.into();
        configuration["waitForPodsReady"]["recoveryTimeout"] =
            format!("{}m", recovery_minutes(c)).into();
    }

    // DRA and device plugin GPUs count against the same quota resource.
    let classes = d.pools.iter().flat_map(|pool| {
        let names = c.nodes.pool_allocatable(pool).into_iter().flat_map(|all| all.keys());
        names.filter_map(move |name| Some((name, device_class(d, pool, name)?)))
    });
    let mapping = |(name, class)| json!({ "name": name, "deviceClassNames": [class] });
    let mappings = Vec::from_iter(map_of(classes).into_iter().map(mapping));
    if !mappings.is_empty() {
        configuration["featureGates"]["KueueDRAIntegration"] = true.into();
        configuration["resources"]["deviceClassMappings"] = mappings.into();
    }

    if let Some((sum, profiles)) = &c.nodes.admission.quotas.instances {
        let count = |name| json!({ "input": name, "strategy": "Retain", "outputs": { sum: "1" } });
        configuration["resources"]["transformations"] = profiles.iter().map(count).collect();
    }
    configuration
}

/// The longest startup time of a queued server, in minutes.
fn startup_minutes(c: &Context) -> i64 {
    let workloads = c.design.workloads.iter().zip(&c.nodes.pods);
    let servers =
        workloads.filter(|(workload, _)| workload.queue.is_some() && workload.is_served());
    let seconds = servers.flat_map(|(workload, shapes)| {
        shapes.iter().map(|shape| startup::seconds(c.design, c.topology, workload, shape.count))
    });
    seconds.max().map_or(0, |seconds| seconds.saturating_add(59) / 60)
}

/// The time in which a job loses a host and runs again. With less, Kueue would requeue the job
/// after each loss, with a growing delay.
fn recovery_minutes(c: &Context) -> i64 {
    let jobs = c.design.workloads.iter().filter(|job| job.queue.is_some() && !job.is_served());
    let grace = jobs.map(|job| shutdown::extended_grace(c.design, c.topology, job)).max();

    // A pod tolerates the taint for up to five minutes. Kueue waits one after the grace period.
    let release = 6 + grace.unwrap_or(0).saturating_add(59) / 60;
    let start = startup_minutes(c).max(10) + 5;

    // With whole half hours, few edits of a workload restart Kueue.
    (release + start + 29) / 30 * 30
}

/// Whether some queue's namespace also has pods that run without a queue. Kueue would stop the jobs
/// that already run in an existing namespace.
fn has_unqueued_pods(c: &Context) -> bool {
    let mut namespaces = c.nodes.admission.namespaces.iter();
    namespaces.any(|(name, namespace)| {
        namespace.default.is_none() || c.design.cluster.has_namespace(name)
    })
}

/// The settings that all designs share.
fn settings(c: &Context) -> Value {
    let frameworks: Vec<&str> = frameworks(c).into_iter().map(|(name, _)| name).collect();
    // Pulling the image comes before the startup time. A restarted container loads its model again.
    let minutes = startup_minutes(c);
    let [timeout, recovery] =
        [minutes.max(10) + 5, minutes.max(5)].map(|minutes| format!("{minutes}m"));
    json!({
        "apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration",
        "health": { "healthProbeBindAddress": ":8081" },
        "metrics": { "bindAddress": ":8443", "enableClusterQueueResources": true },
        "webhook": { "port": 9443 },
        "leaderElection": { "leaderElect": true, "resourceName": "c1f6bfd2.kueue.x-k8s.io" },
        "controller": {
            "groupKindConcurrency": {
                "Job.batch": 5, "Pod": 5, "Workload.kueue.x-k8s.io": 10,
                "LocalQueue.kueue.x-k8s.io": 5, "ClusterQueue.kueue.x-k8s.io": 5,
                "ResourceFlavor.kueue.x-k8s.io": 1
            }
        },
        "clientConnection": { "qps": 300, "burst": 500 },
        "waitForPodsReady": {
            "timeout": timeout, "recoveryTimeout": recovery, "blockAdmission": false,
            "requeuingStrategy": {
                "timestamp": "Eviction", "backoffLimitCount": REQUEUES, "backoffBaseSeconds": 60,
                "backoffMaxSeconds": 3600
            }
        },
        "manageJobsWithoutQueueName": !has_unqueued_pods(c),
        "managedJobsNamespaceSelector": managed_namespaces(c),
        "integrations": { "frameworks": frameworks },
        "featureGates": { "WorkloadPriorityClassDefaulting": true },
    })
}

/// An integration's name in Kueue and in the OpenShift operator.
type Framework = (&'static str, &'static str);

/// The Kueue integrations that the design's workloads need.
fn frameworks(c: &Context) -> Vec<Framework> {
    let mut out = vec![("batch/job", "BatchJob")];
    // The webhook for pods would make the neighbors in an existing namespace depend on Kueue.
    let namespaces = &c.nodes.admission.namespaces;
    let is_only_guest =
        !namespaces.is_empty() && namespaces.keys().all(|name| c.design.is_left_to_owner(name));
    if !is_only_guest && !c.nodes.queues_only_jobs(c.design) {
        out.push(("pod", "Pod"));
    }

    let workloads = c.design.workloads.iter().zip(&c.nodes.pods);
    let training = workloads.filter(|(w, _)| w.is_training()).flat_map(|(_, pods)| pods);
    let mut requests = Vec::from_iter(&c.nodes.admission.requests);
    requests.order_by_key(|request| request.workload);
    let queued = requests.into_iter().flat_map(|request| request.pods(c.nodes));
    for framework in queued.chain(training).flat_map(|pod| pod.controller.job_kind().kueue) {
        if !out.contains(framework) {
            out.push(*framework);
        }
    }
    out
}

/// Configures the OpenShift Kueue operator, which manages only namespaces labelled [`MANAGED`].
fn operands(c: &Context, builder: &ObjectBuilder) -> Vec<Document> {
    let frameworks = frameworks(c).into_iter().map(|(_, name)| name).collect();
    let spec = KueueSpec {
        management_state: "Managed",
        config: KueueConfig {
            integrations: Integrations { frameworks },
            workload_management: WorkloadManagement {
                label_policy: if has_unqueued_pods(c) { "QueueName" } else { "None" },
            },
            gang_scheduling: GangScheduling {
                policy: "ByWorkload",
                by_workload: Admission { admission: "Parallel" },
            },
        },
    };
    let kueue = builder.cluster(
        (&c.design.cluster.at, "scheduler"),
        "cluster",
        Kueue { spec, ..Default::default() },
    );
    vec![
        kueue
            .because(
                "/spec/config/workloadManagement/labelPolicy",
                "`None` also manages jobs that are in a queue's namespace but specify no queue.",
            )
            .because(
                "/spec/config/gangScheduling",
                "Evict and requeue a job unless all its pods start.",
            ),
    ]
}

/// The namespace label that enables Kueue on OpenShift.
pub const MANAGED: &str = "kueue.openshift.io/managed";

/// The label of the namespaces that Kueue manages. Unlike a list of names, it keeps a namespace
/// under its quota after the queue has left the design.
pub(crate) fn namespace_label(design: &Design) -> Option<String> {
    let cluster = &design.cluster;
    if cluster.scheduler == Scheduler::Kueue
        && cluster.distribution.has(Capability::OperatorCatalog)
    {
        return Some(MANAGED.into());
    }

    configures_kueue(design).then(|| format!("{}/queued", cluster.label_domain))
}

/// Falls back to the names if the bundle does not label all of the namespaces.
fn managed_namespaces(c: &Context) -> Value {
    let design = c.design;
    let names = Vec::from_iter(c.nodes.admission.namespaces.keys());
    let declared =
        design.workloads.iter().filter(|workload| workload.word() != WorkloadWord::Manifest);
    let own_namespaces =
        set_of(design.queue_namespaces().chain(declared.map(|workload| &workload.namespace)));

    match namespace_label(design) {
        Some(key)
            if names.iter().all(|name| {
                own_namespaces.contains(name) && !design.is_foreign_namespace(name)
            }) =>
        {
            json!({ "matchLabels": { key: "true" } })
        }
        _ => {
            let any =
                json!({ "key": "kubernetes.io/metadata.name", "operator": "In", "values": names });
            json!({ "matchExpressions": [any] })
        }
    }
}
