//! Checks references in user manifests. A referenced object must be in the bundle, in a user
//! manifest, or built into Kubernetes.

mod further;
mod siblings;

use std::collections::BTreeSet;
use std::sync::Arc;

use compact_str::CompactString;

use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::kubernetes::{Input, incomplete};
use crate::generate::lower::object::ObjectBuilder;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::tree::At as _;
use crate::k8s::manifests::yaml::Node;
use crate::k8s::manifests::{Manifest, Object, Pods};
use crate::language::design::{Component, Design, GpuVendor, Workload};
use crate::plan::pods::queues::QUEUE_LABEL;
use crate::support::base::compact::set_of;
use crate::support::base::names::nearest;
use crate::support::base::{Diagnostic, Severity, Span};

/// Identifies an object. Cluster-scoped objects have no namespace.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    kind: CompactString,
    namespace: Option<CompactString>,
    name: CompactString,
}

impl Key {
    fn new(kind: &str, namespace: Option<&str>, name: &str) -> Self {
        Self { kind: kind.into(), namespace: namespace.map(Into::into), name: name.into() }
    }
}

type KnownObjects = BTreeSet<Key>;

/// Kinds whose operators create a NetworkAttachmentDefinition with the same name.
const NETWORK_KINDS: &[&str] = &[
    "NetworkAttachmentDefinition",
    "SriovNetwork",
    "SriovIBNetwork",
    "HostDeviceNetwork",
    "IPoIBNetwork",
    "MacvlanNetwork",
];

/// The kinds that charts commonly create in their namespace.
const KINDS_OF_CHARTS: [&str; 5] =
    ["Service", "ServiceAccount", "ConfigMap", "Secret", "PersistentVolumeClaim"];

/// Reports unresolved references and missing settings in user manifests.
pub fn examine(c: &Compilation, artifacts: &Artifacts) -> Vec<Diagnostic> {
    if c.manifests.is_empty() {
        return Vec::new();
    }

    let known = known_objects(c, artifacts);
    let mut out = Vec::new();
    for manifest in &c.manifests {
        for object in &manifest.objects {
            out.extend(check_object(c, manifest, object, &known));
        }
    }

    // Several objects can share one place through a YAML alias.
    let mut reported = BTreeSet::new();
    out.retain(|d| reported.insert((d.span(), d.message.clone())));

    let maker = ObjectBuilder { design: &c.design };
    out.extend(incomplete(&Input { compilation: c, maker }));
    out
}

fn known_objects(c: &Compilation, artifacts: &Artifacts) -> KnownObjects {
    let documents = artifacts.files.values().flat_map(super::crds::documents);
    let mut known = set_of(documents.filter_map(|document| bundle_object_key(&document.value)));
    known.extend(built_in_objects(&c.design));
    for class in c.addons.storage_classes() {
        known.insert(Key::new("StorageClass", None, class));
    }
    for backend in c.design.addon_backends() {
        known.insert(Key::new("Service", Some(&backend.namespace), &backend.name));
    }
    for (kind, name) in crate::generate::lower::needs::existing::declared(c) {
        known.insert(match name.split_once('/') {
            Some((namespace, name)) => Key::new(kind, Some(namespace), name),
            None => Key::new(kind, None, &name),
        });
    }

    for manifest in &c.manifests {
        known.extend(manifest.objects.iter().flat_map(manifest_object_keys));
        known.extend(generated_objects(manifest));
    }
    known
}

fn built_in_objects(design: &Design) -> KnownObjects {
    let mut known = KnownObjects::new();
    let mut add =
        |kind, names: &[&str]| known.extend(names.iter().map(|name| Key::new(kind, None, name)));

    add("PriorityClass", &["system-cluster-critical", "system-node-critical"]);
    add("Queue", &["default", "default-queue", "root"]);
    add("StorageClass", design.cluster.distribution.local_class().as_slice());
    if has_nvidia(design) {
        add("RuntimeClass", &["nvidia", "nvidia-cdi", "nvidia-legacy"]);
    }
    known
}

/// The objects that kustomizations generate, in every namespace of the checked files.
fn generated_objects(manifest: &Manifest) -> Vec<Key> {
    let Some(survey) = &manifest.survey else { return Vec::new() };

    let mut keys = Vec::new();
    for namespace in set_of(manifest.objects.iter().map(|object| &object.home)) {
        for (kind, name) in &survey.generated {
            keys.push(Key::new(kind, Some(namespace), name));
        }
    }
    keys
}

