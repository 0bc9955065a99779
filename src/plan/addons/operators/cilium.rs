//! Cilium: the CNI plugin for self-managed clusters.

use serde_json::{Value, json};

use super::{Existing, Operator, Wave};
use crate::language::design::Balancer;
use crate::language::design::Gateway;
use crate::language::design::GatewayController;
use crate::language::design::{Capability, Cni, Encapsulation, Runtime};
use crate::plan::addons::Context;
use crate::plan::objects::kinds::kubeadm::API_PORT;
use crate::support::versions;

/// The Cilium release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::CILIUM,
    wave: Wave::PodNetwork,
    wanted: |c| c.design.cluster.installs(Cni::Cilium).then(|| "cluster.pods".into()),
    values,
    reasons: |_| {
        &[
            (
                "/k8sServiceHost",
                "Connect to the API endpoint directly. Without kube-proxy, the API server's \
                ClusterIP does not work until Cilium is running.",
            ),
            (
                "/ipam",
                "Allocate from each node's podCIDR. The default mode, cluster-pool, uses \
                10.0.0.0/8, which overlaps management networks.",
            ),
            ("/MTU", "The MTU of the host interface. Cilium subtracts the encapsulation overhead."),
            ("/devices", "Attach only to the host network interfaces, not to RDMA ports."),
            ("/bpf", "Pass the frames of all VLANs on these interfaces, which Cilium would drop."),
            (
                "/securityContext",
                "The chart's default capabilities without SYS_MODULE, which Talos does not allow.",
            ),
            (
                "/cgroup",
                "Talos already mounts the cgroup file system and does not allow remounting it.",
            ),
            (
                "/socketLB",
                "Pods in Kata or gVisor do not use the host's sockets, so Cilium must translate \
                Service addresses in their packets.",
            ),
            (
                "/rollOutCiliumPods",
                "Restart on changes, because the agents and operator read their settings only at \
                startup.",
            ),
            (
                "/envoy/streamIdleTimeoutDurationSeconds",
                "WebSocket connections can be idle for a long time.",
            ),
            (
                "/cni/exclusive",
                "Exclusive mode renames other CNI configuration files, which disables Multus.",
            ),
        ]
    },
    existing: Some((Existing::Cni, "ciliumnetworkpolicies.cilium.io")),
    generated_secrets: &["cilium-ca", "hubble-server-certs"],
    ..Operator::changing(super::on_hosts::pod_network)
};

/// The agent's capabilities on hosts that forbid loading modules. Source: docs.siderolabs.com,
/// "Deploying Cilium CNI"; the chart's default list.
const AGENT_CAPABILITIES: [&str; 12] = [
    "CHOWN",
    "KILL",
    "NET_ADMIN",
    "NET_RAW",
    "IPC_LOCK",
    "SYS_ADMIN",
    "SYS_RESOURCE",
    "DAC_OVERRIDE",
    "FOWNER",
    "SETGID",
    "SETUID",
    "SYSLOG",
];

/// The Helm values. Also used for distributions that package Cilium.
pub fn values(c: &Context) -> Value {
    let d = &c.design;
    let mut value = json!({
        "kubeProxyReplacement": "true", "k8sServiceHost": c.topology.api_server(d),
        "k8sServicePort": API_PORT,
        "ipam": { "mode": "kubernetes" }, "k8s": { "requireIPv4PodCIDR": true },
    });
    set_routing(c, &mut value);

    let pods = d.cluster.pods.as_ref();
    let network = pods.and_then(|pods| pods.network);
    let wanted = match (pods, network) {
        (Some(pods), Some(id)) => pods.mtu.map(|mtu| mtu + pods.overhead(&d.networks[id].cidr)),
        _ => None,
    };
    let limit = network.map_or(1500, |n| d.networks[n].ip_mtu(&d.fabrics));
    value["MTU"] = wanted.map_or(limit, |wanted| wanted.min(limit)).into();

    value["devices"] = json!(devices(c));
    // The ID 0 stands for all VLANs. A list can have only five, and hosts can have undeclared ones.
    // Source: cilium v1.20.6, Documentation/configuration/vlan-802.1q.rst.
    value["bpf"] = json!({ "vlanBypass": [0] });
    value["cni"] = json!({ "exclusive": !d.has_secondary_networks() });
    if d.cluster.distribution.has(Capability::ImmutableHosts) {
        configure_talos(&mut value);
    }

    // The operator's pods need different nodes, and do not tolerate the taints of GPU pools.
    let is_open = |pool: crate::language::design::PoolId| {
        let mut taints = c.nodes.taints[pool].iter();
        taints
            .all(|taint| taint.key.starts_with("node-role.") || taint.effect == "PreferNoSchedule")
    };
    let open = d.pools.with_ids().filter(|(id, _)| is_open(*id)).map(|(_, pool)| pool.hosts.len());
    value["operator"] = json!({ "replicas": if open.sum::<usize>() > 1 { 2 } else { 1 } });

    // Source: cilium/cilium, Documentation/network/kubernetes/kata.rst and kubeproxy-free.rst.
    if d.pools.iter().any(|pool| pool.runtime != Runtime::Default) {
        value["socketLB"] = json!({ "hostNamespaceOnly": true });
        value["rollOutCiliumPods"] = true.into();
    }

    set_observability(d.monitors_platform(), &mut value);
    d.gateways.iter().for_each(|gateway| configure_gateway(c, gateway, &mut value));
    value
}

