//! Selects the NVIDIA kernel modules and the GPUDirect RDMA mechanism: DMA-BUF if it is supported,
//! otherwise nvidia-peermem.

use super::super::super::Artifacts;
use super::super::super::kinds::nvidia::{ModuleParameters, PeerMemory};
use super::super::Input;
use super::super::pods::file_config_map;
use super::{GpuPool, for_operator};
use crate::language::design::{Architecture, Design, Pool, PoolGpu, System};
use crate::support::base::version::Version;

/// The kernel module settings of a pool's driver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Modules {
    /// Whether to use the open kernel modules, which DMA-BUF requires. They support Turing and
    /// later GPUs. Source: github.com/NVIDIA/open-gpu-kernel-modules, README.
    pub open: bool,
    /// Whether RDMA uses nvidia-peermem instead of DMA-BUF.
    pub peer_memory: bool,
    /// Whether to override the PCI topology check. On Grace Blackwell, drivers older than 595
    /// reject DMA-BUF between a GPU and a NIC, so NCCL falls back to TCP. Source:
    /// github.com/NVIDIA/aicr, pull request 2607.
    pub any_topology: bool,
}

impl Modules {
    /// Selects the module settings for a pool.
    pub fn of(design: &Design, pool: &Pool, gpu: &PoolGpu) -> Self {
        let system = pool.hosts.first().map(|host| &design.hosts[*host].system);
        let open = system.is_none_or(|system| has_open_modules(system));
        let refuses = system.is_some_and(|system| is_grace_blackwell(system));
        let rdma = pool.rdma.is_some();
        Self {
            open,
            peer_memory: rdma && !open,
            any_topology: rdma && refuses && branch(gpu).is_some_and(|branch| branch < 595),
        }
    }

    pub(super) fn kind(self) -> &'static str {
        if self.open { "open" } else { "proprietary" }
    }

    pub(super) fn kind_comment(self) -> &'static str {
        if self.open {
            "DMA-BUF requires the open kernel modules."
        } else {
            "These GPUs are too old for the open kernel modules."
        }
    }

    pub(super) fn rdma(self) -> PeerMemory {
        // The NIC driver comes from the host OS image, not from a container.
        PeerMemory { enabled: self.peer_memory, use_host_mofed: self.peer_memory.then_some(true) }
    }

    pub(super) fn rdma_comment(self) -> &'static str {
        if self.peer_memory {
            "GPUDirect RDMA uses nvidia-peermem, which requires the DOCA-OFED NIC driver on the \
            hosts."
        } else {
            "GPUDirect RDMA uses DMA-BUF, so it needs neither nvidia-peermem nor the OFED peer \
            memory API."
        }
    }

    pub(super) fn parameters(self) -> Option<ModuleParameters> {
        self.any_topology.then_some(ModuleParameters { name: PARAMETERS })
    }
}

/// The module parameter that overrides the driver's PCI topology check for DMA-BUF.
pub const ANY_TOPOLOGY: &str = "NVreg_GrdmaPciTopoCheckOverride=1";
const PARAMETERS: &str = "kernel-module-params";
/// The YAML comment that explains the module parameter.
pub(super) const PARAMETERS_COMMENT: &str = "Without this module parameter, drivers older than 595 \
    reject DMA-BUF between a Grace Blackwell GPU and a NIC, and NCCL falls back to TCP.";

/// Whether the open modules support the system's GPUs. Unknown generations count as supported.
fn has_open_modules(system: &System) -> bool {
    system.gpu_model().is_none_or(|gpu| gpu.has_open_modules())
}

fn is_grace_blackwell(system: &System) -> bool {
    system.architecture() == Architecture::Arm64
        && generation(system).is_some_and(|generation| generation >= (10, 0))
}

fn generation(system: &System) -> Option<(u32, u32)> {
    system.gpu_model()?.generation()
}

/// The driver branch, such as 580 for version 580.126.20.
fn branch(gpu: &PoolGpu) -> Option<u32> {
    Some(Version::parse(&gpu.driver)?.major())
}

/// Generates parameters for the `nvidia` module if a pool needs them. The operator reads the
/// ConfigMap key `nvidia.conf`. Source: docs.nvidia.com, GPU Operator, "Customizing NVIDIA GPU
/// Driver Parameters during Installation".
pub(super) fn lower(input: &Input, pools: &[GpuPool], artifacts: &mut Artifacts) {
    let Some(pool) = first_with_parameters(input.design(), pools) else { return };
    let map = file_config_map("nvidia.conf", format!("{ANY_TOPOLOGY}\n"));
    let document = for_operator(input, (&pool.at, "rdma"), PARAMETERS, map)
        .because("/data", PARAMETERS_COMMENT);
    artifacts.objects("kubernetes/gpu/kernel-module-params.yaml", vec![document]);
}

fn first_with_parameters<'a>(design: &Design, pools: &[GpuPool<'a>]) -> Option<&'a Pool> {
    let mut pools = pools.iter();
    let first = pools.find(|(_, pool, gpu)| Modules::of(design, pool, gpu).any_topology);
    first.map(|(_, pool, _)| *pool)
}
