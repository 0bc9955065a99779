//! Finds what an object needs: the objects that it names, and the policies that let its pods talk.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::generate::lower::object::Document;
use crate::generate::lower::{Artifacts, Content};
use crate::k8s::manifests::references::{self, Target};
use crate::k8s::manifests::tree::{At as _, Tree};
use crate::k8s::manifests::{bundled, kinds, selectors, templates};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::set_of;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reference<'a> {
    pub kind: &'a str,
    /// `None` for a cluster-wide object.
    pub namespace: Option<&'a str>,
    pub name: &'a str,
}

impl<'a> Reference<'a> {
    /// The reference that names `object`.
    pub fn to(object: &'a Value) -> Option<Self> {
        let name = object.at("metadata").at("name").as_str()?;

        // A network operator creates the attachment that pods name.
        if let Some(namespace) = object.at("spec").at("networkNamespace").as_str() {
            return Some(Self { kind: ATTACHMENT, namespace: Some(namespace), name });
        }
        let namespace = object.at("metadata").at("namespace").as_str();
        // NVIDIA's DRA driver creates the template that the pods of a ComputeDomain name.
        if let Some(name) =
            object.at("spec").at("channel").at("resourceClaimTemplate").at("name").as_str()
        {
            return Some(Self { kind: "ResourceClaimTemplate", namespace, name });
        }
        Some(Self { kind: object.at("kind").as_str()?, namespace, name })
    }
}

const ATTACHMENT: &str = "NetworkAttachmentDefinition";

/// The references of an object, including its namespace.
pub(crate) fn of(object: &Value) -> BTreeSet<Reference<'_>> {
    find(object, true)
}

/// The references without which an object does not work.
pub(crate) fn required_by(object: &Value) -> BTreeSet<Reference<'_>> {
    let mut found = match object.string_of("kind") {
        // Their contents can have keys with any name.
        "ConfigMap" | "Secret" | "CustomResourceDefinition" => BTreeSet::new(),
        _ => find(object, false),
    };

    // A volume and its claims only need to agree on the name of their class.
    if object.at("kind") == "PersistentVolume" || object.at("spec").at("volumeName").is_string() {
        found.retain(|reference| reference.kind != "StorageClass");
    }

    let cluster_wide = |kind, name| Reference { kind, namespace: None, name };
    found.extend(
        object.at("metadata").at("namespace").as_str().map(|name| cluster_wide("Namespace", name)),
    );
    if object.at("kind") == "Ingress" {
        let class = object.at("spec").at("ingressClassName").as_str();
        found.extend(class.map(|name| cluster_wide("IngressClass", name)));
    }
    found
}

/// The Secrets with which an object pulls images or serves TLS. Its pods start without them.
pub(crate) fn side_secrets(object: &Value) -> BTreeSet<Reference<'_>> {
    if kinds::states_only_rules(object) {
        return BTreeSet::new();
    }
    let mut names = Vec::new();
    for pod in templates::all(object) {
        names.extend(pod.find("spec.imagePullSecrets.*.name"));
    }

    // With such an annotation, cert-manager writes the certificate.
    let mut annotations = object.at("metadata").at("annotations").fields();
    if !annotations.any(|(key, _)| key.starts_with("cert-manager.io/")) {
        names.extend(object.find("spec.listeners.*.tls.certificateRefs.*.name"));
        names.extend(object.find("spec.tls.*.secretName"));
    }

    let namespace = object.at("metadata").at("namespace").as_str();
    set_of(names.iter().map(|name| Reference { kind: "Secret", namespace, name: name.string() }))
}

/// The Networks that GKE attaches to the pods of an object.
pub(crate) fn gke_networks(object: &Value) -> Vec<String> {
    let mut names = Vec::new();
    for pod in templates::all(object) {
        let text = pod.at("metadata").at("annotations").string_of("networking.gke.io/interfaces");
        let interfaces: Value = serde_json::from_str(text).unwrap_or_default();
        names.extend(
            interfaces
                .items()
                .filter_map(|interface| interface.at("network").as_str())
                .map(str::to_owned),
        );
    }
    names
}

fn find(object: &Value, with_optional: bool) -> BTreeSet<Reference<'_>> {
    let home = object.at("metadata").at("namespace").as_str();
    let mut found = set_of(home.map(|name| Reference { kind: "Namespace", namespace: None, name }));

    if kinds::states_only_rules(object) {
        return found;
    }

    for Target { kind, namespace, name, is_optional } in references::find(object, home) {
        if with_optional || !is_optional {
            found.insert(Reference { kind, namespace, name: name.string() });
        }
    }
    for pod in templates::all(object) {
        let networks =
            pod.at("metadata").at("annotations").string_of("k8s.v1.cni.cncf.io/networks");
        for (namespace, name) in networks.split(", ").filter_map(|entry| entry.split_once('/')) {
            let name = name.split('@').next().unwrap_or(name);
            found.insert(Reference { kind: ATTACHMENT, namespace: Some(namespace), name });
        }
    }
    found
}

impl Artifacts {
    /// The documents of all files whose path starts with `prefix`, each with its path.
    pub(crate) fn documents_under(&self, prefix: &str) -> Vec<(&str, &Document)> {
        let mut all = Vec::new();
        let later = self.files.range(prefix.to_owned()..);
        for (path, content) in later.take_while(|(path, _)| path.starts_with(prefix)) {
            if let Content::Documents(documents) = content {
                all.extend(documents.iter().map(|document| (path.as_str(), document)));
            }
        }
        all
    }

