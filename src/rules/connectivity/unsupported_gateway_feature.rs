use std::collections::BTreeSet;

use serde_json::Value;

use super::{Case, gateways};
use crate::k8s::manifests::Object;
use crate::k8s::manifests::{kinds, selectors};
use crate::language::design::GatewayController::{
    self, Agentgateway, Cilium, Nginx, Site, Traefik,
};
use crate::language::design::{
    Auth, Balancer, Capability, Cluster, Cni, Component, Distribution, Gateway, IssuerWord,
    Protocol, Route,
};
use crate::rules::installed::Installed;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, report_all};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1909",
    severity: Severity::Error,
    summary: "gateway `controller` or `balancer` does not support a setting",
    check: Plain(check),
    in_yaml: Open("a route filter that the gateway controller does not support"),
    ..rule!("unsupported-gateway-feature")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.of_kind(&[kinds::INGRESS, kinds::GATEWAY])
            .filter_map(|object| check_manifest(cx, object)),
    );
    let cluster = &cx.design.cluster;
    for gateway in gateways(cx) {
        let cases = [
            &controller_cases(cluster, gateway)[..],
            &balancer_cases(cluster, gateway),
            &coexistence_cases(cx, gateway),
        ]
        .concat();
        super::report_gateway_case(&RULE, gateway, &cases, report);
    }
    report_all(report, cx.design.routes().iter().map(|route| check_route(cluster, route)));
}

/// A controller that can do this authentication, if the route's own controller cannot.
pub(super) fn controller_for(route: &Route, auth: Auth) -> Option<GatewayController> {
    let mut route = Route { service: String::new(), port: route.port.clone(), ..*route };
    route.port.auth = auth;
    let (.., supported) =
        features(&route).into_iter().find(|(is_used, field, ..)| *is_used && *field == "auth")?;
    if supported.contains(&route.gateway.controller) {
        return None;
    }

    supported.first().copied()
}

