//! Kubernetes distributions. Each module writes `hosts/` and `control-plane/` in the native format
//! of one distribution.

mod aks;
mod eks;
pub(super) mod gke;
mod k3s;
mod kubeadm;
pub(super) mod openshift;
mod rancher;
mod rke2;
pub(super) mod talos;
mod terraform;

use ipnet::IpNet;
use serde_json::Value;

use super::Artifacts;
use super::provision::InstallPlan;
use crate::generate::Compilation;
use crate::language::design::{Cluster, Distribution, HostId, Pool, PoolId};
use crate::plan::nodes::NodeTaint;
use crate::support::versions;

/// The systemd units of a server and of an agent, in k3s and in RKE2.
pub(super) const RANCHER_UNITS: [[&str; 2]; 2] = [k3s::K3S.units, rke2::RKE2.units];

/// The distribution-specific part of bundle generation.
pub(super) trait Platform {
    /// Writes the host and control plane files. Returns the plan that installs them, if the bundle
    /// does that itself.
    fn lower(&self, c: &Compilation, artifacts: &mut Artifacts) -> Option<InstallPlan>;
}

/// Returns the generator for a distribution.
pub(super) fn platform(distribution: Distribution) -> &'static dyn Platform {
    match distribution {
        Distribution::Kubeadm => &kubeadm::Kubeadm,
        Distribution::K3s => &k3s::K3s,
        Distribution::Rke2 => &rke2::Rke2,
        Distribution::Eks => &eks::Eks,
        Distribution::Talos => &talos::Talos,
        Distribution::Openshift => &openshift::Openshift,
        Distribution::Gke => &gke::Gke,
        Distribution::Aks => &aks::Aks,
    }
}

/// The pools that have hosts.
pub(super) fn pools(c: &Compilation) -> impl Iterator<Item = (PoolId, &Pool)> {
    c.design.pools.with_ids().filter(|(_, pool)| !pool.hosts.is_empty())
}

fn control_plane_hosts(c: &Compilation) -> &[HostId] {
    c.design.control_plane.as_ref().map_or(&[][..], |control_plane| &control_plane.hosts)
}

/// The number of control plane hosts in a pool.
pub(super) fn control_plane_count(c: &Compilation, pool: &Pool) -> usize {
    let servers = control_plane_hosts(c);
    pool.hosts.iter().filter(|host| servers.contains(host)).count()
}

/// The Kubernetes minor version, which cloud providers use to select a release.
fn minor(cluster: &Cluster) -> &str {
    versions::kubernetes(&cluster.kubernetes).map_or(cluster.kubernetes.as_str(), |k| k.minor)
}

/// The CIDRs of the node addresses.
fn node_ranges(c: &Compilation) -> Option<Vec<IpNet>> {
    Some(c.topology.node_cidrs(&c.design)).filter(|ranges| !ranges.is_empty())
}

/// Formats a taint as `key=value:effect`.
fn taint(taint: &NodeTaint) -> String {
    format!("{}={}", taint.key, value_and_effect(taint))
}

fn value_and_effect(taint: &NodeTaint) -> String {
    format!("{}:{}", taint.value.as_deref().unwrap_or(""), taint.effect)
}

/// Sets `field` if `value` is `Some`.
fn set(object: &mut Value, field: &str, value: Option<Value>) {
    if let Some(value) = value {
        object[field] = value;
    }
}

/// Writes the settings of hosts that somebody else installs, in the form of their installer.
pub(super) fn lower_host_settings(c: &Compilation, artifacts: &mut Artifacts) {
    if c.design.cluster.distribution.has(crate::language::design::Capability::OperatorCatalog) {
        openshift::lower_for_site(c, artifacts);
    } else {
        super::hosts::site::lower(c, artifacts);
    }
}
