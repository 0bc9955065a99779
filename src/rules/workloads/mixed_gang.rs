use crate::language::design::{Pool, Workload, gpu_choice};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule, manifests};
use crate::support::base::names::list_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1001",
    severity: Severity::Error,
    summary: "multi-node job can span different GPU models",
    since: "0.1.0",
    check: Plain(check),
    in_yaml: By(&manifests::unspecified_gpu_model::RULE),
    explains: &[&super::tensor_parallel_exceeds_nvlink::RULE],
    ..rule!("mixed-gang")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, workload, pool) in
        cx.workloads().filter(|(_, workload, _)| needs_uniform_gpus(workload))
    {
        let models = gpu_choice::models(cx.design, workload, pool)
            .unwrap_or_else(|| cx.design.gpu_models(pool));
        if models.len() > 1 {
            let names = Vec::from_iter(models.iter().map(|gpu| gpu.name.clone()));
            report.push(diagnostic(workload, pool, &names));
        }
    }
}

/// Whether this is a multi-node GPU workload that does not set `heterogeneous`.
fn needs_uniform_gpus(workload: &Workload) -> bool {
    workload.nodes > 1 && workload.gpus > 0 && workload.heterogeneous.is_none()
}

fn diagnostic(workload: &Workload, pool: &Pool, models: &[String]) -> Diagnostic {
    RULE.diagnostic(format!(
        "workload `{}` can run on a mix of {} \
        GPUs",
        workload.name,
        list_of(models, "and")
    ))
    .at(workload.at.field("nodes"), "each node can have another GPU model")
    .at(pool.at.field("hosts"), models.join(", "))
    .why(
        "collective operations run at the speed of the slowest GPU, and kernels are built for \
            one architecture",
    )
    .help("use a pool with one GPU model, or allow mixed GPUs with `heterogeneous = \"reason\"`")
}
