//! Configures the Cilium gateway, which uses the Envoy proxy that already runs on each node.
//! Source: docs.cilium.io, "Gateway API Support" and "GatewayClass Parameters Support".

use serde_json::json;

use super::{GatewayRoutes, api, balancers};
use crate::generate::lower::kinds::gateways::{CiliumGatewayClassConfig, GatewayClass};
use crate::generate::lower::object::Document;
use crate::language::design::GATEWAYS;

/// Each gateway gets a GatewayClass, because Cilium configures the Service per class.
pub fn gateway_objects(ctx: &GatewayRoutes) -> Vec<Document> {
    let settings =
        CiliumGatewayClassConfig::of(json!({ "service": balancers::service(ctx, false) }));
    let class = GatewayClass::of(json!({
        "controllerName": "io.cilium/gateway-controller",
        "parametersRef": {
            "group": "cilium.io", "kind": "CiliumGatewayClassConfig",
            "name": ctx.gateway.name, "namespace": GATEWAYS,
        },
    }));
    let name = ctx.public_name();
    let infrastructure = balancers::annotations(ctx).map(|all| json!({ "annotations": all }));
    let mut all = vec![
        ctx.gateway_object("", settings),
        ctx.input.maker.cluster(&ctx.gateway.at, &name, class),
    ];
    all.extend(api::gateway(ctx, &name, infrastructure.into()));
    all
}
