//! What the final objects set, after the patches and with the user's manifests. The pages state
//! these values instead of the declared ones.

pub(crate) mod quotas;
mod taints;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Artifacts;
use super::passes::patches::Applied;
use crate::generate::Compilation;
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::kinds::is_default_class;
use crate::k8s::manifests::tree::Tree as _;
use crate::language::design::{Pool, Queue, Volume};
use crate::support::base::Table;
use crate::support::base::compact::set_of;
use crate::support::base::names::list_of;
use quotas::QueueQuotas;

const CLASS_LIMIT: &str = ".storageclass.storage.k8s.io/requests.storage";

/// The kinds that have a setting, even if no patch changes them.
const READ_KINDS: [&str; 5] =
    ["StorageClass", "PersistentVolumeClaim", "ResourceQuota", "ClusterQueue", "Queue"];

pub(crate) struct StorageClass {
    pub is_default: bool,
    pub retains_data: bool,
}

/// The kind, the namespace and the name of an object.
type Identity = [String; 3];

pub(crate) struct Settings {
    /// `None` if the bundle has no object that states the queue's quota.
    pub queues: Table<Queue, Option<QueueQuotas>>,
    /// Each taint as `key=value:effect`, and whether all nodes of the pool have it.
    pub taints: Table<Pool, Vec<(String, bool)>>,
    pub classes: BTreeMap<String, StorageClass>,
    /// The sizes of the PVCs with a name, in all namespaces.
    claims: BTreeMap<String, BTreeSet<String>>,
    /// Each class, namespace and ResourceQuota that limits storage. The class is empty for all.
    storage_limits: Vec<[String; 3]>,
    /// The objects that a patch has changed, and whether they still exist.
    patched: BTreeMap<Identity, bool>,
    /// Those among them that are deleted, or differ outside their metadata.
    pub reconfigured: BTreeSet<Identity>,
    /// By namespace: the ResourceQuotas and LimitRanges that a patch or a manifest sets.
    pub added_limits: BTreeMap<String, Vec<Value>>,
    /// Whether a patch changes something that the placement of pods has counted.
    pub changes_placement: bool,
}

fn identity(object: &Value) -> Identity {
    let metadata = &object["metadata"];
    [object.string_of("kind"), metadata.string_of("namespace"), metadata.string_of("name")]
        .map(str::to_owned)
}

impl Settings {
    pub fn of(
        c: &Compilation,
        artifacts: &Artifacts,
        copied: &[Object],
        applied: &Applied,
    ) -> Self {
        let mut kinds = set_of(applied.changes.iter().map(|change| &*change.before.kind));
        kinds.extend(READ_KINDS);
        let generated = artifacts.of_kinds(&Vec::from_iter(kinds));
        let objects = generated.iter().copied().chain(copied.iter().map(|object| &*object.value));
        let objects = Vec::from_iter(objects);

        let patched = patched(&objects, applied, |before, after| before == after);
        let reconfigured = self::patched(&objects, applied, differs_only_in_metadata);
        let mut settings = Self {
            queues: quotas::of_queues(c, &objects, &patched),
            taints: taints::of_pools(c, artifacts),
            classes: BTreeMap::new(),
            claims: BTreeMap::new(),
            storage_limits: Vec::new(),
            patched,
            reconfigured: reconfigured.into_keys().collect(),
            added_limits: BTreeMap::new(),
            changes_placement: applied.changes_placement,
        };
        for object in objects {
            settings.read_storage(object);
        }

        for object in generated {
            if settings.reconfigured.contains(&identity(object)) {
                settings.read_limits(object);
            }
        }
        for object in copied {
            settings.read_limits(&object.value);
        }
        settings
    }

    fn read_limits(&mut self, object: &Value) {
        if ["ResourceQuota", "LimitRange"].contains(&object.string_of("kind")) {
            let namespace = object["metadata"].string_of("namespace");
            self.added_limits.entry(namespace.into()).or_default().push(object.clone());
        }
    }

