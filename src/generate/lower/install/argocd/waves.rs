//! The layout before `defaults 5`: the root Application itself applies the `kubernetes/`
//! directories, each in a sync wave between those of the operators.

use serde_json::{Map, Value, json};

use super::super::contents::{
    Contents, Entry, SYNC_OPTIONS, SYNC_WAVE, annotation_patch, keep_finished_jobs,
};
use super::super::listing;
use super::super::order::{Directory, Order};
use super::{APPLICATIONS, NOT_A_HOOK, SKIP_DRY_RUN, releases, sync_options};
use crate::generate::Compilation;
use crate::generate::lower::artifacts::protect;
use crate::generate::lower::artifacts::references::Reference;
use crate::generate::lower::kinds::{InlinePatch, Kustomization};
use crate::generate::lower::object::Document;
use crate::generate::lower::{Artifacts, yaml};
use crate::plan::addons::Release;
use crate::plan::addons::operators::Wave;
use crate::support::base::folder::Folder;

/// Writes the Applications of the operators and the directories. Returns the directories' names.
pub(super) fn lower(
    c: &Compilation,
    order: &Order,
    contents: &Contents,
    artifacts: &mut Artifacts,
) -> Vec<String> {
    let application =
        |release: &&Release| releases::application(c, release, release_wave(c, release));
    artifacts.objects(APPLICATIONS, order.releases.iter().map(application).collect());

    let mut names = Vec::new();
    for step in order.directories() {
        if step.folder.is_some_and(|folder| !order.has(folder)) {
            continue;
        }

        let document = folder(c, order, &step, &contents.of(&step.path), artifacts);
        let path = format!("install/argocd/{}/kustomization.yaml", step.name);
        artifacts.objects(path, vec![document]);
        names.push(step.name);
    }
    names
}

/// The Kustomization that assigns a sync wave to a directory.
fn folder(
    c: &Compilation,
    order: &Order,
    step: &Directory,
    entries: &[&Entry],
    artifacts: &Artifacts,
) -> Document {
    let mut transformers = vec![transformer(order, step), protection()];
    let mut patches = keep_finished_jobs(entries, NOT_A_HOOK);
    for entry in entries {
        patches.extend(own_annotations(entry, folder_wave(order, step.folder)));
    }
    for (index, patch) in patches.into_iter().enumerate() {
        transformers.push(json!({
            "apiVersion": "builtin", "kind": "PatchTransformer",
            "metadata": { "name": format!("patch-{index}") },
            "patch": patch.patch, "target": patch.target,
        }));
    }

    if step.folder == Some(Folder::Storage) {
        for claim in waiting_claims(artifacts) {
            transformers.push(late_claim(c, order, claim));
        }
    }
    let kustomization = Kustomization {
        resources: vec![format!("../../../{}", step.path)],
        transformers: Some(transformers.iter().map(yaml::text).collect()),
        ..Default::default()
    };
    listing(c, &kustomization).because(
        "/transformers",
        "Set the sync wave on every object in the directory, but not on pod templates. Skip the \
        dry run for kinds whose CRDs are not installed yet.",
    )
}

/// Restores the user's annotations, which the transformers overwrite. The user's wave counts from
/// that of the directory, because in an earlier wave the object may block its own operator.
fn own_annotations(entry: &Entry, folder_wave: usize) -> Option<InlinePatch> {
    let mut annotations = Map::new();
    if entry.sync_options.is_some() {
        annotations.insert(SYNC_OPTIONS.into(), sync_options(entry, &[SKIP_DRY_RUN]).into());
    }
    if let Some(wave) = entry.sync_wave.as_ref().and_then(|wave| wave.parse::<i32>().ok()) {
        let wave = folder_wave as i64 + i64::from(wave);
        annotations.insert(SYNC_WAVE.into(), wave.to_string().into());
    }

    (!annotations.is_empty()).then(|| annotation_patch(entry.selector(), annotations.into()))
}

fn transformer(order: &Order, step: &Directory) -> Value {
    json!({
        "apiVersion": "builtin", "kind": "AnnotationsTransformer",
        "metadata": { "name": "wave" },
        "annotations": { SYNC_WAVE: folder_wave(order, step.folder).to_string(),
        SYNC_OPTIONS: SKIP_DRY_RUN },
        "fieldSpecs": [{ "path": "metadata/annotations", "create": true }],
    })
}

