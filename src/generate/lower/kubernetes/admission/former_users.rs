//! Generates the admission policy for the users of a removed queue.
//!
//! Applying a bundle deletes no RoleBinding. If the queue's namespace stays in the design, it loses
//! the labels that put it under Kueue and the tenant policy, so its users would have no limits.

use k8s_openapi::api::admissionregistration::v1::{
    MatchCondition, MatchResources, NamedRuleWithOperations, ParamKind, ParamRef,
    ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
    ValidatingAdmissionPolicyBindingSpec, ValidatingAdmissionPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};

use super::{IS_USER, Input, jobs, validation};
use crate::generate::lower::Artifacts;
use crate::language::design::Design;
use crate::plan::objects::kinds::{labelled, strings};
use crate::support::base::compact::set_of;

const NAME: &str = "aic-former-users";
const FILE: &str = "kubernetes/namespaces/former-users.policy.yaml";

/// `params` is each generated RoleBinding that the namespace still has.
const IS_NOT_BOUND: &str = "!params.?subjects.orValue([]).exists(subject,
  subject.kind == 'User' && subject.name == request.userInfo.username ||
  subject.kind == 'Group' && subject.name in request.userInfo.groups)";

pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let design = input.design();
    if !design.has_users() {
        return;
    }

    let origin = (&design.cluster.at, "login");
    let spec = ValidatingAdmissionPolicySpec {
        failure_policy: Some("Ignore".into()),
        param_kind: Some(ParamKind {
            api_version: Some("rbac.authorization.k8s.io/v1".into()),
            kind: Some("RoleBinding".into()),
        }),
        match_constraints: Some(jobs_outside_queues(design)),
        match_conditions: Some(vec![MatchCondition {
            name: "user".into(),
            expression: IS_USER.into(),
        }]),
        validations: Some(vec![validation(
            IS_NOT_BOUND,
            "your queue is no longer in the cluster's design; ask your administrator",
        )]),
        ..Default::default()
    };
    let policy = ValidatingAdmissionPolicy { spec: Some(spec), ..Default::default() };
    let policy = input.maker.cluster(origin, NAME, policy).because(
        "/spec/failurePolicy",
        "The policy covers the system's namespaces too, so an error must not block them.",
    );

    let spec = ValidatingAdmissionPolicyBindingSpec {
        policy_name: NAME.into(),
        param_ref: Some(ParamRef {
            selector: Some(labelled("app.kubernetes.io/managed-by", "aic")),
            parameter_not_found_action: Some("Allow".into()),
            ..Default::default()
        }),
        validation_actions: strings(["Deny"]),
        ..Default::default()
    };
    let binding = ValidatingAdmissionPolicyBinding { spec, ..Default::default() };
    artifacts.objects(FILE, vec![policy, input.maker.cluster(origin, NAME, binding)]);
}

fn jobs_outside_queues(design: &Design) -> MatchResources {
    let mut rules = Vec::new();
    // Without its label, a namespace no longer limits the Secrets that its users create.
    rules.push(NamedRuleWithOperations {
        api_groups: Some(strings([""])),
        api_versions: Some(strings(["*"])),
        operations: Some(strings(["CREATE"])),
        resources: Some(strings(["secrets"])),
        ..Default::default()
    });

    // Users cannot create the pods of the core group.
    for (group, resources) in jobs::resources().filter(|(group, _)| !group.is_empty()) {
        rules.push(NamedRuleWithOperations {
            api_groups: Some(strings([group])),
            api_versions: Some(strings(["*"])),
            operations: Some(strings(["CREATE", "UPDATE"])),
            resources: Some(strings(resources.iter().copied())),
            scope: Some("Namespaced".into()),
            ..Default::default()
        });
    }

    let namespaces = set_of(design.queue_namespaces().map(String::as_str));
    let selector = (!namespaces.is_empty()).then(|| LabelSelector {
        match_expressions: Some(vec![LabelSelectorRequirement {
            key: "kubernetes.io/metadata.name".into(),
            operator: "NotIn".into(),
            values: Some(strings(namespaces)),
        }]),
        match_labels: None,
    });
    MatchResources {
        namespace_selector: selector,
        resource_rules: Some(rules),
        ..Default::default()
    }
}
