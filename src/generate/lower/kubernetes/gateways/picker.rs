//! Generates Gateway API Inference Extension objects: a model's InferencePool, and the endpoint
//! picker that chooses a replica for each request. Source: the chart and deploy/config in
//! llm-d/llm-d-router v0.10.0.

use k8s_openapi::api::apps::v1::{Deployment, DeploymentSpec};
use k8s_openapi::api::core::v1::{
    Container, GRPCAction, PodSpec, PodTemplateSpec, Probe, ResourceRequirements, Service,
    ServiceAccount, ServicePort, ServiceSpec,
};
use k8s_openapi::api::rbac::v1::{PolicyRule, Role, RoleBinding, RoleRef, Subject};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Value, json};

use super::GatewayRoutes;
use crate::generate::lower::kinds::gateways::InferencePool;
use crate::generate::lower::kinds::{
    amounts, env_from_field, labelled, non_empty, string_map, strings,
};
use crate::generate::lower::object::Document;
use crate::generate::lower::yaml;
use crate::language::design::{Route, Workload};
use crate::plan::flows::member_label;
use crate::plan::objects::kinds::containers::unprivileged;
use crate::support::versions;

const NAME: &str = "app.kubernetes.io/name";
/// The port on which the gateway calls the endpoint picker.
const PORT: i32 = crate::plan::flows::PICKER_PORT;
const HEALTH: i32 = 9003;

/// The InferencePool and endpoint picker of a route. Empty if the port does not set `models`.
pub(super) fn objects(ctx: &GatewayRoutes, route: &Route) -> Vec<Document> {
    if route.port.models.is_empty() {
        return Vec::new();
    }
    let name = route.workload.picker();
    let pool = InferencePool::of(json!({
        "selector": labelled(&member_label(ctx.input.design()), &route.workload.name),
        "targetPorts": [{ "number": route.port.number }],
        "endpointPickerRef": { "name": name, "port": { "number": PORT }, "failureMode": "FailOpen" }
    }));
    vec![
        ctx.route_object(route, &route.workload.name, pool).because(
            "/spec/endpointPickerRef/failureMode",
            "If the endpoint picker is unavailable, requests go to any replica.",
        ),
        ctx.route_object(route, &name, ServiceAccount::default()),
        ctx.route_object(route, &name, role()),
        ctx.route_object(route, &name, binding(route.workload)),
        ctx.route_object(route, &name, deployment(ctx, route.workload)).because(
            "/spec/replicas",
            "The endpoint picker tracks which replica has cached each prompt. Two pickers would \
            each see only half of the prompts.",
        ),
        ctx.route_object(route, &name, service(&name)),
    ]
}

fn role() -> Role {
    let reads = |groups: &[&str], kinds: &[&str]| PolicyRule {
        api_groups: Some(strings(groups.to_vec())),
        resources: Some(strings(kinds.to_vec())),
        verbs: strings(["get", "list", "watch"]),
        ..Default::default()
    };
    let rules = vec![
        reads(&[""], &["pods"]),
        reads(&["inference.networking.k8s.io"], &["inferencepools"]),
        reads(
            &["llm-d.ai", "inference.networking.x-k8s.io"],
            &["inferenceobjectives", "inferencemodelrewrites"],
        ),
    ];
    Role { rules: Some(rules), ..Default::default() }
}

fn binding(workload: &Workload) -> RoleBinding {
    let (name, namespace) = (workload.picker(), Some(workload.namespace.clone()));
    let account =
        Subject { kind: "ServiceAccount".into(), name: name.clone(), namespace, api_group: None };
    let role_ref = RoleRef {
        api_group: "rbac.authorization.k8s.io".to_owned().into(),
        kind: "Role".into(),
        name,
    };
    RoleBinding { role_ref, subjects: Some(vec![account]), ..Default::default() }
}

fn service(name: &str) -> Service {
    let port = ServicePort {
        port: PORT,
        app_protocol: Some("kubernetes.io/h2c".into()),
        ..Default::default()
    };
    let spec = ServiceSpec {
        selector: Some(string_map([(NAME, name)])),
        ports: Some(vec![port]),
        ..Default::default()
    };
    Service { spec: Some(spec), ..Default::default() }
}

