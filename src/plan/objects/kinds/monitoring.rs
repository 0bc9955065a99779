//! Prometheus Operator API types for scrape targets and alert rules.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;

use super::{StringMap, custom_resources, parts};

custom_resources! {
    "monitoring.coreos.com" / "v1" {
        NamespaceResourceScope PodMonitor { spec: PodMonitorSpec }
        NamespaceResourceScope PrometheusRule { spec: PrometheusRuleSpec }
    }
}

parts! {
    PodMonitorSpec {
        namespace_selector: NamespaceSelector, selector: LabelSelector,
        pod_metrics_endpoints: Vec<Endpoint>
    }
    NamespaceSelector { match_names: Vec<String> }
    Endpoint { port: Option<String>, port_number: Option<i64>, interval: &'static str }
    PrometheusRuleSpec { groups: Vec<RuleGroup> }
    RuleGroup { name: String, rules: Vec<Rule> }
    Rule { alert: String, expr: String, r#for: &'static str, labels: StringMap,
        annotations: StringMap }
}