/// Port features as (is used, field, description, controllers that support it).
fn features(
    route: &Route,
) -> [(bool, &'static str, &'static str, &'static [GatewayController]); 8] {
    let port = &route.port;
    [
        (port.auth == Auth::Keys, "auth", "check API keys", &[Agentgateway]),
        (port.auth == Auth::Login, "auth", "require a login", &[Agentgateway, Traefik, Nginx]),
        (
            !port.from.is_empty(),
            "from",
            "filter source addresses per port",
            &[Agentgateway, Traefik, Nginx],
        ),
        (
            port.max_body.is_some(),
            "max_body",
            "limit the request size",
            &[Agentgateway, Traefik, Nginx],
        ),
        // Traefik's request size limit also buffers the response (traefik/traefik#12869).
        (
            port.max_body.is_some() && route.workload.inference().is_some(),
            "max_body",
            "limit the request size and also stream responses",
            &[Agentgateway, Nginx],
        ),
        (route.is_tcp(), "protocol", "forward TCP", &[Agentgateway]),
        (
            port.protocol == Protocol::Grpc,
            "protocol",
            "forward gRPC",
            &[Agentgateway, Cilium, Traefik, Nginx, Site],
        ),
        (!port.models.is_empty(), "models", "select replicas by model", &[Agentgateway]),
    ]
}

/// Whether the cluster can run a controller, and the controller supports all features of a route.
fn can_serve(cluster: &Cluster, route: &Route, controller: GatewayController) -> bool {
    let is_available = match controller {
        _ if cluster.distribution.has(Capability::Router) => controller.is_sites(),
        Traefik => cluster.distribution.has(Capability::Traefik),
        Cilium => cluster.has_cilium(),
        _ => true,
    };
    is_available
        && features(route)
            .into_iter()
            .all(|(is_used, .., supported)| !is_used || supported.contains(&controller))
}

fn check_route(cluster: &Cluster, route: &Route) -> Option<Diagnostic> {
    let Gateway { name, controller, at, .. } = route.gateway;
    let (_, field, feature, supported) = features(route)
        .into_iter()
        .find(|(is_used, .., supported)| *is_used && !supported.contains(controller))?;

    let usable = supported.iter().filter(|other| can_serve(cluster, route, **other));
    let usable: Vec<&str> = usable.map(|other| other.as_str()).collect();
    let other: String = if field == "auth" {
        "set `auth = own` if the application authenticates users".into()
    } else {
        format!("remove `{field}`")
    };
    Some(
        RULE.diagnostic(format!(
            "gateway `{name}` cannot {feature} with `controller = {controller}`"
        ))
        .at(route.at(field), "required here")
        .at(at.field("controller"), controller.as_str())
        .help(if usable.is_empty() {
            other
        } else {
            format!("set `controller` to `{}`, or {other}", usable.join("` or `"))
        }),
    )
}

fn controller_cases(cluster: &Cluster, gateway: &Gateway) -> [Case; 9] {
    let controller = gateway.controller;
    let has_own_cilium = cluster.installs(Cni::Cilium)
        || cluster.has_cilium() && cluster.supplier(Component::Cni).is_owner();
    let keeps_traefik = cluster.distribution.has(Capability::Traefik)
        && cluster.supplier(Component::Kubernetes).is_owner();
    [
        (
            controller == Cilium && !has_own_cilium,
            "controller",
            "requires Cilium as the CNI, installed after the Gateway API CRDs",
            "set `controller = agentgateway`",
        ),
        (
            controller == Traefik && !cluster.distribution.has(Capability::Traefik),
            "controller",
            "uses the Traefik included in k3s, but the distribution is not k3s",
            "set `controller = ingress` and `namespace` to use an existing ingress controller",
        ),
        (
            !controller.is_sites() && cluster.distribution.has(Capability::Router),
            "controller",
            "would install the Gateway API CRDs, but OpenShift manages them",
            "set `controller` to `ingress` or `site`",
        ),
        (
            controller.is_sites() && controller != Nginx && !gateway.from.is_empty(),
            "from",
            "uses an existing controller, so the bundle cannot enforce `from`",
            "restrict clients in that controller or with `annotations`; for ingress-nginx, set \
            `controller = nginx`",
        ),
        (
            controller == Site && gateway.issues_certificate(),
            "certificate",
            "refers to an existing Gateway, so the bundle cannot issue its certificate",
            "use `certificate : existing`",
        ),
        (
            !controller.is_sites() && gateway.issuer() == Some(IssuerWord::Existing),
            "certificate",
            "is installed by the bundle, so it has no certificate of its own",
            "use `certificate : secret { … }`, or set `controller` to `ingress`, `nginx` or `site`",
        ),
        (
            controller != Site && gateway.listener.is_some(),
            "listener",
            "has no existing Gateway, whose listener it could name",
            "remove `listener`, or set `controller = site`",
        ),
        (
            !controller.is_sites()
                && ["class", "namespace"].iter().any(|field| gateway.at.set(field).is_some()),
            if gateway.at.set("class").is_some() { "class" } else { "namespace" },
            "is installed by the bundle, but `class` and `namespace` apply only to an existing \
            controller",
            "remove the field, or set `controller` to `ingress`, `nginx` or `site`",
        ),
        (
            keeps_traefik && controller != Traefik && gateway.balancer == Balancer::K3s,
            "controller",
            "needs host ports 80 and 443, but the Traefik included in k3s already uses them",
            "set `controller = traefik`, or give the gateway separate `addresses`",
        ),
    ]
}

fn balancer_cases(cluster: &Cluster, gateway: &Gateway) -> [Case; 6] {
    let (balancer, is_cloud) =
        (gateway.balancer, cluster.supplier(Component::CloudServices).is_distribution());
    let assigns_addresses = balancer == Balancer::K3s
        || balancer == Balancer::Cloud && cluster.distribution == Distribution::Eks;
    [
        (
            gateway.controller.is_sites() && balancer != Balancer::Site,
            "balancer",
            "uses an existing controller, which already has a load balancer",
            "remove `balancer`",
        ),
        (
            balancer != Balancer::Site && is_cloud != (balancer == Balancer::Cloud),
            "balancer",
            "has an unsupported `balancer`: EKS, GKE and AKS must use `cloud`, and other \
            clusters cannot use it",
            "remove `balancer`; for another provider's, add `load_balancer` to `existing`",
        ),
        (
            balancer == Balancer::Cilium && !cluster.has_cilium(),
            "balancer",
            "uses the Cilium load balancer, but the CNI is not Cilium",
            "set `balancer = metallb`",
        ),
        (
            balancer == Balancer::K3s && !cluster.distribution.has(Capability::ServiceLb),
            "balancer",
            "uses the k3s load balancer, but the distribution is not k3s",
            "remove `balancer`",
        ),
        (
            assigns_addresses && !gateway.addresses.is_empty(),
            "addresses",
            "sets `addresses`, but its load balancer assigns addresses automatically",
            "remove `addresses`; on EKS, specify Elastic IPs in `annotations`",
        ),
        (
            !balancer.announces() && gateway.bgp.is_some(),
            "bgp",
            "sets `bgp`, but the bundle cannot configure BGP for its load balancer",
            if is_cloud || gateway.controller.is_sites() {
                "remove `bgp`"
            } else {
                "set `balancer` to `cilium` or `metallb`"
            },
        ),
    ]
}

fn coexistence_cases(cx: &Context, gateway: &Gateway) -> [Case; 3] {
    let managed =
        gateways(cx).filter(|other| !other.controller.is_sites() && !gateway.controller.is_sites());
    let earlier: Vec<&Gateway> = managed.take_while(|other| other.name != gateway.name).collect();
    let is_exclusive =
        |other: &Gateway| other.controller == Traefik || other.balancer == Balancer::K3s;
    let listeners: BTreeSet<_> = cx
        .design
        .routes_of(gateway)
        .into_iter()
        .map(|route| (route.outer_port(), route.port.host))
        .into_set();
    [
        (
            earlier.iter().any(|other| is_exclusive(other) || is_exclusive(gateway)),
            "controller",
            "is a second gateway, but the k3s ingress controller and load balancer support only \
            one",
            "use one gateway and set `from` per port, or use `agentgateway` with separate \
            `addresses` per gateway",
        ),
        (
            earlier.iter().any(|other| other.balancer != gateway.balancer),
            "balancer",
            "uses a different load balancer from an earlier gateway, and both would claim all \
            Services",
            "set the same `balancer` on all gateways",
        ),
        (
            listeners.len() > 63 && !gateway.controller.is_sites(),
            "",
            "exceeds the limit of 63 hostname and port combinations per Gateway",
            "move some ports to a second gateway",
        ),
    ]
}

/// Reports an Ingress or Gateway in user manifests that no controller handles.
fn check_manifest(cx: &Context, object: &Object) -> Option<Diagnostic> {
    let classes = controller_classes(cx, object);
    let field =
        if object.is(kinds::INGRESS) { "spec.ingressClassName" } else { "spec.gatewayClassName" };
    let is_handled = may_have_other_controllers(cx)
        || fits_a_class(object, field, &classes)
        || has_chart(cx, object.root.str(field));
    (object.is_read() && !is_handled)
        .then(|| no_controller(object, field).help(suggest_class(&classes, object)))
}

fn may_have_other_controllers(cx: &Context) -> bool {
    may_come_with_controller(&cx.design.cluster)
        || gateways(cx).any(|gateway| gateway.controller.is_sites())
        || cx.of_kind(&[kinds::INGRESS_CLASS, kinds::GATEWAY_CLASS]).next().is_some()
}

fn may_come_with_controller(cluster: &Cluster) -> bool {
    cluster.supplier(Component::CloudServices).is_distribution()
        || !cluster.components_of_site().is_empty()
        // The bundle turns off the controller of RKE2.
        || cluster.distribution.has(Capability::Router)
}

/// Of the bundle's controllers, only Traefik also reads Ingresses.
fn controller_classes<'a>(cx: &'a Context, object: &Object) -> Vec<&'a str> {
    let k3s_class = cx.design.has_packaged_traefik().then_some("traefik");
    if object.is(kinds::INGRESS) {
        return Vec::from_iter(k3s_class);
    }

    gateways(cx).map(|gateway| gateway.controller.as_str()).chain(k3s_class).collect()
}

