use crate::language::design::drivers::NewVolume;
use crate::language::design::{
    Access, Capability, Design, Pool, Storage, StorageWord, Suggest as _, Volume, VolumeId,
    Workload, WorkloadWord, split_server,
};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::Grammar;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1230",
    severity: Severity::Error,
    summary: "volume cannot mount its existing data, or stays empty",
    check: Plain(check),
    in_yaml: Unwritable("existing"),
    ..rule!("existing-data")
};

fn check(cx: &Context, report: &mut Report) {
    let design = cx.design;
    for (id, volume) in cx.volumes() {
        report.extend(match volume.existing_directory() {
            _ if let Some(claim) = design.existing_claim(volume) => check_claim(volume, claim),
            Some(directory) => check_existing(design, volume, directory),
            None if design.storages[volume.storage].mount_point().is_some() => {
                Some(without_mounted_directory(volume))
            }
            None if volume.host.is_some() => Some(without_directory(volume)),
            None => check_empty(design, id, volume),
        });
    }
    for (_, workload, pool) in cx.workloads() {
        report.extend(check_host(design, workload, pool));
        report.extend(
            design
                .written_volumes(workload)
                .find_map(|volume| check_group(design, workload, volume)),
        );
    }
}

fn check_claim(volume: &Volume, claim: &str) -> Option<Diagnostic> {
    let (problem, help) = if !Grammar::Subdomain.holds(claim) {
        (
            "this is not the name of a PVC",
            "name a PVC of the workload's namespace; for a directory, declare its file server",
        )
    } else if volume.per_host || volume.filled_from.is_some() || volume.snapshots.is_some() {
        ("`per_host`, `filled_from` and `snapshots` need a new volume", "remove these fields")
    } else {
        return None;
    };

    let message = format!("volume `{}` cannot mount a claim, because {problem}", volume.name);
    Some(RULE.diagnostic(message).at(volume.at.field("existing"), "set here").help(help))
}

fn check_existing(design: &Design, volume: &Volume, directory: &str) -> Option<Diagnostic> {
    let storage = &design.storages[volume.storage];
    let is_odd = directory.split('/').any(|part| part == "..")
        || directory.contains(|c: char| c.is_control() || c == ',');

    let is_absolute =
        volume.existing.iter().all(|path| path.starts_with('/')) && !directory.is_empty();

    let (problem, help) = if volume.host.is_some() && !storage.is_of_one_host() {
        (
            "`host` needs node-local storage",
            "remove `host`, or use a storage such as `storage disk : local_path`",
        )
    } else if storage.is_of_one_host() && (volume.host.is_none() || !is_absolute) {
        (
            "a local directory needs its host and an absolute path",
            "write, for example, `host = gpu[0], existing = \"/data/images\"`",
        )
    } else if volume.host.is_none()
        && storage.file_server().is_none()
        && storage.mount_point().is_none()
        && storage.word() != StorageWord::S3
        && design.ceph_file_system(volume).is_none()
    {
        (
            "its storage is neither a file system nor a bucket",
            "declare the server, as in `storage nas : nfs { server = \"HOST:/EXPORT\" }`",
        )
    } else if volume.host.is_some()
        && design.cluster.distribution.has(Capability::ImmutableHosts)
        && !directory.starts_with("var/")
    {
        ("Talos has data only under /var", "use a path such as `/var/mnt/data`")
    } else if is_odd {
        (
            "the path is not a plain directory below the export",
            "remove `..`, commas and control characters",
        )
    } else if volume.existing.as_deref() == Some("") {
        ("the path is empty", "name a directory, or set `existing = \".\"` for the whole export")
    } else if let Some(below) = below_export(storage, volume) {
        return Some(repeats_export(volume, below));
    } else if volume.per_host || volume.filled_from.is_some() || volume.snapshots.is_some() {
        ("`per_host`, `filled_from` and `snapshots` need a new volume", "remove these fields")
    } else {
        return None;
    };

    let message = format!("volume `{}` cannot mount existing data, because {problem}", volume.name);
    Some(RULE.diagnostic(message).at(volume.at.field("existing"), "set here").help(help))
}

fn without_directory(volume: &Volume) -> Diagnostic {
    RULE.diagnostic(format!("volume `{}` names a host, but no directory", volume.name))
        .at(volume.at.field("host"), "set here")
        .help("set `existing` to the absolute path of the directory")
}

