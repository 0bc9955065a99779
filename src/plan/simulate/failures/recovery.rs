//! Reads from the final objects how each workload gets back the pods of a dead host.

use rustc_hash::FxHashMap;
use serde_json::Value;

use crate::k8s::manifests::templates;
use crate::k8s::manifests::tolerations::Taint;
use crate::language::design::health;
use crate::plan::nodes::PodShape;
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::compact::set_of;

use super::claims::{Claims, User};
use crate::k8s::manifests::Manifest;
use crate::language::design::controllers::DeadPod;
use crate::language::design::{Component, Controller, Design, Workload};
use crate::plan::nodes::Nodes;
use crate::plan::nodes::placement::restart::Owner;

/// With this annotation, Kueue deletes a terminating pod whose node is unreachable. Source:
/// kubernetes-sigs/kueue v0.19.2, pkg/controller/failurerecovery.
pub(crate) const RELEASE: &str = "kueue.x-k8s.io/safe-to-forcefully-delete";

pub(crate) const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// The taint that `operate.sh fence` sets.
const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";

pub(crate) const FENCE: &str = "`operate.sh fence`";

/// What brings a lost pod back, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Recovery {
    Automatic,
    /// The node is still Ready, so the pods stay on it or return to it.
    Drain,
    Fence,
    /// The pod's data is on its host, or the pod tolerates every taint that would evict it.
    Repair,
    NotChecked,
    Never,
}

/// Why Kueue does not delete the pod of a queued job from an unreachable node.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Obstacle {
    ExclusiveVolume,
    /// All ranks fit on one host.
    OneHost,
    /// One switch may cut off all ranks from the control plane, but not from their volume.
    OneSwitch,
}

/// What happens to a pod whose GPU needs a reset, on a host that stays Ready.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum OnGpuFault {
    /// The pods use no GPU.
    Nothing,
    /// The host is tainted, so the next pod starts elsewhere.
    Moves,
    /// The next pod can start on the same host.
    Returns,
    /// The container restarts in the same pod.
    Stays,
    /// The next pod needs the same host.
    Waits,
    Fails,
    NotChecked,
}

/// The recovery of one set of pods from a dead host.
pub(crate) struct Row {
    pub owner: Owner,
    pub recovery: Recovery,
    /// Whether the recovery is automatic only because Kueue deletes the old pod.
    pub is_released: bool,
    pub obstacle: Option<Obstacle>,
    pub is_single_writer: bool,
    /// Whether Kubernetes never evicts the pod from an unreachable node.
    pub tolerates_dead_host: bool,
    pub on_gpu_fault: OnGpuFault,
    pub fails_without_leader: bool,
}

/// One row for each set of pods that a workload runs.
pub(crate) struct Recoveries(pub Vec<Row>);

/// The generated objects after their patches, and the user's manifests.
pub(crate) struct FinalObjects<'a> {
    pub generated: &'a [&'a Value],
    pub manifests: &'a [Manifest],
    /// Whether Kueue acts on [`RELEASE`].
    pub has_release: bool,
    /// Why an object of a workload lacks [`RELEASE`].
    pub obstacle: &'a dyn Fn(&Workload, &Value) -> Option<Obstacle>,
}

/// Objects by their kind, namespace and name.
struct Index<'a>(FxHashMap<[&'a str; 3], &'a Value>);