/// The objects of a chart are unknown, but a controller is named after its class.
fn has_chart(cx: &Context, class: &str) -> bool {
    !class.is_empty()
        && cx.design.own_charts().flat_map(|addon| &addon.chart).any(|chart| chart.contains(class))
}

/// Reports a route that no listener of its generated Gateway admits.
pub(in crate::rules) fn check_listeners(cx: &Context, installed: &Installed, report: &mut Report) {
    for route in cx.objects().filter(|object| kinds::GATEWAY.groups.contains(&object.group())) {
        for parent in route.root.all("spec.parentRefs.*") {
            let namespace = parent.text_at(&["namespace"]).unwrap_or(&route.home);
            let is_named = |gateway: &&Value| {
                gateway["metadata"]["name"] == parent.str("name")
                    && gateway["metadata"]["namespace"] == namespace
            };
            let Some(gateway) = installed.of_kind(kinds::GATEWAY).find(is_named) else { continue };

            let section = parent.text_at(&["sectionName"]);
            let listeners = gateway["spec"]["listeners"].as_array().into_iter().flatten();
            let mut listeners =
                listeners.filter(|listener| section.is_none_or(|name| listener["name"] == name));
            if !listeners.any(|listener| admits(listener, namespace, route)) {
                let message =
                    format!("no listener of gateway `{}` admits {route}", parent.str("name"));
                let found =
                    RULE.diagnostic_at(parent.span, message).with_severity(Severity::Warning);
                report.push(
                    found
                        .why("the listeners serve only the hostnames and namespaces of the design")
                        .help(USE_PORT),
                );
            }
        }
    }
}

