use crate::k8s::manifests::Object;
use crate::k8s::manifests::selectors::matches;
use crate::k8s::manifests::writers::{ALL_NODES, Writers, surges};
use crate::k8s::manifests::yaml::Node;
use crate::language::design::GENERATED;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule, manifests};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1233",
    severity: Severity::Error,
    summary: "Deployment can start a second writer of a ReadWriteOnce PVC",
    check: Plain(check),
    on_manifests: &[Standalone],
    in_design: Unwritable("max_surge"),
    explains: &[&manifests::blocked_rollout::RULE],
    ..rule!("second-writer")
};

const CORRUPTION: &str = "ReadWriteOnce allows several pods on one node, and a file server also \
    allows several nodes, so both pods can change the same files";

/// The generator guards only the volumes that it knows.
const MOUNT_AS_VOLUME: &str = "declare the PVC as a `volume` with a `mount`, and keep the \
    generated strategy, `podAntiAffinity` and labels";

fn check(cx: &Context, report: &mut Report) {
    let writers = Writers { design: cx.design, manifests: cx.manifests };
    for manifest in cx.manifests {
        for object in &manifest.objects {
            let Some(claim) = writers.guarded_claims(object).into_iter().next() else { continue };

            // The bundle adds the fence to a manifest. Only a patch can remove a generated one.
            let is_generated = object.root.span.file == GENERATED.file;
            if surges(object) {
                // The cluster of a file that is only checked can have a driver that prevents this.
                let is_ours = is_generated || manifest.is_delivered(cx.design);
                let severity = if is_ours { Severity::Error } else { Severity::Warning };
                report.push(in_update(object, claim).with_severity(severity));
            } else if is_generated && !has_fence(object) {
                report.push(in_rescheduling(object, claim));
            }
        }
    }
}

fn has_fence(deployment: &Object) -> bool {
    let Some(pod) = deployment.pods.first().map(|pods| &pods.node) else { return false };
    let label = |key: &str| pod.text_at(&["metadata", "labels", key]);

    let mut terms =
        pod.all("spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.*");
    terms.any(|term| {
        let selects_itself = term.get("labelSelector").is_some_and(|it| matches(it, label));
        term.str("topologyKey") == ALL_NODES && selects_itself
    })
}

fn in_update(deployment: &Object, claim: &Node) -> Diagnostic {
    let message =
        format!("an update of {deployment} can start a second writer of PVC `{}`", claim.as_str());
    let help = match deployment.root.span.file == GENERATED.file {
        true => MOUNT_AS_VOLUME,
        false => "set `strategy: { type: Recreate }` in its `spec`, without `rollingUpdate`",
    };
    RULE.diagnostic_at(deployment.root.span_at("spec.strategy"), message)
        .at(claim.span, "mounted as writable")
        .why(CORRUPTION)
        .help(help)
        .or("set `readOnly: true` on the mount")
}

fn in_rescheduling(deployment: &Object, claim: &Node) -> Diagnostic {
    let message =
        format!("a drain can start a second writer of PVC `{}` in {deployment}", claim.as_str());
    RULE.diagnostic_at(deployment.root.span_at("spec.template.spec.affinity"), message)
        .why("a ReplicaSet creates the new pod while the old one is still stopping")
        .why(CORRUPTION)
        .help(MOUNT_AS_VOLUME)
        .or("use `access = read_write_once_pod`")
}
