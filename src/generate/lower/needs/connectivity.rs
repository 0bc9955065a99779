//! What the gateways need from DNS servers, routers and existing components.

use std::collections::{BTreeMap, BTreeSet};

use crate::generate::Compilation;
use crate::language::design::{
    Balancer, Component, Design, Distribution, Gateway, GatewayController, IssuerWord,
};
use crate::plan::flows::gateway_addresses;

/// The host name of each route, and what it must point to.
pub(crate) fn records(c: &Compilation) -> BTreeMap<String, String> {
    let mut records = BTreeMap::new();
    for route in c.design.routes() {
        if let Some(host) = &route.port.host {
            records.insert(host.clone(), gateway_target(c, route.gateway));
        }
    }
    records
}

/// What the user must configure on routers, hosts and existing components.
pub(crate) fn settings(c: &Compilation) -> BTreeSet<String> {
    let d = &c.design;
    let mut all = BTreeSet::new();
    all.extend(
        d.gateways
            .iter()
            .flat_map(|gateway| [sessions(c, gateway), required_features(d, gateway)])
            .flatten(),
    );
    let has_external_hosts = d.cluster.supplier(Component::Kubernetes).is_owner()
        || d.cluster.distribution == Distribution::Gke;
    if has_external_hosts && d.cluster.proxy.is_some() {
        all.insert("Configure the HTTP proxy on the hosts and in containerd".into());
    }
    all
}

/// The BGP sessions that the user must configure on routers outside the bundle.
fn sessions(c: &Compilation, gateway: &Gateway) -> Option<String> {
    let (bgp, peers) = (gateway.bgp.as_ref()?, c.topology.peers_of(&c.design, gateway));
    let leaves = peers
        .iter()
        .filter(|peer| peer.leaf.is_some())
        .map(|peer| format!("{} (AS {})", peer.address, peer.asn));
    Some(match joined(leaves, "") {
        leaves if leaves.is_empty() => {
            let hosts = gateway.hosts(&c.design).iter().map(|host| &c.design.hosts[*host].name);
            format!(
                "On {} (AS {}), configure BGP sessions with {} (AS {})",
                joined(&bgp.peers, ""),
                bgp.peer_asn,
                joined(hosts, ""),
                bgp.asn
            )
        }
        leaves => {
            format!(
                "On the network's router (AS {}), configure BGP sessions with the leaf switches \
                {leaves}",
                bgp.site_asn
            )
        }
    })
}

/// The features that the user must enable in existing components, which the bundle never changes.
fn required_features(d: &Design, gateway: &Gateway) -> Option<String> {
    let by_cilium =
        gateway.controller == GatewayController::Cilium || gateway.balancer == Balancer::Cilium;
    let by_routes =
        gateway.issuer() == Some(IssuerWord::Acme) && !gateway.controller.reads_ingresses();
    let all = [
        (
            by_cilium && d.cluster.supplier(Component::Cni).is_owner(),
            "Cilium's `gatewayAPI` and L2 or BGP announcements (whichever the gateway uses)",
        ),
        (
            gateway.controller == GatewayController::Traefik
                && d.cluster.supplier(Component::Ingress).is_owner(),
            "Traefik's `providers.kubernetesGateway`",
        ),
        (
            by_routes && d.cluster.supplier(Component::CertManager).is_owner(),
            "cert-manager's `config.gatewayAPI`",
        ),
        (
            gateway.controller == GatewayController::Site,
            "`allowedRoutes` for the workload namespaces on your existing Gateway",
        ),
    ];
    let needed = joined(all.iter().filter(|(applies, _)| *applies).map(|(_, feature)| feature), "");
    (!needed.is_empty()).then(|| format!("For gateway `{}`, enable {needed}", gateway.name))
}

/// The gateway's IP addresses, if they are known before deployment.
pub(crate) fn addresses(c: &Compilation, gateway: &Gateway) -> Vec<String> {
    gateway_addresses(&c.design, &c.topology, gateway).iter().map(ToString::to_string).collect()
}

pub(crate) fn gateway_target(c: &Compilation, gateway: &Gateway) -> String {
    joined(addresses(c, gateway), &format!("the address of gateway {}", gateway.name))
}

pub(crate) fn joined(all: impl IntoIterator<Item = impl ToString>, fallback: &str) -> String {
    let all: Vec<String> = all.into_iter().map(|item| item.to_string()).collect();
    if all.is_empty() { fallback.to_owned() } else { all.join(", ") }
}
