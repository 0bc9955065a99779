//! What Flux and Argo CD delete when objects move or disappear.

use super::Impact::{JobRestart, Rebuild, RollingRestart};
use crate::compare::reading::{KUSTOMIZATIONS, values_file};
use serde_json::Value;

use super::{Fact, Impact};
use crate::compare::Side;
use crate::compare::differences::fields::{Field, Step};
use crate::generate::lower::install::contents;
use crate::generate::lower::install::units::{PREFIX, workload_unit};
use crate::plan::objects::owners::REPLICAS;
use crate::support::base::bundle_path::BundlePath;
use crate::support::base::folder::Folder;

const ONLY_LISTS: &str =
    "this file only lists releases and directories, whose changes are reported separately";
const FLUX: &str = "https://fluxcd.io/flux/components/kustomize/kustomizations/";

const RELEASES: &str = "install/flux/operators/releases.yaml";
const OWN_RELEASES: &str = "install/flux/addons/releases.yaml";
const APPLICATIONS: &str = "install/argocd/applications.yaml";
const UNITS: &str = "install/argocd/units.yaml";

pub static HAND_OVER: &Fact = &Fact::new(
    &[],
    "",
    Rebuild,
    "the old controller must release its objects before you merge; `aic rollout` prints the steps",
    FLUX,
);
pub static PRUNED: &Fact = &Fact::new(
    &[],
    "",
    Impact::DataLoss,
    "Flux deletes every object of this Kustomization, because it has no `deletionPolicy: Orphan`",
    FLUX,
);
pub static MOVED: &Fact = &Fact::new(
    &[],
    "",
    Impact::Recreate,
    "the controller can prune an object that moves to another Kustomization or Application; `aic \
    rollout` prints the steps that prevent this",
    "https://fluxcd.io/flux/faq/",
);
pub static PROCEDURE: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "Flux uses this setting in the next installation or upgrade of the release",
    "https://fluxcd.io/flux/components/helm/helmreleases/",
);
pub static NEW_ROOT: &Fact = &Fact::new(
    &[],
    "",
    Impact::None,
    "no object is deleted or restarted, but Argo CD needs the new root Application before you \
    merge; `aic rollout` prints the step",
    "docs/gitops.md",
);
pub static UNITS_REMOVED: &Fact = &Fact::new(
    &[],
    "",
    Rebuild,
    "each workload would be deleted with its Kustomization or Application; `aic rollout` prints \
    the steps that prevent this",
    "docs/gitops.md",
);
pub static UNITS_RENAMED: &Fact = &Fact::new(
    &[],
    "",
    Rebuild,
    "Flux would prune the objects of the old Kustomizations; `aic rollout` prints the step that \
    prevents this before you merge",
    "docs/gitops.md",
);
static SUBMITTED_ONCE: &Fact = &Fact::new(
    &[],
    "",
    JobRestart,
    "the GitOps controller leaves the existing job as it is; if you delete the job after the \
    merge, the controller submits the new version",
    "docs/gitops.md",
);

static REPLICAS_RESET: &Fact = &Fact::new(
    &[],
    "",
    RollingRestart,
    "the GitOps controller deletes all pods but one, unless you run `install/replicas.sh` of the \
    new bundle before you merge",
    "https://kubernetes.io/docs/reference/using-api/server-side-apply/#transferring-ownership",
);

