//! Generates ResourceQuotas, which limit storage, and the GPUs that no scheduler limits.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::{ResourceQuota, ResourceQuotaSpec};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;

use super::super::super::object::Document;
use super::super::admission::members;
use super::super::namespaces::Tenancy;
use super::super::{Input, storage};
use crate::language::design::schedulers::Waiting;
use crate::language::design::{Addition, PartKind};
use crate::plan::nodes::resources;
use crate::support::base::compact::{IntoMap as _, IntoSet as _};
use k8s_openapi::api::core::v1::{ScopeSelector, ScopedResourceSelectorRequirement};

/// The ResourceQuota of a namespace. If the design has users, it exists even if it is empty, so
/// that applying it removes earlier limits.
pub(super) fn quota(input: &Input, namespace: &str, tenancy: Tenancy) -> Option<Document> {
    let design = input.design();
    let has_limits = design.adds(Addition::Quotas) || tenancy.queued;
    // Only people with a Role need a limit on PVCs. Those of an existing namespace are unknown.
    let is_wanted = has_limits && design.has_users() && !design.cluster.has_namespace(namespace);

    let queued = input.compilation.nodes.admission.namespaces.get(namespace);
    let by_kueue = input.design().scheduler().waiting == Waiting::Suspended
        && queued.is_some_and(|queued| queued.unqueued.is_empty());
    let mut names = if by_kueue { BTreeSet::new() } else { gpu_resource_names(input) };
    names.retain(|name| !is_limited_by_queues(input, namespace, name));

    let mut hard: BTreeMap<String, Quantity> =
        names.iter().map(|name| gpu_quota(input, namespace, name)).into_map();
    let storage = if is_wanted { storage_quotas(input, namespace) } else { Vec::new() };
    let about_storage =
        if storage.is_empty() { "" } else { "\nStorage limits match the declared PVCs." };
    hard.extend(storage);
    if hard.is_empty() && !is_wanted {
        return None;
    }
    let spec = Some(ResourceQuotaSpec { hard: Some(hard), ..Default::default() });
    let object = ResourceQuota { spec, ..Default::default() };
    let gpus = match queued {
        _ if by_kueue => {
            "Only Kueue limits GPUs, because a limit here would also count waiting pods."
        }
        Some(_) if members::enforced_in(input, namespace).is_some() => {
            "The scheduler limits the GPUs of the queue, because a limit here would also count \
            waiting pods."
        }
        Some(_) => {
            "GPU limits cover each queue's quota and borrowing limit, and the declared pods that \
            can wait."
        }
        None => "GPU limits cover the declared pods plus one pod for rolling updates.",
    };
    let reason = format!("{gpus}{about_storage}");
    let document = input.maker.namespaced(tenancy.at, namespace, "gpus", object);
    Some(document.because("/spec/hard", reason))
}

/// Whether every pod of the namespace is in a queue whose scheduler limits a GPU resource.
fn is_limited_by_queues(input: &Input, namespace: &str, resource: &str) -> bool {
    let Some(namespace) = members::enforced_in(input, namespace) else { return false };
    let quotas = &input.compilation.nodes_in_service().admission.quotas;

    (input.design().scheduler().counts)(resource)
        && namespace.queues.iter().all(|queue| {
            quotas.of_queue[*queue].iter().any(|quota| quota.limits.contains_key(resource))
        })
}

/// The GPU resource names of all pools.
fn gpu_resource_names(input: &Input) -> BTreeSet<String> {
    let d = input.design();
    input.gpu_pools().flat_map(|(_, p)| resources::gpus(d, p, p.hosts[0]).into_keys()).into_set()
}

fn gpu_quota(input: &Input, namespace: &str, name: &str) -> (String, Quantity) {
    let d = input.design();
    let claimed = input.gpu_pools().find(|(_, pool)| resources::by_claim(d, pool, name));
    let key = match claimed.map(|(_, pool)| resources::gpu_class(d, pool)) {
        Some(class) => format!("{class}.deviceclass.resource.k8s.io/devices"),
        None => format!("requests.{name}"),
    };
    let amount = queued_gpus(input, namespace, name) + unqueued_gpus(input, namespace, name);
    (key, Quantity(amount.to_string()))
}

