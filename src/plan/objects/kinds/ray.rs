//! KubeRay API types for a RayJob and its Ray cluster.

use k8s_openapi::api::core::v1::PodTemplateSpec;

use super::{StringMap, custom_resources, parts};

custom_resources! {
    "ray.io" / "v1" {
        NamespaceResourceScope RayJob { spec: RayJobSpec }
    }
}

parts! {
    RayJobSpec {
        entrypoint: String,
        submission_mode: &'static str,
        backoff_limit: i64,
        shutdown_after_job_finishes: bool,
        ttl_seconds_after_finished: i64,
        ray_cluster_spec: RayClusterSpec,
    }
    RayClusterSpec { head_group_spec: HeadGroup, worker_group_specs: Vec<WorkerGroup> }
    HeadGroup { ray_start_params: StringMap, template: PodTemplateSpec }
    WorkerGroup {
        group_name: &'static str,
        replicas: i64,
        min_replicas: i64,
        max_replicas: i64,
        num_of_hosts: Option<i64>,
        scale_strategy: Option<StringMap>,
        ray_start_params: StringMap,
        template: PodTemplateSpec,
    }
}
