//! Reads a bundle into types. Only this module knows where a bundle keeps what, and only `earlier`
//! knows how earlier releases wrote it.

#[cfg_attr(target_arch = "wasm32", allow(dead_code, reason = "only the CLI runs Helm"))]
pub(crate) mod charts;
pub(super) mod earlier;
mod files;
mod flat_map;
pub(super) mod lists;
pub(super) mod needs;
pub(super) mod plan;
pub(super) mod provenance;
pub(crate) mod releases;
pub(super) mod scripts;
pub(super) mod versions;

use crate::generate::lower::install::waits;
use crate::generate::lower::kubernetes::node_selection::selector_file;
use crate::k8s::manifests::kinds;
use crate::k8s::manifests::tree::Tree as _;
use crate::support::base::compact::IntoMap as _;
use std::collections::{BTreeMap, BTreeSet};

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::generate::lower::provision::{self, InstallPlan};
use crate::k8s::manifests::bundled::{self, Object};
use crate::support::base::Sources;
use crate::support::base::bundle_path::{Area, BundlePath, PLAN};
pub(super) use lists::{List, Listing};
use plan::Plan;
use provenance::Provenance;

pub(super) const ADDRESSES: &str = "network/addresses.csv";
pub(super) const BACKUP: &str = "control-plane/backup.conf";
pub(super) const CABLES: &str = "network/cables.csv";
pub(super) const TERRAFORM: &str = "cluster/main.tf.json";
pub(super) const EKSCTL: &str = "cluster/eksctl.yaml";

/// The file that contains the bundle's Flux Kustomizations.
pub(super) const KUSTOMIZATIONS: &str = "install/flux/kustomizations.yaml";

/// One of the two bundles in a comparison.
pub struct Side<'a> {
    /// The paths of the bundle's files.
    pub paths: BTreeSet<String>,
    /// The file contents.
    pub texts: &'a (dyn Sources + Sync),
}

impl Side<'_> {
    fn read(&self, path: &str) -> Option<String> {
        if self.paths.contains(path) { self.texts.read(path) } else { None }
    }

    /// The text of a file, for `differences` to compare it. An unreadable file is an error.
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
        let mut plan = self.json(PLAN)?;
        earlier::complete(&mut plan, self);
        Ok(plan)
    }

    pub(super) fn provenance(&self) -> Result<Provenance, String> {
        self.json("aic.map.json")
    }

    pub(super) fn install_plan(&self) -> Result<InstallPlan, String> {
        self.json(provision::PATH)
    }

    /// The Kubernetes release that the bundle installs, such as `1.36.8+k3s1`. `None` if a
    /// provider or the site chooses it.
    pub(super) fn installed_release(&self, install_plan: &InstallPlan) -> Option<String> {
        if let Some(release) = install_plan.release.strip_prefix('v') {
            return Some(release.to_owned());
        }

        // Talos has no install plan. Its release is an option of `talosctl gen config`.
        let page = self.read("hosts/README.md")?;
        let (_, after_option) = page.split_once(" --kubernetes-version ")?;
        Some(after_option.split_whitespace().next()?.trim_start_matches('v').to_owned())
    }

    /// The parts of the install plan that `T` has.
    pub(super) fn of_install_plan<T: DeserializeOwned>(&self) -> Result<T, String> {
        self.json(provision::PATH)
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
        let values = self.values(crate::support::versions::GPU_OPERATOR.name);
        values.is_some_and(|values| values["driver"]["enabled"] != false)
    }

    /// Whether the MIG manager may reboot a node.
    pub(super) fn reboots_for_mig(&self) -> bool {
        use crate::plan::addons::operators::gpu_operator::{MIG_REBOOT, VALUES};

        // The chart of a layer creates the policy from its values.
        let files = ["kubernetes/gpu/clusterpolicy.yaml", VALUES];
        files.into_iter().any(|path| self.read(path).is_some_and(|text| text.contains(MIG_REBOOT)))
    }

    pub(super) fn kernel_arguments(&self, pool: &str) -> String {
        self.read(&format!("hosts/{pool}/kernel-cmdline")).unwrap_or_default()
    }

    pub(super) fn terraform_config(&self) -> Option<Value> {
        serde_json::from_str(&self.read(TERRAFORM)?).ok()
    }

    /// The Helm values of a release that a script installs.
    pub(super) fn values(&self, release: &str) -> Option<Value> {
        serde_saphyr::from_str(&self.read(&values_file(release))?).ok()
    }

    /// The selector of a pool whose nodes are labelled without their names.
    pub(super) fn node_selector(&self, pool: &str) -> Option<String> {
        Some(self.read(&selector_file(pool))?.trim().to_owned())
    }

    /// The rows of `install/waits.tsv`.
    pub(super) fn waits(&self) -> Vec<[String; 3]> {
        self.read(waits::PATH).map_or(Vec::new(), |text| waits::read(&text))
    }

    /// `None` without a backup of etcd.
    pub(super) fn backup_settings(&self) -> Option<BTreeMap<String, String>> {
        let text = self.read(BACKUP)?;
        let settings = text.lines().filter_map(|line| line.split_once('='));
        Some(settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into_map())
    }

    /// The documents that configure the control plane. Another step reports invalid ones.
    pub(super) fn control_plane_documents(&self) -> Vec<Object> {
        let mut documents = Vec::new();
        for path in &self.paths {
            if BundlePath(path).is_under(Area::ControlPlane) && path.ends_with(".yaml") {
                let text = self.read(path).unwrap_or_default();
                documents.extend(bundled::parse(path, &text).unwrap_or_default());
            }
        }
        documents
    }

    /// The NMState document of each host that one of the files configures.
    pub(super) fn network_states(&self, is_file: fn(&str) -> bool) -> BTreeMap<String, Value> {
        let parse = |path: &str, text: &str| bundled::parse(path, text).ok()?.into_iter().next();

        let mut all = BTreeMap::new();
        for path in self.paths.iter().filter(|path| is_file(path)) {
            let text = self.read(path).unwrap_or_default();
            for document in bundled::generated_documents(&text) {
                let Some(object) = parse(path, document) else { continue };

                if let Some(host) = document.lines().find_map(host_of) {
                    all.insert(host.to_owned(), Value::clone(&object.value));
                }
                for host in object.value["hosts"].items() {
                    let name = host.string_of("hostname").to_owned();
                    all.insert(name, host["networkConfig"].clone());
                }
            }
        }
        all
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

/// Reads the host name from a document's first line, such as `# host: train-0; install as …`.
pub(crate) fn host_of(document: &str) -> Option<&str> {
    let first = document.trim_start().lines().next()?;
    first.strip_prefix("# host: ")?.split([';', ' ']).next()
}
