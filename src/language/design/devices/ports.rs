//! How the RDMA ports of a pool reach its pods.

use super::identity::pci_address;
use super::layouts::{Layout, Rail};
use crate::language::design::Kept;
use crate::language::design::{
    Capability, Design, Fabric, Family, Nic, Os, Pool, PoolRdma, Rdma, System,
};

/// The kernel argument that the SR-IOV operator manages.
pub(crate) const EXCLUSIVE_MODE: &str = "ib_core.netns_mode=0";

/// The RDMA ports of one kind of host in a pool.
#[derive(Clone, Copy)]
pub struct Ports<'a> {
    pub(super) design: &'a Design,
    pub pool: &'a Pool,
    pub mode: Rdma,
    settings: &'a PoolRdma,
    pub(crate) layout: &'a Layout,
}

/// The CNI plugins that add one rail to a pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Chain {
    /// `sriov` moves the interface, and `rdma` then moves its RDMA device.
    SriovAndRdma,
    /// `ib-sriov` with `rdmaIsolation` moves both. A later `rdma` plugin would recreate the IPoIB
    /// interface on the host (rdma-cni, pull request 21).
    IbSriov,
    /// Moves only the interface.
    HostDevice,
    Macvlan,
    Ipoib,
}

impl Chain {
    /// `None` if the mode needs no secondary network.
    pub fn of(mode: Rdma, is_infiniband: bool) -> Option<Self> {
        Some(match mode {
            Rdma::Sriov { .. } if is_infiniband => Self::IbSriov,
            Rdma::Sriov { .. } => Self::SriovAndRdma,
            Rdma::Shared { .. } if is_infiniband => Self::Ipoib,
            Rdma::Shared { .. } => Self::Macvlan,
            Rdma::HostDevice => Self::HostDevice,
            Rdma::Efa | Rdma::Gke | Rdma::Dra => return None,
        })
    }

    /// Otherwise, a pod sees its RDMA device only if all network namespaces share the devices.
    pub fn moves_rdma_device(self) -> bool {
        matches!(self, Self::SriovAndRdma | Self::IbSriov)
    }

    pub fn description(self) -> &'static str {
        match self {
            Self::SriovAndRdma => "the `sriov` and `rdma` CNI plugins",
            Self::IbSriov => "the `ib-sriov` CNI plugin with `rdmaIsolation`",
            Self::HostDevice => "the `host-device` CNI plugin",
            Self::Macvlan => "the `macvlan` CNI plugin",
            Self::Ipoib => "the `ipoib` CNI plugin",
        }
    }
}

/// The rail cards of one model, as the NIC Configuration Operator selects them.
#[derive(PartialEq)]
pub enum Cards {
    /// Every card of the model is a rail.
    All,
    At(Vec<String>),
}

impl<'a> Ports<'a> {
    /// The pool's original server model. Use [`Self::each`] for facts about hardware.
    pub fn of(design: &'a Design, pool: &'a Pool) -> Option<Self> {
        Self::each(design, pool).next()
    }

    pub(super) fn with(design: &'a Design, pool: &'a Pool, layout: &'a Layout) -> Option<Self> {
        let settings = pool.rdma.as_ref()?;
        Some(Self { design, pool, mode: settings.mode, settings, layout })
    }

    pub fn each(design: &'a Design, pool: &'a Pool) -> impl Iterator<Item = Self> {
        design.layouts.of(pool).iter().filter_map(move |layout| Self::with(design, pool, layout))
    }

    pub fn all(design: &'a Design) -> impl Iterator<Item = Self> {
        design.pools.iter().flat_map(|pool| Self::each(design, pool))
    }

