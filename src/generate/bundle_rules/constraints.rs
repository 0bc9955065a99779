//! Checks the pods of manifests and patches against OpenShift's constraints (AIC1628). Source:
//! openshift/apiserver-library-go, pkg/securitycontextconstraints.

use serde_json::Value;

use super::crds::documents;
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::k8s::manifests::security::{CAPABILITIES, Violation, violations};
use crate::k8s::manifests::tree::Tree as _;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Object, Pods};
use crate::language::design::{Capability, PodSecurity};
use crate::plan::nodes::grants::Grants;
use crate::plan::nodes::privileges::LOW_PORTS;
use crate::support::base::Diagnostic;
use crate::support::base::names::list_of;

/// OpenShift gives each namespace a range of IDs from here on.
const FIRST_ASSIGNED_ID: i64 = 1_000_000_000;

pub(super) fn examine(
    c: &Compilation,
    bundle: &Artifacts,
    object: &Object,
    pods: &Pods,
    pod: &Grants,
) -> Option<Diagnostic> {
    if !c.design.cluster.distribution.has(Capability::PodConstraints) {
        return None;
    }

    // An operator can change the pod or its account, and an administrator applies a plain Pod.
    let account = pod.account.name().unwrap_or("default");
    if !pods.keep_security_context() || object.kind == "Pod" || has_own_grant(c, account) {
        return None;
    }

    let mut candidates = granted(bundle, &pod.namespace, account);
    candidates.push(&Value::Null);
    let refusals = candidates.into_iter().map(|constraint| refused(c, constraint, pods));
    let found = refusals.min_by_key(Vec::len)?;

    let mut settings = Vec::from_iter(found.iter().map(|violation| violation.setting.clone()));
    settings.dedup();
    let message = format!(
        "OpenShift refuses {}, unless its ServiceAccount `{account}` may use another SCC",
        object.describe_pod()
    );
    Some(
        Diagnostic::warning("AIC1628", message)
            .at(found.first()?.at, "not allowed")
            .why(format!("its constraints forbid {}", list_of(&settings, "and")))
            .help(
                "remove these settings, or add a RoleBinding of a ClusterRole \
                `system:openshift:scc:NAME` to the manifest",
            ),
    )
}

/// Whether a manifest gives the account a role or a constraint, which can allow anything.
fn has_own_grant(c: &Compilation, account: &str) -> bool {
    let is_meant = |name: &str| {
        name == account
            || name.ends_with(&format!(":{account}"))
            || name.starts_with("system:serviceaccounts")
    };

    for object in c.manifests.iter().flat_map(|manifest| &manifest.objects) {
        let paths: &[&str] = match &*object.kind {
            "RoleBinding" | "ClusterRoleBinding" => &["subjects.*.name"],
            "SecurityContextConstraints" => &["users.*", "groups.*"],
            _ => continue,
        };
        let is_written = object.root.span.file != crate::language::design::GENERATED.file;
        let mut subjects = paths.iter().flat_map(|path| object.root.all(path));
        if is_written && subjects.any(|subject| is_meant(subject.as_str())) {
            return true;
        }
    }
    false
}

/// The bundle's constraints for an account. Each has the name of its ClusterRole.
fn granted<'a>(bundle: &'a Artifacts, namespace: &str, account: &str) -> Vec<&'a Value> {
    let objects =
        Vec::from_iter(bundle.files.values().flat_map(documents).map(|document| &document.value));
    let is_bound = |name: &Value| {
        objects.iter().any(|binding| {
            binding["kind"] == "RoleBinding"
                && binding["metadata"]["namespace"] == namespace
                && binding["roleRef"]["name"] == *name
                && binding["subjects"].items().any(|subject| subject["name"] == account)
        })
    };

    let constraints =
        objects.iter().filter(|object| object["kind"] == "SecurityContextConstraints");
    constraints.copied().filter(|constraint| is_bound(&constraint["metadata"]["name"])).collect()
}

/// The settings that a constraint forbids. Null stands for `restricted-v2`.
fn refused(c: &Compilation, constraint: &Value, pods: &Pods) -> Vec<Violation> {
    let mut found = Vec::new();
    if constraint["allowPrivilegedContainer"] == true {
        return found;
    }

    // No constraint of the bundle allows what `baseline` forbids, except for its capabilities.
    found = violations(&pods.node, PodSecurity::Baseline, c.design.cluster.minor());
    found.retain(|violation| !violation.setting.contains("capabilities"));

    let allowed = Vec::from_iter(constraint["allowedCapabilities"].items());
    for name in pods.all_containers().flat_map(|container| container.all(CAPABILITIES)) {
        if name.as_str() != LOW_PORTS
            && !allowed.iter().any(|capability| *capability == name.as_str())
        {
            found.push(Violation::new(format!("the capability `{}`", name.as_str()), name.span));
        }
    }

    for owner in pods.spec().into_iter().chain(pods.all_containers()) {
        if let Some(context) = owner.get("securityContext") {
            found.extend(refused_identity(constraint, context));
        }
    }
    found
}

fn refused_identity(constraint: &Value, context: &Node) -> Vec<Violation> {
    let mut fields = Vec::new();
    for field in ["runAsUser", "fsGroup"] {
        let Some(id) = context.int(field) else { continue };
        let is_allowed = match constraint[field].string_of("type") {
            "RunAsAny" => true,
            "MustRunAsNonRoot" => id != 0,
            _ => id >= FIRST_ASSIGNED_ID,
        };
        fields.extend((!is_allowed).then_some(field));
    }

    let escalation = "allowPrivilegeEscalation";
    if context.is_on(escalation) && constraint[escalation] != true {
        fields.push(escalation);
    }

    let describe = |field| {
        Violation::new(format!("`{field}: {}`", context.str(field)), context.span_at(field))
    };
    fields.into_iter().map(describe).collect()
}