/// Whether the cluster may contain the object, although neither the design nor the manifests do.
fn may_be_in_cluster(c: &Compilation, manifest: &Manifest, reference: &ObjectRef) -> bool {
    let cluster = &c.design.cluster;
    let design_lists_all = match reference.kind {
        // A StorageClass is only looked up if the design knows all of them.
        "StorageClass" => true,
        "LocalQueue" => {
            cluster.supplier(Component::Scheduler).is_bundle() && !c.design.queues.is_empty()
        }
        "PriorityClass" => !cluster.names.priority_classes.is_empty(),
        _ => false,
    };
    if design_lists_all {
        return false;
    }

    // A provider creates classes even in a new cluster.
    let cluster_exists = cluster.supplier(Component::Kubernetes).is_owner();
    if matches!(reference.kind, "PriorityClass" | "RuntimeClass") {
        return cluster_exists || cluster.supplier(Component::CloudServices).is_distribution();
    }

    let Some(namespace) = &reference.namespace else { return false };
    let is_outside_design = manifest.survey.is_some();
    cluster_exists && (is_outside_design || cluster.has_namespace(namespace))
}

fn as_advice(diagnostic: Diagnostic, reference: &ObjectRef) -> Diagnostic {
    let ObjectRef { kind, name, .. } = reference;
    let message = format!("{kind} `{name}` is not in the design or the manifests");
    Diagnostic { message, severity: Severity::Advice, notes: Vec::new(), ..diagnostic }.help(
        match *kind {
            "LocalQueue" => "to check the queue and its quota, also pass the output of \
                `kubectl get localqueues,clusterqueues -A -o json`"
                .into(),
            _ => format!("make sure that the {kind} exists in the cluster"),
        },
    )
}

fn has_nvidia(design: &Design) -> bool {
    let mut pools = design.pools.iter();
    pools.any(|pool| pool.gpu.is_some() && design.gpu_vendor(pool) == Some(GpuVendor::Nvidia))
}

/// Returns whether the design declares all StorageClasses of the cluster.
fn knows_storage_classes(design: &Design) -> bool {
    let is_new = design.cluster.supplier(Component::Kubernetes).is_bundle();
    is_new && design.control_plane.as_ref().is_some_and(|plane| !plane.managed)
        || !design.cluster.names.storage_classes.is_empty()
}

/// Returns the key under which manifests can refer to a bundle object.
fn bundle_object_key(object: &serde_json::Value) -> Option<Key> {
    // The operator creates the NetworkAttachmentDefinition in `networkNamespace`.
    let (metadata, spec) = (object.at("metadata"), object.at("spec"));
    let namespace = spec.at("networkNamespace").as_str().or(metadata.at("namespace").as_str());
    if let Some(name) = spec.at("channel").at("resourceClaimTemplate").at("name").as_str() {
        return Some(Key::new("ResourceClaimTemplate", namespace, name));
    }

    let kind = object.at("kind").as_str().unwrap_or_default();
    let kind = if NETWORK_KINDS.contains(&kind) { "NetworkAttachmentDefinition" } else { kind };
    Some(Key::new(kind, namespace, metadata.at("name").as_str()?))
}

/// Returns the keys of a user object and of the object that its operator creates from it.
fn manifest_object_keys(object: &Object) -> Vec<Key> {
    let root = &object.root;
    let (derived_kind, derived_name) = match &*object.kind {
        "PersistentVolume" => ("StorageClass", root.str("spec.storageClassName")),
        "ComputeDomain" => {
            ("ResourceClaimTemplate", root.str("spec.channel.resourceClaimTemplate.name"))
        }
        "Certificate" => ("Secret", root.str("spec.secretName")),
        "ObjectBucketClaim" | "Bundle" => ("ConfigMap", &*object.name),
        kind if NETWORK_KINDS.contains(&kind) => ("NetworkAttachmentDefinition", &*object.name),
        kind => (kind, &*object.name),
    };

    // The kind can be namespaced or cluster-scoped.
    let home = root.text_at(&["spec", "networkNamespace"]).unwrap_or(&object.home);
    let mut keys = Vec::new();
    for namespace in [Some(home), None] {
        keys.push(Key::new(&object.kind, namespace, &object.name));
        keys.push(Key::new(derived_kind, namespace, derived_name));
    }
    keys
}

/// A reference to an object, with its source location.
struct ObjectRef {
    kind: &'static str,
    namespace: Option<String>,
    name: String,
    span: Span,
}

