use super::redundancy_span;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::{Object, yaml::Node};
use crate::language::design::FailureDomain;
use crate::language::design::{Ceph, Storage, StoragePart, Suggest as _};
use crate::language::schema::enums::Word as _;
use crate::plan::topology::storage::{domains, rack_spans_zones};
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule, control_plane};
use crate::support::base::Span;
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1202",
    severity: Severity::Error,
    summary: "storage has fewer failure domains than replicas",
    check: Plain(check),
    other_vendors: By(&super::invalid_storage_config::RULE),
    explains: &[
        &super::volume_size::RULE,
        &super::no_recovery_capacity::RULE,
        &control_plane::shared_failure_domain::RULE,
    ],
    on_manifests: &[Standalone],
    ..rule!("failure-domains")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.of_kind(&[kinds::CEPH_CLUSTER]).filter_map(|cluster| check_rook_monitors(cx, cluster)),
    );
    if !cx.has_design() {
        return;
    }

    report.extend(rook_pools(cx).filter_map(check_rook_pool));
    report
        .extend(cx.of_kind(&[kinds::STORAGE_CLASS]).filter_map(|class| check_longhorn(cx, class)));

    for (_, storage) in cx.storages() {
        report.extend(split_rack(cx, storage));
        let parts = storage.parts().iter().flat_map(|part| check_part(cx, storage, part));
        let monitors = storage.ceph().and_then(|ceph| check_monitors(storage, ceph));
        for diagnostic in parts.flatten().chain(monitors) {
            report.push(diagnostic);
        }
    }
}

/// Ceph sees one rack per zone, so it could put two replicas into the same real rack.
fn split_rack(cx: &Context, storage: &Storage) -> Option<Diagnostic> {
    let ceph = storage.ceph()?;
    let part = ceph.parts.iter().find(|part| part.failure_domain == FailureDomain::Rack)?;
    let host = ceph.hosts.iter().find(|host| rack_spans_zones(cx.design, ceph, **host))?;

    let message = format!(
        "{} `{}` is spread over racks, but rack `{}` has hosts in several zones",
        part.kind,
        part.name,
        cx.design.racks[cx.host(*host).rack?].name
    );
    let at = storage.at.field(&format!("{}.failure_domain", part.key));
    Some(
        RULE.diagnostic_at(at, message).help("set `zone` per rack, or use `failure_domain = zone`"),
    )
}

fn check_part(cx: &Context, storage: &Storage, part: &StoragePart) -> [Option<Diagnostic>; 2] {
    let available = domains(cx.design, storage, part.failure_domain).len() as i64;
    [
        (available < part.width()).then(|| too_few_domains(storage, part, available)),
        lacks_redundancy(part).then(|| no_redundancy(storage, part)),
    ]
}

/// Describes the replica count or erasure coding of a storage part.
fn redundancy(part: &StoragePart) -> String {
    match part.erasure {
        Some((data, parity)) => format!("{data} + {parity} chunks"),
        None => count_of(part.replicas as usize, "replica"),
    }
}

fn lacks_redundancy(part: &StoragePart) -> bool {
    part.erasure.map_or(part.replicas < 2, |(_, parity)| parity < 1)
}

fn too_few_domains(storage: &Storage, part: &StoragePart, available: i64) -> Diagnostic {
    let (needed, replicas, domain) = (part.width(), redundancy(part), part.failure_domain);
    let narrower = if domain == FailureDomain::Host {
        "use fewer replicas or chunks"
    } else {
        "set `failure_domain = host`"
    };
    RULE.diagnostic(format!(
        "{} `{}` of storage `{}` needs separate {domain}s for {replicas}, but has only \
        {available}",
        part.kind, part.name, storage.name
    ))
    .at(redundancy_span(storage, part), format!("{needed} needed"))
    .at(storage.at.field("hosts"), format!("{available} {domain}s"))
    .why("placement groups stay undersized, so writes block or a single failure loses data")
    .help(format!("{narrower}, or provide {needed} {domain}s plus one for recovery"))
}

fn no_redundancy(storage: &Storage, part: &StoragePart) -> Diagnostic {
    RULE.diagnostic(format!(
        "{} `{}` of storage `{}` loses data if a single disk fails",
        part.kind, part.name, storage.name
    ))
    .at(redundancy_span(storage, part), redundancy(part))
    .suggest(match part.erasure {
        Some(_) => storage.at.edit(&format!("{}.erasure.parity", part.key), 2),
        None => {
            storage.at.edit(&format!("{}.replicas", part.key), storage.hosts().len().clamp(2, 3))
        }
    })
}

fn check_monitors(storage: &Storage, ceph: &Ceph) -> Option<Diagnostic> {
    if ceph.monitors % 2 == 0 || ceph.monitors < 1 {
        return Some(even_monitors(storage, ceph.monitors));
    }
    let hosts = storage.hosts().len();
    (ceph.monitors > hosts as i64).then(|| too_many_monitors(storage, ceph.monitors, hosts))
}

