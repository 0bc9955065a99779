//! Reads the Helm releases of a bundle, in the same way for every installer.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::compare::Side;
use crate::generate::lower::install::inventory::{self, Entry};
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::Tree;
use crate::support::base::bundle_path::{BundlePath, KUSTOMIZATION, PLAN};

/// The files in which Flux and Argo CD list releases.
const LISTS: [&str; 3] = [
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
    fn new([repository, chart, version, namespace]: [&str; 4], values: String) -> Self {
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

const SCRIPT: &str = "install/install.sh";

/// The Helm releases of a bundle, by name.
pub(crate) fn releases(side: &Side) -> BTreeMap<String, Release> {
    let mut out = match contents(side) {
        Some(entries) => entries.iter().filter_map(of_entry).collect(),
        None => in_commands(side),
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

/// Before version 0.8, only the commands named the releases.
fn in_commands(side: &Side) -> BTreeMap<String, Release> {
    let mut out = BTreeMap::new();
    for line in commands(side).lines() {
        // Helm only renders a chart of CRDs, and kubectl applies it.
        let rest = line.split_once("helm upgrade --install ").or(line.split_once("helm template "));
        let words = Vec::from_iter(
            rest.unwrap_or_default().1.split(' ').map(|word| word.trim_matches('\'')),
        );
        let option = |name| words.windows(2).find(|pair| pair[0] == name).map_or("", |p| p[1]);

        if let [name, chart, ..] = words[..]
            && (!out.contains_key(name) || !option("--namespace").is_empty())
        {
            let parts = [option("--repo"), chart, option("--version"), option("--namespace")];
            out.insert(name.to_owned(), Release::new(parts, String::new()));
        }
    }
    out
}

/// Before version 0.3, only the README had the commands.
fn commands(side: &Side) -> String {
    side.read(SCRIPT).or_else(|| side.read("install/README.md")).unwrap_or_default()
}

fn flux_sources(side: &Side) -> Vec<Object> {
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

    let script = commands(side);
    let sources = flux_sources(side);
    let applications = side.objects(LISTS[2]);

    let mut tags = BTreeMap::new();
    for chart in crate::support::versions::CHARTS.iter().filter(|chart| chart.is_folder()) {
        let overlay =
            side.read(&format!("install/{}/{KUSTOMIZATION}", chart.name)).unwrap_or_default();
        let url = format!("{}//{}?ref=", chart.repository, chart.chart);
        let in_url = [&script, &overlay]
            .into_iter()
            .find_map(|text| text.split_once(&url)?.1.split(['"', '\'', ' ', '\n']).next());

        let listed = sources
            .iter()
            .chain(&applications)
            .find(|object| object.name() == chart.name)
            .map(Object::spec);
        let in_list = listed.and_then(|spec| {
            spec["ref"]["tag"].as_str().or(spec["source"]["targetRevision"].as_str())
        });
        tags.extend(in_list.or(in_url).map(|tag| (chart.name.into(), tag.into())));
    }
    tags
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
