//! Generates `gpu/`, which configures GPU allocation for each vendor, and `runtime/`, which has a
//! RuntimeClass for each pool that needs one.

mod amd;
mod dra;
mod gaudi;
mod health;
mod mig;
mod modules;
mod nvidia;
mod plugin;
pub mod runtime;
pub(crate) mod user_claims;

pub use modules::{ANY_TOPOLOGY, Modules};
pub(in crate::generate::lower) use nvidia::chart_values;

use k8s_openapi::api::core::v1::Toleration;

use super::super::kinds::agent_tolerations;
use super::super::{Artifacts, object::Document};
use super::{Input, Namespaced};
use crate::language::design::{
    Allocation, Component, Design, GpuVendor, Origin, Pool, PoolGpu, PoolId,
};
use crate::plan::addons::operators::gpu_operator;

/// Generates `gpu/` and `runtime/`.
pub fn lower(input: &Input, artifacts: &mut Artifacts) {
    artifacts.objects("kubernetes/runtime/runtimeclasses.yaml", runtime::classes(input));
    dra::lower(input, artifacts);
    user_claims::lower(input, artifacts);
    artifacts.objects("kubernetes/gpu/health.yaml", health::objects(input));
    if !input.supplier(Component::GpuOperator).is_owner() {
        nvidia::lower(input, artifacts);
        amd::lower(input, artifacts);
        gaudi::lower(input, artifacts);
    }
}

/// The namespace of the NVIDIA GPU Operator.
fn namespace(design: &Design) -> &'static str {
    gpu_operator::OPERATOR.namespace(design.cluster.distribution)
}

/// An object in the namespace of the NVIDIA GPU Operator.
fn for_operator(
    input: &Input,
    origin: (&Origin, &str),
    name: &str,
    object: impl Namespaced,
) -> Document {
    input.maker.namespaced(origin, namespace(input.design()), name, object)
}

/// A GPU pool with its ID and GPU settings.
type GpuPool<'a> = (PoolId, &'a Pool, &'a PoolGpu);

fn vendor_pools<'a>(input: &'a Input<'a>, vendor: GpuVendor) -> impl Iterator<Item = GpuPool<'a>> {
    let pools = input.design().pools.with_ids();
    pools
        .filter_map(|(id, pool)| Some((id, pool, pool.gpu.as_ref()?)))
        .filter(move |(_, pool, _)| input.design().gpu_vendor(pool) == Some(vendor))
}

/// The NVIDIA GPU pools that use the given allocation mode.
fn pools_using<'a>(
    input: &'a Input<'a>,
    allocation: Allocation,
) -> impl Iterator<Item = GpuPool<'a>> {
    vendor_pools(input, GpuVendor::Nvidia).filter(move |(.., gpu)| gpu.allocation == allocation)
}

/// Tolerations that let an agent run in all of `pools`.
fn pool_tolerations(input: &Input, pools: &[GpuPool]) -> Vec<Toleration> {
    agent_tolerations(pools.iter().flat_map(|(id, ..)| &input.compilation.nodes.agent_taints[*id]))
}
