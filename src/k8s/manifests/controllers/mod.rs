//! Finds the pod templates and pod counts of each kind. If a kind has custom fields instead of a
//! template, this module builds the template as the controller would. Each value keeps its source
//! span.

mod built_in;
mod data;
mod serving;
mod training;

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::yaml::Node;
use super::{Object, Pods};
use crate::language::design::Controller;
pub use built_in::meets;

/// The project's objects by kind and name, for resolving references.
pub type ObjectIndex = FxHashMap<(String, String), Arc<Node>>;

type Read = fn(&Owner) -> Vec<Pods>;

/// The kinds that create pods: API version (only the group is matched), kind and reader.
const KINDS: &[(&str, &str, Read)] = &[
    ("v1", "Pod", |owner| owner.template_pods(owner.name, "", 1)),
    ("v1", "ReplicationController", built_in::replicas),
    ("apps/v1", "Deployment", built_in::replicas),
    ("apps/v1", "StatefulSet", built_in::replicas),
    ("apps/v1", "ReplicaSet", built_in::replicas),
    ("apps/v1", "DaemonSet", |owner| {
        on_demand(owner.template_pods(owner.name, "spec.template", 0))
    }),
    ("batch/v1", "Job", |owner| built_in::job(owner, owner.name, "spec", 1)),
    ("batch/v1", "CronJob", |owner| built_in::job(owner, owner.name, "spec.jobTemplate.spec", 1)),
    ("jobset.x-k8s.io/v1alpha2", "JobSet", training::job_set),
    ("trainer.kubeflow.org/v1alpha1", "TrainJob", training::train_job),
    ("kubeflow.org/v2beta1", "MPIJob", training::roles),
    ("kubeflow.org/v1", "PyTorchJob", training::roles),
    ("kubeflow.org/v1", "TFJob", training::roles),
    ("kubeflow.org/v1", "XGBoostJob", training::roles),
    ("kubeflow.org/v1", "PaddleJob", training::roles),
    ("kubeflow.org/v1", "JAXJob", training::roles),
    ("kubeflow.org/v1", "Notebook", built_in::replicas),
    ("batch.volcano.sh/v1alpha1", "Job", training::tasks),
    ("ray.io/v1", "RayJob", |owner| training::ray(owner, "spec.rayClusterSpec")),
    ("ray.io/v1", "RayCluster", |owner| training::ray(owner, "spec")),
    ("ray.io/v1", "RayService", |owner| training::ray(owner, "spec.rayClusterConfig")),
    ("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", serving::leaders_and_workers),
    ("serving.kserve.io/v1beta1", "InferenceService", serving::kserve),
    ("serving.kserve.io/v1alpha1", "LLMInferenceService", serving::kserve_llm),
    ("nvidia.com/v1alpha1", "DynamoGraphDeployment", serving::dynamo),
    ("apps.nvidia.com/v1alpha1", "NIMService", serving::nim),
    ("grove.io/v1alpha1", "PodCliqueSet", serving::cliques),
    ("argoproj.io/v1alpha1", "Rollout", built_in::replicas),
    ("argoproj.io/v1alpha1", "Workflow", |owner| data::workflow(owner, "spec")),
    ("argoproj.io/v1alpha1", "CronWorkflow", |owner| data::workflow(owner, "spec.workflowSpec")),
    ("argoproj.io/v1alpha1", "WorkflowTemplate", |owner| partial(data::workflow(owner, "spec"))),
    ("sparkoperator.k8s.io/v1beta2", "SparkApplication", |owner| data::spark(owner, "spec")),
    ("sparkoperator.k8s.io/v1beta2", "ScheduledSparkApplication", |owner| {
        data::spark(owner, "spec.template")
    }),
    ("minio.min.io/v2", "Tenant", data::minio),
];

/// Returns the pods that an object creates.
pub fn find(object: &Object, others: &ObjectIndex) -> Vec<Pods> {
    let is_match = |controller: &Controller| {
        controller.kind() == object.kind && controller.group() == object.group()
    };
    let mut kinds = KINDS.iter().map(|(api, kind, read)| (Controller::Other(api, kind), *read));
    let (other, read) = kinds
        .find(|(controller, _)| is_match(controller))
        .unwrap_or((Controller::Other("", ""), guess_templates));
    let controller = Controller::ALL.into_iter().find(is_match).unwrap_or(other);
    read(&Owner { controller, name: &object.name, root: &object.root, others })
}