    fn read_storage(&mut self, object: &Value) {
        let (metadata, spec) = (&object["metadata"], &object["spec"]);
        let name = metadata.string_of("name");

        match object.string_of("kind") {
            "StorageClass" => {
                let retains_data = object["reclaimPolicy"] == "Retain";
                let class = StorageClass { is_default: is_default_class(object), retains_data };
                self.classes.insert(name.into(), class);
            }
            "PersistentVolumeClaim" => {
                let size = spec["resources"]["requests"]["storage"].scalar().to_string();
                self.claims.entry(name.into()).or_default().insert(size);
            }
            "ResourceQuota" => {
                for (key, _) in spec["hard"].fields() {
                    let is_total = key == "requests.storage" || key == "persistentvolumeclaims";
                    let class = if is_total { Some("") } else { key.strip_suffix(CLASS_LIMIT) };
                    let Some(class) = class else { continue };
                    self.storage_limits
                        .push([class, metadata.string_of("namespace"), name].map(str::to_owned));
                }
            }
            _ => {}
        }
    }

    /// Whether a patch changed or deleted an object of this kind, in a namespace or with a name.
    pub fn is_patched(&self, kind: &str, namespace: Option<&str>, name: Option<&str>) -> bool {
        let first = [kind, namespace.unwrap_or_default(), ""].map(str::to_owned);
        let later = self.patched.range(first..).map(|(identity, _)| identity);
        later
            .take_while(|[its_kind, its_namespace, _]| {
                its_kind == kind && namespace.is_none_or(|namespace| namespace == its_namespace)
            })
            .any(|[_, _, its_name]| name.is_none_or(|name| name == its_name))
    }

    /// Whether a patch has deleted this cluster-wide object.
    pub fn is_deleted(&self, kind: &str, name: &str) -> bool {
        self.patched.get(&[kind, "", name].map(str::to_owned)) == Some(&false)
    }

    /// The sizes of a volume's PVCs. `None` if a patch has deleted them.
    pub fn size_of(&self, volume: &Volume) -> Option<String> {
        if !self.is_patched("PersistentVolumeClaim", None, Some(&volume.name)) {
            return Some(volume.size.to_string());
        }
        Some(list_of(&Vec::from_iter(self.claims.get(&volume.name)?.iter().cloned()), "or"))
    }

    /// The default StorageClass. A distribution can provide one that the bundle does not contain.
    pub fn default_class(&self, c: &Compilation) -> Option<String> {
        let marked = self.classes.iter().find(|(_, class)| class.is_default);
        let is_provided = |name: &String| {
            !self.classes.contains_key(name) && !self.is_deleted("StorageClass", name)
        };
        marked
            .map(|(name, _)| name.clone())
            .or_else(|| c.design.default_class().filter(is_provided))
    }

    /// The namespaces in which a quota limits the PVCs of a class, and whether that quota is the
    /// generated one, which is sized for the declared volumes.
    pub fn storage_limits(&self, c: &Compilation, class: &str) -> BTreeMap<&str, bool> {
        let mut namespaces = BTreeMap::new();
        for [limited, namespace, name] in &self.storage_limits {
            if !limited.is_empty() && limited != class {
                continue;
            }

            let mut written = c.manifests.iter().flat_map(|manifest| manifest.named(name));
            let is_generated = !self.is_patched("ResourceQuota", Some(namespace), Some(name))
                && !written
                    .any(|object| object.kind == "ResourceQuota" && object.home == *namespace);
            *namespaces.entry(namespace.as_str()).or_default() |= is_generated;
        }
        namespaces
    }
}

fn differs_only_in_metadata(before: &Value, after: &Value) -> bool {
    let mut keys = before.fields().chain(after.fields()).map(|(key, _)| key);
    keys.all(|key| key == "metadata" || before[key] == after[key])
}

fn patched(
    objects: &[&Value],
    applied: &Applied,
    is_same: fn(&Value, &Value) -> bool,
) -> BTreeMap<Identity, bool> {
    // Of several changes to one object, the first one has the declared version.
    let mut declared = BTreeMap::new();
    for change in applied.changes.iter().rev() {
        declared.insert(identity(&change.before.value), &change.before.value);
    }
    if declared.is_empty() {
        return BTreeMap::new();
    }

    let mut patched = BTreeMap::from_iter(declared.keys().map(|id| (id.clone(), false)));
    for object in objects {
        let id = identity(object);
        match declared.get(&id) {
            Some(before) if is_same(before, object) => patched.remove(&id),
            Some(_) => patched.insert(id, true),
            None => None,
        };
    }
    patched
}
