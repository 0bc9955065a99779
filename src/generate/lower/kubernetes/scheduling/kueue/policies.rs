//! Generates the admission policies that Kueue's own settings cannot replace.

use std::collections::BTreeMap;

use k8s_openapi::api::admissionregistration::v1::{
    ApplyConfiguration, MatchCondition, MatchResources, MutatingAdmissionPolicySpec, Mutation,
    NamedRuleWithOperations, ValidatingAdmissionPolicySpec, Validation,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use serde_json::json;

use super::super::priority_name;
use crate::generate::lower::kubernetes::Input;
use crate::generate::lower::kubernetes::policy_objects::{mutating, validating};
use crate::language::design::{Component, Controller};
use crate::plan::nodes::queues::quotas::default_priority;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::objects::kinds::{labelled, strings};
use crate::plan::objects::object::Document;
use crate::plan::pods::queues::{PRIORITY_LABEL, QUEUE_LABEL};
use crate::support::base::compact::set_of;
use crate::support::versions::Feature;

pub fn all(input: &Input) -> Vec<Document> {
    queued_gpus(input).into_iter().chain(priorities(input)).flatten().collect()
}

pub fn in_namespaces(names: &[&str]) -> LabelSelector {
    const KEY: &str = "kubernetes.io/metadata.name";
    if let [name] = names {
        return labelled(KEY, name);
    }
    let values = Some(strings(names.iter().copied()));
    let any = LabelSelectorRequirement { key: KEY.into(), operator: "In".into(), values };
    LabelSelector { match_expressions: Some(vec![any]), match_labels: None }
}

fn on_creation(kinds: &[Controller], namespaces: &[&str]) -> MatchResources {
    let rule = NamedRuleWithOperations {
        api_groups: Some(strings(set_of(kinds.iter().map(|kind| kind.group())))),
        api_versions: Some(strings(["*"])),
        operations: Some(strings(["CREATE"])),
        resources: Some(strings(set_of(kinds.iter().map(|kind| kind.resource())))),
        ..Default::default()
    };
    MatchResources {
        namespace_selector: Some(in_namespaces(namespaces)),
        resource_rules: Some(vec![rule]),
        ..Default::default()
    }
}

/// Refuses GPU pods that Kueue does not manage, in the namespaces where it does not queue all pods.
fn queued_gpus(input: &Input) -> Option<[Document; 2]> {
    const NAME: &str = "aic-queued-gpus";
    let (cluster, nodes) = (&input.design().cluster, &input.compilation.nodes);
    let only_jobs = nodes.queues_only_jobs(input.design());
    let open = nodes.admission.namespaces.iter().filter(|(name, namespace)| {
        (only_jobs
            || namespace.default.is_none()
            || cluster.supplier(Component::Scheduler).is_owner())
            && namespace.unqueued.is_empty()
            && input.design().may_limit_namespace(name)
    });
    let namespaces = Vec::from_iter(open.map(|(name, _)| name.as_str()));
    namespaces.first()?;
    let resources = nodes.shapes.iter().flat_map(|shape| shape.allocatable.keys());
    let gpus = json!(set_of(resources.filter(|name| is_gpu(name))));

    // Without a topology, the pods of an admitted job have no gate, but only this label.
    let is_admitted = match input.design().admits_by_quota_alone() {
        true => "'kueue.x-k8s.io/podset' in object.metadata.?labels.orValue({}) || ",
        false => "",
    };
    let is_of_job = if only_jobs { is_of_defaulted_job(input) } else { String::new() };
    let validation = Validation {
        expression: format!(
            "{is_of_job}{is_admitted}object.spec.?schedulingGates.orValue([]).exists(g, \
            g.name.startsWith('kueue.x-k8s.io/')) \
            || !has(object.spec.resourceClaims) && !(object.spec.containers + \
            object.spec.?initContainers.orValue([])).exists(c, has(c.resources.limits) && \
            {gpus}.exists(name, name in c.resources.limits))"
        ),
        message: Some(if only_jobs {
            "a pod with GPUs needs a queue; submit it as a Job".into()
        } else {
            format!("a pod with GPUs needs a queue; add the label {QUEUE_LABEL} to its job")
        }),
        ..Default::default()
    };
    let spec = ValidatingAdmissionPolicySpec {
        failure_policy: Some("Fail".into()),
        match_constraints: Some(on_creation(&[Controller::Pod], &namespaces)),
        validations: Some(vec![validation]),
        ..Default::default()
    };
    let reason = "Kueue adds a scheduling gate to each pod that it manages. A ResourceQuota would \
        also count waiting pods, and so prevent preemption.";
    Some(validating(input, (&cluster.at, "scheduler"), NAME, spec, reason))
}

/// Where every new Job gets the default queue, a Job without one is older than the queue. It may
/// finish.
fn is_of_defaulted_job(input: &Input) -> String {
    let mut names = Vec::new();
    for (name, namespace) in &input.compilation.nodes.admission.namespaces {
        if namespace.default.is_some() && input.design().cluster.has_namespace(name) {
            names.push(name);
        }
    }
    format!(
        "request.namespace in {} && \
        object.metadata.?ownerReferences.orValue([]).exists(o, o.kind == 'Job') && \
        request.userInfo.username in ['system:kube-controller-manager', \
        'system:serviceaccount:kube-system:job-controller'] || ",
        json!(names)
    )
}

/// Gives submitted jobs the priority of their queue, if it differs from Kueue's default.
fn priorities(input: &Input) -> Option<[Document; 2]> {
    const NAME: &str = "aic-queue-priority";
    let (d, mut classes) = (input.design(), BTreeMap::new());
    let default = default_priority(d);
    let mut namespaces = Vec::new();
    for (home, namespace) in &input.compilation.nodes.admission.namespaces {
        let named = namespace.queues.iter().map(|id| (&*d.queues[*id].name, *id));
        let unnamed = namespace.default.into_iter().flat_map(|id| [("", id), ("default", id)]);
        for (name, id) in unnamed.chain(named).filter(|(_, id)| d.queues[*id].priority != default) {
            classes.insert(format!("{home}/{name}"), priority_name(d.queues[id].priority));
            namespaces.push(home.as_str());
        }
    }
    namespaces.dedup();
    if classes.is_empty() || !Feature::MutatingPolicies.is_in(&d.cluster.kubernetes) {
        return None;
    }
    let (classes, labels) = (json!(classes), "object.metadata.?labels");
    let queue = format!("request.namespace + '/' + {labels}[?'{QUEUE_LABEL}'].orValue('')");
    let expression = format!(
        "Object{{metadata: Object.metadata{{labels: {{'{PRIORITY_LABEL}': {classes}[{queue}]}}}}}}"
    );
    let kinds = Vec::from_iter(Controller::ALL.into_iter().filter(|kind| {
        !matches!(kind, Controller::ReplicaSet | Controller::CronJob | Controller::VolcanoJob)
    }));
    let spec = MutatingAdmissionPolicySpec {
        failure_policy: Some("Fail".into()),
        reinvocation_policy: Some("Never".into()),
        match_constraints: Some(on_creation(&kinds, &namespaces)),
        match_conditions: Some(vec![MatchCondition {
            name: "no-priority".into(),
            expression: format!(
                "!{labels}[?'{PRIORITY_LABEL}'].hasValue() && {queue} in {classes}"
            ),
        }]),
        mutations: Some(vec![Mutation {
            patch_type: "ApplyConfiguration".into(),
            apply_configuration: Some(ApplyConfiguration { expression: Some(expression) }),
            json_patch: None,
        }]),
        ..Default::default()
    };
    let reason = "Gives a job without a priority label the priority of its queue.";
    Some(mutating(input, (&d.cluster.at, "scheduler"), NAME, spec, reason))
}
