//! The pages of the distributions that the bundle's playbooks do not install.

mod clouds;
mod openshift;
pub(super) mod talos;

use super::Bundle;
use crate::language::design::Distribution;

/// `cluster/README.md`.
pub(super) fn page(bundle: &Bundle) -> Option<String> {
    let Bundle { c, artifacts, .. } = *bundle;
    match bundle.installed_distribution()? {
        Distribution::Eks => Some(clouds::eks(c)),
        Distribution::Aks => Some(clouds::aks(c)),
        Distribution::Gke => Some(clouds::gke(c)),
        Distribution::Openshift => {
            Some(openshift::page(c, artifacts.has_path("cluster/agent-config.yaml")))
        }
        Distribution::Kubeadm | Distribution::K3s | Distribution::Rke2 | Distribution::Talos => {
            None
        }
    }
}