impl ObjectRef {
    fn new(kind: &'static str, namespace: Option<&str>, node: Option<&Arc<Node>>) -> Option<Self> {
        Self::named(kind, namespace, node?)
    }

    /// The required references to some kinds below `node`.
    fn all(kinds: &[&str], node: &Node, home: &str) -> Vec<Self> {
        let mut targets = crate::k8s::manifests::references::find(node, Some(home));
        targets.retain(|target| kinds.contains(&target.kind) && !target.is_optional);
        targets
            .into_iter()
            .filter_map(|target| Self::named(target.kind, target.namespace, target.name))
            .collect()
    }

    fn named(kind: &'static str, namespace: Option<&str>, node: &Node) -> Option<Self> {
        let name =
            Some(node.as_str()).filter(|name| !name.is_empty() && !name.contains("{{"))?.to_owned();
        Some(Self { kind, namespace: namespace.map(str::to_owned), name, span: node.span })
    }
}

/// Reports the object's unresolved references and missing ConfigMap or Secret keys.
fn check_object(
    c: &Compilation,
    manifest: &Manifest,
    object: &Object,
    known: &KnownObjects,
) -> Vec<Diagnostic> {
    let check = |reference| check_reference(c, manifest, known, &reference);

    let mut out =
        Vec::from_iter(object_refs(c, object, &object.home).into_iter().filter_map(check));

    // `further` covers targets that could also be created outside the bundle, such as Secrets.
    let unresolved = further::object_refs(c, object, known).into_iter().filter_map(check);
    let missing_keys =
        further::check_keys(manifest, &c.design.workloads[manifest.workload], object);
    out.extend(unresolved.chain(missing_keys));

    for warning in siblings::check(c, manifest, object, known) {
        out.retain(|other| other.span() != warning.span() || other.severity != Severity::Advice);
        if out.iter().all(|other| other.span() != warning.span()) {
            out.push(warning);
        }
    }
    out
}

/// Reports a missing target. Returns `None` if the target exists, or if `aic` cannot know the
/// contents of the cluster or the namespace.
fn check_reference(
    c: &Compilation,
    manifest: &Manifest,
    known: &KnownObjects,
    reference: &ObjectRef,
) -> Option<Diagnostic> {
    if manifest.has_no_design()
        || is_in_unknown_namespace(c, manifest, reference)
        || further::is_in_operator_namespace(c, reference)
    {
        return None;
    }

    let diagnostic = check_exists(known, &c.design.workloads[manifest.workload], reference)?;

    // An installed driver can bring classes, which the design need not list.
    let cluster = &c.design.cluster;
    if reference.kind == "StorageClass"
        && cluster.supplier(Component::StorageDrivers).is_owner()
        && cluster.names.storage_classes.is_empty()
    {
        let help = "list the classes of your drivers in the cluster's `names.storage_classes`";
        return Some(as_advice(diagnostic, reference).help(help));
    }
    if may_be_in_cluster(c, manifest, reference) {
        return Some(as_advice(diagnostic, reference));
    }
    if let Some(chart) = chart_that_may_create(c, known, reference) {
        let ObjectRef { kind, name, .. } = reference;
        let message =
            format!("not checked: only the chart of add-on `{chart}` can create {kind} `{name}`");
        let help = format!("find the {kind} in the output of `helm template`");
        return Some(Diagnostic { message, ..as_advice(diagnostic, reference).help(help) });
    }
    Some(diagnostic)
}

/// A chart's objects are unknown. A name that is nearly that of a known object is still a typo.
fn chart_that_may_create<'a>(
    c: &'a Compilation,
    known: &KnownObjects,
    reference: &ObjectRef,
) -> Option<&'a str> {
    let is_typo = |name: &&str| strsim::damerau_levenshtein(name, &reference.name) <= 2;
    if !KINDS_OF_CHARTS.contains(&reference.kind)
        || candidate_names(known, reference).iter().any(is_typo)
    {
        return None;
    }

    let mut charts = c.design.own_charts();
    let chart = charts.find(|chart| Some(chart.namespace()) == reference.namespace.as_deref())?;
    Some(&chart.name)
}

