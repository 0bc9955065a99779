//! Lists the devices that `ready.sh` expects on the nodes.

use std::collections::BTreeMap;

use super::words;
use crate::generate::Compilation;
use crate::language::design::{Component, HostId, Pool};
use crate::plan::nodes::resources::{by_claim, ports};
use crate::plan::nodes::selector;

/// The calls of the script's function `expect`.
pub(super) fn lines(c: &Compilation) -> Vec<String> {
    let pools = c.design.pools.iter().filter(|pool| !pool.is_only_described);
    pools.flat_map(|pool| of_pool(c, pool)).collect()
}

fn of_pool(c: &Compilation, pool: &Pool) -> Vec<String> {
    let design = &c.design;
    let names = |hosts: &[HostId]| {
        Vec::from_iter(hosts.iter().map(|host| &*design.hosts[*host].name)).join(" ")
    };
    let (in_service, in_maintenance): (Vec<HostId>, Vec<HostId>) =
        pool.hosts.iter().partition(|host| design.is_in_service(**host));

    let mut by_shape = BTreeMap::<_, Vec<HostId>>::new();
    for host in in_service {
        by_shape.entry(c.nodes.shape_of_host[host]).or_default().push(host);
    }

    // The provider, or the owner of the cluster, has named these nodes.
    let has_other_names = pool.nodes.is_some()
        || design.cluster.supplier(Component::Kubernetes).is_owner() && !pool.selector.is_empty();
    if has_other_names && by_shape.len() > 1 {
        return vec![words([
            "skip_devices",
            &pool.name,
            "its nodes differ, and the design does not name them",
        ])];
    }

    let mut lines = Vec::new();
    for hosts in by_shape.values() {
        let mut amounts = Vec::new();
        let rdma = ports(design, pool, hosts[0]);
        for (name, amount) in c.nodes.allocatable(hosts[0]).into_iter().flatten() {
            if by_claim(design, pool, name) {
                lines.push(words(["skip_devices", &pool.name, &format!("DRA allocates {name}")]));
            } else if rdma.contains_key(name) && pool.has_unknown_count(&design.cluster, name) {
                amounts.push(format!("{name}=any"));
            } else if name.contains('/') || name.starts_with("hugepages-") {
                amounts.push(format!("{name}={amount}"));
            }
        }
        if amounts.is_empty() {
            continue;
        }

        let amounts = amounts.join(" ");
        lines.push(if has_other_names {
            let labels = Vec::from_iter(
                selector(design, pool).iter().map(|(key, value)| format!("{key}={value}")),
            );
            words(["expect", &pool.name, &amounts, &labels.join(","), &names(&in_maintenance)])
        } else {
            words(["expect", &pool.name, &amounts, "", &names(hosts)])
        });
    }
    lines
}
