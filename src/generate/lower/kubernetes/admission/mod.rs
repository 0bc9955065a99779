//! Generates the admission policy that lists what the pods of each namespace may use.
//!
//! A Pod Security level is too coarse for teams: `baseline` allows any NFS export, and forbids the
//! one capability that RDMA needs. docs/reference/security.md describes the result.

mod allowances;
mod controls;
pub(in crate::generate::lower) mod defaults;
mod former_users;
mod jobs;
pub(in crate::generate::lower) mod members;
pub(crate) mod secrets;

use std::collections::BTreeMap;

use k8s_openapi::api::admissionregistration::v1::{
    MatchCondition, MatchResources, NamedRuleWithOperations, ValidatingAdmissionPolicy,
    ValidatingAdmissionPolicyBinding, ValidatingAdmissionPolicyBindingSpec,
    ValidatingAdmissionPolicySpec, Validation, Variable,
};
use serde_json::json;

use super::Input;
use crate::generate::lower::Artifacts;
use crate::k8s::manifests::{Object, kinds};
use crate::language::design::Design;
use crate::plan::objects::kinds::{labelled, strings};
use allowances::Allowances;
pub(crate) use allowances::added_by_patches;
pub(crate) use jobs::resources as job_resources;

pub(crate) const NAME: &str = "aic-tenants";

/// The policy is applied with the namespaces, long before the RoleBindings. No namespace has a dot
/// in its name.
pub(crate) const POLICY_FILE: &str = "kubernetes/namespaces/admission.policy.yaml";

/// Separates the reasons in a refusal, which cannot have line breaks.
pub(crate) const NEXT_REASON: &str = ". Also, ";

/// The API server limits the length of one expression.
pub(super) const NAMESPACES_PER_LIST: usize = 1000;

/// Controllers and administrators can write a kind in all namespaces. Their names vary.
pub(crate) const IS_USER: &str = "!['patch', 'create'].exists(verb, \
    authorizer.group(request.resource.group).resource(request.resource.resource)\
    .check(verb).allowed())";

/// The label that puts a namespace under the policy. A namespace that leaves the design keeps it.
pub(crate) fn label(design: &Design) -> String {
    format!("{}/admission", design.cluster.label_domain)
}

/// The annotation of a declared ServiceAccount that the policy treats as a controller.
pub(crate) fn controller_annotation(design: &Design) -> String {
    format!("{}/controller", design.cluster.label_domain)
}

pub(crate) fn is_trusted(design: &Design, object: &Object) -> bool {
    let value = object.root.annotation(&controller_annotation(design));
    object.is(kinds::SERVICE_ACCOUNT) && value.is_some_and(|value| value.as_str() == "true")
}

/// Must run after the namespaces and all pods are generated.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    former_users::lower(input, artifacts);
    members::lower(input, artifacts);
    secrets::lower(input, artifacts);

    let allowances = allowances::all(input, artifacts);
    if allowances.is_empty() {
        return;
    }

    let design = input.design();
    defaults::lower(input, &allowances, artifacts);

    // Without users, the policy only replaces the Pod Security level.
    let mut variables = variables(&allowances);
    let mut of_pods = controls::validations(design.cluster.pod_security, design.cluster.minor());
    if allowances.values().any(|lists| lists.has(controls::READ_ONLY_CLAIMS)) {
        of_pods.push(controls::read_only_claims());
    }
    define_reasons("podReason", of_pods, &mut variables);

    let mut validations = Vec::new();
    if design.restricts_users() {
        define_reasons("jobReason", jobs::validations(design.cluster.scheduler), &mut variables);
        validations.push(for_users(jobs::removed_namespace()));
        validations.push(for_users(without("variables.jobReasons + variables.podReasons")));
    }
    validations.push(without("variables.podReasons"));

    let spec = ValidatingAdmissionPolicySpec {
        failure_policy: Some("Fail".into()),
        match_constraints: Some(requests(design)),
        match_conditions: Some(vec![relevant_change()]),
        variables: Some(variables),
        validations: Some(validations),
        ..Default::default()
    };

    let origin = (&design.cluster.at, "security");
    let policy = ValidatingAdmissionPolicy { spec: Some(spec), ..Default::default() };
    let policy = input
        .maker
        .cluster(origin, NAME, policy)
        .because(
            "/spec/matchConditions",
            "Updates by controllers, status updates and removals of finalizers are never refused.",
        )
        .because(
            "/spec/variables",
            "`allowed` lists what each namespace may use besides the values in the \
        validations.\nIt comes from the queues and the declared pods.",
        );

    let spec = ValidatingAdmissionPolicyBindingSpec {
        policy_name: NAME.into(),
        validation_actions: strings(["Deny"]),
        ..Default::default()
    };
    let binding = ValidatingAdmissionPolicyBinding { spec, ..Default::default() };
    artifacts.objects(POLICY_FILE, vec![policy, input.maker.cluster(origin, NAME, binding)]);
}

/// The API server reports only the first validation that fails. Each check therefore becomes a
/// variable, which is empty or has the check's message. The variable `{prefix}s` lists them all.
fn define_reasons(prefix: &str, checks: Vec<Validation>, variables: &mut Vec<Variable>) {
    let mut names = Vec::new();
    for check in checks {
        let name = format!("{prefix}{}", names.len() + 1);
        let message = check.message_expression.unwrap_or_else(|| json!(check.message).to_string());

        names.push(format!("variables.{name}"));
        let expression = format!("({}) ? '' :\n{message}", check.expression);
        variables.push(Variable { name, expression });
    }

    let expression = format!("[{}].filter(reason, reason != '')", names.join(", "));
    variables.push(Variable { name: format!("{prefix}s"), expression });
}

