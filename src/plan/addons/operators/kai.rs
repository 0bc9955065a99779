//! KAI Scheduler. Source: its chart at v0.18.13.

use serde_json::json;

use super::{Existing, Operator, Wave, for_scheduler};
use crate::language::design::Scheduler;
use crate::support::base::folder::Folder;
use crate::support::versions;

/// The KAI Scheduler release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::KAI,
    wave: Wave::Queues,
    wanted: |c| for_scheduler(c, Scheduler::Kai),
    values: |c| {
        let mut values = json!({
            "global": { "leaderElection": true, "gpuSharing": false },
            "podgrouper": { "args": { "gangScheduleDeployment": false } },
            "defaultQueue": { "createDefaultQueue": false },
            "scheduler": {
                "args": {
                    "update-pod-eviction-condition": "true",
                    "allow-consolidating-reclaim": "false"
                },
                "actions": { "consolidation": { "enabled": false } }
            }
        });
        if !c.design.uses_priorities() {
            values["scheduler"]["actions"]["preempt"] = json!({ "enabled": false });
        }
        values
    },
    reasons: |_| {
        &[
            ("/global/gpuSharing", "Only the design's pools decide whether GPUs are shared."),
            ("/podgrouper", "KAI starts and evicts each replica of a Deployment separately."),
            ("/defaultQueue", "Use only the design's queues, which are in kubernetes/scheduling."),
            (
                "/scheduler/args/update-pod-eviction-condition",
                "Marks evicted pods, so that their jobs do not count a failure.",
            ),
            (
                "/scheduler/actions/preempt",
                "No workload sets a priority. KAI would rank them by the PriorityClass of their \
                kind.",
            ),
            (
                "/scheduler/actions",
                "Consolidation would evict jobs that are within their quota, to move them.",
            ),
        ]
    },
    serves: &[Folder::Scheduling],
    existing: Some((Existing::Scheduler, "queues.scheduling.run.ai")),
    ..Operator::WITHOUT_EFFECTS
};
