//! Rules for GPU pools: drivers, MIG, sharing and NVLink.

pub(super) mod cuda_version;
pub(super) mod gpu_memory;
pub(super) mod gpu_operator;
pub(super) mod gpu_settings;
pub(super) mod mig_packing;
pub(super) mod mig_profile;
pub(super) mod mig_slice;
pub(super) mod nvlink_pairs;
pub(super) mod outdated_gpu_driver;
pub(super) mod shared_gpu;
pub(super) mod unsupported_imex;

use super::Rule;
use crate::support::base::version::Version;

/// The rules in this group, sorted by code.
pub static RULES: &[&Rule] = &[
    &mig_profile::RULE,
    &mig_slice::RULE,
    &gpu_settings::RULE,
    &gpu_operator::RULE,
    &shared_gpu::RULE,
    &mig_packing::RULE,
    &unsupported_imex::RULE,
    &outdated_gpu_driver::RULE,
    &cuda_version::RULE,
    &nvlink_pairs::RULE,
    &gpu_memory::RULE,
];

/// The minimum ROCm version per AMD architecture. Source: ROCm, "Compatibility matrix" and release
/// notes.
const ROCM: [(&str, &str); 3] = [("cdna3", "6.0"), ("cdna4", "7.0"), ("rdna4", "6.4.1")];

/// Returns the GPU's minimum ROCm version if `version` is older. A version without a patch number
/// means the latest patch.
fn first_rocm(gpu: &crate::language::design::Gpu, version: &str) -> Option<&'static str> {
    let (_, first) = ROCM.iter().find(|entry| Some(entry.0) == gpu.architecture.as_deref())?;
    Version::parse(&format!("{version}.99"))?.is_before(first).then_some(first)
}
