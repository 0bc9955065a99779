//! Rook: the Ceph operator.

use serde_json::{Value, json};

use super::{Existing, Operator, Wave, for_storage};
use crate::plan::addons::Context;
use crate::support::versions;

/// The Rook release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::ROOK,
    wave: Wave::Storage,
    wanted: |c| for_storage(c, |storage| storage.ceph().is_some()),
    values,
    reasons: |_| {
        &[
            (
                "/enableDiscoveryDaemon",
                "Discovery is not needed, because the design declares the disks.",
            ),
            (
                "/disableDeviceHotplug",
                "A newly inserted disk does not become an OSD until you add it to the design.",
            ),
        ]
    },
    existing: Some((Existing::StorageDrivers, "")),
    ..Operator::changing(super::on_hosts::osds)
};

fn values(c: &Context) -> Value {
    json!({
        "crds": { "enabled": true }, "csi": { "installCsiOperator": true },
        "enableDiscoveryDaemon": false, "disableDeviceHotplug": true,
        "monitoring": { "enabled": c.design.cluster.observability },
        "resources": {
            "requests": { "cpu": "200m", "memory": "128Mi" }, "limits": { "memory": "512Mi" }
        },
        "tolerations": [],
    })
}
