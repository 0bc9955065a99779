use std::collections::BTreeSet;

use crate::language::design::{FabricId, HostId, Pool, Storage};
use crate::rules::host_paths::ShowPath as _;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::compact::IntoSet as _;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0715",
    severity: Severity::Warning,
    summary: "NICs in a pool or disks in a storage are mismatched",
    check: Plain(check),
    in_yaml: Unwritable("attach"),

    reads_only_plan: true,
    ..rule!("mismatched-devices")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, pool) in cx
        .pools()
        .filter(|(_, pool)| pool.rdma.as_ref().is_some_and(|rdma| rdma.mode.by_network_operator()))
    {
        let fabrics = pool.rdma.iter().flat_map(|rdma| &rdma.fabrics);
        report.extend(
            fabrics.filter_map(|id| check_rails(cx, pool, *id)).chain(check_sockets(cx, pool)),
        );
    }
    report.extend(cx.storages().filter_map(|(_, storage)| check_disks(cx, storage)));
}

/// A single policy selects the ports on all hosts of a pool.
fn check_rails(cx: &Context, pool: &Pool, fabric: FabricId) -> Option<Diagnostic> {
    let ports = |host: HostId| {
        cx.topology.ports_of_host(fabric, host).iter().map(move |port| {
            let device = &cx.host(host).system.devices[port.device as usize];
            (&device.name, device.index, port.port)
        })
    };
    let first = *pool.hosts.first()?;
    let other = *pool.hosts.iter().find(|host| !ports(**host).eq(ports(first)))?;
    let (a, b, fabric) = (ports(first).len(), ports(other).len(), &cx.design.fabrics[fabric]);
    let how = if a == b {
        "with different NICs or a different NIC order than".to_owned()
    } else {
        format!("with {b} ports, compared to {a} on")
    };
    Some(
        RULE.diagnostic_at(
            fabric.at.field("attach"),
            format!(
                "host `{}` connects to fabric `{}` {how} host `{}`",
                cx.host(other).name,
                fabric.name,
                cx.host(first).name
            ),
        )
        .at(pool.at.field("hosts"), "both hosts are in this pool")
        .why("pods request the rails of the first host and expect each rail next to the same GPU")
        .help(if a == b {
            "cable the same NICs on every host, or declare only the NICs that have a cable, so \
            that they have the same names on every host"
        } else {
            "attach the same NICs on every host, or create one pool per NIC layout, which no job \
            can span"
        }),
    )
}

/// Reports GPUs on a socket without a NIC, if moving a NIC would help.
fn check_sockets(cx: &Context, pool: &Pool) -> Option<Diagnostic> {
    let id = *pool.hosts.first()?;
    let (system, ports) =
        (&cx.host(id).system, crate::plan::nodes::resources::rails(cx.design, pool, id));
    let graph = cx.topology.graph(system)?;
    let nics: BTreeSet<u16> = ports.iter().map(|(_, port)| port.device).into_set();
    let sockets: BTreeSet<u16> =
        nics.iter().map(|nic| graph.socket(*nic)).collect::<Option<_>>()?;

    let is_remote =
        |gpu: &&u16| graph.socket(**gpu).is_some_and(|socket| !sockets.contains(&socket));
    let remote = Vec::from_iter(graph.gpus().iter().filter(is_remote));
    let route = graph.route(**remote.first()?, *nics.first()?);

    // Moving a socket's only NIC would cut off its own GPUs instead, unless it has none.
    let has_spare_nic = nics.len() > sockets.len();
    let serves_no_gpu = remote.len() == graph.gpus().len();
    if !has_spare_nic && !serves_no_gpu {
        return None;
    }

    let message = format!(
        "system `{}` in pool `{}` has no RDMA NIC on the socket of {} of its GPUs",
        system.title,
        pool.name,
        remote.len()
    );
    Some(
        RULE.diagnostic_at(pool.at.field("rdma"), message)
            .why("traffic from these GPUs crosses the CPU interconnect and cannot use GPUDirect")
            .help("connect a NIC to each socket that has GPUs")
            .with_route(graph, &route, None),
    )
}

/// If every failure domain stores an equal share of the data, the smallest domain limits capacity.
fn check_disks(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    storage.parts().iter().find_map(|part| {
        let sizes =
            crate::plan::topology::storage::domains(cx.design, storage, part.failure_domain);
        let (min, max) = (sizes.iter().min()?.to_integer(), sizes.iter().max()?.to_integer());
        (sizes.len() as i64 == part.width() && min > 0 && max >= 2 * min).then(|| {
            RULE.diagnostic_at(
                storage.at.field("disks"),
                format!(
                    "one {} of storage `{}` has {} times the disk capacity of another, but both \
                    store the same amount of data",
                    part.failure_domain,
                    storage.name,
                    max / min
                ),
            )
            .help("use the same disk capacity in every failure domain")
        })
    })
}
