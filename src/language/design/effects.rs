//! Every change that a bundle can make to a host. A host step, a host file and an operator each
//! name their effects. `hosts/README.md`, the preflight summary and the manual list them.

use super::{Design, Kept, Pool};

/// The part of a host that an effect changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Subject {
    Firewall,
    Security,
    Firmware,
    Kernel,
    Packages,
    Disks,
    Network,
    Services,
    Reboot,
}

/// Why a user must know of an effect before the installation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Risk {
    WeakensSecurity,
    HardToUndo,
}

#[derive(Debug)]
pub(crate) struct Effect {
    id: &'static str,
    pub changes: &'static [Subject],
    /// Sentences without a subject, and without the last period.
    pub text: &'static str,
    pub risk: Option<Risk>,
    /// The field or the playbook that can ask for the effect.
    pub field: Option<&'static str>,
    is_asked: fn(&Design, &Pool) -> bool,
    pub kept_by: Option<Kept>,
    alternative: Option<&'static str>,
    /// The state of a host without which nothing changes. `aic_ownership.py` finds these states.
    pub only_if: Option<&'static str>,
}

/// Defines a constant for each effect, and the list `ALL`.
macro_rules! effects {
    ($(
        $id:ident = [$($subject:ident),*], $text:literal
        $(, $(.$method:ident($($argument:expr)?))*)?;
    )*) => {
        $(pub(crate) const $id: &Effect =
            &Effect::new(stringify!($id), &[$(Subject::$subject),*], $text)
            $($(.$method($($argument)?))*)?;)*
        pub(crate) const ALL: &[&Effect] = &[$($id),*];
    };
}

