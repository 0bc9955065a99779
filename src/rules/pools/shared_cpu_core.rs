use super::threads_per_core;
use crate::language::design::{Manager, Pool, Suggest as _, Workload};
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule, report_all};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0713",
    aliases: &["half-core"],
    severity: Severity::Advice,
    summary: "pod shares a physical CPU core with another pod",
    since: "0.1.0",
    check: Plain(check),
    on_manifests: &[Projected],
    ..rule!("shared-cpu-core")
};

fn check(cx: &Context, report: &mut Report) {
    report_all(report, cx.workloads().map(|(_, workload, pool)| shared_core(cx, workload, pool)));
}

fn shared_core(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let threads = threads_per_core(cx, pool);
    (divides_cores(pool) && has_partial_core(workload, threads))
        .then(|| with_whole_cores(diagnostic(workload, pool, threads), workload))
}

fn divides_cores(pool: &Pool) -> bool {
    pool.cpu_manager == Manager::Static && !pool.full_cores
}

fn has_partial_core(workload: &Workload, threads: i64) -> bool {
    threads > 1 && workload.cpu % threads != 0 && workload.cpu_fraction == 0
}

fn diagnostic(workload: &Workload, pool: &Pool, threads: i64) -> Diagnostic {
    let label = format!("each core has {threads} threads and can be shared");
    RULE.diagnostic(format!(
        "{} requests {}, so it gets only part of its last core",
        workload.subject(),
        count_of(workload.cpu as usize, "CPU")
    ))
    .at(workload.at.field("cpu"), "not a whole number of cores")
    .at(pool.at.field("cpu.full_cores"), label)
    .why("another pod gets the rest of the core, and the allocated CPUs no longer share one cache")
}

fn with_whole_cores(diagnostic: Diagnostic, workload: &Workload) -> Diagnostic {
    let cpus = workload.cpu + 1;
    diagnostic.suggest(workload.at.edit("cpu", cpus))
}
