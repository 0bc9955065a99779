//! Shared helpers for building pods.

use k8s_openapi::api::apps::v1::{DaemonSet, DaemonSetSpec};
use k8s_openapi::api::core::v1::{ConfigMap, PodSpec, PodTemplateSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use super::super::kinds::{labelled, string_map};

/// A DaemonSet that selects its pods with `label=name`.
pub(super) fn daemon_set(label: &str, name: &str, pod: PodSpec) -> DaemonSet {
    let labels = Some(string_map([(label, name)]));
    let metadata = Some(ObjectMeta { labels, ..Default::default() });
    let spec = DaemonSetSpec {
        selector: labelled(label, name),
        template: PodTemplateSpec { metadata, spec: Some(pod) },
        ..Default::default()
    };
    DaemonSet { spec, ..Default::default() }
}

/// A ConfigMap that holds one file.
pub(super) fn file_config_map(name: impl Into<String>, text: impl Into<String>) -> ConfigMap {
    ConfigMap { data: Some(string_map([(name, text)])), ..Default::default() }
}
