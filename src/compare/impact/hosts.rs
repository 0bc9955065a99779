//! Impact of changes to host operating systems, kubelets and Node objects.

use super::Impact::{Drain, Reboot};
use super::{Fact, Impact};

const DRAINS: &str = "https://kubernetes.io/docs/tasks/administer-cluster/safely-drain-node/";
const TALOS_FILES: &[&str] = &["hosts/*/patch.yaml", "hosts/*/machines.yaml"];
const KUBELET_CONFIG: &[&str] = &["KubeletConfiguration"];
const CPU: &str = "https://kubernetes.io/docs/tasks/administer-cluster/cpu-management-policies/\
    #changing-the-cpu-manager-policy";
const MEMORY: &str = "https://kubernetes.io/docs/tasks/administer-cluster/memory-manager/";
const FREE_CPUS: &str = "the CPUs that pods can use change";
const STATE: &str =
    "the kubelet cannot start with the old policy's state file; drain the node and delete the file";
const EXISTING_LABELS: &str = "docs/reference/bundle.md";
const STOPS_GPU_WORKLOADS: &str = "the MIG manager stops all GPU workloads on the node";
const MIG_MANAGER: &str =
    "https://docs.nvidia.com/datacenter/cloud-native/gpu-operator/latest/gpu-operator-mig.html";

const fn leaves(why: &'static str) -> Fact {
    Fact::new(&[], "", Impact::Rebuild, why, "docs/operations.md")
}

pub static QUORUM_LEAVES: &Fact =
    &leaves("etcd loses its quorum unless these members leave one at a time, as in `aic rollout`");
pub static REPLICAS_LEAVE: &Fact =
    &leaves("these hosts can hold all replicas of a volume, so the data must move first");
pub static NEW_HARDWARE: &Fact = &Fact::new(
    &[],
    "",
    Reboot,
    "the machine must be off while it is moved or its parts are changed",
    "docs/operations.md",
);

pub(crate) static UNLABELLED: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "the node stays in the cluster, and loses the labels that the design no longer has",
    EXISTING_LABELS,
);

pub(crate) static MIG_SWITCHED: &Fact =
    &Fact::new(&[], "", Drain, STOPS_GPU_WORKLOADS, MIG_MANAGER);

pub(crate) static OTHER_LAYOUTS: &Fact =
    &Fact::harmless(&[], "", "a node is partitioned again only if its label names another layout");

pub(crate) static SELECTED: &Fact =
    &Fact::new(&[], "", Impact::None, "the pool's labels are compared separately", EXISTING_LABELS);

pub(crate) static NEW_SELECTOR: &Fact = &Fact::new(
    &[],
    "",
    Impact::Unknown,
    "nodes can get or lose the pool's labels, which can change their MIG layout or GPU sharing",
    EXISTING_LABELS,
);

pub static NEW_BMC_ADDRESS: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "someone must give each BMC its new address; the nodes keep running",
    "docs/operations.md",
);

pub static NEW_DRIVER: &Fact = &Fact::new(
    &[],
    "",
    Drain,
    "the hosts provide the driver, which can only be replaced while the GPUs are idle",
    "docs/operations.md",
);

