use crate::k8s::manifests::kinds;
use crate::language::design::{Manager, Suggest as _};
use crate::plan::nodes::containers::{Author, Container, Containers};
use crate::rules::pods::Pod;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity, Span};

pub static RULE: Rule = Rule {
    code: "AIC0720",
    severity: Severity::Warning,
    summary: "GPU pod gets no exclusive CPUs in a pool that pins them",
    check: Plain(check),
    on_manifests: &[AsPods, FinalPods],
    ..rule!("unpinned-cpus")
};

fn check(cx: &Context, report: &mut Report) {
    // A LimitRange can supply what a container of a manifest lacks.
    let may_get_limits = cx.of_kind(&[kinds::LIMIT_RANGE]).next().is_some();

    for pod in cx.pods() {
        if pod.pool.cpu_manager != Manager::Static || pod.gpus == 0 {
            continue;
        }

        // AIC1022 reports the field `limits`.
        if pod.part().map_or(may_get_limits, |part| part.can_burst()) {
            continue;
        }

        let variants = pod.containers(cx);
        report.extend(variants.iter().find_map(|containers| check_pod(cx, &pod, containers)));
    }
}

fn check_pod(cx: &Context, pod: &Pod, containers: &Containers) -> Option<Diagnostic> {
    if containers.are_partial {
        return None;
    }
    if let Some(at) = containers.pod_resources {
        let diagnostic = unpinned(pod, at, "the pod has `resources` of its own");
        return Some(diagnostic.help("set the resources only in the containers"));
    }
    if let Some(container) = containers.all.iter().find(|container| !container.is_guaranteed()) {
        return Some(burstable(pod, container));
    }

    let main = containers.main()?;
    if main.whole_cpus().is_some() {
        return None;
    }
    let threads = i128::from(super::threads_per_core(cx, pod.pool).max(1));
    let cores = (main.request("cpu") / 1000 / threads).max(1);
    let diagnostic = unpinned(pod, pod.span("cpu"), "it requests a fraction of a CPU");
    Some(diagnostic.suggest(pod.at().edit(&pod.path("cpu"), cores * threads)))
}

fn burstable(pod: &Pod, container: &Container) -> Diagnostic {
    if container.author != Author::Operator {
        let reason = format!("container `{}` makes the pod Burstable", container.name);
        return unpinned(pod, container.at.unwrap_or(pod.span("cpu")), &reason)
            .help("give the container `limits` for `cpu` and `memory` that equal its requests");
    }

    let reason =
        format!("the operator's container `{}` makes the workers Burstable", container.name);
    let help = "run the job as a JobSet or a TrainJob";
    unpinned(pod, pod.span("form"), &reason).help(help)
}

fn unpinned(pod: &Pod, at: Span, reason: &str) -> Diagnostic {
    RULE.diagnostic(format!("{} gets no pinned CPUs, because {reason}", pod.subject()))
        .at(at, "here")
        .at(pod.pool.at.field("cpu.manager"), "pins only whole CPUs of Guaranteed pods")
}