impl Recoveries {
    pub fn new(design: &Design, nodes: &Nodes, objects: &FinalObjects) -> Self {
        let written = Vec::from_iter(
            objects
                .manifests
                .iter()
                .flat_map(|manifest| &manifest.objects)
                .filter(|object| !object.pods.is_empty() || object.kind.ends_with("Runtime"))
                .map(|object| (object, object.root.json())),
        );

        let mut index = Index(FxHashMap::default());
        for object in objects.generated {
            let key = ["/kind", "/metadata/namespace", "/metadata/name"];
            index.0.insert(key.map(|pointer| text_at(object, pointer)), object);
        }
        for (object, value) in &written {
            index.0.insert([&object.kind, &object.home, &object.name], value);
        }

        let mut claims = Claims::new(design, nodes, objects.manifests);
        for user in claims.users.iter_mut().filter(|user| user.is_single_writer) {
            // A patch or a `pod` block can remove what makes the next pod wait.
            let Some(Owner::Workload(id, _)) = user.owner else { continue };
            if Manifest::of(objects.manifests, id).is_some() {
                continue;
            }
            let object = index.with_pods(
                Controller::Deployment,
                &design.workloads[id].namespace,
                &user.name,
            );
            let affinity = "/spec/template/spec/affinity/podAntiAffinity";
            user.is_single_writer = object.is_some_and(|it| it.pointer(affinity).is_some());
        }

        let mut rows = Vec::new();
        for user in &claims.users {
            let Some(owner @ Owner::Workload(id, position)) = user.owner else { continue };
            let shape = &nodes.pods[id][position];
            if shape.count == 0 {
                continue;
            }

            let namespace = shape.namespace.as_ref().unwrap_or(&design.workloads[id].namespace);
            let object = index.with_pods(shape.controller, namespace, &shape.name);
            let specs = object.map_or(Vec::new(), pod_specs);
            let by_controller =
                object.map_or(Recovery::NotChecked, |it| of_object(shape.controller, it));
            let by_tolerations = of_tolerations(design, &specs);
            let without_kueue =
                with_volumes(design, &claims, user, by_controller).max(by_tolerations);
            let tolerates_dead_host = by_tolerations != Recovery::Automatic;

            // Kueue detaches no volume.
            let is_released = objects.has_release
                && without_kueue == Recovery::Fence
                && !claims.is_held(design, user)
                && !tolerates_dead_host
                && object.is_some_and(is_annotated);
            rows.push(Row {
                owner,
                recovery: if is_released { Recovery::Automatic } else { without_kueue },
                is_released,
                obstacle: object.and_then(|it| (objects.obstacle)(&design.workloads[id], it)),
                is_single_writer: user.is_single_writer,
                tolerates_dead_host,
                on_gpu_fault: match on_gpu_fault(design, nodes, shape, &specs, by_controller) {
                    OnGpuFault::Moves if user.is_pinned || claims.has_local_data(design, user) => {
                        OnGpuFault::Waits
                    }
                    other => other,
                },
                fails_without_leader: shape.controller.job_kind().fails_without_leader,
            });
        }
        Self(rows)
    }
}

impl<'a> Index<'a> {
    /// The object that has the pod templates of a controller.
    fn with_pods(&self, controller: Controller, namespace: &str, name: &str) -> Option<&'a Value> {
        let find = |key: [&str; 3]| {
            let all: &FxHashMap<[&str; 3], &'a Value> = &self.0;
            all.get(&key).copied()
        };
        let object = find([controller.kind(), namespace, name])?;
        if !matches!(controller.job_kind().dead_pod, DeadPod::AsRuntime) {
            return Some(object);
        }

        let runtime = text_at(object, "/spec/runtimeRef/name");
        match text_at(object, "/spec/runtimeRef/kind") {
            "TrainingRuntime" => find(["TrainingRuntime", namespace, runtime]),
            _ => find(["ClusterTrainingRuntime", namespace, runtime]),
        }
    }
}

/// Adds what the volumes and the platform do to the controller's behavior.
fn with_volumes(design: &Design, claims: &Claims, user: &User, recovery: Recovery) -> Recovery {
    if user.is_pinned || claims.has_local_data(design, user) {
        return recovery.max(Recovery::Repair);
    }
    if claims.is_held(design, user) {
        return recovery.max(Recovery::Fence);
    }

    // A cloud provider deletes the Node of a dead machine, and with it the pod.
    let is_deleted = claims.is_released(design, user)
        || design.cluster.supplier(Component::CloudServices).is_distribution();
    if is_deleted && recovery == Recovery::Fence { Recovery::Automatic } else { recovery }
}

fn pod_specs(object: &Value) -> Vec<&Value> {
    let templates = templates::pointers(object).into_iter();
    templates.filter_map(|pointer| Some(&object.pointer(&pointer)?["spec"])).collect()
}

/// A cloud provider deletes the pods with their Node, whatever they tolerate.
fn of_tolerations(design: &Design, specs: &[&Value]) -> Recovery {
    let stays = |spec: &Value, key| {
        Taint::without_value(key, "NoExecute")
            .toleration_in(spec)
            .is_some_and(|it| it["tolerationSeconds"].is_null())
    };
    let of_spec = |spec: &&Value| match (stays(spec, UNREACHABLE), stays(spec, OUT_OF_SERVICE)) {
        (false, _) => Recovery::Automatic,
        (true, false) => Recovery::Fence,
        (true, true) => Recovery::Repair,
    };

    if design.cluster.supplier(Component::CloudServices).is_distribution() {
        return Recovery::Automatic;
    }
    specs.iter().map(of_spec).max().unwrap_or(Recovery::Automatic)
}

