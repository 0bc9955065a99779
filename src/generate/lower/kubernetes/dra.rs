//! Dynamic Resource Allocation (DRA) names and selectors that GPUs and RDMA ports share.

use k8s_openapi::api::resource::v1::{CELDeviceSelector, DeviceSelector};

/// The DeviceClass for RDMA ports. The bundle defines it in kubernetes/network.
pub const PORTS: &str = crate::plan::nodes::resources::PORT_CLASS;

/// Selects the devices that match a CEL expression.
pub fn cel_selector(expression: impl Into<String>) -> DeviceSelector {
    DeviceSelector { cel: Some(CELDeviceSelector { expression: expression.into() }) }
}