effects! {
    PROGRAMS = [Packages],
        "Installs the bundle's scripts and their state in /opt/aic, /etc/aic and /var/lib/aic";
    HOST_NAME = [Network],
        "Sets the host name and its line in /etc/hosts";
    SWAP = [Disks, Services],
        "Turns swap off, also in /etc/fstab",
        .only_if("swap");
    PACKAGES = [Packages, Services],
        "Installs the packages that the nodes, storages and tests need. A package can start a \
        service";
    KERNEL_PACKAGE = [Packages, Kernel],
        "Installs `kernel-modules-extra`, which can bring a newer kernel",
        .hard_to_undo()
        .kept_by(Kept::Kernel);
    USER_PACKAGES = [Packages, Services],
        "Installs your packages",
        .asked_by("os.packages");
    USER_FILES = [Services],
        "Writes your files",
        .asked_by("os.files");
    TRUST = [Security],
        "Rebuilds the system's list of trusted certificates";
    CA = [Security, Services],
        "Makes the host and its container runtime trust your CA",
        .weakens_security()
        .asked_by("ca");
    FIREWALL_RULES = [Firewall],
        "In an active ufw or firewalld, opens the API server's port to every address, a gateway's \
        ports to its `from` if it has one, and the nodes' ports to the cluster's networks",
        .weakens_security()
        .kept_by(Kept::Firewall)
        .only_if("firewall");
    FIREWALLD_OFF = [Firewall, Services],
        "Disables firewalld, which drops the traffic of Cilium. The playbook stops unless \
        `aic_take_over` has `firewall`",
        .weakens_security()
        .avoided_by("`pods { cni = calico }`")
        .only_if("firewalld");
    SELINUX_PERMISSIVE = [Security],
        "Sets SELinux to permissive mode, which kubeadm requires",
        .weakens_security()
        .kept_by(Kept::Selinux)
        .only_if("selinux");
    SELINUX_LABELS = [Security],
        "Labels the directories of local volumes `container_file_t`",
        .asked_by("storage")
        .only_if("selinux");
    NETWORK_MANAGER = [Network, Services],
        "Keeps NetworkManager away from the pod network's interfaces",
        .only_if("network_manager");
    MULTIPATH = [Disks, Services],
        "Hides all SCSI disks from an idle multipathd",
        .only_if("multipathd");
    STORAGE_SERVICE = [Services],
        "Enables the service that a storage driver needs, such as iscsid",
        .asked_by("storage");
    SYSCTLS = [Kernel, Network, Services],
        "Sets sysctls, such as IP forwarding and a reboot after a kernel oops";
    LIMITS = [Security, Services],
        "Raises the limits of logins and of the container runtime for open files and, with \
        RDMA, for locked memory";
    SHUTDOWN_DELAY = [Services],
        "Lets the kubelet delay a shutdown";
    TIME = [Services],
        "Configures and restarts timesyncd, or replaces /etc/chrony.conf",
        .asked_by("ntp");
    MODULES = [Kernel, Reboot],
        "Sets kernel modules and their options, blocks nouveau on hosts with NVIDIA GPUs, and \
        rebuilds the initramfs",
        .kept_by(Kept::Kernel);
    KERNEL_ARGUMENTS = [Kernel, Reboot],
        "Adds kernel arguments for the IOMMU, HugePages and `os.kernel_args` to the boot \
        loader",
        .kept_by(Kept::Kernel);
    IOMMU = [Kernel, Security],
        "Turns off the protection of memory from devices with `iommu=pt` or `iommu=off`",
        .weakens_security()
        .kept_by(Kept::Kernel)
        .asked_by("firmware.iommu")
        .asked_if(|design, pool| hosts_state(design, pool, "firmware.iommu"));
    ACS = [Security, Services],
        "Turns off PCIe Access Control Services at each boot, so that GPUs reach NICs \
        directly",
        .weakens_security()
        .avoided_by("`firmware { acs = true }` in the hosts")
        .asked_by("firmware.acs")
        .asked_if(|design, pool| hosts_state(design, pool, "firmware.acs"));
    NETWORK = [Network, Services, Reboot],
        "Configures the planned ports that `keep` does not name, removes their other \
        definitions, and turns off cloud-init's network setup",
        .hard_to_undo()
        .asked_by("network");
    ROCE = [Network, Services],
        "Sets PFC, ECN and the traffic class of RoCE ports at each boot",
        .asked_by("congestion");
    DHCP_DAEMON = [Services],
        "Runs the DHCP daemon of the CNI plugins",
        .asked_by("ipam");
    REGISTRIES = [Services, Security],
        "Configures registry mirrors, and stores registry logins",
        .asked_by("images");
    PROXY = [Network, Services],
        "Sets the proxy for the container runtime, login shells and apt",
        .asked_by("proxy");
    DRIVER_HOLD = [Packages, Security],
        "Excludes NVIDIA's packages from unattended upgrades, and the kernel unless it is kept or \
        DKMS builds the driver",
        .weakens_security()
        .asked_by("host_gpu_driver");
    NVIDIA_HANDLER = [Services],
        "Registers the host's toolkit with containerd as the handler `nvidia`",
        .asked_by("keep.toolkit");
    IMEX_OFF = [Services],
        "Masks nvidia-imex.service, which the DRA driver replaces",
        .asked_by("gpu.imex");
    KUBELET_STATE = [Services],
        "Deletes the state of the kubelet's Memory Manager at each boot",
        .asked_by("memory.manager");
    STORAGE_DISKS = [Disks],
        "Formats or names the empty disks of a storage",
        .hard_to_undo()
        .asked_by("storage");
    ETCD_DISK = [Disks, Services],
        "Formats an empty disk for etcd, and mounts it",
        .hard_to_undo()
        .asked_by("etcd.disk");
    LOGICAL_VOLUME = [Disks],
        "Extends an LVM volume that is too small, with up to all free space of its group",
        .hard_to_undo()
        .only_if("small_volume");
    KUBERNETES = [Packages, Services, Network, Firewall],
        "Installs, configures and starts Kubernetes and its container runtime, with \
        kube-proxy's packet rules",
        .asked_by("kubernetes");
    RANCHER_SCRIPT = [Packages, Services, Security],
        "Runs the installation script of the pinned k3s or RKE2 as root, which adds its SELinux \
        policy on RHEL. Disables nm-cloud-setup. RKE2 exempts its directories from fapolicyd",
        .asked_by("distribution");
    METRICS_PORTS = [Security],
        "Serves the metrics of etcd without authentication on port 2381 of each control plane \
        host's node address",
        .weakens_security();
    VIP = [Network, Packages, Services],
        "Announces the API server's address with kube-vip or keepalived",
        .asked_by("endpoint");
    CERTIFICATE_TIMER = [Services],
        "Schedules the renewal of certificates, which restarts Kubernetes' services";
    SNAPSHOTS = [Services, Disks],
        "Saves an etcd snapshot with the cluster's keys in /var/backups/aic-etcd every six hours, \
        and keeps five";
    BACKUP = [Packages, Services],
        "Schedules backups of etcd, and stores their key",
        .asked_by("etcd.backup");
    UPGRADE = [Packages, Services, Disks],
        "Saves an etcd snapshot, and upgrades Kubernetes",
        .hard_to_undo()
        .asked_by("upgrade.yml");
    RESET = [Disks, Services, Network, Firewall, Reboot],
        "Removes Kubernetes, with etcd and its keys. remove.yml does this on one host",
        .hard_to_undo()
        .asked_by("reset.yml");
    ERASE = [Disks],
        "Deletes the data of volumes and the etcd snapshots",
        .hard_to_undo()
        .asked_by("aic_erase_data");
    OPERATING_SYSTEM = [Disks, Packages, Kernel, Network, Services, Reboot],
        "Installs the operating system, which erases its disk",
        .hard_to_undo()
        .asked_by("distribution");
    NO_OS_PATCHES = [Security],
        "Turns off the automatic patches of the node image",
        .weakens_security();
    NODE_UPGRADES = [Packages, Kernel, Reboot],
        "Lets the provider upgrade and replace nodes",
        .asked_by("distribution");
    POD_NETWORK = [Network, Firewall, Kernel],
        "Adds the pod network's interfaces, routes and packet rules. Ports of Services bypass \
        the host's firewall",
        .asked_by("kubernetes");
    SECONDARY_NETWORKS = [Network, Packages],
        "Installs CNI plugins that give pods further interfaces or the host's ports",
        .asked_by("rdma");
    GPU_DRIVER = [Kernel],
        "Loads the GPU driver's modules from a container",
        .avoided_by("`host_gpu_driver = true`");
    TOOLKIT = [Packages, Services],
        "Installs the NVIDIA Container Toolkit, and reconfigures the container runtime",
        .kept_by(Kept::Toolkit);
    GPU_PARTITIONS = [Firmware, Services],
        "Partitions the GPUs, and resets them. The MIG manager also turns MIG off in pools \
        without it",
        .asked_by("gpu.mig");
    MIG_REBOOT = [Reboot],
        "Reboots a virtual machine with Ampere GPUs to turn MIG on or off",
        .asked_by("gpu.mig");
    GPU_PASSTHROUGH = [Firmware, Kernel],
        "Binds the GPUs to vfio-pci, and sets their confidential mode",
        .asked_by("runtime");
    SANDBOX = [Packages, Services],
        "Installs Kata Containers, and restarts the container runtime",
        .asked_by("runtime");
    VIRTUAL_FUNCTIONS = [Network, Kernel, Reboot],
        "Creates virtual functions, and sets their ports' MTU. Adds or removes the kernel \
        argument `ib_core.netns_mode`",
        .asked_by("rdma");
    NIC_FIRMWARE = [Firmware, Reboot],
        "Writes the number of virtual functions, the link type and RoCE settings to the NICs' \
        firmware",
        .hard_to_undo()
        .kept_by(Kept::NicFirmware)
        .asked_by("rdma.write_firmware")
        .asked_if(|_, pool| pool.rdma.as_ref().is_some_and(|rdma| rdma.write_firmware));
    NIC_DRIVER = [Kernel, Network],
        "Replaces the NICs' kernel modules with those of DOCA",
        .asked_by("rdma");
    VOLUMES = [Disks, Kernel],
        "Creates and mounts volumes, and can load a file system's modules",
        .asked_by("storage");
    OSDS = [Disks, Network],
        "Turns the disks of a storage into Ceph OSDs",
        .hard_to_undo()
        .asked_by("storage");
    ALL_EMPTY_DISKS = [Disks],
        "Adds every empty disk of the storage's hosts to a volume group",
        .hard_to_undo();
    ANNOUNCEMENTS = [Network],
        "Announces the gateways' addresses on the host network",
        .asked_by("gateway");
    NODE_EXPORTER = [Security],
        "Serves the host's metrics without authentication on port 9100",
        .weakens_security()
        .avoided_by("`observability { enabled = false }`")
        .asked_by("observability")
        .asked_if(|design, _| design.cluster.at.set("observability").is_some());
    NODE_AGENT = [Services],
        "Runs privileged agents that find devices and offer them to pods";
}