fn on_gpu_fault(
    design: &Design,
    nodes: &Nodes,
    shape: &PodShape,
    specs: &[&Value],
    by_controller: Recovery,
) -> OnGpuFault {
    let pools = set_of(shape.candidates.iter().filter_map(|host| nodes.pool_of_host[*host]));
    if !shape.requests.iter().any(|(name, amount)| *amount > 0 && is_gpu(name)) {
        return OnGpuFault::Nothing;
    }

    let has_policy = |policy: &str| specs.iter().any(|spec| spec["restartPolicy"] == policy);
    let is_server = matches!(
        shape.controller,
        Controller::Deployment | Controller::StatefulSet | Controller::LeaderWorkerSet
    );
    if is_server || has_policy("OnFailure") || has_policy("Always") {
        return OnGpuFault::Stays;
    }
    if by_controller == Recovery::Never {
        return OnGpuFault::Fails;
    }
    if by_controller == Recovery::NotChecked || !has_policy("Never") {
        return OnGpuFault::NotChecked;
    }

    let is_watched = !pools.is_empty() && pools.iter().all(|pool| design.watches_gpus(*pool));
    let tolerates = specs.iter().any(|spec| {
        Taint::without_value(health::TAINT, "NoSchedule").toleration_in(*spec).is_some()
    });
    if is_watched && !tolerates { OnGpuFault::Moves } else { OnGpuFault::Returns }
}

fn of_object(controller: Controller, object: &Value) -> Recovery {
    let at = |pointer: &str| object.pointer(pointer).unwrap_or(&Value::Null);
    match controller.job_kind().dead_pod {
        DeadPod::Replaced => Recovery::Automatic,
        DeadPod::Awaited => Recovery::Fence,
        DeadPod::Retried { limit, least, by_default } => {
            let is_retried = at(limit).as_i64().map_or(by_default, |limit| limit >= least);
            if is_retried { Recovery::Fence } else { Recovery::Never }
        }
        DeadPod::AsJob(pointer) => of_job(at(pointer)),
        DeadPod::AsJobSet => of_job_set(at("/spec")),
        DeadPod::AsRuntime => of_job_set(at("/spec/template/spec")),
        DeadPod::Lost => Recovery::Never,
        DeadPod::Unknown => Recovery::NotChecked,
    }
}

fn of_job(spec: &Value) -> Recovery {
    let policy = &spec["podFailurePolicy"];
    let on_eviction = items(&policy["rules"]).find(|rule| {
        items(&rule["onPodConditions"]).any(|condition| condition["type"] == "DisruptionTarget")
    });
    let limit = spec["backoffLimitPerIndex"].as_i64().or(spec["backoffLimit"].as_i64());
    let is_retried = match on_eviction.and_then(|rule| rule["action"].as_str()) {
        Some("Ignore") => true,
        Some("FailJob" | "FailIndex") => false,
        _ => limit != Some(0),
    };
    if !is_retried {
        return Recovery::Never;
    }

    // A failure policy implies the replacement policy `Failed`.
    let awaits_old_pod = !policy.is_null() || spec["podReplacementPolicy"] == "Failed";
    if awaits_old_pod { Recovery::Fence } else { Recovery::Automatic }
}

/// A JobSet restarts after a Job has failed, and a Job fails only after its pods have ended.
fn of_job_set(spec: &Value) -> Recovery {
    let jobs = items(&spec["replicatedJobs"]).map(|job| of_job(&job["template"]["spec"]));
    let worst = jobs.max().unwrap_or(Recovery::NotChecked);

    let policy = &spec["failurePolicy"];
    let restarts = policy["maxRestarts"].as_i64().is_some_and(|restarts| restarts > 0)
        || items(&policy["rules"])
            .any(|rule| rule["action"] == "RestartJobSetAndIgnoreMaxRestarts");
    if worst == Recovery::Never && restarts { Recovery::Fence } else { worst }
}

/// Whether every pod template of an object has [`RELEASE`].
pub(crate) fn is_annotated(object: &Value) -> bool {
    let templates = templates::pointers(object);
    let is_set = |pointer: &String| {
        object.pointer(pointer).is_some_and(|it| it["metadata"]["annotations"][RELEASE] == "true")
    };
    !templates.is_empty() && templates.iter().all(is_set)
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text_at<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}
