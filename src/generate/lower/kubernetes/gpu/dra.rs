//! Generates the claim template by which monitoring reaches the GPUs that other pods have claimed.
//! Source: kubernetes-sigs/dra-driver-nvidia-gpu 0.4.

use k8s_openapi::api::resource::v1::{DeviceClaim, ExactDeviceRequest};

use super::super::super::{Artifacts, object::Document};
use super::super::Input;
use super::{for_operator, pools_using};
use crate::language::design::{Allocation, Component, Pool};
use crate::plan::nodes::resources::GPU_CLASS;
use crate::plan::pods::claims::{named, template};

/// Generates the claim template that lets monitoring access GPUs allocated to other pods.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let Some((_, pool, _)) = pools_using(input, Allocation::Dra).next() else { return };

    // The namespace of an existing operator may be absent, or lack the label for admin access.
    if input.supplier(Component::GpuOperator).is_owner() {
        return;
    }
    artifacts.objects("kubernetes/gpu/claims.yaml", vec![admin_claim_template(input, pool)]);
}

/// A template for claims that access all GPUs on a node without reserving them.
fn admin_claim_template(input: &Input, pool: &Pool) -> Document {
    for_operator(input, (&pool.at, "gpu.allocation"), "all-gpus", template(all_gpus()))
        .because(
            "",
            "For exporters and tests that inspect all GPUs on a node, including allocated GPUs.\n\
            Requires the namespace label resource.kubernetes.io/admin-access, which only operator \
            namespaces have.",
        )
        .because(
            "/spec/spec/devices/requests/gpus/exactly/adminAccess",
            "Grants access to a device without reserving it.",
        )
}

fn all_gpus() -> DeviceClaim {
    let request = ExactDeviceRequest {
        device_class_name: GPU_CLASS.into(),
        allocation_mode: Some("All".into()),
        admin_access: Some(true),
        ..Default::default()
    };
    DeviceClaim { requests: Some(vec![named("gpus", request)]), ..Default::default() }
}