pub const FACTS: &[Fact] = &[
    Fact::new(
        &["hosts/*/packages.sh"],
        "",
        Impact::None,
        "packages are installed on the running host, and none is removed",
        "docs/reference/preflight.md",
    ),
    Fact::new(
        &["hosts/*/files/etc/motd", "hosts/*/files/etc/issue*", "hosts/*/files/etc/profile.d/*"],
        "",
        Impact::None,
        "only logins read this file",
        "https://man7.org/linux/man-pages/man5/motd.5.html",
    ),
    Fact::harmless(
        &[
            "hosts/*/files/etc/systemd/journald.conf.d/*",
            "hosts/*/files/etc/logrotate.d/*",
            "hosts/*/files/etc/rsyslog.d/*",
            "hosts/*/files/etc/audit/rules.d/*",
            "hosts/*/files/etc/update-motd.d/*",
            "hosts/*/files/usr/local/share/ca-certificates/*",
        ],
        "",
        "only the host's logs, logins or trusted certificates change",
    ),
    Fact::harmless(
        TALOS_FILES,
        "machine.nodeLabels",
        "labels and taints apply to pods that are scheduled later",
    ),
    Fact::harmless(
        &["hosts/*/patch.yaml"],
        "machine.kubelet.extraConfig.registerWithTaints",
        "only a new node reads these taints",
    ),
    Fact::harmless(
        &["hosts/*/machines.yaml"],
        "machine.install",
        "Talos selects a disk only for its first installation",
    ),
    Fact::harmless(
        TALOS_FILES,
        "machine.nodeTaints",
        "labels and taints apply to pods that are scheduled later",
    ),
    Fact::new(KUBELET_CONFIG, "cpuManagerPolicy", Drain, STATE, CPU),
    Fact::new(KUBELET_CONFIG, "cpuManagerPolicyOptions", Drain, STATE, CPU),
    Fact::new(KUBELET_CONFIG, "reservedSystemCPUs", Drain, STATE, CPU),
    Fact::new(KUBELET_CONFIG, "memoryManagerPolicy", Drain, STATE, MEMORY),
    Fact::new(KUBELET_CONFIG, "reservedMemory", Drain, STATE, MEMORY),
    Fact::new(KUBELET_CONFIG, "kubeReserved.cpu", Drain, FREE_CPUS, CPU),
    Fact::new(KUBELET_CONFIG, "systemReserved.cpu", Drain, FREE_CPUS, CPU),
    Fact::new(
        KUBELET_CONFIG,
        "kubeReserved",
        Drain,
        "the running pods may not fit into the new allocatable resources",
        MEMORY,
    ),
    Fact::new(
        KUBELET_CONFIG,
        "systemReserved",
        Drain,
        "the running pods may not fit into the new allocatable resources",
        MEMORY,
    ),
    Fact::new(
        KUBELET_CONFIG,
        "topologyManagerPolicy",
        Drain,
        "pods admitted under the old policy keep their resource assignments",
        "https://kubernetes.io/docs/tasks/administer-cluster/topology-manager/",
    ),
    Fact::new(
        KUBELET_CONFIG,
        "",
        Impact::None,
        "the kubelet restarts; containers keep running",
        "https://kubernetes.io/docs/tasks/administer-cluster/kubelet-config-file/",
    ),
    Fact::new(
        &["hosts/*/kernel-cmdline"],
        "",
        Reboot,
        "kernel parameters, including HugePages and IOMMU settings, take effect only at boot",
        "https://docs.kernel.org/admin-guide/kernel-parameters.html",
    ),
    Fact::new(
        &[
            "hosts/*/modprobe.conf",
            "hosts/*/modules.conf",
            "hosts/*/lnet.conf",
            "hosts/*/storage-modules.conf",
            "hosts/*/sysctl-modules.conf",
        ],
        "",
        Reboot,
        "kernel module options take effect only when the module is loaded",
        "https://man7.org/linux/man-pages/man5/modprobe.d.5.html",
    ),
    Fact::new(
        &["hosts/*/sysctl.conf"],
        "",
        Impact::None,
        "`sysctl --system` applies the change without a reboot",
        "https://man7.org/linux/man-pages/man8/sysctl.8.html",
    ),
    Fact::new(
        &["hosts/*/limits", "hosts/*/*-limits.conf"],
        "",
        Impact::RollingRestart,
        "running containers keep their old limits until they restart",
        "https://www.freedesktop.org/software/systemd/man/latest/systemd.exec.html",
    ),
    Fact::harmless(&["hosts/*/kubelet-state.sh"], "", "the script runs only at the next boot"),
    Fact::harmless(&["hosts/*/flannel.conf"], "", "k3s restarts, and containers keep running"),
    NETWORK_OF_POOL.if_added(),
    NETWORK_OF_POOL.if_removed(),
    Fact::new(
        NETWORK_OF_POOL.of,
        "",
        Reboot,
        "the playbook activates a new network configuration with a reboot",
        "docs/reference/preflight.md",
    ),
    Fact::new(
        &["MachineConfig", "PerformanceProfile", "KubeletConfig", "MachineConfigPool"],
        "",
        Reboot,
        "the operator drains and reboots nodes one at a time",
        "https://docs.redhat.com/en/documentation/openshift_container_platform/latest/html/\
        machine_configuration/",
    ),
    Fact::new(
        &["hosts/*/patch.yaml", "control-plane/patch.yaml", "hosts/*/schematic.yaml"],
        "",
        Reboot,
        "Talos reboots to apply settings that it cannot change at runtime",
        "https://www.talos.dev/latest/talos-guides/configuration/editing-machine-configuration/",
    ),
    Fact::new(
        &["Node"],
        "metadata.labels.nvidia_com/mig_config",
        Drain,
        STOPS_GPU_WORKLOADS,
        MIG_MANAGER,
    ),
    Fact::new(&["Node"], "spec", Drain, "a node in maintenance runs no workloads", DRAINS),
    Fact::new(&["Node"], "", Drain, "the node and its pods are removed from the cluster", DRAINS)
        .if_removed(),
    Fact::new(
        &["Node"],
        "",
        Impact::None,
        "pods keep running, unless a DaemonSet selects a changed label or a new taint evicts them",
        "https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/",
    ),
    Fact::derived(
        &["MachineConfig", "PerformanceProfile", "KubeletConfig"],
        "",
        Reboot,
        "the operator drains and reboots the nodes one at a time",
    )
    .if_added(),
    Fact::derived(
        &["hosts/*/machines.yaml", "hosts/*/roce.sh", "hosts/*/peers.sh"],
        "",
        Drain,
        "network or RDMA traffic may be interrupted while the setting is applied",
    ),
    Fact::harmless(
        &[
            "hosts/*/*-proxy.conf",
            "hosts/*/proxy.profile",
            "hosts/*/hosts*.toml",
            "hosts/*/logins.toml",
            "hosts/*/ca.crt",
            "hosts/*/apt-nvidia.conf",
            "hosts/*/*-ca.conf",
            "hosts/*/registries.yaml",
            "hosts/*/timesyncd.conf",
            "hosts/*/chrony.conf",
            "hosts/*/logind.conf",
        ],
        "",
        "the host service that reads the file restarts or reloads; containers keep running",
    ),
    Fact::derived(
        &["MachineConfig", "PerformanceProfile", "KubeletConfig", "MachineConfigPool"],
        "",
        Reboot,
        "the operator drains and reboots the nodes one at a time",
    )
    .if_removed(),
];

/// A host's document appears in a pool's file or disappears from it.
const NETWORK_OF_POOL: Fact = Fact::new(
    &["hosts/*/netplan.yaml", "hosts/*/nmstate.yaml"],
    "",
    Drain,
    "the host joins or leaves the pool",
    "docs/operations.md",
);
