//! The RKE2 settings for the shared Rancher generator.

use serde_json::{Value, json};

use super::super::Artifacts;
use super::Platform;
use super::rancher::Rancher;
use crate::generate::Compilation;
use crate::generate::lower::provision::InstallPlan;
use crate::language::design::{Cni, Design};

/// The RKE2 distribution.
pub struct Rke2;

pub(super) const RKE2: Rancher = Rancher {
    name: "rke2",
    script: crate::support::versions::RKE2_SCRIPT,
    revision: "r1",
    units: ["rke2-server", "rke2-agent"],
    join_port: 9345,
    cluster_init: false,
    pod_network: |cni| match cni {
        Cni::Cilium | Cni::Calico => json!({ "cni": cni.as_str() }),
        Cni::AwsVpc | Cni::Gke | Cni::OvnKubernetes | Cni::None => json!({ "cni": "none" }),
    },
    extra_config: ingress_controller,
};

/// Source: rancher/rke2, pkg/cli/types.go. The default varies by release.
fn ingress_controller(design: &Design) -> Value {
    if !design.keeps_rke2_ingress() {
        return json!({ "ingress-controller": "none" });
    }

    match design.rke2_ingress_gateway().and_then(|gateway| gateway.class.as_deref()) {
        Some("nginx") => json!({ "ingress-controller": "ingress-nginx" }),
        Some(class) => json!({ "ingress-controller": class }),
        None => json!({}),
    }
}

impl Platform for Rke2 {
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> Option<InstallPlan> {
        Some(RKE2.lower(c, artifacts))
    }
}
