//! The RKE2 settings for the shared Rancher generator.

use serde_json::json;

use super::super::Artifacts;
use super::Platform;
use super::rancher::Rancher;
use crate::generate::Compilation;
use crate::language::design::Cni;

/// The RKE2 distribution.
pub struct Rke2;

const RKE2: Rancher = Rancher {
    name: "rke2",
    script: "https://get.rke2.io",
    revision: "r1",
    units: ["rke2-server", "rke2-agent"],
    join_port: 9345,
    cluster_init: false,
    pod_network: |cni| match cni {
        Cni::Cilium | Cni::Calico => json!({ "cni": cni.as_str() }),
        Cni::AwsVpc | Cni::Gke | Cni::OvnKubernetes | Cni::None => json!({ "cni": "none" }),
    },
    // The packaged ingress controller varies by release, and the design does not use it.
    extra_config: |_| json!({ "ingress-controller": "none" }),
};

impl Platform for Rke2 {
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) {
        RKE2.lower(c, artifacts);
    }
}