/// A validation that reports a list of reasons, unless the list is empty.
fn without(reasons: &str) -> Validation {
    Validation {
        message_expression: Some(format!("({reasons}).join('{NEXT_REASON}')")),
        ..validation(format!("size({reasons}) == 0"), "the namespace does not allow these settings")
    }
}

/// The API server builds a message without the authorizer, so no reason may read `isUser` itself.
fn for_users(validation: Validation) -> Validation {
    let expression = format!("!variables.isUser || {}", validation.expression);
    Validation { expression, ..validation }
}

fn requests(design: &Design) -> MatchResources {
    let rule = |(group, resources): (&str, Vec<&str>)| NamedRuleWithOperations {
        api_groups: Some(strings([group])),
        api_versions: Some(strings(["*"])),
        operations: Some(strings(
            ["CREATE", "UPDATE"]
                .into_iter()
                .chain((!group.is_empty() && design.restricts_users()).then_some("DELETE")),
        )),
        resources: Some(strings(resources.iter().copied())),
        scope: Some("Namespaced".into()),
        ..Default::default()
    };
    MatchResources {
        namespace_selector: Some(labelled(&label(design), NAME)),
        resource_rules: Some(jobs::resources().map(rule).collect()),
        ..Default::default()
    }
}

fn relevant_change() -> MatchCondition {
    let expression = [
        "request.operation == 'CREATE' || request.?subResource.orValue('') == \
        'ephemeralcontainers' ||",
        "(object == null || object.spec != oldObject.spec ||",
        "  object.metadata.?ownerReferences != oldObject.metadata.?ownerReferences ||",
        "  !sets.contains(oldObject.metadata.?finalizers.orValue([]),",
        "    object.metadata.?finalizers.orValue([])) ||",
        "  object.metadata.?labels != oldObject.metadata.?labels) &&",
        IS_USER,
    ];
    MatchCondition { name: "relevant-change".into(), expression: expression.join("\n") }
}

/// The namespaces and their lists, if the expression is that of a group in [`allowance_variables`].
pub(crate) fn allowances_in(expression: &str) -> Option<(Vec<String>, &str)> {
    let (names, lists) = expression.strip_prefix("request.namespace in ")?.split_once(" ?\n")?;
    Some((serde_json::from_str(names).ok()?, lists))
}

/// Defines the variable `allowed`, with the lists of the request's namespace.
fn allowance_variables(allowances: &BTreeMap<String, Allowances>) -> Vec<Variable> {
    let mut groups = BTreeMap::<&Allowances, Vec<&str>>::new();
    for (namespace, allowed) in allowances {
        groups.entry(allowed).or_default().push(namespace);
    }

    // Each group's variable is empty unless the group has the request's namespace.
    let mut variables = Vec::new();
    let mut choices = Vec::new();
    for (allowed, namespaces) in groups {
        for names in namespaces.chunks(NAMESPACES_PER_LIST) {
            let name = format!("group{}", choices.len() + 1);
            let lists = allowed.expression();
            let expression = format!("request.namespace in {} ?\n{lists} : {{}}", json!(names));
            choices.push(format!("variables.{name}"));
            variables.push(Variable { name, expression });
        }
    }

    let choices = choices.join(", ");
    let first_match = format!("[{choices}].filter(lists, size(lists) > 0)[?0].orValue({{}})");
    variables.push(Variable { name: "allowed".into(), expression: first_match });
    variables
}

/// The variables that the validations read. `specs`, `containers` and `contexts` have one list for
/// each pod template.
fn variables(allowances: &BTreeMap<String, Allowances>) -> Vec<Variable> {
    let mut variables = allowance_variables(allowances);
    let mut define = |name: &str, expression: &str| {
        variables.push(Variable { name: name.into(), expression: expression.into() })
    };

    // A namespace that has left the design has no lists, and keeps all restrictions.
    define("hasUsers", "size(variables.allowed) == 0 || 'pools' in variables.allowed");
    define(
        "isUser",
        &format!("!(request.userInfo.username in {}) &&\n{IS_USER}", allowed("controllers")),
    );
    define("submitted", "object != null && !has(request.subResource) ? [dyn(object)] : []");
    define("pods", &jobs::templates());
    define("specs", "variables.pods.map(pod, [pod.?spec.orValue({})])");
    define(
        "containers",
        "variables.pods.map(pod, pod.?spec.containers.orValue([]) +\n  \
        pod.?spec.initContainers.orValue([]) + pod.?spec.ephemeralContainers.orValue([]))",
    );
    define("contexts", "dyn(variables.specs) + dyn(variables.containers)");
    variables
}

/// The expression for one list of the namespace's allowances.
fn allowed(list: &str) -> String {
    format!("variables.allowed[?'{list}'].orValue([])")
}

fn validation(expression: impl Into<String>, message: impl Into<String>) -> Validation {
    Validation {
        expression: expression.into(),
        message: Some(message.into()),
        ..Default::default()
    }
}

/// A validation whose message ends with the values that a user can choose.
fn with_choices(expression: String, message: &str, choices: &str) -> Validation {
    let text = format!(
        "{} + ({choices}).filter(choice, choice != '').join(', ') + ']'",
        json!(format!("{message}; allowed: ["))
    );
    Validation { message_expression: Some(text), ..validation(expression, message) }
}
