//! What puts a pod into a pool: the pool's RuntimeClass, or else its selector and tolerations.

use std::collections::BTreeMap;

use super::resources::gpus;
use super::{NodeTaint, Nodes, sandbox, selector};
use crate::k8s::manifests::Pods;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::devices::Gpus;
use crate::language::design::{
    Allocation, Capability, Component, Design, Distribution, GpuVendor, HostId, Pool, PoolId,
    Queue, Runtime,
};

/// The fields that put a pod into a pool.
pub(crate) struct Placement<'a> {
    pub class: Option<String>,
    pub selector: Option<BTreeMap<String, String>>,
    /// The taints that the pod must tolerate itself. `None` if its class tolerates them.
    pub taints: Option<&'a [NodeTaint]>,
}

impl Nodes {
    /// `stated` is the RuntimeClass that a manifest gives to the pod.
    pub(crate) fn placement(
        &self,
        design: &Design,
        id: PoolId,
        queue: Option<&Queue>,
        stated: Option<&str>,
    ) -> Placement<'_> {
        let pool = &design.pools[id];
        if let Some((of_pool, _)) = class(design, pool)
            && stated.is_none_or(|stated| stated == of_pool)
        {
            // Kueue does not read the RuntimeClass when it chooses among a queue's pools.
            let has_choice = queue.is_some_and(|queue| queue.pools.len() > 1);
            let selector = has_choice.then(|| selector(design, pool));
            return Placement { class: Some(of_pool), selector, taints: None };
        }

        Placement {
            class: provided_class(design, pool).map(Into::into),
            selector: Some(selector_of_pods(design, pool)),
            taints: Some(&self.taints[id]),
        }
    }
}

/// Selects the nodes of a pool that are ready for its pods.
pub(crate) fn selector_of_pods(design: &Design, pool: &Pool) -> BTreeMap<String, String> {
    let mut labels = selector(design, pool);
    labels.extend(Gpus::of(design, pool).and_then(Gpus::awaited_label));
    labels
}

/// Returns the name and handler of a pool's RuntimeClass.
pub fn class(design: &Design, pool: &Pool) -> Option<(String, String)> {
    if pool.is_only_described {
        return None;
    }
    if design.cluster.distribution.brings_gpu_plugin() {
        return None; // This distribution has no separate GPU runtime handler.
    }
    let (prefix, handler) = match pool.runtime {
        // This is the handler name of the Talos extension. Source:
        // github.com/siderolabs/extensions, container-runtime/kata-containers.
        Runtime::Kata if design.cluster.distribution.has(Capability::Kata) => {
            ("kata", "kata".into())
        }
        Runtime::Kata | Runtime::Confidential => {
            (pool.runtime.as_str(), format!("kata-{}", sandbox::shim(design, pool)?.name))
        }
        Runtime::Gvisor => ("gvisor", "runsc".into()),
        Runtime::Default => match plugin(design, pool)? {
            GpuVendor::Nvidia if is_tenant(design) => return None,
            vendor => {
                let handler = vendor.facts().runtime_handler?;
                (handler, handler.into())
            }
        },
    };
    // The GPU Operator owns the RuntimeClass named `nvidia`.
    Some((format!("{prefix}-{}", pool.name), handler))
}

/// A user who cannot create namespaces cannot create a RuntimeClass either.
pub(crate) fn is_tenant(design: &Design) -> bool {
    let cluster = &design.cluster;
    cluster.supplier(Component::Namespaces).is_owner()
        && cluster.supplier(Component::GpuOperator).is_owner()
}

/// The class of an existing GPU Operator, where the NVIDIA runtime is not the default. The
/// bundle's own operator uses CDI, which needs no class.
pub(crate) fn installed_class(design: &Design, pool: &Pool) -> Option<&'static str> {
    use Distribution::{K3s, Rke2, Talos};

    let needs_class = matches!(design.cluster.distribution, K3s | Rke2 | Talos)
        && design.cluster.supplier(Component::GpuOperator).is_owner();
    (needs_class && plugin(design, pool) == Some(GpuVendor::Nvidia)).then_some("nvidia")
}

/// The installed class that replaces the pool's own class for a tenant.
pub(crate) fn provided_class(design: &Design, pool: &Pool) -> Option<&'static str> {
    if is_tenant(design) { installed_class(design, pool) } else { None }
}

/// The class that the pod spec of a manifest names.
pub(crate) fn stated_class(spec: &Node) -> Option<&str> {
    spec.get("runtimeClassName").filter(|class| !class.is_null())?.text()
}

/// The installed class that the pods of a manifest need for their GPUs, but do not name.
pub(crate) fn lacked_class(design: &Design, pods: &Pods) -> Option<&'static str> {
    if stated_class(pods.spec()?).is_some() {
        return None;
    }

    let mut requests = pods.requests();
    requests.retain(|_, amount| *amount > 0);
    requests.keys().find_map(|resource| installed_class_for(design, resource))
}

/// The installed class for a pod that requests this resource, wherever the pod runs.
fn installed_class_for(design: &Design, resource: &str) -> Option<&'static str> {
    for pool in design.pools.iter().filter(|pool| pool.runtime == Runtime::Default) {
        let Some(class) = installed_class(design, pool) else { continue };

        let is_advertised = |host: &HostId| gpus(design, pool, *host).contains_key(resource);
        if pool.hosts.iter().any(is_advertised) || pool.may_rename_gpus_to(resource) {
            return Some(class);
        }
    }
    None
}

/// The vendor whose device plugin allocates the pool's GPUs. `None` for DRA, which needs no runtime
/// hook.
fn plugin(design: &Design, pool: &Pool) -> Option<GpuVendor> {
    let gpu = pool.gpu.as_ref()?;
    (gpu.allocation == Allocation::DevicePlugin).then(|| design.gpu_vendor(pool))?
}
