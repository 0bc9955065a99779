//! KEDA 2.20 API types for autoscaling based on a metrics query.

use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscalerBehavior;

use super::{StringMap, custom_resources, parts};

custom_resources! {
    "keda.sh" / "v1alpha1" {
        NamespaceResourceScope ScaledObject { spec: ScaledObjectSpec }
    }
}

parts! {
    ScaledObjectSpec {
        scale_target_ref: ScaleTarget,
        min_replica_count: i64,
        max_replica_count: i64,
        advanced: Advanced,
        triggers: Vec<Trigger>,
    }
    ScaleTarget { api_version: &'static str, kind: &'static str, name: String }
    Advanced { horizontal_pod_autoscaler_config: AutoscalerConfig }
    AutoscalerConfig { behavior: HorizontalPodAutoscalerBehavior }
    Trigger { r#type: &'static str, metric_type: &'static str, metadata: StringMap }
}
