//! GKE API types that expose VPC subnets to pods.

use super::{custom_resources, parts};

custom_resources! {
    "networking.gke.io" / "v1" {
        ClusterResourceScope GKENetworkParamSet { spec: GkeNetworkParamSetSpec }
        ClusterResourceScope Network { spec: NetworkSpec }
    }
}

parts! {
    GkeNetworkParamSetSpec { vpc: String, vpc_subnet: String, device_mode: &'static str }
    NetworkSpec {
        #[serde(rename = "type")]
        kind: &'static str,
        parameters_ref: Reference,
    }
    Reference { group: &'static str, kind: &'static str, name: String }
}
