//! The objects of one revision, as a cluster receives them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::facts::{Facts, Guarantee};
use crate::compare::{Change, Comparison, Plan, Side};
pub(super) use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::{kinds, selectors, templates};
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::compact::{IntoSet as _, set_of};
use crate::support::base::folder::Folder;
use crate::support::base::parallel;

/// The generated objects of these folders contribute to no fact. The plan describes the Nodes.
const WITHOUT_FACTS: [Folder; 5] =
    [Folder::Nodes, Folder::Gpu, Folder::Network, Folder::Rails, Folder::Observability];

/// The label that the API server gives to every namespace.
pub const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";

/// The pods of one template.
pub struct Pods<'a> {
    pub owner: &'a Object,
    /// The position of the template in its owner.
    pub index: usize,
    pub labels: &'a Value,
    pub spec: &'a Value,
}

impl Pods<'_> {
    /// Whether the pods run until someone stops them.
    pub fn are_servers(&self) -> bool {
        !templates::is_job(self.owner.kind(), self.spec)
    }

    pub fn are_running_servers(&self) -> bool {
        self.are_servers() && self.owner.spec()["replicas"] != 0
    }

    pub fn containers(&self) -> impl Iterator<Item = &Value> {
        templates::containers(self.spec).into_iter()
    }

    pub fn ports(&self) -> impl Iterator<Item = &Value> {
        self.containers().flat_map(|container| items(&container["ports"]))
    }

    /// The number of a port that is given by number or by name.
    pub fn port(&self, port: &Value) -> Option<u64> {
        port.as_u64().or_else(|| {
            self.ports().find(|declared| declared["name"] == *port)?["containerPort"].as_u64()
        })
    }
}

pub struct World<'a> {
    pub side: &'a Side<'a>,
    pub plan: &'a Plan,
    pub everything: &'a [Object],
    /// By kind, and then by namespace. A kind stands only for the API groups that `aic` models.
    objects: BTreeMap<&'a str, BTreeMap<&'a str, BTreeMap<&'a str, &'a Object>>>,
    /// By namespace.
    pub pods: BTreeMap<&'a str, Vec<Pods<'a>>>,
    /// The positions in a namespace's `pods`, by the namespace and a label's key and value.
    labelled: BTreeMap<[&'a str; 3], Vec<usize>>,
    /// The kinds that own pods, in lowercase. Their controllers add labels with these prefixes.
    owner_kinds: BTreeSet<String>,
}

impl<'a> World<'a> {
    pub fn new(objects: &'a [Object], side: &'a Side<'a>, plan: &'a Plan) -> Self {
        let mut world = Self {
            side,
            plan,
            everything: objects,
            objects: BTreeMap::new(),
            pods: BTreeMap::new(),
            labelled: BTreeMap::new(),
            owner_kinds: BTreeSet::new(),
        };
        for owner in objects {
            if !kinds::is_namesake(&*owner.value) {
                let of_kind = world.objects.entry(owner.kind()).or_default();
                of_kind.entry(owner.namespace()).or_default().insert(owner.name(), owner);
            }

            for (index, template) in templates::all(&*owner.value).into_iter().enumerate() {
                let pods = Pods {
                    owner,
                    index,
                    labels: &template["metadata"]["labels"],
                    spec: &template["spec"],
                };
                world.add_pods(pods);
            }
        }
        world
    }

    fn add_pods(&mut self, pods: Pods<'a>) {
        let namespace = pods.owner.namespace();
        let neighbors = self.pods.entry(namespace).or_default();

        for (key, value) in entries(pods.labels) {
            let Some(value) = value.as_str() else { continue };
            self.labelled.entry([namespace, key, value]).or_default().push(neighbors.len());
        }
        self.owner_kinds.insert(pods.owner.kind().to_lowercase());
        neighbors.push(pods);
    }