/// The PVCs that can stay pending until a pod uses them. That includes every unknown StorageClass.
fn waiting_claims(artifacts: &Artifacts) -> Vec<Reference<'_>> {
    let mut immediate = Vec::new();
    let mut claims = Vec::new();
    for (_, Document { value, .. }) in artifacts.documents_under("kubernetes/storage/") {
        if value["kind"] == "StorageClass" && value["volumeBindingMode"] != "WaitForFirstConsumer" {
            immediate.push(&value["metadata"]["name"]);
        } else if value["kind"] == "PersistentVolumeClaim" {
            claims.push(value);
        }
    }

    claims.retain(|claim| !immediate.contains(&&claim["spec"]["storageClassName"]));
    claims.into_iter().filter_map(Reference::to).collect()
}

/// Moves a PVC to the wave of its consumer, because a pending PVC blocks all later waves. A PVC
/// without a consumer is in the last wave, for which Argo CD does not wait. Source:
/// argoproj/gitops-engine, pkg/sync/sync_context.go.
fn late_claim(c: &Compilation, order: &Order, claim: Reference) -> Value {
    let wave = match chart_with_claim(c, claim) {
        Some(release) => release_wave(c, release),
        None => folder_wave(order, Some(Folder::Workloads)),
    };
    let annotations = json!({
        SYNC_WAVE: wave.to_string(),
        // The consumer's health already shows a volume that does not bind.
        "argocd.argoproj.io/ignore-healthcheck": "true",
    });
    let patch = json!({
        "apiVersion": "v1", "kind": claim.kind,
        "metadata": {
            "name": claim.name, "namespace": claim.namespace, "annotations": annotations,
        },
    });

    let name = format!("{}.{}", claim.namespace.unwrap_or_default(), claim.name);
    json!({
        "apiVersion": "builtin", "kind": "PatchTransformer",
        "metadata": { "name": name }, "patch": yaml::text(&patch),
    })
}

/// The first user chart whose values name a PVC in its namespace.
fn chart_with_claim<'a>(c: &'a Compilation, claim: Reference) -> Option<&'a Release> {
    let quoted = Value::from(claim.name).to_string();
    c.addons.releases.iter().find(|release| {
        release.wave == Wave::User
            && claim.namespace == Some(release.namespace())
            && release.values.to_string().contains(&quoted)
    })
}

/// Operator waves are multiples of ten, so that directories can be applied between them.
fn wave(wave: Wave) -> usize {
    10 * (wave as usize + 1)
}

/// A directory syncs after the operators that it needs and before the operators that need it.
/// Namespaces sync first, followed by OLM operators.
fn folder_wave(order: &Order, folder: Option<Folder>) -> usize {
    let Some(folder) = folder else { return 5 };
    match order.last_wave(folder) {
        _ if folder == Folder::Namespaces => 0,
        _ if folder == Folder::Workloads
            && order.releases.iter().any(|release| release.wave == Wave::User) =>
        {
            LAST_WAVE
        }
        Some(last) => wave(last) + folder.step(),
        None => wave(Wave::Queues) + folder.step(),
    }
}

/// Sets the sync options of objects that contain data. It must follow [`transformer`], which
/// overwrites that annotation.
fn protection() -> Value {
    let (key, options) = protect::ARGO_CD;
    let field = |kind| json!({ "kind": kind, "path": "metadata/annotations", "create": true });
    json!({
        "apiVersion": "builtin", "kind": "AnnotationsTransformer", "metadata": { "name": "keep" },
        "annotations": { key: format!("{options},{SKIP_DRY_RUN}") },
        "fieldSpecs": Vec::from_iter(protect::kept_kinds().map(field)),
    })
}

/// The wave of the workloads if there are user charts, which they may depend on.
const LAST_WAVE: usize = 10_000;

/// User charts are installed one at a time, after the directories that they may need.
fn release_wave(c: &Compilation, release: &Release) -> usize {
    if release.is_guest {
        return LAST_WAVE;
    }
    let mut charts = c.addons.releases.iter().filter(|other| other.wave == Wave::User);
    wave(release.wave)
        + charts.position(|other| other.chart.name == release.chart.name).unwrap_or(0)
}