fn even_monitors(storage: &Storage, monitors: i64) -> Diagnostic {
    RULE.diagnostic(format!(
        "storage `{}` has {monitors} monitors, which tolerate no more failures than {} would",
        storage.name,
        monitors - 1
    ))
    .at(storage.at.field("monitors"), "an even number")
    .suggest(storage.at.edit("monitors", 3))
}

fn too_many_monitors(storage: &Storage, monitors: i64, hosts: usize) -> Diagnostic {
    let odd = hosts.saturating_sub(1) | 1;
    let hosts = count_of(hosts, "host");
    RULE.diagnostic(format!("storage `{}` has {monitors} monitors but only {hosts}", storage.name))
        .at(storage.at.field("monitors"), "each monitor needs a separate host")
        .at(storage.at.field("hosts"), hosts)
        .help(format!("add hosts, or set `monitors = {odd}`"))
}

/// Returns the Ceph pools in user manifests.
pub(super) fn rook_pools<'a>(cx: &'a Context) -> impl Iterator<Item = RookPool<'a>> {
    cx.of_kind(&[kinds::CEPH_BLOCK_POOL, kinds::CEPH_FILESYSTEM, kinds::CEPH_OBJECT_STORE])
        .flat_map(move |object| {
            let pools = ["spec", "spec.*", "spec.dataPools.*"]
                .into_iter()
                .flat_map(|path| object.root.all(path));
            pools.filter_map(move |pool| rook_pool(cx, object, pool))
        })
}

/// A Ceph pool with its required and available failure domains. The available count comes from the
/// design's Ceph storage, or else from the manifest's CephCluster.
pub(super) struct RookPool<'a> {
    pub object: &'a Object,
    pub at: Span,
    pub domain: FailureDomain,
    pub needed: i64,
    pub available: i64,
}

fn check_rook_pool(
    RookPool { object, at, domain, needed, available }: RookPool,
) -> Option<Diagnostic> {
    (needed > available).then(|| {
        RULE.diagnostic_at(
            at,
            format!(
                "{object} needs separate {domain}s for {needed} replicas or chunks, but has only \
                {available}"
            ),
        )
        .help("use fewer replicas or chunks, or a smaller `failureDomain`")
    })
}

fn rook_pool<'a>(cx: &Context, object: &'a Object, pool: &Node) -> Option<RookPool<'a>> {
    let chunks = (pool.int("erasureCoded.dataChunks"), pool.int("erasureCoded.codingChunks"));
    let (needed, field) = match chunks {
        (Some(data), Some(parity)) if data + parity > 0 => (data + parity, "erasureCoded"),
        _ => (pool.int("replicated.size")?, "replicated.size"),
    };

    let domain = FailureDomain::parse(pool.text_at(&["failureDomain"]).unwrap_or("host"))?;
    let available = match cx.storages().find(|(_, storage)| storage.ceph().is_some()) {
        Some((_, storage)) => domains(cx.design, storage, domain).len(),
        None => {
            let cluster = cx
                .of_kind(&[kinds::CEPH_CLUSTER])
                .find(|cluster| !cluster.root.is_on("spec.external.enable"))?;
            let listed = cluster.root.all("spec.storage.nodes.*").len();
            if listed > 0 { listed } else { cx.node_count() }
        }
    };

    let needed = needed / pool.int("replicated.replicasPerFailureDomain").unwrap_or(1).max(1);
    Some(RookPool { object, at: pool.span_at(field), domain, needed, available: available as i64 })
}

fn check_longhorn(cx: &Context, class: &Object) -> Option<Diagnostic> {
    let replicas = class.root.int("parameters.numberOfReplicas")?;
    let hosts = cx
        .storages()
        .find_map(|(_, storage)| storage.longhorn())
        .map_or(cx.node_count(), |longhorn| longhorn.hosts.len());
    (replicas > hosts as i64).then(|| {
        RULE.diagnostic_at(
            class.root.span_at("parameters.numberOfReplicas"),
            format!(
                "{class} requests {replicas} replicas, but Longhorn has only {}",
                count_of(hosts, "node")
            ),
        )
        .help(format!("set `numberOfReplicas` to \"{hosts}\" or less"))
    })
}

fn check_rook_monitors(cx: &Context, cluster: &Object) -> Option<Diagnostic> {
    let (mon, hosts) = (cluster.root.get_path("spec.mon")?, cx.node_count() as i64);
    let count = mon.int("count").filter(|count| *count > 1)?;
    let problem = match mon.is_on("allowMultiplePerNode") {
        _ if count % 2 == 0 => format!("tolerate no more failures than {} would", count - 1),
        _ if !cx.has_design() => return None,
        true if count <= hosts => "can all be scheduled on the same node".into(),
        false if count > hosts => format!("need separate nodes, but the cluster has only {hosts}"),
        _ => return None,
    };
    Some(
        RULE.diagnostic_at(
            mon.span_at("count"),
            format!("the {count} monitors of {cluster} {problem}"),
        )
        .help("use an odd number of monitors, each on a separate node"),
    )
}
