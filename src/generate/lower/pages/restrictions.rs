//! Describes what the bundle restricts in each namespace.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use serde_json::{Value, json};

use super::Bundle;
use crate::generate::Compilation;
use crate::generate::lower::kubernetes::admission;
use crate::generate::lower::settings::Settings;
use crate::k8s::manifests::selectors::selects;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Capability, Component, PodSecurity, Scheduler};
use crate::plan::namespaces::{Owner, default_level, owners};
use crate::support::base::names::{list_of, some_of};

/// The level of the namespaces that the bundle does not know.
fn level_elsewhere(c: &Compilation) -> Option<PodSecurity> {
    let cluster = &c.design.cluster;
    let is_configured = (cluster.distribution.has(Capability::DefaultPodSecurity)
        || cluster.distribution.has(Capability::MachineConfiguration))
        && cluster.supplier(Component::Kubernetes).is_bundle();
    if is_configured { default_level(&c.design) } else { None }
}

/// The final objects that can restrict a namespace, by that namespace.
type Restricting<'a> = BTreeMap<&'a str, Vec<&'a Value>>;

const NAMESPACED: [&str; 4] =
    ["NetworkPolicy", "CiliumNetworkPolicy", "ResourceQuota", "LocalQueue"];

fn restricting<'a>(objects: impl Iterator<Item = &'a Value>) -> Restricting<'a> {
    let mut all = Restricting::new();
    for object in objects {
        let field = match object.string_of("kind") {
            "Namespace" => "name",
            kind if NAMESPACED.contains(&kind) => "namespace",
            _ => continue,
        };
        all.entry(object["metadata"].string_of(field)).or_default().push(object);
    }
    all
}

/// The section of `users/README.md` or `install/README.md`.
pub(super) fn section(bundle: &Bundle) -> String {
    let Bundle { c, artifacts, copied, settings, .. } = *bundle;
    let restricting_kinds = [&["Namespace"][..], &NAMESPACED].concat();
    let restrictions = artifacts.of_kinds(&restricting_kinds).into_iter();
    let generated =
        artifacts.of_kinds(&["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"]);
    let objects = restricting(restrictions.chain(copied.iter().map(|it| &*it.value)));
    let has_policy = admission_policy(&generated, admission::NAME).is_some();

    let mut rows: Vec<(String, Vec<String>)> = Vec::new();
    for (name, ownership) in owners(&c.design, &c.manifests) {
        let objects = objects.get(name).map_or(&[][..], Vec::as_slice);
        let is_foreign = c.design.cluster.has_namespace(name) && ownership.owner != Owner::Chart;
        let cells = format!(
            "{} | {} | {}",
            level(c, objects, has_policy),
            traffic(settings, name, objects, is_foreign),
            quota(bundle, name, objects, is_foreign)
        );

        match rows.iter_mut().find(|(known, _)| *known == cells) {
            Some((_, names)) => names.push(format!("`{name}`")),
            None => rows.push((cells, vec![format!("`{name}`")])),
        }
    }

    let mut out = String::from(
        "\n## Restrictions\n\n| Namespaces | Pod Security | Traffic | Quota |\n|---|---|---|---|\n",
    );
    for (cells, names) in rows {
        let _ = writeln!(out, "| {} | {cells} |", names.join(", "));
    }
    let level = level_elsewhere(c).map_or("not set by the bundle", PodSecurity::as_str);
    let _ = writeln!(out, "| Those that you create | {level} | open | none |");
    out + &unqueued_work(c, &generated, &objects) + &cluster_defaults(bundle, &objects)
}

/// An admission policy has no effect without its binding.
fn admission_policy<'a>(objects: &[&'a Value], name: &str) -> Option<&'a Value> {
    let find = |kind: &str| {
        objects.iter().find(|object| object["kind"] == kind && object["metadata"]["name"] == name)
    };
    find("ValidatingAdmissionPolicyBinding")?;
    find("ValidatingAdmissionPolicy").copied()
}

/// What Kueue's quotas do to the other work in the namespaces that exist already.
fn unqueued_work(c: &Compilation, generated: &[&Value], objects: &Restricting) -> String {
    let Some(policy) = admission_policy(generated, "aic-queued-gpus") else {
        return String::new();
    };
    let selector = &policy["spec"]["matchConstraints"]["namespaceSelector"];
    let is_default =
        |object: &&Value| object["kind"] == "LocalQueue" && object["metadata"]["name"] == "default";

    let mut out = String::new();
    for name in c.nodes.admission.namespaces.keys() {
        let label = |key: &str| (key == "kubernetes.io/metadata.name").then_some(name.as_str());
        if !c.design.cluster.has_namespace(name) || !selects(selector, label) {
            continue;
        }

        let has_default = objects.get(name.as_str()).is_some_and(|all| all.iter().any(is_default));
        let jobs = if has_default { "every new Job is queued, and " } else { "" };
        let _ = writeln!(
            out,
            "\nIn the existing namespace `{name}`, {jobs}**new GPU pods without a queue are \
            refused, even those of a running Deployment.**"
        );
    }
    out
}

fn level<'a>(c: &Compilation, objects: &[&'a Value], has_policy: bool) -> &'a str {
    let Some(namespace) = objects.iter().find(|object| object["kind"] == "Namespace") else {
        return "unchanged";
    };
    let labels = &namespace["metadata"]["labels"];
    let enforced = labels["pod-security.kubernetes.io/enforce"].as_str();

    // The label and the admission policy both apply, so the stricter one counts.
    let is_tenant = has_policy && labels.get(admission::label(&c.design)).is_some();
    if is_tenant && enforced != Some("restricted") {
        return c.design.cluster.pod_security.as_str();
    }

    match enforced {
        Some(level) => level,
        None if labels.get("pod-security.kubernetes.io/warn").is_some() => "only warns",
        None => "not set by the bundle",
    }
}

