use crate::plan::flows::Entrance;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::OnlyWritten, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1914",
    severity: Severity::Error,
    summary: "network policies block the traffic that a manifest asks for",
    check: Plain(check),
    in_design: By(&super::blocked_destination::RULE),
    on_manifests: &[OnlyWritten],
    ..rule!("blocked-manifest-traffic")
};

fn check(cx: &Context, report: &mut Report) {
    if !cx.whole || cx.manifests.is_empty() || !cx.has_design() {
        return;
    }

    let flows = cx.flows();
    let mut refused = Vec::from_iter(&flows.refused);
    refused.dedup_by_key(|entrance| entrance.at);
    report.extend(refused.iter().filter_map(|entrance| diagnostic(cx, entrance)));
}

fn diagnostic(cx: &Context, entrance: &Entrance) -> Option<Diagnostic> {
    let namespace = entrance.pods.home()?;
    let manifest = cx.manifests.iter().find(|manifest| manifest.workload == entrance.workload)?;
    let object = manifest.object_at(entrance.at)?;

    // A file of the command line creates no policies, and jobs of known kinds have their flows.
    let has_queue = cx.design.has_queue_in(namespace);
    if manifest.survey.is_some() && !has_queue || !entrance.is_certain && object.is_read() {
        return None;
    }

    // The objects of a bundle have their flows, also if someone checks its files.
    let manager = object.root.text_at(&["metadata", "labels", "app.kubernetes.io/managed-by"]);
    if manager == Some("aic") {
        return None;
    }

    let traffic = match entrance.is_certain {
        true => format!("the traffic of {object}"),
        false => format!("calls from the operator of {object} to its pods"),
    };
    // Many operators never call their pods.
    let severity = match entrance.is_certain {
        true => RULE.severity,
        false if object.pods.is_empty() => Severity::Warning,
        false => Severity::Advice,
    };
    let diagnostic = RULE
        .diagnostic(format!("the policies of namespace `{namespace}` block {traffic}"))
        .with_severity(severity)
        .at(entrance.at, "opens no port");
    Some(
        diagnostic
            .why(
                "the namespace belongs to a queue, whose users could give the same labels to \
                their own pods",
            )
            .help("use a namespace without a queue, or declare a workload with a `port`"),
    )
}
