//! Ceph-CSI: the drivers that provision and mount Ceph volumes.

use serde_json::{Value, json};

use super::{Existing, Operator, Wave, all_tolerations, rook, snapshots, spread_replicas};
use crate::language::design::PartKind;
use crate::plan::addons::Context;
use crate::support::base::folder::Folder;
use crate::support::versions;

/// The Ceph-CSI drivers release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::CEPH_CSI,
    wave: Wave::Drivers,
    // Installed whenever Rook is installed.
    wanted: rook::OPERATOR.wanted,
    values,
    reasons: |_| {
        &[
            ("", "Since Rook 1.20, the CSI drivers are a separate Helm release."),
            (
                "/drivers",
                "Configure each driver here, because the chart's per-driver defaults override the \
                operator's defaults.",
            ),
            (
                "/drivers/cephfs/nodePlugin",
                "Run on tainted nodes so that pods there can mount volumes.",
            ),
        ]
    },
    serves: &[Folder::Storage],
    existing: Some((Existing::StorageDrivers, "")),
    ..Operator::changing(super::on_hosts::volumes)
};

fn values(c: &Context) -> Value {
    json!({
        "operatorConfig": {
            "namespace": "rook-ceph",
            "driverSpecDefaults": {
                "imageSet": { "name": "rook-csi-operator-image-set-configmap" }
            }
        },
        "drivers": {
            "cephfs": driver(c, PartKind::Filesystem, "rook-ceph.cephfs.csi.ceph.com"),
            "rbd": driver(c, PartKind::Block, "rook-ceph.rbd.csi.ceph.com"),
            "nfs": { "enabled": false }, "nvmeof": { "enabled": false },
        },
    })
}

fn driver(c: &Context, kind: PartKind, name: &str) -> Value {
    json!({
        "enabled": has_part(c, kind), "name": name, "snapshotPolicy": snapshot_policy(c),
        "nodePlugin": { "priorityClassName": "system-node-critical",
        "tolerations": all_tolerations(c) },
        "controllerPlugin": {
            "priorityClassName": "system-cluster-critical", "replicas": spread_replicas(c)
        },
    })
}

fn has_part(c: &Context, kind: PartKind) -> bool {
    c.design.storages.iter().flat_map(|storage| storage.parts()).any(|part| part.kind == kind)
}

fn snapshot_policy(c: &Context) -> &'static str {
    if snapshots::wanted(c).is_some() { "volumeSnapshot" } else { "none" }
}
