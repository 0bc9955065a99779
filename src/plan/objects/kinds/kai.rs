//! KAI Scheduler API types for queues and topology.

use super::{custom_resources, parts};

custom_resources! {
    "scheduling.run.ai" / "v2" {
        ClusterResourceScope Queue { spec: QueueSpec }
    }
}

custom_resources! {
    "kai.scheduler" / "v1alpha1" {
        ClusterResourceScope Topology { spec: TopologySpec }
    }
}

parts! {
    QueueSpec {
        parent_queue: Option<String>,
        priority: Option<i64>,
        preempt_min_runtime: Option<&'static str>,
        reclaim_min_runtime: Option<&'static str>,
        resources: Resources,
    }
    Resources { gpu: Share, cpu: Share, memory: Share }
    Share { quota: i64, limit: i64, over_quota_weight: i64 }
    TopologySpec { levels: Vec<Level> }
    Level { node_label: String }
}
