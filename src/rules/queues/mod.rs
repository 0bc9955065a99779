//! Rules for queues: quotas, borrowing and utilisation-based scaling.

pub(super) mod borrowing_without_lender;
pub(super) mod ignored_spread;
pub(super) mod missing_admission_check;
pub(super) mod missing_gang_scheduling;
pub(super) mod overcommitted_quota;
pub(super) mod private_in_queue;
pub(super) mod queue_feature;
pub(super) mod queue_gpus;
pub(super) mod queue_in_shared_namespace;
pub(super) mod queue_pool;
pub(super) mod queued_local_volume;
pub(super) mod quota_held_by_services;
pub(super) mod undivided_quota;
pub(super) mod unqueued_workload;
pub(super) mod unsupported_placement;
pub(crate) mod unusable_flavor;
pub(super) mod utilisation_based_scaling;

use super::Rule;

/// The queue rules, sorted by code.
pub static RULES: &[&Rule] = &[
    &overcommitted_quota::RULE,
    &borrowing_without_lender::RULE,
    &queue_gpus::RULE,
    &queue_pool::RULE,
    &missing_gang_scheduling::RULE,
    &utilisation_based_scaling::RULE,
    &unsupported_placement::RULE,
    &queue_feature::RULE,
    &quota_held_by_services::RULE,
    &unqueued_workload::RULE,
    &queued_local_volume::RULE,
    &missing_admission_check::RULE,
    &undivided_quota::RULE,
    &ignored_spread::RULE,
    &unusable_flavor::RULE,
    &queue_in_shared_namespace::RULE,
    &private_in_queue::RULE,
];

/// Returns the guaranteed GPU quotas of a Kueue, Volcano or KAI queue in a user manifest, with
/// their source locations.
pub(super) fn guaranteed_gpus(
    queue: &crate::k8s::manifests::Object,
) -> impl Iterator<Item = (i128, crate::support::base::Span)> {
    use super::programs::is_gpu;

    let root = &queue.root;
    let kueue = root
        .all("spec.resourceGroups.*.flavors.*.resources.*")
        .filter(|resource| is_gpu(resource.str("name")))
        .flat_map(|resource| resource.all("nominalQuota"));
    let volcano = root
        .all("spec.guarantee.resource")
        .flat_map(|resources| resources.entries())
        .filter(|(name, _)| is_gpu(name))
        .map(|(_, amount)| amount);
    let kai =
        if root.has("spec.parentQueue") { root.get_path("spec.resources.gpu.quota") } else { None };

    kueue
        .chain(volcano)
        .chain(kai)
        .filter_map(|amount| Some((amount.as_str().parse::<u32>().ok()?.into(), amount.span)))
}
