//! Impact of changes to the GPU and network operators and to Helm charts.

use super::Impact::{Drain, Reboot, Rebuild, RollingRestart};
use super::{Fact, Impact, When};

const NEEDS_IDLE_GPUS: &str = "the driver can only be replaced while the GPUs are idle";
pub(super) const DRIVER: &str =
    "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/gpu-driver-upgrades.html";
pub(super) const MIG: &str =
    "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/gpu-operator-mig.html";
const READINESS: &str = "https://github.com/kubernetes-sigs/node-readiness-controller";
const SRIOV: &str =
    "https://docs.okd.io/latest/virt/vm_networking/virt-connecting-vm-to-sriov.html";
const NETWORK: &str =
    "https://docs.nvidia.com/networking/display/kubernetes/latest/life-cycle-management.html";

const OF_HEALTH: Fact = Fact::new(
    &["kubernetes/gpu/health.yaml"],
    "",
    Impact::None,
    "only the detection of failed GPUs changes; jobs keep running",
    READINESS,
);

pub const FACTS: &[Fact] = &[
    Fact::new(
        &["NodeReadinessRule"],
        "spec",
        Impact::Recreate,
        "the rule cannot be edited; a host with a failed GPU has no taint in between",
        READINESS,
    ),
    OF_HEALTH,
    OF_HEALTH.if_removed(),
    Fact::new(
        &["DeviceConfig"],
        "spec.driver",
        Drain,
        "the driver can change only while the GPUs are idle",
        DRIVER,
    ),
    Fact::new(
        &["ClusterPolicy"],
        "spec.mig",
        Impact::None,
        "the device plugins restart; running pods keep their GPUs",
        MIG,
    ),
    Fact::new(
        &["ClusterPolicy"],
        "spec.toolkit",
        RollingRestart,
        "the container runtime is reconfigured and restarted",
        "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/getting-started.html",
    ),
    Fact::new(
        &["ClusterPolicy", "DeviceConfig", "NodeFeatureDiscovery"],
        "spec",
        Impact::None,
        "the operator's pods are replaced; jobs keep running",
        "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/upgrade.html",
    ),
    Fact::new(
        &["kubernetes/gpu/partition-profiles.yaml"],
        "data",
        Drain,
        "the GPUs must be idle while they are repartitioned",
        "docs/gpu-pools.md",
    ),
    Fact::new(
        &["kubernetes/gpu/mig-parted-config.yaml"],
        "data",
        Drain,
        "the GPUs must be idle while they are repartitioned",
        MIG,
    ),
    Fact::new(
        &["kubernetes/gpu/kernel-module-params.yaml"],
        "data",
        Drain,
        "new options require a driver reload, which needs idle GPUs",
        DRIVER,
    ),
    Fact::new(
        &["kubernetes/gpu/device-plugin-config.yaml"],
        "data",
        Impact::None,
        "the device plugin restarts; running pods keep their GPUs",
        "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/gpu-sharing.html",
    ),
    Fact::new(
        &["SriovNetworkPoolConfig"],
        "spec.rdmaMode",
        Reboot,
        "the operator reboots a node to change the kernel's RDMA mode",
        SRIOV,
    ),
    Fact::new(
        &["SriovNetworkNodePolicy"],
        "spec.numVfs",
        Reboot,
        "more virtual functions need a drain, and a reboot if the firmware allows too few",
        SRIOV,
    )
    .when(When::More),
    Fact::new(
        &["SriovNetworkNodePolicy"],
        "spec",
        Drain,
        "the operator drains a node before changing its virtual functions",
        SRIOV,
    ),
    Fact::new(
        &["SriovNetworkNodePolicy"],
        "",
        Reboot,
        "virtual functions need a drain, and a reboot if the firmware allows too few",
        SRIOV,
    )
    .if_added(),
    Fact::new(
        &["SriovNetworkNodePolicy"],
        "",
        Drain,
        "the operator drains a node before removing its virtual functions",
        SRIOV,
    )
    .if_removed(),
    Fact::new(
        &["NicClusterPolicy", "NicNodePolicy"],
        "spec.ofedDriver",
        Drain,
        "the NIC driver can be reloaded only when the NICs are idle",
        NETWORK,
    ),
    Fact::new(
        &["NicConfigurationTemplate"],
        "spec",
        Reboot,
        "firmware settings take effect after a NIC reset",
        "https://github.com/Mellanox/nic-configuration-operator",
    ),
    Fact::new(
        &["NicClusterPolicy", "NicNodePolicy"],
        "spec",
        Impact::None,
        "the operator's pods are replaced; jobs keep running",
        NETWORK,
    ),
    Fact::new(
        &["install/cilium/values.yaml", "install/calico/values.yaml"],
        "",
        Rebuild,
        "pods get no IP address without the CNI plugin; every node must be removed, reset and \
        joined again",
        "https://docs.cilium.io/en/stable/installation/k8s-install-migration/",
    )
    .if_removed(),
    Fact::harmless(
        &["install/cilium/values.yaml"],
        "operator",
        "only the operator's pods change; the CNI agents keep running",
    ),
    Fact::new(
        &["install/cilium/values.yaml", "install/calico/values.yaml"],
        "ipam",
        Rebuild,
        "pod CIDRs cannot be changed while pods use them",
        "https://docs.cilium.io/en/stable/network/kubernetes/ipam-cluster-pool/",
    ),
    Fact::new(
        &["install/cilium/values.yaml", "install/calico/values.yaml"],
        "",
        RollingRestart,
        "the CNI agent restarts on every node; new connections wait until it is ready",
        "https://docs.cilium.io/en/stable/operations/upgrade/",
    ),
    Fact::new(
        &["kubernetes/gateways/*"],
        "spec.valuesContent",
        RollingRestart,
        "if the values change the gateway's pods, they are replaced, which disconnects clients",
        "https://helm.sh/docs/helm/helm_upgrade/",
    ),
    Fact::new(
        &[
            "install/*/values.yaml",
            "install/*/*",
            "HelmRelease",
            "HelmRepository",
            "Subscription",
            "HelmChartConfig",
        ],
        "",
        Impact::None,
        super::ADDON_UPGRADE,
        "https://helm.sh/docs/helm/helm_upgrade/",
    ),
    Fact::new(
        &[
            "install/rook-ceph/*",
            "install/longhorn/*",
            "install/topolvm/*",
            "install/openebs-localpv/*",
        ],
        "",
        Impact::DataLoss,
        "uninstalling a storage operator can delete its CRDs and volumes",
        "https://helm.sh/docs/helm/helm_uninstall/",
    )
    .if_removed(),
    Fact::new(
        &["install/kube-prometheus-stack/*"],
        "",
        RollingRestart,
        "metrics, alerts and dashboards stop",
        "https://prometheus-operator.dev/docs/platform/storage/",
    )
    .if_removed(),
    Fact::new(
        &["install/*/*"],
        "",
        Impact::JobRestart,
        "the add-on is uninstalled, so workloads fail if they still need it",
        "https://helm.sh/docs/helm/helm_uninstall/",
    )
    .if_removed(),
    Fact::new(
        &[
            "kubernetes/gpu/kernel-module-params.yaml",
            "kubernetes/gpu/mig-parted-config.yaml",
            "kubernetes/gpu/partition-profiles.yaml",
        ],
        "",
        Drain,
        "the GPUs return to their default settings, which requires them to be idle",
        DRIVER,
    )
    .if_removed(),
    Fact::new(
        &["kubernetes/gpu/device-plugin-config.yaml"],
        "",
        Impact::None,
        "nodes advertise a different GPU count, and running pods keep their GPUs",
        DRIVER,
    )
    .if_removed(),
    Fact::new(&["NVIDIADriver"], "", Drain, NEEDS_IDLE_GPUS, DRIVER),
    Fact::new(&["NVIDIADriver"], "", Drain, NEEDS_IDLE_GPUS, DRIVER).if_added(),
    Fact::new(&["NVIDIADriver"], "", Drain, NEEDS_IDLE_GPUS, DRIVER).if_removed(),
];
