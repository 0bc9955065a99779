use crate::rules::pods::Pod;
use crate::rules::{Check::Plain, Context, Coverage::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1028",
    severity: Severity::Advice,
    summary: "pod requests too few CPUs for its GPUs",
    check: Plain(check),
    in_yaml: Open("manifests often omit CPU requests, and then use all idle CPUs"),
    opposite: By(&super::stranded_gpus::RULE),
    ..rule!("few-cpus")
};

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.generated_pods().iter().filter_map(check_pod));
}

fn check_pod(pod: &Pod) -> Option<Diagnostic> {
    // Each GPU has a process, which a training job feeds with at least one data loader.
    let needed = pod.gpus.saturating_mul(if pod.workload.is_training() { 2 } else { 1 });
    if pod.gpus < 2 || pod.shape.needs().get("cpu") >= Some(&needed.into()) {
        return None;
    }

    let (subject, gpus) = (pod.subject(), count_of(pod.gpus as usize, "GPU"));
    let diagnostic = RULE
        .diagnostic(format!(
            "{subject} requests fewer than {needed} CPUs for the {gpus} of each pod"
        ))
        .at(pod.span("cpu"), "too few")
        .why("the GPUs sit idle while their processes wait for CPU time")
        .help(format!("set `cpu` to at least {needed}"));
    Some(diagnostic)
}
