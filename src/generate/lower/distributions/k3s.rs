//! The k3s settings for the shared Rancher generator.

use serde_json::{Value, json};

use super::super::Artifacts;
use super::Platform;
use super::rancher::Rancher;
use crate::generate::Compilation;
use crate::generate::lower::provision::InstallPlan;
use crate::language::design::{Cni, Design};

/// The k3s distribution.
pub struct K3s;

pub(super) const K3S: Rancher = Rancher {
    name: "k3s",
    script: crate::support::versions::K3S_SCRIPT,
    revision: "1",
    units: ["k3s", "k3s-agent"],
    join_port: 6443,
    cluster_init: true,
    // k3s packages only flannel and its own NetworkPolicy controller.
    pod_network: |cni| match cni {
        Cni::Cilium | Cni::Calico | Cni::AwsVpc | Cni::Gke | Cni::OvnKubernetes | Cni::None => {
            json!({ "flannel-backend": "none", "disable-network-policy": true })
        }
    },
    extra_config: disabled_components,
};

/// Disables the packaged components that the bundle replaces. Otherwise, they would compete for
/// ports, Services and PVCs.
fn disabled_components(design: &Design) -> Value {
    let traefik = (!design.has_packaged_traefik()).then_some("traefik");
    let balancer = (!design.has_service_lb()).then_some("servicelb");
    let storage = design.replaces_local_path().then_some("local-storage");
    let names: Vec<&str> = traefik.into_iter().chain(balancer).chain(storage).collect();
    if names.is_empty() { json!({}) } else { json!({ "disable": names }) }
}

impl Platform for K3s {
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> Option<InstallPlan> {
        Some(K3S.lower(c, artifacts))
    }
}
