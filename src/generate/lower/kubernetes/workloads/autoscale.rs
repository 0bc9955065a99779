//! Generates a KEDA ScaledObject, or a HorizontalPodAutoscaler that runs the same query through
//! Prometheus Adapter.

use k8s_openapi::api::autoscaling::v2::{
    CrossVersionObjectReference, ExternalMetricSource, HPAScalingPolicy, HPAScalingRules,
    HorizontalPodAutoscaler, HorizontalPodAutoscalerBehavior, HorizontalPodAutoscalerSpec,
    MetricIdentifier, MetricSpec, MetricTarget,
};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use super::super::super::kinds::keda::{
    Advanced, AutoscalerConfig, ScaleTarget, ScaledObject, ScaledObjectSpec, Trigger,
};
use super::super::super::kinds::{int, string_map};
use super::super::super::metrics::{external_name, prometheus, query};
use super::super::super::object::Document;
use super::super::{Input, Namespaced};
use crate::language::design::{Autoscale, Autoscaler, Controller, Metric, Workload};

const BEHAVIOUR_REASON: &str =
    "Scales up immediately and down slowly, because a model takes minutes to load.";

/// The scale-up and scale-down rates.
fn behaviour() -> HorizontalPodAutoscalerBehavior {
    HorizontalPodAutoscalerBehavior {
        scale_up: Some(single_pod_rules(0, 60)),
        scale_down: Some(single_pod_rules(600, 300)),
    }
}

/// Scales by one replica every `seconds`, with a stabilization window of `window` seconds.
fn single_pod_rules(window: i32, seconds: i32) -> HPAScalingRules {
    let policy = HPAScalingPolicy { type_: "Pods".into(), value: 1, period_seconds: seconds };
    HPAScalingRules {
        stabilization_window_seconds: Some(window),
        policies: Some(vec![policy]),
        ..Default::default()
    }
}

/// The ScaledObject or HorizontalPodAutoscaler for all `autoscale` blocks of a workload. It follows
/// the metric that asks for the most replicas, so the highest limits apply too.
pub(super) fn lower(
    input: &Input,
    workload: &Workload,
    controller: Controller,
) -> Option<Document> {
    let blocks = workload.autoscale();
    let min = blocks.iter().map(|block| block.min).max()?;
    let max = blocks.iter().map(|block| block.max).max()?;

    let scaled = ScaledWorkload { input, workload, min, max, controller };
    let document = match input.design().cluster.autoscaler {
        Autoscaler::Keda => scaled.scaled_object(),
        Autoscaler::Hpa => scaled.hpa(),
    };
    let at = workload.at.set("autoscale.max");
    Some(document.from("/spec/maxReplicaCount", at).from("/spec/maxReplicas", at))
}

/// An autoscaled workload and its controller.
struct ScaledWorkload<'a> {
    input: &'a Input<'a>,
    workload: &'a Workload,
    min: i64,
    max: i64,
    controller: Controller,
}

impl ScaledWorkload<'_> {
    fn scaled_object(&self) -> Document {
        let spec = ScaledObjectSpec {
            scale_target_ref: self.scale_target(),
            min_replica_count: self.min,
            max_replica_count: self.max,
            advanced: Advanced {
                horizontal_pod_autoscaler_config: AutoscalerConfig { behavior: behaviour() },
            },
            triggers: self.workload.autoscale().iter().map(|block| self.trigger(block)).collect(),
        };
        self.object(ScaledObject { spec, ..Default::default() })
            .because("/spec/advanced/horizontalPodAutoscalerConfig/behavior", BEHAVIOUR_REASON)
    }

    fn scale_target(&self) -> ScaleTarget {
        ScaleTarget {
            api_version: self.controller.api_version(),
            kind: self.controller.kind(),
            name: self.workload.name.clone(),
        }
    }

    fn hpa(&self) -> Document {
        let spec = HorizontalPodAutoscalerSpec {
            scale_target_ref: self.reference(),
            min_replicas: Some(int(self.min)),
            max_replicas: int(self.max),
            metrics: Some(
                self.workload.autoscale().iter().map(|block| self.metric(block)).collect(),
            ),
            behavior: Some(behaviour()),
        };
        self.object(HorizontalPodAutoscaler { spec, ..Default::default() })
            .because("/spec/behavior", BEHAVIOUR_REASON)
            .because(
                "/spec/metrics",
                "install/prometheus-adapter defines the query for this metric.",
            )
    }

    fn reference(&self) -> CrossVersionObjectReference {
        let target = self.scale_target();
        CrossVersionObjectReference {
            api_version: Some(target.api_version.into()),
            kind: target.kind.into(),
            name: target.name,
        }
    }

    fn object(&self, object: impl Namespaced) -> Document {
        let w = self.workload;
        self.input.maker.namespaced((&w.at, "autoscale"), &w.namespace, &w.name, object)
    }

    fn trigger(&self, block: &Autoscale) -> Trigger {
        let mut query = query(self.input.design(), self.workload, block.metric);
        if self.min == 0 {
            query += &format!(" or max({}) == 0", self.replica_series());
        }

        let metadata = string_map([
            ("serverAddress", prometheus(&self.input.design().cluster)),
            ("query", query),
            ("threshold", block.target.to_string()),
            // KEDA would read a missing metric as zero load.
            ("ignoreNullValues", "false".into()),
        ]);
        Trigger { r#type: "prometheus", metric_type: target_type(block), metadata }
    }

    /// The desired replicas in kube-state-metrics. The leaders of a LeaderWorkerSet belong to a
    /// StatefulSet with its name.
    fn replica_series(&self) -> String {
        let Workload { namespace, name, .. } = self.workload;
        let (series, label) = match self.controller {
            Controller::Deployment => ("kube_deployment_spec_replicas", "deployment"),
            _ => ("kube_statefulset_replicas", "statefulset"),
        };
        format!("{series}{{namespace=\"{namespace}\", {label}=\"{name}\"}}")
    }

    fn metric(&self, block: &Autoscale) -> MetricSpec {
        let name = external_name(self.workload, block.metric);
        let metric = MetricIdentifier { name, selector: None };
        let external = ExternalMetricSource { metric, target: target(block) };
        MetricSpec { type_: "External".into(), external: Some(external), ..Default::default() }
    }
}

/// Whether the metric is already an average. Other metrics are totals, which the autoscaler divides
/// by the replica count.
fn is_average(block: &Autoscale) -> bool {
    block.metric == Metric::GpuUtilisation
}

fn target_type(block: &Autoscale) -> &'static str {
    if is_average(block) { "Value" } else { "AverageValue" }
}

fn target(block: &Autoscale) -> MetricTarget {
    let amount = Quantity(block.target.to_string());
    let (value, average_value) =
        if is_average(block) { (Some(amount), None) } else { (None, Some(amount)) };
    MetricTarget { type_: target_type(block).into(), value, average_value, ..Default::default() }
}