const USE_PORT: &str = "expose the application with the `port` of an `addon` or a workload";

fn admits(listener: &Value, home: &str, route: &Object) -> bool {
    let allowed = &listener["allowedRoutes"]["namespaces"];
    let has_namespace = match allowed["from"].as_str() {
        Some("All") => true,
        Some("Selector") => selectors::selects(&allowed["selector"], |key| {
            (key == "kubernetes.io/metadata.name").then_some(&*route.home)
        }),
        _ => route.home == home,
    };

    let covers = |pattern: &str, name: &str| {
        pattern.strip_prefix('*').map_or(pattern == name, |end| name.ends_with(end))
    };
    let has_hostname = listener["hostname"].as_str().is_none_or(|hostname| {
        let mut names = route.root.all("spec.hostnames.*").map(|name| name.as_str());
        names.len() == 0 || names.any(|name| covers(hostname, name) || covers(name, hostname))
    });
    has_namespace && has_hostname
}

fn fits_a_class(object: &Object, field: &str, classes: &[&str]) -> bool {
    classes.iter().any(|class| object.root.str(field).contains(class) || !object.root.has(field))
}

fn no_controller(object: &Object, field: &str) -> Diagnostic {
    RULE.diagnostic_at(
        object.root.span_at(field),
        format!("no controller in the bundle handles {object}"),
    )
    .with_severity(Severity::Warning)
}

fn suggest_class(classes: &[&str], object: &Object) -> String {
    match classes.first() {
        Some(class) => format!("use the class `{class}`"),
        None if object.is(kinds::INGRESS) => {
            format!(
                "{USE_PORT}, or set `existing = [ingress]` if you install a controller yourself"
            )
        }
        None => "add a `gateway` to the design, or set `existing = [ingress]` if you install a \
            controller yourself"
            .into(),
    }
}
