//! Generates `install/`: Helm values per operator, and the files for the selected GitOps tool.

mod argocd;
pub(crate) mod contents;
mod flux;
mod helmfile;
pub(crate) mod inventory;
pub(crate) mod layer;
mod olm;
pub(super) mod order;
pub(crate) mod replicas;
pub(super) mod script;
mod secrets;
pub(super) mod tsv;
pub(crate) mod units;
pub(crate) mod waits;

use serde_json::{Value, json};

use super::kinds::{InlinePatch, Kustomization, PatchSelector};
use super::object::Document;
use super::{Artifacts, Content, yaml};
use crate::generate::Compilation;
use crate::language::design::Gitops;
use crate::plan::addons::Chart;
use crate::plan::addons::Release;
use crate::plan::addons::operators::{self, Wave, gpu_operator};
use crate::support::base::folder::Folder;
use order::Order;

/// Writes `install/`.
pub fn lower(c: &Compilation, artifacts: &mut Artifacts) {
    waits::lower(c, artifacts);
    if !has_operators(c) {
        return;
    }

    let catalogued = Vec::from_iter(c.addons.releases.iter().filter(|r| r.catalogued.is_some()));
    if !catalogued.is_empty() {
        olm::lower(c, &catalogued, artifacts);
    }
    let order = Order::new(c, artifacts);
    lower_releases(c, &order, artifacts);
}

/// Whether the installation has steps for operators. An existing cluster may need none.
pub(super) fn has_operators(c: &Compilation) -> bool {
    let cluster = &c.design.cluster;
    !c.addons.releases.is_empty() || cluster.existing.is_empty() || cluster.gitops.controlled()
}

/// Adapts the finished `kubernetes/` to the GitOps controller. Must be the last step.
pub(super) fn finish(c: &Compilation, artifacts: &mut Artifacts) {
    let gitops = c.design.cluster.gitops;
    if gitops == Gitops::Argocd {
        add_list_defaults(artifacts);
        add_empty_directories(c, artifacts);
    }
}

/// Argo CD would report an object as OutOfSync for ever.
fn add_list_defaults(artifacts: &mut Artifacts) {
    for (path, content) in &mut artifacts.files {
        let Content::Documents(documents) = content else { continue };
        for document in documents {
            if super::artifacts::patch::is_applied(path, &document.value) {
                crate::k8s::openapi::add_list_defaults(&mut document.value);
            }
        }
    }
}

fn add_empty_directories(c: &Compilation, artifacts: &mut Artifacts) {
    for folder in Folder::ALL {
        let path = format!("kubernetes/{folder}/kustomization.yaml");
        if folder == Folder::Nodes || artifacts.files.contains_key(&path) {
            continue;
        }

        let empty = listing(c, &Kustomization::default())
            .because("", "The GitOps controller deletes the objects that this directory had.");
        artifacts.objects(path, vec![empty]);
    }
}

/// The path of a file or directory of the bundle in the user's repository.
pub(super) fn in_repository(c: &Compilation, path: &str) -> String {
    format!("{}/{path}", c.design.cluster.bundle_path.trim_end_matches('/'))
}

/// Writes the Helm releases in the format that `gitops` selects.
fn lower_releases(c: &Compilation, order: &Order, artifacts: &mut Artifacts) {
    let releases = &order.releases;
    for Release { chart, files, .. } in releases {
        let directory = chart.local_path().unwrap_or_default();
        files
            .iter()
            .for_each(|(path, text)| artifacts.text(format!("install/{directory}/{path}"), text));
    }
    match c.design.cluster.gitops {
        Gitops::None => values(c, releases, artifacts),
        Gitops::Helmfile => {
            values(c, releases, artifacts);
            helmfile::lower(c, order, artifacts);
        }
        Gitops::Argocd => argocd::lower(c, order, artifacts),
        Gitops::Flux => flux::lower(c, order, artifacts),
    }
}

/// Writes one directory per operator, with its Helm values or Kustomize overlay.
fn values(c: &Compilation, releases: &[&Release], artifacts: &mut Artifacts) {
    for release @ Release { source, .. } in releases {
        let chart = &release.chart;
        artifacts.objects(
            format!("install/{}/release.yaml", chart.name),
            Vec::from_iter(custom_release(release)),
        );
        if chart.is_folder() {
            let listing = patched(release, source).into_iter().collect();
            artifacts.objects(format!("install/{}/kustomization.yaml", chart.name), listing);
        } else if !chart.is_definitions() {
            let has_policy = chart.name == gpu_operator::OPERATOR.chart.name
                && gpu_operator::makes_policy(&c.design);
            let document = match has_policy {
                true => super::kubernetes::gpu::chart_values(c, release),
                false => Document::file(&release.values, source, Default::default()),
            };
            let document = explain(document, "", release);
            artifacts.objects(format!("install/{}/values.yaml", chart.name), vec![document]);
        }
    }
}

