use super::threads_per_core;
use crate::language::design::{Manager, Suggest as _};
use crate::plan::nodes::containers::{Author, Container};
use crate::rules::pods::Pod;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::names::count_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC0710",
    severity: Severity::Error,
    summary: "CPU request is not a whole number of cores, but the pool sets full_cores",
    check: Plain(check),
    on_manifests: &[AsPods, FinalPods],
    ..rule!("odd-cpus")
};

fn check(cx: &Context, report: &mut Report) {
    for pod in cx.pods() {
        if pod.pool.cpu_manager == Manager::Static && pod.pool.full_cores {
            report.extend(check_pod(cx, &pod));
        }
    }
}

fn check_pod(cx: &Context, pod: &Pod) -> Option<Diagnostic> {
    let threads = threads_per_core(cx, pod.pool);
    for containers in pod.containers(cx) {
        let mut odd = containers.pinned();
        odd.retain(|(_, cpus)| cpus % threads != 0);

        // The bundle's own containers only copy the request of the main one.
        let largest =
            odd.iter().max_by_key(|(found, cpus)| (found.author != Author::Bundle, *cpus));
        if let Some((container, cpus)) = largest {
            return Some(diagnostic(pod, container, *cpus, threads));
        }
    }
    None
}

fn diagnostic(pod: &Pod, container: &Container, cpus: i64, threads: i64) -> Diagnostic {
    let message = format!(
        "{} requests {}, but pool `{}` allocates only whole cores of {threads} threads",
        pod.subject_of(container),
        count_of(cpus as usize, "CPU"),
        pod.pool.name,
    );
    let in_block = if container.author == Author::Block { container.at } else { None };
    let diagnostic = RULE
        .diagnostic(message)
        .at(in_block.unwrap_or(pod.span("cpu")), "requested here")
        .at(pod.pool.at.field("cpu.manager"), "pins whole cores")
        .why("the kubelet rejects the pod with SMTAlignmentError");

    let rounded = cpus + threads - cpus % threads;
    match in_block {
        Some(_) => diagnostic.help(format!("request {rounded} CPUs, or a fraction")),
        None => diagnostic.suggest(pod.at().edit(&pod.path("cpu"), rounded)),
    }
}
