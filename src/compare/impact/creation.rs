//! The storage settings that apply only when a pool, a daemon or a file system is created. Rook
//! accepts a later change of most of them, but Ceph stays as it is. `aic diff` gives the reason,
//! and `aic rollout` stops.
//!
//! Two more values are set only at creation, but `rollout::storage` has steps for them: the CRUSH
//! location of a host, and the host of a monitor.

use serde_json::Value;

use super::super::fields::{Field, Step};
use super::{Fact, Impact};

const POOLS: &str = "https://github.com/rook/rook/blob/v1.20.6/pkg/daemon/ceph/client/pool.go";
const DISKS: &str = "docs/operations.md";

static POOL_TYPE: Fact = Fact::new(
    &[],
    "",
    Impact::DataLoss,
    "a Ceph pool cannot change its type between replicated and erasure-coded; the data must be \
    migrated to a new pool",
    POOLS,
);
static ERASURE_PROFILE: Fact = Fact::new(
    &[],
    "",
    Impact::DataLoss,
    "the erasure code profile of a Ceph pool is immutable, including its failure domain; the data \
    must be migrated to a new pool",
    POOLS,
);
static MONITOR_SETTING: Fact = Fact::new(
    &[],
    "",
    Impact::Rebuild,
    "the data directory and the addresses of the Ceph monitors are immutable",
    "ceph.rook.io/CephCluster: `DataDirHostPath is immutable`",
);
pub static OTHER_OSDS: Fact = Fact::new(
    &[],
    "",
    Impact::Rebuild,
    "an OSD cannot move to another disk or name; remove one host at a time from the \
    storage, and add it \
    again with its new disks",
    DISKS,
);
pub static OTHER_LOCAL_DISKS: Fact = Fact::new(
    &[],
    "",
    Impact::DataLoss,
    "local volumes cannot move to fewer or other disks, and a striped file system cannot grow; \
    copy the data to a new storage",
    DISKS,
);

pub fn is_refusal(fact: &Fact) -> bool {
    let all = [&POOL_TYPE, &ERASURE_PROFILE, &MONITOR_SETTING, &OTHER_OSDS, &OTHER_LOCAL_DISKS];
    all.into_iter().any(|refusal| std::ptr::eq(refusal, fact))
}

/// The reason why Ceph cannot follow a changed field. `object` is the new version.
pub fn refusal(object: &Value, field: &Field) -> Option<&'static Fact> {
    if object["apiVersion"] != "ceph.rook.io/v1" {
        return None;
    }
    let of_monitors = ["spec.dataDirHostPath", "spec.network.provider", "spec.network.ipFamily"];
    if of_monitors.iter().any(|path| field.path.starts_with(path)) {
        return Some(&MONITOR_SETTING);
    }

    let is_erasure_coded = |pool: &Value| pool.get("erasureCoded").is_some();
    match &field.path.0[..] {
        [.., Step::Key(key)] if key == "erasureCoded" => Some(&POOL_TYPE),
        [.., Step::Key(key), _] if key == "erasureCoded" => Some(&ERASURE_PROFILE),
        [.., Step::Key(key)] if key == "failureDomain" || key == "deviceClass" => {
            let pointer = field.path.pointer();
            is_erasure_coded(object.pointer(pointer.rsplit_once('/')?.0)?)
                .then_some(&ERASURE_PROFILE)
        }
        // A file system gains or loses a whole data pool, but its volumes stay where they are.
        _ => field.old.iter().chain(&field.new).any(is_erasure_coded).then_some(&POOL_TYPE),
    }
}
