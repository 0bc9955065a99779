//! Rules for the limits of Kubernetes, its versions and its distributions.

pub(super) mod addon_capacity;
pub(super) mod addon_override;
mod cloud_provider_limit;
pub(super) mod cloud_region;
mod ephemeral_metrics;
pub(super) mod invalid_addon;
pub(super) mod invalid_patch;
pub(super) mod invalid_site_setting;
pub(super) mod invalid_string_format;
pub(super) mod kubernetes_feature;
pub(super) mod kubernetes_name;
pub(super) mod kubernetes_version;
pub(super) mod node_count;
pub(super) mod omitted_declaration;
mod outside_namespaces;
mod own_mirror;
pub(super) mod pod_network;
pub(super) mod registry_trust;
pub(super) mod restricted_namespace;
pub(super) mod sriov_on_talos;
mod talos_install_disk;
pub(super) mod unchecked_patch;
pub(super) mod unkept_guarantee;
mod unrequested_additions;
pub(super) mod unsupported_platform_feature;
pub(super) mod weakened_security;

use super::Rule;

/// The rules in this group, sorted by code.
pub static RULES: &[&Rule] = &[
    &node_count::RULE,
    &kubernetes_name::RULE,
    &kubernetes_version::RULE,
    &cloud_region::RULE,
    &pod_network::RULE,
    &unsupported_platform_feature::RULE,
    &kubernetes_feature::RULE,
    &invalid_string_format::RULE,
    &sriov_on_talos::RULE,
    &invalid_addon::RULE,
    &addon_override::RULE,
    &addon_capacity::RULE,
    &invalid_patch::RULE,
    &unchecked_patch::RULE,
    &invalid_site_setting::RULE,
    &weakened_security::RULE,
    &omitted_declaration::RULE,
    &talos_install_disk::RULE,
    &cloud_provider_limit::RULE,
    &ephemeral_metrics::RULE,
    &restricted_namespace::RULE,
    &registry_trust::RULE,
    &unrequested_additions::RULE,
    &unkept_guarantee::RULE,
    &outside_namespaces::RULE,
    &own_mirror::RULE,
];
