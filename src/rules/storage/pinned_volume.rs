use super::{is_single_node, mounted};
use crate::k8s::manifests::kinds;
use crate::language::design::{Design, Pool, Storage, Volume, Workload};
use crate::rules::manifest_query::ManifestPods;
use crate::rules::{Check::Plain, Context, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1209",
    severity: Severity::Warning,
    summary: "local volume pins a workload to one node",
    check: Plain(check),
    ..rule!("pinned-volume")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.manifest_pods().filter_map(|group| check_manifest(cx, &group)));
    let movable = cx.workloads().filter(|(_, workload, pool)| is_movable(workload, pool));
    for (_, workload, pool) in movable {
        for (volume, storage) in pinning_volumes(cx, workload) {
            report.push(diagnostic(cx.design, workload, pool, volume, storage));
        }
    }
}

/// Returns the node-local volumes that pin a workload to one node.
fn pinning_volumes<'a>(
    cx: &Context<'a>,
    workload: &'a Workload,
) -> impl Iterator<Item = (&'a Volume, &'a Storage)> {
    let design = cx.design;
    mounted(cx, workload)
        .filter(|volume| is_single_node(volume))
        .map(move |volume| (volume, &design.storages[volume.storage]))
        .filter(|(_, storage)| storage.is_of_one_host())
}

/// Whether the workload is a single pod that could run on other nodes. Another rule reports
/// multiple pods that share a local volume.
fn is_movable(workload: &Workload, pool: &Pool) -> bool {
    pool.hosts.len() > 1 && workload.nodes.saturating_mul(workload.replicas) == 1
}

fn diagnostic(
    design: &Design,
    workload: &Workload,
    pool: &Pool,
    volume: &Volume,
    storage: &Storage,
) -> Diagnostic {
    let others = pool.hosts.len() - 1;
    let found = RULE.diagnostic(format!(
        "workload `{}` is pinned to the node where it first runs, because volume `{}` is \
        node-local",
        workload.name, volume.name
    ))
    .at(volume.at.field("storage"), format!("storage `{}` uses local disks", storage.name))
    .at(workload.mount_span(|id| design.volumes[id].name == volume.name), "mounted here")
    .at(pool.at.field("hosts"), format!("the pod cannot move to {others} of these hosts"))
    .why("if that node is full or fails, the pod stays Pending: \"volume node affinity conflict\"");
    super::short_lived_volume::suggest_per_host(found, design, volume, None)
        .or("use a shared file system for persistent data")
}

/// Reports a GPU service in a manifest that uses a local PVC although the design has shared
/// storage.
fn check_manifest(cx: &Context, group: &ManifestPods) -> Option<Diagnostic> {
    let may_move = group.gpus() > 0
        && group.pods.count == 1
        && !group.pods.end()
        && group.shape.candidates.len() > 1;
    let (_, other) = cx.storages().find(|(_, storage)| may_move && !storage.is_of_one_host())?;
    group.spec().all("volumes.*.persistentVolumeClaim.claimName").find_map(|name| {
        let claim = cx.resolve_ref(group.object, kinds::PERSISTENT_VOLUME_CLAIM, name.as_str())?;
        cx.storage_of(claim).filter(|storage| storage.is_of_one_host())?;
        Some(
            RULE.diagnostic_at(
                name.span,
                format!("{claim} pins {} to the GPUs of one node", group.object),
            )
            .help(format!("set `storageClassName: {}`", other.class(None))),
        )
    })
}