/// The GPUs that the namespace's queues can use. Waiting pods count against a ResourceQuota, and a
/// scheduler can preempt only for pods that exist, so the declared pods are added.
fn queued_gpus(input: &Input, namespace: &str, name: &str) -> i128 {
    let (d, nodes) = (input.design(), input.compilation.nodes_in_service());
    let Some(queued) = nodes.admission.namespaces.get(namespace) else { return 0 };

    let quotas = queued.queues.iter().flat_map(|queue| &nodes.admission.quotas.of_queue[*queue]);
    let limits = quotas
        .filter(|quota| nodes.admission.quotas.flavors[quota.flavor].total.contains_key(name))
        .map(|quota| i128::from(quota.share.gpus + quota.share.borrow));

    let waiting = nodes.admission.requests.iter().filter(|request| {
        d.scheduler().waiting != Waiting::Refused && queued.queues.contains(&request.queue)
    });
    let pods = waiting.flat_map(|request| request.pods(nodes));
    let waiting_gpus =
        pods.map(|pod| pod.requests.get(name).map_or(0, |gpus| gpus * pod.count as i128));

    limits.chain(waiting_gpus).sum()
}

/// The GPUs requested by workloads without a queue, including one extra pod for each.
fn unqueued_gpus(input: &Input, namespace: &str, name: &str) -> i128 {
    let workloads = input.design().workloads.iter().zip(&input.compilation.nodes.pods);

    let mut total = 0;
    for (workload, shapes) in workloads.filter(|(workload, _)| workload.queue.is_none()) {
        let parts = workload.parts();
        for (index, shape) in shapes.iter().enumerate() {
            // An object of a manifest can name another namespace than its workload.
            if workload.namespace == namespace || shape.namespace.as_deref() == Some(namespace) {
                let most = parts.get(index).map_or(0, |part| part.most_pods());
                let pods = (shape.count as i128).max(most.into()) + 1;
                total += shape.requests.get(name).map_or(0, |gpus| gpus * pods);
            }
        }
    }
    total
}

/// The storage that the namespace requests from each Ceph StorageClass.
fn storage_quotas(input: &Input, namespace: &str) -> Vec<(String, Quantity)> {
    let design = input.design();
    // The claims of a chart are unknown.
    if design.guest_chart(namespace).is_some() {
        return Vec::new();
    }

    let mut requests: BTreeMap<String, i128> = BTreeMap::new();
    for cluster in design.storages.iter() {
        let parts =
            cluster.parts().iter().enumerate().filter(|(_, part)| part.kind != PartKind::Object);
        requests.extend(parts.map(|(part, _)| (cluster.class(Some(part)), 0)));
    }

    if requests.is_empty() {
        return Vec::new();
    }

    let claimed = design.claims_in(namespace).map(|volume| &volume.name).into_set();
    for (id, volume) in design.volumes.with_ids() {
        if !volume.per_host && !claimed.contains(&volume.name) {
            continue;
        }

        let class = storage::class_of(design, volume.storage, volume.part);
        if !requests.contains_key(&class) {
            continue;
        }
        let scratch = if design.is_scratch(id) {
            design.scratch_class(volume.storage, volume.part)
        } else {
            None
        };
        if let Some(name) = &scratch {
            requests.entry(name.clone()).or_default();
        }

        if !volume.per_host {
            *requests.entry(class).or_default() += volume.size.whole();
            continue;
        }

        for user in design.workloads_mounting(id).filter(|user| user.namespace == namespace) {
            let claims = user.pods_with_claims();
            let class = match &scratch {
                Some(scratch) if !user.is_served() => scratch,
                _ => &class,
            };
            *requests.entry(class.clone()).or_default() += volume.size.whole() * i128::from(claims);
        }
    }

    let mut quotas = Vec::new();
    for (class, bytes) in requests {
        let key = format!("{class}.storageclass.storage.k8s.io/requests.storage");
        quotas.push((key, Quantity(resources::format_bytes(bytes))));
    }
    quotas
}

/// Forbids the system PriorityClasses in a queue's namespace.
pub(super) fn system_priorities(input: &Input, namespace: &str, tenancy: Tenancy) -> Document {
    let classes = ScopedResourceSelectorRequirement {
        scope_name: "PriorityClass".into(),
        operator: "In".into(),
        values: Some(vec!["system-node-critical".into(), "system-cluster-critical".into()]),
    };
    let spec = Some(ResourceQuotaSpec {
        hard: Some([("pods".into(), Quantity("0".into()))].into()),
        scope_selector: Some(ScopeSelector { match_expressions: Some(vec![classes]) }),
        scopes: None,
    });
    input
        .maker
        .namespaced(
            tenancy.at,
            namespace,
            "system-priorities",
            ResourceQuota { spec, ..Default::default() },
        )
        .because("/spec/hard", "A job with one of these classes could preempt every other pod.")
}
