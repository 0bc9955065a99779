use crate::k8s::manifests::validate::{Refusal, Verdict};
use crate::k8s::manifests::{Object, spelling};
use crate::k8s::openapi::Cause;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1610",
    severity: Severity::Error,
    summary: "manifest has an unknown field",
    check: Plain(check),
    in_design: ByLanguage("AIC0106"),
    opposite: By(&super::manifest_value::RULE),
    on_manifests: &[Standalone, Rejection, FieldNames],
    ..rule!("unknown-manifest-field")
};

/// Removed fields as (parent field, name, help). Sources: Kubernetes, "Deprecated API Migration
/// Guide", and the operators' CRDs.
const REMOVED_FIELDS: [(&str, &str, &str); 12] = [
    (
        "resourceClaims",
        "source",
        "move the fields of `source` next to `name` (required since Kubernetes 1.31)",
    ),
    ("requests", "deviceClassName", "use `exactly: { deviceClassName: … }`"),
    ("requests", "count", "use `exactly: { count: … }`"),
    (
        "spec",
        "resourceClassName",
        "use `devices: { requests: [{ name: …, exactly: { deviceClassName: … } }] }`",
    ),
    ("backend", "serviceName", "use `service: { name: … }`"),
    ("backend", "servicePort", "use `service: { port: { number: … } }`"),
    ("spec", "backend", "use `defaultBackend: …`"),
    (
        "resource",
        "targetAverageUtilization",
        "use `target: { type: Utilization, averageUtilization: … }`",
    ),
    ("spec", "cohort", "use `cohortName: …`"),
    ("spec", "cleanPodPolicy", "use `runPolicy: { cleanPodPolicy: … }`"),
    ("spec", "podSpecOverrides", "use `runtimePatches: …`"),
    ("spec", "podTemplateOverrides", "use `runtimePatches: …`"),
];

fn check(cx: &Context, report: &mut Report) {
    report.extend(cx.objects().flat_map(|object| {
        super::schema_diagnostics(cx, object, |refusal| unknown_field(object, refusal))
    }));
    let unvalidated = cx.objects().filter(|object| !matches!(object.verdict, Verdict::Read { .. }));
    report.extend(unvalidated.flat_map(|object| spelling::of_envelope(&object.root)));
}

fn unknown_field(object: &Object, refusal: &Refusal) -> Option<Diagnostic> {
    let Cause::UnknownField(near) = &refusal.cause else { return None };
    let diagnostic = RULE.diagnostic(format!("unknown field `{}` in {object}", refusal.field()));
    let diagnostic = diagnostic
        .at(refusal.key, "here")
        .why("kubectl rejects the object; with other clients, the field is silently dropped");
    Some(match (replacement(refusal), near) {
        (Some(now), _) => diagnostic.note("this field belongs to an older API version").help(now),
        (None, Some(near)) => {
            diagnostic.help(format!("rename the field to `{near}`")).fix(refusal.key, near)
        }
        (None, None) => diagnostic.help("check the indentation, or remove the field"),
    })
}

fn replacement(refusal: &Refusal) -> Option<&'static str> {
    let mut keys = refusal.path.iter().rev().filter(|step| step.parse::<u32>().is_err());
    let (key, parent) = (keys.next()?, keys.next()?);
    REMOVED_FIELDS.iter().find(|entry| (entry.0, entry.1) == (parent, key)).map(|entry| entry.2)
}
