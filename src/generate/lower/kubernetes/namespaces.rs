//! Generates `namespaces/` for operators, queues, workloads and user manifests.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Namespace;

use super::super::Artifacts;
use super::super::object::Document;
use super::Input;
use super::tenants::namespace_exists;
use crate::generate::Compilation;
use crate::plan::nodes::privileges::DevicePrivileges;

use crate::language::design::GATEWAYS;
use crate::language::design::{Addition, Allocation, Capability, Component, Origin, PodSecurity};
use crate::plan::addons::Chart;
use crate::plan::addons::Release;
use crate::plan::addons::operators::kueue;
use crate::plan::namespaces::{Owner, Owners, Restrictions, owners, undeclared};
use crate::support::versions;

const ADMIN_ACCESS: &str = "resource.kubernetes.io/admin-access";
/// The label that makes OpenShift's built-in Prometheus monitor a namespace.
const PLATFORM_MONITORING: &str = "openshift.io/cluster-monitoring";
/// The namespace for monitoring objects that do not belong to an exporter.
const MONITORING: &str = "monitoring";
const POD_SECURITY: &str = "pod-security.kubernetes.io/enforce";

/// Describes how queues and workloads use a namespace.
#[derive(Clone, Copy)]
pub struct Tenancy<'a> {
    /// What pods need for their devices. Any of it requires the `privileged` Pod Security level.
    pub(crate) devices: DevicePrivileges,
    /// Whether a queue uses the namespace.
    pub queued: bool,
    /// The first declaration that uses the namespace.
    pub at: &'a Origin,
    pub(crate) restrictions: Restrictions,
}

/// The namespaces of queues, workloads and volumes, by name.
pub fn workload_namespaces<'a>(input: &Input<'a>) -> BTreeMap<String, Tenancy<'a>> {
    let design = input.design();
    let privileges = input.device_privileges();

    let mut out = BTreeMap::new();
    for (name, ownership) in owners(design, &input.compilation.manifests) {
        if ownership.owner <= Owner::Volume {
            let devices = privileges.get(name).copied().unwrap_or_default();
            let queued = ownership.owner == Owner::Queue;
            out.insert(
                name.to_owned(),
                Tenancy { devices, queued, at: ownership.at, restrictions: ownership.restrictions },
            );
        }
    }
    out
}

/// The path of a namespace's file in `folder`. Avoids the reserved name `kustomization.yaml`.
pub fn namespace_file(folder: &str, namespace: &str) -> String {
    format!(
        "kubernetes/{folder}/{}{namespace}.yaml",
        if namespace == "kustomization" { "namespace-" } else { "" }
    )
}

/// Generates `namespaces/`.
pub(super) fn lower(input: &Input, artifacts: &mut Artifacts) {
    let owners = owners(input.design(), &input.compilation.manifests);
    let (of_operators, mut taken) = operator_namespaces(input, &owners);
    // In a layer, whoever installs a chart creates its namespace.
    if !input.design().cluster.is_layer {
        for (name, namespace) in of_operators {
            write(artifacts, name, namespace);
        }
    }
    write_monitoring_namespace(input, &mut taken, artifacts);
    if let Some(gateway) =
        input.design().gateways.iter().find(|gateway| !gateway.controller.is_sites())
    {
        write(
            artifacts,
            GATEWAYS,
            with_pod_security(input, &gateway.at, GATEWAYS, Some(PodSecurity::Baseline)),
        );
    }
    if input.supplier(Component::Namespaces).is_owner() {
        return;
    }
    for (name, tenancy) in workload_namespaces(input) {
        if !taken.contains(name.as_str()) && !namespace_exists(input, &name) {
            write(artifacts, &name, tenant_namespace(input, &name, tenancy));
        }
    }
    write_manifest_namespaces(input, &owners, artifacts);
}

/// Writes one file per namespace, so that a namespace can be removed together with its contents.
fn write(artifacts: &mut Artifacts, name: &str, namespace: Document) {
    artifacts.objects(namespace_file("namespaces", name), vec![namespace]);
}

