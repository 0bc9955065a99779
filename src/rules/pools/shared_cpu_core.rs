use super::threads_per_core;
use crate::language::design::{Manager, Suggest as _};
use crate::rules::pods::Pod;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0713",
    severity: Severity::Advice,
    summary: "pod shares a physical CPU core with another pod",
    check: Plain(check),
    on_manifests: &[AsPods, FinalPods],
    ..rule!("shared-cpu-core")
};

fn check(cx: &Context, report: &mut Report) {
    for pod in cx.pods() {
        if pod.pool.cpu_manager == Manager::Static && !pod.pool.full_cores {
            report.extend(shared_core(cx, &pod));
        }
    }
}

fn shared_core(cx: &Context, pod: &Pod) -> Option<Diagnostic> {
    let threads = threads_per_core(cx, pod.pool);
    let containers = pod.containers(cx).into_iter().find(|pod| pod.can_be_pinned())?;
    let cpus = containers.main()?.whole_cpus().filter(|cpus| cpus % threads != 0)?;

    let (subject, requested) = (pod.subject(), count_of(cpus as usize, "CPU"));
    let label = format!("each core has {threads} threads and can be shared");
    let diagnostic = RULE
        .diagnostic(format!(
            "{subject} requests {requested}, so it gets only part of its last core"
        ))
        .at(pod.span("cpu"), "not a whole number of cores")
        .at(pod.pool.at.field("cpu.full_cores"), label)
        .why(
            "another pod gets the rest of the core, and the allocated CPUs no longer share one \
            cache",
        )
        .suggest(pod.at().edit(&pod.path("cpu"), cpus + 1));
    Some(diagnostic)
}
