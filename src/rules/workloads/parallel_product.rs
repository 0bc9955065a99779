use crate::language::design::{Edit, Parallel, Suggest as _, Workload};
use crate::plan::nodes::grants::requested_gpus;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::{count_of, grouped};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1006",
    severity: Severity::Error,
    summary: "product of the parallelism degrees does not equal the GPU count",
    check: Plain(check),
    in_yaml: By(&super::process_count_mismatch::RULE),
    opposite: Yes,
    ..rule!("parallel-product")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, workload, _) in cx.workloads() {
        let Some(parallel) = workload.parallel() else { continue };
        let gpus = gpus(workload);
        if gpus > 0 && !fits(workload, parallel, gpus) {
            let found = diagnostic(workload, parallel, gpus);
            report.push(found);
        }
    }
}

fn fits(workload: &Workload, parallel: &Parallel, gpus: i64) -> bool {
    // A model server divides its experts between the GPUs of a pipeline stage.
    let is_served = workload.inference().is_some()
        && parallel.dense() == gpus
        && (gpus / parallel.pipeline.max(1)).checked_rem(parallel.expert) == Some(0);
    is_served || parallel.fits(gpus)
}

fn gpus(workload: &Workload) -> i64 {
    workload.nodes.saturating_mul(requested_gpus(workload))
}

fn ranks(parallel: &Parallel) -> i64 {
    parallel.dense().saturating_mul(parallel.expert)
}

/// Formats the degrees and their product. Omits `context` and `expert` if they are 1.
fn product(parallel: &Parallel) -> String {
    let Parallel { tensor, pipeline, data, context, expert } = parallel;
    let rare = [context, expert].into_iter().filter(|degree| **degree > 1);
    let rare: String = rare.map(|degree| format!(" × {degree}")).collect();
    format!("{tensor} × {pipeline} × {data}{rare} = {}", ranks(parallel))
}

/// Changes the data parallelism, or else the pipeline, so that the ranks use all GPUs.
fn fitting_degrees<'a>(workload: &'a Workload, parallel: &Parallel, gpus: i64) -> Option<Edit<'a>> {
    let quotient = |ranks: i64| (ranks > 0 && gpus % ranks == 0).then(|| gpus / ranks);
    let per_stage = parallel.tensor.saturating_mul(parallel.context);

    // The expert groups must also fit the new degrees.
    let works =
        |pipeline: i64, data: i64| fits(workload, &Parallel { pipeline, data, ..*parallel }, gpus);

    let at = &workload.at;
    match quotient(per_stage.saturating_mul(parallel.pipeline)) {
        Some(data) => works(parallel.pipeline, data).then(|| at.edit("parallel.data", data)),
        None => {
            let pipeline = quotient(per_stage).filter(|pipeline| works(*pipeline, 1))?;
            let data = (parallel.data > 1).then(|| at.edit("parallel.data", 1));
            Some(at.edit("parallel.pipeline", pipeline).and(data))
        }
    }
}

fn diagnostic(workload: &Workload, parallel: &Parallel, gpus: i64) -> Diagnostic {
    let Workload { name, nodes, at, .. } = workload;
    let per_node = requested_gpus(workload);
    let (ranks, total) = (count_of(ranks(parallel) as usize, "rank"), grouped(gpus.into()));
    let (nodes, per_node) = (count_of(*nodes as usize, "node"), count_of(per_node as usize, "GPU"));

    RULE.diagnostic(format!(
        "the `parallel` settings of workload `{name}` require {ranks}, but it has {}",
        count_of(gpus as usize, "GPU")
    ))
    .at(at.field("parallel"), product(parallel))
    .at(at.field("nodes"), format!("{nodes} × {per_node} = {gpus}"))
    .why("the ranks wait for each other at start-up, or GPUs stay idle")
    .suggest(fitting_degrees(workload, parallel, gpus))
    .or(format!("choose degrees whose product is {total}"))
}
