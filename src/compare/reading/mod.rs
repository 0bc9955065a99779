//! Reads a bundle on demand. Only this module knows where a bundle keeps what, and how older
//! releases wrote it.

#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI runs Helm"))]
pub(crate) mod charts;
mod flat_map;
pub(super) mod needs;
pub(super) mod plan;
pub(super) mod provenance;
pub(crate) mod releases;

use crate::k8s::manifests::kinds;
use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::generate::lower::provision::{self, InstallPlan};
use crate::k8s::manifests::bundled::{self, Object};
use crate::support::base::Sources;
use crate::support::base::bundle_path::{Area, BundlePath, PLAN};
use plan::Plan;
use provenance::Provenance;

pub(super) const ADDRESSES: &str = "network/addresses.csv";
pub(super) const BACKUP: &str = "control-plane/backup.conf";
pub(super) const CABLES: &str = "network/cables.csv";
pub(super) const EKSCTL: &str = "cluster/eksctl.yaml";

/// The file that contains the bundle's Flux Kustomizations.
pub(super) const KUSTOMIZATIONS: &str = "install/flux/kustomizations.yaml";

/// A CSV file of a bundle.
#[derive(Clone, Copy)]
pub(super) enum List {
    Addresses,
    Cables,
    Flows,
    Images,
    Nics,
    Parts,
    Ports,
}

/// One of the two bundles in a comparison.
pub struct Side<'a> {
    /// The paths of the bundle's files.
    pub paths: BTreeSet<String>,
    /// The file contents.
    pub texts: &'a (dyn Sources + Sync),
}

impl Side<'_> {
    pub(super) fn read(&self, path: &str) -> Option<String> {
        if self.paths.contains(path) { self.texts.read(path) } else { None }
    }

    /// Like [`Side::read`], but does not mistake an unreadable file for a missing file.
    pub(super) fn try_read(&self, path: &str) -> Result<Option<String>, String> {
        let text = self.read(path);
        let is_lost = text.is_none() && self.paths.contains(path);
        is_lost.then(|| self.texts.fault(path)).flatten().map_or(Ok(text), Err)
    }

    #[cfg(not(target_arch = "wasm32"))]
    pub(crate) fn kubernetes_version(&self) -> Option<String> {
        Some(self.plan().ok()?.cluster.kubernetes)
    }

    pub(super) fn source<'p>(&self, path: &'p str) -> Result<bundled::Source<'p>, String> {
        let source = bundled::Source::load(&|path| self.try_read(path), path)?;
        Ok(source.with_documents(self.texts.documents(path)))
    }

    /// The objects of a file. It has none if it is invalid, which the comparison of files reports.
    pub(super) fn objects(&self, path: &str) -> Vec<bundled::Object> {
        self.source(path).and_then(|source| source.objects()).unwrap_or_default()
    }

    /// Parses a JSON file. A missing file is treated as `{}`.
    fn json<T: DeserializeOwned>(&self, path: &str) -> Result<T, String> {
        let text = self.try_read(path)?.unwrap_or_else(|| "{}".into());
        serde_json::from_str(&text).map_err(|e| format!("{path}: {e}"))
    }
}

impl Side<'_> {
    pub(super) fn plan(&self) -> Result<Plan, String> {
        self.json(PLAN)
    }

    pub(super) fn provenance(&self) -> Result<Provenance, String> {
        self.json("aic.map.json")
    }

    pub(super) fn install_plan(&self) -> Result<InstallPlan, String> {
        self.json(provision::PATH)
    }

    /// The parts of the install plan that `T` has.
    pub(super) fn of_install_plan<T: DeserializeOwned>(&self) -> Result<T, String> {
        self.json(provision::PATH)
    }

    /// The text is empty if the bundle has no such list. It can be too large to keep.
    pub(super) fn list(&self, list: List) -> String {
        let path = match list {
            List::Addresses => ADDRESSES,
            List::Cables => CABLES,
            List::Flows => "network/flows.csv",
            List::Images => "images.csv",
            List::Nics => "hosts/nics.csv",
            List::Parts => "network/bom.csv",
            List::Ports => "network/ports.csv",
        };
        self.read(path).unwrap_or_default()
    }

    /// The GitOps controller that the bundle is written for.
    pub(super) fn controller(&self) -> &'static str {
        if self.paths.contains(KUSTOMIZATIONS) {
            return "flux";
        }
        if self.paths.contains("install/argocd/kustomization.yaml") { "argocd" } else { "none" }
    }

    pub(super) fn labels_nodes(&self) -> bool {
        self.paths.contains("kubernetes/nodes/apply.sh")
    }

    pub(super) fn installs_driver(&self) -> bool {
        let policies = self.objects("kubernetes/gpu/clusterpolicy.yaml");
        if let Some(policy) = policies.first() {
            return policy.spec()["driver"]["enabled"] == true;
        }

        // The chart of a layer creates the policy, and its default has a driver.
        let values = self.read(&values_file(crate::support::versions::GPU_OPERATOR.name));
        let values = values.and_then(|text| serde_saphyr::from_str::<Value>(&text).ok());
        values.is_some_and(|values| values["driver"]["enabled"] != false)
    }

    pub(super) fn kernel_arguments(&self, pool: &str) -> String {
        self.read(&format!("hosts/{pool}/kernel-cmdline")).unwrap_or_default()
    }

    pub(super) fn eksctl_config(&self) -> Option<Value> {
        serde_saphyr::from_str(&self.read(EKSCTL)?).ok()
    }

    /// The StorageClass of the volume of the bundle's Prometheus.
    pub(super) fn metrics_class(&self) -> Option<String> {
        const CLASS: &str =
            "/prometheus/prometheusSpec/storageSpec/volumeClaimTemplate/spec/storageClassName";
        let release = releases::releases(self).remove(crate::support::versions::PROMETHEUS.name)?;
        let values: Value = serde_saphyr::from_str(&release.values).ok()?;
        Some(values.pointer(CLASS)?.as_str()?.to_owned())
    }

    /// The generated StorageClasses.
    pub(super) fn storage_classes(&self) -> Vec<Object> {
        self.objects("kubernetes/storage/storageclasses.yaml")
    }

    /// The StorageClass that the bundle gives to a PVC which names none.
    pub(super) fn default_class(&self) -> Option<String> {
        let mut classes = Vec::new();
        for path in self.paths.iter().filter(|path| BundlePath(path).is_under(Area::Kubernetes)) {
            if self.read(path).is_some_and(|text| text.contains("StorageClass")) {
                classes.extend(self.objects(path));
            }
        }
        let classes = classes.iter().filter(|object| object.kind() == "StorageClass");
        default_among(classes).map(str::to_owned)
    }
}

pub(super) fn values_file(release: &str) -> String {
    format!("install/{release}/values.yaml")
}

/// The name of the only class that is marked as the default.
pub(super) fn default_among<'a>(classes: impl Iterator<Item = &'a Object>) -> Option<&'a str> {
    let mut defaults = classes.filter(|class| kinds::is_default_class(&*class.value));
    let first = defaults.next()?;
    defaults.next().is_none().then(|| first.name())
}
