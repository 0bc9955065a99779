use std::collections::BTreeMap;

use super::short_lived_volume::suggest_per_host;
use super::{claims, is_single_node, kind_of};
use crate::k8s::manifests::writers::Writers;
use crate::language::design::{
    Access, Design, Mount, PartKind, Storage, StorageKind, StorageWord, Suggest as _, Volume,
    Workload,
};
use crate::plan::nodes::placement::volumes::{SharedClaim, Sharing};
use crate::rules::pods::{Pod, Source};
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::names::some_of;
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC1201",
    severity: Severity::Error,
    summary: "volume access mode does not match its storage or its mounts",
    check: Plain(check),
    on_manifests: &[AsPods],
    ..rule!("access-mode")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.volumes().filter_map(|(_, volume)| check_volume(cx, volume)));
    report.extend(cx.workloads().flat_map(|(_, workload, _)| check_mounts(cx, workload)));

    let claims = claims::written(cx);
    let mut by_name = BTreeMap::new();
    for (object, volume) in &claims {
        if volume.sound {
            report.extend(check_volume(cx, volume));
        }
        if object.pods.is_empty() {
            by_name.insert((&*object.home, &*object.name), volume);
        }
    }
    for pod in cx.pods() {
        report.extend(check_claims(cx, &pod, &by_name));
    }

    report.extend(cx.nodes.shared_claims.iter().filter_map(check_sharing));
}

/// `claims` has the PVCs of the manifests, by namespace and name.
fn check_claims(
    cx: &Context,
    pod: &Pod,
    claims: &BTreeMap<(&str, &str), &Volume>,
) -> Vec<Diagnostic> {
    let Source::Written(group) = &pod.source else { return Vec::new() };
    let are_colocated = pod.shape.candidates.len() == 1 || group.spec().has("affinity.podAffinity");

    let stated = match group.object.kind.as_str() {
        "DaemonSet" => pod.shape.candidates.len() as i64,
        _ => group.pods.count,
    };
    let count =
        Writers { design: cx.design, manifests: cx.manifests }.most_pods(group.object, stated);

    let mut found = Vec::new();
    for name in group.spec().all("volumes.*.persistentVolumeClaim.claimName") {
        // For the stated pods, `check_sharing` reports the design's volumes.
        let is_declared = |it: &&Volume| it.name == name.as_str() && group.pods.count <= 1;
        let declared = cx.design.volumes.iter().find(is_declared);
        let written = claims.get(&(&*group.object.home, name.as_str())).copied();
        let Some(volume) = written.or(declared) else { continue };

        let is_on_one_node = are_colocated || cx.design.storages[volume.storage].is_of_one_host();
        let can_share = is_on_one_node && volume.access != Access::ReadWriteOncePod;
        if is_single_node(volume) && !can_share && count > 1 {
            found.push(multi_attach(cx, volume, &pod.subject(), count, pod.span("mount")));
        }
    }
    found
}

fn check_volume(cx: &Context, volume: &Volume) -> Option<Diagnostic> {
    let storage = &cx.design.storages[volume.storage];
    let is_provisioned = volume.host.is_none() && cx.design.existing_claim(volume).is_none();
    if is_provisioned && !supports(storage, volume.part, volume.access) {
        return Some(unsupported(cx.design, volume, storage));
    }
    check_ceph(volume, storage)
}

/// The claims for which no Ceph driver creates a volume.
fn check_ceph(volume: &Volume, storage: &Storage) -> Option<Diagnostic> {
    let name = &volume.name;
    let problem = match storage.ceph().map(|_| storage.part(volume.part))? {
        None => format!("storage `{}` has no file system or block pool", storage.name),
        Some(part) if part.kind == PartKind::Object => {
            format!("the object store `{}` cannot provide a volume", part.name)
        }
        // A static PersistentVolume needs no provisioner.
        Some(_) if volume.existing.is_some() => return None,
        Some(part) => return empty_read_only(volume, part.kind),
    };

    let message = format!("volume `{name}` never binds, because {problem}");
    let found = RULE.diagnostic_at(volume.at.field("storage"), message);
    let found = found.help("use a `filesystem` or `block` of the storage");
    Some(match storage.part(volume.part) {
        Some(_) => found.note(
            "for S3, add an ObjectBucketClaim; see \"Give a job a bucket\" in docs/storage.md",
        ),
        None => found,
    })
}

