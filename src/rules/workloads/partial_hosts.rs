use crate::language::design::{Pool, Workload};
use crate::plan::simulate::collectives::rail_only;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule, report_all};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1014",
    severity: Severity::Error,
    summary: "multi-node job uses only some GPUs per node on a rail-only fabric",
    since: "0.1.0",
    check: Plain(check),
    on_manifests: &[Projected],
    ..rule!("partial-hosts")
};

fn check(cx: &Context, report: &mut Report) {
    let workloads = cx.workloads().filter(|(.., pool)| rail_only(cx.design, pool));
    report_all(report, workloads.map(|(_, workload, pool)| check_workload(cx, workload, pool)));
}

fn check_workload(cx: &Context, workload: &Workload, pool: &Pool) -> Option<Diagnostic> {
    let total = cx.first_host(pool)?.system.gpus().count() as i64;
    let mut parts = workload.parts().into_iter();
    let part = parts.find(|part| part.nodes > 1 && (1..total).contains(&part.gpus))?;
    Some(diagnostic(workload, &part, pool, total))
}

fn diagnostic(workload: &Workload, part: &Workload, pool: &Pool, total: i64) -> Diagnostic {
    RULE.diagnostic(message(part, pool, total))
        .at(workload.at.field("gpus"), "the device plugin selects the GPUs")
        .at(pool.at.field("rdma.fabric"), "one leaf per rail, with no spines")
        .why(
            "GPUs on different rails of different hosts cannot communicate, so the job stops at \
            its first collective operation",
        )
        .help(format!(
            "request {total} GPUs per node on fewer nodes, or use `topology : \
            rail_optimized`"
        ))
}

fn message(part: &Workload, pool: &Pool, total: i64) -> String {
    let Workload { gpus, nodes, .. } = part;
    let subject = part.subject();
    let pool = &pool.name;
    format!(
        "{subject} uses {gpus} of {total} GPUs on each of {nodes} hosts, but the rails of pool \
        `{pool}` are not interconnected"
    )
}
