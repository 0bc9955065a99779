//! Finds the pools of an existing cluster that the design describes, but does not use.

use crate::k8s::manifests::{ASKED, Manifest};
use crate::language::design::devices::Agent;
use crate::language::design::{
    Addition, Capability, Component, Design, HostId, Manager, NumaPolicy, Pool, PoolId, Runtime,
};

const HOST_SETTINGS: [&str; 7] = ["max_pods", "cpu", "memory", "numa", "os", "hugepages", "rdma"];

/// Sets [`Pool::is_only_described`].
pub(crate) fn mark(design: &mut Design, manifests: &[Manifest]) {
    if design.cluster.supplier(Component::Kubernetes).is_bundle() {
        return;
    }

    // The user's own text can select a pool by the bundle's labels, or name its RuntimeClass.
    let mut written = serde_json::json!([design.addons, design.patches]).to_string();
    for manifest in manifests {
        if design.workloads[manifest.workload].at.path() != ASKED {
            written += &manifest.text;
        }
    }

    for id in design.pools.ids() {
        let pool = &design.pools[id];
        let is_named = written.contains(&design.cluster.label_domain)
            || super::runtime::class(design, pool).is_some_and(|(it, _)| written.contains(&it));
        let is_managed = is_named || asks_for_setting(design, pool) || is_used(design, id);
        design.pools[id].is_only_described = !is_managed;
    }
}

fn asks_for_setting(design: &Design, pool: &Pool) -> bool {
    let has_own =
        |host: HostId| !design.hosts[host].labels.is_empty() || !design.is_in_service(host);

    // OpenShift applies host settings to the nodes that have the pool's label.
    let states_host_setting = HOST_SETTINGS.iter().any(|field| pool.at.set(field).is_some());
    let needs_label =
        states_host_setting && design.cluster.distribution.has(Capability::OperatorCatalog);

    needs_label
        || !pool.labels.is_empty()
        || pool.runtime != Runtime::Default
        || pool.cache_images
        || [pool.cpu_manager, pool.memory_manager].contains(&Manager::Static)
        || pool.numa_policy != NumaPolicy::None
        || pool.hosts.iter().copied().any(has_own)
}

fn is_used(design: &Design, id: PoolId) -> bool {
    let pool = &design.pools[id];
    let is_installed =
        |agent: &Agent| design.cluster.supplier(Component::Addon(agent.component())).is_bundle();
    let stores_data = || {
        let mut hosts = design.storages.iter().flat_map(|storage| storage.hosts());
        hosts.any(|host| pool.hosts.contains(host))
    };

    let mut workloads = design.workloads.iter().filter(|workload| workload.at.path() != ASKED);
    workloads.any(|workload| workload.parts().iter().any(|part| design.pool_of(part) == Some(id)))
        || design.queues.iter().any(|queue| queue.pools.contains(&id))
        || design.gateways.iter().any(|gateway| gateway.pool == Some(id))
        || design.addons.iter().any(|addon| addon.pool == Some(id))
        || design.adds(Addition::AcceptanceTests) && pool.gpu.is_some()
        || Agent::of_pool(design, id).iter().any(is_installed)
        || stores_data()
}