    pub fn kinds(&self) -> impl Iterator<Item = &'a str> {
        self.objects.keys().copied()
    }

    pub fn all(&self, kind: &str) -> impl Iterator<Item = &'a Object> {
        self.objects
            .get(kind)
            .into_iter()
            .flat_map(BTreeMap::values)
            .flat_map(BTreeMap::values)
            .copied()
    }

    pub fn all_in(&self, kind: &str, namespace: &str) -> impl Iterator<Item = &'a Object> {
        self.objects
            .get(kind)
            .and_then(|all| all.get(namespace))
            .into_iter()
            .flat_map(BTreeMap::values)
            .copied()
    }

    pub fn get(&self, kind: &str, namespace: &str, name: &str) -> Option<&'a Object> {
        self.objects.get(kind)?.get(namespace)?.get(name).copied()
    }

    pub fn pods_in(&self, namespace: &str) -> &[Pods<'a>] {
        self.pods.get(namespace).map_or(&[], Vec::as_slice)
    }

    /// The pods that a Service's selector may match. The caller still compares all their labels.
    pub fn candidates(&self, namespace: &str, selector: &Value) -> Vec<&Pods<'a>> {
        let all = self.pods_in(namespace);

        let mut lists = Vec::new();
        for (key, value) in entries(selector) {
            let is_added =
                key.split_once('.').is_some_and(|(kind, _)| self.owner_kinds.contains(kind));
            if let (Some(value), false) = (value.as_str(), is_added) {
                let positions = self.labelled.get(&[namespace, key, value]);
                lists.push(positions.map_or(&[][..], Vec::as_slice));
            }
        }

        match lists.into_iter().min_by_key(|positions| positions.len()) {
            Some(positions) => positions.iter().map(|position| &all[*position]).collect(),
            None => all.iter().collect(),
        }
    }

    pub fn namespace_labels(&self, name: &str) -> Value {
        let declared = self
            .get("Namespace", "", name)
            .and_then(|object| object.value["metadata"]["labels"].as_object());
        let mut labels = declared.cloned().unwrap_or_default();
        labels.insert(NAMESPACE_NAME.into(), json!(name));
        labels.into()
    }

    /// Records which namespaces and owners of pods exist, because other facts depend on them.
    pub fn add_anchors(&self, facts: &mut Facts) {
        for namespace in self.all("Namespace") {
            facts.add(format!("namespace {}", namespace.name()), Guarantee::Anchor, namespace);
        }
        for pods in self.pods.values().flatten() {
            facts.add(pods.owner.title(), Guarantee::Anchor, pods.owner);
        }
    }
}

/// Whether a comparison reads the objects of a file, even if it has not changed.
pub(crate) fn has_facts(path: BundlePath) -> bool {
    path.holds_objects() && path.folder().is_none_or(|folder| !WITHOUT_FACTS.contains(&folder))
}

/// The objects of both bundles. A file that has not changed is read once.
pub fn read(sides: [&Side; 2]) -> Result<[Vec<Object>; 2], String> {
    let paths = sides[0].paths.union(&sides[1].paths);
    let paths = Vec::from_iter(paths.filter(|path| has_facts(BundlePath(path))));
    let files = parallel::each(&paths, 16, |path| -> Result<_, String> {
        let (old, new) = (sides[0].source(path)?, sides[1].source(path)?);
        let before = old.objects()?;
        let after = if old == new { before.clone() } else { new.objects()? };
        Ok([before, after])
    });

    let mut objects = [Vec::new(), Vec::new()];
    for file in files {
        for (all, of_file) in objects.iter_mut().zip(file?) {
            all.extend(of_file.into_iter().filter(|object| !object.name().is_empty()));
        }
    }
    Ok(objects)
}

/// Adds the objects that the new revision releases, because they stay.
pub fn with_released([old, mut new]: [Vec<Object>; 2], changes: &[Change]) -> [Vec<Object>; 2] {
    let released = changes.iter().filter(|change| change.is_released);
    let released = set_of(released.filter_map(Change::deployed_id));
    if !released.is_empty() {
        new.extend(
            old.iter()
                .filter(|object| object.id().is_some_and(|id| released.contains(&id)))
                .cloned(),
        );
    }
    [old, new]
}

impl Comparison {
    /// The objects of both bundles without the rendered charts, and with the released objects.
    #[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI reviews"))]
    pub(super) fn bundled_objects(&self) -> [Vec<Object>; 2] {
        let mut objects = self.objects.clone();
        for all in &mut objects {
            all.retain(|object| !BundlePath(&object.file).is_rendered());
        }
        with_released(objects, &self.changes)
    }
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// A value, and all maps and lists in it.
pub fn descendants(value: &Value) -> Vec<&Value> {
    let children = entries(value).map(|(_, child)| child).chain(items(value));
    let nested = children.filter(|child| child.is_object() || child.is_array());
    [value].into_iter().chain(nested.flat_map(descendants)).collect()
}

pub fn has_labels(wanted: &Value, labels: &Value) -> bool {
    selectors::has_labels(wanted, |key| labels[key].as_str())
}

/// Whether a label selector matches. An empty selector matches everything.
pub fn selects(selector: &Value, labels: &Value) -> bool {
    selectors::selects(selector, |key| labels[key].as_str())
}

/// The label keys that a selector reads.
pub fn keys_of(selector: &Value) -> BTreeSet<&str> {
    let expressions =
        items(&selector["matchExpressions"]).iter().map(|expression| text(&expression["key"]));
    entries(&selector["matchLabels"]).map(|(key, _)| key.as_str()).chain(expressions).into_set()
}
