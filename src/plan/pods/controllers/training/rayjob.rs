//! Generates a RayJob, which creates a Ray cluster for one run. The head assigns the ranks and also
//! acts as a worker. Source: docs.ray.io, "RayJob Quickstart" (KubeRay 1.7).

use k8s_openapi::api::core::v1::{Container, PodTemplateSpec};

use crate::plan::flows::selects_by_name;
use crate::plan::objects::kinds::StringMap;
use crate::plan::objects::kinds::ray::{
    HeadGroup, RayClusterSpec, RayJob, RayJobSpec, WorkerGroup,
};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::blocks::merged_container;
use crate::plan::pods::queues;

/// Builds the RayJob for a training workload.
pub(super) fn lower(template: &Template) -> Document {
    let w = template.workload;
    let job =
        template.cluster.workload_object(w, RayJob { spec: spec(template), ..Default::default() });
    let job = queues::with_queue_labels(template.cluster, w, job)
        .from("/spec/entrypoint", w.at.set("command"))
        .from("/spec/backoffLimit", w.at.set("restarts"));
    template.explain(explain(job), "/spec/rayClusterSpec/headGroupSpec/template")
}

fn explain(job: Document) -> Document {
    job.because(
        "/spec/submissionMode",
        "The operator submits the job directly, so there is no submitter pod to schedule.",
    )
    .because(
        "/spec/shutdownAfterJobFinishes",
        "Returns the GPUs to the queue when the job finishes.",
    )
    .because_if_set(
        "/spec/rayClusterSpec/workerGroupSpecs/0/minReplicas",
        "The worker count is fixed, because the pods run as a gang.",
    )
}

fn spec(template: &Template) -> RayJobSpec {
    RayJobSpec {
        entrypoint: entrypoint(&merged_container(
            template.workload,
            template.container("ray-head"),
        )),
        submission_mode: "HTTPMode",
        backoff_limit: template.workload.restarts,
        shutdown_after_job_finishes: true,
        // The Ray cluster would keep its GPUs for this long.
        ttl_seconds_after_finished: 0,
        ray_cluster_spec: cluster(template),
    }
}

/// The command and the arguments, quoted for the shell that Ray starts in the head's container.
fn entrypoint(container: &Container) -> String {
    let words = container.command.iter().chain(&container.args).flatten();
    Vec::from_iter(words.map(|word| shell_word(container, word))).join(" ")
}

/// Kubernetes does not expand an entrypoint, so each `$(NAME)` becomes a variable of the shell.
fn shell_word(container: &Container, word: &str) -> String {
    let quote = |text: &str| shlex::try_quote(text).unwrap_or_default().into_owned();

    let (mut quoted, mut literal, mut rest) = (String::new(), String::new(), word);
    while let Some((before, after)) = rest.split_once('$') {
        literal += before;

        let reference = after.strip_prefix('(').and_then(|text| text.split_once(')'));
        match reference.and_then(|(name, tail)| Some((expansion(container, name)?, tail))) {
            Some((variable, tail)) => {
                if !literal.is_empty() {
                    quoted += &quote(&std::mem::take(&mut literal));
                }
                quoted += &variable;
                rest = tail;
            }
            None => {
                // `$$(NAME)` stands for the text `$(NAME)`.
                literal.push('$');
                rest = if after.starts_with("$(") { &after[1..] } else { after };
            }
        }
    }

    literal += rest;
    if !literal.is_empty() || quoted.is_empty() {
        quoted += &quote(&literal);
    }
    quoted
}

/// The shell's form of `$(name)`. As in Kubernetes, an undefined variable stays text.
fn expansion(container: &Container, name: &str) -> Option<String> {
    let is_defined = container.env.iter().flatten().any(|variable| variable.name == name);
    let is_identifier = name.starts_with(|first: char| !first.is_ascii_digit())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');

    match (is_defined, is_identifier) {
        (true, true) => Some(format!("\"${{{name}}}\"")),
        (true, false) => Some(format!("\"$(printenv {})\"", shlex::try_quote(name).ok()?)),
        // The keys of a whole Secret or ConfigMap are unknown.
        (false, true) if container.env_from.is_some() => {
            Some(format!("\"${{{name}-\\$({name})}}\""))
        }
        (false, _) => None,
    }
}

fn head(template: &Template) -> PodTemplateSpec {
    let design = template.cluster.design;
    let mut head = pod(template, "head", "ray-head");

    // The Service NAME-head-svc selects the value that KubeRay gives this label.
    let has_affinity = head
        .spec
        .iter()
        .flat_map(|spec| &spec.affinity)
        .any(|affinity| affinity.pod_affinity.is_some());
    if !has_affinity
        && !selects_by_name(design, template.declared)
        && let Some(labels) = head.metadata.as_mut().and_then(|metadata| metadata.labels.as_mut())
    {
        labels.remove("app.kubernetes.io/name");
    }
    head
}

fn cluster(template: &Template) -> RayClusterSpec {
    let head = HeadGroup { template: head(template), ..Default::default() };
    let workers = (template.workload.nodes > 1).then(|| workers(template));
    RayClusterSpec { head_group_spec: head, worker_group_specs: workers.into_iter().collect() }
}

fn workers(template: &Template) -> WorkerGroup {
    let count = template.workload.nodes - 1;
    WorkerGroup {
        // KubeRay writes these defaults. Without them, it would own the list after an update.
        num_of_hosts: Some(1),
        scale_strategy: Some(StringMap::new()),
        group_name: "worker",
        replicas: count,
        min_replicas: count,
        max_replicas: count,
        template: pod(template, "worker", "ray-worker"),
        ..Default::default()
    }
}

/// The pods run Ray. The workload's command is submitted as the job entrypoint instead.
fn pod(template: &Template, component: &str, container: &str) -> PodTemplateSpec {
    let container = Container { command: None, args: None, ..template.container(container) };
    template.with_metadata(Some(component), template.pod("training", container))
}
