//! The software that a pool's hosts need, and that the bundle does not install. The pages and
//! preflight read this one list.

use serde::Serialize;

use super::HardwareNeeds;
use crate::generate::Compilation;
use crate::language::design::{Addition, GpuVendor, Pool, Runtime};

#[derive(Debug, Serialize)]
pub(crate) struct Prerequisite {
    pub text: String,
    /// The programs of it that a boot script calls.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    pub programs: &'static [&'static str],
    /// The package that has these programs, which `os { packages }` can install.
    #[serde(skip_serializing_if = "Option::is_none")]
    package: Option<&'static str>,
}

impl Prerequisite {
    pub fn of_pool(c: &Compilation, pool: &Pool) -> Vec<Self> {
        let mut all = Vec::new();
        if super::roce::script(c, pool).is_some() {
            all.push(Self {
                text: "NVIDIA's DOCA-OFED driver and the package `mlnx-tools`, which contains \
                    `mlnx_qos` and `cma_roce_tos`"
                    .into(),
                programs: &["mlnx_qos", "cma_roce_tos"],
                package: Some("mlnx-tools"),
            });
        }

        for text in without_programs(c, pool) {
            all.push(Self { text, programs: &[], package: None });
        }
        all
    }
}

/// The prerequisites that preflight checks by other means, or not at all.
fn without_programs(c: &Compilation, pool: &Pool) -> Vec<String> {
    let (cluster, mut out) = (&c.design.cluster, Vec::new());

    let rails = c.design.layouts.of(pool).iter().flat_map(|layout| &layout.rails);
    if let Some(nic) =
        rails.filter_map(|rail| rail.nic(&c.design)).find(|nic| !nic.has_nvidia_tools())
    {
        out.push(format!(
            "the vendor's RDMA driver for `{}`, with access to GPU memory. The images of jobs \
            {}need its verbs library",
            nic.name,
            if c.design.adds(Addition::AcceptanceTests) {
                "and of `acceptance/rails` "
            } else {
                ""
            }
        ));
    }

    match (c.design.gpu_vendor(pool), &pool.gpu) {
        (Some(GpuVendor::Nvidia), Some(gpu)) if cluster.host_gpu_driver && !pool.passes_gpus() => {
            out.push(format!("NVIDIA driver {}", gpu.driver));
            if c.design.keeps_toolkit() {
                out.push("the NVIDIA Container Toolkit".into());
            }
            if pool.rdma.is_some() {
                out.push(
                    "the driver's open kernel modules or `nvidia-peermem`, for GPUDirect RDMA"
                        .into(),
                );
            }
            if pool
                .unlike_hosts()
                .iter()
                .any(|host| c.design.hosts[*host].system.needs_fabric_manager())
            {
                out.push(
                    "NVIDIA Fabric Manager in the driver's version, as a running service".into(),
                );
            }
        }
        (Some(GpuVendor::Amd), Some(gpu))
            if cluster.mirror.is_none() || cluster.host_gpu_driver =>
        {
            // Only AMD's build of the driver gives a NIC access to GPU memory.
            let alternative = if pool.rdma.is_some() {
                ""
            } else {
                ", or the kernel's own if it supports the GPUs"
            };
            out.push(format!("the amdgpu driver from ROCm {}{alternative}", gpu.driver))
        }
        (Some(GpuVendor::Intel), Some(gpu)) => out.push(format!(
            "the Gaudi driver and firmware {}, and habana-container-runtime as the containerd \
            runtime handler `habana`. With kubeadm, declare it in /etc/containerd/conf.d, because \
            the installation can replace config.toml",
            gpu.driver
        )),
        (Some(GpuVendor::Nvidia | GpuVendor::Amd | GpuVendor::Intel) | None, _) => {}
    }

    if cluster.host_gpu_driver {
        out.extend(HardwareNeeds::of(c, pool).beside_host_driver());
    }

    match pool.runtime {
        Runtime::Default | Runtime::Kata => {}
        Runtime::Confidential => out.push(
            "firmware and a kernel that support confidential VMs (SEV-SNP or TDX). It must not \
            contain a GPU driver"
                .into(),
        ),
        Runtime::Gvisor if pool.gpu.is_some() => out.push(
            "runsc with `nvproxy`, containerd-shim-runsc-v1, and the containerd runtime handler \
            `runsc` (see gvisor.dev, GPU support)"
                .into(),
        ),
        Runtime::Gvisor => out.push(
            "runsc, containerd-shim-runsc-v1, and the containerd runtime handler `runsc` (see \
            gvisor.dev, containerd quick start)"
                .into(),
        ),
    }
    out
}