fn set_observability(observability: bool, value: &mut Value) {
    value["prometheus"] =
        json!({ "enabled": observability, "serviceMonitor": { "enabled": false } });
    value["hubble"] =
        json!({ "enabled": true, "relay": { "enabled": false }, "ui": { "enabled": false } });
}

/// Enables the Cilium features that a gateway needs.
fn configure_gateway(c: &Context, gateway: &Gateway, value: &mut Value) {
    let (is_controller, is_balancer) =
        (gateway.controller == GatewayController::Cilium, gateway.balancer == Balancer::Cilium);
    if is_controller {
        value["gatewayAPI"] =
            json!({ "enabled": true, "enableAlpn": true, "enableAppProtocol": true });
        value["envoy"] =
            json!({ "streamIdleTimeoutDurationSeconds": c.design.longest_route_timeout() });
    }
    if is_balancer {
        value[if gateway.bgp.is_some() { "bgpControlPlane" } else { "l2announcements" }] =
            json!({ "enabled": true });
    }
    if is_controller || is_balancer {
        value["rollOutCiliumPods"] = true.into();
        value["operator"]["rollOutPods"] = true.into();
    }
}

/// The interfaces that receive pod and Service traffic.
fn devices(c: &Context) -> Vec<String> {
    if c.design.has_only_aliases() {
        return Vec::new();
    }

    let mut all = c.topology.node_interfaces(c.design);
    // Cilium detects the interfaces if the list is empty. A derived network must not disable that.
    let is_detected = all.is_empty();
    let gateways = c.design.gateways.iter();
    let listed = gateways.filter(|gateway| !is_detected || gateway.has_stated_network(c.design));
    let mut others =
        Vec::from_iter(listed.flat_map(|gateway| c.topology.gateway_interfaces(c.design, gateway)));

    // Pod traffic is masqueraded on the interface of the default route.
    if !is_detected {
        others.extend(c.topology.egress_interfaces(c.design));
    }
    for name in others {
        if !all.contains(&name) {
            all.push(name);
        }
    }
    all
}

/// Selects native routing or tunneling for pod traffic.
fn set_routing(c: &Context, value: &mut Value) {
    let pods = c.design.cluster.pods.as_ref();
    match pods.map_or(Encapsulation::Vxlan, |p| p.encapsulation) {
        Encapsulation::None => {
            value["routingMode"] = "native".into();
            value["ipv4NativeRoutingCIDR"] = pods.map(|p| p.cidr.to_string()).into();
            value["autoDirectNodeRoutes"] = true.into();
        }
        tunnel @ (Encapsulation::Vxlan | Encapsulation::Geneve) => {
            value["routingMode"] = "tunnel".into();
            value["tunnelProtocol"] = tunnel.as_str().into();
        }
    }
}

fn configure_talos(value: &mut Value) {
    value["securityContext"] = json!({
        "capabilities": {
            "ciliumAgent": AGENT_CAPABILITIES, "cleanCiliumState": ["NET_ADMIN", "SYS_ADMIN",
            "SYS_RESOURCE"]
        }
    });
    value["cgroup"] = json!({ "autoMount": { "enabled": false }, "hostRoot": "/sys/fs/cgroup" });
}
