//! Builds an admission policy together with the binding that puts it in force.

use k8s_openapi::api::admissionregistration::v1::{
    MutatingAdmissionPolicy, MutatingAdmissionPolicyBinding, MutatingAdmissionPolicyBindingSpec,
    MutatingAdmissionPolicySpec, NamedRuleWithOperations, ValidatingAdmissionPolicy,
    ValidatingAdmissionPolicyBinding, ValidatingAdmissionPolicyBindingSpec,
    ValidatingAdmissionPolicySpec,
};

use super::Input;
use crate::language::design::Origin;
use crate::plan::objects::kinds::strings;
use crate::plan::objects::object::Document;

pub(super) fn validating(
    input: &Input,
    origin: (&Origin, &str),
    name: &str,
    spec: ValidatingAdmissionPolicySpec,
    reason: &str,
) -> [Document; 2] {
    let policy = ValidatingAdmissionPolicy { spec: Some(spec), ..Default::default() };
    let policy = input.maker.cluster(origin, name, policy).because("/spec/validations", reason);

    let spec = ValidatingAdmissionPolicyBindingSpec {
        policy_name: name.into(),
        validation_actions: strings(["Deny"]),
        ..Default::default()
    };
    let binding = ValidatingAdmissionPolicyBinding { spec, ..Default::default() };
    [policy, input.maker.cluster(origin, name, binding)]
}

pub(super) fn mutating(
    input: &Input,
    origin: (&Origin, &str),
    name: &str,
    spec: MutatingAdmissionPolicySpec,
    reason: &str,
) -> [Document; 2] {
    let policy = MutatingAdmissionPolicy { spec: Some(spec), ..Default::default() };
    let policy = input.maker.cluster(origin, name, policy).because("/spec/mutations", reason);

    let spec =
        MutatingAdmissionPolicyBindingSpec { policy_name: Some(name.into()), ..Default::default() };
    let binding = MutatingAdmissionPolicyBinding { spec: Some(spec), ..Default::default() };
    [policy, input.maker.cluster(origin, name, binding)]
}

pub(super) fn rule(
    group: &str,
    resources: &[&str],
    operations: &[&str],
) -> NamedRuleWithOperations {
    NamedRuleWithOperations {
        api_groups: Some(strings([group])),
        api_versions: Some(strings(["*"])),
        operations: Some(strings(operations.iter().copied())),
        resources: Some(strings(resources.iter().copied())),
        ..Default::default()
    }
}
