use crate::k8s::manifests::Object;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::yaml::Node;
use crate::language::design::Workload;
use crate::plan::nodes::grants::most_gpus;
use crate::rules::programs::has_gpus;
use crate::rules::{Check::Plain, Context, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1621",
    severity: Severity::Warning,
    summary: "liveness or startup probe can restart a server before its model loads",
    check: Plain(check),
    on_manifests: &[Standalone, NoPlaceholders],
    ..rule!("early-probe-failure")
};

/// The time allowed for loading a model. Generated workloads use the same timeout.
const MODEL_LOAD_SECONDS: i64 = 600;

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.workloads().filter_map(|(_, workload, _)| {
        check_workload(workload).or_else(|| check_loading(cx, workload))
    }));

    for group in cx.manifest_pods() {
        if group.pods.pointer.is_none() && !group.object.is(kinds::INFERENCE_SERVICE) {
            continue;
        }

        let servers = group.pods.containers().0.iter().filter(|container| has_gpus(container));
        report.extend(servers.filter_map(|container| check_container(group.object, container)));
    }
}

/// Seconds until a failing probe restarts its container.
fn failure_timeout(probe: &Node) -> i64 {
    let value_or = |field: &str, default| probe.int(field).filter(|n| *n > 0).unwrap_or(default);
    value_or("initialDelaySeconds", 0)
        + value_or("failureThreshold", 3) * value_or("periodSeconds", 10)
}

/// An explicit startup probe is assumed to suit the model, unless it allows less than a minute.
fn check_container(object: &Object, container: &Node) -> Option<Diagnostic> {
    let (field, min) = if container.has("startupProbe") {
        ("startupProbe", 60)
    } else {
        ("livenessProbe", MODEL_LOAD_SECONDS)
    };
    let probe = container.get_path(field).filter(|probe| !answers_early(container, probe))?;
    let seconds = failure_timeout(probe);
    (seconds < min).then(|| {
        RULE.diagnostic_at(
            container.span_at(field),
            format!(
                "{} uses GPUs, but its probe allows only {seconds}s for startup",
                object.describe_pod()
            ),
        )
        .note("initialDelaySeconds + failureThreshold × periodSeconds")
        .why(
            "a large model can take ten minutes to load, and loading begins again after each \
            restart",
        )
        .help("use a `startupProbe` with `periodSeconds: 10` and `failureThreshold: 60` or more")
    })
}

fn check_workload(workload: &Workload) -> Option<Diagnostic> {
    let startup = workload.startup.filter(|timeout| {
        timeout.whole() < 60 && most_gpus(workload) > 0 && workload.is_served()
    })?;

    Some(
        RULE.diagnostic_at(
            workload.at.field("startup"),
            format!("workload `{}` allows only {startup} to load its model", workload.name),
        )
        .help("set `startup = 10min`, or remove `startup`"),
    )
}

/// Compares `startup` with the time that one replica needs to read its model from a volume.
fn check_loading(cx: &Context, workload: &Workload) -> Option<Diagnostic> {
    let (model, startup) = (workload.inference()?.model.as_ref()?, workload.startup?);
    let mount = workload.mounts.iter().find(|mount| model.hub.starts_with(&mount.path))?;
    if !cx.whole || !cx.topology.is_complete() {
        return None;
    }

    let volume = cx.design.volumes.get(mount.volume)?;
    let limit = cx.topology.intact(cx.design).replica_path(workload, volume)?.read()?;
    let seconds = model.weights(model.dtype) / crate::support::base::quantity::to_f64(limit.rate);
    (seconds > startup.whole() as f64).then(|| {
        let message = format!(
            "workload `{}` allows {startup} to start, but reading its model takes at least {:.0} s",
            workload.name, seconds
        );
        RULE.diagnostic_at(workload.at.field("startup"), message)
            .at(volume.at.head, format!("the limit is the {}", limit.stage))
            .help(format!(
                "set `startup = {:.0}min`, or use faster storage",
                (seconds / 30.0).ceil()
            ))
    })
}

/// Whether a probe succeeds before the model loads, because it does not call the server or the
/// server loads models later.
fn answers_early(container: &Node, probe: &Node) -> bool {
    let calls =
        |arg: &str| ["curl", "wget", "grpc", "http"].iter().any(|client| arg.contains(client));

    // A port that the container does not list belongs to another program.
    let calls_other = probe.int("httpGet.port").is_some()
        && container.has("ports.*.containerPort")
        && !container.has_value("ports.*.containerPort", probe.str("httpGet.port"));

    calls_other
        || probe.str("httpGet.path").ends_with("/health/live")
        || probe.has("exec") && !probe.all("exec.command.*").any(|arg| calls(arg.as_str()))
        || ["ollama", "jupyter", "notebook", "rayproject"]
            .iter()
            .any(|name| container.str("image").contains(name))
}
