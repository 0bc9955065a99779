//! Lists the tests that apply to a design in `tests.txt`, which `run.sh` reads.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::{etcd_hosts, has_verbs, pods, tested_pools, tests_checkpoint};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::language::design::{HostId, Pool, PoolId};

pub(super) fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    let name = |host: &HostId| &*c.design.hosts[*host].name;
    let mut tests = String::new();
    for (id, host) in c.design.hosts.with_ids() {
        if c.nodes.pool_of_host[id]
            .is_none_or(|pool| c.design.is_unnamed(&c.design.pools[pool], id))
        {
            continue;
        }

        let address = match c.topology.node_address(&c.design, id) {
            Some(ip) if c.design.has_known_address(id) => ip.to_string(),
            _ => host.name.clone(),
        };
        let _ = writeln!(tests, "collect {} {address}", host.name);
    }
    for (id, pool) in tested_pools(&c.design) {
        pool_tests(c, id, pool, &mut tests);
    }
    tests.extend(etcd_hosts(&c.design).iter().map(|host| format!("etcd {}\n", name(host))));
    artifacts.text("acceptance/tests.txt", tests);
}

/// Each line has a stage and its arguments. An argument `@POOL` stands for all nodes of the pool.
fn pool_tests(c: &Compilation, id: PoolId, pool: &Pool, out: &mut String) {
    let (design, name) = (&c.design, &pool.name);
    let _ = writeln!(out, "hosts @{name}\ndisks @{name}\nburn-in @{name}");

    let mut units: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    let has_names = !pool.hosts.iter().any(|host| design.is_unnamed(pool, *host));
    let fabric = match &pool.rdma {
        Some(rdma) if has_names => rdma.fabrics.first(),
        _ => None,
    };
    for host in &pool.hosts {
        let unit = fabric.and_then(|fabric| c.topology.unit_of(*fabric, *host));
        units.entry(unit).or_default().push(&design.hosts[*host].name);
    }

    if design.initial_size(pool) > 1 {
        if has_verbs(pool) {
            let _ = writeln!(out, "rails @{name}");
        }
        let groups = units.values().filter(|hosts| units.len() > 1 && hosts.len() > 1);
        out.extend(groups.map(|hosts| format!("units {}\n", hosts.join(" "))));
        let _ = writeln!(out, "fabric @{name}");
    }

    for volume in pods::volumes(design, id) {
        let bytes = pods::FILE_BYTES * design.initial_size(pool) as i128;
        let _ = writeln!(out, "storage {0} {0} {bytes} @{name}", volume.name);
    }

    for workload in design.workloads.iter() {
        if design.pool_of(workload) == Some(id)
            && tests_checkpoint(design, workload)
            && let Some(checkpoint) = workload.checkpoint()
        {
            let volume = &design.volumes[checkpoint.volume].name;
            let bytes = checkpoint.size.whole();
            let _ = writeln!(out, "checkpoint {} {volume} {bytes} @{name}", workload.name);
        }
    }
}
