//! Impact of the GPU Operator's values in a layer, from which its chart creates the ClusterPolicy.

use super::Impact::{Drain, RollingRestart};
use super::operators::{DRIVER, MIG};
use super::{Fact, Field};

pub(crate) const FILE: &str = crate::plan::addons::operators::gpu_operator::VALUES;

const fn of_driver(field: &'static str) -> Fact {
    Fact::new(&[FILE], field, Drain, "the driver can change only while the GPUs are idle", DRIVER)
}

/// The other bundles have only the image of the driver manager here, which no node reads.
pub const DRIVER_FACTS: &[Fact] = &[
    of_driver("driver.version"),
    of_driver("driver.enabled"),
    of_driver("driver.env"),
    of_driver("driver.kernelModuleType"),
    of_driver("driver.kernelModuleConfig"),
    of_driver("driver.nvidiaDriverCRD"),
    of_driver("driver.rdma"),
];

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

pub(crate) fn is_of_driver(field: &Field) -> bool {
    DRIVER_FACTS.iter().any(|fact| field.path.starts_with(fact.field))
}

pub(crate) fn is_of_layouts(field: &Field) -> bool {
    field.path.starts_with(LAYOUTS)
}
