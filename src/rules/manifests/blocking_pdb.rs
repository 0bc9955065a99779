use crate::k8s::manifests::Object;
use crate::k8s::manifests::autoscalers::{self, Autoscaler};
use crate::k8s::manifests::availability::Budget;
use crate::k8s::manifests::kinds;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1614",
    severity: Severity::Error,
    summary: "PodDisruptionBudget never allows an eviction",
    check: Plain(check),
    in_design: ByLanguage("AIC0210"),
    opposite: By(&super::missing_companion_object::RULE),
    on_manifests: &[Standalone],
    ..rule!("blocking-pdb")
};

fn check(cx: &Context, report: &mut Report) {
    for object in cx.objects().filter(|object| object.is(kinds::POD_DISRUPTION_BUDGET)) {
        let Some(budget) = Budget::read(&*object.root) else { continue };
        let replicas = replicas(cx, object);
        if replicas > 0 && budget.allowed_evictions(replicas) < 1 {
            report.extend(diagnostic(object, budget.field, replicas));
        }
    }
}

/// Counts the pods in the project's manifests that the budget selects.
fn replicas(cx: &Context, budget: &Object) -> i64 {
    let Some(selector) = budget.root.get_path("spec.selector") else { return 0 };
    let in_namespace = cx.objects().filter(|object| object.home == budget.home);
    let selected = in_namespace.flat_map(|object| {
        object
            .pods
            .iter()
            .filter(|pods| pods.are_selected(selector))
            .map(move |pods| (object, pods))
    });
    selected.map(|(object, pods)| pods.count.max(min_replicas(cx, object))).sum()
}

/// The fewest pods that an autoscaler keeps, or 0 without one.
fn min_replicas(cx: &Context, object: &Object) -> i64 {
    let neighbors = cx.of_kind(&autoscalers::KINDS).filter(|it| it.home == object.home);
    let mut scalers = neighbors.filter_map(|neighbor| Autoscaler::read(&*neighbor.root));
    let scaler = scalers.find(|scaler| scaler.scales(&object.kind, &object.name));
    scaler.and_then(|scaler| scaler.minimum()).unwrap_or(0)
}

fn diagnostic(budget: &Object, field: &str, replicas: i64) -> Option<Diagnostic> {
    let Object { kind, name, root, .. } = budget;
    let amount = root.at(&["spec", field])?;
    let message = format!(
        "{kind} `{name}` allows no evictions: `{field}` is {} and the pod count is {replicas}",
        amount.text()?
    );

    // People protect a single pod in this way on purpose.
    let severity = if replicas == 1 { Severity::Warning } else { RULE.severity };
    Some(
        RULE.diagnostic(message)
            .at(amount.span, "here")
            .with_severity(severity)
            .why("`kubectl drain` retries the eviction until it times out, so node upgrades fail")
            .help("use `maxUnavailable: 1`"),
    )
}