/// What an edit does to an object under a GitOps controller, given what it does otherwise.
pub fn of_edit([old, object]: [&Value; 2], fact: &'static Fact) -> &'static Fact {
    let loses_replicas = REPLICAS.kinds.iter().any(|kind| object["kind"] == *kind)
        && object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "aic"
        && old["spec"]["replicas"].as_i64() > Some(1)
        && object["spec"]["replicas"].is_null();
    if loses_replicas && fact.impact <= RollingRestart {
        return REPLICAS_RESET;
    }

    let [api_version, kind] =
        ["apiVersion", "kind"].map(|key| object[key].as_str().unwrap_or_default());
    let is_job = crate::generate::lower::artifacts::is_job(api_version, kind);
    let is_ignored = is_job && fact.impact == JobRestart && !contents::is_replaced(object);
    if is_ignored { SUBMITTED_ONCE } else { fact }
}

/// Whether the controller delivers each workload as a unit of its own.
pub fn has_units(side: &Side) -> bool {
    // Only that layout has a Kustomization `workloads` that waits for no other.
    side.paths.contains(UNITS)
        || has_prefix(side)
        || side
            .objects(KUSTOMIZATIONS)
            .iter()
            .any(|unit| unit.name() == "workloads" && unit.spec()["dependsOn"].is_null())
}

/// Whether the names of the Flux Kustomizations have a prefix.
pub(crate) fn has_prefix(side: &Side) -> bool {
    side.objects(KUSTOMIZATIONS).first().is_some_and(|unit| unit.name().starts_with(PREFIX))
}

/// The old Kustomizations, if all of them get other names.
pub(crate) fn renamed_units([old, new]: [&Side; 2]) -> Vec<String> {
    if !new.paths.contains(KUSTOMIZATIONS) || has_prefix(old) == has_prefix(new) {
        return Vec::new();
    }
    old.objects(KUSTOMIZATIONS).iter().map(|unit| unit.name().to_owned()).collect()
}

/// The name of the Kustomization or unit that applies a file of `kubernetes/`.
pub fn owner(file: &str, has_units: bool) -> String {
    let path = BundlePath(file);
    match path.workload() {
        Some(name) if has_units => workload_unit(name),
        _ => path.folder().map_or("", Folder::name).to_owned(),
    }
}

/// Whether a field of a controller's object only says when and how it delivers.
pub fn is_delivery_setting(file: &str, field: &Field) -> bool {
    const SETTINGS: [&str; 3] = ["spec.dependsOn", "spec.syncPolicy", "metadata.finalizers"];

    let annotation = match field.path.0.last() {
        Some(Step::Key(key)) => key.strip_prefix("argocd.argoproj.io/"),
        _ => None,
    };
    let is_annotation = matches!(annotation, Some("sync-wave" | "compare-options"));
    [RELEASES, OWN_RELEASES, APPLICATIONS].contains(&file)
        && (SETTINGS.iter().any(|setting| field.path.starts_with(setting))
            || is_annotation && field.path.starts_with("metadata"))
}

/// Whether deleting this object deletes objects that the comparison does not report. A unit
/// can have the policy `MirrorPrune`, and its objects leave the bundle together with it.
pub fn cascades(object: &Value) -> bool {
    object["kind"] == "Kustomization"
        && object["spec"]["prune"] == true
        && object["spec"]["deletionPolicy"] != "Orphan"
        && !is_unit(object)
}

fn is_unit(object: &Value) -> bool {
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let path = object["spec"]["path"].as_str().unwrap_or_default();
    object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "aic"
        && (path.contains("/kubernetes/workloads/") || name.starts_with(PREFIX))
}

const INSTALLERS: &[&str] = &[
    "install/flux/*",
    "install/argocd/*",
    "install/flux/*/*",
    "install/argocd/*/*",
    "install/argocd-waves/*",
    "install/helmfile.yaml",
];

const RELEASE: &[&str] = &["install/*/release.yaml"];
const HELM: &str = "https://helm.sh/docs/helm/helm_upgrade/";

pub const FACTS: &[Fact] = &[
    Fact::new(RELEASE, "version", RollingRestart, "Helm upgrades the release", HELM),
    Fact::new(
        RELEASE,
        "",
        Impact::Unknown,
        "another chart or namespace does not take over the volumes of the release",
        HELM,
    ),
    Fact::new(RELEASE, "", RollingRestart, "Helm installs or upgrades the release", HELM)
        .if_added(),
    Fact::new(
        RELEASE,
        "",
        Impact::Unknown,
        "uninstalling or downgrading a release can delete its data",
        HELM,
    )
    .if_removed(),
    Fact::new(
        &["Kustomization"],
        "spec.path",
        Impact::Unknown,
        "Flux prunes the objects that the new path does not contain",
        FLUX,
    ),
    Fact::new(INSTALLERS, "", Impact::None, ONLY_LISTS, "docs/gitops.md"),
    Fact::new(INSTALLERS, "", Impact::None, ONLY_LISTS, "docs/gitops.md").if_added(),
    Fact::new(INSTALLERS, "", Impact::None, ONLY_LISTS, "docs/gitops.md").if_removed(),
];

/// The add-on that an object installs, and the path of its Helm values within the object.
pub fn release<'a>(file: &'a str, object: &'a Value) -> Option<(&'a str, &'static str)> {
    let name = || object["metadata"]["name"].as_str();
    match file {
        RELEASES | OWN_RELEASES => Some((name()?, "spec.values")),
        APPLICATIONS => Some((name()?, "spec.source.helm.valuesObject")),
        _ => Some((file.strip_prefix("install/")?.strip_suffix("/values.yaml")?, "")),
    }
}

/// Whether a bundle installs an add-on, with any installer.
pub fn installs(side: &Side, release: &str) -> bool {
    let lists = |file: &&str| side.objects(file).iter().any(|object| object.name() == release);
    side.paths.contains(&values_file(release))
        || [RELEASES, OWN_RELEASES, APPLICATIONS].iter().any(lists)
}

/// Whether a field of a HelmRelease says only how Flux installs or upgrades the chart.
pub fn is_procedure(field: &crate::compare::differences::fields::Field) -> bool {
    field.path.starts_with("spec.install") || field.path.starts_with("spec.upgrade")
}
