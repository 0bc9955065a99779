//! The root Application, the health check of its children, and `connect.sh`, which applies both.

use serde_json::json;

use super::super::contents::{Contents, Kind, job_kinds};
use super::super::{has_units, in_repository, listing};
use super::{
    JOBS_COMMENT, NAMESPACE, PRUNE_IN_BACKGROUND, REPOSITORY, REVISION, UNIT_LABEL, destination,
    directory_options, follow_repository, ignore_job_edits, object,
};
use crate::generate::Compilation;
use crate::generate::lower::Artifacts;
use crate::generate::lower::artifacts::is_job;
use crate::generate::lower::kinds::argocd::{
    AppProject, AppProjectSpec, ApplicationSpec, GroupKind, Kustomize, Source,
};
use crate::generate::lower::kinds::{InlinePatch, Kustomization, PatchSelector, strings};
use crate::generate::lower::object::{Document, ObjectBuilder};
use crate::language::design::Controller;

const PROJECT: &str = "aic-root";

/// The path that the root reads before `defaults 5`. A root that holds all objects would prune them
/// when they move to units. This path is gone by then, so the root stops instead.
const WAVES: &str = "install/argocd-waves";

pub(super) fn lower(c: &Compilation, contents: &Contents, artifacts: &mut Artifacts) {
    let name = c.design.cluster.name.replace('_', "-");
    let documents = if has_units(c) {
        vec![project(c), object(c, &name, of_units(c))]
    } else {
        let link = Kustomization { resources: strings(["../argocd"]), ..Default::default() };
        let link = listing(c, &link).because(
            "",
            "The root Application reads this directory, which `defaults 5` removes. The root then \
            stops, instead of pruning the objects that move to other Applications.",
        );
        artifacts.objects(format!("{WAVES}/kustomization.yaml"), vec![link]);

        let root = object(c, &name, of_waves(c, contents));
        vec![root.because("/spec/ignoreDifferences", JOBS_COMMENT)]
    };
    artifacts.objects("install/argocd/root.yaml", documents);

    let key = "resource.customizations.health.argoproj.io_Application";
    let check = json!({ "data": { key: include_str!("health.lua") } });
    let check = Document::file(&check, "cluster.gitops", c.design.cluster.at.head)
        .because("", "A patch for the ConfigMap argocd-cm. connect.sh applies it.");
    artifacts.objects("install/argocd/health.yaml", vec![check]);

    artifacts
        .text("install/argocd/connect.sh", include_str!("connect.sh").replace("@ROOT@", &name));
}

fn project(c: &Compilation) -> Document {
    let spec = AppProjectSpec {
        source_repos: vec![REPOSITORY],
        destinations: vec![destination(NAMESPACE)],
        namespace_resource_whitelist: vec![GroupKind { group: "argoproj.io", kind: "Application" }],
    };
    let project = AppProject { spec, ..Default::default() };

    ObjectBuilder { design: &c.design }
        .namespaced((&c.design.cluster.at, "gitops"), NAMESPACE, PROJECT, project)
        .because(
            "/spec/namespaceResourceWhitelist",
            "The root sees only Applications, so it cannot prune an object that it applied before \
            `defaults 5`.",
        )
}

fn source(c: &Compilation, path: &str) -> Source {
    Source {
        repository: REPOSITORY.into(),
        path: Some(in_repository(c, path)),
        target_revision: REVISION.into(),
        ..Default::default()
    }
}

fn of_units(c: &Compilation) -> ApplicationSpec {
    let operations = json!([
        { "op": "replace", "path": "/spec/source/repoURL", "value": REPOSITORY },
        { "op": "replace", "path": "/spec/source/targetRevision", "value": REVISION },
    ]);
    let target = PatchSelector {
        kind: Some("Application".into()),
        label_selector: Some(format!("{}={}", UNIT_LABEL.0, UNIT_LABEL.1)),
        ..Default::default()
    };
    let patches = vec![InlinePatch { patch: operations.to_string(), target }];

    ApplicationSpec {
        project: PROJECT,
        destination: destination(NAMESPACE),
        source: Source { kustomize: Some(Kustomize { patches }), ..source(c, "install/argocd") },
        sync_policy: follow_repository(vec!["ServerSideApply=true", PRUNE_IN_BACKGROUND]),
        ignore_differences: None,
    }
}

fn of_waves(c: &Compilation, contents: &Contents) -> ApplicationSpec {
    // Only `connect.sh` updates the root, so it also names the kinds that the design may gain.
    let mut kinds = job_kinds(&contents.of("kubernetes/workloads"));
    for controller in Controller::ALL
        .into_iter()
        .filter(|controller| is_job(controller.api_version(), controller.kind()))
    {
        let (api_version, name) = (controller.api_version().into(), controller.kind().into());
        kinds.insert(Kind { api_version, name });
    }

    ApplicationSpec {
        project: "default",
        destination: destination(NAMESPACE),
        source: source(c, WAVES),
        sync_policy: follow_repository(directory_options()),
        ignore_differences: Some(ignore_job_edits(kinds)),
    }
}
