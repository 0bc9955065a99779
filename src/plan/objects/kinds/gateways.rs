//! API types for Gateway API, gateway controllers, load balancers and cert-manager. The specs are
//! untyped JSON values, because they are deeply nested and each is built in only one place.

use serde_json::Value;

use super::custom_resources;

macro_rules! with_specs {
    ($($group:literal / $version:literal $scope:ident: $($name:ident),*;)*) => {
        $(
            custom_resources! { $group / $version { $($scope $name { spec: Value })* } }
            $(impl $name {
                pub fn of(spec: Value) -> Self {
                    Self { spec: without_nulls(spec), ..Default::default() }
                }
            })*
        )*
    };
}

with_specs! {
    "gateway.networking.k8s.io" / "v1" ClusterResourceScope: GatewayClass;
    "gateway.networking.k8s.io" / "v1" NamespaceResourceScope:
        Gateway, HTTPRoute, GRPCRoute, TCPRoute;
    "networking.k8s.io" / "v1" NamespaceResourceScope: Ingress;
    "inference.networking.k8s.io" / "v1" NamespaceResourceScope: InferencePool;
    "agentgateway.dev" / "v1alpha1" NamespaceResourceScope:
        AgentgatewayParameters, AgentgatewayPolicy;
    "traefik.io" / "v1alpha1" NamespaceResourceScope: Middleware;
    "cilium.io" / "v2" ClusterResourceScope: CiliumLoadBalancerIPPool, CiliumBGPClusterConfig,
        CiliumBGPPeerConfig, CiliumBGPAdvertisement;
    "cilium.io" / "v2" NamespaceResourceScope: CiliumNetworkPolicy;
    "cilium.io" / "v2alpha1" ClusterResourceScope: CiliumL2AnnouncementPolicy;
    "cilium.io" / "v2alpha1" NamespaceResourceScope: CiliumGatewayClassConfig;
    "metallb.io" / "v1beta1" NamespaceResourceScope:
        IPAddressPool, L2Advertisement, BGPAdvertisement;
    "metallb.io" / "v1beta2" NamespaceResourceScope: BGPPeer;
    "cert-manager.io" / "v1" ClusterResourceScope: ClusterIssuer;
    "cert-manager.io" / "v1" NamespaceResourceScope: Certificate;
}

/// Recursively removes fields that are null or an empty list.
pub fn without_nulls(value: Value) -> Value {
    let is_set = |value: &Value| !value.is_null() && !value.as_array().is_some_and(Vec::is_empty);
    match value {
        Value::Object(map) => map
            .into_iter()
            .filter(|(_, field)| is_set(field))
            .map(|(key, field)| (key, without_nulls(field)))
            .collect(),
        Value::Array(list) => list.into_iter().map(without_nulls).collect(),
        plain => plain,
    }
}
