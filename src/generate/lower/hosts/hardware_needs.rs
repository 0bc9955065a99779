//! The kernel modules, module options and packages that the hardware of a pool needs.

use super::{has_infiniband, is_nvidia};
use crate::generate::Compilation;
use crate::generate::lower::kubernetes::gpu::{ANY_TOPOLOGY, Modules};
use crate::language::design::{Architecture, GpuVendor, Pool, Rdma, System};
use crate::plan::nodes::resources::RailPort;
use crate::support::base::version::Version;

/// Without this option, the kernel treats the memory of a Grace system's GPUs as its own. Source:
/// NVIDIA/gpu-driver-container, ubuntu24.04/nvidia-driver.
const COHERENT_MEMORY: &str = "NVreg_CoherentGPUMemoryMode=driver";

#[derive(Default)]
pub(crate) struct HardwareNeeds {
    pub modules: Vec<&'static str>,
    /// Those of `modules` without which Fabric Manager does not start.
    pub fabric_modules: Vec<&'static str>,
    /// The options of the module `nvidia`, if it comes from the host and not from a container.
    pub nvidia_options: Vec<&'static str>,
    /// Debian and RHEL use the same names.
    pub packages: Vec<&'static str>,
}

impl HardwareNeeds {
    /// Everything that the hosts need, whoever provides it.
    pub fn of(c: &Compilation, pool: &Pool) -> Self {
        let mut needs = Self::of_rails(c, pool);
        let Some(gpu) = &pool.gpu else { return needs };
        if c.design.gpu_vendor(pool) != Some(GpuVendor::Nvidia) || pool.passes_gpus() {
            return needs;
        }

        let systems = pool.unlike_hosts().iter().map(|host| &*c.design.hosts[*host].system);
        if systems.clone().any(manages_nvswitches_by_infiniband) {
            needs.fabric_modules = vec!["mlx5_ib", "ib_umad"];
            needs.add_modules(["mlx5_ib", "ib_umad"]);
            needs.packages.push("rdma-core");
        }

        if systems.clone().any(is_grace_superchip) {
            if Modules::of(&c.design, pool, gpu).any_topology {
                needs.nvidia_options.push(ANY_TOPOLOGY);
            }
            let driver = Version::parse(&c.design.driver_version(pool, gpu));
            if driver.is_some_and(|driver| !driver.is_before("580.65.06")) {
                needs.nvidia_options.push(COHERENT_MEMORY);
            }
        }
        needs
    }

    /// What the owner of the hosts must add to their GPU driver.
    pub fn beside_host_driver(&self) -> Option<String> {
        (!self.fabric_modules.is_empty())
            .then(|| "Fabric Manager's packages `nvlsm`, `infiniband-diags`".into())
    }

    /// A device plugin leaves out a device that lacks one of these modules. The drivers of other
    /// vendors load with their Ethernet drivers, and a cloud's image has those of its adapters.
    fn of_rails(c: &Compilation, pool: &Pool) -> Self {
        let mut needs = Self::default();
        let Some(rdma) = &pool.rdma else { return needs };
        needs.packages = vec!["pciutils", "rdma-core"];
        if matches!(rdma.mode, Rdma::Efa | Rdma::Gke) {
            return needs;
        }

        let rails = c.design.layouts.of(pool).iter().flat_map(|layout| &layout.rails);
        let ports = Vec::from_iter(rails.map(RailPort::of));
        needs.add_modules(["ib_uverbs", "ib_umad", "rdma_ucm"]);
        needs.add_modules(ports.iter().any(|port| is_nvidia(c, port.port)).then_some("mlx5_ib"));
        needs.add_modules(has_infiniband(c, &ports).then_some("ib_ipoib"));
        needs
    }

    fn add_modules(&mut self, names: impl IntoIterator<Item = &'static str>) {
        for name in names {
            if !self.modules.contains(&name) {
                self.modules.push(name);
            }
        }
    }
}

fn generation(system: &System) -> Option<(u32, u32)> {
    system.gpu_model()?.generation()
}

/// From B200 on, even a single server needs this. Source: NVIDIA/gpu-driver-container,
/// `_ensure_nvlink5_prerequisites`.
fn manages_nvswitches_by_infiniband(system: &System) -> bool {
    system.needs_fabric_manager() && generation(system) >= Some((10, 0))
}

/// GH200, GB200 or GB300.
fn is_grace_superchip(system: &System) -> bool {
    system.architecture() == Architecture::Arm64 && matches!(generation(system), Some((9 | 10, _)))
}