fn without_mounted_directory(volume: &Volume) -> Diagnostic {
    RULE.diagnostic(format!("volume `{}` names no directory of its mounted storage", volume.name))
        .at(volume.at.field("storage"), "this storage creates no directories")
        .help("create a directory below the mount point, and set `existing` to its relative path")
}

fn check_host(design: &Design, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let first = design.hosts_with_data(workload).next()?;
    let problem = if !pool.hosts.contains(&first) {
        format!("that host is not in pool `{}`", pool.name)
    } else if workload.nodes > 1 || design.hosts_with_data(workload).any(|host| host != first) {
        "it also needs another host".into()
    } else {
        return None;
    };

    let host = &design.hosts[first].name;
    Some(
        RULE.diagnostic(format!(
            "workload `{}` mounts a directory of host `{host}`, but {problem}",
            workload.name
        ))
        .at(workload.at.field("mount"), "mounted here")
        .help("run the workload on that host alone, or export the directory with NFS"),
    )
}

/// The rest of an absolute path that starts with the export.
fn below_export<'a>(storage: &Storage, volume: &'a Volume) -> Option<&'a str> {
    let export = match storage.mount_point() {
        Some(path) => path,
        None => split_server(&storage.file_server()?.server).1,
    };
    let export = Some(export.trim_matches('/')).filter(|export| !export.is_empty())?;

    let rest = volume.existing.as_ref()?.strip_prefix('/')?.strip_prefix(export)?;
    (rest.is_empty() || rest.starts_with('/')).then(|| rest.trim_matches('/'))
}

fn repeats_export(volume: &Volume, below: &str) -> Diagnostic {
    let below = if below.is_empty() { "." } else { below };
    RULE.diagnostic(format!("the path of volume `{}` repeats the export", volume.name))
        .at(volume.at.field("existing"), "must be relative to the export")
        .suggest(volume.at.edit("existing", format!("{below:?}")))
}

fn check_empty(design: &Design, id: VolumeId, volume: &Volume) -> Option<Diagnostic> {
    let word = design.storages[volume.storage].word();
    let may_have_data = || {
        matches!(word, StorageWord::Lustre | StorageWord::S3 | StorageWord::External)
            || !volume.namespaces.is_empty()
            || design.workloads.iter().any(|workload| workload.word() == WorkloadWord::Manifest)
    };

    let mut mounts = design
        .workloads_mounting(id)
        .flat_map(|workload| &workload.mounts)
        .filter(|mount| mount.volume == id)
        .peekable();
    if mounts.peek().is_none() || mounts.any(|mount| design.is_writable(mount)) || may_have_data() {
        return None;
    }

    let storage = &design.storages[volume.storage];
    let mut help = match storage.file_server() {
        Some(_) => "set `existing` to the directory that has the data, or ",
        None if storage.is_of_one_host() => {
            "set `host` and `existing` to the directory that has the data, or "
        }
        None => "",
    }
    .to_owned();
    if volume.access == Access::ReadOnlyMany {
        help += "set `access = read_write_many` and ";
    }
    help += "declare a job that fills the volume";

    Some(
        RULE.diagnostic(format!(
            "volume `{}` starts empty, and every workload mounts it read-only",
            volume.name
        ))
        .with_severity(Severity::Advice)
        .at(volume.at.head, "a new volume")
        .help(help),
    )
}

fn check_group(design: &Design, workload: &Workload, volume: &Volume) -> Option<Diagnostic> {
    let is_external = design.storages[volume.storage].word() == StorageWord::External;
    let (severity, help) = match design.new_volume(volume) {
        // Only the driver of an existing claim knows whether it applies the group.
        _ if design.existing_claim(volume).is_some() => {
            (Severity::Warning, "remove `group`, unless the files already have that group")
        }
        NewVolume::Foreign { follows_group: true } if volume.existing.is_some() => {
            (Severity::Error, "remove `group`, or mount the volume read-only")
        }
        NewVolume::NeedsGroup if is_external && workload.group.is_none() => (
            Severity::Advice,
            "if the class binds volumes that already have files, set `group` to their group",
        ),
        _ => return None,
    };

    let message = format!(
        "workload `{}` gives all files of volume `{}` the group {}",
        workload.name,
        volume.name,
        design.volume_group(workload)?
    );
    Some(
        RULE.diagnostic(message)
            .with_severity(severity)
            .at(workload.at.field("group"), "the pod's `fsGroup`")
            .help(help),
    )
}
