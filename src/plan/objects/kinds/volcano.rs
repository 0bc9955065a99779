//! Volcano API types.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::PodTemplateSpec;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::{custom_resources, parts};

custom_resources! {
    "scheduling.volcano.sh" / "v1beta1" {
        ClusterResourceScope Queue { spec: QueueSpec }
        NamespaceResourceScope PodGroup { spec: PodGroupSpec }
    }
}

custom_resources! {
    "batch.volcano.sh" / "v1alpha1" {
        NamespaceResourceScope Job { spec: JobSpec }
    }
}

custom_resources! {
    "topology.volcano.sh" / "v1alpha1" {
        ClusterResourceScope HyperNode { spec: HyperNodeSpec }
    }
}

parts! {
    JobSpec {
        queue: String,
        scheduler_name: &'static str,
        priority_class_name: Option<String>,
        min_available: i64,
        max_retry: i64,
        network_topology: Option<NetworkTopology>,
        plugins: BTreeMap<&'static str, Vec<&'static str>>,
        policies: Vec<Policy>,
        tasks: Vec<Task>,
    }
    Policy { events: Vec<&'static str>, action: &'static str }
    Task {
        name: &'static str, replicas: i64, min_available: i64, max_retry: i64,
        partition_policy: Option<PartitionPolicy>,
        template: PodTemplateSpec
    }
    PartitionPolicy {
        total_partitions: i64, partition_size: i64, network_topology: Option<NetworkTopology>
    }
    QueueSpec {
        reclaimable: bool,
        priority: Option<i64>,
        capability: Option<BTreeMap<String, Quantity>>,
        deserved: BTreeMap<String, Quantity>,
        guarantee: Option<Guarantee>,
    }
    Guarantee { resource: BTreeMap<String, Quantity> }
    PodGroupSpec {
        min_member: i64,
        min_resources: BTreeMap<String, Quantity>,
        queue: String,
        priority_class_name: Option<String>,
        network_topology: Option<NetworkTopology>,
        sub_group_policy: Option<Vec<SubGroupPolicy>>,
    }
    SubGroupPolicy {
        name: &'static str,
        sub_group_size: i64,
        min_sub_groups: i64,
        label_selector: LabelSelector,
        match_label_keys: Vec<&'static str>,
        network_topology: Option<NetworkTopology>,
    }
    NetworkTopology { mode: &'static str, highest_tier_allowed: Option<i64> }
    HyperNodeSpec { tier: i64, tier_name: String, members: Vec<Member> }
    Member {
        #[serde(rename = "type")]
        kind: &'static str,
        selector: MemberSelector,
    }
    MemberSelector { label_match: Option<LabelSelector>, exact_match: Option<Exact> }
    Exact { name: String }
}
