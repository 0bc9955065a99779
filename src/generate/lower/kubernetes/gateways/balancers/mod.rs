//! Load balancers, which deliver traffic for a gateway address to a node.

mod cilium;
mod cloud;
mod metallb;

use serde_json::{Value, json};

use super::GatewayRoutes;
use crate::generate::lower::kinds::{StringMap, string_map};
use crate::generate::lower::object::Document;
use crate::language::design::Balancer;
use crate::plan::topology::peering::Peer;

/// The IP address pool and its L2 or BGP announcements.
pub fn objects(ctx: &GatewayRoutes) -> Vec<Document> {
    match ctx.gateway.balancer {
        Balancer::Cilium => cilium::objects(ctx),
        Balancer::Metallb => metallb::objects(ctx),
        Balancer::K3s | Balancer::Cloud | Balancer::Site => Vec::new(),
    }
}

/// The Service spec fields. If `local` is true, traffic stays on the node that receives it.
pub fn service(ctx: &GatewayRoutes, local: bool) -> Value {
    json!({
        "externalTrafficPolicy": if local { "Local" } else { "Cluster" },
        "loadBalancerSourceRanges": ctx.input.compilation.flows().gateway_clients(ctx.gateway),
        // A NodePort would bypass `loadBalancerSourceRanges`.
        "allocateLoadBalancerNodePorts": ctx.gateway.balancer.announces().then_some(false),
    })
}

/// Annotations of the Service, if it has any.
pub fn annotations(ctx: &GatewayRoutes) -> Option<StringMap> {
    let defaults =
        cloud::annotations(ctx.input.design().cluster.distribution, ctx.gateway.internal);
    let mut all = string_map(defaults.iter().copied());
    all.extend(ctx.gateway.annotations.clone());
    Some(all).filter(|all| !all.is_empty())
}

/// The BGP peers. Empty except for the first BGP gateway, whose sessions all gateways share.
fn bgp_peers(ctx: &GatewayRoutes) -> Vec<Peer> {
    let c = ctx.input.compilation;
    let first = c.design.gateways.iter().find(|gateway| gateway.bgp.is_some());
    first
        .filter(|gateway| gateway.name == ctx.gateway.name)
        .map(|gateway| c.topology.peers_of(&c.design, gateway))
        .unwrap_or_default()
}
