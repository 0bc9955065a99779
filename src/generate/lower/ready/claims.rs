//! Finds the storages that the objects of a bundle use through PVCs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::super::Artifacts;
use crate::language::design::{Design, StorageId};

pub(super) struct Claims<'a> {
    design: &'a Design,
    /// The `spec` of each PVC, by its namespace and name.
    specs: BTreeMap<(&'a str, &'a str), &'a Value>,
}

impl<'a> Claims<'a> {
    pub fn of(design: &'a Design, artifacts: &'a Artifacts) -> Self {
        let mut specs = BTreeMap::new();
        for claim in artifacts.of_kinds(&["PersistentVolumeClaim"]) {
            specs.insert((metadata(claim, "namespace"), metadata(claim, "name")), &claim["spec"]);
        }
        Self { design, specs }
    }

    /// The storage of a PVC, or those of the PVCs that the pods of an object mount or create.
    pub fn storages_of(&self, object: &Value) -> BTreeSet<StorageId> {
        if object["kind"] == "PersistentVolumeClaim" {
            return self.storage(&object["spec"]).into_iter().collect();
        }

        // Each kind has its pod templates in another place.
        let mut storages = BTreeSet::new();
        let mut pending = vec![&object["spec"]];
        while let Some(value) = pending.pop() {
            match value {
                Value::Array(items) => pending.extend(items),
                Value::Object(fields) => {
                    pending.extend(fields.values());
                    let specs = self.specs_in(metadata(object, "namespace"), value);
                    storages.extend(specs.into_iter().filter_map(|spec| self.storage(spec)));
                }
                _ => {}
            }
        }
        storages
    }

    /// The PVCs of a pod's volume, or of a StatefulSet's `spec`.
    fn specs_in<'v>(&'v self, namespace: &'v str, value: &'v Value) -> Vec<&'v Value> {
        let mut specs = Vec::from_iter(value.pointer("/ephemeral/volumeClaimTemplate/spec"));
        if let Some(name) = value["persistentVolumeClaim"]["claimName"].as_str() {
            specs.extend(self.specs.get(&(namespace, name)).copied());
        }
        for template in value["volumeClaimTemplates"].as_array().into_iter().flatten() {
            specs.push(&template["spec"]);
        }
        specs
    }

    fn storage(&self, spec: &Value) -> Option<StorageId> {
        let class = match spec["storageClassName"].as_str() {
            Some(class) => class.to_owned(),
            None => self.design.default_class()?,
        };
        Some(self.design.storage_of_class(&class)?.0)
    }
}

fn metadata<'a>(object: &'a Value, field: &str) -> &'a str {
    object["metadata"][field].as_str().unwrap_or_default()
}
