//! Configures the Traefik packaged with k3s. Sources: docs.k3s.io, "Networking Services"; the
//! values of traefik/traefik-helm-chart v40.1.0.

use serde_json::{Value, json};

use super::{GatewayRoutes, LABEL, api, balancers, longest};
use crate::generate::lower::kinds::gateways::{Middleware, without_nulls};
use crate::generate::lower::kinds::rancher::{HelmChartConfig, HelmChartConfigSpec};
use crate::generate::lower::object::Document;
use crate::generate::lower::yaml;
use crate::language::design::{Existing, Route};

pub fn gateway_objects(ctx: &GatewayRoutes) -> Vec<Document> {
    let config = (!ctx.input.has(Existing::Ingress)).then(|| settings(ctx));
    config.into_iter().chain(api::gateway(ctx, "traefik", Value::Null)).collect()
}

fn settings(ctx: &GatewayRoutes) -> Document {
    let mut values = without_nulls(values(ctx));
    if let Some(release) = ctx.input.compilation.addons.find("traefik") {
        crate::plan::objects::merge::values(&mut values, &release.values);
    }
    let spec = HelmChartConfigSpec { values_content: yaml::text(&values) };
    let chart = HelmChartConfig { spec, ..Default::default() };
    ctx.input.maker.namespaced(&ctx.gateway.at, "kube-system", "traefik", chart).because(
        "/spec/valuesContent",
        "Runs a pod on every node that receives traffic, to preserve the client IP address. The \
        read timeout allows long uploads.",
    )
}

fn values(ctx: &GatewayRoutes) -> Value {
    let time = format!("{}s", longest(ctx.input.design()));
    let port = json!({ "transport": { "respondingTimeouts": { "readTimeout": time } } });
    json!({
        "providers": { "kubernetesGateway": { "enabled": true } }, "gateway": { "enabled": false },
        "deployment": { "kind": "DaemonSet" },
        "nodeSelector": ctx.selector(), "tolerations": ctx.tolerations(),
        "service": {
            "labels": { LABEL: ctx.gateway.name }, "annotations": balancers::annotations(ctx),
            "spec": { "externalTrafficPolicy": "Local", "loadBalancerIP": ctx.gateway.address() },
        },
        "ports": { "web": port, "websecure": port },
    })
}

/// A route, with one Middleware per restriction: source ranges, authentication and body size.
pub fn route(ctx: &GatewayRoutes, route: &Route) -> Vec<Document> {
    let (mut all, mut filters) = (Vec::new(), Vec::new());
    for (suffix, spec) in middlewares(ctx, route).into_iter().flatten() {
        let name = format!("{}-{suffix}", route.name());
        all.push(ctx.route_object(route, &name, Middleware::of(spec)));
        let reference = json!({ "group": "traefik.io", "kind": "Middleware", "name": name });
        filters.push(json!({ "type": "ExtensionRef", "extensionRef": reference }));
    }
    all.push(api::route(ctx, route, &filters));
    all
}

fn middlewares(ctx: &GatewayRoutes, route: &Route) -> [Option<(&'static str, Value)>; 3] {
    let ranges = Some(ctx.clients(route)).filter(|ranges| !ranges.is_empty());
    let size = route.port.max_body.map(|size| size.whole() as i64);
    [
        ranges.map(|all| ("from", json!({ "ipAllowList": { "sourceRange": all } }))),
        route.secret().map(|name| {
            ("login", json!({ "basicAuth": { "secret": name, "removeHeader": true } }))
        }),
        size.map(|size| ("size", json!({ "buffering": { "maxRequestBodyBytes": size } }))),
    ]
}
