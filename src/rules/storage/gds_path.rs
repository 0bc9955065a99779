use crate::language::design::drivers::Transport;
use crate::language::design::{
    Component, Design, DiskInterface, GpuVendor, HostId, Os, Pool, Storage, StorageId, StorageKind,
    Suggest as _, Workload,
};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests};
use crate::support::base::compact::Order as _;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1208",
    severity: Severity::Error,
    summary: "GPUDirect Storage is enabled on an unsupported storage, transport, OS or GPU",
    check: Plain(check),
    in_yaml: By(&manifests::bundle_config_conflict::RULE),
    ..rule!("gds-path")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, storage) in cx.storages().filter(|(_, storage)| storage.gds) {
        let on_storage = check_file_system(storage)
            .or_else(|| Some(no_driver(storage, system_without_driver(cx.design)?)));

        let mut on_hosts = no_nvidia(cx, storage);
        if on_hosts.is_none() && on_storage.is_none() {
            on_hosts = check_pools(cx, id, storage);
        }

        report.extend(on_hosts.into_iter().chain(on_storage));
    }
}

/// Source: docs.nvidia.com/gpudirect-storage, "nvidia-fs".
fn check_file_system(storage: &Storage) -> Option<Diagnostic> {
    let transports = storage.transports();
    let help = match &storage.kind {
        _ if transports.contains(&Transport::Rdma) || transports == [Transport::Nvme] => {
            return None;
        }
        StorageKind::Lustre(server) if !server.server.contains("@tcp") => return None,
        StorageKind::Lustre(_) => "use an `@o2ib` server address",
        StorageKind::Nfs(_) | StorageKind::Vast(_) => "add `proto=rdma` to `options`",
        StorageKind::Weka(_) => "remove `net=udp` from `options`",
        StorageKind::External { nvme_of: Some(_), .. } => "set `nvme_of = rdma`",
        _ => return Some(no_path(storage)),
    };
    let message = format!("storage `{}` enables GPUDirect Storage, but uses TCP", storage.name);
    let diagnostic = RULE
        .diagnostic(message)
        .at(storage.at.field("gds"), "needs RDMA")
        .why("the bundle disables cuFile's fallback, so reads and writes fail")
        .help(help)
        .suggest(storage.at.edit("gds", false));
    Some(diagnostic)
}

/// Every GPU pool that mounts the storage needs a direct path. If none does, any pool suffices.
fn check_pools(cx: &Context, id: StorageId, storage: &Storage) -> Option<Diagnostic> {
    let mounts =
        |workload: &Workload| super::mounted(cx, workload).any(|volume| volume.storage == id);
    let users = cx.workloads().filter(|(_, workload, pool)| pool.gpu.is_some() && mounts(workload));
    let mut pools = Vec::from_iter(users.map(|(.., pool)| pool));
    let is_mounted = !pools.is_empty();
    pools.extend(cx.pools().map(|(_, pool)| pool).filter(|pool| !is_mounted && pool.gpu.is_some()));
    pools.order_by_key(|pool| &pool.name);
    pools.dedup_by_key(|pool| &pool.name);
    let faults = Vec::from_iter(pools.iter().filter_map(|p| Some((p, obstacle(cx, storage, p)?))));
    if !is_mounted && faults.len() != pools.len() {
        return None;
    }

    let (pool, reason) = faults.first()?;
    let message = format!("storage `{}` enables GPUDirect Storage, but {reason}", storage.name);
    Some(
        RULE.diagnostic_at(storage.at.field("gds"), message)
            .at(pool.at.field("hosts"), "these hosts have no direct path")
            .suggest(storage.at.edit("gds", false))
            .or("use data center GPUs with RDMA or local NVMe disks"),
    )
}

