//! What Volcano reads of a job and its pods. Source: volcano.sh (PodGroup, HyperNode), v1.15.

use crate::language::design::{Controller, Level, PoolId, Workload};
use crate::plan::nodes::PodShape;
use crate::plan::objects::kinds::volcano::NetworkTopology;
use crate::plan::objects::kinds::{StringMap, string_map};
use crate::plan::pods::Cluster;

/// The PodGroup annotation. A Volcano Job sets it automatically.
pub(super) fn pod_metadata(workload: &Workload, shape: &PodShape) -> (StringMap, StringMap) {
    let is_volcano_job = shape.controller == Controller::VolcanoJob;
    (
        StringMap::new(),
        if is_volcano_job {
            StringMap::new()
        } else {
            string_map([("scheduling.k8s.io/group-name", &workload.name)])
        },
    )
}

/// Converts a workload's `place` block to a network topology constraint.
pub fn network_topology(cluster: Cluster, workload: &Workload) -> Option<NetworkTopology> {
    // A replica on one node needs no constraint.
    if workload.is_served() && workload.nodes <= 1 {
        return None;
    }

    let pool = cluster.design.pool_of(workload)?;
    let highest_tier_allowed = workload.place.within.and_then(|level| tier(cluster, pool, level));
    let mode = match (highest_tier_allowed, workload.place.prefer) {
        (Some(_), _) => "hard",
        (None, Some(_)) => "soft",
        (None, None) => return None,
    };
    Some(NetworkTopology { mode, highest_tier_allowed })
}

/// The tier number of a level. The narrowest level is tier 1.
fn tier(cluster: Cluster, pool: PoolId, level: Level) -> Option<i64> {
    tiers(cluster, pool).position(|(other, _)| *other == level).map(|tier| tier as i64 + 1)
}

/// A pool's topology levels above the host level, with their label keys, narrowest first.
pub fn tiers<'a>(cluster: Cluster<'a>, pool: PoolId) -> impl Iterator<Item = &'a (Level, String)> {
    let levels = cluster.nodes.levels[pool].iter();
    levels.filter(|(level, _)| *level != Level::Host).rev()
}
