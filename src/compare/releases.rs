//! Compares the identity and version of Helm releases, in the same way for every installer.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Side;
use super::impact::{Fact, gitops, overrides, releases as facts};
use super::objects::{self, Objects};
use crate::base::folder::Folder;
use crate::base::version::Version;

/// The files in which Flux and Argo CD list releases.
const LISTS: [&str; 3] = [
    "install/flux/operators/releases.yaml",
    "install/flux/addons/releases.yaml",
    "install/argocd/applications.yaml",
];

/// These charts support upgrades by only one minor version. Sources: their upgrade guides.
const STEPWISE: [&str; 3] = ["longhorn", "rook-ceph", "cilium"];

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

pub(crate) fn releases(side: &Side) -> BTreeMap<String, Release> {
    let mut out = BTreeMap::new();
    let script = side.read("install/install.sh").unwrap_or_default();
    for line in script.lines().filter_map(|l| l.trim().strip_prefix("helm upgrade --install ")) {
        let words = Vec::from_iter(line.split(' ').map(|word| word.trim_matches('\'')));
        let option = |name| words.windows(2).find(|pair| pair[0] == name).map_or("", |p| p[1]);
        if let [name, chart, ..] = words[..] {
            let values = side.read(&gitops::values_file(name)).unwrap_or_default();
            out.insert(
                name.into(),
                Release::new(
                    [option("--repo"), chart, option("--version"), option("--namespace")],
                    values,
                ),
            );
        }
    }

    let mut all = Objects::default();
    let sources = side
        .paths
        .iter()
        .map(String::as_str)
        .filter(|path| path.starts_with("install/flux/") && path.ends_with("/sources.yaml"));
    for file in LISTS.into_iter().chain(sources) {
        all.extend(
            objects::read(file, &side.read(file).unwrap_or_default(), "").unwrap_or_default(),
        );
    }
    for object in all.0.values().filter(|object| LISTS.contains(&&*object.file)) {
        out.extend(
            listed(&object.value, &all)
                .map(|release| (text(&object.value["metadata"]["name"]).into(), release)),
        );
    }
    out
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Reads a HelmRelease or an Application.
fn listed(object: &Value, all: &Objects) -> Option<Release> {
    let spec = &object["spec"];
    match text(&object["kind"]) {
        "HelmRelease" => {
            let chart = &spec["chart"]["spec"];
            let source = all
                .0
                .get(&format!("HelmRepository flux-system/{}", text(&chart["sourceRef"]["name"])));
            let repository = source.map_or(&Value::Null, |source| &source.value["spec"]["url"]);
            Some(Release::new(
                [repository, &chart["chart"], &chart["version"], &spec["targetNamespace"]]
                    .map(text),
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
            Some(Release::new(parts.map(text), source["helm"]["valuesObject"].to_string()))
        }
        _ => None,
    }
}

/// A change of a release that Helm cannot apply safely.
pub(super) struct Risk {
    pub release: String,
    pub field: &'static str,
    pub values: [String; 2],
    pub fact: &'static Fact,
}

pub(super) fn risks(old: &Side, new: &Side) -> Vec<Risk> {
    let is_same = |file: &str| old.read(file) == new.read(file);
    if is_same("install/install.sh") && LISTS.iter().all(|file| is_same(file)) {
        return Vec::new();
    }
    let (before, after) = (releases(old), releases(new));
    let classes = new.read("kubernetes/storage/storageclasses.yaml").unwrap_or_default();
    let risk = |(name, old): (&String, &Release)| {
        let (field, values, fact) = match after.get(name) {
            None if after.is_empty() => return None,
            None => {
                ("chart", [&old.chart, &String::new()].map(String::clone), removal(name, &classes)?)
            }
            Some(new) => {
                let (field, values, fact) = update(name, old, new)?;
                (field, values.map(String::clone), fact)
            }
        };
        Some(Risk { release: name.clone(), field, values, fact })
    };
    before.iter().filter_map(risk).collect()
}

fn update<'a>(
    name: &str,
    old: &'a Release,
    new: &'a Release,
) -> Option<(&'static str, [&'a String; 2], &'static Fact)> {
    if old.chart != new.chart {
        return Some(("chart", [&old.chart, &new.chart], facts::IDENTITY));
    }
    if old.namespace != new.namespace {
        return Some(("namespace", [&old.namespace, &new.namespace], facts::IDENTITY));
    }
    let fact = version_risk(name, &old.version, &new.version)?;
    Some(("version", [&old.version, &new.version], fact))
}

pub(super) fn version_risk(name: &str, old: &str, new: &str) -> Option<&'static Fact> {
    if old == new {
        return None;
    }
    let (Some(from), Some(to)) = (Version::parse(old), Version::parse(new)) else {
        return Some(facts::UNORDERED);
    };
    if to < from {
        return Some(facts::DOWNGRADE);
    }

    let skips_minor = to.major() > from.major() || to.minor() - from.minor() > 1;
    if skips_minor && STEPWISE.contains(&name) {
        return Some(facts::SKIPPED);
    }
    // The rules for `install/` describe the built-in operators.
    (from < to && crate::addons::operators::named(name).is_none()).then_some(overrides::TUNED)
}

/// Other rules judge the removal of a built-in add-on that no StorageClass needs.
fn removal(name: &str, classes: &str) -> Option<&'static Fact> {
    let Some(operator) = crate::addons::operators::named(name) else { return Some(facts::REMOVED) };
    let serves_storage = operator.serves.contains(&Folder::Storage);
    let word = name.trim_start_matches("csi-driver-").split("-provisioner").next().unwrap_or(name);
    let mut provisioners = classes.lines().filter(|line| line.starts_with("provisioner:"));
    (serves_storage && provisioners.any(|line| line.contains(word)))
        .then_some(facts::DRIVER_REMOVED)
}