/// The namespaces that the site creates for the charts of a layer. Empty for other bundles.
pub(in crate::generate::lower) fn of_charts(
    c: &Compilation,
    artifacts: &Artifacts,
) -> Vec<Document> {
    if !c.design.cluster.is_layer {
        return Vec::new();
    }

    let (mut all, _) = operator_namespaces(&Input::new(c), &owners(&c.design, &c.manifests));
    all.retain(|(name, _)| !artifacts.files.contains_key(&namespace_file("namespaces", name)));
    all.into_iter().map(|(_, namespace)| namespace).collect()
}

/// The namespaces that the operators need, and all names that are in use.
fn operator_namespaces<'a>(
    input: &Input<'a>,
    owners: &Owners,
) -> (Vec<(&'a str, Document)>, BTreeSet<&'a str>) {
    let mut needed = Vec::new();
    let mut taken = BTreeSet::from(["kube-system"]);
    let cluster = &input.design().cluster;
    let installed = input.compilation.addons.existing.iter();
    taken.extend(
        installed
            .map(|operator| operator.namespace(cluster.distribution))
            .filter(|name| *name != MONITORING || cluster.monitoring() == MONITORING),
    );
    for release in input.compilation.addons.releases.iter().filter(|release| !release.is_guest) {
        // Generated objects stay in the default namespace of a built-in add-on.
        let default = match release.pinned {
            Some(chart) if release.catalogued.is_none() => Some(chart.namespace),
            _ => None,
        };
        for name in [release.namespace()].into_iter().chain(default) {
            let level = match owners.get(name) {
                Some(ownership) if release.pinned.is_none() => ownership.restrictions.level,
                _ => Some(release.pod_security),
            };

            // The namespace `default` exists, and needs an object only for a stated level.
            let mut charts = input.design().own_charts().filter(|chart| chart.namespace() == name);
            let is_stated = charts.any(|chart| chart.pod_security.is_some())
                || release.pinned.is_none() && level.is_some() && !cluster.has_namespace(name);
            if (name != "default" || is_stated) && taken.insert(name) {
                needed.push((name, operator_namespace(input, release, name, level)));
            }
        }
    }
    (needed, taken)
}

/// Writes the namespace for OpenShift monitors and rules, unless an operator already uses it.
fn write_monitoring_namespace(
    input: &Input,
    taken: &mut BTreeSet<&str>,
    artifacts: &mut Artifacts,
) {
    if has_platform_monitoring(input) && taken.insert(MONITORING) {
        write(artifacts, MONITORING, monitoring_namespace(input));
    }
}

/// Whether OpenShift's built-in Prometheus monitors the bundle's components.
fn has_platform_monitoring(input: &Input) -> bool {
    let cluster = &input.design().cluster;
    cluster.observability && cluster.distribution.has(Capability::MonitoringStack)
}

/// A namespace whose source is the declaration that requires the operator.
fn operator_namespace(
    input: &Input,
    release: &Release,
    name: &str,
    level: Option<PodSecurity>,
) -> Document {
    let cluster = &input.design().cluster;
    let mut namespace = with_pod_security(input, &cluster.at, name, level);
    namespace.source.clone_from(&release.source);
    namespace.value["metadata"]["annotations"] =
        serde_json::json!({ format!("{}/source", cluster.label_domain): release.source });
    monitored(input, with_chart_labels(input, &release.chart, namespace))
}

/// A namespace that enforces a Pod Security level, or else warns.
fn with_pod_security(
    input: &Input,
    at: &Origin,
    name: &str,
    level: Option<PodSecurity>,
) -> Document {
    let namespace = input.maker.cluster(at, name, Namespace::default());
    let Some(level) = level.map(PodSecurity::as_str) else {
        return match input.design().adds(Addition::SecurityLevel) {
            true => namespace.label("pod-security.kubernetes.io/warn", "baseline"),
            false => namespace,
        };
    };

    let namespace = namespace.label(POD_SECURITY, level);
    if level != "privileged" {
        return namespace;
    }
    // Otherwise, the API server's default level causes a warning for each privileged pod.
    namespace
        .label("pod-security.kubernetes.io/warn", level)
        .label("pod-security.kubernetes.io/audit", level)
}

/// Labels the namespace for OpenShift's built-in Prometheus, if the cluster uses it.
fn monitored(input: &Input, namespace: Document) -> Document {
    if has_platform_monitoring(input) {
        namespace.label(PLATFORM_MONITORING, "true")
    } else {
        namespace
    }
}

/// Adds the namespace labels that some charts require.
fn with_chart_labels(input: &Input, chart: &Chart, namespace: Document) -> Document {
    if chart.namespace == versions::GPU_OPERATOR.namespace && claims_gpus(input) {
        namespace.label(ADMIN_ACCESS, "true").because(
            "/metadata/labels/resource.kubernetes.io~1admin-access",
            "Lets the exporter access GPUs that are allocated to other pods.",
        )
    } else if chart.namespace == versions::TOPOLVM.namespace {
        namespace.label("topolvm.io/webhook", "ignore").because(
            "/metadata/labels/topolvm.io~1webhook",
            "Lets the TopoLVM pods start before the TopoLVM webhook is running.",
        )
    } else {
        namespace
    }
}

/// Whether any pool allocates GPUs with DRA.
fn claims_gpus(input: &Input) -> bool {
    input
        .gpu_pools()
        .any(|(_, p)| p.gpu.as_ref().is_some_and(|gpu| gpu.allocation == Allocation::Dra))
}

/// The namespace for monitors and alert rules on OpenShift.
fn monitoring_namespace(input: &Input) -> Document {
    input
        .maker
        .cluster((&input.design().cluster.at, "observability"), MONITORING, Namespace::default())
        .label(PLATFORM_MONITORING, "true")
        .because(
            "/metadata/labels/openshift.io~1cluster-monitoring",
            "OpenShift's Prometheus reads monitors and rules from namespaces with this label.",
        )
}

/// A namespace for queues and workloads.
fn tenant_namespace(input: &Input, name: &str, tenancy: Tenancy) -> Document {
    let design = input.design();
    let is_privileged = tenancy.devices.are_needed();
    let level =
        if is_privileged { Some(PodSecurity::Privileged) } else { tenancy.restrictions.level };
    let mut namespace = with_pod_security(input, tenancy.at, name, level);

    let is_raised = is_privileged && design.cluster.pod_security != PodSecurity::Privileged;
    let has_users = tenancy.queued && design.restricts_users();
    if is_raised || has_users || !design.guarded_claims(name).is_empty() {
        namespace = namespace.label(&super::admission::label(design), super::admission::NAME);
    }
    if tenancy.queued && super::admission::secrets::are_allowed(input, name) {
        namespace = namespace.label(&super::admission::secrets::label(design), "true");
    }
    namespace = super::admission::members::mark(input, name, namespace);
    namespace = with_kueue_label(input, tenancy, namespace);
    if !is_raised {
        return namespace;
    }

    let reason = format!(
        "{}, which the other levels forbid. admission.policy.yaml enforces the rest.",
        tenancy.devices.reason()
    );
    namespace.because("/metadata/labels/pod-security.kubernetes.io~1enforce", reason)
}

/// Labels a queue's namespace if Kueue requires the label.
fn with_kueue_label(input: &Input, tenancy: Tenancy, namespace: Document) -> Document {
    let name = namespace.value["metadata"]["name"].as_str().unwrap_or_default();
    let is_queued =
        tenancy.queued || input.compilation.nodes.admission.namespaces.contains_key(name);
    match kueue::namespace_label(input.design()) {
        Some(key) if is_queued => namespace.label(&key, "true"),
        _ => namespace,
    }
}

/// Writes the namespaces that user manifests use but do not define. They get no policies, because
/// the design does not declare which ports their pods serve.
fn write_manifest_namespaces(input: &Input, owners: &Owners, artifacts: &mut Artifacts) {
    for name in input.compilation.manifests.iter().flat_map(undeclared) {
        if !artifacts.files.contains_key(&namespace_file("namespaces", name)) {
            let ownership = owners[name];
            let devices = input.device_privileges().get(name).copied().unwrap_or_default();
            let tenancy = Tenancy {
                devices,
                queued: false,
                at: ownership.at,
                restrictions: ownership.restrictions,
            };
            write(artifacts, name, tenant_namespace(input, name, tenancy));
        }
    }
}
