//! Generates the policies that keep GPU pods in the queues of their namespace, for the schedulers
//! whose waiting jobs have pods.
//!
//! A ResourceQuota would count those pods, so several waiting gangs could split it and never start.
//! These policies replace it, and leave the limit to the scheduler.

use k8s_openapi::api::admissionregistration::v1::{
    JSONPatch, MatchResources, MutatingAdmissionPolicySpec, Mutation, NamedRuleWithOperations,
    ValidatingAdmissionPolicySpec, Validation, Variable,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use serde_json::json;

use super::super::policy_objects::{mutating, rule, validating};
use super::{Input, jobs, validation, with_choices};
use crate::generate::lower::Artifacts;
use crate::generate::lower::kubernetes::tenants::is_tenant_only;
use crate::language::design::schedulers::Membership;
use crate::language::design::{Component, Design};
use crate::plan::nodes::queues::namespaces::Namespace;
use crate::plan::nodes::resources::is_gpu;
use crate::plan::objects::object::Document;
use crate::support::base::compact::set_of;
use crate::support::versions::Feature;

const NAME: &str = "aic-queue-members";
const FILE: &str = "kubernetes/namespaces/queue-members.policy.yaml";

/// The values of the namespace's label: which pods get the scheduler by default.
const ALL_PODS: &str = "all-pods";
const GPU_PODS: &str = "gpu-pods";

fn label(design: &Design) -> String {
    format!("{}/queue-members", design.cluster.label_domain)
}

/// The annotation that lists the queues of a namespace, with the default queue first.
fn annotation(design: &Design) -> String {
    format!("{}/queues", design.cluster.label_domain)
}

/// The namespace, if the policy applies to it. It must not refuse a declared pod.
pub(in crate::generate::lower) fn enforced_in<'a>(
    input: &Input<'a>,
    name: &str,
) -> Option<&'a Namespace> {
    let design = input.design();
    design.scheduler().membership()?;

    let namespace = input.compilation.nodes.admission.namespaces.get(name)?;
    (is_tenant_only(input, name) && namespace.unqueued.is_empty() && !namespace.has_foreign_queue)
        .then_some(namespace)
}

/// Whether a pod without GPUs also gets the scheduler and the queue, if it names none.
pub(super) fn adopts_all_pods(input: &Input, name: &str) -> bool {
    let cluster = &input.design().cluster;
    input.design().has_users()
        && Feature::MutatingPolicies.is_in(&cluster.kubernetes)
        && enforced_in(input, name).is_some_and(|namespace| namespace.default.is_some())
}

/// Puts a Namespace under the policies.
pub(in crate::generate::lower::kubernetes) fn mark(
    input: &Input,
    name: &str,
    object: Document,
) -> Document {
    let design = input.design();
    let (Some(namespace), Some(membership)) =
        (enforced_in(input, name), design.scheduler().membership())
    else {
        return object;
    };

    let mut queues = Vec::from_iter(namespace.queues.iter().map(|id| &*design.queues[*id].name));
    queues.sort_unstable();

    let pods = if adopts_all_pods(input, name) { ALL_PODS } else { GPU_PODS };
    let object =
        object.label(&label(design), pods).annotation(&annotation(design), queues.join(","));
    match queues.first() {
        Some(first) if membership.has_namespace_default => {
            object.annotation(membership.key, *first)
        }
        _ => object,
    }
}

pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let design = input.design();
    let Some(membership) = design.scheduler().membership() else { return };
    let mut namespaces = input.compilation.nodes.admission.namespaces.keys();
    if !namespaces.any(|name| enforced_in(input, name).is_some()) {
        return;
    }

    let policy = Policy { input, membership };
    let origin = (&design.cluster.at, "scheduler");
    let mut objects = Vec::from(validating(
        input,
        origin,
        NAME,
        policy.checks(),
        "Keeps GPU pods in the queues of their namespace. A ResourceQuota would also count \
        waiting pods, so waiting jobs could block each other.",
    ));
    if policy.has_defaults() {
        let reason = "Gives a pod the scheduler and the queue of its namespace, if it names none.";
        objects.extend(mutating(input, origin, NAME, policy.defaults(), reason));
    }
    artifacts.objects(FILE, objects);
}