fn obstacle(cx: &Context, storage: &Storage, pool: &Pool) -> Option<String> {
    let is_nvidia = cx.design.gpu_vendor(pool) == Some(GpuVendor::Nvidia);
    let models = cx.design.gpu_models(pool);
    if let Some(gpu) = models.iter().find(|gpu| !is_nvidia || !gpu.has_direct_storage()) {
        return Some(format!("the `{}` GPUs of pool `{}` do not support it", gpu.name, pool.name));
    }
    // Source: `IsOpenKernelModulesRequired` in github.com/NVIDIA/gpu-operator.
    let is_closed = |gpu: &&&crate::language::design::Gpu| !gpu.has_open_modules();
    if let Some(gpu) = models.iter().find(is_closed)
        && !cx.design.cluster.host_gpu_driver
    {
        return Some(format!("the `{}` GPUs cannot use the open kernel modules", gpu.name));
    }
    if let Some(local) = storage.local() {
        let hosts = cx.one_host_per_system(&local.hosts);
        let mut disks = hosts.flat_map(|host| host.system.disks(&local.disks));
        let disk = disks.find(|disk| disk.interface != DiskInterface::Nvme)?;
        return Some(format!("its `{}` disks are not NVMe devices", disk.name));
    }
    let graph = cx.topology.intact(cx.design);
    let server = graph.server(storage);
    // AIC1221 reports a host without any path.
    let uses_tcp = |host: &&HostId| {
        graph.approach(**host, &server).is_ok_and(|way| way.transport == Transport::Tcp)
    };
    let is_known = cx.topology.is_complete()
        && !cx.design.cluster.supplier(Component::Hosts).is_distribution();
    if !is_known {
        return None;
    }

    let host = pool.hosts.iter().find(uses_tcp)?;
    Some(format!("host `{}` reaches it only over TCP", cx.host(*host).name))
}

/// The system of a pool for which no driver image exists. Cloud node images include the driver.
fn system_without_driver(design: &Design) -> Option<(Os, Span)> {
    if design.cluster.supplier(Component::Hosts).is_distribution() {
        return None;
    }

    let pool = design.nvidia_pools().find(|pool| !design.os_of(pool).has_driver_sidecars())?;
    Some((design.os_of(pool), pool.at.set("os.release").unwrap_or(design.cluster.at.field("os"))))
}

fn no_path(storage: &Storage) -> Diagnostic {
    RULE.diagnostic(format!(
        "storage `{}` enables GPUDirect Storage, but `{}` does not support it",
        storage.name,
        storage.word()
    ))
    .at(storage.at.field("gds"), "enabled here")
    .at(storage.at.head, "unsupported file system")
    .why("I/O through cuFile fails, because the bundle disables its compatibility mode")
    .suggest(storage.at.edit("gds", false).noting(
        "the file system itself must support GPUDirect Storage, even if it uses NVMe \
            or RDMA",
    ))
}

fn no_driver(storage: &Storage, (os, at): (Os, Span)) -> Diagnostic {
    RULE.diagnostic(format!(
        "storage `{}` enables GPUDirect Storage, but no driver image exists for {}",
        storage.name,
        os.as_str().replacen('_', " ", 1).replace('_', ".")
    ))
    .at(storage.at.field("gds"), "enabled here")
    .at(at, "unsupported operating system")
    .why(
        "nvidia-fs crashes, the driver pod never becomes ready, and the node loses all \
            its GPUs",
    )
    .suggest(storage.at.edit("gds", false))
    .or("use Ubuntu on the hosts")
}

fn no_nvidia(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    let mut vendors = cx
        .pools()
        .filter(|(_, pool)| pool.gpu.is_some())
        .filter_map(|(_, pool)| cx.design.gpu_vendor(pool))
        .peekable();
    let first = *vendors.peek()?;
    vendors.all(|vendor| vendor != GpuVendor::Nvidia).then(|| {
        RULE.diagnostic_at(
            storage.at.field("gds"),
            format!("GPUDirect Storage requires NVIDIA GPUs, but the GPU vendor is `{first}`"),
        )
        .suggest(storage.at.edit("gds", false))
    })
}
