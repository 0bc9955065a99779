//! Finds the limits of a queue's namespace that the new revision no longer has.

use super::world::{World, entries, selects};
use crate::plan::nodes::resources::is_gpu;
use crate::support::base::compact::set_of;
use crate::support::base::names::some_of;

struct Limit {
    /// What becomes possible without the limit.
    without: &'static str,
    is_in: fn(&World, &str) -> bool,
}

const LIMITS: [Limit; 4] = [
    Limit { without: "the workloads get no default denial", is_in: isolates_workloads },
    Limit { without: "no quota limits the PVCs", is_in: limits_claims },
    Limit { without: "nothing limits GPU pods without a queue", is_in: limits_gpus },
    Limit { without: "jobs get no default queue", is_in: has_default_queue },
];

/// One sentence for each limit that goes although the namespace still has a queue.
pub fn removed([old, new]: &[World; 2]) -> Vec<String> {
    let [before, after] =
        [old, new].map(|world| set_of(world.plan.queues.iter().flat_map(|it| it.namespaces())));

    let mut lines = Vec::new();
    for Limit { without, is_in } in LIMITS {
        let mut names = Vec::new();
        for name in before.intersection(&after) {
            if is_in(old, name) && !is_in(new, name) {
                names.push(format!("`{name}`"));
            }
        }
        if !names.is_empty() {
            lines.push(format!("{without} in {} any more", some_of(&names)));
        }
    }
    lines
}

/// The policy has this name only in an existing namespace. `openings` covers the others.
fn isolates_workloads(world: &World, namespace: &str) -> bool {
    world.get("NetworkPolicy", namespace, "aic-default-deny").is_some()
}

fn has_quota(world: &World, namespace: &str, is_wanted: fn(&str) -> bool) -> bool {
    let quotas = world.all_in("ResourceQuota", namespace);
    quotas.flat_map(|quota| entries(&quota.spec()["hard"])).any(|(name, _)| is_wanted(name))
}

fn limits_claims(world: &World, namespace: &str) -> bool {
    has_quota(world, namespace, |name| name.ends_with("requests.storage"))
}

fn limits_gpus(world: &World, namespace: &str) -> bool {
    let is_device = |name: &str| {
        name.ends_with("/devices") || name.strip_prefix("requests.").is_some_and(is_gpu)
    };
    let labels = world.namespace_labels(namespace);
    let has_policy = |name: &str| {
        let policy = world.get("ValidatingAdmissionPolicy", "", name);
        policy
            .is_some_and(|it| selects(&it.spec()["matchConstraints"]["namespaceSelector"], &labels))
    };

    // In its own namespaces, the bundle's Kueue gives every pod the default queue.
    let is_bundled = world.get("Namespace", "", namespace).is_some();
    has_quota(world, namespace, is_device)
        || has_policy("aic-queued-gpus")
        || has_policy("aic-queue-members")
        || is_bundled && has_default_queue(world, namespace)
}

fn has_default_queue(world: &World, namespace: &str) -> bool {
    world.get("LocalQueue", namespace, "default").is_some()
}
