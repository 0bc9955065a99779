use crate::language::design::{Addition, Component, Workload, WorkloadWord};
use crate::plan::namespaces::owners;
use crate::rules::checks::named_checks;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::OnlyWritten, Rule};
use crate::support::base::Span;
use crate::support::base::names::some_of;
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1423",
    severity: Severity::Warning,
    summary: "bundle adds to a cluster or a namespace that others own",
    check: Plain(check),
    checks: CHECKS,
    in_yaml: Unwritable("extras"),
    on_manifests: &[OnlyWritten],
    ..rule!("unrequested-additions")
};

named_checks! {
    ADDED_ALLOW_RULES = "added-allow-rules", "NetworkPolicies open an existing namespace";
    NO_PREEMPTION = "no-preemption", "pods cannot preempt the filler pods of an existing cluster";
}

const RULES_ADD_UP: &str = "allow rules add up, so they also admit traffic that the namespace's \
    own policies deny";
const FILLERS_STAY: &str = "the pods wait while a provider's low-priority pods use the GPUs";

fn check(cx: &Context, report: &mut Report) {
    let checks_files = cx.manifests.iter().any(|manifest| manifest.survey.is_some());
    if !cx.whole || !cx.design.cluster.sound || checks_files {
        return;
    }

    report.extend(allow_rules(cx, &opened_namespaces(cx)));
    report.extend(workload_without_preemption(cx).map(|workload| no_preemption(cx, workload)));
}

fn generated_workloads<'a>(cx: &Context<'a>) -> impl Iterator<Item = &'a Workload> {
    cx.design
        .workloads
        .iter()
        .filter(|workload| workload.sound && workload.word() != WorkloadWord::Manifest)
}

/// The existing namespaces that get NetworkPolicies, quoted.
fn opened_namespaces(cx: &Context) -> Vec<String> {
    let mut names = Vec::from_iter(owners(cx.design, cx.manifests).into_keys());
    names.retain(|name| cx.design.cluster.has_namespace(name));
    if names.is_empty() {
        return Vec::new();
    }

    let flows = cx.flows();
    names.retain(|name| flows.isolation(name).is_some() && !has_no_policies(cx, name));
    names.iter().map(|name| format!("`{name}`")).collect()
}

/// Whether a patch deletes all NetworkPolicies of a namespace.
fn has_no_policies(cx: &Context, namespace: &str) -> bool {
    cx.design.deletes("NetworkPolicy/*")
        || cx.design.deletes(&format!("NetworkPolicy/{namespace}/*"))
}

/// The first field that needs a NetworkPolicy.
fn restricting_field(cx: &Context) -> Option<Span> {
    let workloads = cx.design.workloads.iter().map(|workload| &workload.at);
    for origin in workloads.chain(cx.design.queues.iter().map(|queue| &queue.at)) {
        for (path, span) in origin.fields.iter() {
            if let Some("auth" | "from" | "namespaces" | "reaches" | "login") =
                path.rsplit('.').next()
            {
                return Some(*span);
            }
        }
    }
    None
}

fn allow_rules(cx: &Context, namespaces: &[String]) -> Option<Diagnostic> {
    namespaces.first()?;

    let cluster = &cx.design.cluster;
    let help = match (cx.design.adds(Addition::Isolation), &cluster.extras) {
        (true, Some(_)) => "remove `network_policies` from `extras`",
        (true, None) => "set `extras` without `network_policies`",
        (false, _) => {
            "omit them with `patch open { target = \"NetworkPolicy/*\", merge = \"$patch: delete\" \
            }`; AIC1424 then says what stays reachable"
        }
    };
    let noun = if namespaces.len() == 1 { "namespace" } else { "namespaces" };
    let message =
        format!("the bundle adds allow rules to the existing {noun} {}", some_of(namespaces));

    let cause = if cx.design.adds(Addition::Isolation) {
        cluster.at.set("extras")
    } else {
        restricting_field(cx)
    };
    let at = cause.unwrap_or(cluster.at.field("existing"));
    Some(ADDED_ALLOW_RULES.diagnostic(at, message).why(RULES_ADD_UP).help(format!(
        "show `kubernetes/policy` to the namespace's owner and allow this check, or {help}"
    )))
}

/// A workload of an existing cluster whose pods get one of the bundle's PriorityClasses.
fn workload_without_preemption<'a>(cx: &Context<'a>) -> Option<&'a Workload> {
    let design = cx.design;
    if !design.cluster.supplier(Component::Kubernetes).is_owner() {
        return None;
    }

    generated_workloads(cx).find(|workload| {
        let kind = workload.priority_kind().unwrap_or_default();
        design.cluster.priority_class(kind).is_some()
            && !design.cluster.names.priority_classes.contains_key(kind)
            && workload.parts().iter().any(|part| part.pod_field("priorityClassName").is_none())
    })
}

fn no_preemption(cx: &Context, workload: &Workload) -> Diagnostic {
    let cluster = &cx.design.cluster;

    let message = format!("the pods of {} never preempt other pods", workload.subject());
    NO_PREEMPTION
        .diagnostic(cluster.at.set("extras").unwrap_or(cluster.at.field("existing")), message)
        .why(format!("our PriorityClasses have `preemptionPolicy: Never`, so {FILLERS_STAY}"))
        .help(
            "leave `priorities` out of `extras`, or name the cluster's classes in \
            `names.priority_classes`; allow this check if the cluster has no such pods",
        )
}
