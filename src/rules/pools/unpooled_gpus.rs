use crate::language::design::{Host, PoolRole};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::compact::set_of;
use crate::support::base::names::{count_of, some_of};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0721",
    severity: Severity::Warning,
    summary: "host has GPUs, but is in no pool",
    check: Plain(check),
    in_yaml: Unwritable("hosts"),
    reads_only_plan: true,
    ..rule!("unpooled-gpus")
};

fn check(cx: &Context, report: &mut Report) {
    // A design without pools plans only hardware.
    let has_pools = cx.design.pools.iter().any(|pool| pool.role == PoolRole::Declared);
    if !cx.whole || !has_pools {
        return;
    }

    // A hypervisor passes its GPUs to its virtual machines.
    let hypervisors = set_of(cx.design.hosts.iter().filter_map(|host| host.machine));

    let mut left_out = Vec::new();
    for (id, host) in cx.design.hosts.with_ids() {
        let is_node = cx.nodes.pool_of_host[id].is_some();
        if !is_node && !hypervisors.contains(&id) && host.system.gpu_model().is_some() {
            left_out.push(host);
        }
    }

    // The elements of an array share their declaration.
    for hosts in left_out.chunk_by(|a, b| a.at.head == b.at.head) {
        report.push(left_out_of_pools(hosts));
    }
}

fn left_out_of_pools(hosts: &[&Host]) -> Diagnostic {
    let names = Vec::from_iter(hosts.iter().map(|host| format!("`{}`", host.name)));
    let gpus: usize = hosts.iter().map(|host| host.system.gpus().count()).sum();

    RULE.diagnostic(format!("no pool has the {} of {}", count_of(gpus, "GPU"), some_of(&names)))
        .at(hosts[0].at.head, "declared here")
        .why("a host in no pool is no Kubernetes node, so no workload can use its GPUs")
        .help("add each host to `hosts` of a pool, or allow this rule for a spare")
}
