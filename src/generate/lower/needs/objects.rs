//! The Kubernetes objects and APIs that the bundle's objects name, and that it does not contain.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashSet;
use serde_json::Value;

use super::super::Artifacts;
use super::existing;
use super::secrets::{self, Required, Use};
use super::{Applied, Due, Need};
use crate::generate::Compilation;
use crate::generate::lower::artifacts::references::{self, Reference};
use crate::k8s::manifests::kinds::group_of;
use crate::k8s::manifests::providers;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Component, Controller, StorageKind};
use crate::plan::addons::operators::Wave;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::folder::Folder;

/// A kind that an object cannot work without.
struct Kind {
    name: &'static str,
    group: &'static str,
    /// The directories whose operators create objects of this kind.
    created_for: &'static [Folder],
}

const fn kind(name: &'static str, group: &'static str, created_for: &'static [Folder]) -> Kind {
    Kind { name, group, created_for }
}

const KINDS: [Kind; 17] = [
    kind("Namespace", "", &[]),
    kind("Secret", "", &[]),
    kind("ConfigMap", "", &[]),
    kind("ServiceAccount", "", &[]),
    kind("PersistentVolumeClaim", "", &[]),
    kind("PersistentVolume", "", &[]),
    kind("PriorityClass", "scheduling.k8s.io", &[]),
    kind("RuntimeClass", "node.k8s.io", &[Folder::Runtime, Folder::Gpu]),
    kind("StorageClass", "storage.k8s.io", &[Folder::Storage]),
    kind("DeviceClass", "resource.k8s.io", &[Folder::Gpu, Folder::Network]),
    kind("IngressClass", "networking.k8s.io", &[Folder::Gateways]),
    kind("GatewayClass", "gateway.networking.k8s.io", &[Folder::Gateways]),
    kind("Gateway", "gateway.networking.k8s.io", &[]),
    kind("NetworkAttachmentDefinition", "k8s.cni.cncf.io", &[Folder::Network]),
    kind("Network", "networking.gke.io", &[]),
    kind("LocalQueue", "kueue.x-k8s.io", &[]),
    kind("WorkloadPriorityClass", "kueue.x-k8s.io", &[]),
];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Name {
    kind: String,
    namespace: String,
    name: String,
}

impl Name {
    fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self { kind: kind.into(), namespace: namespace.into(), name: name.into() }
    }

    /// Whether Kubernetes creates the object.
    fn is_built_in(&self) -> bool {
        match &*self.kind {
            "Namespace" => ["default", "kube-system"].contains(&&*self.name),
            "ServiceAccount" | "Network" => self.name == "default",
            "PriorityClass" => self.name.starts_with("system-"),
            "ConfigMap" => self.name == "kube-root-ca.crt",
            _ => false,
        }
    }

    fn title(&self) -> String {
        match &*self.namespace {
            "" => format!("{} `{}`", self.kind, self.name),
            namespace => format!("{} `{}` in namespace `{namespace}`", self.kind, self.name),
        }
    }
}

/// Who names a missing object.
#[derive(Default)]
struct Users {
    keys: BTreeSet<String>,
    /// Whether a workload or a certificate needs it, and not only an operator.
    has_workload: bool,
    /// Whether the design declares that the cluster has the object.
    is_declared: bool,
    has_generated: bool,
}

impl Users {
    /// A generated object names a Gateway or a queue outside the bundle only if the design does.
    fn know_it_exists(&self, kind: &Kind) -> bool {
        self.is_declared || self.has_generated && ["Gateway", "LocalQueue"].contains(&kind.name)
    }
}

