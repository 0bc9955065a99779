//! The NVIDIA DRA driver: allocates GPUs and NVLink domains through ResourceClaims. Values: the
//! kubernetes-sigs/dra-driver-nvidia-gpu 0.4 chart (`gpuResourcesEnabledOverride` confirms that no
//! device plugin allocates the same GPUs).

use serde_json::{Value, json};

use super::{Existing, Operator, Wave, gpu_operator};
use crate::language::design::{Allocation, Capability, Design, GpuVendor, Pool, PoolId};
use crate::plan::addons::Context;
use crate::plan::objects::kinds::agent_tolerations;
use crate::plan::objects::kinds::pool_affinity;
use crate::support::base::folder::Folder;
use crate::support::versions;

/// The NVIDIA DRA driver release.
pub const OPERATOR: Operator = Operator {
    chart: &versions::NVIDIA_DRA,
    wave: Wave::Drivers,
    wanted: |c| pools(c).next().map(|(_, p)| format!("{}.gpu.allocation", p.at.source)),
    values,
    reasons: |_| {
        &[
            (
                "/nvidiaDriverRoot",
                "The root of the GPU Operator's driver container, or the driver's prefix in the \
                host image.",
            ),
            (
                "/gpuResourcesEnabledOverride",
                "If true, confirms that no GPU device plugin runs on these nodes.",
            ),
            ("/resources/computeDomains", "Provides IMEX channels for multi-node NVLink."),
            (
                "/kubeletPlugin/nodeSelector",
                "The GPU Operator changes this label to restart the plugin with a new driver or \
                MIG layout.",
            ),
            ("/kubeletPlugin/affinity", "Run only in the pools that use DRA."),
        ]
    },
    // The plugin needs the GPU driver that the ClusterPolicy installs.
    after: Some(Folder::Gpu),
    existing: Some((Existing::GpuOperator, "")),
    ..Operator::changing(super::on_hosts::agents)
};

/// The pools that allocate GPUs or NVLink domains through DRA.
fn pools<'a>(c: &'a Context) -> impl Iterator<Item = (PoolId, &'a Pool)> {
    c.design.pools.with_ids().filter(|(_, pool)| runs_in(c.design, pool))
}

pub(crate) fn runs_in(design: &Design, pool: &Pool) -> bool {
    (claims_gpus(pool) || claims_domains(pool))
        && design.gpu_vendor(pool) == Some(GpuVendor::Nvidia)
}

fn claims_gpus(pool: &Pool) -> bool {
    pool.gpu.as_ref().is_some_and(|gpu| gpu.allocation == Allocation::Dra)
}

fn claims_domains(pool: &Pool) -> bool {
    pool.gpu.as_ref().is_some_and(|gpu| gpu.imex)
}

fn values(c: &Context) -> Value {
    let gpus = pools(c).any(|(_, pool)| claims_gpus(pool));
    let domains = pools(c).any(|(_, pool)| claims_domains(pool));
    json!({
        "nvidiaDriverRoot": driver_root(c),
        "gpuResourcesEnabledOverride": gpus,
        "resources": { "gpus": { "enabled": gpus }, "computeDomains": { "enabled": domains } },
        "kubeletPlugin": plugin(c),
    })
}

fn driver_root(c: &Context) -> &'static str {
    // Source: siderolabs/extensions 1.13, nvidia-gpu/nvidia-container-toolkit.
    if c.design.cluster.distribution.has(Capability::ImmutableHosts) {
        return "/usr/local";
    }
    if c.design.cluster.has_gpu_driver() { "/" } else { "/run/nvidia/driver" }
}

/// The nodes of the kubelet plugin.
fn plugin(c: &Context) -> Value {
    let affinity = pool_affinity(c.design, pools(c).map(|(_, pool)| pool));
    let mut plugin = json!({
        "affinity": { "nodeAffinity": affinity },
        "tolerations": agent_tolerations(pools(c).flat_map(|(id, _)| &c.nodes.agent_taints[id])),
    });

    // Otherwise, the plugin keeps the root of the old driver mounted, and cannot prepare claims.
    if gpu_operator::restarts_clients(c.design) {
        plugin["nodeSelector"] = json!({ "nvidia.com/gpu.deploy.client": "true" });
    }
    plugin
}
