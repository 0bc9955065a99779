//! Pods of distributed training controllers.

use super::{Arc, Node, Owner, POD_FIELDS, Pods, as_gang, built_in, container, count, on_demand};

pub(super) fn job_set(owner: &Owner) -> Vec<Pods> {
    let jobs = owner.children_at("spec.replicatedJobs").into_iter();
    as_gang(
        jobs.flat_map(|(path, name, job)| {
            built_in::job(owner, name, &format!("{path}.template.spec"), count(job, "replicas"))
        })
        .collect(),
    )
}

/// The pods of each role in a Kubeflow job.
pub(super) fn roles(owner: &Owner) -> Vec<Pods> {
    let fields =
        owner.children_at("spec").into_iter().filter(|(_, key, _)| key.ends_with("ReplicaSpecs"));
    fields.flat_map(|(path, ..)| replicated(owner, &path)).collect()
}

/// The pods of each task in a Volcano job.
pub(super) fn tasks(owner: &Owner) -> Vec<Pods> {
    replicated(owner, "spec.tasks")
}

fn replicated(owner: &Owner, path: &str) -> Vec<Pods> {
    let to_pods = |(path, name, part): (String, &str, &Arc<Node>)| {
        let name = if name.is_empty() { owner.name } else { name };
        owner.template_pods(
            &name.to_lowercase(),
            &format!("{path}.template"),
            count(part, "replicas"),
        )
    };
    as_gang(owner.children_at(path).into_iter().flat_map(to_pods).collect())
}

pub(super) fn ray(owner: &Owner, path: &str) -> Vec<Pods> {
    let mut out = owner.template_pods("head", &format!("{path}.headGroupSpec.template"), 1);
    for (path, _, group) in owner.children_at(&format!("{path}.workerGroupSpecs")) {
        let name = group.text_at(&["groupName"]).unwrap_or("worker");
        let replicas = group.int("replicas").max(group.int("minReplicas")).unwrap_or(0);
        let pods = owner.template_pods(
            name,
            &format!("{path}.template"),
            replicas * count(group, "numOfHosts"),
        );
        out.extend(if group.int("maxReplicas") == Some(0) { pods } else { on_demand(pods) });
    }
    as_gang(out)
}

/// A TrainJob's fields override its patches, which override its runtime.
pub(super) fn train_job(owner: &Owner) -> Vec<Pods> {
    let Some(spec) = owner.root.get_path("spec") else { return Vec::new() };
    let kind = spec.text_at(&["runtimeRef", "kind"]).unwrap_or("ClusterTrainingRuntime");
    let runtime = owner
        .lookup(kind, spec.str("runtimeRef.name"))
        .and_then(|runtime| runtime.get_path("spec"));

    let trainer = spec.get_path("trainer").unwrap_or(spec);
    let patches = spec.all("runtimePatches.*.trainingRuntimeSpec").chain(runtime);
    let parts: Vec<_> =
        [trainer].into_iter().chain(patches.filter_map(|patch| node_pod_spec(patch))).collect();
    let nodes = trainer.int("numNodes").or_else(|| runtime?.int("mlPolicy.numNodes")).unwrap_or(1);

    let pods = owner.pods("node", node_template(&parts), nodes);
    vec![Pods {
        partial: runtime.is_none() || parts.len() > 2 || spec.has("podTemplateOverrides"),
        together: true,
        ..pods
    }]
}

/// The pod `spec` of a runtime's training nodes.
fn node_pod_spec(runtime: &Node) -> Option<&Arc<Node>> {
    runtime.named("template.spec.replicatedJobs", "node")?.get_path("template.spec.template.spec")
}

/// `parts` has the TrainJob's `trainer`, and then the pod's `spec` of each patch and the runtime.
fn node_template(parts: &[&Arc<Node>]) -> Arc<Node> {
    let (trainer, specs) = (parts[0], &parts[1..]);
    let mut containers = vec![trainer_container(parts)];
    let of_runtime = specs.last().map_or(&[][..], |spec| spec.list(&["containers"]));
    containers.extend(of_runtime.iter().filter(|other| other.str("name") != "node").cloned());

    let mut fields = Vec::from_iter(parts.iter().flat_map(|part| part.pick(POD_FIELDS)));
    fields.extend(specs.iter().flat_map(|spec| spec.pick("resources")));
    fields.push(("containers", trainer.as_list(containers)));
    trainer.as_map([("spec", trainer.as_map(fields))])
}

fn trainer_container(parts: &[&Arc<Node>]) -> Arc<Node> {
    let resources = parts[0]
        .as_map(parts[0].get_path("resourcesPerNode").map(|value| ("resources", value.clone())));
    let inherited = parts.iter().filter_map(|part| part.named("containers", "node"));
    container(&[&resources, parts[0]].into_iter().chain(inherited).collect::<Vec<_>>())
}
