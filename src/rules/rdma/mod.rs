//! Rules for RDMA: silent fallback to TCP and missing ports.

mod device_list;
pub(super) mod nccl_env_conflict;
pub(super) mod rail_without_network;
pub(crate) mod rdma_in_host_network;
pub(super) mod rdma_unattached;
pub(super) mod training_without_rdma;
pub(super) mod unidentified_rail;
pub(super) mod unusable_rail;
pub(super) mod virtual_functions;

use super::Rule;

/// The RDMA rules, sorted by code.
pub static RULES: &[&Rule] = &[
    &training_without_rdma::RULE,
    &rdma_unattached::RULE,
    &rail_without_network::RULE,
    &nccl_env_conflict::RULE,
    &virtual_functions::RULE,
    &unusable_rail::RULE,
    &unidentified_rail::RULE,
    &rdma_in_host_network::RULE,
];
