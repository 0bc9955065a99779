use std::collections::BTreeSet;

use crate::language::design::FileServer;
use crate::language::design::StorageKind;
use crate::language::design::{
    Capability, Cluster, Component, LocalNvme, Longhorn, Provisioner, Storage, StorageId,
    StorageWord,
};
use crate::rules::{Case, report_first};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::Diagnostic;
use crate::support::base::compact::IntoSet as _;
use crate::support::base::{Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1219",
    severity: Severity::Error,
    summary: "Longhorn, local or SMB storage is misconfigured",
    check: Plain(check),
    in_yaml: By(&super::failure_domains::RULE),
    ..rule!("invalid-storage-config")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, storage) in cx.storages() {
        let mut cases = path_cases(&cx.design.cluster, storage).to_vec();
        cases.extend(storage.local().into_iter().flat_map(|local| disk_cases(cx, local)));
        cases.extend(
            storage.longhorn().into_iter().flat_map(|longhorn| longhorn_cases(cx, id, longhorn)),
        );
        report_first(
            &RULE,
            &format!("storage `{}`", storage.name),
            |field| storage.at.field(field),
            &cases,
            report,
        );
        report.extend(address_as_name(cx, storage));
        report.extend(untolerated_taint(cx, id, storage));
    }
}

/// A design can keep the deployed tolerations, which then lack those of a new pool.
fn untolerated_taint(cx: &Context, id: StorageId, storage: &Storage) -> Option<Diagnostic> {
    let longhorn = storage.longhorn()?;
    let addon = cx.design.addons.iter().find(|addon| addon.name == "longhorn")?;
    let stated = addon.values.as_ref()?["defaultSettings"]["taintToleration"].as_str()?;
    // An entry is `KEY=VALUE:EFFECT` or `KEY:EFFECT`, and an empty key matches every taint.
    let keys =
        stated.split(';').filter_map(|entry| entry.trim().split(['=', ':']).next()).into_set();
    if keys.contains("") && !stated.is_empty() {
        return None;
    }

    for (pool_id, pool) in cx.pools() {
        let mut workloads = cx.design.workloads.iter();
        let has_client = workloads.any(|workload| {
            cx.design.pool_of(workload) == Some(pool_id)
                && workload.mounts.iter().any(|it| cx.design.volumes[it.volume].storage == id)
        });
        let has_replicas = pool.hosts.iter().any(|host| longhorn.hosts.contains(host));

        let missing = cx.nodes.taints[pool_id].iter().find(|taint| !keys.contains(&*taint.key));
        if let Some(taint) = missing
            && (has_client || has_replicas)
        {
            let message = format!("Longhorn does not tolerate the taint of pool `{}`", pool.name);
            let help = format!(
                "add `{}:{}` to `taintToleration`; Longhorn applies it after you stop all pods \
                that use its volumes",
                taint.key, taint.effect
            );
            return Some(RULE.diagnostic_at(addon.at.field("values"), message).help(help));
        }
    }
    None
}

/// Elsewhere, the scripts of the hosts find the disks by their number and size.
fn disk_cases(cx: &Context, local: &LocalNvme) -> [Case; 3] {
    let cluster = &cx.design.cluster;
    let needs_paths = cluster.distribution.has(Capability::OperatorCatalog)
        && cluster.supplier(Component::StorageDrivers).is_bundle()
        && local.provisioner == Provisioner::Topolvm;

    [
        (
            needs_paths && local.paths.is_empty(),
            "disks",
            "has no `paths`, so LVM Storage would take every empty disk",
            "list the disks in `paths`; if the storage is deployed, allow this rule instead, \
             because LVM Storage accepts no first path later",
        ),
        (
            !needs_paths && !local.paths.is_empty(),
            "paths",
            "sets `paths`, which only the bundle's LVM Storage on OpenShift reads",
            "remove `paths`",
        ),
        (
            local.paths.iter().any(|path| !path.starts_with("/dev/")),
            "paths",
            "has a path that is not a device",
            "use paths in /dev/disk/by-path or /dev/disk/by-id",
        ),
    ]
}

