use crate::k8s::manifests::Object;
use crate::k8s::manifests::validate::{Verdict, apis_of};
use crate::k8s::openapi::{is_built_in, table};
use crate::language::design::Component;
use crate::rules::{Check::Plain, Context, Coverage::*, OnManifests::*, Rule};
use crate::support::base::names::{list_of, nearest};
use crate::support::base::{Diagnostic, Report, Severity};

pub static RULE: Rule = Rule {
    code: "AIC1616",
    severity: Severity::Error,
    summary: "apiVersion or kind is not served by the cluster",
    check: Plain(check),
    in_design: Unwritable("api_version"),
    opposite: Yes,
    on_manifests: &[Standalone, Rejection],
    ..rule!("unserved-api-version")
};

/// API versions, and the first release that does not serve them. Source: the CRDs of each release.
const REMOVALS: [(&str, &str); 6] = [
    (
        "source.toolkit.fluxcd.io/v1beta1 kustomize.toolkit.fluxcd.io/v1beta1 \
        helm.toolkit.fluxcd.io/v2beta1",
        "Flux 2.7",
    ),
    (
        "source.toolkit.fluxcd.io/v1beta2 kustomize.toolkit.fluxcd.io/v1beta2 \
        helm.toolkit.fluxcd.io/v2beta2",
        "Flux 2.8",
    ),
    (
        "cert-manager.io/v1alpha2 cert-manager.io/v1alpha3 cert-manager.io/v1beta1",
        "cert-manager 1.6",
    ),
    ("kueue.x-k8s.io/v1alpha2", "Kueue 0.3"),
    ("longhorn.io/v1beta1", "Longhorn 1.9"),
    ("snapshot.storage.k8s.io/v1beta1", "external-snapshotter 6.0"),
];

fn check(cx: &Context, report: &mut Report) {
    let mut reported = std::collections::BTreeSet::new();
    report.extend(cx.objects().filter_map(|object| match &object.verdict {
        Verdict::NotServed(apis) if !object.is_built_in() && !is_installed(cx, object) => {
            if is_refused_by_schemas(cx, object) {
                return Some(not_served(cx, object, apis));
            }

            let (kind, api) = (&object.kind, &*object.api_version);
            let message =
                match REMOVALS.iter().find(|(old, _)| old.split(' ').any(|old| old == api)) {
                    Some((_, release)) => {
                        format!("{release} and later do not serve kind `{kind}` in `{api}`")
                    }
                    // The experimental channel of the Gateway API serves the alpha versions of
                    // these.
                    None if ["TCPRoute", "UDPRoute", "TLSRoute"].contains(&&**kind)
                        && api.contains("alpha") =>
                    {
                        return None;
                    }
                    None => format!(
                        "current versions of its operator do not serve kind `{kind}` in `{api}`"
                    ),
                };
            let warning = Diagnostic { message, ..not_served(cx, object, apis) };
            let warning =
                super::with_version_note(cx, object, warning.with_severity(Severity::Warning));
            reported.insert((&object.api_version, &object.kind)).then_some(warning)
        }
        Verdict::NotServed(apis) => {
            Some(super::with_version_note(cx, object, not_served(cx, object, apis)))
        }
        Verdict::Read { .. } => disabled_api(cx, object),
        Verdict::Unread => similar_kind(object).map(|_| not_served(cx, object, &[])),
    }));
}

/// Whether the version of the object's operator is known: the input has its CRD, or the design
/// installs the operators.
fn is_installed(cx: &Context, object: &Object) -> bool {
    let mut all = cx.manifests.iter().flat_map(|m| m.of_kind("CustomResourceDefinition"));
    cx.has_design() && cx.design.cluster.supplier(Component::Kubernetes).is_bundle()
        || all.any(|crd| {
            crd.root.str("spec.group") == object.group()
                && crd.root.str("spec.names.kind") == object.kind
        })
}

/// Whether the object's CRD comes from `--schemas`, and lacks its version.
fn is_refused_by_schemas(cx: &Context, object: &Object) -> bool {
    let key = (object.api_version.clone(), object.kind.clone());
    let mut surveys = cx.manifests.iter().filter_map(|manifest| manifest.survey.as_ref());
    surveys.any(|survey| survey.unserved.contains(&key))
}

fn is_stable(api: &str) -> bool {
    !api.contains("alpha") && !api.contains("beta")
}

/// Built-in alpha and beta APIs are disabled by default, and bundles never enable them.
fn disabled_api(cx: &Context, object: &Object) -> Option<Diagnostic> {
    let cluster = &cx.design.cluster;
    let is_self_managed = cluster.supplier(Component::ControlPlane).is_bundle();
    (object.is_built_in() && !is_stable(&object.api_version) && is_self_managed)
        .then(|| not_served(cx, object, &apis_of(&object.kind)))
}

/// Finds a kind with a similar name in the same API version.
fn similar_kind(object: &Object) -> Option<&'static str> {
    let kinds = table()
        .names()
        .filter_map(|name| name.strip_prefix(&object.api_version)?.strip_prefix('/'));
    let max_distance = if object.is_built_in() { 3 } else { 1 };
    nearest(&object.kind, kinds)
        .filter(|near| (1..=max_distance).contains(&strsim::osa_distance(near, &object.kind)))
}

fn not_served(cx: &Context, object: &Object, apis: &[String]) -> Diagnostic {
    let apis: Vec<String> =
        apis.iter().filter(|api| is_alternative(object, api)).cloned().collect();
    let (field, help) = remedy(object, &apis);
    let server = server_name(cx, object);
    RULE.diagnostic(format!(
        "{server} does not serve kind `{}` in `{}`",
        object.kind, object.api_version
    ))
    .at(object.root.span_at(field), "here")
    .help(help)
}

fn is_alternative(object: &Object, api: &str) -> bool {
    let group = api.split('/').next().unwrap_or("");
    if is_built_in(group) {
        is_stable(api)
    } else {
        !matches!(object.verdict, Verdict::Read { .. })
    }
}

/// Returns the field to change and the help text.
fn remedy(object: &Object, apis: &[String]) -> (&'static str, String) {
    match similar_kind(object) {
        _ if !apis.is_empty() => (
            "apiVersion",
            format!(
                "set `apiVersion` to \
            {}",
                list_of(apis, "or")
            ),
        ),
        Some(near) => ("kind", format!("set `kind: {near}`")),
        None if object.kind == "PodSecurityPolicy" => (
            "kind",
            "remove the object, and set `security { pod_security = … }` in `cluster` \
            instead"
                .into(),
        ),
        None => (
            "apiVersion",
            "use a Kubernetes version in which this API is stable; alpha and beta APIs are \
            disabled"
                .into(),
        ),
    }
}

fn server_name(cx: &Context, object: &Object) -> String {
    if object.is_built_in() {
        format!("Kubernetes {}", cx.design.cluster.kubernetes)
    } else {
        "the operator".into()
    }
}