/// A PVC in a manifest can have a data source, which makes this mode valid.
fn empty_read_only(volume: &Volume, kind: PartKind) -> Option<Diagnostic> {
    if volume.access != Access::ReadOnlyMany || volume.at.manifest_kind.is_some() {
        return None;
    }

    let message = format!(
        "volume `{}` is `read_only_many`, but Ceph cannot create an empty read-only volume",
        volume.name
    );
    let mode = if kind == PartKind::Block { "read_write_once" } else { "read_write_many" };
    let edit = volume.at.edit("access", mode).noting("a mount can still set `read_only`");
    Some(RULE.diagnostic_at(volume.at.field("access"), message).suggest(edit))
}

fn check_mounts(cx: &Context, workload: &Workload) -> impl Iterator<Item = Diagnostic> {
    workload.mounts.iter().flat_map(move |mount| check_mount(cx, workload, mount)).flatten()
}

fn check_mount(cx: &Context, workload: &Workload, mount: &Mount) -> [Option<Diagnostic>; 2] {
    let volume = &cx.design.volumes[mount.volume];
    let (pods, at) = (concurrent_pods(workload), workload.mount_span(|id| id == mount.volume));
    let shares_only_host = cx.design.hosts.len() == 1 && volume.access != Access::ReadWriteOncePod;
    let is_multi_attach = is_single_node(volume) && pods > 1 && !shares_only_host;
    [
        is_multi_attach.then(|| multi_attach(cx, volume, &workload.subject(), pods, at)),
        writes_read_only(mount, volume).then(|| read_only_violation(workload, mount, volume)),
    ]
}

fn concurrent_pods(workload: &Workload) -> i64 {
    let factor = match workload.kind {
        crate::language::design::WorkloadKind::Batch { completions, parallelism, .. } => {
            parallelism.min(completions)
        }
        _ => workload
            .autoscale()
            .first()
            .map_or(1, |scale| scale.max / workload.replicas.max(1))
            .max(1),
    };
    (workload.nodes * workload.replicas).saturating_mul(factor)
}

fn unsupported(design: &Design, volume: &Volume, storage: &Storage) -> Diagnostic {
    let diagnostic = RULE
        .diagnostic(format!(
            "volume `{}` requests access mode `{}`, which storage `{}` does not support",
            volume.name,
            volume.at.access_mode(volume.access),
            storage.name
        ))
        .at(volume.at.field("access"), "requested here")
        .at(storage.at.head, kind_of(storage));

    // The access modes of an external class are known only from its `access` field.
    if let StorageKind::External { access, .. } = &storage.kind {
        let modes = Vec::from_iter(access.iter().chain([&volume.access]).map(ToString::to_string));
        let edit = storage.at.edit("access", format!("[{}]", modes.join(", ")));
        return diagnostic
            .suggest(edit.noting("if the class supports this mode"))
            .or("use another storage");
    }

    if !storage.is_of_one_host() {
        return diagnostic.help("use a file system that multiple nodes can mount");
    }
    if volume.at.manifest_kind.is_some() {
        return diagnostic.help("use ReadWriteOnce with one PVC per pod, or a shared file system");
    }
    let access = volume.at.edit("access", "read_write_once");
    suggest_per_host(diagnostic, design, volume, Some(access)).or("use a shared file system")
}

