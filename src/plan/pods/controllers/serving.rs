//! Builds the controllers of long-running inference and service workloads.

use k8s_openapi::api::apps::v1::{
    Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment, StatefulSet,
    StatefulSetSpec,
};
use k8s_openapi::api::core::v1::{
    Container, PodAffinityTerm, PodAntiAffinity, PodSpec, PodTemplateSpec,
    TopologySpreadConstraint, WeightedPodAffinityTerm,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::k8s::manifests::writers::{Fence, Writers};
use crate::language::design::{Addition, Autoscale, Level, Workload};
use crate::plan::nodes::levels;
use crate::plan::nodes::placement::packing::Packed;
use crate::plan::objects::kinds::leader_worker_set::{
    LeaderWorkerSet, LeaderWorkerSetSpec, LeaderWorkerTemplate, NetworkConfig, RollingUpdate,
    RolloutStrategy,
};
use crate::plan::objects::kinds::{StringMap, int, labelled, non_empty, string_map, strings};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::template::preferred;

pub const NAME: &str = "app.kubernetes.io/name";
const HOSTNAME: &str = "kubernetes.io/hostname";

/// The replica count, or `None` if an autoscaler sets it.
fn replicas(w: &Workload) -> Option<i64> {
    w.autoscale().is_empty().then_some(w.replicas)
}

/// The number of replicas that a server has at its autoscaler's `limit`.
fn replicas_at(w: &Workload, limit: fn(&Autoscale) -> i64) -> i64 {
    w.autoscale().iter().map(limit).fold(w.replicas, i64::max)
}

pub fn fewest_replicas(w: &Workload) -> i64 {
    replicas_at(w, |scale| scale.min)
}

fn most_replicas(template: &Template) -> i64 {
    replicas_at(template.workload, |scale| scale.max)
}

pub fn max_unavailable(w: &Workload) -> i64 {
    w.served().map_or(1, |served| served.max_unavailable)
}

/// The pod template for single-node replicas, with topology spread constraints.
fn pods(template: &Template) -> PodTemplateSpec {
    let mut pod = template.pod("service", template.container(&template.workload.name));
    pod.topology_spread_constraints = spread(template);

    let c = template.cluster;
    let writers = Writers { design: c.design, manifests: c.manifests };
    let fences = writers.fences_of_workload(template.workload);
    if !fences.is_empty() {
        pod.affinity.get_or_insert_default().pod_anti_affinity = Some(PodAntiAffinity {
            required_during_scheduling_ignored_during_execution: Some(
                fences.iter().map(Fence::term).collect(),
            ),
            ..Default::default()
        });
    }

    let mut labels = Vec::from_iter(fences.into_iter().map(|fence| (fence.key, fence.value)));
    if let Some(packed) = template.room.packed {
        labels.push((join_other_servers(template, packed, &mut pod), "true".into()));
    }

    let mut pods = template.with_metadata(None, pod);
    pods.metadata.get_or_insert_default().labels.get_or_insert_default().extend(labels);
    pods
}

/// Adds the affinity of a packed server, and returns the label that it selects.
fn join_other_servers(template: &Template, packed: Packed, pod: &mut PodSpec) -> String {
    let label = format!("{}/shares-hosts", template.cluster.design.cluster.label_domain);
    let affinity = pod.affinity.get_or_insert_default();
    let mut servers = preferred(PodAffinityTerm {
        topology_key: HOSTNAME.into(),
        label_selector: Some(labelled(&label, "true")),
        namespace_selector: Some(LabelSelector::default()),
        ..Default::default()
    });
    if packed.prefers_own_host() {
        // The scheduler adds up the weights of all pods on a node.
        for term in
            servers.preferred_during_scheduling_ignored_during_execution.iter_mut().flatten()
        {
            term.weight = 1;
        }
        let apart = affinity.pod_anti_affinity.get_or_insert_default();
        apart.preferred_during_scheduling_ignored_during_execution =
            Some(vec![other_host(template)]);
    }
    affinity.pod_affinity = Some(servers);
    label
}

/// Avoids the host of another replica of the same revision.
fn other_host(template: &Template) -> WeightedPodAffinityTerm {
    let replicas = spread_constraint(template, HOSTNAME.into(), false);
    let pod_affinity_term = PodAffinityTerm {
        topology_key: replicas.topology_key,
        label_selector: replicas.label_selector,
        match_label_keys: replicas.match_label_keys,
        ..Default::default()
    };
    WeightedPodAffinityTerm { weight: 100, pod_affinity_term }
}

/// Builds the Deployment for a serving workload.
pub fn deployment(template: &Template) -> Document {
    let w = template.workload;
    let obstacle = template.room.obstacle_to_surge;
    let spec = deployment_spec(template, obstacle.is_some());
    let object = template.cluster.workload_object(w, Deployment { spec, ..Default::default() });
    template.explain(explain_deployment(object, template, obstacle), "/spec/template")
}

fn deployment_spec(template: &Template, full: bool) -> DeploymentSpec {
    let w = template.workload;
    // A new pod can have to wait for the GPU of one that finishes its responses.
    let waiting = template.cluster.design.grace_for_responses(w).unwrap_or(0) as i32;
    DeploymentSpec {
        replicas: replicas(w).map(int),
        progress_deadline_seconds: Some(
            template.startup_checks().saturating_mul(10).saturating_add(600 + waiting).max(1200),
        ),
        strategy: Some(strategy(template, full)),
        selector: labelled(NAME, &w.name),
        template: pods(template),
        ..Default::default()
    }
}

fn strategy(template: &Template, full: bool) -> DeploymentStrategy {
    // Two pods cannot share a static IP address or a ReadWriteOnce volume.
    let mut volumes =
        template.workload.mounts.iter().map(|mount| &template.cluster.design.volumes[mount.volume]);
    if template.workload.interface.is_some()
        || volumes.any(|volume| volume.access == crate::language::design::Access::ReadWriteOnce)
    {
        return DeploymentStrategy { type_: Some("Recreate".into()), rolling_update: None };
    }
    let rolling_update = Some(rolling_update(template, full));
    DeploymentStrategy { rolling_update, ..Default::default() }
}

/// Surges by one pod if there is spare capacity. Otherwise, an old pod must release its GPUs first.
fn rolling_update(template: &Template, full: bool) -> RollingUpdateDeployment {
    let unavailable = rollout_unavailable(template);
    let (surge, unavailable) = if full { (0, unavailable.max(1)) } else { (1, unavailable) };
    let share = if unavailable == 0 { unavailable_share(template) } else { None };
    RollingUpdateDeployment {
        max_surge: Some(IntOrString::Int(surge)),
        max_unavailable: Some(share.unwrap_or(IntOrString::Int(int(unavailable)))),
    }
}

/// For an autoscaled server that can have a single replica. Kubernetes rounds the share down, so it
/// is `max_unavailable` at the maximum, where no GPU may be spare, and never the only replica.
fn unavailable_share(template: &Template) -> Option<IntOrString> {
    let most = most_replicas(template);
    let applies = template.pool.gpu.is_some() && most > 1;
    let percent = (100 * max_unavailable(template.workload) + most - 1) / most.max(1);
    (applies && percent > 0).then(|| IntOrString::String(format!("{}%", percent.min(99))))
}

/// The number of replicas that can be unavailable during a rollout.
fn rollout_unavailable(template: &Template) -> i64 {
    let w = template.workload;
    let has_several = fewest_replicas(w) > 1;
    if has_several && template.pool.gpu.is_some() { max_unavailable(w) } else { 0 }
}

fn explain_deployment(
    deployment: Document,
    template: &Template,
    obstacle: Option<&str>,
) -> Document {
    let w = template.workload;
    let mut document =
        deployment.label(NAME, &w.name).from("/spec/replicas", w.at.set("replicas")).because(
            "/spec/progressDeadlineSeconds",
            "Allows time to pull an image of tens of gigabytes and to load the model.",
        );
    if template.cluster.design.is_single_writer(w) {
        document = document.because(
            "/spec/template/spec/affinity/podAntiAffinity",
            "A new pod waits until the old one is gone, so that its volume has one writer.",
        );
    }
    if let Some(obstacle) = obstacle {
        document = document.because_if_set(
            "/spec/strategy/rollingUpdate/maxSurge",
            format!("{obstacle}, so an old pod must stop before a new pod can start."),
        );
    }
    if let Some(packed) = template.room.packed {
        return explain_packing(document, template, packed);
    }

    document.because_if_set(
        "/spec/template/spec/topologySpreadConstraints",
        "Spreads each revision's replicas: one per node if there are enough nodes, and across \
        racks if possible.",
    )
}

fn explain_packing(deployment: Document, template: &Template, packed: Packed) -> Document {
    let larger = packed.reason.describe(template.cluster.design);
    let limit = match packed.limit < packed.room && !packed.prefers_own_host() {
        true => "Keeps the replicas on two hosts. Some wait if only one host has room.",
        false => "Turns off the scheduler's own spread. A host cannot hold more replicas.",
    };
    deployment
        .because(
            "/spec/template/spec/affinity/podAffinity",
            format!("Small servers share hosts, which leaves whole hosts for {larger}."),
        )
        .because_if_set(
            "/spec/template/spec/affinity/podAntiAffinity/\
            preferredDuringSchedulingIgnoredDuringExecution",
            "The replicas prefer two hosts, so that one of them survives a failure.",
        )
        .because_if_set("/spec/template/spec/topologySpreadConstraints", limit)
}

/// Builds the StatefulSet for a workload with per-host volumes. Each pod keeps its volume and stays
/// on the volume's node.
pub fn stateful_set(template: &Template) -> Document {
    let w = template.workload;
    let object = StatefulSet { spec: set_spec(template), ..Default::default() };
    let set = template.cluster.workload_object(w, object);
    let set = set.label(NAME, &w.name).from("/spec/replicas", w.at.set("replicas"));
    template.explain(explain_set(set), "/spec/template")
}

fn set_spec(template: &Template) -> StatefulSetSpec {
    let w = template.workload;
    StatefulSetSpec {
        replicas: replicas(w).map(int),
        service_name: (!w.ports().is_empty()).then(|| w.name.clone()),
        pod_management_policy: Some("Parallel".into()),
        selector: labelled(NAME, &w.name),
        template: pods(template),
        volume_claim_templates: non_empty(template.claim_templates()),
        ..Default::default()
    }
}

fn explain_set(set: Document) -> Document {
    set.because(
        "/spec/volumeClaimTemplates",
        "Each pod gets a volume on local disks. A restarted pod runs on the same node and keeps \
        its data.",
    )
    .because("/spec/podManagementPolicy", "Replicas start and stop without waiting for each other.")
}

/// The label for a pod's index in its LeaderWorkerSet group. The leader has index 0.
const WORKER_INDEX: &str = "leaderworkerset.sigs.k8s.io/worker-index";

/// Builds the LeaderWorkerSet for multi-node replicas. The controller passes the leader address,
/// pod index and group size to each pod in `LWS_…` variables.
pub fn leader_worker_set(template: &Template) -> Document {
    let w = template.workload;
    let spec = LeaderWorkerSetSpec {
        replicas: replicas(w),
        rollout_strategy: rollout(w),
        startup_policy: "LeaderCreated",
        network_config: NetworkConfig { subdomain_policy: "Shared" },
        leader_worker_template: group(template),
    };
    let groups = template
        .cluster
        .workload_object(w, LeaderWorkerSet { spec, ..Default::default() })
        .label(NAME, &w.name)
        .from("/spec/replicas", w.at.set("replicas"))
        .from("/spec/leaderWorkerTemplate/size", w.at.set("nodes"));
    template.explain(explain_groups(groups), "/spec/leaderWorkerTemplate/leaderTemplate")
}

fn explain_groups(groups: Document) -> Document {
    groups
        .because(
            "/spec/rolloutStrategy/rollingUpdateConfiguration/maxSurge",
            "An old group must release its GPUs before a new group can start.",
        )
        .because(
            "/spec/leaderWorkerTemplate/restartPolicy",
            "The model spans all pods in a group, so the whole group restarts if one pod fails.",
        )
        .because(
            "/spec/leaderWorkerTemplate/workerTemplate",
            "Workers have no ports or probes, because only the leader serves requests.",
        )
}

fn rollout(w: &Workload) -> RolloutStrategy {
    RolloutStrategy {
        r#type: "RollingUpdate",
        rolling_update_configuration: RollingUpdate {
            max_unavailable: Some(IntOrString::Int(int(max_unavailable(w).max(1)))),
            max_surge: Some(IntOrString::Int(0)),
        },
    }
}

/// The pods of one replica.
fn group(template: &Template) -> LeaderWorkerTemplate {
    let w = template.workload;
    let mut leader = template.pod("service", template.container("leader"));
    // Spreading the leaders spreads the groups, because workers follow their leader.
    leader.topology_spread_constraints = w.place.spread.and_then(|_| spread(template));
    let mut container = without_serving(template.container("worker"));
    if w.at.set("command").is_none()
        && w.inference().is_some_and(|inference| {
            inference.engine == Some(crate::language::design::Engine::Vllm)
        })
    {
        container.args.get_or_insert_default().push("--headless".into());
    }
    let worker = template.pod("service", container);
    LeaderWorkerTemplate {
        size: w.nodes,
        restart_policy: "RecreateGroupOnPodRestart",
        leader_template: template.with_metadata(Some("leader"), leader),
        worker_template: template.with_metadata(Some("worker"), worker),
    }
}

/// Removes ports and probes from a worker. Only the leader serves, so worker probes would fail.
fn without_serving(container: Container) -> Container {
    Container {
        ports: None,
        startup_probe: None,
        readiness_probe: None,
        liveness_probe: None,
        lifecycle: None,
        ..container
    }
}

/// Spreads the replicas, unless they share hosts with other servers.
fn spread(template: &Template) -> Option<Vec<TopologySpreadConstraint>> {
    let w = template.workload;
    let design = template.cluster.design;

    // Spreading would conflict with a gang scheduler, which places pods close together.
    if design.is_gang_scheduled(w) {
        return None;
    }

    // Even a limit that is never reached turns off the default spread of kube-scheduler.
    if let Some(packed) = template.room.packed {
        let limit = if packed.prefers_own_host() { packed.room } else { packed.limit };
        let constraint = spread_constraint(template, HOSTNAME.into(), true);
        return Some(vec![TopologySpreadConstraint { max_skew: int(limit as i64), ..constraint }]);
    }

    if w.place.spread.is_none() && !template.adds(Addition::Availability) {
        return None;
    }

    let hosts = spread_constraint(template, HOSTNAME.into(), w.place.spread == Some(Level::Host));
    let wider = wider_spread(template).map(|(level, strictly)| {
        spread_constraint(template, levels::key(template.cluster.design, level), strictly)
    });
    Some(std::iter::once(hosts).chain(wider).collect())
}

/// The level above the node to spread across, and whether spreading is required. A level set in the
/// design is required. The default is best-effort spreading across racks.
fn wider_spread(template: &Template) -> Option<(Level, bool)> {
    if let Some(level) = template.workload.place.spread {
        return (level != Level::Host).then_some((level, true));
    }
    let levels = &template.cluster.nodes.levels[template.pool_id];
    levels.iter().any(|(level, _)| *level == Level::Rack).then_some((Level::Rack, false))
}

fn spread_constraint(template: &Template, key: String, strictly: bool) -> TopologySpreadConstraint {
    let replicas = LabelSelector {
        match_labels: Some(serving_labels(template.workload)),
        ..Default::default()
    };
    TopologySpreadConstraint {
        topology_key: key,
        max_skew: 1,
        when_unsatisfiable: if strictly { "DoNotSchedule" } else { "ScheduleAnyway" }.into(),
        node_taints_policy: Some("Honor".into()),
        match_label_keys: Some(strings([template
            .shape
            .controller
            .job_kind()
            .revision_label
            .unwrap_or("pod-template-hash")])),
        label_selector: Some(replicas),
        ..Default::default()
    }
}

/// The labels of the pods that serve requests. In a multi-node group, they match only the leader.
pub fn serving_labels(w: &Workload) -> StringMap {
    let mut labels = string_map([(NAME, &w.name)]);
    if w.nodes > 1 {
        labels.insert(WORKER_INDEX.into(), "0".into());
    }
    labels
}
