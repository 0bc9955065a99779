//! Checks the pods in user manifests against the Pod Security level of their namespace (AIC1628).

use std::collections::BTreeMap;

use super::crds::documents;
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::k8s::manifests::security::{Violation, unsafe_sysctl, violations};
use crate::k8s::manifests::{Manifest, Object, Pods, kinds};
use crate::language::design::{Capability, Component, GENERATED, PodSecurity, Word as _};
use crate::plan::namespaces::default_level;
use crate::plan::nodes::grants::{Grants, Rails, Written};
use crate::plan::nodes::privileges::{DevicePrivileges, IPC_LOCK};
use crate::plan::pods::rails::GKE_PLUGIN_HOST_PATH;
use crate::support::base::names::list_of;
use crate::support::base::{Diagnostic, Severity};

const ENFORCE: &str = "pod-security.kubernetes.io/enforce";

/// The `enforce` label of each known namespace.
type Levels<'a> = BTreeMap<&'a str, Option<&'a str>>;

/// The Pod Security level of a namespace.
#[derive(Clone, Copy)]
enum Level<'a> {
    Enforced(&'a str),
    /// The bundle has raised the label for devices, so this is the level for all other settings.
    Raised(&'a str),
    /// The bundle would set this level if the file became a part of the design.
    Expected(&'a str),
    Unknown,
}

pub(crate) fn examine(c: &Compilation, bundle: &Artifacts) -> Vec<Diagnostic> {
    let levels = levels(c, bundle);
    let mut out = Vec::new();
    for manifest in &c.manifests {
        let included_at = c.design.workloads[manifest.workload].at.field("file");
        // `c.nodes.pods` has one entry per item of `started`, in the same order.
        for ((object, pods), shape) in manifest.started().zip(&c.nodes.pods[manifest.workload]) {
            let written = Written { manifests: &c.manifests, manifest, object, pods };
            let pod = Grants::written(&c.design, &c.nodes, written, shape);

            let level = level(c, &levels, manifest, &object.home);
            let found = admission(c, level, written, &pod)
                .or_else(|| sysctl(c, object, pods))
                .or_else(|| super::constraints::examine(c, bundle, object, pods, &pod));
            out.extend(found.map(|found| found.at(included_at, "included here")));
        }
    }
    out
}

fn levels<'a>(c: &'a Compilation, bundle: &'a Artifacts) -> Levels<'a> {
    let mut levels = Levels::new();
    for document in bundle.files.values().flat_map(documents) {
        let metadata = &document.value["metadata"];
        if document.value["kind"] == "Namespace"
            && let Some(name) = metadata["name"].as_str()
        {
            levels.insert(name, metadata["labels"][ENFORCE].as_str());
        }
    }

    for manifest in &c.manifests {
        for namespace in manifest.all_of(kinds::NAMESPACE) {
            levels
                .insert(&namespace.name, namespace.root.label(ENFORCE).map(|level| level.as_str()));
        }
    }
    levels
}

/// The namespace's own label counts first, then the default of the cluster.
fn level<'a>(
    c: &Compilation,
    levels: &Levels<'a>,
    manifest: &Manifest,
    namespace: &str,
) -> Level<'a> {
    if let Some(Some(label)) = levels.get(namespace) {
        return match c.design.cluster.pod_security.as_str() {
            rest if *label == "privileged" && is_raised(c, manifest, namespace) => {
                Level::Raised(rest)
            }
            _ => Level::Enforced(label),
        };
    }

    // Someone else may have labelled the namespace, or exempted it.
    let cluster = &c.design.cluster;
    let is_defined = levels.contains_key(namespace);
    let is_system =
        namespace.starts_with("kube-") || ["tigera-operator", "calico-system"].contains(&namespace);
    let may_exist = cluster.supplier(Component::Kubernetes).is_owner()
        || (!is_defined && cluster.supplier(Component::Namespaces).is_owner());
    if is_system || may_exist {
        return Level::Unknown;
    }

    let default = cluster.pod_security.as_str();
    let has_default = cluster.distribution.has(Capability::DefaultPodSecurity)
        || cluster.distribution.has(Capability::MachineConfiguration);
    if has_default && default_level(&c.design).is_some() {
        return Level::Enforced(default);
    }
    let is_outside_design = manifest.survey.is_some();
    if is_outside_design && !is_defined && namespace != "default" {
        return Level::Expected(default);
    }
    Level::Unknown
}

