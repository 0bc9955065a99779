use crate::language::design::devices::Gpus;
use crate::language::design::{Pool, Sharing, SharingMode, Suggest as _, Workload};
use crate::plan::nodes::PodShape;
use crate::rules::programs::gpus;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0805",
    severity: Severity::Error,
    summary: "pod requests more than one shared GPU",
    since: "0.1.0",
    check: Plain(check),
    on_manifests: &[Projected, UngatedWithPool],
    ..rule!("shared-gpu")
};

fn check(cx: &Context, report: &mut Report) {
    for (id, workload, pool) in cx.workloads() {
        if let Some(sharing) = Gpus::of(cx.design, pool).and_then(|gpus| gpus.sharing) {
            let many = cx.nodes.pods[id].iter().filter(|shape| gpus(shape) > 1);
            many.for_each(|shape| report.push(multiple_slots(workload, shape, pool, sharing)));
        }
    }
}

fn why(mode: SharingMode) -> &'static str {
    match mode {
        SharingMode::Mps => {
            "the device plugin rejects the pod permanently (UnexpectedAdmissionError: maximum \
            request size for shared resources is 1)"
        }
        SharingMode::TimeSlicing => {
            "the replicas may be on the same physical GPU, so GPU-to-GPU communication fails"
        }
    }
}

fn multiple_slots(
    workload: &Workload,
    shape: &PodShape,
    pool: &Pool,
    sharing: &Sharing,
) -> Diagnostic {
    let (slots, replicas) = (gpus(shape), sharing.replicas);
    RULE.diagnostic(format!(
        "{} requests {slots} GPUs, but pool `{}` shares each GPU among {replicas} pods",
        workload.part_subject(&shape.name),
        pool.name
    ))
    .at(workload.at.field("gpus"), "a larger request does not give a larger share")
    .at(pool.at.field("gpu.sharing"), format!("{replicas} replicas per GPU"))
    .why(why(sharing.mode))
    .suggest(workload.at.by_syntax(Some(workload.at.edit("gpus", 1)), None))
    .or("request several GPUs only in a pool without `sharing`")
}
