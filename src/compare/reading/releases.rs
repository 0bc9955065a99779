//! Reads the Helm releases of a bundle, in the same way for every installer.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::earlier;
use crate::compare::Plan;
use crate::compare::Side;
use crate::generate::lower::install::inventory::{self, Entry};
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::Tree;
use crate::plan::addons::operators::{self, Operator};
use crate::support::base::bundle_path::{BundlePath, PLAN};
use crate::support::versions::{CERT_MANAGER, PROMETHEUS};

/// The files in which Flux and Argo CD list releases.
pub(super) const LISTS: [&str; 3] = [
    "install/flux/operators/releases.yaml",
    "install/flux/addons/releases.yaml",
    "install/argocd/applications.yaml",
];

#[derive(PartialEq)]
pub(crate) struct Release {
    pub repository: String,
    /// The name without its repository, which a mirror changes.
    pub chart: String,
    pub version: String,
    pub namespace: String,
    /// As YAML.
    pub values: String,
}

impl Release {
    pub(super) fn new([repository, chart, version, namespace]: [&str; 4], values: String) -> Self {
        let (repository, chart) = chart.rsplit_once('/').unwrap_or((repository, chart));
        // Argo CD omits the scheme of an OCI registry.
        let scheme = if repository.contains("://") { "" } else { "oci://" };
        Self {
            repository: format!("{scheme}{repository}"),
            chart: chart.into(),
            version: version.into(),
            namespace: namespace.into(),
            values,
        }
    }
}

/// Whether `contents.tsv` has the add-on, as a release or in another form.
pub(crate) fn lists_addon(side: &Side, name: &str) -> bool {
    let is_addon = |entry: &Entry| entry.name == name && (entry.is_chart() || entry.is_remote());
    contents(side).is_some_and(|entries| entries.iter().any(is_addon))
}

/// The Helm releases of a bundle, by name.
pub(crate) fn releases(side: &Side) -> BTreeMap<String, Release> {
    let mut out = match contents(side) {
        Some(entries) => entries.iter().filter_map(of_entry).collect(),
        None => earlier::releases(side),
    };

    let sources = flux_sources(side);
    for object in LISTS.into_iter().flat_map(|file| side.objects(file)) {
        out.extend(listed(&object.value, &sources).map(|release| (object.name().into(), release)));
    }

    for (name, release) in out.iter_mut().filter(|(_, release)| release.values.is_empty()) {
        release.values = side.read(&super::values_file(name)).unwrap_or_default();
    }
    out
}

/// `None` for a bundle from before version 0.8.
pub(crate) fn contents(side: &Side) -> Option<Vec<Entry>> {
    Some(inventory::read(&side.read(inventory::PATH)?))
}

/// The name with which a bundle marks its objects, which is empty before version 0.8.
pub(crate) fn mark(side: &Side) -> Option<String> {
    match contents(side) {
        Some(entries) => {
            entries.into_iter().find(|entry| entry.form == "design").map(|entry| entry.name)
        }
        None => side.paths.contains(PLAN).then(String::new),
    }
}

fn of_entry(entry: &Entry) -> Option<(String, Release)> {
    if !entry.is_chart() || ![inventory::SCRIPT, inventory::SITE].contains(&&*entry.installer) {
        return None;
    }

    // Helm only renders a chart of CRDs, so it has no namespace.
    let namespace = if entry.form == "release" { &*entry.namespace } else { "" };
    let parts = [&*entry.repository, &entry.chart, &entry.version, namespace];
    Some((entry.name.clone(), Release::new(parts, String::new())))
}

pub(super) fn flux_sources(side: &Side) -> Vec<Object> {
    let is_source = |path: &&String| {
        BundlePath(path).release() == Some("flux") && BundlePath(path).file_name() == "sources.yaml"
    };
    side.paths.iter().filter(is_source).flat_map(|path| side.objects(path)).collect()
}

/// The tags of the add-ons that are directories of Git repositories instead of charts, by name.
pub(crate) fn git_tags(side: &Side) -> BTreeMap<String, String> {
    if let Some(entries) = contents(side) {
        let remotes = entries.into_iter().filter(Entry::is_remote);
        return remotes.map(|entry| (entry.name, entry.version)).collect();
    }

    earlier::git_tags(side)
}

/// Reads a HelmRelease or an Application.
fn listed(object: &Value, sources: &[Object]) -> Option<Release> {
    let spec = &object["spec"];
    match object.string_of("kind") {
        "HelmRelease" => {
            let chart = &spec["chart"]["spec"];
            let source = sources.iter().find(|source| chart["sourceRef"]["name"] == source.name());
            let repository = source.map_or(&Value::Null, |source| &source.value["spec"]["url"]);
            Some(Release::new(
                [repository, &chart["chart"], &chart["version"], &spec["targetNamespace"]]
                    .map(Tree::string),
                spec["values"].to_string(),
            ))
        }
        "Application" => {
            let source = &spec["source"];
            let parts = [
                &source["repoURL"],
                &source["chart"],
                &source["targetRevision"],
                &spec["destination"]["namespace"],
            ];
            Some(Release::new(parts.map(Tree::string), source["helm"]["valuesObject"].to_string()))
        }
        _ => None,
    }
}

/// The namespaces that hold only built-in add-ons.
pub(crate) struct AddonNamespaces {
    pub all: BTreeSet<String>,
    /// Those in which no add-on keeps volumes, their records, or a certificate authority.
    pub without_data: BTreeSet<String>,
}

impl AddonNamespaces {
    pub fn of(side: &Side, plan: &Plan) -> Self {
        let (mut all, mut of_user, mut with_data) =
            (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for (name, Release { namespace, .. }) in releases(side) {
            match operators::named(&name) {
                None => of_user.insert(namespace.clone()),
                Some(operator) => keeps_data(operator) && with_data.insert(namespace.clone()),
            };
            all.insert(namespace);
        }

        all.retain(|namespace| !of_user.contains(namespace) && !plan.is_used(namespace));
        Self { without_data: &all - &with_data, all }
    }
}

fn keeps_data(operator: &Operator) -> bool {
    // The PersistentVolumes of local-path have all that it knows.
    let keeps_volumes = operator.driver.is_some_and(|driver| driver.csi != "rancher.io/local-path");
    keeps_volumes || [PROMETHEUS.name, CERT_MANAGER.name].contains(&operator.chart.name)
}
