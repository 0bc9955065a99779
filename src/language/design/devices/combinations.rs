//! The device modes that work with each runtime, and with a provider's device plugin. A mode that
//! is not listed is reported. tests/EVIDENCE.md has the same table.

use crate::language::design::{
    Allocation, Component, Design, GpuVendor, MigStrategy, Pool, Runtime, SharingMode,
};
use Mode::*;

/// One thing that a pool asks of its devices.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    OtherVendor,
    /// MIG with one profile, which is advertised as a GPU.
    SingleMig,
    MixedMig,
    TimeSlicing,
    Mps,
    RenamedShares,
    Imex,
    Dra,
    Rdma,
}

/// Source: google/gvisor, g3doc/user_guide/gpu.md. Whole NVIDIA GPUs always work.
const IN_GVISOR: &[Mode] = &[TimeSlicing, RenamedShares, Dra];

/// Source: NVIDIA/cloud-native-docs, gpu-operator/deploy-kata-containers.rst.
const IN_VIRTUAL_MACHINES: &[Mode] = &[];

/// Source: GoogleCloudPlatform/container-engine-accelerators, pkg/gpu/nvidia/manager.go.
const WITH_PROVIDERS_PLUGIN: &[Mode] = &[OtherVendor, SingleMig, TimeSlicing, Mps, Imex, Rdma];

impl Mode {
    fn of_pool(design: &Design, pool: &Pool) -> Vec<Self> {
        let mut modes = Vec::from_iter(pool.offers_rdma().then_some(Rdma));
        let Some(gpu) = &pool.gpu else { return modes };

        modes.extend(
            (design.gpu_vendor(pool).is_some_and(|vendor| vendor != GpuVendor::Nvidia))
                .then_some(OtherVendor),
        );
        if let Some(mig) = &gpu.mig {
            let has_one_size = mig.layout.windows(2).all(|pair| pair[0] == pair[1]);
            let is_single = mig.strategy != MigStrategy::Mixed && has_one_size;
            modes.push(if is_single { SingleMig } else { MixedMig });
        }
        if let Some(sharing) = &gpu.sharing {
            modes.push(if sharing.mode == SharingMode::Mps { Mps } else { TimeSlicing });
            modes.extend(sharing.rename.then_some(RenamedShares));
        }
        modes.extend(gpu.imex.then_some(Imex));
        modes.extend((gpu.allocation == Allocation::Dra).then_some(Dra));
        modes
    }

    fn beyond(design: &Design, pool: &Pool, working: &[Self]) -> Vec<Self> {
        let mut modes = Self::of_pool(design, pool);
        modes.retain(|mode| !working.contains(mode));
        modes
    }

    pub fn refused_by_runtime(design: &Design, pool: &Pool) -> Vec<Self> {
        match pool.runtime {
            Runtime::Default => Vec::new(),
            Runtime::Gvisor => Self::beyond(design, pool, IN_GVISOR),
            Runtime::Kata | Runtime::Confidential => {
                Self::beyond(design, pool, IN_VIRTUAL_MACHINES)
            }
        }
    }

    pub fn refused_by_plugin(design: &Design, pool: &Pool) -> Vec<Self> {
        if !design.cluster.supplier(Component::GpuOperator).is_distribution() {
            return Vec::new();
        }
        Self::beyond(design, pool, WITH_PROVIDERS_PLUGIN)
    }

    /// The field of a pool that asks for it.
    pub fn field(self) -> &'static str {
        match self {
            OtherVendor => "hosts",
            SingleMig | MixedMig => "gpu.mig",
            TimeSlicing | Mps => "gpu.sharing",
            RenamedShares => "gpu.sharing.rename",
            Imex => "gpu.imex",
            Dra => "gpu.allocation",
            Rdma => "rdma",
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            OtherVendor => "GPUs that are not from NVIDIA",
            SingleMig => "MIG",
            MixedMig => "mixed MIG profiles",
            TimeSlicing => "time slicing",
            Mps => "MPS",
            RenamedShares => "a renamed resource for shared GPUs",
            Imex => "IMEX",
            Dra => "DRA",
            Rdma => "RDMA",
        }
    }
}
