//! NVIDIA Network Operator: manages NICs, secondary networks and their IPAM.

use serde_json::{Value, json};

use super::{Catalogued, Existing, Operator, Wave, control_plane_toleration, for_rdma};
use crate::language::design::devices::sriov_writes_firmware;
use crate::language::design::devices::{Agent, CniDirectories, Ports};
use crate::language::design::{Capability, Rdma};
use crate::plan::addons::Context;
use crate::support::base::folder::Folder;
use crate::support::versions::{self, packages};

const DRIVER: (&str, &str) = (
    "/sriov-network-operator/sriovOperatorConfig/configDaemonNodeSelector",
    "The nodes use the host's NIC driver, so there is no driver container to wait for.",
);

/// The NVIDIA Network Operator release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::NETWORK_OPERATOR,
    wave: Wave::Hardware,
    wanted: |c| for_rdma(c, Rdma::by_network_operator),
    values,
    reasons: |c| {
        if super::gpu_operator::brings_feature_discovery(c.design) {
            return &[("/nfd/enabled", "The GPU Operator brings Node Feature Discovery."), DRIVER];
        }
        &[("/nfd/enabled", "Node Feature Discovery is installed as a separate release."), DRIVER]
    },
    catalogued: Some(Catalogued {
        package: &packages::NETWORK_OPERATOR,
        operands: |_, _| Vec::new(),
    }),
    serves: &[Folder::Network],
    existing: Some((Existing::NetworkOperator, "network-attachment-definitions.k8s.cni.cncf.io")),
    late_crds: &[
        ("IPPool", "ippools.nv-ipam.nvidia.com"),
        ("CIDRPool", "cidrpools.nv-ipam.nvidia.com"),
        ("NicConfigurationTemplate", "nicconfigurationtemplates.configuration.net.nvidia.com"),
    ],
    ..Operator::changing(super::on_hosts::rails)
};

/// The NIC Configuration Operator asks this operator to drain a node. The chart of the Network
/// Operator includes it, but the package in OpenShift's catalog does not.
pub const MAINTENANCE: Operator = Operator {
    chart: &versions::MAINTENANCE_OPERATOR,
    wave: Wave::Hardware,
    wanted: |c| {
        let (_, pool) = Agent::NicConfigDaemon.pools(c.design).next()?;
        c.design
            .cluster
            .distribution
            .has(Capability::OperatorCatalog)
            .then(|| format!("{}.rdma", pool.at.source))
    },
    catalogued: Some(Catalogued {
        package: &packages::MAINTENANCE_OPERATOR,
        operands: |_, _| Vec::new(),
    }),
    serves: &[Folder::Network],
    existing: Some((Existing::NetworkOperator, "")),
    ..Operator::WITHOUT_EFFECTS
};

fn values(c: &Context) -> Value {
    let runs = |agent: Agent| agent.pools(c.design).next().is_some();
    let mut values = json!({
        "nfd": { "enabled": false, "deployNodeFeatureRules": true },
        "upgradeCRDs": true,
        "sriovNetworkOperator": { "enabled": runs(Agent::SriovConfigDaemon) },
        "maintenanceOperator": { "enabled": runs(Agent::NicConfigDaemon) },
    });
    if runs(Agent::SriovConfigDaemon) {
        values["sriov-network-operator"] = sriov_values(c);
    }

    values["operator"] = json!({ "tolerations": [control_plane_toleration()] });
    if let Some(directories) = CniDirectories::of(c.design) {
        values["operator"]["cniBinDirectory"] = json!(directories.binaries);
        values["operator"]["cniNetworkDirectory"] = json!(directories.configuration);
    }
    values
}

/// The values for the SR-IOV operator subchart.
fn sriov_values(c: &Context) -> Value {
    let mut values = json!({
        "operator": {
            "resourcePrefix": "nvidia.com",
            "admissionControllers": { "enabled": false }
        },
        "sriovOperatorConfig": {
            "deploy": true,
            "configDaemonNodeSelector": { "network.nvidia.com/operator.mofed.wait": "false" }
        },
    });
    for (key, value) in crate::plan::nodes::sriov_daemon_selector(c.design) {
        values["sriovOperatorConfig"]["configDaemonNodeSelector"][key] = value.into();
    }
    if let Some(directories) = CniDirectories::of(c.design) {
        values["operator"]["cniBinPath"] = json!(directories.binaries);
    }

    if !sriov_writes_firmware(c.design) {
        values["sriovOperatorConfig"]["disablePlugins"] = json!(["mellanox"]);
        return values;
    }

    let resets = |ports: Ports| ports.mode.functions().is_some() && ports.needs_firmware_reset();
    if Ports::all(c.design).any(resets) {
        values["sriovOperatorConfig"]["featureGates"] = json!({ "mellanoxFirmwareReset": true });
    }
    values
}