/// Finds fields that look like pod templates in an unknown kind.
fn guess_templates(owner: &Owner) -> Vec<Pods> {
    let templates =
        ["template", "podTemplate"].into_iter().flat_map(|key| owner.root.everywhere(key));
    let templates = templates
        .filter(|node| node.has("spec.containers.*.image") && node.has("spec.containers.*.name"));
    on_demand(partial(templates.map(|node| owner.pods(owner.name, node.clone(), 0)).collect()))
}

/// An object that may create pods.
struct Owner<'a> {
    controller: Controller,
    name: &'a str,
    root: &'a Arc<Node>,
    others: &'a ObjectIndex,
}

impl Owner<'_> {
    fn pods(&self, name: &str, node: Arc<Node>, count: i64) -> Pods {
        Pods::new(self.controller, name, node, count.clamp(0, i32::MAX.into()))
    }

    /// The pods of the template at a path, if there is one.
    fn template_pods(&self, name: &str, path: &str, count: i64) -> Vec<Pods> {
        let pointer = Some(path.split_terminator('.').flat_map(|step| ["/", step]).collect());
        let node = if path.is_empty() { Some(self.root) } else { self.root.get_path(path) };
        Vec::from_iter(node.map(|node| Pods { pointer, ..self.pods(name, node.clone(), count) }))
    }

    /// Builds pods from the containers and the pod fields in `parts`. The first part that sets a
    /// field wins.
    fn compose_pods(
        &self,
        name: &str,
        parts: &[&Arc<Node>],
        containers: Vec<Arc<Node>>,
        count: i64,
    ) -> Pods {
        let (first, fields) = (parts[0], parts.iter().flat_map(|part| part.pick(POD_FIELDS)));
        let spec = first.as_map(fields.chain([("containers", first.as_list(containers))]));
        self.pods(name, first.as_map([("spec", spec)]), count)
    }

    /// Returns the path, name and node of each list element or map value at `path`.
    fn children_at(&self, path: &str) -> Vec<(String, &str, &Arc<Node>)> {
        let Some(node) = self.root.get_path(path) else { return Vec::new() };
        let listed = node
            .elements()
            .iter()
            .zip(0..)
            .map(|(element, n)| (format!("{path}.{n}"), element.str("name"), element));
        listed
            .chain(
                node.entries()
                    .into_iter()
                    .map(|(key, value)| (format!("{path}.{key}"), key, value)),
            )
            .collect()
    }

    fn lookup(&self, kind: &str, name: &str) -> Option<&Arc<Node>> {
        self.others.get(&(kind.to_owned(), name.to_owned()))
    }
}

/// The pod and container fields that controllers pass through without renaming.
const POD_FIELDS: &str = "nodeSelector tolerations affinity topologySpreadConstraints volumes \
    runtimeClassName priorityClassName schedulerName resourceClaims initContainers hostNetwork \
    hostIPC schedulingGates enableServiceLinks";
const CONTAINER_FIELDS: &str = "name image command args env envFrom resources volumeMounts \
    livenessProbe startupProbe securityContext";

/// Builds a container from `parts`. The first part that sets a field wins.
fn container(parts: &[&Arc<Node>]) -> Arc<Node> {
    parts[0].as_map(parts.iter().flat_map(|part| part.pick(CONTAINER_FIELDS)))
}

/// Builds a container with these resource limits and the span of `part`.
fn with_limits<'a>(
    part: &Node,
    amounts: impl IntoIterator<Item = (&'a str, Arc<Node>)>,
) -> Arc<Node> {
    part.as_map([("resources", part.as_map([("limits", part.as_map(amounts))]))])
}

/// Reads a pod count, which defaults to 1. The cap prevents overflow in a product of three counts.
fn count(node: &Node, path: &str) -> i64 {
    node.int(path).unwrap_or(1).clamp(0, 2_000_000)
}

fn as_gang(all: Vec<Pods>) -> Vec<Pods> {
    all.into_iter().map(|pods| Pods { together: true, ..pods }).collect()
}

fn on_demand(all: Vec<Pods>) -> Vec<Pods> {
    all.into_iter().map(|pods| Pods { on_demand: true, ..pods }).collect()
}

fn partial(all: Vec<Pods>) -> Vec<Pods> {
    all.into_iter().map(|pods| Pods { partial: true, ..pods }).collect()
}

#[cfg(test)]
mod reader_tests {
    use crate::language::design::Controller;

    #[test]
    fn every_workload_kind_has_a_reader() {
        for controller in Controller::known() {
            let identity = (controller.api_version(), controller.kind());
            assert!(super::KINDS.iter().any(|row| (row.0, row.1) == identity), "{identity:?}");
        }
    }
}