    pub fn system(self) -> &'a System {
        &self.design.hosts[self.layout.hosts[0]].system
    }

    pub fn fabrics(self) -> impl Iterator<Item = &'a Fabric> {
        self.settings.fabrics.iter().map(|id| &self.design.fabrics[*id])
    }

    pub fn chain(self, fabric: &Fabric) -> Option<Chain> {
        Chain::of(self.mode, fabric.is_infiniband())
    }

    /// Whether the SR-IOV operator selects the exclusive mode. It then reboots a node until its
    /// kernel has [`EXCLUSIVE_MODE`], and otherwise until it lacks that argument. It cannot edit
    /// every boot loader, so it gets this task only on OpenShift and on the hosts of others.
    /// Source: sriov-network-operator, `syncDesiredKernelArgs` and kargs.sh.
    pub(crate) fn has_mode_of_operator(self) -> bool {
        !self.design.installs_cluster()
            || self.design.cluster.distribution.has(Capability::OperatorCatalog)
    }

    /// The first and the last name by which the bundle selects a port, although it neither knows
    /// nor sets that name. Empty if there is no such port.
    pub(crate) fn assumed_names(self) -> Vec<&'a str> {
        let mut names = Vec::new();
        for rail in &self.layout.rails {
            if rail.needs_name(self.mode)
                && rail.identity.naming == super::identity::Naming::Unknown
            {
                names.truncate(1);
                names.push(rail.identity.interface.as_str());
            }
        }
        names
    }

    /// The argument that the host files add for the exclusive mode.
    pub fn kernel_argument(self) -> Option<&'static str> {
        if !self.mode.exclusive() {
            return None;
        }

        // Talos has no modprobe.d. The operator does not recognize this spelling of the boolean.
        (self.design.cluster.os.family() == Family::Talos).then_some("ib_core.netns_mode=N")
    }

    pub fn is_lossless_ethernet(self) -> bool {
        self.fabrics().any(|fabric| fabric.congestion().is_some())
    }

    /// Each rail with its card.
    pub(crate) fn rails(self) -> Vec<(&'a Rail, &'a Nic)> {
        self.layout.rails.iter().filter_map(|rail| Some((rail, rail.nic(self.design)?))).collect()
    }

    /// Whether only the NIC Configuration Operator can set PFC, because the hosts run no scripts.
    pub(crate) fn runs_no_pfc_script(self) -> bool {
        matches!(self.design.cluster.os, Os::Talos | Os::Rhcos)
            && self.mode.by_network_operator()
            && self.is_lossless_ethernet()
            && self.rails().iter().any(|(_, nic)| nic.has_nvidia_tools())
    }

    /// Whether the NIC Configuration Operator is to set PFC. It always writes the firmware too.
    pub(super) fn needs_pfc_operator(self) -> bool {
        self.runs_no_pfc_script() && self.may_write_firmware()
    }

    pub(crate) fn may_write_firmware(self) -> bool {
        let is_allowed = self.settings.write_firmware;
        is_allowed && !self.design.keeps(self.pool, Kept::NicFirmware)
    }

    /// If the NIC Configuration Operator serves one SR-IOV pool, the SR-IOV operator must not write
    /// any firmware, so the other SR-IOV pools need it too.
    pub fn needs_nic_operator(self) -> bool {
        let has_functions = self.mode.functions().is_some() && self.may_write_firmware();
        self.needs_pfc_operator() || has_functions && sriov_leaves_firmware(self.design)
    }

    /// Whether the NIC Configuration Operator writes the firmware of the rails.
    pub fn has_nic_operator(self) -> bool {
        self.needs_nic_operator() && self.has_selectable_cards()
    }

    pub fn has_selectable_cards(self) -> bool {
        self.rails().iter().all(|(_, nic)| self.cards(nic).is_some())
    }

    /// Selects the rails with the PCI ID of `model`. `None` if that would include another card,
    /// such as the one with the node's address.
    pub fn cards(self, model: &Nic) -> Option<Cards> {
        let id = model.product.pci_id.first()?;
        let is_alike = |nic: &Nic| nic.product.pci_id.first() == Some(id);
        let mut rails = self.rails();
        rails.retain(|(_, nic)| is_alike(nic));

        let is_rail = |device: u16| rails.iter().any(|(rail, _)| rail.port.device == device);
        if self.system().nics().all(|(device, _, nic)| !is_alike(nic) || is_rail(device)) {
            return Some(Cards::All);
        }

        let mut addresses = Vec::new();
        for (rail, nic) in rails.iter().filter(|(rail, _)| rail.plane.unwrap_or(0) == 0) {
            // The address of a whole port is enough to find its card.
            let of_port = || pci_address(nic.address.get(usize::from(rail.port.port))?);
            addresses.push(rail.identity.pci_address.clone().or_else(of_port)?);
        }
        Some(Cards::At(addresses))
    }

    /// On B200, B300 and GB200 systems, a reboot alone does not load new NIC settings. Source:
    /// Network Operator 26.4, "NIC Firmware Configuration".
    pub fn needs_firmware_reset(self) -> bool {
        self.system()
            .gpu_model()
            .and_then(|gpu| gpu.generation())
            .is_some_and(|(major, _)| major == 10)
    }
}

/// Whether the SR-IOV operator leaves the firmware to the NIC Configuration Operator.
pub fn sriov_leaves_firmware(design: &Design) -> bool {
    Ports::all(design).any(|ports| {
        ports.mode.functions().is_some()
            && ports.needs_pfc_operator()
            && ports.has_selectable_cards()
    })
}

/// Whether the SR-IOV operator gets its plugin that writes firmware. All nodes share that switch.
pub(crate) fn sriov_writes_firmware(design: &Design) -> bool {
    !sriov_leaves_firmware(design)
        && Ports::all(design)
            .any(|ports| ports.mode.functions().is_some() && ports.may_write_firmware())
}
