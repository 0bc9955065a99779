//! Impact of the GPU Operator's values in a layer, from which its chart creates the ClusterPolicy.

use super::Impact::{Drain, RollingRestart};
use super::operators::MIG;
use super::{Fact, Field};

pub(crate) const FILE: &str = crate::plan::addons::operators::gpu_operator::VALUES;

pub const FACTS: &[Fact] = &[
    Fact::new(&[FILE], LAYOUTS, Drain, "the GPUs must be idle while they are repartitioned", MIG),
    Fact::new(
        &[FILE],
        "toolkit",
        RollingRestart,
        "the container runtime is reconfigured and restarted",
        "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/getting-started.html",
    ),
];

const LAYOUTS: &str = "migManager";

pub(crate) fn is_of_layouts(field: &Field) -> bool {
    field.path.starts_with(LAYOUTS)
}
