//! `rdma : host_device` moves the whole port into one pod.

use serde_json::{Value, json};

use super::super::super::kinds::network_operator::{
    HostDeviceNetwork, HostDeviceNetworkSpec, NicNodePolicySpec,
};
use super::super::super::object::Document;
use super::{Files, PoolRails, Rail, device_plugin};
use crate::language::design::Network;

/// Configures the device plugin for a pool.
pub(super) fn lower(pool_rails: &PoolRails, files: &mut Files) {
    files.entry("nicnodepolicies.yaml").or_default().push(policy(pool_rails));
}

fn policy(pool_rails: &PoolRails) -> Document {
    let resources: Vec<Value> = pool_rails.rails.iter().map(resource).collect();
    let config = json!({ "resourceList": resources });
    let spec = NicNodePolicySpec {
        sriov_device_plugin: device_plugin("sriov-network-device-plugin", &config),
        ..pool_rails.base_policy_spec()
    };
    pool_rails.node_policy(spec).because(
        "/spec/sriovDevicePlugin/config",
        "Pods request one whole port per rail, such as nvidia.com/rail0. The host cannot use the \
        port while the pod runs.",
    )
}

/// The device plugin resource for one rail.
fn resource(rail: &Rail) -> Value {
    json!({
        "resourcePrefix": "nvidia.com", "resourceName": rail.name(), "selectors": rail.selectors()
    })
}

/// The file name and HostDeviceNetwork for a rail.
pub(super) fn attachment(rail: &Rail, network: &Network, ipam: String) -> (&'static str, Document) {
    if let Some(document) =
        super::chain::attachment(rail, network, json!({ "type": "host-device" }), &ipam)
    {
        return (
            "host-device-networks.yaml",
            document.annotation("k8s.v1.cni.cncf.io/resourceName", rail.resource()),
        );
    }
    let spec =
        HostDeviceNetworkSpec { network_namespace: "default", resource_name: rail.name(), ipam };
    (
        "host-device-networks.yaml",
        rail.input.maker.cluster(
            &network.at,
            &rail.attachment_name(),
            HostDeviceNetwork { spec, ..Default::default() },
        ),
    )
}
