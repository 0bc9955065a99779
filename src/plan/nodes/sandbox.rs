//! Kata Containers shims, which run each pod in a virtual machine, and their pod overhead.

use super::Resources;
use crate::language::design::{Design, Pool, Runtime, System};
use crate::support::base::compact::map_of;

/// A Kata Containers shim. Its runtime handler is `kata-<name>`.
#[derive(Debug, PartialEq, Eq)]
pub struct Shim {
    /// The shim's name in the kata-deploy settings.
    pub name: &'static str,
    /// The CPU overhead of the hypervisor, as a Kubernetes quantity.
    pub cpu: &'static str,
    /// The memory overhead of the hypervisor and guest kernel, in MiB.
    pub memory: i128,
}

// Source: kata-containers 4.0, chart kata-deploy, templates/runtimeclasses.yaml.
const PLAIN: Shim = Shim { name: "qemu", cpu: "250m", memory: 320 };
const WITH_GPUS: Shim = Shim { name: "qemu-nvidia-gpu", cpu: "1", memory: 10240 };
const SNP: Shim = Shim { name: "qemu-snp", cpu: "1", memory: 2048 };
const SNP_WITH_GPUS: Shim = Shim { name: "qemu-nvidia-gpu-snp", cpu: "1", memory: 10240 };
const TDX: Shim = Shim { name: "qemu-tdx", cpu: "1", memory: 2048 };
const TDX_WITH_GPUS: Shim = Shim { name: "qemu-nvidia-gpu-tdx", cpu: "1", memory: 10240 };

/// The shim for a pool whose pods run in virtual machines. Confidential pools encrypt memory with
/// SEV-SNP on AMD CPUs and with TDX on Intel CPUs.
pub fn shim(design: &Design, pool: &Pool) -> Option<&'static Shim> {
    let amd = || pool.hosts.first().is_some_and(|host| is_amd(&design.hosts[*host].system));
    match (pool.runtime, pool.gpu.is_some()) {
        (Runtime::Default | Runtime::Gvisor, _) => None,
        (Runtime::Kata, false) => Some(&PLAIN),
        (Runtime::Kata, true) => Some(&WITH_GPUS),
        (Runtime::Confidential, false) => Some(if amd() { &SNP } else { &TDX }),
        (Runtime::Confidential, true) => Some(if amd() { &SNP_WITH_GPUS } else { &TDX_WITH_GPUS }),
    }
}

fn is_amd(system: &System) -> bool {
    system.cpus().any(|(_, cpu)| cpu.product.vendor.as_deref() == Some("amd"))
}

impl Shim {
    /// The virtual machine's overhead in addition to the pod's requests.
    pub(crate) fn resources(&self) -> Resources {
        map_of([("cpu".to_owned(), 1), ("memory".to_owned(), self.memory << 20)])
    }
}