/// The Kustomize overlay for an operator without a chart, if it needs patches.
fn patched(release: &Release, source: &str) -> Option<Document> {
    let listing = json!({
        "apiVersion": "kustomize.config.k8s.io/v1beta1", "kind": "Kustomization",
        "resources": [remote(&release.chart)], "patches": patches(release)?
    });
    Some(
        Document::file(&listing, source, Default::default())
            .because("/patches", patch_comment(release)),
    )
}

/// Creates a `kustomization.yaml` document attributed to `cluster.gitops`.
fn listing(c: &Compilation, listing: &Kustomization) -> Document {
    Document::configuration(listing, "cluster.gitops", c.design.cluster.at.head)
}

/// The Kustomize URL of a directory in a Git repository.
fn remote(chart: &Chart) -> String {
    format!("{}//{}?ref={}", chart.repository, chart.chart, chart.version)
}

fn patch_comment(release: &Release) -> &'static str {
    if release.values["initContainer"].is_object() {
        return "The operator's own init container would cost the workers their pinned CPUs.";
    }
    "Run the DaemonSets on tainted nodes so that pods there can mount volumes. Omit the Namespace, \
    because kubernetes/namespaces creates it with its Pod Security level."
}

/// Mounts an annotation as the Training Operator's template file, so that a change restarts it.
fn init_container_patch(container: &Value) -> InlinePatch {
    const ANNOTATION: &str = "aic.local/init-container";
    let field = json!({ "fieldPath": format!("metadata.annotations['{ANNOTATION}']") });
    let file = json!({ "path": "initContainer.yaml", "fieldRef": field });
    let mount = json!({ "name": "init-container", "mountPath": "/etc/config" });

    let template = json!({
        "metadata": { "annotations": { ANNOTATION: yaml::text(&json!([container])) } },
        "spec": {
            "containers": [{ "name": "training-operator", "volumeMounts": [mount] }],
            "volumes": [{ "name": "init-container", "downwardAPI": { "items": [file] } }],
        },
    });
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "training-operator" },
        "spec": { "template": template },
    });
    patch("Deployment", &deployment)
}

/// The Kustomize patches that apply the values of an operator without a chart.
fn patches(release: &Release) -> Option<Vec<InlinePatch>> {
    let values = &release.values;
    if let Some(container) = values.get("initContainer") {
        return Some(vec![init_container_patch(container)]);
    }

    let tolerations =
        values["tolerations"].as_array().filter(|tolerations| !tolerations.is_empty())?;
    let agents =
        json!([{ "op": "add", "path": "/spec/template/spec/tolerations", "value": tolerations }]);
    // The upstream Namespace would remove the Pod Security level set by kubernetes/namespaces.
    let namespace = json!({
        "$patch": "delete", "apiVersion": "v1", "kind": "Namespace",
        "metadata": { "name": release.chart.namespace }
    });
    Some(vec![patch("DaemonSet", &agents), patch("Namespace", &namespace)])
}

fn patch(kind: &'static str, operations: &Value) -> InlinePatch {
    let target = PatchSelector { kind: Some(kind.into()), ..Default::default() };
    InlinePatch { patch: yaml::text(operations), target }
}

/// Adds the comments and source locations of a release's values, which are at `values`.
fn explain(mut document: Document, values: &str, release: &Release) -> Document {
    if release.span != Default::default() {
        document.span = release.span;
    }
    document
        .fields
        .extend(release.fields.iter().map(|(pointer, span)| (format!("{values}{pointer}"), *span)));
    let reasons = release
        .reasons
        .iter()
        .filter(|(pointer, _)| !release.fields.iter().any(|(field, _)| field == pointer));
    reasons.fold(document, |document, (pointer, reason)| {
        document.because_if_set(&format!("{values}{pointer}"), *reason)
    })
}

/// The objects to delete before a release.
pub(super) fn obstacles(release: &Release) -> &'static [&'static str] {
    operators::named(&release.chart.name).map_or(&[], |operator| operator.obstacles)
}

/// Whether a release is never pruned, because pods, data or the objects of its CRDs depend on it.
pub(crate) fn is_kept(release: &str) -> bool {
    // The contents of the user's charts are not known.
    let Some(operator) = operators::named(release) else { return true };
    operator.owns_crds || matches!(operator.wave, Wave::PodNetwork | Wave::Storage | Wave::Drivers)
}

/// Links a GitOps object to its declaration, and protects it if necessary.
fn annotate(release: &Release, document: &mut Document) {
    document.source.clone_from(&release.source);
    if is_kept(&release.chart.name) {
        super::artifacts::protect::protect(document);
    }
}

/// Records the chart of a release that differs from the built-in one, so that `aic diff` sees it.
fn custom_release(release: &Release) -> Option<Document> {
    let Chart { chart, version, namespace, .. } = &release.chart;
    let is_custom = release.pinned.is_none_or(|pinned| {
        [pinned.chart, pinned.version, pinned.namespace] != [chart, version, namespace]
    });
    let value = json!({ "chart": chart, "version": version, "namespace": namespace });
    is_custom.then(|| {
        Document::file(&value, &release.source, release.span)
            .because("", "For review only. No installer reads this file.")
    })
}
