//! What other programs need in order to work with a design. The installer performs each duty. If
//! the site has installed the cluster, the bundle either performs it too, or requires it.

use super::Need;
use crate::generate::Compilation;
use crate::language::design::{Capability, Cni, Component};
use crate::plan::addons::operators::nvidia_dra_driver;
use crate::rules::rdma::rdma_in_host_network::with_unknown_addresses;
use crate::support::base::escape::code;
use crate::support::base::names::{list_of, some_of};
use crate::support::versions::{MULTUS, NETWORK_OPERATOR};

/// A task that is easy to forget without the installer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Duty {
    /// A kubelet does not start with the state files of another policy.
    KubeletState,
    /// A partial `evictionHard` in the kubelet's main file removes the thresholds of the disks.
    DiskThresholds,
    /// The kubelet of Talos sees only the directories that are mounted into it.
    KubeletMounts,
    /// OpenShift configures its hosts from objects.
    MachineConfigs,
    /// Cilium renames the configuration of Multus.
    SharedCni,
    /// NVIDIA has fixed faults in images that its chart does not have yet.
    NvidiaFixes,
    /// Both of NVIDIA's charts can bring Node Feature Discovery, and one must.
    FeatureDiscovery,
    /// A pod in the host network uses the rail addresses of its host.
    RailAddresses,
}

impl Duty {
    /// All duties.
    pub const ALL: [Self; 8] = [
        Self::KubeletState,
        Self::DiskThresholds,
        Self::KubeletMounts,
        Self::MachineConfigs,
        Self::SharedCni,
        Self::NvidiaFixes,
        Self::FeatureDiscovery,
        Self::RailAddresses,
    ];

    /// What the owner of the cluster must do. `None` if the design has no such duty, or if the
    /// bundle performs it.
    fn requirement(self, c: &Compilation) -> Option<String> {
        let (design, cluster) = (&c.design, &c.design.cluster);
        match self {
            // The boot script and the kubelet's drop-in are in `hosts/`.
            Self::KubeletState | Self::DiskThresholds => None,
            // The values of the GPU Operator state it.
            Self::FeatureDiscovery => None,
            // The pages name `cluster/manifests`, which needs the operators first.
            Self::MachineConfigs => None,

            Self::KubeletMounts => {
                let paths = Vec::from_iter(design.host_directories().iter().map(|path| code(path)));
                let is_needed = cluster.distribution.has(Capability::ImmutableHosts);
                (is_needed && !paths.is_empty()).then(|| {
                    format!(
                        "Bind mounts of {} in the `extraMounts` of Talos's kubelet, with the \
                        options `bind`, `rshared` and `rw`",
                        list_of(&paths, "and")
                    )
                })
            }
            Self::SharedCni => {
                let stated = cluster.at.set("pods.cni").and(cluster.pods.as_ref());
                let may_be_cilium = stated.is_none_or(|pods| pods.cni == Cni::Cilium);
                let mut charts = c.addons.releases.iter().map(|release| &*release.chart.name);
                let brings_multus =
                    charts.any(|name| [MULTUS.name, NETWORK_OPERATOR.name].contains(&name));
                let text = "If the pod network is Cilium, its Helm value `cni.exclusive=false`. \
                    Otherwise, Cilium disables Multus, and pods get no secondary network";
                (may_be_cilium && brings_multus && design.has_secondary_networks())
                    .then(|| text.into())
            }
            // The values have the images. Only a recent chart sets the label that they select.
            Self::NvidiaFixes => {
                let has_dra = |pool| nvidia_dra_driver::runs_in(design, pool);
                let is_ours = !cluster.supplier(Component::GpuOperator).is_owner();
                let text = "GPU Operator 26.7 or newer, if you install its chart yourself";
                (cluster.is_layer && is_ours && design.pools.iter().any(has_dra))
                    .then(|| text.into())
            }
            Self::RailAddresses => {
                let pods = with_unknown_addresses(&c.context());
                (!pods.is_empty()).then(|| {
                    format!(
                        "An address on each rail port of the hosts of {}, because RoCE in the \
                        host network uses the host's addresses",
                        some_of(&pods)
                    )
                })
            }
        }
    }
}

/// The duties that the owner of the cluster must perform.
pub(super) fn required(c: &Compilation) -> Vec<Need> {
    if !c.design.cluster.supplier(Component::Kubernetes).is_owner() {
        return Vec::new();
    }

    let requirements = Duty::ALL.into_iter().filter_map(|duty| duty.requirement(c));
    requirements.map(|text| Need::manual("Setting", "", "existing.kubernetes", text)).collect()
}
