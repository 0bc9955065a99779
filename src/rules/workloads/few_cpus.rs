use crate::language::design::{Workload, WorkloadWord};
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1028",
    severity: Severity::Advice,
    summary: "pod requests too few CPUs for its GPUs",
    since: "0.4.0",
    check: Plain(check),
    in_yaml: Open("manifests often omit CPU requests, and then use all idle CPUs"),
    opposite: By(&super::stranded_gpus::RULE),
    ..rule!("few-cpus")
};

fn check(cx: &Context, report: &mut Report) {
    for (_, workload, _) in
        cx.workloads().filter(|(_, own, _)| own.word() != WorkloadWord::Manifest)
    {
        report.extend(workload.parts().iter().find_map(|part| check_part(part)));
    }
}

fn check_part(part: &Workload) -> Option<Diagnostic> {
    // Each GPU has a process, which a training job feeds with at least one data loader.
    let needed = part.gpus.saturating_mul(if part.is_training() { 2 } else { 1 });
    (part.gpus > 1 && part.cpu < needed).then(|| {
        let message = format!(
            "workload `{}` requests fewer than {needed} CPUs for the {} of each pod",
            part.name,
            count_of(part.gpus as usize, "GPU")
        );
        RULE.diagnostic(message)
            .at(part.at.field("cpu"), "too few")
            .why("the GPUs sit idle while their processes wait for CPU time")
            .help(format!("set `cpu` to at least {needed}"))
    })
}
