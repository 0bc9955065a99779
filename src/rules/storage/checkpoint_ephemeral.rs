use super::storage_of;
use crate::language::design::{Access, PartKind, Storage, StorageWord, Suggest as _, Workload};
use crate::rules::guarantees::Promise;
use crate::rules::programs::Program;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1207",
    severity: Severity::Error,
    summary: "checkpoints are written to node-local or ephemeral storage",
    check: Plain(check),
    explains: &[
        &super::checkpoint_size::RULE,
        &super::pinned_volume::RULE,
        &super::restore_time::RULE,
        &super::checkpoint_interval::RULE,
        &super::infrequent_checkpoints::RULE,
    ],
    on_manifests: &[Standalone],
    ..rule!("checkpoint-ephemeral")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(
        cx.programs()
            .filter(|program| program.gpus > 0)
            .filter_map(|program| check_manifest(&program)),
    );
}

pub(in crate::rules) fn lost_with_host(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (workload, checkpoint) = (promise.workload?, promise.workload?.checkpoint()?);
    let volume = &cx.design.volumes[checkpoint.volume];
    let storage = storage_of(cx, checkpoint);
    let (field, label, help) = if storage.is_of_one_host() {
        let mut help = suggest_storage(cx);
        if volume.per_host {
            help += ", remove `per_host`, and set `access = read_write_many`";
        }
        ("storage", format!("`{}` storage is node-local", storage.word()), help)
    } else if volume.per_host {
        let help = "remove `per_host`, and use `read_write_many` on a shared file system";
        ("per_host", "each pod's volume is deleted with it".into(), help.into())
    } else {
        return None;
    };

    let diagnostic = RULE.diagnostic(format!(
        "workload `{}` writes checkpoints to volume `{}` on storage `{}`, so a host failure loses \
        them",
        workload.name, volume.name, storage.name
    ));
    Some(
        diagnostic
            .at(volume.at.field(field), label)
            .at(workload.at.field("checkpoint.volume"), "needed after a host failure")
            .help(help),
    )
}

/// Suggests a storage in the design that survives a host failure, or else suitable storage types.
fn suggest_storage(cx: &Context) -> String {
    let mut storages = cx.storages().map(|(_, storage)| storage);
    match storages.find(|storage| !storage.is_of_one_host() && storage.word() != StorageWord::S3) {
        Some(storage) => format!("set `storage = {}{}`", storage.name, file_system(storage)),
        None => "use a storage that survives a host failure, such as `ceph`, `nfs` or `lustre`"
            .to_owned(),
    }
}

/// Returns the `.name` suffix that selects the storage's file system, if it has one.
fn file_system(storage: &Storage) -> String {
    let part = storage.parts().iter().find(|part| part.kind == PartKind::Filesystem);
    part.map_or(String::new(), |part| format!(".{}", part.name))
}

pub(in crate::rules) fn unmounted(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (workload, checkpoint) = (promise.workload?, promise.workload?.checkpoint()?);
    let is_mounted = workload.mounts.iter().any(|mount| mount.volume == checkpoint.volume);
    (!is_mounted).then(|| not_mounted(workload, &cx.design.volumes[checkpoint.volume].name))
}

pub(in crate::rules) fn read_only(cx: &Context, promise: &Promise) -> Option<Diagnostic> {
    let (workload, checkpoint) = (promise.workload?, promise.workload?.checkpoint()?);
    let volume = &cx.design.volumes[checkpoint.volume];
    let mounts = || workload.mounts.iter().filter(|mount| mount.volume == checkpoint.volume);
    let help = match mounts().next()? {
        _ if volume.access == Access::ReadOnlyMany => {
            "set `access = read_write_many` on the volume"
        }
        _ if mounts().all(|mount| mount.read_only) => "remove `read_only` from the mount",
        _ => return None,
    };
    let message = format!(
        "workload `{}` writes checkpoints to volume `{}`, but can only read it",
        workload.name, volume.name
    );
    Some(RULE.diagnostic_at(workload.at.field("checkpoint.volume"), message).help(help))
}

fn not_mounted(workload: &Workload, volume: &str) -> Diagnostic {
    RULE.diagnostic(format!(
        "workload `{}` writes checkpoints to volume `{volume}`, but does not mount it",
        workload.name
    ))
    .at(workload.at.field("checkpoint.volume"), "written here")
    .at(workload.at.head, "has no `mount` for this volume")
    .why(
        "the program writes to the container file system, so the checkpoints are deleted with the \
        pod",
    )
    .suggest(workload.at.add_group("mount", format!("{{ volume = {volume}, path = \"/ckpt\" }}")))
}

/// Reports a manifest job that writes checkpoints to an `emptyDir` that no other container reads.
/// The mount path or a command option identifies the checkpoint directory.
fn check_manifest(program: &Program) -> Option<Diagnostic> {
    let pods = program.pods.filter(|pods| pods.end() && pods.all_containers().count() == 1)?;
    let dirs: Vec<_> = program
        .command
        .options(&["--checkpoint-dir", "--save", "--save-dir", "--ckpt-dir"])
        .collect();
    let is_checkpoint_dir = |path: &str| {
        path.contains("checkpoint")
            || path.contains("ckpt")
            || dirs.iter().any(|(dir, _)| std::path::Path::new(dir).starts_with(path))
    };

    let mount = pods
        .node
        .all("spec.containers.0.volumeMounts.*")
        .filter(|mount| is_checkpoint_dir(mount.str("mountPath")))
        .max_by_key(|mount| mount.str("mountPath").len())?;
    let volume = pods
        .node
        .named("spec.volumes", mount.str("name"))
        .and_then(|volume| volume.get("emptyDir").or(volume.get("ephemeral")).and(Some(volume)))?;
    let source = if volume.has("ephemeral") { "ephemeral" } else { "emptyDir" };

    Some(
        RULE.diagnostic_at(
            volume.span_at(source),
            format!(
                "{} writes checkpoints to `{}`, which is deleted with the pod",
                program.name,
                mount.str("mountPath")
            ),
        )
        .with_severity(Severity::Warning)
        .help("use a PVC on storage that survives a host failure"),
    )
}