/// The driver puts a random label before `vipPoolFQDN`. Source: vast-data/vast-csi 2.5.0.
fn address_as_name(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    let StorageKind::Vast(server @ FileServer { vip_pool: None, .. }) = &storage.kind else {
        return None;
    };
    let (host, _) = server.server.rsplit_once(":/")?;
    host.trim_matches(['[', ']']).parse::<std::net::IpAddr>().ok()?;

    let message = format!("storage `{}` has an IP address, but no `vip_pool`", storage.name);
    cx.design.needs_driver(storage).then(|| {
        RULE.diagnostic_at(storage.at.field("server"), message)
            .why("the driver treats it as a DNS name, so a new volume cannot be mounted")
            .help("set `vip_pool` to the name of the VIP pool, or use the pool's DNS name")
    })
}

fn path_cases(cluster: &Cluster, storage: &Storage) -> [Case; 6] {
    let (folder, kind) = (storage.folder(), storage.word());
    let is_path = |path: &str| {
        path.len() > 1
            && path.starts_with('/')
            && !path.contains("..")
            && path.chars().all(|c| c.is_ascii_alphanumeric() || "/-_.".contains(c))
    };
    let of_vast = storage.file_server().and_then(|server| match server {
        FileServer { vip_pool: Some(_), .. } => Some("vip_pool"),
        FileServer { view_policy: Some(_), .. } => Some("view_policy"),
        _ => None,
    });
    [
        (
            of_vast.is_some() && kind != StorageWord::Vast,
            of_vast.unwrap_or_default(),
            "has a field that only VAST has",
            "remove `vip_pool` and `view_policy`",
        ),
        (
            !folder.as_deref().or(storage.mount_point()).is_none_or(is_path),
            "path",
            "has an invalid host path",
            "use an absolute path without `..`, such as `/var/mnt/data`",
        ),
        (
            cluster.distribution.has(Capability::ImmutableHosts)
                && folder.iter().any(|path| !path.starts_with("/var/")),
            "path",
            "has a path outside /var, which is not writable on Talos",
            "use a path under /var, such as `/var/mnt/data`",
        ),
        (
            cluster.distribution.has(Capability::PodConstraints) && folder.is_some(),
            "",
            "needs privileges that OpenShift does not grant to its Helm chart",
            "follow the vendor's installation guide, then reference the StorageClass with \
            `external { class = … }`",
        ),
        (
            kind == StorageWord::LocalPath
                && cluster.distribution.packages_driver(kind)
                && storage.at.set("path").is_some(),
            "path",
            "sets `path`, but the built-in k3s provisioner uses /var/lib/rancher/k3s/storage",
            "mount the disk at that path, or use `openebs`",
        ),
        (
            kind == StorageWord::Smb
                && storage.file_server().is_some_and(|share| !share.server.starts_with("//")),
            "server",
            "does not specify an SMB share in `server`",
            "use a share path, such as `//nas.example.com/models`",
        ),
    ]
}

fn longhorn_cases(cx: &Context, id: StorageId, longhorn: &Longhorn) -> [Case; 4] {
    let machines: BTreeSet<_> =
        longhorn.hosts.iter().map(|host| cx.host(*host).machine.unwrap_or(*host)).into_set();
    let first = cx.storages().find_map(|(_, storage)| storage.longhorn()).unwrap_or(longhorn);
    [
        (
            cx.whole && longhorn.hosts.iter().any(|host| cx.nodes.pool_of_host[*host].is_none()),
            "hosts",
            "uses a host that is not a Kubernetes node",
            "add the host to a pool",
        ),
        (
            longhorn.replicas > machines.len() as i64,
            "replicas",
            "has more replicas than physical machines",
            "reduce `replicas`; replicas on the same machine fail together",
        ),
        (
            cx.volumes().any(|(_, volume)| {
                volume.storage == id && volume.size.value > longhorn.capacity.value
            }),
            "capacity",
            "has a volume that exceeds the capacity of one host",
            "reduce the volume size or increase `capacity`; each replica must fit on one host",
        ),
        (
            (&first.hosts, &first.path) != (&longhorn.hosts, &longhorn.path),
            "hosts",
            "needs a second Longhorn installation, but a cluster can have only one",
            "use the same `hosts` and `path` for every Longhorn storage; `replicas` may differ",
        ),
    ]
}
