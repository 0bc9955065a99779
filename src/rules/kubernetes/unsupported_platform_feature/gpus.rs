//! Checks vendor-specific GPU features.

use super::{DRA_WITH_PLUGIN_SETTINGS, FEATURE_OF_OTHER_VENDOR, RULE};
use crate::language::design::{Allocation, Component, GpuVendor, Pool, PoolGpu};
use crate::rules::Context;
use crate::support::base::{Diagnostic, Report};

pub(super) fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx.pools() {
        let Some(gpu) = &pool.gpu else { continue };
        let Some(vendor) = cx.design.gpu_vendor(pool) else { continue };
        // AMD has a DRA driver, but the bundle does not install it.
        let has_dra = vendor == GpuVendor::Amd
            && cx.design.cluster.supplier(Component::GpuOperator).is_owner();
        for feature in features(gpu, has_dra)
            .iter()
            .filter(|feature| feature.requested && feature.vendor != vendor)
        {
            report.push(FEATURE_OF_OTHER_VENDOR.tag(feature.missing(pool, vendor)));
        }
        if gpu.allocation == Allocation::Dra && gpu.own_plugin_config() {
            report.push(DRA_WITH_PLUGIN_SETTINGS.tag(dra_conflict(pool, gpu)));
        }
    }
}

/// A GPU feature and the vendor that supports it.
struct Feature {
    vendor: GpuVendor,
    requested: bool,
    field: &'static str,
    name: &'static str,
    help: &'static str,
}

fn features(gpu: &PoolGpu, has_dra: bool) -> [Feature; 5] {
    let feature =
        |vendor, requested, field, name, help| Feature { vendor, requested, field, name, help };
    let (nvidia, amd) = (GpuVendor::Nvidia, GpuVendor::Amd);
    let claims = gpu.allocation == Allocation::Dra && !has_dra;
    let partition = "remove the setting; to divide AMD GPUs, use `partition { compute = … }`";
    let mig = "remove the setting; to divide NVIDIA GPUs, use `mig { layout = … }`";
    [
        feature(nvidia, claims, "gpu.allocation", "DRA", "set `allocation = device_plugin`"),
        feature(nvidia, gpu.imex, "gpu.imex", "IMEX", "remove `imex`"),
        feature(nvidia, gpu.mig.is_some(), "gpu.mig", "MIG", partition),
        feature(nvidia, gpu.sharing.is_some(), "gpu.sharing", "sharing", partition),
        feature(amd, gpu.partition.is_some(), "gpu.partition", "partitions", mig),
    ]
}

impl Feature {
    fn missing(&self, pool: &Pool, vendor: GpuVendor) -> Diagnostic {
        let limit = match self.name {
            "DRA" => format!("the bundle does not install for `{vendor}` GPUs"),
            _ => format!("`{vendor}` GPUs do not support"),
        };
        RULE.diagnostic(format!("pool `{}` uses {}, which {limit}", pool.name, self.name))
            .at(pool.at.field(self.field), self.name)
            .at(pool.at.field("hosts"), format!("`{vendor}` GPUs"))
            .help(self.help)
    }
}

fn dra_conflict(pool: &Pool, gpu: &PoolGpu) -> Diagnostic {
    let field = if gpu.mig.is_some() { "gpu.mig" } else { "gpu.sharing" };
    RULE.diagnostic(format!(
        "pool `{}` allocates GPUs with DRA, but `mig` and `sharing` require the device plugin",
        pool.name
    ))
    .at(pool.at.field("gpu.allocation"), "uses DRA")
    .at(pool.at.field(field), "requires the device plugin")
    .help("set `allocation = device_plugin`, or use whole GPUs")
}