fn hosts_state(design: &Design, pool: &Pool, field: &str) -> bool {
    pool.hosts.iter().all(|host| design.hosts[*host].at.set(field).is_some())
}

impl Effect {
    const fn new(id: &'static str, changes: &'static [Subject], text: &'static str) -> Self {
        Self {
            id,
            changes,
            text,
            risk: None,
            field: None,
            is_asked: |_, _| true,
            kept_by: None,
            alternative: None,
            only_if: None,
        }
    }

    const fn weakens_security(self) -> Self {
        Self { risk: Some(Risk::WeakensSecurity), ..self }
    }

    const fn hard_to_undo(self) -> Self {
        Self { risk: Some(Risk::HardToUndo), ..self }
    }

    const fn asked_by(self, field: &'static str) -> Self {
        Self { field: Some(field), ..self }
    }

    /// For a field whose default has the effect too.
    const fn asked_if(self, is_asked: fn(&Design, &Pool) -> bool) -> Self {
        Self { is_asked, ..self }
    }

    const fn kept_by(self, kept: Kept) -> Self {
        Self { kept_by: Some(kept), ..self }
    }

    const fn avoided_by(self, setting: &'static str) -> Self {
        Self { alternative: Some(setting), ..self }
    }

    const fn only_if(self, state: &'static str) -> Self {
        Self { only_if: Some(state), ..self }
    }

