//! Generates the Services and PodDisruptionBudgets of long-running workloads.

use k8s_openapi::api::core::v1::{Service, ServicePort, ServiceSpec};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use super::Input;
use crate::language::design::{Addition, Protocol, ServedPort, Workload};
use crate::plan::objects::kinds::{int, labelled, string_map};
use crate::plan::objects::object::Document;
use crate::plan::pods::Template;
use crate::plan::pods::controllers::serving::{
    NAME, fewest_replicas, max_unavailable, serving_labels,
};

/// The Service for the declared ports, or a headless Service for a role without ports.
pub fn service(template: &Template) -> Option<Document> {
    let w = template.workload;
    let Some(first) = w.ports().first() else {
        // The LeaderWorkerSet controller creates a headless Service with this name.
        return (!template.declared.roles().is_empty() && w.nodes == 1).then(|| headless(template));
    };
    let field = format!("port.{}", first.name);
    let origin = (&w.at, field.as_str());
    let object = Service { spec: Some(service_spec(w)), ..Default::default() };
    let service =
        template.cluster.maker().namespaced(origin, &w.namespace, &w.service_name(), object);
    Some(service.label(NAME, &w.name))
}

fn service_spec(w: &Workload) -> ServiceSpec {
    ServiceSpec {
        selector: Some(serving_labels(w)),
        ports: Some(w.ports().iter().map(service_port).collect()),
        ..Default::default()
    }
}

fn service_port(port: &ServedPort) -> ServicePort {
    ServicePort {
        name: Some(port.name.clone()),
        port: int(port.number),
        app_protocol: (port.protocol == Protocol::Grpc).then(|| "kubernetes.io/h2c".into()),
        target_port: Some(IntOrString::String(port.name.clone())),
        ..Default::default()
    }
}

fn headless(template: &Template) -> Document {
    let w = template.workload;
    let spec = ServiceSpec {
        cluster_ip: Some("None".into()),
        selector: Some(string_map([(NAME, &w.name)])),
        ..Default::default()
    };
    template
        .cluster
        .workload_object(w, Service { spec: Some(spec), ..Default::default() })
        .label(NAME, &w.name)
        .because(
            "/spec/clusterIP",
            "The other roles use this headless Service to discover these pods.",
        )
}

/// Limits how many replicas a drain can evict at a time. A single replica gets no
/// PodDisruptionBudget, because it would only block drains.
pub fn disruption_budget(input: &Input, w: &Workload) -> Option<Document> {
    let is_wanted = w.at.set("disruption").is_some() || input.design().adds(Addition::Availability);
    if fewest_replicas(w) < 2 || !is_wanted {
        return None;
    }
    let spec = PodDisruptionBudgetSpec {
        max_unavailable: Some(IntOrString::Int(int(max_unavailable(w)))),
        unhealthy_pod_eviction_policy: Some("AlwaysAllow".into()),
        selector: Some(labelled(NAME, &w.name)),
        ..Default::default()
    };
    let budget = PodDisruptionBudget { spec: Some(spec), ..Default::default() };
    Some(input.workload_object(w, budget).because(
        "/spec/unhealthyPodEvictionPolicy",
        "Prevents a replica that is not ready from blocking a drain.",
    ))
}