/// The needs, and the Secrets and ConfigMaps among them that the user must create.
pub(super) fn missing(
    c: &Compilation,
    artifacts: &Artifacts,
    applied: &[Applied],
) -> (Vec<Need>, Vec<Required>) {
    let mut provided = provided(artifacts, applied);
    let of_charts = crate::generate::lower::kubernetes::namespaces::of_charts(c, artifacts);
    provided.extend(of_charts.iter().filter_map(|it| Reference::to(&it.value)).map(parts));
    let is_provided = |name: &Name| provided.contains(&[&*name.kind, &name.namespace, &name.name]);
    let mut named = named(applied, &provided);
    let mut needs = Vec::new();

    for (kind, name) in existing::declared(c) {
        if kind == "CustomResourceDefinition" {
            needs.push(api(name));
            continue;
        }

        let (namespace, name) = name.split_once('/').unwrap_or(("", &name));
        let name = Name::new(kind, namespace, name);

        // A namespace is needed only if an object is in it.
        if kind != "Namespace" || named.contains_key(&name) {
            named.entry(name).or_default().is_declared = true;
        }
    }
    named.retain(|name, _| !is_provided(name) && !name.is_built_in());

    // The design knows the keys of these objects, and some of them are named only in Helm values.
    let mut required = secrets::required(c);
    required.retain(|entry| !is_provided(&name_of(entry)));
    if !c.design.patches.is_empty() {
        let documents = artifacts.documents_under("");
        let referenced = LazyCell::new(|| artifacts.referenced_names(&["Secret", "ConfigMap"]));
        required.retain(|entry| match entry.usage {
            Use::Pod => named.contains_key(&name_of(entry)) || referenced.contains(&entry.name),
            // Each gateway controller has fields of its own for these.
            Use::Certificate | Use::Login => {
                // The check of a certificate's expiry starts without it.
                let mut users = documents.iter().filter(|(_, it)| it.kind != "CronJob");
                users.any(|(_, document)| has_name(&document.value, &entry.name))
            }
            Use::Alertmanager | Use::Chart | Use::Storage(_) => true,
        });
    }
    for entry in &required {
        let users = named.remove(&name_of(entry)).unwrap_or_default();
        needs.push(to_create(entry, users.keys));
    }

    let with_operators = namespaces_with_operators(applied);
    for (name, users) in named {
        let Some(kind) = KINDS.iter().find(|kind| kind.name == name.kind) else { continue };
        let may_appear = with_operators.contains(&*name.namespace) && !users.know_it_exists(kind)
            || may_come_from_addon(c, kind, &users);

        if let ("Secret" | "ConfigMap", false) = (kind.name, may_appear) {
            let entry = Required::of_pods(kind.name == "Secret", &name.namespace, &name.name);
            needs.push(to_create(&entry, users.keys));
            required.push(entry);
            continue;
        }

        let due = if may_appear { Due::Addon } else { Due::Before };
        needs.push(existing_object(c, kind, name, due, users.keys));
    }
    (needs, required)
}

/// Whether any field has the name as its value, alone or after a namespace.
fn has_name(value: &Value, name: &str) -> bool {
    let mut inner = value.fields().map(|(_, field)| field).chain(value.items());
    value.string().rsplit('/').next() == Some(name) || inner.any(|value| has_name(value, name))
}

/// The kind, the namespace and the name of each object that the bundle creates.
type Provided<'a> = FxHashSet<[&'a str; 3]>;

fn parts(reference: Reference<'_>) -> [&str; 3] {
    [reference.kind, reference.namespace.unwrap_or_default(), reference.name]
}