    /// The name in `hosts/install-plan.json`.
    pub fn name(&self) -> String {
        self.id.to_lowercase().replace('_', "-")
    }

    /// The field that has asked for the effect in a pool.
    pub fn asking_field(&self, design: &Design, pool: &Pool) -> Option<&'static str> {
        if (self.is_asked)(design, pool) { self.field } else { None }
    }

    pub fn is_kept(&self, design: &Design, pool: &Pool) -> bool {
        self.kept_by.is_some_and(|kept| design.keeps(pool, kept))
    }

    /// The setting that prevents the effect, as Markdown.
    pub fn prevention(&self) -> Option<String> {
        match self.kept_by {
            Some(kept) => Some(format!("`keep {{ {} = true }}`", kept.field())),
            None => self.alternative.map(str::to_owned),
        }
    }

    /// The cells "Changes" and "Risk" of a table.
    pub fn cells(&self) -> [String; 2] {
        let subjects = Vec::from_iter(self.changes.iter().map(|subject| format!("{subject:?}")));
        let risk = match self.risk {
            Some(Risk::WeakensSecurity) => "weakens security",
            Some(Risk::HardToUndo) => "hard to undo",
            None => "",
        };
        [subjects.join(", ").to_lowercase(), risk.into()]
    }
}

impl PartialEq for Effect {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl serde::Serialize for Effect {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.name())
    }
}