/// The contents of existing namespaces are unknown, except for their queues.
fn is_in_unknown_namespace(c: &Compilation, manifest: &Manifest, reference: &ObjectRef) -> bool {
    let cluster = &c.design.cluster;
    let checks_queues =
        cluster.supplier(Component::Scheduler).is_bundle() || manifest.survey.is_some();
    if reference.kind == "LocalQueue" && checks_queues {
        return false;
    }
    let is_of_namespace = reference.namespace.is_some() || reference.kind == "Namespace";
    is_of_namespace && cluster.supplier(Component::Namespaces).is_owner()
}

/// The queue, the StorageClass, and the objects that the pods name.
fn object_refs(c: &Compilation, object: &Object, namespace: &str) -> Vec<ObjectRef> {
    let queue = object.root.at(&["metadata", "labels", QUEUE_LABEL]);
    let mut out = Vec::from_iter(ObjectRef::new("LocalQueue", Some(namespace), queue));
    if object.is(kinds::PERSISTENT_VOLUME_CLAIM) && knows_storage_classes(&c.design) {
        let class = object.root.at(&["spec", "storageClassName"]);
        out.extend(ObjectRef::new("StorageClass", None, class));
    }

    for pods in &object.pods {
        // The controller of an unknown kind may create the accounts and PVCs of its pods.
        let has_known_controller = !pods.controller.kind().is_empty();
        if has_known_controller && let Some(spec) = pods.spec() {
            out.extend(pod_spec_refs(spec, namespace));
        }
    }
    out.extend(object.pods.iter().flat_map(|pods| network_refs(pods, namespace)));
    out
}

fn pod_spec_refs(spec: &Node, namespace: &str) -> Vec<ObjectRef> {
    let kinds = ["RuntimeClass", "PriorityClass", "ServiceAccount", "PersistentVolumeClaim"];
    let mut all = ObjectRef::all(&kinds, spec, namespace);
    all.retain(|target| (target.kind, &*target.name) != ("ServiceAccount", "default"));
    all
}

/// Returns references to the pods' secondary networks.
fn network_refs(pods: &Pods, pod_namespace: &str) -> Vec<ObjectRef> {
    let Some((names, list)) = pods.networks() else { return Vec::new() };
    let network = |name: &String| {
        let (namespace, name) = name.split_once('/').unwrap_or((pod_namespace, name));
        ObjectRef {
            kind: NETWORK_KINDS[0],
            namespace: Some(namespace.to_owned()),
            name: name.to_owned(),
            span: list.span,
        }
    };
    names.iter().map(network).collect()
}

/// Returns a diagnostic if the target is not in `known`. `workload` includes the manifest.
fn check_exists(
    known: &KnownObjects,
    workload: &Workload,
    reference: &ObjectRef,
) -> Option<Diagnostic> {
    let ObjectRef { kind, namespace, name, span } = reference;
    if known.contains(&Key::new(kind, namespace.as_deref(), name)) {
        return None;
    }

    let mut message = format!("{kind} `{name}` does not exist");
    if let Some(namespace) = namespace {
        message += &format!(" in namespace `{namespace}`");
    }

    // People create Secrets by hand.
    let severity = if *kind == "Secret" { Severity::Warning } else { Severity::Error };
    let diagnostic = Diagnostic::error("AIC1604", message)
        .with_severity(severity)
        .at(*span, "referenced here")
        .at(workload.at.field("file"), "manifest included here")
        .why("the object that contains this reference would wait indefinitely");
    let diagnostic = diagnostic.help(suggestion(known, reference));
    if *kind == "Gateway" {
        return Some(diagnostic.or("add `gateway_api` to `existing`, if the site has the Gateway"));
    }
    Some(diagnostic)
}

/// Returns the help text for an unresolved reference.
fn suggestion(known: &KnownObjects, reference: &ObjectRef) -> String {
    let names = candidate_names(known, reference);
    match nearest(&reference.name, names.iter().copied()) {
        Some(near) => format!("use `{near}`"),
        None if names.is_empty() => {
            format!("add the {} to this file, or remove the reference", reference.kind)
        }
        None => format!("use an existing name: `{}`", names.join("`, `")),
    }
}

/// Returns up to 50 known names with the same kind and namespace.
fn candidate_names<'a>(known: &'a KnownObjects, reference: &ObjectRef) -> Vec<&'a str> {
    let ObjectRef { kind, namespace, .. } = reference;
    let after = known.range(Key::new(kind, namespace.as_deref(), "")..);
    let alike = after
        .take_while(|key| key.kind == *kind && key.namespace.as_deref() == namespace.as_deref());
    alike.take(50).map(|key| &*key.name).collect()
}
