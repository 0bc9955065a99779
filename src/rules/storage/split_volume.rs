use rustc_hash::FxHashMap;

use crate::language::design::{StorageWord, Volume, VolumeId, Workload};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::compact::set_of;
use crate::support::base::names::some_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1222",
    severity: Severity::Error,
    summary: "a volume is in several namespaces, which do not share its data",
    check: Plain(check),
    in_yaml: Unwritable("volume"),
    ..rule!("split-volume")
};

const WHY: &str =
    "a PVC belongs to one namespace, and the driver creates a new volume for each PVC";
const HELP: &str = "to share files, name a directory of a shared file system with `existing`; \
    otherwise, declare one volume for each namespace";

fn check(cx: &Context, report: &mut Report) {
    // A workload also uses the volume from which its own one is filled.
    let mut users = FxHashMap::<VolumeId, Vec<&Workload>>::default();
    for (_, workload, _) in cx.workloads() {
        for mount in &workload.mounts {
            let source = cx.design.volumes[mount.volume].filled_from;
            for id in source.into_iter().chain([mount.volume]) {
                users.entry(id).or_default().push(workload);
            }
        }
    }

    for (id, volume) in cx.volumes() {
        report.extend(check_volume(cx, id, volume, &users.remove(&id).unwrap_or_default()));
    }
}

fn check_volume(
    cx: &Context,
    id: VolumeId,
    volume: &Volume,
    users: &[&Workload],
) -> Option<Diagnostic> {
    let storage = &cx.design.storages[volume.storage];
    // These PersistentVolumes are static, and name the same directory or bucket.
    if volume.per_host
        || volume.existing.is_some()
        || matches!(storage.word(), StorageWord::Lustre | StorageWord::S3)
    {
        return None;
    }

    let mut users = users.iter();
    let first = users.next();
    let other = users.find(|other| first.is_some_and(|first| other.namespace != first.namespace));
    let Some((first, other)) = first.zip(other) else {
        // AIC1215 covers a copy that cannot reach its source.
        let direct = first.filter(|workload| workload.mounts.iter().any(|it| it.volume == id));
        return check_listed(volume, direct.map(|workload| &workload.namespace));
    };

    let message = format!(
        "workloads `{}` and `{}` mount volume `{}`, but get separate data, because they are in \
        namespaces `{}` and `{}`",
        first.name, other.name, volume.name, first.namespace, other.namespace
    );
    Some(
        RULE.diagnostic(message)
            .at(volume.at.head, "one PVC for each namespace")
            .at(first.mount_span(|mounted| mounted == id), "mounts one PVC")
            .at(other.mount_span(|mounted| mounted == id), "mounts another PVC")
            .why(WHY)
            .help(HELP),
    )
}

/// `mounted_in` is the namespace of the workloads that mount the volume.
fn check_listed(volume: &Volume, mounted_in: Option<&String>) -> Option<Diagnostic> {
    let listed = volume.at.set("namespaces")?;
    let namespaces = set_of(volume.namespaces.iter().chain(mounted_in));
    if namespaces.len() < 2 {
        return None;
    }

    let names = Vec::from_iter(namespaces.iter().map(|name| format!("`{name}`")));
    let message = format!(
        "volume `{}` holds different files in each of the namespaces {}",
        volume.name,
        some_of(&names)
    );
    let diagnostic = RULE.diagnostic(message);
    Some(diagnostic.at(listed, "one PVC for each namespace").why(WHY).help(HELP))
}