/// Whether the bundle's policy would get an exception for each setting of this manifest. Patches
/// have their own warning for that, and checked files get no exception.
fn is_raised(c: &Compilation, manifest: &Manifest, namespace: &str) -> bool {
    let is_included = manifest.survey.is_none()
        && manifest.objects.iter().all(|object| object.root.span.file != GENERATED.file);
    let mut defined = c.manifests.iter().flat_map(|other| other.all_of(kinds::NAMESPACE));

    is_included
        && c.device_privileges().contains_key(namespace)
        && !defined.any(|object| object.name == namespace)
}

fn admission(c: &Compilation, level: Level, written: Written, pod: &Grants) -> Option<Diagnostic> {
    let (object, pods) = (written.object, written.pods);
    match level {
        Level::Enforced(name) => {
            let mut found = forbidden(c, name, pods);
            found.extend(added_for_devices(c, name, written, pod));
            violation(name, object, found)
        }
        Level::Raised(name) => {
            let mut found = forbidden(c, name, pods);
            let privileges = c.device_privileges()[&object.home];
            found.retain(|violation| !is_for_devices(pods, privileges, violation));

            let help = "change these settings, or allow this rule to let all pods of the \
                namespace use them";
            let error = violation(name, object, found)?.help(help);
            Some(error.note("the namespace has the label `privileged` only for its devices"))
        }
        // The bundle would raise the level of a new namespace for these devices.
        Level::Expected(_) if pod.privileges.devices.are_needed() => None,
        Level::Expected(name) => {
            let warning = violation(name, object, forbidden(c, name, pods))?;
            let note = "the bundle sets this level if you add the file to the design";
            Some(warning.with_severity(Severity::Warning).note(note))
        }
        Level::Unknown => None,
    }
}

/// The settings of a template that a level forbids.
fn forbidden(c: &Compilation, level: &str, pods: &Pods) -> Vec<Violation> {
    let Some(level) = PodSecurity::parse(level) else { return Vec::new() };
    let of_level = |level| violations(&pods.node, level, c.design.cluster.minor());

    match level {
        PodSecurity::Restricted if pods.are_built_in() || pods.keep_security_context() => {
            of_level(level)
        }
        // The operator can add the settings that `restricted` requires.
        PodSecurity::Restricted => of_level(PodSecurity::Baseline),
        _ => of_level(level),
    }
}

/// What `complete = true` adds, in a namespace whose level the bundle does not set.
fn added_for_devices(
    c: &Compilation,
    level: &str,
    written: Written,
    pod: &Grants,
) -> Option<Violation> {
    let workload = &c.design.workloads[written.manifest.workload];
    let is_added = pod.rails == Rails::Added || pod.privileges.devices.shares_ipc;
    if !is_added || level == "privileged" {
        return None;
    }

    let setting = format!("what `complete = true` adds ({})", pod.privileges.devices.reason());
    Some(Violation { setting, at: workload.at.set("complete")? })
}

fn is_for_devices(pods: &Pods, privileges: DevicePrivileges, violation: &Violation) -> bool {
    let mut sources = pods.node.all("spec.volumes.*").flat_map(|volume| volume.pairs());
    let is_plugin = sources.any(|(key, source)| {
        key.span == violation.at && source.str("path") == GKE_PLUGIN_HOST_PATH
    });

    privileges.locks_memory && (is_plugin || violation.setting.contains(IPC_LOCK))
        || privileges.shares_ipc && violation.setting.contains("hostIPC")
}

/// One error that lists all forbidden settings, or `None` if there are none.
fn violation(level: &str, object: &Object, found: Vec<Violation>) -> Option<Diagnostic> {
    let at = found.first()?.at;

    let mut settings = Vec::new();
    for Violation { setting, .. } in found {
        if !settings.contains(&setting) {
            settings.push(setting);
        }
    }

    let message = format!(
        "{} violates the Pod Security level `{level}` of namespace `{}`",
        object.describe_pod(),
        object.home
    );
    let why = format!("the level forbids {}", list_of(&settings, "and"));
    let help = format!(
        "change these settings, or give the Namespace the label `{ENFORCE}: privileged`, with a \
        `patch` if the bundle creates it"
    );
    Some(Diagnostic::error("AIC1628", message).at(at, "not allowed").why(why).help(help))
}

fn sysctl(c: &Compilation, object: &Object, pods: &Pods) -> Option<Diagnostic> {
    if !c.design.cluster.supplier(Component::Kubernetes).is_bundle() {
        return None;
    }

    let Violation { setting, at } = unsafe_sysctl(pods.spec()?, c.design.cluster.minor())?;
    let message =
        format!("the kubelet rejects {}, because {setting} is unsafe", object.describe_pod());
    Some(
        Diagnostic::error("AIC1628", message)
            .at(at, "not allowed")
            .help("remove the sysctl, or set it in a privileged init container"),
    )
}