fn multi_attach(
    cx: &Context,
    volume: &Volume,
    subject: &str,
    pods: i64,
    mount: Span,
) -> Diagnostic {
    let storage = &cx.design.storages[volume.storage];
    let is_local = volume.at.manifest_kind.is_none()
        && (storage.is_of_one_host() || storage.word() == StorageWord::External);
    let can_share = volume.at.manifest_kind.is_none() && sharable_access(cx, volume).is_some();

    let mut found = RULE
        .diagnostic(format!(
            "{subject} mounts volume `{}` in {pods} pods, but the access mode is `{}`",
            volume.name,
            volume.at.access_mode(volume.access)
        ))
        .at(volume.at.field("access"), "allows one node at a time")
        .at(mount, format!("{pods} pods on multiple nodes"))
        .why("the second pod stays in ContainerCreating with a Multi-Attach error")
        .suggest(can_share.then(|| volume.at.edit("access", "read_write_many")));

    if is_local {
        found = suggest_per_host(found, cx.design, volume, None);
    }
    found.or(volume.at.by_syntax(
        "use a shared file system",
        "use ReadWriteMany on a shared file system, or one PVC per pod",
    ))
}

/// Returns the location of the `access` value if the storage supports ReadWriteMany.
fn sharable_access(cx: &Context, volume: &Volume) -> Option<Span> {
    let storage = &cx.design.storages[volume.storage];
    let is_sharable = supports(storage, volume.part, Access::ReadWriteMany);
    if is_sharable { volume.at.set("access=") } else { None }
}

fn writes_read_only(mount: &Mount, volume: &Volume) -> bool {
    !mount.read_only && volume.access == Access::ReadOnlyMany
}

fn read_only_violation(workload: &Workload, mount: &Mount, volume: &Volume) -> Diagnostic {
    let group = match workload.mounts.iter().position(|other| std::ptr::eq(other, mount)) {
        None | Some(0) => "mount".to_owned(),
        Some(n) => format!("mount[{n}]"),
    };

    RULE.diagnostic(format!(
        "{} mounts volume `{}` as writable, but the access mode is `read_only_many`",
        workload.subject(),
        volume.name
    ))
    .at(workload.at.field(&group), "`read_only` is not set")
    .at(volume.at.field("access"), "read only")
    .suggest(workload.at.edit(&format!("{group}.read_only"), true))
}

/// Whether a storage supports an access mode. Block storage cannot be shared.
fn supports(storage: &Storage, part: Option<usize>, access: Access) -> bool {
    match &storage.kind {
        StorageKind::Ceph(ceph) => part
            .and_then(|p| ceph.parts.get(p))
            .is_none_or(|p| p.kind != PartKind::Block || access != Access::ReadWriteMany),
        StorageKind::External { access: offered, .. } => {
            offered.contains(&access)
                || access == Access::ReadWriteOnce && offered.contains(&Access::ReadWriteMany)
        }
        _ => storage.driver().access.contains(&access),
    }
}

fn check_sharing(claim: &SharedClaim) -> Option<Diagnostic> {
    let (severity, problem) = match claim.sharing {
        Sharing::Together => return None,
        Sharing::ByChance => (
            Severity::Warning,
            "only one node can attach it, and nothing keeps their pods together",
        ),
        Sharing::NoCommonHost => {
            (Severity::Error, "only one node can attach it, and no node can run all of their pods")
        }
        Sharing::OnePodOnly => (Severity::Error, "its access mode allows only one pod"),
    };

    let users = Vec::from_iter(claim.users.iter().map(|user| user.subject.clone()));
    let message = format!("{} mount PVC `{}`, but {problem}", some_of(&users), claim.name);
    let mut diagnostic = RULE.diagnostic(message).with_severity(severity);
    for user in claim.users.iter().rev().take(4) {
        diagnostic = diagnostic.at(user.at, "mounted here");
    }
    Some(diagnostic.help(
        "use a ReadWriteMany volume on a shared file system, or one volume for each workload",
    ))
}