fn deployment(ctx: &GatewayRoutes, workload: &Workload) -> Deployment {
    let name = workload.picker();
    let pod = PodSpec {
        service_account_name: Some(name.clone()),
        priority_class_name: ctx.input.design().cluster.priority_class("service"),
        node_selector: Some(ctx.selector()),
        tolerations: non_empty(ctx.tolerations()),
        containers: vec![container(workload)],
        ..Default::default()
    };
    let labels = Some(string_map([(NAME, name.as_str()), ("app.kubernetes.io/managed-by", "aic")]));
    let template = PodTemplateSpec {
        metadata: Some(ObjectMeta { labels, ..Default::default() }),
        spec: Some(pod),
    };
    let spec = DeploymentSpec {
        replicas: Some(1),
        selector: labelled(NAME, &name),
        template,
        ..Default::default()
    };
    Deployment { spec, ..Default::default() }
}

fn container(workload: &Workload) -> Container {
    let service = Some("inference-extension".into());
    let grpc = Some(GRPCAction { port: HEALTH, service, ..Default::default() });
    let requests = Some(amounts(crate::plan::addons::pods::PICKER_REQUESTS));
    Container {
        args: Some(vec![
            format!("--pool-name={}", workload.name),
            format!("--pool-namespace={}", workload.namespace),
            format!("--grpc-health-port={HEALTH}"),
            "--tracing=false".into(),
            "--config-text".into(),
            yaml::text(&configuration(workload)),
        ]),
        env: Some(vec![
            env_from_field("NAMESPACE", "metadata.namespace"),
            env_from_field("POD_NAME", "metadata.name"),
        ]),
        readiness_probe: Some(Probe { grpc, ..Default::default() }),
        resources: Some(ResourceRequirements { requests, ..Default::default() }),
        ..unprivileged("picker", versions::PICKER)
    }
}

/// The plugins that score replicas, with their weights.
const SCORERS: [(&str, i32); 4] = [
    ("queue-scorer", 2),
    ("kv-cache-utilization-scorer", 2),
    ("prefix-cache-scorer", 3),
    ("lora-affinity-scorer", 1),
];

/// The default request parsers, and one that accepts other paths such as `/v1/rerank`.
const PARSERS: [&str; 4] =
    ["openai-parser", "anthropic-parser", "vllmhttp-parser", "passthrough-parser"];

fn configuration(workload: &Workload) -> Value {
    let names = SCORERS
        .iter()
        .map(|(name, _)| *name)
        .chain(["metrics-data-source", "core-metrics-extractor"])
        .chain(PARSERS);
    let mut plugins: Vec<Value> = names.map(|name| json!({ "type": name })).collect();
    let mut profiles = vec![profile("default", None)];
    if workload.prefill_and_decode().is_some() {
        plugins.extend(prefill_decode_plugins());
        profiles = vec![
            profile("prefill", Some("prefill-filter")),
            profile("decode", Some("decode-filter")),
        ];
    }
    json!({
        "apiVersion": "llm-d.ai/v1alpha1", "kind": "EndpointPickerConfig",
        "plugins": plugins, "schedulingProfiles": profiles,
        "requestHandler": { "parsers": PARSERS.map(|name| json!({ "pluginRef": name })) },
    })
}

/// A request skips the prefill replica if the decode replica has already cached the prompt.
fn prefill_decode_plugins() -> [Value; 5] {
    let decider = "prefix-based-pd-decider";
    let deciders = json!({ "deciders": { "prefill": decider } });
    [
        json!({ "type": "approx-prefix-cache-producer" }),
        json!({ "type": "prefill-filter" }),
        json!({ "type": "decode-filter" }),
        json!({ "type": decider, "parameters": { "nonCachedTokens": 16 } }),
        json!({ "type": "disagg-profile-handler", "parameters": deciders }),
    ]
}

fn profile(name: &str, filter: Option<&str>) -> Value {
    let scorers =
        SCORERS.iter().map(|(name, weight)| json!({ "pluginRef": name, "weight": weight }));
    let plugins: Value =
        filter.map(|name| json!({ "pluginRef": name })).into_iter().chain(scorers).collect();
    json!({ "name": name, "plugins": plugins })
}
