//! The settings for which the GPU Operator reinstalls NVIDIA's driver.
//!
//! The operator hashes the images, arguments, variables and volumes of the driver's pod, and
//! reinstalls the driver if that hash changes. Source: NVIDIA/gpu-operator 26.7.3,
//! internal/config/driver_config_digest.go.

use super::operators::DRIVER;
use super::{Fact, Field, Impact, gpu_values};

const fn reinstalls(of: &'static [&'static str], field: &'static str) -> Fact {
    Fact::new(
        of,
        field,
        Impact::Drain,
        "the driver can change only while the GPUs are idle",
        DRIVER,
    )
}

const POLICY: &[&str] = &["ClusterPolicy"];
/// The chart of a layer creates the ClusterPolicy from these values.
const VALUES: &[&str] = &[gpu_values::FILE];

/// GDRCopy and GDS are containers of the driver's pod, and the host paths are its volumes.
pub const FACTS: &[Fact] = &[
    Fact::new(VALUES, "driver.upgradePolicy", Impact::None, "only later upgrades differ", DRIVER),
    reinstalls(POLICY, "spec.driver"),
    reinstalls(POLICY, "spec.gdrcopy"),
    reinstalls(POLICY, "spec.gds"),
    reinstalls(POLICY, "spec.hostPaths"),
    reinstalls(VALUES, "driver"),
    reinstalls(VALUES, "gdrcopy"),
    reinstalls(VALUES, "gds"),
    reinstalls(VALUES, "hostPaths"),
    rebinds(POLICY, "spec.vfioManager"),
    rebinds(VALUES, "vfioManager"),
];

/// Source: NVIDIA/gpu-operator 26.7.3, assets/state-vfio-manager.
const fn rebinds(of: &'static [&'static str], field: &'static str) -> Fact {
    let why = "a restart of the VFIO manager takes the GPUs from their virtual machines";
    Fact::new(of, field, Impact::Drain, why, DRIVER)
}

/// A new minor version has another template for the driver's pod. The bundle turns automatic
/// upgrades off, so the running pods stay.
pub(super) const PENDING_RESTART: &str = "a restart of the GPU driver is pending: when a driver \
    pod next restarts, it can reinstall the driver, which stops the GPU pods of its node";

/// Whether a field of a ClusterPolicy or of the chart's values is a setting of the driver's pod.
pub(crate) fn is_of_driver(field: &Field) -> bool {
    let fact = FACTS.iter().find(|fact| field.path.starts_with(fact.field));
    fact.is_some_and(|fact| fact.impact == Impact::Drain && !fact.field.ends_with("vfioManager"))
}
