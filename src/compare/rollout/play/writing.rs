//! Reads from a bundle's objects which single-node volumes a server writes to.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::Tree as _;
use crate::k8s::manifests::writers::{ALL_NODES, written_claims};

/// The files behind a PVC.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Data {
    Claim {
        namespace: String,
        name: String,
    },
    /// The source of a static PersistentVolume, which a PVC of any namespace can get.
    Static(String),
}

#[derive(Debug)]
pub(crate) struct Writing {
    pub data: BTreeSet<Data>,
    /// The labels of its pods, as `KEY=VALUE`.
    labels: BTreeSet<String>,
    /// The labels of the pods for whose end its new pod waits.
    fences: BTreeSet<String>,
    /// Whether its controller itself waits for the end of the old pod.
    is_recreated: bool,
}

impl Writing {
    pub(super) fn of(server: &Object, template: &Value, volumes: &Volumes) -> Self {
        const TERMS: &str =
            "spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution.*";

        let mut fences = BTreeSet::new();
        for term in template.find(TERMS).into_iter().filter(|it| it["topologyKey"] == ALL_NODES) {
            fences.extend(labels(&term["labelSelector"]["matchLabels"]));
        }

        let mut data = BTreeSet::new();
        for name in written_claims(template) {
            let claim = [server.namespace(), name.string()];
            // For a PVC that the bundle does not create, only a fence shows the access mode.
            if volumes.is_single_node(claim).unwrap_or(!fences.is_empty()) {
                data.insert(volumes.data(claim));
            }
        }

        Self {
            data,
            labels: labels(&template["metadata"]["labels"]).collect(),
            fences,
            is_recreated: server.spec()["strategy"]["type"] == "Recreate",
        }
    }

    /// The argument of `kubectl --selector` for its pods.
    pub fn selector(&self) -> String {
        Vec::from_iter(self.labels.iter().map(String::as_str)).join(",")
    }

    /// Whether an update relies on a fence that the `old` pods do not trigger.
    pub fn overlooks(&self, old: &Self) -> bool {
        !self.is_recreated && !self.data.is_empty() && !self.fences.is_subset(&old.labels)
    }
}

fn labels(map: &Value) -> impl Iterator<Item = String> {
    map.fields().map(|(key, value)| format!("{key}={}", value.string()))
}

/// The PVCs and the static PersistentVolumes of a bundle.
#[derive(Default)]
pub(super) struct Volumes<'a> {
    /// The `spec` of each, by its namespace and its name.
    claims: BTreeMap<[&'a str; 2], &'a Value>,
    /// The `spec` of each, by its name.
    volumes: BTreeMap<&'a str, &'a Value>,
}

impl<'a> Volumes<'a> {
    pub fn of(objects: &'a [Object]) -> Self {
        let mut all = Self::default();
        for object in objects {
            let (name, spec) = (object.name(), object.spec());
            match object.kind() {
                "PersistentVolumeClaim" => _ = all.claims.insert([object.namespace(), name], spec),
                "PersistentVolume" => _ = all.volumes.insert(name, spec),
                _ => {}
            }
        }
        all
    }

    fn is_single_node(&self, claim: [&'a str; 2]) -> Option<bool> {
        let mut modes = self.claims.get(&claim)?["accessModes"].items();
        Some(modes.all(|mode| mode.string().starts_with("ReadWriteOnce")))
    }

    fn data(&self, claim @ [namespace, name]: [&'a str; 2]) -> Data {
        let bound = self.claims.get(&claim).map(|spec| spec.string_of("volumeName"));
        let Some(volume) = bound.and_then(|name| self.volumes.get(name)) else {
            return Data::Claim { namespace: namespace.into(), name: name.into() };
        };

        // The handle of a shared directory has the PersistentVolume's name, and so says nothing.
        let csi = &volume["csi"];
        let of_driver = csi.field("volumeAttributes").unwrap_or(&csi["volumeHandle"]);
        let of_host = ["local", "hostPath", "nodeAffinity"].map(|key| &volume[key]);
        let parts = [&volume["nfs"], of_driver].into_iter().chain(of_host);
        Data::Static(parts.map(Value::to_string).collect())
    }
}