fn provided<'a>(artifacts: &'a Artifacts, applied: &[Applied<'a>]) -> Provided<'a> {
    let of_platform = artifacts.documents_under("cluster/");
    let of_platform = of_platform.into_iter().map(|(_, document)| &document.value);

    let mut names = Provided::default();
    for object in applied.iter().map(|object| object.value).chain(of_platform) {
        names.extend(Reference::to(object).map(parts));

        for (kind, name) in providers::created_by(object) {
            names.insert([kind, object["metadata"].string_of("namespace"), name]);
        }
    }
    names
}

/// Who names each object that the bundle does not create.
fn named(applied: &[Applied], provided: &Provided) -> BTreeMap<Name, Users> {
    let mut named = BTreeMap::<Name, Users>::new();
    for object in applied {
        // A manifest often names a pull secret that only some clusters need.
        let secrets = match object.is_copied {
            true => BTreeSet::new(),
            false => references::side_secrets(object.value),
        };

        for &reference in references::required_by(object.value).union(&secrets) {
            let parts @ [kind, namespace, name] = parts(reference);
            if provided.contains(&parts) {
                continue;
            }

            let users = named.entry(Name::new(kind, namespace, name)).or_default();
            users.keys.insert(object.key());
            users.has_workload |=
                BundlePath(object.file).is_in(Folder::Workloads) || secrets.contains(&reference);
            users.has_generated |= !object.is_copied;
        }
        for network in references::gke_networks(object.value) {
            named.entry(Name::new("Network", "", &network)).or_default().keys.insert(object.key());
        }
    }
    named
}

/// The namespaces in which a manifest has a custom resource, whose operator can create anything.
fn namespaces_with_operators<'a>(applied: &[Applied<'a>]) -> BTreeSet<&'a str> {
    let mut namespaces = BTreeSet::new();
    for object in applied.iter().filter(|object| object.is_copied) {
        let group = group_of(object.value.string_of("apiVersion"));
        let is_known = crate::k8s::openapi::is_built_in(group)
            || providers::is_provider(
                object.value.string_of("apiVersion"),
                object.value.string_of("kind"),
            )
            || Controller::ALL.iter().any(|controller| controller.group() == group);
        if !is_known {
            namespaces.extend(object.value["metadata"]["namespace"].as_str());
        }
    }
    namespaces
}

fn may_come_from_addon(c: &Compilation, kind: &Kind, users: &Users) -> bool {
    let releases = &c.addons.releases;
    if kind.name == "Namespace" {
        return false;
    }

    // The contents of the user's charts are not known.
    if releases.iter().any(|release| release.wave == Wave::User) {
        return true;
    }
    if users.is_declared {
        return false;
    }

    // An operator's own objects name the accounts and Secrets of its chart.
    if !users.has_workload && kind.group.is_empty() {
        return !releases.is_empty();
    }

    // A distribution creates its classes soon after its API server has started.
    let is_new = c.design.cluster.supplier(Component::Kubernetes).is_bundle();
    kind.created_for.iter().any(|folder| {
        is_new
            || releases.iter().any(|release| match folder {
                Folder::Gateways => release.wave <= Wave::Certificates,
                _ => release.serves.contains(folder),
            })
    })
}

fn api(resource: String) -> Need {
    Need {
        kind: "API".into(),
        advice: format!("The CRD {resource}, from a component that the bundle does not install"),
        name: resource,
        due: Due::Before,
        ..Need::default()
    }
}

fn name_of(entry: &Required) -> Name {
    Name::new(entry.object_kind(), &entry.namespace, &entry.name)
}

fn to_create(entry: &Required, users: BTreeSet<String>) -> Need {
    Need {
        kind: entry.object_kind().into(),
        namespace: entry.namespace.clone(),
        name: entry.name.clone(),
        value: entry.object_kind().to_lowercase(),
        due: Due::Later,
        users,
        advice: entry.sentence(),
        source: String::new(),
        command: entry.command(),
    }
}

fn existing_object(
    c: &Compilation,
    kind: &Kind,
    name: Name,
    due: Due,
    users: BTreeSet<String>,
) -> Need {
    let storage = c.design.storages.iter().find(|storage| match &storage.kind {
        StorageKind::External { class, .. } => kind.name == "StorageClass" && *class == name.name,
        _ => false,
    });
    let source = storage.map(|storage| storage.at.source.to_string()).unwrap_or_default();

    let advice = match due {
        _ if !source.is_empty() => format!("{} ({source})", name.title()),
        Due::Addon => format!("{}, unless an add-on or an operator creates it", name.title()),
        _ => format!("{}, which the bundle does not create", name.title()),
    };
    let resource = format!("{}.{}", kind.name.to_lowercase(), kind.group);

    Need {
        kind: name.kind,
        namespace: name.namespace,
        name: name.name,
        value: resource.trim_end_matches('.').into(),
        due,
        users,
        advice,
        source,
        command: String::new(),
    }
}