    /// The generated objects of some kinds that the bundle applies to the cluster.
    pub(crate) fn of_kinds(&self, kinds: &[&str]) -> Vec<&Value> {
        let documents = self.documents_under("kubernetes/").into_iter();
        let wanted = documents.filter(|(_, document)| kinds.contains(&&*document.kind));
        wanted.map(|(_, document)| &document.value).collect()
    }

    /// The names of the objects of these kinds that any document refers to.
    pub(crate) fn referenced_names(&self, kinds: &[&str]) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for (_, Document { value, .. }) in self.documents_under("") {
            let secrets = kinds.contains(&"Secret").then(|| side_secrets(value));
            let all = of(value).into_iter().chain(secrets.into_iter().flatten());
            names.extend(all.filter(|it| kinds.contains(&it.kind)).map(|it| it.name.to_owned()));
        }
        names
    }

    /// The objects of the users' manifests, as a cluster receives them.
    pub(crate) fn users_objects(&self) -> Vec<bundled::Object> {
        let files = |path: &str| {
            Ok(match self.files.get(path) {
                Some(Content::Text(text)) => Some(text.clone()),
                // A kustomization and a patch have one document.
                Some(Content::Documents(documents)) => {
                    documents.first().map(crate::generate::lower::yaml::document)
                }
                _ => None,
            })
        };

        let mut objects = Vec::new();
        for (path, content) in &self.files {
            if matches!(content, Content::Text(_)) && BundlePath(path).workload().is_some() {
                // An invalid manifest is an error of the design.
                objects.extend(bundled::read(&files, path).unwrap_or_default());
            }
        }
        objects
    }

    /// The users' objects and all generated ones.
    pub(crate) fn all_objects(&self) -> Vec<bundled::Object> {
        let mut objects = self.users_objects();
        for (path, document) in self.documents_under("") {
            if Reference::to(&document.value).is_some() {
                let value = document.value.clone().into();
                objects.push(bundled::Object {
                    file: path.into(),
                    index: 0,
                    value,
                    written_id: None,
                });
            }
        }
        objects
    }
}

/// The positions of the `candidates` that `objects` need, also indirectly.
#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only commands select objects"))]
pub(crate) fn needed<'a>(mut objects: Vec<&'a Value>, candidates: &[&'a Value]) -> Vec<usize> {
    let mut by_name = BTreeMap::new();
    let (mut policies, mut bindings) = (Vec::new(), Vec::new());
    for (at, candidate) in candidates.iter().enumerate() {
        if candidate.string_of("kind").ends_with("NetworkPolicy") {
            policies.push(at);
        } else if candidate.string_of("kind").ends_with("RoleBinding") {
            bindings.push(at);
        } else if let Some(reference) = Reference::to(candidate) {
            by_name.entry(reference).or_insert(at);
        }
    }

    let mut found = Vec::new();
    while let Some(object) = objects.pop() {
        let mut named = Vec::from_iter(of(object).iter().filter_map(|name| by_name.remove(name)));
        named.extend(bindings.extract_if(.., |at| grants_to_pods(candidates[*at], object)));
        named.extend(granted_by(object).iter().filter_map(|name| by_name.remove(name)));
        objects.extend(named.iter().map(|at| candidates[*at]));
        found.extend(named);
        found.extend(policies.extract_if(.., |at| admits_traffic(candidates[*at], object)));
    }
    found.sort_unstable();
    found
}

/// Whether a binding gives rights to the ServiceAccount of an object's pods. On OpenShift, this is
/// how they get their SecurityContextConstraints.
fn grants_to_pods(binding: &Value, object: &Value) -> bool {
    let namespace = &object["metadata"]["namespace"];
    let is_account_of = |subject: &Value, pod: &Value| {
        subject["kind"] == "ServiceAccount"
            && subject["namespace"] == *namespace
            && subject["name"] == pod["spec"]["serviceAccountName"]
    };

    let pods = templates::all(object);
    binding["subjects"].items().any(|subject| pods.iter().any(|pod| is_account_of(subject, pod)))
}

/// The ClusterRole of a binding, or the SecurityContextConstraints of a role.
fn granted_by(object: &Value) -> Vec<Reference<'_>> {
    let cluster_wide = |kind, name| Reference { kind, namespace: None, name };
    if object["roleRef"]["kind"] == "ClusterRole" {
        return vec![cluster_wide("ClusterRole", object["roleRef"].string_of("name"))];
    }

    let rules = object["rules"].items();
    let of_constraints = rules.filter(|rule| rule["resources"][0] == "securitycontextconstraints");
    let names = of_constraints.flat_map(|rule| rule["resourceNames"].items());
    names.map(|name| cluster_wide("SecurityContextConstraints", name.string())).collect()
}

/// Whether a policy allows some traffic for the pods of an object.
fn admits_traffic(policy: &Value, object: &Value) -> bool {
    let spec = &policy["spec"];
    let has_rules = spec["ingress"].items().chain(spec["egress"].items()).next().is_some();
    if !has_rules || policy["metadata"]["namespace"] != object["metadata"]["namespace"] {
        return false;
    }

    let selector = spec.get("podSelector").unwrap_or(&spec["endpointSelector"]);
    templates::all(object)
        .iter()
        .any(|pod| selectors::selects(selector, |key| pod["metadata"]["labels"][key].as_str()))
}
