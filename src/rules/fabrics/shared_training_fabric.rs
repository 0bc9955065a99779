use crate::language::design::{Fabric, FabricId, Network, NetworkId, Pool, Storage, Workload};
use crate::plan::nodes::grants::requested_gpus;
use crate::plan::nodes::resources::rail_rate;
use crate::plan::topology::ports::{mbps, quantity};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, report_all};
use crate::support::base::{Diagnostic, Dimension, Quantity, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0511",
    severity: Severity::Warning,
    summary: "node or storage traffic shares a training fabric",
    check: Plain(check),
    in_yaml: Unwritable("fabric"),
    ..rule!("shared-training-fabric")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx.pools() {
        let fabrics = pool.rdma.iter().flat_map(|rdma| &rdma.fabrics);
        report_all(report, fabrics.map(|fabric| check_fabric(cx, pool, *fabric)));
    }
    report.extend(
        cx.workloads().filter_map(|(_, workload, pool)| check_node_network(cx, workload, pool)),
    );
}

/// A planning value. Smaller jobs commonly share the only network of a small cluster.
const LARGE_JOB: i64 = 64;

/// AIC0901 reports a job that ignores a training fabric.
fn check_node_network(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let (gpus, host) =
        (workload.nodes.saturating_mul(requested_gpus(workload)), *pool.hosts.first()?);
    let is_faster = |(id, candidate): (FabricId, &Fabric)| {
        (candidate.is_training() || candidate.joins_racks())
            && !cx.topology.ports_of_host(id, host).is_empty()
    };
    if !workload.is_training()
        || gpus < LARGE_JOB
        || workload.nodes > pool.hosts.len() as i64
        || pool.rdma.is_some()
        || cx.fabrics().any(is_faster)
    {
        return None;
    }

    let network = &cx.design.networks[cx.topology.node_network_of(cx.design, host)?];
    let message = format!(
        "workload `{}` trains on {gpus} GPUs over network `{}`, which also carries the node \
        traffic",
        workload.name, network.name
    );
    Some(
        RULE.diagnostic_at(workload.at.field("nodes"), message)
            .at(network.at.head, "the node network")
            .why("every all-reduce competes with storage traffic and with the control plane")
            .help("add an InfiniBand or RoCE fabric for training"),
    )
}

fn check_fabric(cx: &Context, pool: &Pool, id: FabricId) -> Option<Diagnostic> {
    let fabric = Some(&cx.design.fabrics[id]).filter(|fabric| fabric.is_training())?;
    let (network, traffic) = node_traffic(cx, id).or_else(|| storage_traffic(cx, id))?;
    let equipment = if cx.design.port_roles.has_separate_front(id, *pool.hosts.first()?) {
        " switches".to_owned()
    } else {
        format!("{} ports", rate_suffix(cx, pool))
    };

    let message = format!(
        "{traffic} shares the{equipment} of fabric `{}` with the training traffic of pool `{}`",
        fabric.name, pool.name
    );
    Some(shared_ports(message, pool, &cx.design.networks[network]))
}

/// Non-training traffic on a fabric: its network and a description.
type Traffic = (NetworkId, String);

fn is_on(cx: &Context, network: NetworkId, fabric: FabricId) -> bool {
    cx.design.networks[network].fabric == fabric
}

fn node_traffic(cx: &Context, fabric: FabricId) -> Option<Traffic> {
    let network = cx.design.node_network().filter(|network| is_on(cx, *network, fabric))?;
    Some((network, "node and pod traffic".to_owned()))
}

fn storage_traffic(cx: &Context, fabric: FabricId) -> Option<Traffic> {
    cx.storages().find_map(|(_, storage)| {
        let network = networks(cx, storage).find(|network| is_on(cx, *network, fabric))?;
        Some((network, format!("traffic of storage `{}`", storage.name)))
    })
}

fn networks(cx: &Context, storage: &Storage) -> impl Iterator<Item = NetworkId> {
    let between_hosts = storage.ceph().map(|ceph| ceph.cluster_network);
    cx.design.storage_network(storage).into_iter().chain(between_hosts)
}

fn rate_suffix(cx: &Context, pool: &Pool) -> String {
    let rate = rail_rate(cx.design, pool).map(|rate| Quantity::new(rate, Dimension::Rate));
    rate.map_or(String::new(), |rate| format!(" {}", quantity(mbps(rate))))
}

fn shared_ports(message: String, pool: &Pool, network: &Network) -> Diagnostic {
    RULE.diagnostic(message)
        .at(network.at.field("fabric"), "uses the same fabric")
        .at(pool.at.field("rdma.fabric"), "used for training")
        .why("checkpoints and image pulls stall every all-reduce while they run")
        .help(
            "carry this traffic over another fabric; if the cluster shares the fabric \
        by design, write `@allow(shared-training-fabric, \"REASON\")` above the pool",
        )
}
