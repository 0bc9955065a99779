//! Announces gateway addresses with MetalLB. Source: metallb.io, "Configuration".

use serde_json::json;

use super::super::{GatewayRoutes, Namespaced, interfaces};
use crate::generate::lower::kinds::gateways::{
    BGPAdvertisement, BGPPeer, IPAddressPool, L2Advertisement,
};
use crate::generate::lower::object::Document;
use crate::support::versions::METALLB;

pub fn objects(ctx: &GatewayRoutes) -> Vec<Document> {
    let (name, hosts) = (ctx.public_name(), json!([{ "matchLabels": ctx.selector() }]));
    let ranges: Vec<String> =
        ctx.gateway.addresses.iter().map(|(a, b)| format!("{a}-{b}")).collect();
    let pool =
        object(ctx, &name, IPAddressPool::of(json!({ "addresses": ranges, "autoAssign": false })));
    let mut spec = json!({ "ipAddressPools": [name], "nodeSelectors": hosts });
    let Some(bgp) = &ctx.gateway.bgp else {
        spec["interfaces"] = json!(interfaces(ctx.input.compilation, ctx.gateway));
        return vec![pool, object(ctx, &name, L2Advertisement::of(spec))];
    };
    let sessions = super::bgp_peers(ctx).into_iter().map(|peer| {
        let spec = json!({
            "myASN": bgp.asn, "peerASN": peer.asn, "peerAddress": peer.address, "holdTime": "9s",
            "nodeSelectors": hosts,
        });
        object(ctx, &format!("aic-{}", peer.address), BGPPeer::of(spec))
    });
    [pool, object(ctx, &name, BGPAdvertisement::of(spec))].into_iter().chain(sessions).collect()
}

fn object(ctx: &GatewayRoutes, name: &str, object: impl Namespaced) -> Document {
    ctx.input.maker.namespaced(&ctx.gateway.at, METALLB.namespace, name, object)
}
