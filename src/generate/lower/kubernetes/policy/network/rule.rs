//! Converts the parts of a flow to the types of the NetworkPolicy API.

use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicyEgressRule, NetworkPolicyIngressRule, NetworkPolicyPeer,
    NetworkPolicyPort,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;

use crate::generate::lower::kinds::{labelled, non_empty};
use crate::plan::flows::{Flow, Namespaces, Peer, Pods, Port};

pub(super) fn egress(flow: &Flow) -> NetworkPolicyEgressRule {
    NetworkPolicyEgressRule { to: peers(&flow.destinations), ports: ports(&flow.ports) }
}

/// One rule for the sources of all `flows`. It refers to declared ports by name. `None` if there is
/// no flow, because a rule without a peer admits everything.
pub(super) fn ingress(flows: &[&Flow], open: &[Port]) -> Option<NetworkPolicyIngressRule> {
    let sources = non_empty(flows.iter().map(|flow| flow.source.clone()).collect())?;

    let mut open = open.to_vec();
    for port in &mut open {
        if let Some(name) = port.name.take() {
            port.target = IntOrString::String(name);
        }
    }
    Some(NetworkPolicyIngressRule { from: peers(&sources), ports: ports(&open) })
}

/// The pod selector of a peer in the policy's namespace.
pub(super) fn selector(peer: &Peer) -> LabelSelector {
    peer.pods().and_then(|pods| pods.selector.clone()).unwrap_or_default()
}

/// Selects pods in the policy's namespace.
pub(super) fn local_peers(pods: &LabelSelector) -> Option<Vec<NetworkPolicyPeer>> {
    Some(vec![NetworkPolicyPeer { pod_selector: Some(pods.clone()), ..Default::default() }])
}

/// `None` opens all ports.
pub(super) fn ports(ports: &[Port]) -> Option<Vec<NetworkPolicyPort>> {
    let convert = |port: &Port| NetworkPolicyPort {
        port: Some(port.target.clone()),
        protocol: port.protocol.clone(),
        end_port: port.last.map(i32::from),
    };
    non_empty(ports.iter().map(convert).collect())
}

/// `None` matches all peers.
pub(super) fn peers(peers: &[Peer]) -> Option<Vec<NetworkPolicyPeer>> {
    let mut converted = Vec::new();
    for peer in peers {
        converted.push(match peer {
            Peer::Outside => return None,
            Peer::OtherPods => pod_peer(&Pods { namespaces: Namespaces::All, selector: None }),
            Peer::Pods(pods) => pod_peer(pods),
            Peer::Server(server) => pod_peer(&server.pods),
            Peer::Range { cidr, except } => {
                let except = non_empty(except.iter().map(ToString::to_string).collect());
                let block = IPBlock { cidr: cidr.to_string(), except };
                NetworkPolicyPeer { ip_block: Some(block), ..Default::default() }
            }
            // Skipping such a peer could leave an empty list, which matches everything.
            Peer::Callers | Peer::Name(_) | Peer::Entity(_) | Peer::Gateway(_) | Peer::Route(_) => {
                unreachable!("a NetworkPolicy cannot select {peer}")
            }
        });
    }
    Some(converted)
}

fn pod_peer(pods: &Pods) -> NetworkPolicyPeer {
    let namespaces = match &pods.namespaces {
        Namespaces::All => LabelSelector::default(),
        Namespaces::Named(name) => labelled("kubernetes.io/metadata.name", name),
        Namespaces::Labelled(key) => labelled(key, ""),
    };
    NetworkPolicyPeer {
        namespace_selector: Some(namespaces),
        pod_selector: pods.selector.clone(),
        ip_block: None,
    }
}
