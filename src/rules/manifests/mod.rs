//! Rules for user manifests. The primary location of a diagnostic is in the YAML file, and the
//! secondary location is in the design.

pub(super) mod blocked_rollout;
pub(super) mod blocking_pdb;
pub(super) mod blocking_webhook;
pub(super) mod broken_service_routing;
pub(super) mod bundle_config_conflict;
pub(super) mod conflicting_fields;
pub(super) mod daemonset_placement;
pub(super) mod deprecated_annotation_or_taint;
mod driver_under_bond;
pub(super) mod early_probe_failure;
pub(super) mod manifest_incomplete;
pub(super) mod manifest_name;
pub(super) mod manifest_network_conflict;
pub(super) mod manifest_reference;
pub(super) mod manifest_unreadable;
pub(super) mod manifest_value;
pub(super) mod missing_cluster_default;
pub(super) mod missing_companion_object;
pub(super) mod missing_crd_schema;
mod namespace_limits;
pub(super) mod network_attachment_mismatch;
pub(super) mod pod_security_violation;
pub(super) mod refused_for_users;
pub(super) mod restricted_service_account;
pub(super) mod stale_shm;
pub(super) mod unknown_manifest_field;
pub(super) mod unsatisfiable_gang;
pub(super) mod unsatisfiable_pod_affinity;
pub(super) mod unschedulable_manifest;
pub(super) mod unserved_api_version;
pub(super) mod unspecified_gpu_model;
pub(super) mod volume_binding_conflict;

use super::{Context, Rule};
use crate::k8s::manifests::validate::{Refusal, Verdict};
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::Workload;
use crate::plan::nodes::PodShape;
use crate::support::base::Diagnostic;

/// The manifest rules, sorted by code.
pub static RULES: &[&Rule] = &[
    &manifest_unreadable::RULE,
    &manifest_value::RULE,
    &unschedulable_manifest::RULE,
    &manifest_reference::RULE,
    &manifest_incomplete::RULE,
    &daemonset_placement::RULE,
    &unsatisfiable_pod_affinity::RULE,
    &unsatisfiable_gang::RULE,
    &blocking_webhook::RULE,
    &unknown_manifest_field::RULE,
    &network_attachment_mismatch::RULE,
    &stale_shm::RULE,
    &unspecified_gpu_model::RULE,
    &blocking_pdb::RULE,
    &missing_crd_schema::RULE,
    &unserved_api_version::RULE,
    &deprecated_annotation_or_taint::RULE,
    &manifest_name::RULE,
    &conflicting_fields::RULE,
    &blocked_rollout::RULE,
    &early_probe_failure::RULE,
    &missing_cluster_default::RULE,
    &bundle_config_conflict::RULE,
    &missing_companion_object::RULE,
    &manifest_network_conflict::RULE,
    &volume_binding_conflict::RULE,
    &broken_service_routing::RULE,
    &pod_security_violation::RULE,
    &refused_for_users::RULE,
    &restricted_service_account::RULE,
    &namespace_limits::RULE,
    &driver_under_bond::RULE,
];

/// Returns the pod groups of all readable manifests, with their shapes.
fn pods<'a>(
    cx: &'a Context,
) -> impl Iterator<Item = (&'a Workload, &'a Object, &'a Pods, &'a PodShape)> {
    cx.manifest_pods().map(|group| (group.workload, group.object, group.pods, group.shape))
}

/// Reports schema violations. Two cases do not immediately fail a build: an existing operator may
/// have a different version than the built-in schema, and an operator that creates pods may correct
/// their templates.
fn schema_diagnostics(
    cx: &Context,
    object: &Object,
    diagnose: impl Fn(&Refusal) -> Option<Diagnostic>,
) -> Vec<Diagnostic> {
    let refusals =
        if let Verdict::Read { refusals, .. } = &object.verdict { &refusals[..] } else { &[] };
    let of_object =
        refusals.iter().filter_map(&diagnose).map(|found| with_version_note(cx, object, found));
    of_object.chain(object.refused_pods.iter().filter_map(&diagnose)).collect()
}

fn with_version_note(cx: &Context, object: &Object, diagnostic: Diagnostic) -> Diagnostic {
    if object.is_built_in() {
        return diagnostic;
    }
    let diagnostic =
        diagnostic.note("use `--schemas` to load the CRDs of a different operator version");
    // Without a design, nothing says which version of the operator is installed.
    let mut surveys = cx.manifests.iter().filter_map(|manifest| manifest.survey.as_ref());
    if surveys.any(|survey| !survey.has_design && !survey.has_schemas) {
        let severity = diagnostic.severity.min(crate::support::base::Severity::Warning);
        return diagnostic.with_severity(severity);
    }
    diagnostic
}

/// Whether the object's API version is not served, in which case its fields may differ.
fn is_unserved(object: &Object) -> bool {
    matches!(object.verdict, Verdict::NotServed(_))
}
