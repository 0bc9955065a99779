//! Generates the policy for the Secrets that users create, such as a token or a registry login.
//!
//! RBAC cannot limit `create` by name or type. Without this policy, a user could take the name of a
//! declared Secret before it exists, or ask for the token of a ServiceAccount.

use std::collections::BTreeSet;

use k8s_openapi::api::admissionregistration::v1::{
    MatchCondition, MatchResources, ValidatingAdmissionPolicySpec,
};
use serde_json::json;

use super::super::policy_objects::{rule, validating};
use super::{Input, validation};
use crate::generate::lower::Artifacts;
use crate::generate::lower::kubernetes::tenants::is_tenant_only;
use crate::k8s::manifests::references;
use crate::language::design::{Addition, Design, Queue};
use crate::plan::objects::kinds::labelled;

const NAME: &str = "aic-user-secrets";
const FILE: &str = "kubernetes/namespaces/user-secrets.policy.yaml";

/// The start of the name of each Secret that a user creates.
pub(in crate::generate::lower) const PREFIX: &str = "user-";

/// The administrators of a queue can read its Secrets, and so can the operators that manage some.
pub(crate) const CANNOT_READ_SECRETS: &str =
    "!authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()";

pub(in crate::generate::lower::kubernetes) fn label(design: &Design) -> String {
    format!("{}/user-secrets", design.cluster.label_domain)
}

/// Whether the users of a queue's namespace can create Secrets.
pub(in crate::generate::lower) fn are_allowed(input: &Input, namespace: &str) -> bool {
    let design = input.design();
    design.adds(Addition::UserAccess) && is_tenant_only(input, namespace)
}

pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let design = input.design();
    let has_secrets = |queue: &&Queue| queue.namespaces.iter().any(|name| are_allowed(input, name));
    let Some(queue) = design.queues.iter().find(has_secrets) else { return };

    let mut validations = vec![
        validation(
            format!("object.metadata.name.startsWith('{PREFIX}')"),
            format!("start the name of your Secret with {PREFIX}"),
        ),
        validation(
            "object.?type.orValue('') != 'kubernetes.io/service-account-token'",
            "users cannot create ServiceAccount tokens",
        ),
    ];
    let declared = declared_names(input);
    if !declared.is_empty() {
        validations.push(validation(
            format!("!(request.namespace + '/' + object.metadata.name in {})", json!(declared)),
            "a declared workload uses a Secret of this name; choose another name",
        ));
    }

    let condition = |name: &str, expression: &str| MatchCondition {
        name: name.into(),
        expression: expression.into(),
    };
    let spec = ValidatingAdmissionPolicySpec {
        failure_policy: Some("Fail".into()),
        match_constraints: Some(MatchResources {
            namespace_selector: Some(labelled(&label(design), "true")),
            resource_rules: Some(vec![rule("", &["secrets"], &["CREATE"])]),
            ..Default::default()
        }),
        match_conditions: Some(vec![
            condition("person", "!request.userInfo.username.startsWith('system:serviceaccount:')"),
            condition("user", CANNOT_READ_SECRETS),
        ]),
        validations: Some(validations),
        ..Default::default()
    };

    let reason = "Users can create their own Secrets, but none that the design relies on.";
    artifacts.objects(FILE, validating(input, (&queue.at, ""), NAME, spec, reason).into());
}

/// The Secrets with a user's prefix that declared pods read. A template is the user's own job.
fn declared_names(input: &Input) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    let mut add = |namespace: &str, name: &str| {
        if name.starts_with(PREFIX) {
            names.insert(format!("{namespace}/{name}"));
        }
    };

    for workload in input.design().workloads.iter().filter(|workload| !workload.is_template()) {
        let read =
            workload.data_refs().filter(|(is_secret, _)| *is_secret).map(|(_, data)| &data.name);
        read.chain(&workload.pull_secrets).for_each(|name| add(&workload.namespace, name));
    }
    for manifest in input.compilation.manifests.iter().filter(|manifest| manifest.survey.is_none())
    {
        for object in &manifest.objects {
            for target in references::find(&*object.root, Some(&object.home)) {
                if target.kind == "Secret" {
                    add(&object.home, target.name.as_str());
                }
            }
        }
    }
    names
}
