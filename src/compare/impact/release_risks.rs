//! Compares the identity and version of Helm releases, in the same way for every installer.

use super::{Fact, overrides, releases as facts};
use crate::compare::Side;
use crate::compare::reading::releases::{Release, git_tags, releases};
use crate::k8s::manifests::bundled::Object;
use crate::k8s::manifests::tree::Tree as _;
use crate::support::base::bundle_path::{Area, BundlePath};
use crate::support::base::folder::Folder;
use crate::support::base::version::Version;
use crate::support::versions::{GPU_OPERATOR, NETWORK_OPERATOR, REQUIRED_RELEASES};

/// These charts support upgrades by only one minor version. Sources: their upgrade guides.
const STEPWISE: [&str; 3] = ["longhorn", "rook-ceph", "cilium"];

/// A change of the chart, the namespace or the version of a release.
pub(super) struct Risk {
    pub release: String,
    pub field: &'static str,
    pub values: [String; 2],
    pub fact: &'static Fact,
}

impl Risk {
    /// Whether the GPU Operator gets another minor version.
    pub fn changes_driver_pods(&self) -> bool {
        let [old, new] =
            self.values.each_ref().map(|text| Version::parse(text).map(|it| series(&it)));
        self.release == GPU_OPERATOR.name && self.field == "version" && old != new
    }
}

fn series(version: &Version) -> (u32, u32) {
    (version.major(), version.minor())
}

pub(super) fn risks(old: &Side, new: &Side, plan: &crate::compare::Plan) -> Vec<Risk> {
    let mut files =
        old.paths.union(&new.paths).filter(|path| BundlePath(path).is_under(Area::Install));
    if files.all(|file| old.has_same(new, file)) {
        return Vec::new();
    }
    let (before, after) = (releases(old), releases(new));
    let classes = new.storage_classes();
    let risk = |(name, old): (&String, &Release)| {
        let (field, values, fact) = match after.get(name) {
            None if after.is_empty() => return None,
            // k3s then runs its own copy of this provisioner.
            None if name == "local-path-provisioner" && plan.cluster.distribution == "k3s" => {
                return None;
            }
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
    let mut risks = Vec::from_iter(before.iter().filter_map(risk));

    let tags = git_tags(new);
    for (release, from) in git_tags(old) {
        let Some(to) = tags.get(&release) else { continue };
        if risks.iter().any(|known| known.release == release) {
            continue;
        }

        if let Some(fact) = version_risk(&release, &from, to) {
            risks.push(Risk { release, field: "version", values: [from, to.clone()], fact });
        }
    }
    risks
}

fn update<'a>(
    name: &str,
    old: &'a Release,
    new: &'a Release,
) -> Option<(&'static str, [&'a String; 2], &'static Fact)> {
    if old.chart != new.chart {
        return Some(("chart", [&old.chart, &new.chart], facts::IDENTITY));
    }
    // A chart that Helm only renders has no namespace.
    if old.namespace != new.namespace && !old.namespace.is_empty() && !new.namespace.is_empty() {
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

    // Every earlier release of aic has 26.4, so this upgrade gets its exact edit.
    let is_from_earlier_pin = (from.major(), from.minor()) == (26, 4);
    if name == NETWORK_OPERATOR.name && is_from_earlier_pin && skips_release(name, &from, &to) {
        return Some(facts::NETWORK_OPERATOR_SKIPPED);
    }

    let skips_minor = to.major() > from.major() || to.minor() - from.minor() > 1;
    if skips_minor && STEPWISE.contains(&name) || skips_release(name, &from, &to) {
        return Some(facts::SKIPPED);
    }
    let is_built_in = crate::plan::addons::operators::named(name).is_some();
    // A chart can be released again with only another `+build`.
    let is_other = from < to || old.split_once('+').unzip().1 != new.split_once('+').unzip().1;
    is_other.then_some(if is_built_in { facts::UPGRADE } else { overrides::TUNED })
}

/// The versions of these charts are dates, so only a list tells which release is next.
fn skips_release(name: &str, from: &Version, to: &Version) -> bool {
    let Some((_, all)) = REQUIRED_RELEASES.iter().find(|(chart, _)| *chart == name) else {
        return false;
    };

    let mut releases = all.iter().filter_map(|release| Version::parse(release));
    releases.any(|release| series(from) < series(&release) && series(&release) < series(to))
}

/// Other rules judge the removal of a built-in add-on that no StorageClass needs.
fn removal(name: &str, classes: &[Object]) -> Option<&'static Fact> {
    let Some(operator) = crate::plan::addons::operators::named(name) else {
        return Some(facts::REMOVED);
    };
    let serves_storage = operator.serves.contains(&Folder::Storage);
    let word = name.trim_start_matches("csi-driver-").split("-provisioner").next().unwrap_or(name);
    let mut provisioners = classes.iter().map(|class| class.value.string_of("provisioner"));
    (serves_storage && provisioners.any(|name| name.contains(word)))
        .then_some(facts::DRIVER_REMOVED)
}
