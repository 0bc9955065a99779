use super::mounted;
use crate::language::design::{Suggest as _, Volume, VolumeId, Workload};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1215",
    severity: Severity::Error,
    summary: "cache volume cannot be filled from its source volume",
    check: Plain(check),
    in_yaml: Unwritable("filled_from"),
    ..rule!("cache-source")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, cache) in cx.volumes() {
        if cx.design.sources_of(id).any(|source| source == id) {
            report.push(own_source(cache));
        }
    }

    for (_, workload, _) in cx.workloads() {
        for cache in mounted(cx, workload) {
            if let Some(source) = unmounted_source(workload, cache) {
                report.push(diagnostic(workload, cache, &cx.design.volumes[source]));
            }
        }
    }
}

fn own_source(cache: &Volume) -> Diagnostic {
    RULE.diagnostic(format!("volume `{}` is filled from itself", cache.name))
        .at(cache.at.field("filled_from"), "leads back to this volume")
        .help("set `filled_from` to the volume that has the data, or remove the field")
}

/// Returns the cache's source volume if the workload does not mount it.
fn unmounted_source(workload: &Workload, cache: &Volume) -> Option<VolumeId> {
    let source = cache.filled_from?;
    workload.mounts.iter().all(|mount| mount.volume != source).then_some(source)
}

fn diagnostic(workload: &Workload, cache: &Volume, source: &Volume) -> Diagnostic {
    let mount = format!(
        "{{ volume = {}, path = \"/mnt/{}\", read_only = true }}",
        source.at.path(),
        source.name
    );
    let source = &source.name;
    RULE.diagnostic(format!(
        "workload `{}` mounts cache volume `{}`, but not its source volume `{source}`",
        workload.name, cache.name
    ))
    .at(workload.at.head, format!("does not mount `{source}`"))
    .at(cache.at.field("filled_from"), "source of the cache")
    .suggest(workload.at.add_group("mount", mount))
}
