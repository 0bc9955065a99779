//! What `aic` knows about the GPUs of each vendor.

use crate::language::design::{Cluster, Design, Gpu, GpuVendor, Pool, Word as _};

/// The facts of one vendor. Its operator, alerts and dashboards have generators of their own.
pub(crate) struct Vendor {
    /// The resource name of a whole GPU, which is also the taint key of its nodes.
    pub resource: &'static str,
    /// As sysfs shows it.
    pub pci_id: &'static str,
    /// The handler of the container runtime, if its device plugin needs one.
    pub runtime_handler: Option<&'static str>,
    /// Whether its programs use NCCL, or a library that reads NCCL's variables.
    pub uses_nccl: bool,
    pub has_nvshmem: bool,
    /// Whether the tags of its images name the version of a toolkit.
    pub has_toolkit_tags: bool,
    /// UCX's transports for its memory. Source: openucx/ucx 1.22.0, ucp_context.c.
    pub ucx_transports: &'static str,
    /// A shell command that succeeds if a container has a GPU.
    pub smoke_test: &'static str,
    /// The system extensions of Talos that have its newest driver.
    pub talos_extensions: &'static [&'static str],
    /// Whether the bundle's operator loads the driver, if the hosts have none.
    pub operator_has_driver: fn(&Cluster) -> bool,
    /// The help for a pool that lacks a `gpu` block.
    pub example: &'static str,
}

static NVIDIA: Vendor = Vendor {
    resource: "nvidia.com/gpu",
    pci_id: "0x10de",
    runtime_handler: Some("nvidia"),
    uses_nccl: true,
    has_nvshmem: true,
    has_toolkit_tags: true,
    ucx_transports: "cuda_copy,cuda_ipc",
    smoke_test: "PATH=$PATH:/usr/local/nvidia/bin nvidia-smi -L",
    talos_extensions: &[
        "siderolabs/nvidia-container-toolkit-production",
        "siderolabs/nvidia-open-gpu-kernel-modules-production",
    ],
    operator_has_driver: |_| true,
    example: "add `gpu { driver = \"580\" }`",
};

static AMD: Vendor = Vendor {
    resource: "amd.com/gpu",
    pci_id: "0x1002",
    runtime_handler: None,
    uses_nccl: true,
    has_nvshmem: false,
    has_toolkit_tags: true,
    ucx_transports: "rocm_copy,rocm_ipc",
    smoke_test: "exec 3<>/dev/kfd && ls /dev/dri/renderD*",
    talos_extensions: &["siderolabs/amdgpu"],
    // The operator builds the driver, and needs a registry for the image.
    operator_has_driver: |cluster| cluster.mirror.is_some(),
    example: "add `gpu { driver = \"6.4\" }`",
};

static INTEL: Vendor = Vendor {
    resource: "habana.ai/gaudi",
    pci_id: "0x1da3",
    runtime_handler: Some("habana"),
    uses_nccl: false,
    has_nvshmem: false,
    has_toolkit_tags: false,
    ucx_transports: "gaudi",
    smoke_test: "ls /dev/accel/accel*",
    talos_extensions: &[],
    operator_has_driver: |_| false,
    example: "add `gpu { driver = \"1.22\" }` for Gaudi accelerators; for other Intel GPUs, \
        remove the `gpu` devices from the system, and install Intel's device plugin yourself",
};

impl GpuVendor {
    pub(crate) fn facts(self) -> &'static Vendor {
        match self {
            Self::Nvidia => &NVIDIA,
            Self::Amd => &AMD,
            Self::Intel => &INTEL,
        }
    }
}

impl Gpu {
    /// `None` if `aic` does not know the vendor, which AIC0804 reports for the GPUs of a pool.
    pub(crate) fn vendor(&self) -> Option<GpuVendor> {
        match &self.product.vendor {
            Some(name) => GpuVendor::parse(name),
            // Only NVIDIA's GPUs have a compute capability.
            None => self.generation().map(|_| GpuVendor::Nvidia),
        }
    }
}

impl Design {
    /// `None` for a pool without GPUs, or with those of an unknown vendor.
    pub fn gpu_vendor(&self, pool: &Pool) -> Option<GpuVendor> {
        self.hosts[*pool.hosts.first()?].system.gpu_model()?.vendor()
    }

    pub(crate) fn vendor_facts(&self, pool: &Pool) -> Option<&'static Vendor> {
        self.gpu_vendor(pool).map(GpuVendor::facts)
    }

    /// Whether the bundle's operator would load the driver of the pool's GPUs.
    pub(crate) fn operator_has_driver(&self, pool: &Pool) -> bool {
        self.vendor_facts(pool).is_some_and(|vendor| (vendor.operator_has_driver)(&self.cluster))
    }
}