struct Policy<'a> {
    input: &'a Input<'a>,
    membership: Membership,
}

impl Policy<'_> {
    fn has_defaults(&self) -> bool {
        Feature::MutatingPolicies.is_in(&self.input.design().cluster.kubernetes)
    }

    fn checks(&self) -> ValidatingAdmissionPolicySpec {
        let Membership { group, map, key, has_namespace_default } = self.membership;
        let design = self.input.design();

        let mut rules = vec![rule(group, &["podgroups"], &["CREATE", "UPDATE"])];
        for (group, resources) in jobs::resources() {
            let whole = Vec::from_iter(
                resources.iter().copied().filter(|resource| !resource.contains('/')),
            );
            rules.push(rule(group, &whole, &["CREATE"]));
        }

        let named = format!(
            "([dyn(object)] + variables.pods).map(part, part.?metadata.{map}[?'{key}'].orValue(''))"
        );
        let variables = [
            ("queues", self.queues()),
            ("pods", format!("request.kind.kind == 'PodGroup' ? [] :\n{}", jobs::templates())),
            ("gpuPods", format!("variables.pods.filter(pod,\n{})", self.has_gpus("pod"))),
            ("named", format!("{named}\n  .filter(name, name != '')")),
        ];

        let mut validations = vec![self.pod_group(), self.own_queue(), self.scheduler()];
        let has_default =
            has_namespace_default && design.cluster.supplier(Component::Scheduler).is_bundle();
        if !has_default && !self.has_defaults() {
            validations.push(self.any_queue());
        }

        ValidatingAdmissionPolicySpec {
            failure_policy: Some("Fail".into()),
            match_constraints: Some(self.requests(rules)),
            variables: Some(Vec::from(
                variables.map(|(name, expression)| Variable { name: name.into(), expression }),
            )),
            validations: Some(validations),
            ..Default::default()
        }
    }

    /// Only the PodGroup decides the queue. The other validations give earlier messages.
    fn pod_group(&self) -> Validation {
        let lines = [
            "request.kind.kind != 'PodGroup' ||",
            "dyn(object).spec.?queue.orValue('') in variables.queues ||",
            "oldObject != null && dyn(object).spec.?queue == dyn(oldObject).spec.?queue",
        ];
        with_choices(
            lines.join("\n"),
            "set spec.queue to a queue of this namespace",
            "variables.queues",
        )
    }

    fn own_queue(&self) -> Validation {
        let lines = [
            "variables.named.all(name, name in variables.queues) &&",
            "(request.kind.group != 'batch.volcano.sh' ||",
            "  dyn(object).spec.?queue.orValue('default') in variables.queues + ['default'])",
        ];
        let message = format!("set {} to a queue of this namespace", self.membership.key);
        with_choices(lines.join("\n"), &message, "variables.queues")
    }

    /// A pod that has an owner can get its queue from that owner, which was checked itself.
    fn any_queue(&self) -> Validation {
        let lines = [
            "size(variables.gpuPods) == 0 || size(variables.named) > 0 ||",
            "has(object.metadata.ownerReferences) || request.kind.group == 'batch.volcano.sh' ||",
            "variables.gpuPods.all(pod,",
            "  pod.?metadata.annotations[?'scheduling.k8s.io/group-name'].hasValue())",
        ];
        let Membership { map, key, .. } = self.membership;
        let message = format!("add {key} to the {map} of the pods that request GPUs");
        with_choices(lines.join("\n"), &message, "variables.queues")
    }

    /// A template can omit the scheduler if its pods get one later.
    fn scheduler(&self) -> Validation {
        let name = self.input.design().scheduler().name;
        let is_set_later = if self.has_defaults() {
            "request.kind.kind != 'Pod' && scheduler == 'default-scheduler'"
        } else {
            "request.kind.group == 'batch.volcano.sh'"
        };

        let lines = [
            "variables.gpuPods.all(pod, pod.spec.?nodeName.orValue('') == '' &&",
            "[pod.spec.?schedulerName.orValue('default-scheduler')].all(scheduler,",
            &format!("scheduler == '{name}' || {is_set_later}))"),
        ];
        let message = format!(
            "a pod with GPUs needs a queue; set schedulerName to {name}, and do not set nodeName"
        );
        validation(lines.join("\n  "), message)
    }

    fn defaults(&self) -> MutatingAdmissionPolicySpec {
        let Membership { map, key, .. } = self.membership;
        let design = self.input.design();
        let name = design.scheduler().name;

        let add = |path: &str, value: &str| {
            format!("JSONPatch{{op: 'add', path: '{path}', value: {value}}}")
        };
        let lines = [
            format!(
                "!(object.spec.schedulerName == '{name}' ||\n  \
                object.spec.schedulerName == 'default-scheduler' &&"
            ),
            format!("  (namespaceObject.metadata.labels['{}'] == '{ALL_PODS}' ||", label(design)),
            format!("  {})) ? [] :", self.has_gpus("object")),
            format!("[{}] +", add("/spec/schedulerName", &format!("'{name}'"))),
            format!(
                "(has(object.metadata.{map}) ? [] : [{}]) +",
                add(&format!("/metadata/{map}"), "{}")
            ),
            format!("(object.metadata.?{map}[?'{key}'].hasValue() ? [] :"),
            format!(
                "  [{}])",
                add(
                    &format!("/metadata/{map}/{}", key.replace('/', "~1")),
                    &format!("{}[0]", self.queues())
                )
            ),
        ];

        MutatingAdmissionPolicySpec {
            failure_policy: Some("Fail".into()),
            reinvocation_policy: Some("Never".into()),
            match_constraints: Some(self.requests(vec![rule("", &["pods"], &["CREATE"])])),
            mutations: Some(vec![Mutation {
                patch_type: "JSONPatch".into(),
                json_patch: Some(JSONPatch { expression: Some(lines.join("\n")) }),
                apply_configuration: None,
            }]),
            ..Default::default()
        }
    }

    fn queues(&self) -> String {
        format!(
            "namespaceObject.metadata.annotations['{}'].split(',')",
            annotation(self.input.design())
        )
    }

    /// Whether the template in the CEL variable `pod` requests GPUs, or claims any device.
    fn has_gpus(&self, pod: &str) -> String {
        let resources =
            self.input.compilation.nodes.shapes.iter().flat_map(|shape| shape.allocatable.keys());
        let gpus = json!(set_of(resources.filter(|name| is_gpu(name))));

        let lines = [
            format!("size({pod}.?spec.resourceClaims.orValue([])) > 0 ||"),
            format!(
                "({pod}.?spec.containers.orValue([]) + \
                {pod}.?spec.initContainers.orValue([])).exists(c,"
            ),
            format!(
                "{gpus}.exists(name, string(dyn(c).?resources.limits[?name].orValue('0')) != '0'))"
            ),
        ];
        lines.join("\n  ")
    }

    fn requests(&self, rules: Vec<NamedRuleWithOperations>) -> MatchResources {
        let has_label = LabelSelectorRequirement {
            key: label(self.input.design()),
            operator: "Exists".into(),
            values: None,
        };
        MatchResources {
            namespace_selector: Some(LabelSelector {
                match_expressions: Some(vec![has_label]),
                match_labels: None,
            }),
            resource_rules: Some(rules),
            ..Default::default()
        }
    }
}