fn is_generated(object: &Value) -> bool {
    object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "aic"
}

fn traffic(
    settings: &Settings,
    namespace: &str,
    objects: &[&Value],
    is_foreign: bool,
) -> &'static str {
    let mut policies = objects.to_vec();
    policies.retain(|object| object.string_of("kind").ends_with("NetworkPolicy"));
    if policies.is_empty() {
        return if is_foreign { "unchanged" } else { "open" };
    }

    let selects_all = |policy: &&Value| policy["spec"]["podSelector"] == json!({});
    if !policies.iter().any(|policy| is_generated(policy)) {
        "the policies of a manifest"
    } else if has_patched_policy(settings, namespace) {
        "the policies that a patch has changed"
    } else if !policies.iter().all(|policy| is_generated(policy)) {
        "`network/flows.csv`, and the policies of a manifest"
    } else if policies.iter().any(selects_all) {
        "only `network/flows.csv`"
    } else {
        "selected pods: only `network/flows.csv`"
    }
}

fn has_patched_policy(settings: &Settings, namespace: &str) -> bool {
    let kinds = ["NetworkPolicy", "CiliumNetworkPolicy"];
    kinds.iter().any(|kind| settings.is_patched(kind, Some(namespace), None))
}

fn quota(bundle: &Bundle, namespace: &str, objects: &[&Value], is_foreign: bool) -> String {
    let Bundle { c, settings, .. } = *bundle;
    let is_patched = |object: &Value| {
        settings.is_patched("ResourceQuota", Some(namespace), object["metadata"]["name"].as_str())
    };

    let mut limits = BTreeSet::new();
    for object in objects {
        match object.string_of("kind") {
            "LocalQueue" => limits.insert("the queue's"),
            "ResourceQuota" if is_patched(object) => limits.insert("that of a patch"),
            "ResourceQuota" if is_generated(object) => limits.insert("the declared resources"),
            "ResourceQuota" => limits.insert("that of a manifest"),
            _ => continue,
        };
    }

    // The queues of Volcano and KAI belong to no namespace.
    if matches!(c.design.cluster.scheduler, Scheduler::Volcano | Scheduler::Kai)
        && c.design.has_queue_in(namespace)
    {
        limits.insert("the queue's");
    }

    if limits.is_empty() {
        return if is_foreign { "unchanged" } else { "none" }.into();
    }
    Vec::from_iter(limits.into_iter().rev()).join("; ")
}

/// The namespaces of exposed ports in which a generated policy selects the pods.
fn with_protected_ports(bundle: &Bundle, objects: &Restricting) -> Vec<String> {
    let mut namespaces = BTreeMap::<&str, bool>::new();
    for route in bundle.c.design.routes() {
        let (name, namespace) = (&route.workload.name, route.workload.namespace.as_str());
        let protects = |object: &&Value| {
            let labels = &object["spec"]["podSelector"]["matchLabels"];
            object["kind"] == "NetworkPolicy"
                && is_generated(object)
                && object["spec"]["policyTypes"].items().any(|kind| kind == "Ingress")
                && (labels.is_null() || labels.fields().any(|(_, value)| value == name))
        };

        let is_protected = objects.get(namespace).is_some_and(|all| all.iter().any(protects))
            && !has_patched_policy(bundle.settings, namespace);
        *namespaces.entry(namespace).or_insert(true) &= is_protected;
    }

    namespaces.retain(|_, is_protected| *is_protected);
    namespaces.keys().map(|name| format!("`{name}`")).collect()
}

fn cluster_defaults(bundle: &Bundle, objects: &Restricting) -> String {
    let Bundle { c, settings, .. } = *bundle;
    let design = &c.design;
    let mut lines = Vec::new();

    let pools = design
        .pools
        .with_ids()
        .filter(|(id, pool)| pool.taint && pool.gpu.is_some() && !settings.taints[*id].is_empty());
    let tainted = Vec::from_iter(pools.map(|(_, pool)| format!("`{}`", pool.name)));
    if !tainted.is_empty() {
        lines.push(format!(
            "The nodes of {} have a GPU taint, which a DaemonSet must tolerate.",
            list_of(&tainted, "and")
        ));
    }
    if !tainted.is_empty() && design.tolerates_requested_resources() {
        lines
            .push("A pod that requests a whole GPU gets that toleration automatically.".to_owned());
    }

    let default = settings.default_class(c);
    if design.installs_cluster() {
        lines.push(match &default {
            Some(class) => format!("The default StorageClass is `{class}`."),
            None => "The bundle has no default StorageClass, so each PVC must name one.".to_owned(),
        });
    }
    if default.and_then(|name| settings.classes.get(&name)).is_some_and(|class| class.retains_data)
    {
        lines
            .push("With `reclaimPolicy: Retain`, a deleted PVC leaves its data behind.".to_owned());
    }

    if design.gateways.iter().any(|gateway| !gateway.controller.is_sites()) {
        lines.push("A gateway of the bundle serves only the ports of the design.".to_owned());
    }
    let protected = with_protected_ports(bundle, objects);
    if !protected.is_empty() {
        lines.push(format!(
            "An exposed port in {} refuses the pods of other namespaces, unless it lists them in \
            `namespaces`.",
            some_of(&protected)
        ));
    }

    let lines = String::from_iter(lines.iter().map(|line| format!("\n- {line}")));
    if lines.is_empty() { lines } else { lines + "\n" }
}
