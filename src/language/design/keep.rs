//! The `keep` group: what a site manages itself on its hosts.

use super::*;
use crate::language::design::define::*;

shape! {
    Keep = "keep", "What the site manages itself. The bundle does not change it, and preflight \
        checks that it is sufficient. A pool also keeps what the cluster keeps." {
        default firewall: Bool = "false", "Add no rule to ufw or firewalld, and disable neither.";
        default selinux: Bool = "false", "Leave the mode of SELinux as it is.";
        default toolkit: Bool = "false", "Use the hosts' NVIDIA Container Toolkit instead of the \
            GPU Operator's. All NVIDIA pools must agree, and need `host_gpu_driver`.";
        default nic_firmware: Bool = "false", "Write no setting to the firmware of a NIC.";
        default kernel: Bool = "false", "Install no kernel package, argument or module setting. \
            The bundle still sets sysctls, and Kubernetes still loads modules of that kernel.";
        filled ports: Texts, "Names of network interfaces, such as `bond0`, whose configuration \
            stays as it is.";
    }
}

/// A switch of [`Keep`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kept {
    Firewall,
    Selinux,
    Toolkit,
    NicFirmware,
    Kernel,
}

impl Kept {
    pub const ALL: [Self; 5] =
        [Self::Firewall, Self::Selinux, Self::Toolkit, Self::NicFirmware, Self::Kernel];

    pub fn field(self) -> &'static str {
        match self {
            Self::Firewall => "firewall",
            Self::Selinux => "selinux",
            Self::Toolkit => "toolkit",
            Self::NicFirmware => "nic_firmware",
            Self::Kernel => "kernel",
        }
    }

    fn is_in(self, keep: &Keep) -> bool {
        match self {
            Self::Firewall => keep.firewall,
            Self::Selinux => keep.selinux,
            Self::Toolkit => keep.toolkit,
            Self::NicFirmware => keep.nic_firmware,
            Self::Kernel => keep.kernel,
        }
    }
}

impl Design {
    /// The `keep` groups that apply to a pool, each with its declaration.
    fn keep_groups<'a>(&'a self, pool: &'a Pool) -> impl Iterator<Item = (&'a Keep, &'a Origin)> {
        let groups = [(&pool.keep, &pool.at), (&self.cluster.keep, &self.cluster.at)];
        groups.into_iter().filter_map(|(keep, at)| Some((keep.as_ref()?, at)))
    }

    pub(crate) fn keeps(&self, pool: &Pool, kept: Kept) -> bool {
        self.keep_groups(pool).any(|(keep, _)| kept.is_in(keep))
    }

    /// Where the design says that a pool keeps something.
    pub(crate) fn kept_at(&self, pool: &Pool, kept: Kept) -> Option<Span> {
        let (_, at) = self.keep_groups(pool).find(|(keep, _)| kept.is_in(keep))?;
        Some(at.field(&format!("keep.{}", kept.field())))
    }

    /// The interfaces that a pool keeps, each with the place that names it.
    pub(crate) fn kept_ports<'a>(&'a self, pool: &'a Pool) -> Vec<(&'a str, Span)> {
        let mut ports = Vec::new();
        for (keep, at) in self.keep_groups(pool) {
            ports.extend(keep.ports.iter().map(|name| (name.as_str(), at.field("keep.ports"))));
        }
        ports
    }

    /// The GPU Operator has one switch for the toolkit of all nodes.
    pub(crate) fn keeps_toolkit(&self) -> bool {
        self.nvidia_pools().any(|pool| self.keeps(pool, Kept::Toolkit))
    }

    pub(crate) fn nvidia_pools(&self) -> impl Iterator<Item = &Pool> {
        let has_nvidia =
            |pool: &&Pool| pool.gpu.is_some() && self.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
        self.pools.iter().filter(has_nvidia)
    }

    /// Whether the toolkit must ignore `NVIDIA_VISIBLE_DEVICES`, with which a user's pod could take
    /// any GPU.
    pub(crate) fn hides_unrequested_gpus(&self) -> bool {
        self.cluster.login.is_some() || !self.queues.is_empty()
    }

    /// The version of the GPU driver, if the user installs it on the pool's hosts.
    pub(crate) fn host_driver(&self, pool: &Pool) -> Option<String> {
        let cluster = &self.cluster;
        let is_from_user = if pool.passes_gpus() {
            false
        } else if cluster.distribution.brings_gpu_driver() {
            // The image has the driver, and the site builds the image of its own Talos hosts.
            cluster.os == Os::Talos && cluster.supplier(Component::Kubernetes).is_owner()
        } else {
            let installs_operator = !cluster.supplier(Component::GpuOperator).is_owner();
            let has_gpus = self.gpu_vendor(pool).is_some();
            cluster.host_gpu_driver
                || installs_operator && has_gpus && !self.operator_has_driver(pool)
        };
        let gpu = pool.gpu.as_ref()?;
        is_from_user.then(|| gpu.driver.clone())
    }

    /// The operating system of a pool's hosts.
    pub(crate) fn os_of(&self, pool: &Pool) -> Os {
        pool.os.unwrap_or(self.cluster.os)
    }
}
