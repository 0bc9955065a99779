//! CiliumNetworkPolicies for the flows that a NetworkPolicy cannot express.

use serde_json::{Value, json};

use super::rule::selector;
use crate::generate::lower::kinds::gateways::CiliumNetworkPolicy;
use crate::plan::flows::{Entity, Flow, Peer, Port};

pub(super) fn is_needed(flow: &Flow) -> bool {
    flow.destinations.iter().any(|peer| matches!(peer, Peer::Name(_) | Peer::Entity(_)))
}

/// The egress policy for flows that have the same source.
pub(super) fn egress(flows: &[&Flow]) -> Option<CiliumNetworkPolicy> {
    let pods = selector(&flows.first()?.source);

    let mut rules = Vec::new();
    for flow in flows {
        let mut names = Vec::new();
        for peer in &flow.destinations {
            match peer {
                Peer::Name(name) if name.starts_with('*') => {
                    names.push(json!({ "matchPattern": name }))
                }
                Peer::Name(name) => names.push(json!({ "matchName": name })),
                Peer::Entity(entity) => rules.push(entity_rule("toEntities", *entity, &flow.ports)),
                _ => {}
            }
        }
        if !names.is_empty() {
            rules.extend([dns_proxy_rule(), json!({ "toFQDNs": names })]);
        }
    }
    Some(CiliumNetworkPolicy::of(json!({ "endpointSelector": pods, "egress": rules })))
}

pub(super) fn ingress(source: Entity, flow: &Flow) -> CiliumNetworkPolicy {
    let pods = selector(&flow.destinations[0]);
    let rule = entity_rule("fromEntities", source, &flow.ports);
    CiliumNetworkPolicy::of(json!({ "endpointSelector": pods, "ingress": [rule] }))
}

fn entity_rule(direction: &str, entity: Entity, ports: &[Port]) -> Value {
    let mut rule = json!({ direction: entity.cilium_names() });
    if !ports.is_empty() {
        let entry = |number: i32| json!({ "port": number.to_string(), "protocol": "TCP" });
        let entries = Vec::from_iter(ports.iter().filter_map(Port::number).map(entry));
        rule["toPorts"] = json!([{ "ports": entries }]);
    }
    rule
}

/// Cilium learns the addresses of names from DNS responses.
fn dns_proxy_rule() -> Value {
    let servers =
        json!({ "k8s:io.kubernetes.pod.namespace": "kube-system", "k8s-app": "kube-dns" });
    let dns_rules = json!({ "dns": [{ "matchPattern": "*" }] });
    json!({
        "toEndpoints": [{ "matchLabels": servers }],
        "toPorts": [{ "ports": [{ "port": "53", "protocol": "ANY" }], "rules": dns_rules }],
    })
}
