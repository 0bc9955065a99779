use super::unsupported_gateway_feature::controller_for;
use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::{Auth, Route};
use crate::plan::nodes::grants::most_gpus;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule, report_all};
use crate::support::base::Span;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1908",
    severity: Severity::Error,
    summary: "port is exposed without authentication",
    check: Plain(check),
    opposite: By(&super::blocked_source_range::RULE),
    on_manifests: &[Standalone],
    ..rule!("unauthenticated-endpoint")
};

/// Keywords in image names that identify the model servers of manifests, which have no `auth`.
const SERVERS: &[&str] = &[
    "vllm",
    "sglang",
    "ollama",
    "tritonserver",
    "tgi",
    "inference",
    "llama",
    "litellm",
    "nim",
    "torchserve",
    "localai",
];
fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.of_kind(&[kinds::SERVICE]).filter_map(|service| check_manifest(cx, service)));
    report_all(report, cx.design.routes().iter().map(check_route));
}

fn check_route(route: &Route) -> Option<Diagnostic> {
    let kind = match with_gpus(route) {
        Some(kind) => kind,
        None if route.port.auth == Auth::None => return unstated(route),
        None => "a service",
    };
    let disables_token = |word: &String| {
        word.split(' ').any(|part| part.trim_end_matches(['\'', '"']).ends_with(".token="))
    };
    let mut words = route.workload.command.iter().chain(&route.workload.args);
    let label = match route.port.auth {
        Auth::None => "no authentication",
        Auth::Own
            if words.clone().any(disables_token)
                && !words.any(|word| word.contains("hashed_password")) =>
        {
            "the command disables token authentication"
        }
        Auth::Own | Auth::Keys | Auth::Login => return None,
    };

    Some(
        RULE.diagnostic(format!(
            "`{}` is {kind}, but gateway `{}` exposes it without authentication",
            route.service, route.gateway.name
        ))
        .at(route.at("auth"), label)
        .why(
            "any machine in the allowed source ranges can use the workload's GPUs and read its \
            data",
        )
        .help(help(route, Auth::Keys)),
    )
}

/// Names everything that the authentication needs, so that following the help causes no error.
fn help(route: &Route, auth: Auth) -> String {
    let (gateway, mut help) = (route.gateway, format!("set `auth = {auth}`"));
    if let Some(controller) = controller_for(route, auth) {
        help += &format!(" and give the gateway `controller = {controller}`");
    }
    help += match route.port.auth {
        Auth::Own => ", or let the application require its token",
        _ => ", or set `auth = own` if the application authenticates users",
    };

    if gateway.certificate.is_none() && !gateway.controller.is_sites() {
        help += "; to protect the credentials, also give the gateway a `certificate` and \
        the port a `host`";
    }
    help
}

/// Describes a workload for which `auth = none` is no choice.
fn with_gpus(Route { workload, .. }: &Route) -> Option<&'static str> {
    if workload.inference().is_some() {
        return Some("a model server");
    }
    (most_gpus(workload) > 0).then_some("a service with GPUs")
}

/// The help is not an edit, because only the user knows whether the service may be open.
fn unstated(route: &Route) -> Option<Diagnostic> {
    if route.workload.at.set(&format!("{}.auth", route.port.key)).is_some() {
        return None;
    }

    let (service, gateway) = (&route.service, &route.gateway.name);
    let choices = if route.is_tcp() { "`own`" } else { "`login`, `keys` or `own`" };
    Some(
        RULE.diagnostic(format!(
            "gateway `{gateway}` exposes `{service}`, whose port states no `auth`"
        ))
        .at(route.at("expose"), "exposed here")
        .why("every client that reaches the gateway could use the service")
        .help(format!(
            "give the port an `auth` of {choices}, or of `none` if the service is public"
        )),
    )
}

/// Reports a Service in user manifests that exposes a model server whose pods set no API key.
fn check_manifest(cx: &Context, service: &Object) -> Option<Diagnostic> {
    let at = external_type_span(service).or_else(|| {
        cx.of_kind(&[kinds::INGRESS]).find_map(|ingress| ingress_backend_span(service, ingress))
    })?;
    let [server] = cx.backends(service).first()?.containers().0 else { return None };
    if !is_model(server) || may_require_key(server) {
        return None;
    }

    let message = format!("{service} exposes a model server without authentication");
    Some(
        RULE.diagnostic_at(at, message)
            .with_severity(Severity::Warning)
            .help("set an API key on the server, or use a gateway that requires API keys"),
    )
}

fn external_type_span(service: &Object) -> Option<Span> {
    service
        .root
        .get_path("spec.type")
        .filter(|kind| ["NodePort", "LoadBalancer"].contains(&kind.as_str()))
        .map(|kind| kind.span)
}

/// Skips an Ingress with annotations, because they may configure authentication.
fn ingress_backend_span(service: &Object, ingress: &Object) -> Option<Span> {
    let is_plain = ingress.home == service.home && !ingress.root.has("metadata.annotations.*");
    let mut names = ingress.root.all("spec.rules.*.http.paths.*.backend.service.name");
    names.find(|name| is_plain && name.as_str() == service.name).map(|name| name.span)
}

fn is_model(server: &Node) -> bool {
    server.str("image").split(['/', ':', '-']).any(|word| SERVERS.contains(&word))
}

fn may_require_key(server: &Node) -> bool {
    server.has("envFrom")
        || server.json().to_string().to_lowercase().replace('-', "_").contains("api_key")
}
